/**
 * Sync announcer (R22): decides when the leader tells its followers how far its own log is synced. That saves a round
 * trip for the writes of their clients, but reads must then wait until the announced entries are committed. So the
 * leader announces only entries with such writes, and only while commits follow its own sync within two round trips.
 * If they take longer, the followers' disks or CPUs are slower than the link, and reads would lose more than writes
 * gain. Time decides only whether to announce, which is always safe.
 */
import type { RaftCore } from '../../raft/core.ts'
import type { GroupTransport } from '../../transport/types.ts'
import type { Proposer } from './proposer.ts'

/** The announcements stop after this many late commits in a row, and resume after as many timely ones. */
const SCORE_MAX = 4

export interface SyncAnnouncerOptions {
  readonly core: Pick<RaftCore, 'stableIndex' | 'commitIndex' | 'announcedIndex' | 'announceSync'>
  readonly proposer: Pick<Proposer, 'lastRemote'>
  readonly transport: Pick<GroupTransport, 'rttMs'>
}

export class SyncAnnouncer {
  readonly #options: SyncAnnouncerOptions
  /** Timely commits minus late ones, within SCORE_MAX of zero. */
  #score = SCORE_MAX
  /** The synced entry whose commit is being timed, and when that is late. */
  #sample: { readonly index: number; readonly lateMs: number } | null = null

  constructor(options: SyncAnnouncerOptions) {
    this.#options = options
  }

  /** The core was told of a sync. */
  synced(nowMs: number): void {
    const { core, proposer, transport } = this.#options
    const remote = proposer.lastRemote(core.stableIndex)
    if (remote === undefined || remote.index <= core.announcedIndex) return
    this.#sample ??= { index: remote.index, lateMs: nowMs + 2 * transport.rttMs(remote.gateway) }
    if (this.#score > 0) core.announceSync()
  }

  /** The commit index may have advanced. */
  committed(nowMs: number): void {
    const sample = this.#sample
    if (sample === null || sample.index > this.#options.core.commitIndex) return
    this.#sample = null
    const score = this.#score + (nowMs <= sample.lateMs ? 1 : -1)
    this.#score = Math.max(-SCORE_MAX, Math.min(score, SCORE_MAX))
  }

  /** Leadership has changed, so the timed entry may never be committed. */
  clear(): void {
    this.#sample = null
  }
}
