/** pg_stats: this node's statistics (O1) of the tables that the user may read, and of their index expressions. */

import { type ColumnStatistics, GROWING_DISTINCT, statisticsKey } from '../../sql/planner/statistics.ts'
import { postgresText } from '../../sql/types/postgres/text-form.ts'
import type { TextSettings } from '../../sql/types/postgres/text-settings.ts'
import type { Value } from '../../sql/types/value.ts'
import { mayReadAllRows } from '../privileges/row-security.ts'
import type { SystemRow } from '../system/system-row.ts'
import { type CatalogObjects, columnsOf } from './objects.ts'

export function* columnStatisticsRows(objects: CatalogObjects): Generator<SystemRow> {
  const { estimates, environment, actor, definitions } = objects.reader
  for (const relation of objects.relations()) {
    const { member, index, namespace, name } = relation
    if (member.kind !== 'shared' || !mayReadAllRows(actor, definitions, member)) continue
    const statistics = estimates?.statisticsOf?.(member.id, false)
    if (statistics == null) continue
    for (const [at, column] of columnsOf(relation).entries()) {
      if (index !== undefined && index.columns[at] !== 0) continue
      const found = statistics.columns.get(index === undefined ? column.id : statisticsKey(index, at))
      if (found === undefined) continue
      const names = { schemaname: objects.schemaName(namespace), tablename: name, attname: column.name }
      yield { ...names, ...valuesOf(found, statistics.rows, environment) }
    }
  }
}

function valuesOf(
  column: ColumnStatistics,
  rows: number,
  { timeZone, intervalStyle }: TextSettings,
): SystemRow {
  const { type, nullFraction, distinct, frequencies, histogram } = column
  const textOf = (value: Value): string => postgresText(value, type, timeZone, intervalStyle)
  const common = column.common
    .map((value, at) => ({ value, frequency: frequencies[at] as number }))
    .sort((a, b) => b.frequency - a.frequency)
  return {
    null_frac: Math.fround(nullFraction),
    avg_width: null,
    n_distinct: Math.fround(distinct > GROWING_DISTINCT * rows ? -distinct / rows : distinct),
    most_common_vals: common.length === 0 ? null : common.map(({ value }) => textOf(value)),
    most_common_freqs: common.length === 0 ? null : common.map(({ frequency }) => Math.fround(frequency)),
    histogram_bounds: histogram.length < 2 ? null : histogram.map(textOf),
    correlation: null,
  }
}
