/** What a door asks of SQL, and what it is told. Frozen, as execute.ts is. */

import type { JsonNumber } from '../lib/exact-json.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import type { KvIdempotency } from '../protocol/kv.ts'
import type { SqlFailure } from '../sql/errors/failure.ts'
import type { SqlType } from '../sql/types/sql-type.ts'
import type { Value } from '../sql/types/value.ts'
import type { ExecuteOptions } from './execute.ts'

export interface ResultColumn {
  readonly name: string
  readonly type: SqlType
  /** Of a table's column as it is. */
  readonly isKey: boolean
  readonly isRequired: boolean
  readonly isUnique: boolean
}

/** Takes the rows of one result as they are found, so that the node holds what a door needs and no more. */
export interface RowSink {
  /** The answer has no room for any more results. */
  readonly isOver?: boolean
  /** `row` is used again for the next one. Returns the bytes that it takes now; they count for the query. */
  add(row: readonly Value[]): number
}

/** A parameter as a door got it; text fits every type, as a literal in quotes does. */
export type ParameterValue = null | boolean | number | string | JsonNumber | readonly number[]

export interface SqlRequest {
  readonly text: string
  readonly parameters: readonly ParameterValue[]
  /** Where names without one are looked for. */
  readonly namespace: string
  /** Each statement, or transaction, takes effect once under it; null = without. */
  readonly idempotency: KvIdempotency | null
  /** Where the client is, without a port; left out: nowhere. */
  readonly address?: string
  /** Nobody is asked for a password: whoever gives none is root. */
  readonly isRootOpen?: boolean
  /** It came over TLS. */
  readonly isSecure?: boolean
  /** Opens the sink of a statement that answers rows. */
  readonly rows: (columns: readonly ResultColumn[]) => RowSink
}

/** What one statement did. */
export type StatementResult =
  | {
      readonly kind: 'rows'
      readonly columns: readonly ResultColumn[]
      readonly sink: RowSink
      readonly count: number
    }
  /** `returned`: what RETURNING gave, else null. */
  | {
      readonly kind: 'changed'
      readonly verb: 'insert' | 'update' | 'delete'
      readonly count: number
      readonly returned: {
        readonly columns: readonly ResultColumn[]
        readonly sink: RowSink
        readonly count: number
      } | null
    }
  | { readonly kind: 'done'; readonly message: string; readonly count: number }

/** Why a request ended before its end: by itself, or because the cluster refused or lost a statement. */
export type StatementError = (
  | { readonly kind: 'sql'; readonly failure: SqlFailure }
  | { readonly kind: 'cluster'; readonly code: ErrorCode; readonly detail: string }
) & {
  /** What became of the statement. The default is `none` for a SQL failure, and that of the code for the cluster's. */
  readonly effect?: Effect
}

/** What a failed request left behind. `partial`: some changes are committed, and the rest took no effect. */
export type Effect = 'none' | 'unknown' | 'applied' | 'partial'

export interface SqlAnswer {
  /** Of the statements that were executed, in their order. */
  readonly results: readonly StatementResult[]
  /** Whom each of them acted as. */
  readonly users: readonly string[]
  /** Null when all were executed. */
  readonly error: StatementError | null
  /** What the request left behind. After a success it is `applied`, or `none` if nothing was changed. */
  readonly effect: Effect
  /** Which statement failed, from 0. */
  readonly failed: number
  /** Statements of the text; 0 when it could not be read. */
  readonly statements: number
  /** Something of it was done by an earlier request with the same idempotency key. */
  readonly isReplay: boolean
  /** How long this node worked on them, in ms; waiting does not count. */
  readonly workMs: number
}

export interface SqlExecutor {
  /** `done` is called once, in a later turn. Ends early when the session is closed. */
  run(request: SqlRequest, options: ExecuteOptions, done: (answer: SqlAnswer) => void): void
}
