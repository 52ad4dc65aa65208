/** Replayed answers (R13): the results of a step, rebuilt from the reply that an earlier request has stored. */

import type { SqlRequest, StatementResult } from '../../api/sql.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { readOutcome } from '../../sql/write-format/outcome.ts'
import { decodeResultsReply, NO_MEMO, type ResultsReply } from '../../sql/write-format/results-reply.ts'
import { writeOf } from '../effect.ts'
import { decodeMemo, type MemoEntry } from '../results/memo.ts'
import type { StepOutcome } from '../runtime/outcome.ts'
import { isDdl } from '../statements/changes.ts'

/** For messages that were not stored, as in the records of early releases. */
const REPLAYED: MemoEntry = {
  kind: 'done',
  message: 'Already executed by an earlier request with this idempotency key',
  count: 0,
}

type ReplayedRequest = Pick<SqlRequest, 'rows' | 'dialect'>

export interface ReplayedStep {
  /** Null if the step succeeded, but its rows were not stored. */
  readonly outcome: StepOutcome | null
  /** See SessionChanges.restore(). */
  readonly changes: Buffer
  readonly drawn: ResultsReply['drawn']
}

/** What `reply` stores for a step. */
export function replayed(
  step: readonly ParsedStatement[],
  reply: Buffer,
  request: ReplayedRequest,
): ReplayedStep {
  const stored = decodeResultsReply(reply) ?? countsIn(step, reply)
  const { entries, changes } = decodeMemo(stored?.memo ?? NO_MEMO)
  return { outcome: stored && outcomeOf(step, stored, entries, request), changes, drawn: stored?.drawn }
}

function outcomeOf(
  step: readonly ParsedStatement[],
  stored: ResultsReply,
  entries: readonly MemoEntry[],
  { rows: open, dialect }: ReplayedRequest,
): StepOutcome | null {
  if (entries[0]?.kind === 'error') return entries[0]
  const [memo, counts, computed] = [entries.values(), stored.counts.values(), (stored.results ?? []).values()]
  // In `classic`, a write that is rolled back has a message in place of its count.
  const hasCounts = dialect === 'postgres' || step.at(-1)?.statement.kind !== 'rollback'
  const results: StatementResult[] = []
  for (const parsed of step) {
    const write = hasCounts ? writeOf(parsed) : null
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
    const rows = entry.rows ?? computed.next().value
    if (rows === undefined) return null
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
