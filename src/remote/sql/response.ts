/** The response of /v1/api/sql, as far as the CLI reads it, and its mapping to an exit status. */
import type { Outcome } from '../../client/link/error.ts'
import { onlyReads } from '../../client/sql/query.ts'
import type { Json } from '../../lib/exact-json.ts'
import { exitCodes } from '../cli-error.ts'

export interface SqlApiColumn {
  readonly name: string
  readonly data_type: Json
  readonly sql_type?: string
}

/** The result of one statement: rows with their columns, or a message. */
export interface SqlApiResult {
  readonly schema?: readonly SqlApiColumn[]
  readonly rows?: readonly (readonly Json[])[]
  readonly row_count: number
  readonly message?: string
  readonly as_user?: string
}

export interface SqlApiError {
  readonly code: string
  readonly message: string
  readonly hint?: string
  readonly context?: string
  readonly sqlstate?: string
  /** Only the error of a statement has it. */
  readonly cause?: {
    readonly number: number
    readonly feature?: string | undefined
    readonly schema?: string | undefined
  }
  readonly line?: number
  readonly column?: number
  readonly effect?: Outcome
}

export interface SqlApiResponse {
  readonly status: 'success' | 'error'
  readonly results: readonly SqlApiResult[]
  readonly took: number
  readonly error?: SqlApiError | null
  /** For a request of an interactive transaction. Null if that is over. */
  readonly transaction?: { readonly id: string; readonly status: 'open' | 'failed' } | null
}

/** The effect of a failed request. If the response does not state it, it is unknown except for reads. */
export function outcomeOf(error: SqlApiError | null | undefined, sql: string): Outcome {
  return error?.effect ?? (onlyReads(sql) ? 'none' : 'unknown')
}

/** The exit status for a failed request, by the same rules as in other commands. */
export function exitStatusOf(status: number, outcome: Outcome): number {
  if (outcome === 'unknown' && status !== 401) return exitCodes.unknownOutcome
  if (status === 401 || status === 403) return exitCodes.forbidden
  // This status promises that nothing was applied.
  const isRefused = outcome === 'none' && (status === 429 || status === 503 || status === 507)
  return isRefused ? exitCodes.noQuorum : exitCodes.failed
}

/** Whether the body of a failed HTTP request, a problem or a SQL envelope, states that nothing was applied. */
export function statesNoEffect(text: string): boolean {
  try {
    const { effect, error } = JSON.parse(text) as { effect?: Outcome; error?: SqlApiError }
    return (effect ?? error?.effect) === 'none'
  } catch {
    return false
  }
}
