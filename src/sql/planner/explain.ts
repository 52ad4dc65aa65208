/** EXPLAIN for queries: prints a plan as text, with each operator above the one that feeds it. */

import { must } from '../../lib/assert.ts'
import type { Expression } from '../expression/expression.ts'
import { printAggregate, printName, printOver } from '../expression/print.ts'
import { DELETED_COLUMN, SEQ_COLUMN, type TableDefinition } from '../schema/definition.ts'
import type { Value } from '../types/value.ts'
import type { AccessPath, RangeBound, SortKey } from './access-path.ts'
import type { Grouping, SelectPlan } from './plan.ts'

type Print = (expression: Expression) => string

/** `values` are those of one execution. */
export function explainSelect(plan: SelectPlan, values: readonly Value[]): readonly string[] {
  const { source, grouping, where, distinct, order, isSortedLast, isInOrder, limit, offset } = plan
  const printer =
    (columnText: (column: number) => string): Print =>
    (expression) =>
      printOver(expression, values, columnText)
  const table = source.kind === 'table' || source.kind === 'system' ? source.table : null
  const columnText = (column: number): string => nameOf(table, column)
  const print = printer(columnText)
  const groups =
    grouping === null
      ? null
      : [
          ...grouping.keys.map(print),
          ...grouping.aggregates.map((aggregate) => printAggregate(aggregate, print)),
        ]
  const printOutput = groups === null ? print : printer((position) => groups[position] ?? '')
  const items = plan.items.map(printOutput)
  const printSorted = isSortedLast ? printer((position) => items[position] ?? '') : printOutput
  const sort =
    order.length === 0 || isInOrder
      ? []
      : [`Sort by ${order.map((key) => sortText(key, printSorted)).join(', ')}`]
  const unique =
    distinct === null ? [] : [`Distinct ${distinct.map((position) => items[position]).join(', ')}`]
  const steps = [
    ...(limit === null ? [] : [`Limit ${print(limit)}`]),
    ...(offset === null ? [] : [`Offset ${print(offset)}`]),
    ...(isSortedLast ? [...sort, ...unique] : [...unique, ...sort]),
    ...(grouping === null || grouping.having === null ? [] : [`Filter ${printOutput(grouping.having)}`]),
    ...(grouping === null ? [] : [groupText(grouping, print)]),
    ...(where === null ? [] : [`Filter ${print(where)}`]),
    sourceText(plan, print),
  ]
  return steps.map((step, depth) => (depth === 0 ? step : `${'  '.repeat(depth)}-> ${step}`))
}

export function nameOf(table: TableDefinition | null, column: number): string {
  if (column === SEQ_COLUMN) return '_seq'
  if (column === DELETED_COLUMN) return '_deleted'
  if (table === null) return `column${column + 1}`
  return printName(
    must(
      table.columns.find(({ id }) => id === column),
      'column',
    ).name,
  )
}

function sortText({ expression, isDescending, nullsFirst }: SortKey, print: Print): string {
  const direction = isDescending ? ' DESC' : ''
  const nulls = nullsFirst === isDescending ? '' : ` NULLS ${nullsFirst ? 'FIRST' : 'LAST'}`
  return `${print(expression)}${direction}${nulls}`
}

function groupText({ keys, isFirst }: Grouping, print: Print): string {
  if (isFirst) return 'Aggregate: stop at the first non-NULL value'
  return keys.length === 0 ? 'Aggregate' : `Group by ${keys.map(print).join(', ')}`
}

function sourceText({ source }: SelectPlan, print: Print): string {
  if (source.kind === 'none') return 'One row'
  if (source.kind === 'values') return `Values: ${rowsText(source.rows.length)}`
  const { table } = source
  const name = `${printName(table.namespace)}.${printName(table.name)}`
  if (source.kind === 'system') return `Scan ${name}`
  const { access, isDeleted, isCounted } = source
  if (isCounted) return `Read the stored row count of ${name}`
  const conditions = accessTexts(table, access, print)
  const index = access.index === null ? '' : ` using index ${printName(access.index.name)}`
  const operation = access.index === null && conditions.length === 0 ? 'Scan' : 'Read'
  const where = conditions.length === 0 ? '' : ` where ${conditions.join(' AND ')}`
  const rest = `${access.isReverse ? ', backwards' : ''}, about ${rowsText(Math.round(access.rows))}`
  return `${operation} ${isDeleted ? 'deleted rows of ' : ''}${name}${index}${where}${rest}`
}

export function rowsText(count: number): string {
  return count === 1 ? '1 row' : `${count} rows`
}

/** The conditions that determine the scanned ranges. */
function accessTexts(table: TableDefinition, access: AccessPath, print: Print): string[] {
  const columns = access.index?.columns ?? table.primaryKey
  const texts = access.points.map((points, at) => {
    const name = nameOf(table, columns[at] as number)
    const [first] = points
    if (first !== undefined && points.length === 1) return `${name} = ${print(first)}`
    return `${name} IN (${points.map(print).join(', ')})`
  })
  const name =
    access.low === null && access.high === null ? '' : nameOf(table, columns[texts.length] as number)
  const { low, high } = access
  if (low !== null) texts.push(`${name} ${signOf(low, '>')} ${print(low.value)}`)
  // A pattern that supplies both bounds is printed once.
  if (high !== null && high.value !== low?.value)
    texts.push(`${name} ${signOf(high, '<')} ${print(high.value)}`)
  return texts
}

function signOf({ isIncluded, isPattern }: RangeBound, sign: '<' | '>'): string {
  return isPattern ? 'LIKE' : isIncluded ? `${sign}=` : sign
}
