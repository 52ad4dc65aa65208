/** SQL helpers for simulated nodes: run statements and return their results in a form that tests can compare. */
import type { ExecuteOptions } from '../../api/execute.ts'
import type { SqlRunResult, StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import type { Node } from '../../node/node.ts'
import type { KvIdempotency } from '../../protocol/kv.ts'
import type { Dialect } from '../../sql/environment.ts'
import type { Value } from '../../sql/types/value.ts'
import type { Machine } from './machine.ts'
import { optionsOf, type SmallCluster } from './small-cluster.ts'
import type { ClientWorld } from './workload.ts'

const TIMEOUT_MS = 10_000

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
  dialect: Dialect = 'classic',
): readonly SimSqlOutcome[] {
  const outcomes = new Map<number, SimSqlOutcome>()
  for (const [index, [machine, text]] of requests.entries()) {
    machine.sim.process.schedule(0, 'SQL', () => {
      const node = must(machine.node, 'node')
      startSql(
        node,
        'app',
        text,
        optionsOf(machine, node),
        (answer, rows) => outcomes.set(index, outcomeOf(answer, rows)),
        dialect,
      )
    })
  }
  cluster.until('every answer', () => outcomes.size === requests.length)
  return requests.map((_, index) => must(outcomes.get(index), 'outcome'))
}

/** Gets the result of a request and the rows of its last statement that had some. */
export type SqlCallback = (answer: SqlRunResult, rows: Value[][]) => void

/** Runs the statements as root in an event of the machine, if it still has a node by then. */
export function askSql(
  machine: Machine,
  text: string,
  done: SqlCallback,
  dialect: Dialect = 'classic',
): void {
  machine.sim.process.schedule(0, 'statement', () => {
    const { node } = machine
    if (node !== null) startSql(node, 'default', text, optionsOf(machine, node, TIMEOUT_MS), done, dialect)
  })
}

/** Like askSql(), but in a transaction that may commit through a layer. SET keeps it from being one command. */
export function askInTransaction(machine: Machine, text: string, done: SqlCallback): void {
  const block = text.startsWith('BEGIN;') ? text : `BEGIN; ${text}; COMMIT`
  askSql(machine, block.replace(/COMMIT$/, 'SET CONSTRAINTS ALL IMMEDIATE; COMMIT'), done, 'postgres')
}

/** What a pause or a partition can do to such a transaction, and not to one command. */
export const TRANSACTION_FAULTS: readonly string[] = ['LOCKS_LOST', 'QUERY_TIMEOUT']

/** How a workload sends a write. In a seed with layers, most are transactions. */
export function writerFor({ params }: ClientWorld, random: Random): typeof askInTransaction {
  return params.usesLayers && random.below(4) > 0 ? askInTransaction : askSql
}

/** Must be called within an event of the node. */
export function startSql(
  node: Node,
  namespace: string,
  text: string,
  options: ExecuteOptions,
  done: SqlCallback,
  dialect: Dialect = 'classic',
  idempotency: KvIdempotency | null = null,
): void {
  let last: Value[][] = []
  const rows = () => {
    const taken: Value[][] = []
    last = taken
    return { add: (row: readonly Value[]) => taken.push([...row]) }
  }
  const request = { text, parameters: [], namespace, idempotency, rows, dialect }
  node.sql.run(request, options, (answer) => done(answer, last))
}

function outcomeOf({ error, results }: SqlRunResult, rows: Value[][]): SimSqlOutcome {
  if (error !== null)
    return error.kind === 'sql' ? error.failure : new Error(`${error.code}: ${error.detail}`)
  const last = results.at(-1) as StatementResult
  if (last.kind === 'rows') return rows
  return last.kind === 'done' ? last.message : `${last.verb} ${last.count}`
}
