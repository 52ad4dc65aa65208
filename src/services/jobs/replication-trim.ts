/** Replication trim (D5): a leader job that gives up slots that are too far behind, and frees what no slot needs. */

import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { isTooFarBehind, replicate, replicationArguments } from '../../engine/replication/commands.ts'
import { limits } from '../../protocol/limits.ts'

/** `keptBytes` is max_slot_wal_keep_size, or -1 for no limit. */
export function replicationTrim(
  state: Pick<AppliedState, 'replication' | 'growthRefused'>,
  keptBytes = -1,
): LeaderJob {
  /** Only whole transactions are trimmed, so the log can still start before this position. */
  let trimmedTo = 0
  return {
    name: 'replication_trim',
    intervalMs: 1_000,
    *run(pass) {
      const { replication, growthRefused } = state
      const { slots, neededFrom, start } = replication
      // Each trim leaves a range tombstone, so they must be few.
      const least = slots.every((slot) => slot.state === 'lost') ? 1 : limits.replicationTrimBytes
      const isDue =
        neededFrom - Math.max(start, trimmedTo) >= least ||
        slots.some((slot) => isTooFarBehind(replication, slot, growthRefused, keptBytes))
      if (!isDue) return
      yield* pass.submit({ code: replicate.code, args: replicationArguments('trim', keptBytes) })
      trimmedTo = neededFrom
    },
  }
}
