/** Spilled versions (L1): moves the records of several versions of a write set to the file, each record only once. */

import type { TableWrites, WriteSet } from '../../engine/write-plans/write-set.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { SegmentFile } from './run-segment.ts'
import { SpilledTable } from './spilled-table.ts'

/**
 * Returns an equivalent of each version that has only the records of private tables in memory. `versions` should be
 * oldest first, because each shares the runs of the one before it if it can. Throws SqlFailure, or what `check` throws.
 */
export function* spillVersions(
  versions: readonly WriteSet[],
  file: SegmentFile,
  check: () => void,
): Pauses<Map<WriteSet, WriteSet>> {
  const results = new Map<WriteSet, WriteSet>()
  const previous = new Map<number, { readonly writes: TableWrites; readonly spilled: SpilledTable }>()
  for (const version of versions) {
    if (results.has(version)) continue
    const tables = new Map<number, SpilledTable>()
    for (const table of version.tableIds) {
      const writes = version.writesOf(table)
      if (writes.stagings !== null || writes.heldBytes === 0) continue
      const last = previous.get(table)
      const changes =
        last?.writes.spilled === writes.spilled && writes.records.changesSince(last.writes.records)
      const spilled = yield* last && changes
        ? last.spilled.with(changes, file, check)
        : spilledOf(writes).with(writes.records.range(), file, check)
      previous.set(table, { writes, spilled })
      tables.set(table, spilled)
    }
    results.set(version, tables.size === 0 ? version : version.withSpilled(tables))
  }
  return results
}

export function spilledOf({ spilled }: TableWrites): SpilledTable {
  return spilled instanceof SpilledTable ? spilled : SpilledTable.EMPTY
}
