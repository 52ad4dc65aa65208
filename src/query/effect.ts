/** The errors of statements, and what statements leave behind (R16). */

import type { Effect, StatementError, StatementResult } from '../api/sql.ts'
import { errors } from '../protocol/errors.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { ParsedStatement, StatementSyntax } from '../sql/parser/syntax.ts'
import type { QueryHost } from './host.ts'

const DDL = /^(create|alter|drop|truncate|flush|kill)\b/
const SCHEMA_CHANGE = /^((create|alter|drop) (namespace|table|index)|truncate)$/

/** The statement changes something, and not by a write plan: the schema, users, storages or jobs. */
export function isDdl({ statement }: ParsedStatement): boolean {
  return DDL.test(statement.kind)
}

/** The statement takes effect by one `internal|schema` command. */
export function isSchemaChange({ statement }: ParsedStatement): boolean {
  return SCHEMA_CHANGE.test(statement.kind)
}

/** Null: it is no INSERT, UPDATE or DELETE. */
export function writeOf({
  statement,
}: ParsedStatement): Extract<StatementSyntax, { readonly kind: 'insert' | 'update' | 'delete' }> | null {
  const own = statement.kind === 'execute as' ? statement.statement : statement
  return own.kind === 'insert' || own.kind === 'update' || own.kind === 'delete' ? own : null
}

/** `step`: one statement, or a transaction from BEGIN to its end. */
export function mayChange(step: readonly ParsedStatement[]): boolean {
  if (step.at(-1)?.statement.kind === 'rollback') return false
  return step.some((parsed) => writeOf(parsed) !== null || isDdl(parsed))
}

export function hasChanged(step: readonly ParsedStatement[], results: readonly StatementResult[]): boolean {
  return results.some((result) => result.kind === 'changed' && result.count > 0) || step.some(isDdl)
}

export function effectOfError(error: StatementError): Effect {
  return error.effect ?? (error.kind === 'sql' ? 'none' : errors[error.code].effect)
}

/** The effect of a request whose last executed step had the effect `own`. */
export function effectOfRequest(own: Effect, hasEarlierChanges: boolean, isLastStep: boolean): Effect {
  if (own === 'none') return hasEarlierChanges ? 'partial' : 'none'
  return own === 'applied' && !isLastStep ? 'partial' : own
}

/** What users write must not end a node, whatever this program makes of it. */
export function errorOf(host: QueryHost, error: unknown): StatementError {
  if (error instanceof SqlFailure) return { kind: 'sql', failure: error }
  host.onBug(error as Error)
  return { kind: 'cluster', code: 'INTERNAL', detail: 'the statement was not begun', effect: 'none' }
}
