/** Bound queries: the binder's output, with all names and types resolved. They say nothing about how to run. */

import type { SortDirection } from '../executor/pipeline/row-order.ts'
import type { Expression } from '../expression/expression.ts'
import type { WholeRow } from '../expression-binder/scope.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import type { SetCall } from '../functions/set-function.ts'
import type { LockingSyntax } from '../parser/query-syntax.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { SqlType } from '../types/sql-type.ts'
import { type BoundWindow, mapWindow } from './bound-window.ts'
import type { ColumnExpression } from './column-numbers.ts'
import { type BlockWrite, mapWrite } from './write-operation.ts'

export interface OutputColumn {
  readonly name: string
  readonly type: SqlType
  /** These flags are set only for a plain reference to a column of the query's only table. */
  readonly isKey: boolean
  readonly isRequired: boolean
  readonly isUnique: boolean
  /** Set in the same case, if the table has an OID. */
  readonly origin?: { readonly tableOid: number; readonly column: number } | undefined
}

/** One SELECT. VALUES and set operations are bound as the source of a SELECT *. */
export interface QueryBlock {
  readonly with: readonly CommonTable[]
  readonly from: Source
  /** The conjuncts of WHERE. */
  readonly where: readonly Expression[]
  readonly grouping: Grouping | null
  /** They are computed after grouping and HAVING. */
  readonly windows: readonly BoundWindow[]
  /** They run after the windows, and the items can refer to their columns. */
  readonly expansions: readonly Expansion[]
  readonly columns: readonly OutputColumn[]
  /** The rows that it locks, after ORDER BY and before LIMIT. */
  readonly marks: readonly RowMark[]
  /** If set, the block is an INSERT, UPDATE, DELETE or MERGE, and its items are those of RETURNING. */
  readonly write: BlockWrite | null
  /** The expressions of `columns`, followed by those that only ORDER BY or DISTINCT ON needs. */
  readonly items: readonly Expression[]
  readonly distinct: { readonly items: readonly number[]; readonly isOn: boolean } | null
  /** The expansions run after DISTINCT ON, for the rows that it keeps. */
  readonly expandsLast?: boolean
  readonly order: readonly (SortDirection & { readonly item: number })[]
  readonly limit: Expression | null
  readonly offset: Expression | null
  readonly withTies: boolean
  /** LIMIT plus OFFSET, each rounded up to a power of two, or Infinity. */
  readonly take: number
}

export interface BoundQuery extends QueryBlock {
  /** The columns of enclosing queries that it refers to, at any depth. */
  readonly outer: readonly ColumnExpression[]
  /** It calls a volatile function, or locks or writes rows, at any depth. */
  readonly isVolatile: boolean
  /** An estimate of how deeply planning and executing it recurses. */
  readonly depth: number
}

/** A table whose rows a block locks. It may be within a subquery of the block's FROM clause. */
export interface RowMark extends Pick<LockingSyntax, 'strength' | 'wait'> {
  readonly table: TableDefinition
  readonly relation: number
  /** The columns of the block's rows that have the storage key and the `_seq` of the table's row. */
  readonly key: ColumnExpression
  readonly seq: ColumnExpression
  /** Its rows are those that an UPDATE or DELETE writes. */
  readonly isWritten?: boolean
}

/** The definition of a column. */
export interface NamedExpression {
  readonly column: number
  readonly expression: Expression
}

export interface Grouping {
  /** A key that is a plain column keeps its column number. */
  readonly keys: readonly NamedExpression[]
  /** The results of the aggregates are the columns of this relation. */
  readonly relation: number
  readonly aggregates: readonly Aggregate[]
  readonly having: readonly Expression[]
  /** The set-returning functions in the keys. They run after WHERE. */
  readonly expansions: readonly Expansion[]
  /** Null for a plain GROUP BY without GROUPING(…). */
  readonly sets: GroupingSets | null
}

/** Keys and aggregates are given by their indexes in the grouping. */
export interface GroupingSets {
  /** The keys of each set. */
  readonly keys: readonly (readonly number[])[]
  /** For each aggregate that is a call of GROUPING(…), the keys that are its arguments. */
  readonly groupings: ReadonlyMap<number, readonly number[]>
}

/** The results of the call are the columns of `relation`. */
export interface NumberedCall extends SetCall {
  readonly relation: number
}

/** Set-returning functions that run side by side for each row. The shorter ones are padded with NULLs. */
export interface Expansion {
  readonly calls: readonly NumberedCall[]
  /** The column that numbers the rows: WITH ORDINALITY. */
  readonly ordinality: number | null
}

export type Source =
  | TableSource
  | SecuredSource
  | JoinSource
  /** `isBarrier` is set for a view with security_barrier (F28). */
  | {
      readonly kind: 'query'
      readonly relation: number
      readonly query: BoundQuery
      readonly isBarrier?: true
    }
  | { readonly kind: 'common table'; readonly relation: number; readonly table: CommonTable }
  /** A SELECT without FROM reads one row without columns. */
  | { readonly kind: 'values'; readonly relation: number; readonly rows: readonly (readonly Expression[])[] }
  | SetSource
  | RecursiveSource
  /** The rows of the previous iteration of a recursive query. */
  | {
      readonly kind: 'work table'
      readonly relation: number
      readonly width: number
      readonly iteration: ColumnExpression
    }

export interface TableSource {
  readonly kind: 'table'
  readonly relation: number
  readonly table: TableDefinition
  /** Reads the tombstones of deleted rows: WHERE _deleted = true. */
  readonly isDeleted: boolean
  /** ONLY: a partitioned table has no rows then. */
  readonly isOnly?: boolean | undefined
}

/** F28: the rows of a table that its policies allow. As a kind of its own, it gets no shortcut for tables. */
export interface SecuredSource extends Omit<TableSource, 'kind'> {
  readonly kind: 'secured table'
  readonly conditions: readonly Expression[]
}

export interface JoinSource {
  readonly kind: 'join'
  /** A right join is bound as a left join with its sides swapped. */
  readonly type: 'inner' | 'left' | 'full'
  readonly left: Source
  readonly right: Source
  readonly on: readonly Expression[]
}

/** The operands have the same column types. A UNION may have more than two. */
export interface SetSource {
  readonly kind: 'set'
  readonly relation: number
  readonly operator: 'union' | 'intersect' | 'except'
  readonly isAll: boolean
  readonly operands: readonly BoundQuery[]
}

export interface RecursiveSource {
  readonly kind: 'recursive'
  readonly relation: number
  readonly isAll: boolean
  readonly anchor: BoundQuery
  readonly step: BoundQuery
  /** Stands for the work table among the outer columns of `step`. Its value differs in each iteration. */
  readonly iteration: ColumnExpression
}

/** A query that WITH names. */
export interface CommonTable {
  readonly name: string
  readonly query: BoundQuery
  readonly isMaterialized: boolean
  references: number
}

/** A subquery in an expression. The arguments of its call are the operands, followed by `query.outer`. */
export interface Subquery {
  /**
   * `any` compares the operands with each row, and `row` with the only row. ALL is bound as NOT ANY. `fields` gives the
   * only row as a list of values.
   */
  readonly kind: 'scalar' | 'fields' | 'exists' | 'any' | 'row'
  /** The function number of the comparison, for `any` and `row`. */
  readonly comparison: number
  readonly operands: number
  readonly query: BoundQuery
}

/** The sources that the joins of `source` combine. */
export function leavesOf(source: Source): readonly Exclude<Source, JoinSource>[] {
  return source.kind === 'join' ? [...leavesOf(source.left), ...leavesOf(source.right)] : [source]
}

/** The queries that a source reads directly. */
export function queriesOf(source: Exclude<Source, JoinSource>): readonly BoundQuery[] {
  if (source.kind === 'query') return [source.query]
  if (source.kind === 'common table') return [source.table.query]
  if (source.kind === 'recursive') return [source.anchor, source.step]
  return source.kind === 'set' ? source.operands : []
}

/** SELECT `items` FROM `from`, with no other clause. */
export function blockOver(from: Source, items: WholeRow['fields']): QueryBlock {
  return {
    with: [],
    from,
    where: [],
    grouping: null,
    windows: [],
    expansions: [],
    marks: [],
    write: null,
    columns: items.map(({ name, expression }) => ({
      name,
      type: expression.type,
      isKey: false,
      isRequired: false,
      isUnique: false,
    })),
    items: items.map(({ expression }) => expression),
    distinct: null,
    order: [],
    limit: null,
    offset: null,
    withTies: false,
    take: Number.POSITIVE_INFINITY,
  }
}

type MapExpression = (expression: Expression) => Expression
type MapConjuncts = (conjuncts: readonly Expression[]) => readonly Expression[]

/**
 * Applies `other` to each expression of a block, but not to those of the queries inside it. If `conjuncts` is given, it
 * maps each WHERE, HAVING and ON as a whole.
 */
export function mapExpressions<Block extends QueryBlock>(
  block: Block,
  other: MapExpression,
  conjuncts: MapConjuncts = (all) => all.map(other),
): Block {
  const { grouping, limit, offset } = block
  return {
    ...block,
    where: conjuncts(block.where),
    from: mapSource(block.from, other, conjuncts),
    grouping: grouping && {
      ...grouping,
      keys: grouping.keys.map((key) => ({ ...key, expression: other(key.expression) })),
      aggregates: grouping.aggregates.map((aggregate) => mapAggregate(aggregate, other)),
      having: conjuncts(grouping.having),
      expansions: mapExpansions(grouping.expansions, other),
    },
    expansions: mapExpansions(block.expansions, other),
    windows: block.windows.map((window) => mapWindow(window, other)),
    write: block.write && mapWrite(block.write, other),
    items: block.items.map(other),
    limit: limit && other(limit),
    offset: offset && other(offset),
  }
}

function mapSource(source: Source, other: MapExpression, conjuncts: MapConjuncts): Source {
  if (source.kind === 'values') return { ...source, rows: source.rows.map((row) => row.map(other)) }
  if (source.kind === 'secured table') return { ...source, conditions: conjuncts(source.conditions) }
  if (source.kind !== 'join') return source
  const { left, right, on } = source
  return {
    ...source,
    left: mapSource(left, other, conjuncts),
    right: mapSource(right, other, conjuncts),
    on: conjuncts(on),
  }
}

export function mapExpansions(expansions: readonly Expansion[], other: MapExpression): readonly Expansion[] {
  return expansions.map(({ calls, ordinality }) => ({
    calls: calls.map((call) => ({ ...call, args: call.args.map(other) })),
    ordinality,
  }))
}

export function mapAggregate(aggregate: Aggregate, other: MapExpression): Aggregate {
  return {
    ...aggregate,
    args: aggregate.args.map(other),
    filter: aggregate.filter && other(aggregate.filter),
    order: aggregate.order.map((key) => ({ ...key, expression: other(key.expression) })),
  }
}

export function aggregateArguments({ args, filter, order }: Aggregate): readonly Expression[] {
  return [...args, ...(filter === null ? [] : [filter]), ...order.map(({ expression }) => expression)]
}
