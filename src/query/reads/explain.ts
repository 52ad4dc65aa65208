/** EXPLAIN for queries. EXPLAIN ANALYZE also runs the query, and reports how many rows it read. */

import { assert } from '../../lib/assert.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { explainSelect, rowsText } from '../../sql/planner/explain.ts'
import type { QueryHost, RunStatement, StatementCall, StatementOutcome } from '../host.ts'
import { answerOf } from '../system/small-answer.ts'
import type { SqlReads } from './reads.ts'
import { executeSelect, prepare, type SelectPlans } from './select.ts'
import { SelectRun } from './select-run.ts'

export function explainRunner(host: QueryHost, reads: SqlReads, plans: SelectPlans): RunStatement {
  return (call, done) => {
    const { statement, isAnalyze } = call.parsed.statement as Extract<
      StatementSyntax,
      { readonly kind: 'explain' }
    >
    assert(statement.kind === 'select', () => `Expected SELECT, got ${statement.kind}`)
    const explained = { ...call, parsed: { ...call.parsed, statement } }
    const { prepared, frame } = prepare(host, reads, plans, explained)
    const lines = explainSelect(prepared.plan, frame.values)
    if (!isAnalyze) return done(explainResult(call, lines))
    let workMs = 0
    const measured: StatementCall = {
      ...explained,
      rows: () => ({ add: () => 0 }),
      worked: (ms) => {
        workMs += ms
        call.worked(ms)
      },
    }
    const run = new SelectRun(measured, prepared, frame, reads.memory.open())
    executeSelect(host, reads, run, (outcome) => {
      if (outcome.kind !== 'result') return done(outcome)
      const counts = `Returned ${rowsText(run.resultRows)}, read ${rowsText(run.read)}`
      const summary = `${counts}, execution time ${workMs.toFixed(3)} ms`
      done(explainResult(call, [...lines, summary]))
    })
  }
}

export function explainResult(call: StatementCall, lines: readonly string[]): StatementOutcome {
  return answerOf(
    call,
    { plan: 'text' },
    lines.map((line) => [line]),
  )
}
