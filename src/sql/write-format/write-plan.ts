/**
 * Write plans (Q1): the form in which the log holds statements. A write plan consists of a template, which is equal for
 * statements that differ only in their values, and the inputs of one execution. Tables and columns are referred to by
 * id.
 */

import type { ByteString } from '../../lib/bytes.ts'
import type { Expression } from '../expression/expression.ts'
import type { Value } from '../types/value.ts'

/** The value of a column; null means its default. */
export interface ColumnAssignment {
  readonly column: number
  readonly value: Expression | null
}

/** In ON CONFLICT, the columns of the `excluded` row are offset by this. Those of the existing row are not. */
export const EXCLUDED_COLUMNS = 65_536

/** `arbiter` is one of these two constants, or the id of a unique index. */
export const ANY_CONSTRAINT = 0xffff
export const PRIMARY_KEY = 0

export interface OnConflictRule {
  readonly arbiter: number
  /** Null for DO NOTHING. */
  readonly assignments: readonly ColumnAssignment[] | null
  readonly condition: Expression | null
}

/** The target rows: those that the inputs list and that satisfy the condition. */
export interface WriteTarget {
  readonly table: number
  /** Q5: the schema version. If it differs at apply time, the statement must be planned again. */
  readonly version: number
  readonly condition: Expression | null
}

/** A table that a write plan was computed from. It must not have changed since. */
export type ReadBasis = Omit<WriteTarget, 'condition'>

/** F28: a new row that does not satisfy it is an error. */
export interface PolicyCheck {
  /** That of a restrictive policy, or '' for all permissive ones together. */
  readonly name: string
  readonly condition: Expression
}

export type WriteTemplate =
  /**
   * Rows that differ only in their values share one of the `forms`, and columns that a form omits take their defaults.
   * With a `source` there is one form, which is evaluated over each source row.
   */
  | {
      readonly kind: 'insert'
      readonly table: number
      readonly version: number
      readonly forms: readonly (readonly ColumnAssignment[])[]
      readonly conflict: OnConflictRule | null
      readonly source: WriteTarget | null
      readonly basis: ReadBasis | null
      readonly checks?: readonly PolicyCheck[]
    }
  | {
      readonly kind: 'update'
      readonly target: WriteTarget
      readonly assignments: readonly ColumnAssignment[]
      readonly checks?: readonly PolicyCheck[]
    }
  /** A select occurs in transactions, and returns its rows to the gateway node. */
  | { readonly kind: 'delete' | 'select'; readonly target: WriteTarget }

/** The state in which the gateway node searched for the rows of a statement. */
export interface SearchSnapshot {
  /** R of Q6: the last `_seq` of the state that was searched. */
  readonly seq: number
  /** The table's change counter in that state. */
  readonly changes: number
}

export interface InsertedRow {
  readonly form: number
  /** The values that the expressions of its form refer to. */
  readonly values: readonly Value[]
}

export interface WriteInputs {
  /** The values for all expressions except those of `forms`. */
  readonly values: readonly Value[]
  readonly rows: readonly InsertedRow[]
  /** Encoded primary keys. */
  readonly keys: readonly ByteString[]
  /** Null if the statement specifies its rows by key. The condition is then evaluated for each of them. */
  readonly found: SearchSnapshot | null
}

/** One statement as a command carries it. */
export interface WritePlan {
  readonly template: WriteTemplate
  readonly inputs: WriteInputs
}
