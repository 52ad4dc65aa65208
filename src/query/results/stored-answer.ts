/** Stored answers: converts a step's results to the form that is stored for retries (memo.ts), and back. */

import type { RowSink, SqlRequest, StatementResult } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { retainValue } from '../../sql/executor/pipeline/retained-values.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { Value } from '../../sql/types/value.ts'
import { readOutcome } from '../../sql/write-format/outcome.ts'
import {
  decodeResultsReply,
  encodeResultsReply,
  leastBytes,
  NO_MEMO,
  type ResultRows,
  type ResultsReply,
} from '../../sql/write-format/results-reply.ts'
import { isDdl, writeOf } from '../effect.ts'
import type { StepOutcome } from '../runtime/outcome.ts'
import { decodeMemo, encodeMemo, type MemoEntry } from './memo.ts'

/** For messages that were not stored, as below cluster version 10. */
const REPLAYED: MemoEntry = {
  kind: 'done',
  message: 'Already executed by an earlier request with this idempotency key',
  count: 0,
}

/** Passes rows on, and keeps a copy while they are small enough to be stored. */
export class RecordingSink implements RowSink {
  readonly inner: RowSink
  rows: (readonly Value[])[] | null = []
  #bytes = 0

  constructor(inner: RowSink) {
    this.inner = inner
  }

  add(row: readonly Value[]): number {
    this.#bytes += leastBytes([row])
    if (this.#bytes > limits.keptReplyBytes) this.rows = null
    this.rows?.push(row.map(retainValue))
    return this.inner.add(row)
  }

  discard(): void {
    this.inner.discard?.()
  }
}

/** The result with the sink that the frontend opened. */
export function unwrapped(result: StatementResult): StatementResult {
  if (result.kind === 'rows') return { ...result, sink: innerOf(result.sink) }
  if (result.kind === 'done' || result.returned === null) return result
  return { ...result, returned: { ...result.returned, sink: innerOf(result.returned.sink) } }
}

function innerOf(sink: RowSink): RowSink {
  return sink instanceof RecordingSink ? sink.inner : sink
}

/** The memo for results that the gateway computed; null if they are too large. */
export function memoOf(results: readonly StatementResult[]): MemoEntry[] | null {
  const entries = results.map(memoEntryOf)
  return entries.every((entry) => entry !== null) ? entries : null
}

/** The reply that a commit stores for its step. If the rows are too large, it has only the counts. */
export function storedAnswerOf(results: readonly StatementResult[]): Buffer {
  const counts: number[] = []
  const others: StatementResult[] = []
  for (const result of results) {
    if (result.kind !== 'changed') others.push(result)
    else if (result.returned === null) counts.push(result.count)
    else others.push({ kind: 'rows', ...result.returned })
  }
  try {
    return encodeResultsReply({ counts, memo: encodeMemo(memoOf(others) ?? []), results: [] })
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
    return encodeResultsReply({ counts, memo: NO_MEMO, results: [] })
  }
}

export function memoEntryOf(result: StatementResult): MemoEntry | null {
  if (result.kind !== 'rows') return result.kind === 'done' ? result : null
  const { rows } = result.sink as RecordingSink
  return rows === null ? null : { kind: 'rows', columns: result.columns, rows }
}

/** The outcome that `reply` stores for a step; null if the step succeeded, but its rows were not stored. */
export function replayed(
  step: readonly ParsedStatement[],
  reply: Buffer,
  open: SqlRequest['rows'],
): StepOutcome | null {
  const stored = decodeResultsReply(reply) ?? countsIn(step, reply)
  if (stored === null) return null
  const entries = decodeMemo(stored.memo)
  if (entries[0]?.kind === 'error') return entries[0]
  const [memo, counts, computed] = [entries.values(), stored.counts.values(), (stored.results ?? []).values()]
  const isKept = step.at(-1)?.statement.kind !== 'rollback'
  const results: StatementResult[] = []
  for (const parsed of step) {
    const write = isKept ? writeOf(parsed) : null
    if (write?.returning.length === 0) {
      results.push({ kind: 'changed', verb: write.kind, count: counts.next().value ?? 0, returned: null })
      continue
    }
    const entry = memo.next().value ?? (hasMessage(parsed) ? REPLAYED : null)
    if (entry === null || entry.kind === 'error') return null
    if (entry.kind === 'done') {
      results.push(entry)
      continue
    }
    const count = entry.rows === null ? (counts.next().value ?? 0) : entry.rows.length
    const rows = entry.rows ?? (computed.next().value as ResultRows)
    const returned = { columns: entry.columns, sink: open(entry.columns), count: rows.length }
    for (const row of rows) returned.sink.add(row)
    results.push(
      write === null ? { kind: 'rows', ...returned } : { kind: 'changed', verb: write.kind, count, returned },
    )
  }
  return { kind: 'results', results }
}

function hasMessage(parsed: ParsedStatement): boolean {
  return isDdl(parsed) || parsed.statement.kind === 'begin' || parsed.statement.kind === 'commit'
}

/** A reply without a memo: the counts of a write plan, or the mark of a finished DDL statement. */
function countsIn(step: readonly ParsedStatement[], reply: Buffer): ResultsReply | null {
  if (step.some(isDdl)) return { counts: [], memo: NO_MEMO, results: null }
  const outcome = readOutcome(reply)
  if (outcome?.kind !== 'done') return null
  return { counts: outcome.statements.map(({ count }) => count), memo: NO_MEMO, results: null }
}
