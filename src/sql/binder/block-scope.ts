/** The scope of a query's expressions: the names of its FROM clause, and then those of the queries around it. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression, nodesOf } from '../expression/expression.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { NameScope, WholeRow } from '../expression-binder/scope.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { aggregateArguments } from './bound-query.ts'
import { columnAt, columnNumber, relationOf } from './column-numbers.ts'
import { type SourceNames, sourceNamed } from './source-names.ts'
import type { Environment, StatementBinding } from './statement.ts'
import { bindSubquery } from './subqueries.ts'
import { VERSION_COLUMNS } from './table-columns.ts'

/** Units of the cost meter for looking up a name in one relation. */
const LOOKUP_COST = 30

export interface BlockScopeOptions {
  readonly names: SourceNames
  /** The number of the query's first relation. */
  readonly first: number
  /** Collects the query's own aggregates; null where they are not allowed. */
  readonly aggregate: NameScope['aggregate']
}

export function blockScope(environment: Environment, options: BlockScopeOptions): NameScope {
  const { outer, statement } = environment
  const { inputs } = statement.context
  const { dialect } = statement
  const { names } = options
  const relations = statement.relations - options.first
  let outerNames = 0
  const askOuter = (): NameScope | null => {
    outerNames++
    return outer
  }
  return {
    inputs,
    hasClock: true,
    outerNames: () => outerNames,
    aggregate: aggregateCollector(options, outer),
    // Comparing a misspelled name with another takes up to 60 µs.
    columnNames: () =>
      names
        .columns()
        .slice(0, limits.sqlColumns)
        .map(({ shown }) => shown.name),
    starColumns: (table) => {
      const columns = sourceNamed(names, table, dialect)?.columns()
      if (columns === undefined) return askOuter()?.starColumns?.(table) ?? null
      for (const { expression } of columns) chargeNodes(inputs, nodesOf(expression))
      return columns.flatMap(({ shown, expression, isSystem }) =>
        isSystem ? [] : { name: shown.name, expression },
      )
    },
    column: (table, name, at) => {
      inputs.meter.charge(LOOKUP_COST * (1 + relations))
      const qualified = table === '' ? undefined : sourceNamed(names, table, dialect)
      const [found, other] = (table === '' ? names : qualified)?.find(name, dialect) ?? []
      if (other !== undefined) throw new SqlFailure('AMBIGUOUS_NAME', ['column reference', name], at)
      // A qualifier hides the tables of the same name in enclosing queries.
      if (found === undefined)
        return qualified === undefined ? (askOuter()?.column(table, name, at) ?? null) : null
      if (found.expression.kind === 'call') chargeNodes(inputs, nodesOf(found.expression))
      return found.expression
    },
    systemColumn: (table, name, at) => {
      const qualified = table === '' ? undefined : sourceNamed(names, table, dialect)
      const [relation, other] = (table === '' ? names : qualified)?.sharedTables ?? []
      const found = VERSION_COLUMNS.find((column) => column.name === name)
      if (found === undefined) return null
      if (other !== undefined) throw new SqlFailure('AMBIGUOUS_NAME', ['column reference', name], at)
      if (relation !== undefined) return columnAt(found.type, columnNumber(relation, found.column))
      // In PostgreSQL, the name would mean the column of a table that lacks it here, and not an outer one.
      const isHidden = qualified !== undefined || (table === '' && names.find('_seq', dialect).length > 0)
      return isHidden ? null : (askOuter()?.systemColumn?.(table, name, at) ?? null)
    },
    row: (name) => {
      const table = sourceNamed(names, name, dialect)
      return table === undefined ? (askOuter()?.row?.(name) ?? null) : wholeRow(table, statement)
    },
    subquery: (binder, syntax) => {
      const { scope, takesAggregates } = binder
      const around = takesAggregates ? scope : { ...scope, aggregate: null }
      return bindSubquery(binder, syntax, { ...environment, outer: around, omitsSystemColumns: true })
    },
  }
}

/** A row has no system columns. The row of a join exists if that of any of its relations does. */
function wholeRow(table: SourceNames, { markers, rowTypes, context }: StatementBinding): WholeRow {
  const columns = table.columns().filter(({ isSystem }) => !isSystem)
  const relations = new Set<number>()
  for (const { expression } of columns) {
    chargeNodes(context.inputs, 1 + nodesOf(expression))
    for (const column of columnsOf(expression)) relations.add(relationOf(column))
  }
  const args = [...relations].flatMap((relation) => markers.get(relation) ?? [])
  const [first = null, second] = args.length < relations.size ? [] : args
  const type = rowTypes.get(table)
  chargeNodes(context.inputs, type?.currentFields?.().length ?? 0)
  return {
    type,
    fields: columns.map(({ shown, expression, declaredName = shown.name }) => ({
      name: relations.size === 1 ? declaredName : shown.name,
      alias: shown.name,
      expression,
    })),
    marker:
      second === undefined ? first : { kind: 'call', type: second.type, function: FUNCTION.coalesce, args },
    isScalar: columns.length === 1 && columns[0]?.isScalar === true,
  }
}

/**
 * An aggregate over nothing but outer columns belongs to the enclosing query, as in (SELECT MAX(outer.x)). It must name
 * one itself: those of a WITH query that it reads do not count.
 */
function aggregateCollector(
  { first, aggregate: own }: BlockScopeOptions,
  outer: NameScope | null,
): NameScope['aggregate'] {
  if (outer === null) return own
  return (aggregate: Aggregate, hasOuterNames: boolean): Expression => {
    const columns = aggregateArguments(aggregate).flatMap((argument) => [...columnsOf(argument)])
    const isOuter =
      hasOuterNames && columns.length > 0 && columns.every((column) => relationOf(column) < first)
    const collect = isOuter ? outer.aggregate : own
    if (collect === null) throw new SqlFailure('NO_AGGREGATE_HERE', [aggregate.aggregate.names[0] ?? ''])
    return collect(aggregate, hasOuterNames)
  }
}
