/**
 * Owner workload (M2 to M21): accounts that use a USER table while administrators change it and them, and the checks
 * after the faults have ended. It is the same with and without shards.
 */

import type { Row } from '../../../engine/state/store.ts'
import { must } from '../../../lib/assert.ts'
import type { Random } from '../../../lib/random.ts'
import type { Node } from '../../../node/node.ts'
import { groupOfOwner } from '../../../protocol/shards.ts'
import { ownerAt, tableAt } from '../../../sql/rows/storage-keys.ts'
import { checkTable } from '../../engine/table-invariants.ts'
import { recordedExportFiles } from '../export-files.ts'
import { replicaName } from '../invariants.ts'
import type { Machine } from '../machine.ts'
import { holdersOf } from '../placement-checker.ts'
import { unsettledOn } from '../shard-helpers.ts'
import type { NodeSimulation } from '../simulation.ts'
import { TransactionClient } from '../transactions/client.ts'
import { TransactionOracle } from '../transactions/oracle.ts'
import { finalRows, leftoversOf } from '../transactions/workload.ts'
import { check, Violation } from '../violation.ts'
import { OwnerAdmins } from './admin-script.ts'
import { CatalogObserver } from './catalog-observer.ts'
import { notesIn, OwnerOracle } from './oracle.ts'
import { ownerScript } from './owner-script.ts'
import { setUp } from './setup.ts'
import type { OwnerSubscriber } from './subscriber.ts'

const SETTLE_MS = 30_000

export class OwnerWorkload {
  readonly #simulation: NodeSimulation
  readonly #oracle: OwnerOracle
  readonly #catalog: CatalogObserver
  readonly #attempts = new TransactionOracle()
  readonly #clients: TransactionClient[] = []
  readonly #subscribers = new Set<OwnerSubscriber>()

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation
    this.#oracle = new OwnerOracle(simulation.params.shards)
    this.#catalog = new CatalogObserver(simulation.params.shards)
  }

  get counts(): Record<string, number> {
    return { ...this.#attempts.counts, ...this.#oracle.counts }
  }

  follow(node: Node, machine: string, group: number): void {
    for (const observer of [this.#oracle, this.#catalog])
      observer.follow(node, replicaName(machine, group), group)
  }

  begin(random: Random): void {
    const { shared, params } = this.#simulation
    const attempts = this.#attempts
    // The names are random, so some shards have several owners and others are idle.
    const names = Array.from({ length: params.owners }, (_, i) => `u${i}_${random.below(1_000)}`)
    const observers = { oracle: this.#oracle, catalog: this.#catalog, subscribers: this.#subscribers }
    const deps = { shared, random, attempts, names, ...observers }
    setUp(deps)
    if (params.warmsUp)
      this.#simulation.runUntil(
        () => attempts.isReady,
        () => 'the tables are created',
        SETTLE_MS,
      )
    const admins = new OwnerAdmins(deps)
    for (let i = 0; i < params.ownerClients / 3; i++)
      this.#clients.push(
        new TransactionClient(shared, attempts, random, (connection) => admins.run(connection)),
      )
    for (let i = 0; i < params.ownerClients; i++)
      this.#clients.push(
        new TransactionClient(
          shared,
          attempts,
          random,
          (connection) => ownerScript(deps, connection),
          names[i % names.length],
        ),
      )
  }

  /** Requires a healed cluster. */
  finish(members: readonly Machine[]): void {
    this.#await('clients finish', () => this.#clients.map(({ activity }) => activity ?? ''))
    this.#await('the groups settle', () =>
      members.map((machine) => unsettledOn(machine) || leftoversOf(machine)),
    )
    this.#await('subscribers catch up', () => [...this.#subscribers].map(({ lag }) => lag))
    for (const subscriber of this.#subscribers) subscriber.verify()
    if (this.#attempts.isReady) {
      const rowsOf = (text: string) =>
        finalRows(this.#simulation, must(members.at(-1), 'member'), text, 'classic')
      const problems = rowsOf('CHECK DATABASE')
      check(problems.length === 0, () => `CHECK DATABASE finds ${problems.join('; ')}`)
      const messages = rowsOf('CONSUME FROM feed FROM EARLIEST LIMIT 10000')
      const tokens = messages.map(([, , , , payload]) => JSON.parse(String(payload)).token)
      this.#oracle.verify(tokens, this.#simulation.params.usesLayers)
    }
    this.#catalog.verify()
  }

  /** A group stores only its own owners, their indexes match their rows, and only its nodes have their files. */
  checkRecords(members: readonly Machine[], group: number, records: readonly Row[]): void {
    const holders = holdersOf(members, group)
    const engine = must(holders[0]?.node?.engines[group], 'engine')
    const table = notesIn(engine)
    if (table === null) return
    const own = records.filter(({ key }) => tableAt(key) === table.id)
    const range = (from: string, to: string | null): Row[] =>
      own.filter(({ key }) => key >= from && (to === null || key < to))
    let rows = 0
    for (const owner of new Set(own.map(({ key }) => ownerAt(key)).filter(Boolean))) {
      check(
        groupOfOwner(owner, engine.sharding.count) === group,
        () => `Group ${group} has records of ${owner}`,
      )
      try {
        rows += checkTable({ range }, table, owner)
      } catch (error) {
        throw new Violation(`The records of ${owner} disagree: ${(error as Error).message}`)
      }
    }
    check(rows === engine.tables.rowsOf(table.id), () => `Group ${group} has a wrong row count`)
    for (const path of recordedExportFiles(engine, table.id, range)) {
      this.#attempts.count('parquetFiles')
      this.#await(`every member has ${path}`, () =>
        holders.map(({ name, sim }) => (sim.disk.peek(path) === null ? name : '')),
      )
      this.#await(`other nodes remove ${path}`, () =>
        members.map((one) => (holders.includes(one) || one.sim.disk.peek(path) === null ? '' : one.name)),
      )
    }
  }

  /** Waits until every problem is ''. */
  #await(what: string, problems: () => readonly string[]): void {
    const describe = (): string => problems().filter(Boolean).join('; ')
    this.#simulation.runUntil(
      this.#simulation.world.polled(() => describe() === ''),
      () => `${what}: ${describe()}`,
      SETTLE_MS,
    )
  }
}
