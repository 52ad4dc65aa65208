/** The results of EXPLAIN, as text or JSON, and the measurements of EXPLAIN ANALYZE. */

import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ExplainOptions } from '../../sql/parser/syntax.ts'
import { explainSelect, rowsText, spilledText, withoutEstimate } from '../../sql/planner/explain.ts'
import { explainAsJson } from '../../sql/planner/explain-json.ts'
import type { QueryPlan } from '../../sql/planner/plan.ts'
import type { PrintedValue } from '../../sql/printer/expression.ts'
import type { AnalyzedRun, StatementCall } from '../call.ts'
import { answerOf, type ColumnSpec } from '../system/small-answer.ts'

/** What follows the plan, in each format. */
interface PlanSummary {
  readonly line: string
  readonly properties: Readonly<Record<string, unknown>>
}

export function planColumn({ environment }: StatementCall, { format }: ExplainOptions): ColumnSpec {
  return { [environment.dialect === 'postgres' ? 'QUERY PLAN' : 'plan']: format }
}

export function linesResult(
  call: StatementCall,
  options: ExplainOptions,
  lines: readonly string[],
): StatementResult {
  const rows = lines.map((line) => [options.showsCosts ? line : withoutEstimate(line)])
  return answerOf(call, planColumn(call, options), rows)
}

export function planResult(
  call: StatementCall,
  given: ExplainOptions,
  plan: QueryPlan,
  values: readonly PrintedValue[],
  summary: PlanSummary | null = null,
  counts: AnalyzedRun['counts'] = null,
): StatementResult {
  // F29: the estimates count hidden rows too.
  const options = plan.uses.securedTables === undefined ? given : { ...given, showsCosts: false }
  if (options.format === 'text')
    return linesResult(call, options, explainSelect(plan, values, counts).concat(summary?.line ?? []))
  const json = [{ Plan: explainAsJson(plan, values, counts, options.showsCosts), ...summary?.properties }]
  return answerOf(call, planColumn(call, options), [[JSON.stringify(json, null, 2)]])
}

/** Runs the statement of `call` and discards its rows. If it needs several attempts, the last one is shown. */
export function* analyze(
  clock: Clock,
  runQuery: (call: StatementCall) => Pauses<StatementResult>,
  call: StatementCall,
  options: ExplainOptions,
): Pauses<StatementResult> {
  const { waits } = call.control
  const [beganMs, earlierLockMs] = [clock.monotonicMs(), waits.lockMs]
  let last: AnalyzedRun | undefined
  const onRun = (run: AnalyzedRun): void => {
    run.counts = new Map()
    last = run
  }
  const { kind, count } = yield* runQuery({
    ...call,
    resultType: undefined,
    rows: () => ({ add: () => 0, isInternal: true }),
    onRun,
  })
  const { plan, frame, counts, peakBytes } = must(last, 'run of the explained statement')
  const verb = kind === 'changed' ? 'Changed' : 'Returned'
  const nodes = [...(counts?.values() ?? [])]
  const read = nodes.reduce((sum, each) => sum + each.read, 0)
  const spilled = nodes.reduce((sum, { spilledBytes = 0 }) => sum + spilledBytes, 0)
  const time = (clock.monotonicMs() - beganMs).toFixed(3)
  const lockMs = Number((waits.lockMs - earlierLockMs).toFixed(3))
  const waited = lockMs > 0 ? `, including ${lockMs} ms of lock waits` : ''
  const rows = `${verb} ${rowsText(count)}, read ${rowsText(read)}`
  const line = `${rows}, peak memory ${peakBytes} bytes${spilledText(spilled)}, execution time ${time} ms${waited}`
  const properties = {
    [`Rows ${verb}`]: count,
    'Rows Read': read,
    'Peak Memory Bytes': peakBytes,
    ...(spilled > 0 && { 'Spilled Bytes': spilled }),
    'Lock Wait Time': lockMs,
    'Execution Time': Number(time),
  }
  const summary = options.showsSummary ? { line, properties } : null
  return planResult(call, options, plan, frame.values, summary, counts)
}
