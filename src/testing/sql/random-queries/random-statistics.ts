/** Random statistics: samples of a table that are true, skewed at random, or missing. No result may depend on them. */

import { assert } from '../../../lib/assert.ts'
import type { Slice } from '../../../lib/slice.ts'
import { summarize } from '../../../query/statistics/summary.ts'
import { TableSample } from '../../../query/statistics/table-sample.ts'
import { type PauseReason, type Pauses, withoutPauses } from '../../../sql/expression/pauses.ts'
import type { ColumnStatistics, TableStatistics } from '../../../sql/planner/statistics.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import type { PinnedState } from '../../../storage/lsm/types.ts'
import type { SeededChoices } from '../../random-choice.ts'

const SAMPLED_ROWS = 100
const SKEWED_SAMPLES = 4

/** The statistics that queries choose from. The table has `rows` rows, and the planner is told `plannedRows`. */
export function randomStatistics(
  table: TableDefinition,
  { rows, plannedRows }: { readonly rows: number; readonly plannedRows: number },
  state: PinnedState,
  choices: SeededChoices,
): readonly (TableStatistics | null)[] {
  function* nextSlice(reason: PauseReason): Pauses<Slice> {
    assert(reason !== 'waiting', 'The store is in memory')
    yield reason
    return { shouldContinue: () => true }
  }
  const sampled = withoutPauses(new TableSample(table, rows).run(state, () => {}, nextSlice))
  if (sampled === null) return [null]
  const real = { ...sampled, version: 1 }
  const skewedColumn = (column: ColumnStatistics): ColumnStatistics => {
    if (choices.chance(25)) return column
    const values = choices.some([null, ...column.common, ...column.histogram], choices.pick([1, 3, 30]))
    // An undefined value counts as different from all others.
    const rarePercent = choices.pick([0, 0, 50, 100])
    const sample = Array.from({ length: SAMPLED_ROWS }, () =>
      choices.chance(rarePercent) ? undefined : values[choices.below(1 + choices.below(values.length))],
    )
    return summarize(column.type, sample, plannedRows)
  }
  const skewed = (): TableStatistics => ({
    ...real,
    rows: plannedRows,
    sampledRows: Math.min(plannedRows, SAMPLED_ROWS),
    columns: new Map([...real.columns].map(([key, column]) => [key, skewedColumn(column)])),
    indexes: new Map([...real.indexes.keys()].map((id) => [id, choices.pick([0, 0.01, 0.5, 1])])),
  })
  return [null, real, real, ...Array.from({ length: SKEWED_SAMPLES }, skewed)]
}
