/** Stored answers: converts a step's results to the form that is stored for retries (memo.ts). */

import type { RowSink, StatementResult } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import { retainValue } from '../../sql/executor/pipeline/retained-values.ts'
import type { Value } from '../../sql/types/value.ts'
import {
  encodeResultsReply,
  leastBytes,
  mostCountBytes,
  NO_MEMO,
  wholeResultsReply,
} from '../../sql/write-format/results-reply.ts'
import { unlessFailed } from '../runtime/outcome.ts'
import { encodeMemo, type MemoEntry } from './memo.ts'

/** What replicas add to a memo, apart from rows and counts: the frame and a few drawn values. */
const REPLY_BYTES = 128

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

/** The reply for results that the gateway has computed. If the rows are too large, it has no entries. */
export function storedAnswerOf(results: readonly StatementResult[], changes: readonly Buffer[]): Buffer {
  const counts: number[] = []
  const others: StatementResult[] = []
  for (const result of results) {
    if (result.kind !== 'changed') others.push(result)
    else if (result.returned === null) counts.push(result.count)
    else others.push({ kind: 'rows', ...result.returned })
  }
  return (
    storedReply(memoOf(others) ?? [], changes, counts) ??
    storedReply([], changes, counts) ??
    encodeResultsReply({ counts, memo: NO_MEMO, results: [] })
  )
}

/** A reply with the entries and the first form of the session changes that fits. Null if none does. */
export function storedReply(
  entries: readonly MemoEntry[],
  changes: readonly Buffer[] = [NO_MEMO],
  counts: readonly number[] = [],
): Buffer | null {
  const memo = unlessFailed(() => encodeMemo(entries))
  if (memo === undefined) return null
  for (const form of changes) {
    const reply = wholeResultsReply({ counts, memo: Buffer.concat([memo, form]), results: [] })
    if (reply !== null) return reply
  }
  return null
}

/** The memo of a write plan, with the first form of the session changes that leaves room for its reply's counts. */
export function memoWithChanges(memo: Buffer, changes: readonly Buffer[], statements: number): Buffer {
  const entries = memo.length === 0 ? encodeMemo([]) : memo
  const room = limits.keptReplyBytes - entries.length - REPLY_BYTES - mostCountBytes(statements)
  const shortest = Math.min(...changes.map(({ length }) => length))
  const form = changes.find(({ length }) => length <= Math.max(room, shortest)) ?? NO_MEMO
  return Buffer.concat([entries, form])
}

export function memoEntryOf(result: StatementResult): MemoEntry | null {
  if (result.kind !== 'rows') return result.kind === 'done' ? result : null
  const { rows } = result.sink as RecordingSink
  return rows === null ? null : { kind: 'rows', columns: result.columns, rows }
}
