/** Statement effects: whether a statement, or a request that failed, has changed anything (R16). */

import type { RequestEffect, StatementResult } from '../api/sql.ts'
import type { ParsedStatement, StatementSyntax } from '../sql/parser/syntax.ts'
import { effectsOf, type QueryEffects, writesInWith } from '../sql/parser/walk.ts'

const DDL = /^(create|alter|drop|reset|clear topic|truncate|comment|flush|compact|backup|export|kill)\b/
const SCHEMA_CHANGE =
  /^((create|alter|drop) (database|schema|view|namespace|table|index|topic)|clear topic|truncate|comment)$/

/** Whether the statement changes something without a write plan: the schema, users, storages or jobs. */
export function isDdl({ statement }: ParsedStatement): boolean {
  return DDL.test(statement.kind)
}

/** Whether the statement takes effect through a single `internal|schema` command. */
export function isSchemaChange({ statement }: ParsedStatement): boolean {
  return SCHEMA_CHANGE.test(statement.kind)
}

/** Returns null unless the statement is an INSERT, UPDATE or DELETE. */
export function writeOf({
  statement,
}: ParsedStatement): Extract<StatementSyntax, { readonly kind: 'insert' | 'update' | 'delete' }> | null {
  const own = statement.kind === 'execute as' ? statement.statement : statement
  return own.kind === 'insert' || own.kind === 'update' || own.kind === 'delete' ? own : null
}

const UNCHANGING: ReadonlySet<string> = new Set([
  ...['select', 'explain', 'show', 'show export', 'describe', 'subscribe', 'check', 'check storage'],
  'unsupported',
  ...['set', 'set constraints', 'session', 'use namespace', 'lock table', 'begin', 'commit', 'rollback'],
])

/** Whether a transaction would have to be able to undo the statement. */
export function isChange(parsed: ParsedStatement): boolean {
  const { statement } = parsed
  const { kind } = statement.kind === 'execute as' ? statement.statement : statement
  return !UNCHANGING.has(kind) || queryEffectsOf(parsed) !== null
}

/** Returns null unless the statement is a SELECT that locks rows, or that has a write among its WITH queries. */
export function queryEffectsOf({ statement }: ParsedStatement): QueryEffects | null {
  const own = statement.kind === 'execute as' ? statement.statement : statement
  return own.kind === 'select' ? effectsOf(own.query) : null
}

/** The result of such a statement does not tell whether it has changed rows. */
export function hasWritingWith(parsed: ParsedStatement): boolean {
  const write = writeOf(parsed)
  return (write === null ? (queryEffectsOf(parsed)?.writes ?? []) : writesInWith(write)).length > 0
}

/** `step` is one statement, or a whole transaction starting at BEGIN. */
export function mayChange(step: readonly ParsedStatement[]): boolean {
  if (step.at(-1)?.statement.kind === 'rollback') return false
  return step.some(isChange)
}

export function hasChanged(step: readonly ParsedStatement[], results: readonly StatementResult[]): boolean {
  if (!mayChange(step)) return false
  if (results.some((result) => result.kind === 'changed' && result.count > 0)) return true
  return step.some(isDdl) || step.some(hasWritingWith) || step.some(movesConsumerGroup)
}

function movesConsumerGroup(parsed: ParsedStatement): boolean {
  return parsed.statement.kind === 'ack' || claimsMessages(parsed)
}

export function claimsMessages({ statement }: ParsedStatement): boolean {
  return statement.kind === 'consume' && statement.group !== null
}

/** The effect of a request whose last executed step had the effect `own`. */
export function effectOfRequest(
  own: RequestEffect,
  hasEarlierChanges: boolean,
  isLastStep: boolean,
): RequestEffect {
  if (own === 'none') return hasEarlierChanges ? 'partial' : 'none'
  return own === 'applied' && !isLastStep ? 'partial' : own
}
