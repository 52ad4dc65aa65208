/** Column statistics for manifest.json, merged from the statistics of a file's row groups. */
import type { RowGroup } from 'hyparquet'
import type { FileColumn } from './columns.ts'

/** Longer strings are omitted, as are values that are not numbers, strings or booleans. */
const TEXT_MAX = 64

interface ColumnStats {
  min: number | string | boolean | null
  max: number | string | boolean | null
  null_count: number
}

export function columnStats(groups: readonly RowGroup[], columns: readonly FileColumn[]): string {
  const stats: Record<string, ColumnStats> = {}
  for (const { id, name, elements } of columns) {
    if (elements.length > 1) continue
    const isScaled = elements[0]?.converted_type === 'DECIMAL'
    let min: unknown
    let max: unknown
    let nulls = 0
    for (const group of groups) {
      const chunk = group.columns.find(({ meta_data }) => meta_data?.path_in_schema[0] === name)
      const found = chunk?.meta_data?.statistics
      nulls += Number(found?.null_count ?? 0)
      if (found?.min_value !== undefined && (min === undefined || isBelow(found.min_value, min)))
        min = found.min_value
      if (found?.max_value !== undefined && (max === undefined || isBelow(max, found.max_value)))
        max = found.max_value
    }
    stats[id] = {
      min: isScaled ? null : toJsonValue(min),
      max: isScaled ? null : toJsonValue(max),
      null_count: nulls,
    }
  }
  return JSON.stringify(stats)
}

/** Strings are compared by their bytes, as Parquet requires. */
function isBelow(a: unknown, b: unknown): boolean {
  if (typeof a === 'string' && typeof b === 'string')
    return Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0
  return (a as number) < (b as number)
}

function toJsonValue(value: unknown): ColumnStats['min'] {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
  if (typeof value === 'string') return value.length <= TEXT_MAX ? value : null
  return typeof value === 'number' || typeof value === 'boolean' ? value : null
}
