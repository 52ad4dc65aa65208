/** Column uses: where a query block refers to the columns of its sources, and the replacement of such references. */

import {
  type BoundQuery,
  leavesOf,
  mapExpressions,
  type QueryBlock,
  queriesOf,
  type Source,
} from '../binder/bound-query.ts'
import { type ColumnExpression, relationOf } from '../binder/column-numbers.ts'
import type { Expression } from '../expression/expression.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'

export interface ColumnUse {
  readonly column: ColumnExpression
  /** An `argument` is one of a subquery in an expression. A query is a LATERAL source that refers to the column. */
  readonly by: 'expression' | 'argument' | BoundQuery
}

/** The uses by relation. */
export function columnUses(block: QueryBlock): ReadonlyMap<number, readonly ColumnUse[]> {
  const uses = new Map<number, ColumnUse[]>()
  const add = (part: Expression, by: ColumnUse['by']): Expression => {
    if (part.kind === 'call')
      for (const arg of part.args) add(arg, part.subquery === undefined ? by : 'argument')
    if (part.kind !== 'column') return part
    const known = uses.get(relationOf(part.column)) ?? []
    known.push({ column: part, by })
    uses.set(relationOf(part.column), known)
    return part
  }
  mapExpressions(block, (expression) => add(expression, 'expression'))
  for (const column of block.marks.flatMap(({ key, seq }) => [key, seq])) add(column, 'expression')
  for (const query of leavesOf(block.from).flatMap(queriesOf))
    for (const column of query.outer) add(column, query)
  return uses
}

/** A column may have been given a wider type without a cast. */
export function withType(item: Expression, { type }: Expression): Expression {
  return item.kind === 'call' ? item : { ...item, type }
}

export function replaceColumns(expression: Expression, items: ReadonlyMap<number, Expression>): Expression {
  return rewriteExpression(expression, (part) => {
    const item = part.kind === 'column' ? items.get(part.column) : undefined
    return item === undefined ? null : withType(item, part)
  })
}

/** Whether withColumnsReplaced() reaches every reference of the query to an outer column. */
export function hasReplaceableOuter({ with: tables, from }: BoundQuery): boolean {
  return (
    tables.length === 0 &&
    leavesOf(from).every((leaf) =>
      queriesOf(leaf).every(
        (query) => query.outer.length === 0 || (leaf.kind === 'query' && hasReplaceableOuter(query)),
      ),
    )
  )
}

/**
 * Replaces columns in a query and its LATERAL subqueries. Those that such a subquery, a row mark or a plain grouping
 * key uses must be replaced by columns. A subquery in an expression keeps its text, and only gets other arguments.
 */
export function withColumnsReplaced(query: BoundQuery, items: ReadonlyMap<number, Expression>): BoundQuery {
  const replace = (column: ColumnExpression): ColumnExpression =>
    replaceColumns(column, items) as ColumnExpression
  const inSource = (source: Source): Source => {
    if (source.kind === 'join')
      return { ...source, left: inSource(source.left), right: inSource(source.right) }
    if (source.kind !== 'query' || !source.query.outer.some(({ column }) => items.has(column))) return source
    return { ...source, query: withColumnsReplaced(source.query, items) }
  }
  const mapped = mapExpressions(query, (expression) => replaceColumns(expression, items))
  const { from, grouping, marks, outer } = mapped
  return {
    ...mapped,
    from: inSource(from),
    grouping: grouping && {
      ...grouping,
      keys: grouping.keys.map((key) =>
        items.has(key.column) ? { ...key, column: (key.expression as ColumnExpression).column } : key,
      ),
    },
    marks: marks.map((mark) => ({ ...mark, key: replace(mark.key), seq: replace(mark.seq) })),
    outer: outer.map(replace),
  }
}
