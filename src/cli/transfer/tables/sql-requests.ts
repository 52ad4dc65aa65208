/** SQL for the cluster, and its answers as far as imports and exports read them. */
import { type Json, readJson } from '../../../lib/exact-json.ts'
import { namedType } from '../../../sql/types/named-type.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'
import { CliError, exitCodes } from '../../exit.ts'
import type { Answer, AnswerResult } from '../../sql/answer.ts'
import type { ClusterLink, Repetition } from '../cluster-link.ts'

/** A value as SQL prints it and reads it again. */
export type Text = string | null

export interface SqlRefusal {
  readonly message: string
  readonly hint: string
  /** PostgreSQL's code. */
  readonly state: string
  /** In the text of the request; 0: nowhere in particular. */
  readonly line: number
}

export interface SqlOutcome {
  readonly results: readonly AnswerResult[]
  readonly refusal: SqlRefusal | null
  /** Of the answer. */
  readonly bytes: number
}

export interface SqlRequest {
  readonly sql: string
  readonly params?: readonly Text[]
  readonly namespace_id?: string
}

export const SqlState = { duplicate: '23505', alwaysGenerated: '428C9' } as const

export async function runSql(
  link: ClusterLink,
  request: SqlRequest,
  repetition: Repetition,
): Promise<SqlOutcome> {
  const { text, isLost } = await link.post('/v1/api/sql', request, repetition)
  const { results = [], error } = readJson(text) as unknown as Answer
  if (error == null || isLost) return { results, refusal: null, bytes: text.length }
  const { hint = '', line = 0, sqlstate = '' } = error as typeof error & { sqlstate?: string }
  const message = error.message.replace(/^Statement \d+ failed: /, '').replace(/ \(row 1\)$/, '')
  return { results, refusal: { message, hint, state: sqlstate, line }, bytes: text.length }
}

/** The one result of a statement that must not fail. */
export async function resultOf(link: ClusterLink, request: SqlRequest): Promise<AnswerResult> {
  const { results, refusal } = await runSql(link, request, 'read')
  if (refusal !== null) throw new CliError(exitCodes.failed, refusal.message, refusal.hint)
  return results[0] ?? { row_count: 0 }
}

/** Of a query whose cells are all text. */
export async function textsOf(
  link: ClusterLink,
  sql: string,
  ...params: string[]
): Promise<readonly (readonly Text[])[]> {
  return ((await resultOf(link, { sql, params })).rows ?? []) as readonly (readonly Text[])[]
}

/** What an answer says of a column's type. */
export function typeIn(said: Json): SqlType {
  if (typeof said === 'string')
    return namedType({ name: said.toLowerCase(), parameters: [], isArray: false, at: -1 })
  const { Decimal, Embedding } = said as { Decimal?: { precision: number; scale: number }; Embedding: number }
  return Decimal === undefined
    ? { kind: 'embedding', dimensions: Embedding }
    : { kind: 'decimal', ...Decimal }
}
