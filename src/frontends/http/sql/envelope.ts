/**
 * KalamDB's response envelope for POST /v1/api/sql, field for field. It is compact JSON, because scripts search for
 * '"status":"success"'. The rows are already encoded; this file adds the text around them.
 */
import type { RequestEffect, SqlRunResult, StatementResult } from '../../../api/sql.ts'
import type { JsonRows } from './json-rows.ts'

type Verb = Extract<StatementResult, { kind: 'changed' }>['verb']

const VERBS: readonly Verb[] = ['insert', 'update', 'delete', 'merge']
const DONE: Readonly<Record<Verb, string>> = {
  insert: 'Inserted',
  update: 'Updated',
  delete: 'Deleted',
  merge: 'Merged',
}

/** The error that clients match on. Undefined members are omitted. */
export interface EnvelopeError {
  readonly code: string
  readonly message: string
  /** The SQL text. */
  readonly details?: string | undefined
  readonly hint?: string | undefined
  /** The routines that were running, each on a line, the innermost one first. */
  readonly context?: string | undefined
  /**
   * The number of the error, or of the one that it reports. `feature` is what is not supported, and `schema` is that of
   * the table whose constraint is violated.
   */
  readonly cause?: {
    readonly number: number
    readonly feature?: string | undefined
    readonly schema?: string | undefined
  }
  /** PostgreSQL's five-character SQLSTATE. */
  readonly sqlstate?: string | undefined
  /** The position of the error in the text, 1-based. Columns count characters. */
  readonly line?: number | undefined
  readonly column?: number | undefined
  /** The index of the failed statement of a batch, 0-based. `details`, `line` and `column` refer to its text. */
  readonly statement_index?: number
  /** The effect of the request as a whole. */
  readonly effect: RequestEffect
}

/** Milliseconds to three decimals. */
function tookOf(ms: number): number {
  return Math.round(ms * 1000) / 1000
}

export function errorEnvelope(
  error: EnvelopeError,
  tookMs: number,
  transaction?: SqlRunResult['transaction'],
): string {
  return JSON.stringify({ status: 'error', results: [], took: tookOf(tookMs), error, transaction })
}

/**
 * Yields one entry per statement. The counts of INSERTs, UPDATEs and DELETEs are summed into one entry per kind at the
 * end, except that a statement with RETURNING keeps its own entry in order. So does every statement of a batch.
 */
export function* successChunks(
  { results, users, transaction }: Pick<SqlRunResult, 'results' | 'users' | 'transaction'>,
  tookMs: number,
  isBatch = false,
): Generator<string | Buffer> {
  /** Keyed by the user who owns the rows. */
  const sums = new Map<string, Map<Verb, number>>()
  let before = '{"status":"success","results":['
  for (const [at, result] of results.entries()) {
    const user = users[at] as string
    if (result.kind === 'changed' && result.returned === null && !isBatch) {
      const own = sums.get(user) ?? new Map<Verb, number>()
      sums.set(user, own.set(result.verb, (own.get(result.verb) ?? 0) + result.count))
      continue
    }
    yield before
    before = ','
    if (result.kind === 'done') yield entry(result.count, result.message, user)
    else if (result.kind === 'changed' && result.returned === null)
      yield countEntry(result.verb, result.count, user)
    else yield* rowsEntry(result.kind === 'rows' ? result : result.returned, result.count, user)
  }
  for (const [user, own] of sums) {
    for (const verb of VERBS) {
      const count = own.get(verb)
      if (count === undefined) continue
      yield before
      before = ','
      yield countEntry(verb, count, user)
    }
  }
  if (before !== ',') yield before
  const more = transaction === undefined ? '' : `,"transaction":${JSON.stringify(transaction)}`
  yield `],"took":${tookOf(tookMs)},"error":null${more}}`
}

function countEntry(verb: Verb, count: number, user: string): string {
  return entry(count, `${DONE[verb]} ${count} row(s)`, user)
}

function entry(count: number, message: string, user: string): string {
  return JSON.stringify({ row_count: count, message, as_user: user })
}

function* rowsEntry(
  rows: { readonly sink: unknown } | null,
  count: number,
  user: string,
): Generator<string | Buffer> {
  const sink = (rows as { readonly sink: JsonRows }).sink
  yield `{"schema":${sink.schema},"rows":[`
  yield* sink.chunks()
  yield `],"row_count":${count},"as_user":${JSON.stringify(user)}}`
}
