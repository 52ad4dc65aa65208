/**
 * Restore point marker (M21): appends empty catalog records while this node leads the meta group of a cluster with
 * shards, because the archived logs can be restored only to a record (M20).
 */
import type { Groups } from '../api/groups.ts'
import { emptyRecordCommand } from '../engine/shards/commands.ts'
import type { Clock } from '../lib/clock.ts'
import { RESTORE_POINT_INTERVAL_MS } from '../storage/backup/sharded-manifest.ts'

/** How long a shutdown waits for its restore point. */
const LAST_POINT_MS = 1_000
const POLL_MS = 10

export class RestorePointMarker {
  readonly #groups: Groups
  readonly #clock: Clock
  #nextMs = 0

  constructor(groups: Groups, clock: Clock) {
    this.#groups = groups
    this.#clock = clock
  }

  tick(): void {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs < this.#nextMs || !this.#isResponsible) return
    this.#nextMs = nowMs + RESTORE_POINT_INTERVAL_MS
    this.#groups.meta.submit(emptyRecordCommand(), ({ error }) => {
      if (error !== null) this.#nextMs = 0
    })
  }

  /**
   * Makes the writes before a shutdown restorable. Followers do this too: when all nodes stop together, the quorums
   * would otherwise be gone before the leader's record has reached the shards.
   */
  markLast(done: (isMissed: boolean) => void): void {
    const { meta, shardCount } = this.#groups
    if (shardCount === 0 || meta.cluster.leader === 0) return done(shardCount > 0)
    const { sharding } = meta.state
    const { version } = sharding
    const untilMs = this.#clock.monotonicMs() + LAST_POINT_MS
    const wait = (): void => {
      const isMarked = sharding.reports.every(
        (report, at) =>
          Math.max(report.version, this.#groups.get(at + 1)?.state.sharding.version ?? 0) > version,
      )
      if (isMarked || this.#clock.monotonicMs() >= untilMs) done(!isMarked)
      else this.#clock.setTimer(POLL_MS, wait)
    }
    meta.submit(emptyRecordCommand(), () => {})
    wait()
  }

  get #isResponsible(): boolean {
    const { meta, shardCount } = this.#groups
    return shardCount > 0 && meta.leaderTimeMs() !== null
  }
}
