/** Commands: sends the write plans of a statement or a transaction as one log entry, and makes their results. */

import { errorOf } from '../../api/command-error.ts'
import type { StatementError, StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { RESULTS_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import { LONG_KINDS } from '../../sql/types/descriptors.ts'
import { checkEncodedSize } from '../../sql/types/type-codec.ts'
import type { ResultsSection } from '../../sql/write-format/codec.ts'
import { NO_MEMO } from '../../sql/write-format/results-reply.ts'
import { encodeResultQuery } from '../../sql/write-plan/encode-result-query.ts'
import { failureOfRow } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import type { GatewayContext } from '../gateway-context.ts'
import { encodeMemo, type MemoEntry } from '../results/memo.ts'
import { deliverResultCallback, type MakeResultCallback, makeResultsCallback } from '../results/results.ts'
import { memoEntryOf } from '../results/stored-answer.ts'
import { rolledBack } from '../results/transaction-results.ts'
import type { TransactionOutcome } from '../runtime/outcome.ts'
import type { AppliedWritePlans } from './send.ts'
import {
  isFinder,
  type StatementOutput,
  type StatementPart,
  type WriteDeps,
  type WriteStep,
} from './statement-part.ts'
import { WritePlanRequest } from './write-plan-request.ts'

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

/** A SELECT that reads no table runs first, so that its failure prevents the commit. */
export function sendTransaction(
  deps: WriteDeps,
  parts: readonly StatementPart[],
  execution: Execution,
  done: (outcome: TransactionOutcome) => void,
): void {
  const early = parts.filter(({ step }) => step === null)
  const makers = early.map(
    (part): MakeResultCallback =>
      (onResult) =>
        part.answer(null, onResult),
  )
  makeResultsCallback(makers, 0, (outcome) => {
    if (outcome.kind === 'again') return done(outcome)
    if (outcome.kind === 'error')
      return done({ ...outcome, statement: parts.indexOf(early[outcome.statement ?? 0] as StatementPart) })
    const results = outcome.results.values()
    const planned = parts.map((part) =>
      part.step === null ? (results.next().value as StatementResult) : part,
    )
    sendCommand(deps, planned, execution, done)
  })
}

/** `parts` has, for each statement, what to send or the result that it already has. */
export function sendCommand(
  deps: WriteDeps,
  parts: readonly PartOrResult[],
  execution: Execution,
  done: (outcome: TransactionOutcome) => void,
): void {
  const { call, context, isKept, messages } = execution
  const steps: WriteStep[] = []
  for (const part of parts) if ('step' in part && part.step !== null) steps.push(part.step)
  const answer = (applied: AppliedWritePlans): void => {
    const changed = isKept ? applied.counts.reduce((sum, count) => sum + count, 0) : 0
    makeResultsCallback(makersOf(deps, parts, call, applied), changed, (outcome) => {
      if (outcome.kind !== 'results' || messages === null) return done(outcome)
      const isPlain = isKept || call.environment.dialect === 'postgres'
      const inner = isPlain ? outcome.results : outcome.results.map(rolledBack)
      done({ kind: 'results', results: [messages[0], ...inner, messages[1]] })
    })
  }
  if (steps.length === 0) return answer({ kind: 'done', counts: [], returned: null })
  let results: ResultsSection | undefined
  try {
    results = resultsSection(deps, parts, steps, execution)
  } catch (error) {
    return done({ kind: 'error', error: errorOf(deps.host, error) })
  }
  new WritePlanRequest({ deps, call, context, isKept, results }, steps, (outcome) => {
    if (outcome.kind === 'error') {
      const step = steps[outcome.statement ?? 0]
      const statement = parts.findIndex((part) => 'step' in part && part.step === step)
      done({ kind: 'error', error: errorOfRow(outcome.error, step), statement })
    } else if (outcome.kind === 'done') answer(outcome)
    else done(outcome.kind === 'replayed' ? outcome.outcome : outcome)
  }).begin()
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
): MakeResultCallback[] {
  const computed = returned?.kind === 'computed' ? returned.results.values() : null
  let at = 0
  return parts.map((part): MakeResultCallback => {
    if (!('step' in part)) return (onResult) => onResult({ kind: 'result', result: part })
    const { template, output } = must(part.step, 'plan step of a statement')
    const stored = returned?.kind === 'stored' ? returned.rows[at] : null
    const count = counts[at++] as number
    if (output === null || computed === null)
      return (onResult) => part.answer({ count, rows: stored ?? null }, onResult)
    const rows = must(computed.next().value ?? null, 'result of a statement')
    const result = { kind: template.kind, columns: output.columns, count, rows }
    return (onResult) => deliverResultCallback(deps.reads, call, result, onResult)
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

function errorOfRow(error: StatementError, step: WriteStep | undefined): StatementError {
  if (error.kind !== 'sql' || step === undefined) return error
  return { ...error, failure: failureOfRow(error.failure, step.rows) }
}
