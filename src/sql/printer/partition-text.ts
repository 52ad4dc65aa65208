/** The text of partition keys and bounds (F23), as PostgreSQL prints it. */

import { columnOrder } from '../binder/partition-map.ts'
import { columnOf } from '../rows/layout.ts'
import type { Definitions, TableDefinition } from '../schema/definition.ts'
import type { PartitionBound, Partitioning, RangeLimit } from '../schema/definition-parts.ts'
import { uncollatedValue } from '../types/collated-parts.ts'
import { postgresText } from '../types/postgres/text-form.ts'
import { isCollatable, type SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { printText } from './expression.ts'

/** A range key whose bounds do not follow the collation of its column says so, or a restore would move them. */
export function partitionKeyText(
  table: TableDefinition,
  { strategy, columns, orders }: Partitioning,
  definitions: Definitions,
  quote: (name: string) => string,
): string {
  const keys = columns.map((id, at) => {
    const { name, type } = columnOf(table, id)
    const order = orders?.[at] ?? ''
    if (strategy !== 'range' || !isCollatable(type) || order === columnOrder(table, id, definitions))
      return quote(name)
    return `${quote(name)} COLLATE "${order === '' ? 'C' : 'default'}"`
  })
  return `${strategy.toUpperCase()} (${keys.join(', ')})`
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
      .map((limit, at) =>
        limit.kind === 'value' ? literal(uncollatedValue(limit.value), at) : limit.kind.toUpperCase(),
      )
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
