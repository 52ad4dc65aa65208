/** SQL helpers for simulated nodes: run statements and return their results in a form that tests can compare. */
import type { SqlRunResult, StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { Value } from '../../sql/types/value.ts'
import type { Machine } from './machine.ts'
import { optionsOf, type SmallCluster } from './small-cluster.ts'

/** The rows, message or count of the last statement, or its error. */
export type SimSqlOutcome = readonly Value[][] | string | Error

/** Runs the statements and throws if they fail. */
export function runSql(cluster: SmallCluster, machine: Machine, text: string): readonly Value[][] | string {
  const [outcome] = runSqlAtOnce(cluster, [[machine, text]])
  if (outcome instanceof Error) throw outcome
  return must(outcome, 'outcome')
}

/** Sends all requests at the same instant and waits for every response. */
export function runSqlAtOnce(
  cluster: SmallCluster,
  requests: readonly (readonly [Machine, string])[],
): readonly SimSqlOutcome[] {
  const outcomes = new Map<number, SimSqlOutcome>()
  for (const [index, [machine, text]] of requests.entries()) {
    machine.sim.process.schedule(0, 'SQL', () =>
      begin(machine, text, (outcome) => outcomes.set(index, outcome)),
    )
  }
  cluster.until('every answer', () => outcomes.size === requests.length)
  return requests.map((_, index) => must(outcomes.get(index), 'outcome'))
}

function begin(machine: Machine, text: string, done: (outcome: SimSqlOutcome) => void): void {
  const node = must(machine.node, 'node')
  const sinks: Value[][][] = []
  const rows = () => {
    const taken: Value[][] = []
    sinks.push(taken)
    return { add: (row: readonly Value[]) => taken.push([...row]) }
  }
  const request = { text, parameters: [], namespace: 'app', idempotency: null, rows }
  node.sql.run(request, optionsOf(machine, node), (answer) => done(outcomeOf(answer, sinks.at(-1) ?? [])))
}

function outcomeOf({ error, results }: SqlRunResult, rows: Value[][]): SimSqlOutcome {
  if (error !== null)
    return error.kind === 'sql' ? error.failure : new Error(`${error.code}: ${error.detail}`)
  const last = results.at(-1) as StatementResult
  if (last.kind === 'rows') return rows
  return last.kind === 'done' ? last.message : `${last.verb} ${last.count}`
}
