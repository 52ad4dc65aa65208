/**
 * Removal guard (M27): whether this node may still serve its shards. Removed nodes that have a majority of a shard's
 * former replicas can elect a leader among themselves, and nothing in that shard's log tells them of their removal.
 */
import type { Clock } from '../../lib/clock.ts'
import { RunningTime } from '../../lib/running-time.ts'
import { timing } from '../../transport/timing.ts'

/** A process that was paused for this long may have been removed meanwhile. */
const PAUSE_MS = timing.controlSilentMs
/** The time in which a member that can be reached refuses this node, if it was removed. */
const REFUSAL_MS = 3_000
/** A majority that is heard may still be replaying its log, and then knows nothing of the removal yet. */
const REPLAY_MS = 30_000

export const REMOVED = 'this node was removed from the cluster'

/** The reason with which members refuse a removed node. It is part of the peer protocol, because that node reads it. */
export function removalRefusal(name: string): string {
  return `${name} was removed from the cluster and can rejoin only with an empty data directory`
}

export interface RemovalGuardOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** Makes a linearizable read in the meta group, which only succeeds in a member. */
  readonly readMeta: (done: (isRead: boolean) => void) => void
  readonly hasAppliedRemoval: () => boolean
  readonly hearsMetaQuorum: () => boolean
  readonly onRefused: () => void
}

export class RemovalGuard {
  readonly #options: RemovalGuardOptions
  readonly #time: RunningTime
  /** 'assumed': the meta group did not answer in time, and shards must work without it. */
  #state: 'unconfirmed' | 'assumed' | 'confirmed' | 'refused' = 'unconfirmed'
  /** The running time at which the doubt began. */
  #doubtMs = 0
  /** Counts the reasons for doubt. Only a read that began after the last one can confirm the membership. */
  #doubts = 0
  #isReading = false
  #tickedMs: number

  constructor(options: RemovalGuardOptions) {
    this.#options = options
    this.#tickedMs = options.clock.monotonicMs()
    this.#time = new RunningTime(this.#tickedMs)
  }

  get isRefused(): boolean {
    return this.#state === 'refused'
  }

  get isRemoved(): boolean {
    return this.isRefused || this.#options.hasAppliedRemoval()
  }

  /** After a pause, a client's command can come before the next tick. */
  mayServe(): boolean {
    if (this.#state !== 'confirmed' && this.#state !== 'assumed') return false
    return this.#options.clock.monotonicMs() - this.#tickedMs < PAUSE_MS
  }

  /** A refusal comes before its sender is authenticated, so an answer of the meta group overrules it. */
  refused(): void {
    if (!this.isRefused) this.#options.onRefused()
    this.#state = 'refused'
    this.#doubts++
  }

  tick(nowMs: number): void {
    this.#time.tick(nowMs)
    if (nowMs - this.#tickedMs >= PAUSE_MS && !this.isRefused) {
      this.#state = 'unconfirmed'
      this.#doubtMs = this.#time.at(nowMs)
      this.#doubts++
    }
    this.#tickedMs = nowMs
    if (this.#state === 'unconfirmed') {
      const waitMs = this.#options.hearsMetaQuorum() ? REPLAY_MS : REFUSAL_MS
      if (this.#time.at(nowMs) - this.#doubtMs >= waitMs) this.#state = 'assumed'
    }
    if (!this.#isReading && (this.#state === 'unconfirmed' || this.isRefused)) this.#read()
  }

  #read(): void {
    const doubts = this.#doubts
    this.#isReading = true
    this.#options.readMeta((isRead) => {
      this.#isReading = false
      if (isRead && doubts === this.#doubts) this.#state = 'confirmed'
    })
  }
}
