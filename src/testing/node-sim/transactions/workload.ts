/**
 * Transaction workload (P11 to P23): clients that run interactive transactions on all nodes, and the checks after the
 * faults have ended. The checks during the run are in client.ts, session-script.ts and lock-observer.ts.
 */

import type { Row } from '../../../engine/state/store.ts'
import type { Random } from '../../../lib/random.ts'
import type { QueryService } from '../../../query/query-service.ts'
import type { Dialect } from '../../../sql/environment.ts'
import type { Value } from '../../../sql/types/value.ts'
import { checkAllTables } from '../../engine/table-invariants.ts'
import { SeededChoices } from '../../random-choice.ts'
import { command } from '../commands.ts'
import type { Machine } from '../machine.ts'
import type { NodeSimulation } from '../simulation.ts'
import { optionsOf } from '../small-cluster.ts'
import { type SqlCallback, startSql } from '../sql-client.ts'
import { check, Violation } from '../violation.ts'
import { TransactionClient } from './client.ts'
import { LockObserver } from './lock-observer.ts'
import { TransactionOracle } from './oracle.ts'
import { SessionScript } from './session-script.ts'
import { FIND_VIOLATIONS } from './statements.ts'

const FINISH_MS = 60_000
const CLEAN_UP_MS = 30_000
const RENEW_MS = 1_000

export class TransactionWorkload {
  readonly oracle = new TransactionOracle()
  readonly observer = new LockObserver(this.oracle)
  readonly #simulation: NodeSimulation
  readonly #clients: TransactionClient[] = []

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation
  }

  begin(random: Random): void {
    const { shared } = this.#simulation
    const { oracle, observer } = this
    for (let i = 0; i < shared.params.transactors; i++) {
      const deps = { shared, oracle, observer, choices: new SeededChoices(random.u32()) }
      this.#clients.push(
        new TransactionClient(shared, oracle, random.fork(`client ${i}`), (connection) =>
          new SessionScript(deps, connection).run(),
        ),
      )
    }
  }

  /** Requires a healed cluster. Afterward no transaction can take effect any more. */
  finish(members: readonly Machine[]): void {
    const simulation = this.#simulation
    const stopRenewing = this.#renewLeases(members)
    const activities = (): string[] => this.#clients.flatMap(({ activity }) => activity ?? [])
    simulation.runUntil(
      () => activities().length === 0,
      () => `clients finish: ${activities().join('; ')}; ${members.map(leftoversOf).join('; ')}`,
      FINISH_MS,
    )
    simulation.runUntil(
      () => members.every((machine) => leftoversOf(machine) === ''),
      () => `nothing outlives its connection: ${members.map(leftoversOf).join('; ')}`,
      CLEAN_UP_MS,
    )
    stopRenewing()
    if (this.oracle.isReady) for (const machine of members) this.#checkRows(machine)
  }

  /** The indexes, change rows and row count of every table match its rows, and no other records are left. */
  checkRecords([member]: readonly Machine[], records: readonly Row[]): void {
    try {
      if (member?.node != null) checkAllTables(records, member.node.engine.tables)
    } catch (error) {
      throw new Violation(`The records of the tables disagree: ${(error as Error).message}`)
    }
  }

  /** Keeps all nodes writing, so that the expiry of a lease cannot hide a holder that its node has forgotten. */
  #renewLeases(members: readonly Machine[]): () => void {
    let isStopped = false
    const renew = (): void => {
      if (isStopped) return
      for (const machine of members) {
        const { node, sim } = machine
        if (node === null) continue
        sim.process.schedule(0, 'renew', () =>
          node.execute(command('set', 'last', machine.name), optionsOf(machine, node), () => {}),
        )
      }
      this.#simulation.world.schedule(RENEW_MS, 'renew leases', renew)
    }
    renew()
    return () => {
      isStopped = true
    }
  }

  #checkRows(machine: Machine): void {
    const violations = finalRows(this.#simulation, machine, FIND_VIOLATIONS)
    check(violations.length === 0, () => `${machine.name} shows ${violations.join(', ')}`)
    const lists = finalRows(this.#simulation, machine, 'SELECT id, tokens FROM lists')
    const tables = finalRows(
      this.#simulation,
      machine,
      "SELECT tablename FROM pg_tables WHERE tablename LIKE 'made%'",
    )
    this.oracle.checkOutcomes(
      new Map(lists.map(([id, tokens]) => [Number(id), String(tokens)])),
      tables.map(String),
    )
  }
}

/** Repeats a statement on a healed cluster until it succeeds. */
export function finalRows(
  simulation: NodeSimulation,
  machine: Machine,
  text: string,
  dialect: Dialect = 'postgres',
): readonly Value[][] {
  const answers: Value[][][] = []
  let problem = 'no answer'
  const ask = (): void => {
    if (answers.length > 0) return
    simulation.world.schedule(RENEW_MS, 'again', ask)
    const { node, sim } = machine
    if (node === null) return
    const onResult: SqlCallback = ({ error }, rows) => {
      if (error === null) answers.push(rows)
      else problem = error.kind === 'sql' ? error.failure.message : error.code
    }
    sim.process.schedule(0, text, () =>
      startSql(node, 'default', text, optionsOf(machine, node), onResult, dialect),
    )
  }
  ask()
  const what = (): string => `${machine.name} answers ${text}: ${problem}`
  simulation.runUntil(() => answers.length > 0, what, CLEAN_UP_MS)
  return answers[0] ?? []
}

/** Describes what a node still has of transactions and schema changes; '' if nothing. */
export function leftoversOf({ name, node }: Machine): string {
  if (node === null) return `${name} does not run`
  const { tables } = node.engine
  const { memoryBytes } = node.sql as QueryService
  const left = node.engines
    .flatMap(({ locks }) => locks.holders())
    .map(
      ({ client, grants, waiting }) =>
        `holder ${client.processId} (${grants.length} grants, ${waiting?.mode})`,
    )
  if (memoryBytes > 0) left.push(`${memoryBytes} bytes of query memory`)
  if (node.stores.some((store) => store.status().pins > 0)) left.push('a pinned state')
  for (const { name: table, indexes, pending } of tables.definitions.tables)
    if (pending !== undefined || indexes.some(({ state }) => state !== 'ready'))
      left.push(`a job on ${table}`)
  return left.length === 0 ? '' : `${name} has ${left.join(', ')}`
}
