/** Commands: sends the write plans of a statement or a transaction as one log entry, and makes their results. */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { RESULTS_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { MayPause, Pauses } from '../../sql/expression/pauses.ts'
import { isPauses } from '../../sql/expression/pauses.ts'
import { LONG_KINDS } from '../../sql/types/descriptors.ts'
import { checkEncodedSize } from '../../sql/types/type-codec.ts'
import type { Value } from '../../sql/types/value.ts'
import type { ResultsSection } from '../../sql/write-format/codec.ts'
import { leastBytes, NO_MEMO } from '../../sql/write-format/results-reply.ts'
import { encodeResultQuery } from '../../sql/write-plan/encode-result-query.ts'
import type { StatementCall } from '../call.ts'
import { deliverRows } from '../results/deliver-rows.ts'
import { encodeMemo, type MemoEntry } from '../results/memo.ts'
import { memoEntryOf } from '../results/stored-answer.ts'
import { rolledBack } from '../results/transaction-results.ts'
import { refuseRestart } from '../runtime/attempt-loop.ts'
import { resultOf } from '../runtime/driver.ts'
import { resultsOf, thrownError } from '../runtime/outcome.ts'
import type { AppliedWritePlans, ReplayedWrite } from './send.ts'
import {
  isFinder,
  type StatementOutput,
  type StatementPart,
  type WriteDeps,
  type WriteStep,
} from './statement-part.ts'
import type { WritePlanRequestOptions } from './write-plan-request.ts'
import { requestWritePlans } from './write-plan-request.ts'

type PartOrResult = StatementPart | StatementResult

interface Execution extends Omit<WritePlanRequestOptions, 'deps' | 'results'> {
  /** The results of BEGIN and of the transaction's end; null for a single statement. */
  readonly messages: readonly [StatementResult, StatementResult] | null
}

/** The memos of single statements, by the result columns of their cached plans. */
const memos = new WeakMap<StatementOutput['columns'], Buffer>()

const NOTHING_APPLIED: AppliedWritePlans = { kind: 'done', counts: [], returned: null }

/** A SELECT that reads no table runs first, so that its failure prevents the commit. */
export function* sendTransaction(
  deps: WriteDeps,
  parts: readonly StatementPart[],
  execution: Execution,
): Pauses<readonly StatementResult[]> {
  const planned: PartOrResult[] = []
  try {
    for (const part of parts) planned.push(part.step === null ? yield* resultOf(part.answer(null)) : part)
  } catch (thrown) {
    throw ofStatement(thrown, planned.length)
  }
  return yield* sendCommand(deps, planned, execution)
}

/** `parts` has, for each statement, what to send or the result that it already has. */
export function* sendCommand(
  deps: WriteDeps,
  parts: readonly PartOrResult[],
  execution: Execution,
): Pauses<readonly StatementResult[]> {
  const { call, context, isKept, messages } = execution
  const steps: WriteStep[] = []
  for (const part of parts) if ('step' in part && part.step !== null) steps.push(part.step)
  let applied: AppliedWritePlans | ReplayedWrite = NOTHING_APPLIED
  try {
    if (steps.length > 0) {
      const results = resultsSection(deps, parts, steps, execution)
      applied = yield* requestWritePlans({ deps, call, context, isKept, results }, steps)
    }
  } catch (thrown) {
    if (!(thrown instanceof StatementFailure)) throw ofStatement(thrown)
    const step = steps[thrown.statement ?? 0]
    const statement = parts.findIndex((part) => 'step' in part && part.step === step)
    throw ofStatement(thrown, statement)
  }
  if (applied.kind === 'replayed') return resultsOf(applied.outcome)
  const changed = isKept ? applied.counts.reduce((sum, count) => sum + count, 0) : 0
  const results: StatementResult[] = []
  const resultOfPart = resultMaker(deps, call, applied)
  try {
    for (const part of parts) {
      const made = 'step' in part ? resultOfPart(part) : part
      results.push(isPauses(made) ? yield* made : made)
    }
  } catch (thrown) {
    throw ofStatement(changed === 0 ? thrown : afterCommit(thrown, changed), results.length)
  }
  if (messages === null) return results
  const isPlain = isKept || call.environment.dialect === 'postgres'
  return [messages[0], ...(isPlain ? results : results.map(rolledBack)), messages[1]]
}

/** Makes a failure final, and attributes it to a statement. */
function ofStatement(thrown: unknown, statement?: number): unknown {
  const error = thrownError(thrown)
  return error === undefined ? thrown : new StatementFailure(error, statement)
}

/** Undefined if the replicas only count the rows and the gateway computes any results. Throws SqlFailure. */
function resultsSection(
  deps: WriteDeps,
  parts: readonly PartOrResult[],
  steps: readonly WriteStep[],
  { call, isKept, messages }: Execution,
): ResultsSection | undefined {
  const first = steps[0] as WriteStep
  if (messages === null && (first.output === null || (call.record === null && cannotFail(first))))
    return undefined
  if (deps.host.group.state.engineLevel < RESULTS_LEVEL) return undefined
  let bytes = 0
  const queries = steps.map(({ output }) => {
    const query = output && encodeResultQuery(output.plan, output.columns.length, output.frame)
    bytes += query?.length ?? 0
    checkEncodedSize(bytes, limits.requestBytes)
    return query
  })
  if (call.record === null || !isKept) return { queries, memo: NO_MEMO }
  if (messages !== null) return { queries, memo: memoFor([messages[0], ...parts, messages[1]]) }
  const { columns } = first.output as StatementOutput
  if (!memos.has(columns)) memos.set(columns, Buffer.from(memoFor(parts)))
  return { queries, memo: memos.get(columns) as Buffer }
}

/** The function that it returns must be called for each part that was sent, in their order. */
function resultMaker(
  { reads }: WriteDeps,
  call: StatementCall,
  { counts, returned }: AppliedWritePlans,
): (part: StatementPart) => MayPause<StatementResult> {
  const computed = returned?.kind === 'computed' ? returned.results.values() : null
  let at = 0
  return ({ step, answer }) => {
    const { template, output } = must(step, 'plan step of a statement')
    const stored = returned?.kind === 'stored' ? returned.rows[at] : null
    const count = counts[at++] as number
    if (output === null || computed === null) return answer({ count, rows: stored ?? null })
    const rows = must(computed.next().value ?? null, 'result of a statement')
    const rowAt = (row: number): readonly Value[] => rows[row] as readonly Value[]
    const isSmall = leastBytes(rows) <= limits.keptReplyBytes
    const write = template.kind === 'select' ? null : { verb: template.kind, count }
    return deliverRows(reads, call, { columns: output.columns, count: rows.length, rowAt, isSmall }, write)
  }
}

/** The failure of a write that has committed `changed` rows, and has no result because of `thrown`. */
function afterCommit(thrown: unknown, changed: number): unknown {
  const cause = thrownError(refuseRestart(thrown, 'ANSWER_FAILED', ['the schema has changed']))
  if (cause === undefined) return thrown
  let failure = cause.kind === 'sql' ? cause.failure : new SqlFailure('ANSWER_FAILED', [cause.code])
  if (failure.code === 'ROWS_GONE') failure = new SqlFailure('ROWS_GONE', [`${changed}`])
  else if (failure.code !== 'ANSWER_FAILED') failure = new SqlFailure('ANSWER_FAILED', [failure.message])
  return new StatementFailure({ kind: 'sql', failure, effect: 'applied' })
}

/** A result of one row of fixed-size columns, such as RETURNING id, gives the replicas nothing to check. */
function cannotFail({ inputs, output }: WriteStep): boolean {
  if (isFinder(inputs) || inputs.rows.length + inputs.keys.length !== 1) return false
  return (output as StatementOutput).plan.items.every(
    ({ kind, type }) => kind === 'column' && !LONG_KINDS.has(type.kind),
  )
}

/** Empty when it is too large to be stored. */
function memoFor(parts: readonly PartOrResult[]): Buffer {
  const entries: MemoEntry[] = []
  for (const part of parts) {
    if ('step' in part) {
      if (part.step?.output != null)
        entries.push({ kind: 'rows', columns: part.step.output.columns, rows: null })
      continue
    }
    const entry = memoEntryOf(part)
    if (entry === null) return NO_MEMO
    entries.push(entry)
  }
  const memo = encodeMemo(entries)
  return memo.length > limits.keptReplyBytes ? NO_MEMO : memo
}
