/** What the parts that execute statements have of their node, and how one statement reaches them. */

import type { Accounts } from '../api/accounts.ts'
import type { ExecuteOptions, NodeStatus } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import type { LiveFacts } from '../api/live.ts'
import type { ParameterValue, SqlRequest, StatementError, StatementResult } from '../api/sql.ts'
import type { Clock } from '../lib/clock.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import type { KvIdempotency } from '../protocol/kv.ts'
import type { ParsedStatement } from '../sql/parser/syntax.ts'
import type { Catalogue } from '../sql/schema/definition.ts'
import type { Actor } from './actor.ts'
import type { TableFiles } from './parquet/table-files.ts'

export interface QueryHost {
  readonly group: Group
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly accounts: Accounts
  readonly status: () => NodeStatus
  /** Logs what should not happen; the statement is answered INTERNAL. */
  readonly onBug: (error: Error) => void
  /** Null until the node is formed. */
  readonly files: () => TableFiles | null
  /** Those of this node. */
  readonly live: () => readonly LiveFacts[]
}

/** What SET has said; each request has its own. */
export interface SessionSettings {
  /** What becomes of an UPDATE or DELETE that is larger than one change may be. */
  wideStatements: 'refuse' | 'batches'
}

/** A statement on its way, with the schema that it was planned with. */
export interface StatementCall {
  readonly parsed: ParsedStatement
  readonly parameters: readonly ParameterValue[]
  readonly catalogue: Catalogue
  /** Where names without one are looked for. */
  readonly namespace: string
  readonly actor: Actor
  readonly settings: SessionSettings
  readonly options: ExecuteOptions
  /** Nobody is asked for a password: whoever gives none is root. */
  readonly isRootOpen: boolean
  /** The request came over TLS. */
  readonly isSecure: boolean
  /** The stored answer of this statement or its transaction; null without an idempotency key. */
  readonly record: WriteRecord | null
  /** Told of the time that this node worked on the statement after the call itself. */
  readonly worked: (ms: number) => void
  readonly rows: SqlRequest['rows']
}

/** What a write or a schema change needs of its StepRecord. */
export interface WriteRecord {
  readonly idempotency: KvIdempotency
  /** To be set once the write has looked its key up at apply. */
  isChecked: boolean
  /** The outcome of the earlier request that stored `reply`. */
  replay(reply: Buffer): StepOutcome
  readonly isStoredBySchemaChange: boolean
  /** Like replay(), but waits for a pending schema change. */
  follow(reply: Buffer, done: (outcome: StepOutcome) => void): void
}

/** again: the schema has changed since it was planned; it did nothing. */
export type StatementOutcome =
  | { readonly kind: 'result'; readonly result: StatementResult }
  | { readonly kind: 'error'; readonly error: StatementError }
  | { readonly kind: 'again' }

/** Throws SqlFailure within the call when the statement cannot be planned; then nothing was begun. */
export type RunStatement = (call: StatementCall, done: (outcome: StatementOutcome) => void) => void

/**
 * The statements between BEGIN and its end as one step; `isKept`: it ends with COMMIT. One result for each of them, and
 * one for BEGIN and one for the end around them.
 */
export type RunTransaction = (
  calls: readonly StatementCall[],
  isKept: boolean,
  done: (outcome: TransactionOutcome) => void,
) => void

/** Of a statement, or of a whole transaction. */
export type StepOutcome =
  | { readonly kind: 'results'; readonly results: readonly StatementResult[] }
  /** `statement`: which of them failed, from 0. */
  | { readonly kind: 'error'; readonly error: StatementError; readonly statement?: number }

export type TransactionOutcome = StepOutcome | { readonly kind: 'again' }
