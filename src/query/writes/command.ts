/** Commands: sends the write plans of a statement or a transaction as one log entry, and makes their results. */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { RESULTS_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { LONG_KINDS } from '../../sql/types/descriptors.ts'
import { checkEncodedSize } from '../../sql/types/type-codec.ts'
import type { ResultsSection } from '../../sql/write-format/codec.ts'
import { NO_MEMO } from '../../sql/write-format/results-reply.ts'
import { encodeResultQuery } from '../../sql/write-plan/encode-result-query.ts'
import type { StatementCall } from '../call.ts'
import type { GatewayContext } from '../gateway-context.ts'
import { encodeMemo, type MemoEntry } from '../results/memo.ts'
import { deliverResult, type MakeResult, makeResults } from '../results/results.ts'
import { memoEntryOf } from '../results/stored-answer.ts'
import { rolledBack } from '../results/transaction-results.ts'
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
import { requestWritePlans } from './write-plan-request.ts'

type PartOrResult = StatementPart | StatementResult

interface Execution {
  readonly call: StatementCall
  readonly context: GatewayContext
  /** False if it ends with ROLLBACK. */
  readonly isKept: boolean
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
  const results = yield* makeResults(makersOf(deps, parts, call, applied), changed)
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

function makersOf(
  deps: WriteDeps,
  parts: readonly PartOrResult[],
  call: StatementCall,
  { counts, returned }: AppliedWritePlans,
): MakeResult[] {
  const computed = returned?.kind === 'computed' ? returned.results.values() : null
  let at = 0
  return parts.map((part): MakeResult => {
    if (!('step' in part)) return () => part
    const { template, output } = must(part.step, 'plan step of a statement')
    const stored = returned?.kind === 'stored' ? returned.rows[at] : null
    const count = counts[at++] as number
    if (output === null || computed === null) return () => part.answer({ count, rows: stored ?? null })
    const rows = must(computed.next().value ?? null, 'result of a statement')
    const result = { kind: template.kind, columns: output.columns, count, rows }
    return () => deliverResult(deps.reads, call, result)
  })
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
