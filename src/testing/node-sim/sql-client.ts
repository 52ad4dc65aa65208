/** Statements of SQL on simulated nodes, and their answers in a form that tests compare. */
import type { SqlAnswer, StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { Value } from '../../sql/types/value.ts'
import type { Machine } from './machine.ts'
import { optionsOf, type SmallCluster } from './small-cluster.ts'

/** The rows, the message or the count of the last statement; or what it failed with. */
export type SqlOutcome = readonly Value[][] | string | Error

/** Throws what the last statement failed with. */
export function runSql(cluster: SmallCluster, machine: Machine, text: string): readonly Value[][] | string {
  const [outcome] = runSqlAtOnce(cluster, [[machine, text]])
  if (outcome instanceof Error) throw outcome
  return must(outcome, 'outcome')
}

/** Gives all requests in the same moment, and waits for every answer. */
export function runSqlAtOnce(
  cluster: SmallCluster,
  requests: readonly (readonly [Machine, string])[],
): readonly SqlOutcome[] {
  const outcomes = new Map<number, SqlOutcome>()
  for (const [place, [machine, text]] of requests.entries()) {
    machine.sim.process.schedule(0, 'SQL', () =>
      begin(machine, text, (outcome) => outcomes.set(place, outcome)),
    )
  }
  cluster.until('every answer', () => outcomes.size === requests.length)
  return requests.map((_, place) => must(outcomes.get(place), 'outcome'))
}

function begin(machine: Machine, text: string, done: (outcome: SqlOutcome) => void): void {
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

function outcomeOf({ error, results }: SqlAnswer, rows: Value[][]): SqlOutcome {
  if (error !== null)
    return error.kind === 'sql' ? error.failure : new Error(`${error.code}: ${error.detail}`)
  const last = results.at(-1) as StatementResult
  if (last.kind === 'rows') return rows
  return last.kind === 'done' ? last.message : `${last.verb} ${last.count}`
}
