/** The text of partition keys and bounds (F23), as PostgreSQL prints it. */

import { columnOf } from '../rows/layout.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { PartitionBound, Partitioning, RangeLimit } from '../schema/definition-parts.ts'
import { postgresText } from '../types/postgres/text-form.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { printText } from './expression.ts'

export function partitionKeyText(
  table: TableDefinition,
  { strategy, columns }: Partitioning,
  quote: (name: string) => string,
): string {
  return `${strategy.toUpperCase()} (${columns.map((id) => quote(columnOf(table, id).name)).join(', ')})`
}

export function boundText(
  { kind, values, from, to, modulus, remainder }: PartitionBound,
  parent: TableDefinition,
  timeZone: string,
): string {
  if (kind === 'default') return 'DEFAULT'
  if (kind === 'hash') return `FOR VALUES WITH (modulus ${modulus}, remainder ${remainder})`
  const literal = (value: Value, at: number): string =>
    constantText(value, columnOf(parent, parent.partitioning?.columns[at] ?? 0).type, timeZone)
  if (kind === 'list') return `FOR VALUES IN (${values.map((value) => literal(value, 0)).join(', ')})`
  const limitsText = (limits: readonly RangeLimit[]): string =>
    limits
      .map((limit, at) => (limit.kind === 'value' ? literal(limit.value, at) : limit.kind.toUpperCase()))
      .join(', ')
  return `FOR VALUES FROM (${limitsText(from)}) TO (${limitsText(to)})`
}

/** Only a constant that is read back with its own type goes without quotes. */
function constantText(value: Value, type: SqlType, timeZone: string): string {
  if (value === null) return 'NULL'
  if (type.kind === 'boolean') return `${value}`
  const text = postgresText(value, type, timeZone)
  const isDecimal = (type.kind === 'numeric' || type.kind === 'decimal') && /^\d+\./.test(text)
  return isDecimal || (type.kind === 'int' && !text.startsWith('-')) ? text : printText(text)
}
