/** Test client for POST /v1/api/sql, with the parts of KalamDB's response envelope that tests read. */

import type { RequestEffect } from '../../api/sql.ts'
import type { DialectChoice } from '../../sql/environment.ts'
import type { HttpEndpoint } from '../processes/line-stream.ts'
import { until } from '../processes/wait.ts'
import { httpRequest } from './http-client.ts'

export interface SqlReplyResult {
  readonly row_count: number
  readonly message?: string
  readonly rows?: readonly (readonly unknown[])[]
}

export interface SqlReply {
  readonly status: number
  readonly results: readonly SqlReplyResult[]
  readonly error: {
    readonly code: string
    readonly message: string
    readonly hint?: string
    readonly sqlstate?: string
    readonly effect?: RequestEffect
  } | null
}

export interface SqlRequestOptions extends DialectChoice {
  /** Makes the request take effect only once. */
  readonly idempotencyKey?: string
  /** Requests a stale read of the node's local state. */
  readonly isStale?: boolean
  /** NAME:PASSWORD. Without it the request is unauthenticated. */
  readonly login?: string
}

export function loginHeaders(login: string | undefined): Record<string, string> {
  return login === undefined ? {} : { authorization: `Basic ${Buffer.from(login).toString('base64')}` }
}

/** Rejects if the connection breaks before the response. */
export async function askSql(
  { options: { host, httpPort } }: HttpEndpoint,
  sql: string,
  { idempotencyKey, isStale = false, login, ...choice }: SqlRequestOptions = {},
): Promise<SqlReply> {
  const { status, text } = await httpRequest(httpPort, `/v1/api/sql${isStale ? '?consistency=stale' : ''}`, {
    host,
    method: 'POST',
    body: { sql, ...choice },
    headers: {
      ...(idempotencyKey === undefined ? {} : { 'idempotency-key': idempotencyKey }),
      ...loginHeaders(login),
    },
  })
  const { results, error } = JSON.parse(text) as Omit<SqlReply, 'status'>
  return { status, results, error }
}

/**
 * Returns the result of the last statement, and throws if any statement fails. Retries on 503, because on a busy
 * machine any node may stall and the quorum may be lost briefly. In a multi-statement request, the statements before
 * the refused one stay applied.
 */
export async function runSql(
  node: HttpEndpoint,
  sql: string,
  options?: SqlRequestOptions,
): Promise<SqlReplyResult> {
  const { status, results, error } = await until(`an answer to ${sql}`, async (saw) => {
    const reply = await askSql(node, sql, options)
    saw(reply.error)
    return reply.status !== 503 && reply
  })
  const result = results.at(-1)
  if (status !== 200 || result === undefined) throw new Error(`${sql}: ${status} ${JSON.stringify(error)}`)
  return result
}

export async function rowsOf(
  node: HttpEndpoint,
  sql: string,
  options?: SqlRequestOptions,
): Promise<unknown[][]> {
  return (await runSql(node, sql, options)).rows as unknown[][]
}
