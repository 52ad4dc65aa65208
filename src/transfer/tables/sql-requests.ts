/** The SQL requests of import and export, and the parts of the responses that they read. */
import { isJsonObject, type Json, readJson } from '../../lib/exact-json.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { causeOf, type ErrorCause } from '../../remote/sql/error-cause.ts'
import type { SqlApiColumn, SqlApiResponse, SqlApiResult } from '../../remote/sql/response.ts'
import type { DialectChoice } from '../../sql/environment.ts'
import { namedType } from '../../sql/expression-binder/named-type.ts'
import type { PlainKind, SqlType } from '../../sql/types/sql-type.ts'
import type { ClusterLink, RetryMode } from '../cluster-link.ts'

/** A value in the text form that SQL prints and parses. */
export type SqlText = string | null

export interface SqlRefusal {
  readonly message: string
  readonly hint: string
  /** The SQLSTATE. */
  readonly state: string
  readonly cause?: ErrorCause
  /** The line within the request, or 0 if there is none. */
  readonly line: number
  readonly column?: number
}

export interface TransferSqlResult {
  readonly results: readonly SqlApiResult[]
  readonly refusal: SqlRefusal | null
  /** The size of the response. */
  readonly bytes: number
  /** The id of the interactive transaction, while it is open. */
  readonly transaction?: string | undefined
  /** An earlier attempt of the request may have run too. */
  readonly isRepeated?: boolean
}

export interface TransferSqlRequest extends DialectChoice {
  readonly sql: string
  readonly params?: readonly SqlText[]
  readonly namespace_id?: string
  readonly transaction?: string
}

export const SqlState = {
  duplicate: '23505',
  foreignKey: '23503',
  alwaysGenerated: '428C9',
} as const

export async function runSql(
  link: ClusterLink,
  request: TransferSqlRequest,
  retryMode: RetryMode,
): Promise<TransferSqlResult> {
  const { text, isLost, isRepeated } = await link.post('/v1/api/sql', request, retryMode)
  const { results = [], error, transaction } = readJson(text) as unknown as SqlApiResponse
  const result = { results, bytes: text.length, transaction: transaction?.id, isRepeated }
  if (error == null || isLost) return { ...result, refusal: null }
  const { hint = '', line = 0, column = 0, sqlstate = '' } = error
  const message = error.message.replace(/^Statement \d+ failed: /, '').replace(/ \(row 1\)$/, '')
  return { ...result, refusal: { message, hint, state: sqlstate, cause: causeOf(error), line, column } }
}

/** Returns the single result of a statement, and throws if it fails. */
export async function resultOf(link: ClusterLink, request: TransferSqlRequest): Promise<SqlApiResult> {
  const { results, refusal } = await runSql(link, request, 'read')
  if (refusal !== null) throw new CliError(exitCodes.failed, refusal.message, refusal.hint)
  return results[0] ?? { row_count: 0 }
}

/** The number of rows that a write has reported. */
export function rowCountIn(result: SqlApiResult | undefined): number | undefined {
  const count = /(\d+) row/.exec(result?.message ?? '')?.[1]
  return count === undefined ? undefined : Number(count)
}

/** Returns the rows of a query whose columns are all text. */
export async function textsOf(
  link: ClusterLink,
  sql: string,
  ...params: string[]
): Promise<readonly (readonly SqlText[])[]> {
  return ((await resultOf(link, { sql, params })).rows ?? []) as readonly (readonly SqlText[])[]
}

/** The kinds that a response encodes as another. */
const NAMED_KINDS: readonly PlainKind[] = ['real', 'numeric', 'jsonb', 'inet', 'oid']

/** Parses the column type in a response. An enum counts as text, so only the cluster validates its values. */
export function typeIn({ data_type: reported, sql_type = '' }: Omit<SqlApiColumn, 'name'>): SqlType {
  if (isJsonObject(reported) && 'Array' in reported)
    return { kind: 'array', element: typeIn({ data_type: reported.Array as Json, sql_type }) }
  const [, name, modifiers] = /^(\w+)(?:\((.*)\))?(?:\[\])?$/.exec(sql_type) ?? []
  const kind = NAMED_KINDS.find((one) => one === name)
  if (kind !== undefined)
    return modifiers === undefined ? { kind } : { kind, modifiers: modifiers.split(',').map(Number) }
  if (typeof reported === 'string')
    return namedType({ name: reported.toLowerCase(), parameters: [], isArray: false, at: -1 })
  const { Decimal, Embedding } = reported as {
    Decimal?: { precision: number; scale: number }
    Embedding: number
  }
  return Decimal === undefined
    ? { kind: 'embedding', dimensions: Embedding }
    : { kind: 'decimal', ...Decimal }
}
