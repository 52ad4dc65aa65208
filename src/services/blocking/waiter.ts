/** BlockedClient: the state of one client in a blocking command. */

import type { WaitDone, WaitRequest } from '../../api/blocking.ts'
import type { Timer } from '../../lib/clock.ts'
import { argumentBytes } from '../../protocol/commands.ts'
import type { KeyLine } from './key-queues.ts'

/**
 * Why the wait ends: a timeout, CLIENT UNBLOCK … ERROR, a disconnect, or a shutdown. It takes effect once the client
 * has no command in flight.
 */
export type Ending = 'late' | 'unblocked' | 'gone' | 'closing'

/** The approximate memory overhead of an argument, including its entry in a queue. */
const ARGUMENT_BYTES = 256

export class Waiter {
  readonly request: WaitRequest
  readonly done: WaitDone
  readonly beganMs: number
  /** The queues of its keys. */
  lines: readonly KeyLine[] = []
  /** It has a command in flight. There is at most one. */
  isBusy = false
  /** The queue that caused that command, or null. */
  cause: KeyLine | null = null
  /** The value of KeyQueues.changes when that command was submitted. */
  givenAt = 0
  /** Its command must be submitted regardless of the state of its keys. */
  isDue = false
  /** The initial state of its keys has not been checked yet. */
  isNew = true
  /** When its last command was submitted. */
  givenMs = 0
  /** At some time during the wait there was nothing for it: a command found nothing, or a read was confirmed. */
  isConfirmed = false
  ending: Ending | null = null
  /** A ReadIndex round was requested to confirm its timeout. */
  isAsking = false
  isOver = false
  timer: Timer | null = null

  /** Its approximate memory, excluding the queues. */
  readonly bytes: number

  constructor(request: WaitRequest, done: WaitDone, nowMs: number) {
    this.request = request
    this.done = done
    this.beganMs = nowMs
    this.bytes = argumentBytes(request.command) + ARGUMENT_BYTES * request.command.args.length
  }

  /** Whether the local state of all its keys is known. */
  get isInformed(): boolean {
    return this.lines.every(({ isKnown }) => isKnown)
  }

  /** The local state has an element for it. Another client's command may be in flight for that, yet take another. */
  get hasChance(): boolean {
    const { type, isTaking } = this.request.wish
    return this.isDue || (isTaking && this.lines.some((line) => line.type === type && line.members > 0))
  }
}
