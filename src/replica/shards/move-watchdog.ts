/** Move watchdog (M24): finds the moves whose new replica makes no progress. A new meta leader counts again. */

import type { NodeReports } from '../../api/node-reports.ts'
import { replicaId, type ShardPlacement } from '../../engine/shards/placement.ts'

export const MOVE_STALL_MS = 600_000

export class MoveWatchdog {
  readonly #reports: NodeReports
  /** By shard: the last state of its move's new replica, and since when it has had that state. */
  readonly #seen = new Map<number, { readonly state: string; readonly sinceMs: number }>()

  constructor(reports: NodeReports) {
    this.#reports = reports
  }

  /** A finished copy may wait for the node's others (M5), so their progress counts. An unfit node makes none. */
  isStalled(shard: number, { move }: ShardPlacement, nowMs: number): boolean {
    if (move?.to == null) return false
    const node = this.#reports.of(move.to.node)
    const bytes = node?.replicas.reduce((sum, { receivedBytes }) => sum + receivedBytes, 0)
    const progress = node?.isEligible ? [bytes, this.#reports.replicaOf(shard, move.to)?.appliedIndex] : []
    const state = [replicaId(move.to), ...progress].join()
    const seen = this.#seen.get(shard)
    if (seen?.state === state) return nowMs - seen.sinceMs >= MOVE_STALL_MS
    this.#seen.set(shard, { state, sinceMs: nowMs })
    return false
  }

  reset(): void {
    this.#seen.clear()
  }
}
