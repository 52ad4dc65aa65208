/**
 * Q1: write programs, what the log holds of statements. A program is a template, equal for statements that differ in
 * their values only, and the inputs of one execution. Columns are named by their ids, tables by theirs.
 */

import type { ByteString } from '../../lib/bytes.ts'
import type { Expression } from '../expression/expression.ts'
import type { Value } from '../types/value.ts'

/** What a column gets; null: its default. */
export interface Assignment {
  readonly column: number
  readonly value: Expression | null
}

/**
 * Columns of the row that was to be inserted are numbered from here in ON CONFLICT, those of the row there as always.
 */
export const EXCLUDED_COLUMNS = 65_536

/** `arbiter`: of any constraint, of the primary key, or of the index with this id. */
export const ANY_CONSTRAINT = 0xffff
export const PRIMARY_KEY = 0

export interface ConflictRule {
  readonly arbiter: number
  /** Null: DO NOTHING. */
  readonly assignments: readonly Assignment[] | null
  readonly condition: Expression | null
}

/** Which rows are meant: those that its inputs name, as far as the condition holds. */
export interface Target {
  readonly table: number
  /** Q5: of its schema. Another one at apply means that the statement is to be planned again. */
  readonly version: number
  readonly condition: Expression | null
}

/** A table that a program was computed from: it must not have changed since. */
export type Basis = Omit<Target, 'condition'>

export type Template =
  /**
   * `forms`: rows that differ in their values only share one; columns that it leaves out take their defaults. With a
   * `source` there is one form, which sees the columns of each row of it.
   */
  | {
      readonly kind: 'insert'
      readonly table: number
      readonly version: number
      readonly forms: readonly (readonly Assignment[])[]
      readonly conflict: ConflictRule | null
      readonly source: Target | null
      readonly basis: Basis | null
    }
  | { readonly kind: 'update'; readonly target: Target; readonly assignments: readonly Assignment[] }
  /** select: of transactions; gives its rows to the node that asked. */
  | { readonly kind: 'delete' | 'select'; readonly target: Target }

/** What the origin knew when it had found the rows of a statement. */
export interface Found {
  /** R of Q6: the last `_seq` of the state that was searched. */
  readonly seq: number
  /** The table's counter of changes at that moment. */
  readonly changes: number
}

export interface InsertedRow {
  readonly form: number
  /** Of the expressions of its form. */
  readonly values: readonly Value[]
}

export interface Inputs {
  /** Of all expressions but those of `forms`. */
  readonly values: readonly Value[]
  readonly rows: readonly InsertedRow[]
  /** Primary keys, as rows have them. */
  readonly keys: readonly ByteString[]
  /** Null: the statement names its rows by their keys, and the condition is judged for each of them. */
  readonly found: Found | null
}

/** One statement as a command carries it. */
export interface Program {
  readonly template: Template
  readonly inputs: Inputs
}
