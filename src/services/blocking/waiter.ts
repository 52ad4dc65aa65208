/** BlockedClient: the state of one client in a blocking command. */

import type { BlockedCommand, BlockedDone } from '../../api/blocking.ts'
import type { Timer } from '../../lib/clock.ts'
import { argumentBytes } from '../../protocol/commands.ts'
import type { KeyQueue } from './key-queues.ts'

/**
 * Why the wait ends: a timeout, CLIENT UNBLOCK … ERROR, a disconnect, or a shutdown. It takes effect once the client
 * has no command in flight.
 */
export type UnblockReason = 'late' | 'unblocked' | 'gone' | 'closing'

/** The approximate memory overhead of an argument, including its entry in a queue. */
const ARGUMENT_BYTES = 256

export class BlockedClient {
  readonly request: BlockedCommand
  readonly done: BlockedDone
  readonly beganMs: number
  /** The queues of its keys. */
  queues: readonly KeyQueue[] = []
  /** It has a command in flight. There is at most one. */
  isBusy = false
  /** The queue that caused that command, or null. */
  cause: KeyQueue | null = null
  /** The value of KeyQueues.changes when that command was submitted. */
  submittedAt = 0
  /** Its command must be submitted regardless of the state of its keys. */
  isDue = false
  /** The initial state of its keys has not been checked yet. */
  isNew = true
  /** When its last command was submitted. */
  submittedMs = 0
  /** At some time during the wait there was nothing for it: a command found nothing, or a read was confirmed. */
  isConfirmed = false
  ending: UnblockReason | null = null
  /** A ReadIndex round was requested to confirm its timeout. */
  isConfirming = false
  isOver = false
  timer: Timer | null = null

  /** Its approximate memory, excluding the queues. */
  readonly bytes: number

  constructor(request: BlockedCommand, done: BlockedDone, nowMs: number) {
    this.request = request
    this.done = done
    this.beganMs = nowMs
    this.bytes = argumentBytes(request.command) + ARGUMENT_BYTES * request.command.args.length
  }

  /** The most members of a key that one of its commands takes, as far as queues count them. */
  get share(): number {
    return this.request.blocking.group?.count ?? 1
  }

  /** Whether the local state of all its keys is known. */
  get areKeysKnown(): boolean {
    return this.queues.every(({ isKnown }) => isKnown)
  }

  /** The local state has an element for it. Another client's command may be in flight for that, yet take another. */
  get mayBeServed(): boolean {
    const { type, isTaking } = this.request.blocking
    return this.isDue || (isTaking && this.queues.some((queue) => queue.type === type && queue.members > 0))
  }
}
