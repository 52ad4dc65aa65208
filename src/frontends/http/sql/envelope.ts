/**
 * The envelope that KalamDB answers SQL in (POST /v1/api/sql), to the field, as compact JSON: scripts look for
 * '"status":"success"'. Rows were encoded as they came; the text around them is made here.
 */
import type { Effect, SqlAnswer, StatementResult } from '../../../api/sql.ts'
import type { JsonRows } from './json-rows.ts'

type Verb = Extract<StatementResult, { kind: 'changed' }>['verb']

const VERBS: readonly Verb[] = ['insert', 'update', 'delete']
const DONE: Readonly<Record<Verb, string>> = { insert: 'Inserted', update: 'Updated', delete: 'Deleted' }

/** What went wrong, as clients match on it; members that are undefined are left out. */
export interface EnvelopeError {
  readonly code: string
  readonly message: string
  /** The SQL text. */
  readonly details?: string | undefined
  readonly hint?: string | undefined
  /** Five characters, as PostgreSQL has them. */
  readonly sqlstate?: string | undefined
  /** Where in the text it was noticed, from 1 on; columns are characters. */
  readonly line?: number | undefined
  readonly column?: number | undefined
  /** What the whole request left behind. */
  readonly effect: Effect
}

/** Milliseconds to three decimals. */
function tookOf(ms: number): number {
  return Math.round(ms * 1000) / 1000
}

export function errorEnvelope(error: EnvelopeError, tookMs: number): string {
  return JSON.stringify({ status: 'error', results: [], took: tookOf(tookMs), error })
}

/**
 * One entry for each statement; what INSERTs, UPDATEs and DELETEs did is summed up behind them, one entry for each
 * kind. What RETURNING gave has an entry of its own in its place.
 */
export function* successPieces(
  { results, users }: Pick<SqlAnswer, 'results' | 'users'>,
  tookMs: number,
): Generator<string | Buffer> {
  /** By the users whose rows they were. */
  const sums = new Map<string, Map<Verb, number>>()
  let before = '{"status":"success","results":['
  for (const [at, result] of results.entries()) {
    const user = users[at] as string
    if (result.kind === 'changed' && result.returned === null) {
      const own = sums.get(user) ?? new Map<Verb, number>()
      sums.set(user, own.set(result.verb, (own.get(result.verb) ?? 0) + result.count))
      continue
    }
    yield before
    before = ','
    if (result.kind === 'done') yield entry(result.count, result.message, user)
    else yield* rowsEntry(result.kind === 'rows' ? result : result.returned, result.count, user)
  }
  for (const [user, own] of sums) {
    for (const verb of VERBS) {
      const count = own.get(verb)
      if (count === undefined) continue
      yield before
      before = ','
      yield entry(count, `${DONE[verb]} ${count} row(s)`, user)
    }
  }
  if (before !== ',') yield before
  yield `],"took":${tookOf(tookMs)},"error":null}`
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
  yield* sink.pieces()
  yield `],"row_count":${count},"as_user":${JSON.stringify(user)}}`
}
