/** One client that waits, and what became of it so far. */

import type { WaitDone, WaitRequest } from '../../api/blocking.ts'
import type { Timer } from '../../lib/clock.ts'
import { argumentBytes } from '../../protocol/commands.ts'
import type { KeyLine } from './key-queues.ts'

/**
 * Why it is to wait no longer: its time is over, CLIENT UNBLOCK … ERROR, its client is gone, the node leaves. It takes
 * effect when no command of it is under way.
 */
export type Ending = 'late' | 'unblocked' | 'gone' | 'closing'

/** What an argument takes besides its bytes, with its place in a line, about. */
const ARGUMENT_BYTES = 256

export class Waiter {
  readonly request: WaitRequest
  readonly done: WaitDone
  readonly beganMs: number
  /** Of its keys. */
  lines: readonly KeyLine[] = []
  /** A command of it is under way; one at most. */
  isBusy = false
  /** The line for whose sake that was given, or null. */
  cause: KeyLine | null = null
  /** KeyLines.changes at that time. */
  givenAt = 0
  /** Its command is to be given whatever its lines say. */
  isDue = false
  /** What stood at its keys when it came has not been looked at. */
  isNew = true
  /** When its last command was given. */
  givenMs = 0
  /** There was nothing for it at a moment since it came: a command found nothing, or a read was confirmed. */
  isConfirmed = false
  ending: Ending | null = null
  /** A read round was asked for, to tell it that nothing came. */
  isAsking = false
  isOver = false
  timer: Timer | null = null

  /** What it takes in memory, about; its lines come on top. */
  readonly bytes: number

  constructor(request: WaitRequest, done: WaitDone, nowMs: number) {
    this.request = request
    this.done = done
    this.beganMs = nowMs
    this.bytes = argumentBytes(request.command) + ARGUMENT_BYTES * request.command.args.length
  }

  /** What its keys hold here is known. */
  get isInformed(): boolean {
    return this.lines.every(({ isKnown }) => isKnown)
  }

  /** This node's state has something for it. A command of somebody else may be under way for that, and take another. */
  get hasChance(): boolean {
    const { type, isTaking } = this.request.wish
    return this.isDue || (isTaking && this.lines.some((line) => line.type === type && line.members > 0))
  }
}
