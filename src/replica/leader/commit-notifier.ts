/**
 * When followers hear of a new commit index (R1): it rides on the next append. When none left in this turn it goes
 * alone to the nodes whose clients wait for it, and to the others when nothing follows within 1 ms, or 4 ms where
 * commits follow each other. The core knows who has heard it.
 */
import type { Clock, Timer } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { RaftCore } from '../../raft/core.ts'
import type { Proposer } from './proposer.ts'

const DELAY_MS = 1
/** Where the last news is not older than this, the next append is near: the news waits for it as long. */
const FLOW_MS = limits.entryDelayMs
/** After a slow command, more of them are expected for this long. */
const SLOW_PERIOD_MS = 60_000

export interface CommitNewsOptions {
  readonly clock: Clock
  readonly core: Pick<RaftCore, 'commitIndex' | 'commitBroadcastDue' | 'broadcastCommit'>
  readonly proposer: Pick<Proposer, 'takeRemote'>
  /** Sends what broadcastCommit() made. */
  readonly pump: () => void
  /** Asks for a turn. */
  readonly schedule: () => void
}

export class CommitNews {
  readonly #options: CommitNewsOptions
  /** Nodes whose clients wait for the news. */
  readonly #waiting: PeerId[] = []
  /** Since when some follower has not heard it; null = all have. */
  #sinceMs: number | null = null
  /** When the last news came up, and how long the present one waits. */
  #lastMs = Number.NEGATIVE_INFINITY
  #delayMs = DELAY_MS
  #timer: Timer | null = null
  #slowUntilMs = Number.NEGATIVE_INFINITY

  constructor(options: CommitNewsOptions) {
    this.#options = options
  }

  /** Called when a turn made its appends: those who wait for the news get it with them. */
  tellWaiting(): void {
    const { proposer, core } = this.#options
    for (const writer of proposer.takeRemote(core.commitIndex)) this.#waiting.push(writer)
    if (this.#waiting.length > 0) this.#tell(this.#waiting.splice(0))
  }

  /** A command has blocked this node. */
  expectSlowCommands(): void {
    this.#slowUntilMs = this.#options.clock.monotonicMs() + SLOW_PERIOD_MS
  }

  /**
   * Called before entries are applied. Where one may be slow, all followers hear of the commit first, so that the
   * replicas are blocked at the same time. Otherwise the followers would elect one leader after the other, and each
   * would be blocked in turn. A new leader has to expect the entry that blocked its predecessor.
   */
  beforeApplying(isNewLeader: boolean, nowMs: number): void {
    if ((isNewLeader || nowMs < this.#slowUntilMs) && this.#options.core.commitBroadcastDue) this.#tell()
  }

  /** Called at the end of a turn: the others may have to hear it alone. */
  consider(): void {
    const { core, clock } = this.#options
    if (!core.commitBroadcastDue) {
      this.#sinceMs = null
      return
    }
    this.#sinceMs ??= this.#begin(clock.monotonicMs())
    if (this.#waits(this.#sinceMs)) return
    this.#sinceMs = null
    this.#tell()
  }

  /** A read of `reader`, another node, waits for the news: it leaves at the end of this turn. */
  hurry(reader: PeerId): void {
    this.#waiting.push(reader)
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #begin(nowMs: number): number {
    this.#delayMs = nowMs - this.#lastMs <= FLOW_MS ? FLOW_MS : DELAY_MS
    this.#lastMs = nowMs
    return nowMs
  }

  /** True while an entry may still carry the news; a turn comes when that time is over. */
  #waits(sinceMs: number): boolean {
    const { clock, schedule } = this.#options
    const leftMs = sinceMs + this.#delayMs - clock.monotonicMs()
    if (leftMs <= 0) return false
    this.#timer ??= clock.setTimer(leftMs, () => {
      this.#timer = null
      // An entry may have carried the news that this was set for, and newer news waits by now.
      if (this.#sinceMs !== null && !this.#waits(this.#sinceMs)) schedule()
    })
    return true
  }

  /** Those who have not heard it: all of them, or those among `only`. */
  #tell(only?: readonly PeerId[]): void {
    this.#options.core.broadcastCommit(only)
    this.#options.pump()
  }
}
