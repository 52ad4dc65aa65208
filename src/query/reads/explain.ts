/** EXPLAIN for queries. EXPLAIN ANALYZE also runs the query, and reports the actual rows of each operator. */

import { assert } from '../../lib/assert.ts'
import type { NodeCounts } from '../../sql/executor/operators/operator-run.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { explainSelect, rowsText } from '../../sql/planner/explain.ts'
import type { PlanNode } from '../../sql/planner/plan.ts'
import type { RunStatement, StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import type { StatementOutcome } from '../runtime/outcome.ts'
import type { SqlReads } from '../scans/reads.ts'
import { answerOf } from '../system/small-answer.ts'
import { executeSelect, prepare, type SelectPlans } from './select.ts'
import { SelectRun } from './select-run.ts'

export const POSTGRES_PLAN_COLUMN = 'QUERY PLAN'

export function explainRunner(host: QueryHost, reads: SqlReads, plans: SelectPlans): RunStatement {
  return (call, done) => {
    const { statement, isAnalyze } = call.parsed.statement as Extract<
      StatementSyntax,
      { readonly kind: 'explain' }
    >
    assert(statement.kind === 'select', () => `Expected SELECT, got ${statement.kind}`)
    const explained = { ...call, parsed: { ...call.parsed, statement } }
    const { prepared, frame } = prepare(host, reads, plans, explained)
    if (!isAnalyze) return done(explainResult(call, explainSelect(prepared.plan, frame.values)))
    let workMs = 0
    const measured: StatementCall = {
      ...explained,
      rows: () => ({ add: () => 0 }),
      worked: (ms) => {
        workMs += ms
        call.worked(ms)
      },
    }
    const run = new SelectRun(measured, prepared, frame, reads.memory)
    const counted = new Map<PlanNode, NodeCounts>()
    run.counts = counted
    executeSelect(host, reads, run, (outcome) => {
      if (outcome.kind !== 'result') return done(outcome)
      const read = [...counted.values()].reduce((sum, { read }) => sum + read, 0)
      const counts = `Returned ${rowsText(run.resultRows)}, read ${rowsText(read)}`
      const summary = `${counts}, peak memory ${run.peakBytes} bytes, execution time ${workMs.toFixed(3)} ms`
      done(explainResult(call, [...explainSelect(prepared.plan, frame.values, counted), summary]))
    })
  }
}

export function explainResult(call: StatementCall, lines: readonly string[]): StatementOutcome {
  return answerOf(
    call,
    { [call.environment.dialect === 'postgres' ? POSTGRES_PLAN_COLUMN : 'plan']: 'text' },
    lines.map((line) => [line]),
  )
}
