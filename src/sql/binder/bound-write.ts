/**
 * Bound writes: INSERT, UPDATE and DELETE with all names and types resolved. They say nothing about how to run.
 * write-block.ts turns one into a query, and sql/write-plan/ into a write plan.
 */

import type { Expression } from '../expression/expression.ts'
import type { QuerySyntax } from '../parser/query-syntax.ts'
import type { ColumnDefinition, TableDefinition } from '../schema/definition.ts'
import type { Source, TableSource } from './bound-query.ts'
import type { PlannedItem } from './select-list.ts'
import type { BoundSelect } from './statement.ts'
import type { RowVersionRelations, ViewChecks, WriteChecks } from './write-operation.ts'

export type BoundWrite = BoundInsert | BoundChange

interface WrittenTable {
  readonly table: TableDefinition
  /** The written row, for RETURNING. */
  readonly relation: number
  readonly returning: readonly PlannedItem[]
  readonly versions?: RowVersionRelations | undefined
  /** It has a subquery, OLD, NEW or a whole row of `classic`, apart from those in the query of INSERT … SELECT. */
  readonly hasQueryExpressions: boolean
  /** F24: it uses values of its table's rows, which needs the privilege SELECT. */
  readonly readsRows: boolean
  readonly checks?: WriteChecks | undefined
  readonly viewChecks?: ViewChecks | undefined
}

export type BoundInsert = WrittenTable & InsertClauses
export type BoundChange = WrittenTable & ChangeClauses

export interface InsertClauses {
  readonly verb: 'insert'
  readonly source: ListedRows | SelectedRows
  /** The defaults that differ in the session's time zone. A row gets those that it has no cell for. */
  readonly defaults: readonly InsertedCell[]
  readonly conflict: BoundConflict | null
}

export interface ChangeClauses {
  readonly verb: 'update' | 'delete'
  readonly target: TableSource
  /** F35: it is read in place of the target if that is a view with an INSTEAD OF trigger. */
  readonly viewRows?: Source
  /** FROM or USING. */
  readonly joined: Source | null
  readonly where: Expression | null
  readonly assignments: readonly BoundAssignment[]
}

export interface BoundAssignment {
  readonly column: number
  /** It has the column's type. Null means the stored default. */
  readonly value: Expression | null
  /** If set, the value is the row of a subquery, and the column gets this field of it. */
  readonly field?: number
}

export interface InsertedCell {
  readonly column: number
  readonly value: Expression
  readonly at: number
  /** If set, `value` is a cast that many cells share, and its operand stands for this input of the statement. */
  readonly input?: number
}

export interface ListedRows {
  readonly kind: 'values'
  readonly columns: readonly ColumnDefinition[]
  /** DEFAULT has no cell. */
  readonly rows: readonly { readonly at: number; readonly cells: readonly InsertedCell[] }[]
}

export interface SelectedRows extends BoundSelect {
  readonly kind: 'query'
  readonly columns: readonly ColumnDefinition[]
  /** The items, cast to `columns`. */
  readonly casts: readonly Expression[]
  /** The query as a statement of its own. */
  readonly syntax: QuerySyntax
}

export interface BoundConflict {
  readonly arbiter: number
  /** Null for DO NOTHING. */
  readonly update: {
    /** The relations of the existing row and of the row that was proposed. */
    readonly existing: number
    readonly excluded: number
    readonly assignments: readonly BoundAssignment[]
    readonly condition: Expression | null
  } | null
}

/** Adds the defaults of the columns that have no cell. */
export function withDefaults<Cell extends { readonly column: number }>(
  cells: readonly Cell[],
  defaults: readonly Cell[],
): readonly Cell[] {
  if (defaults.length === 0) return cells
  return [...cells, ...defaults.filter(({ column }) => !cells.some((cell) => cell.column === column))]
}
