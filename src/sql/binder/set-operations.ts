/** Binding of UNION, INTERSECT, EXCEPT and VALUES: several lists of values that need a common type for each column. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { binderOf } from '../expression-binder/bind.ts'
import { bindList } from '../expression-binder/bind-containers.ts'
import { unifyColumn } from '../expression-binder/call.ts'
import { commonType } from '../expression-binder/coerce.ts'
import { typeWithCollation } from '../expression-binder/collation.ts'
import { comparable, withText } from '../expression-binder/json-operands.ts'
import type { ExpressionSyntax, QueryBody, QuerySyntax } from '../parser/query-syntax.ts'
import type { SqlType } from '../types/sql-type.ts'
import { declaredCollation, elementOf, withCollation } from '../types/sql-type.ts'
import { blockScope } from './block-scope.ts'
import type { BoundQuery } from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import type { BoundSource } from './from-clause.ts'
import { type PlannedItem, withItems } from './select-list.ts'
import { type NamedColumn, NO_NAMES, relationNames } from './source-names.ts'
import type { BoundSelect, Environment, StatementBinding } from './statement.ts'
import { COMPUTED } from './table-columns.ts'

export type SetSyntax = Extract<QueryBody, { readonly kind: 'set' }>

export function bindSet(syntax: SetSyntax, environment: Environment): BoundSource {
  const bodies = [syntax.right]
  let { left } = syntax
  // A chain of unions becomes one operation, so that it may be long. A later UNION removes all duplicates anyway.
  while (
    syntax.operator === 'union' &&
    left.kind === 'set' &&
    left.operator === 'union' &&
    (left.isAll || !syntax.isAll)
  ) {
    bodies.push(left.right)
    left = left.left
  }
  const operands = [left, ...bodies.reverse()].map((body) => bindOperand(body, environment))
  return combine(syntax, operands, environment.statement)
}

export function bindOperand(body: QueryBody, environment: Environment): BoundSelect {
  const query: QuerySyntax = {
    kind: 'query',
    with: [],
    isRecursive: false,
    body,
    order: [],
    limit: null,
    offset: null,
    withTies: false,
    at: body.at,
  }
  return environment.statement.bindQuery(query, { ...environment, omitsSystemColumns: true })
}

/** The columns are named after those of the first operand. */
export function combine(
  syntax: SetSyntax,
  bound: readonly BoundSelect[],
  statement: StatementBinding,
): BoundSource {
  const { operator, isAll } = syntax
  const { inputs } = statement.context
  const unified = unifyOperands(syntax, bound, statement)
  // All operands must be compared alike, and only the first says how the fields of a record are.
  const keysOf = ({ items }: BoundQuery): Expression[] =>
    (unified[0] as BoundQuery).columns.map(({ type }, i) => {
      const derived = { collation: declaredCollation(type), isExplicit: false }
      const item = items[i] as Expression
      const marked = elementOf(type).kind === 'record' ? { ...item, type } : { ...item, derived }
      const key = comparable(marked, inputs)
      return key === marked ? item : key
    })
  const operands =
    operator === 'union' && isAll ? unified : unified.map((query) => withItems(query, keysOf(query), inputs))
  const relation = statement.newRelation()
  const compared = numberedColumns((operands[0] as BoundQuery).columns, relation)
  statement.labels.set(relation, { name: '', columns: compared })
  const columns = compared.map((column, i) => {
    const type = unified[0]?.columns[i]?.type as SqlType
    return {
      ...column,
      shown: { ...column.shown, type },
      expression: keepingCollation(withText(column.expression, type)),
    }
  })
  return { source: { kind: 'set', relation, operator, isAll, operands }, names: relationNames('', columns) }
}

export function unifyOperands(
  syntax: SetSyntax,
  operands: readonly BoundSelect[],
  { context }: StatementBinding,
): readonly BoundQuery[] {
  const { operator, at } = syntax
  const what = operator.toUpperCase()
  const { items: first } = operands[0] as BoundSelect
  if (operands.some(({ items }) => items.length !== first.length))
    throw new SqlFailure('SET_COLUMNS', [what], at)
  const columns = first.map((_item, i) =>
    unifyColumn(
      operands.map(({ items }) => items[i]?.untyped as Expression),
      what,
      at,
      context.inputs,
    ),
  )
  // The observer has seen the operands before their rows were cast.
  if (context.observer?.hasReferences)
    for (const item of columns.flat()) if (item.kind === 'call') context.observer.expression(item)
  context.onSetOperation?.(
    syntax,
    columns.map(([item]) => (item as Expression).type),
  )
  const collations = columns.map((column, i) => {
    // Grouping has replaced the items, so only the columns of the operands still know their collations.
    const values = operands.map(({ items }): Expression => {
      const { untyped, shown } = items[i] as PlannedItem
      return { ...columnAt(shown.type, 0), ...(untyped.derived && { derived: untyped.derived }) }
    })
    return declaredCollation(typeWithCollation((column[0] as Expression).type, values, context.inputs))
  })
  return operands.map(({ query }, i) => {
    const cast = withItems(
      query,
      columns.map((column) => column[i] as Expression),
      context.inputs,
    )
    return {
      ...cast,
      columns: cast.columns.map((column, at) => ({
        ...column,
        type: withCollation(column.type, collations[at]),
      })),
    }
  })
}

/** The text of a `collated` column has the collation of its type, which its operand cannot tell. */
function keepingCollation(expression: Expression): Expression {
  if (expression.kind !== 'call') return expression
  return { ...expression, derived: { collation: declaredCollation(expression.type), isExplicit: false } }
}

export function numberedColumns(
  columns: readonly { readonly name: string; readonly type: SqlType }[],
  relation: number,
): readonly NamedColumn[] {
  return columns.map(({ name, type }, i) => ({
    shown: { name, type, ...COMPUTED },
    expression: columnAt(type, columnNumber(relation, i)),
    isSystem: false,
  }))
}

/** VALUES (1, 'a'), (2, 'b') has the columns column1 and column2. */
export function bindValues(
  { rows }: Extract<QueryBody, { readonly kind: 'values' }>,
  environment: Environment,
  first: number,
): BoundSource {
  const { statement } = environment
  const scope = blockScope(environment, { names: NO_NAMES, first, aggregate: null })
  const bound = rows.map((row) => row.flatMap((item) => bindList(binderOf(scope), [item])))
  checkRowLengths(rows, bound)
  const unified = (bound[0] ?? []).map((_item, i) => {
    const at = rows[0]?.[i]?.at ?? -1
    const items = bound.map((row) => row[i] as Expression)
    if (
      commonType(
        items.map(({ type }) => type),
        scope.inputs,
      ) === null
    )
      throw new SqlFailure('VALUES_TYPES', [`${i + 1}`], at)
    return unifyColumn(items, 'VALUES', at, scope.inputs)
  })
  const coerced = bound.map((_row, row) => unified.map((items) => items[row] as Expression))
  const relation = statement.newRelation()
  const columns = numberedColumns(
    unified.map((items, i) => ({
      name: `column${i + 1}`,
      type: typeWithCollation((items[0] as Expression).type, items, scope.inputs),
    })),
    relation,
  )
  statement.labels.set(relation, { name: '', columns })
  return { source: { kind: 'values', relation, rows: coerced }, names: relationNames('', columns) }
}

/** Throws unless all rows of VALUES have the same length. `expanded` are the rows with their stars expanded. */
export function checkRowLengths(
  rows: readonly (readonly ExpressionSyntax[])[],
  expanded: readonly (readonly unknown[])[] = rows,
): void {
  const uneven = rows.find((_row, i) => expanded[i]?.length !== expanded[0]?.length)
  if (uneven !== undefined) throw new SqlFailure('UNEVEN_VALUES', [], uneven[0]?.at)
}
