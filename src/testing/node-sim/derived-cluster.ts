/**
 * Derived cluster: one that a restore or unsafe recovery made from another's state. It checks that the records match
 * that state exactly, that revisions continue above all those of the old cluster, and that every node serves reads and
 * writes.
 */

import { RECORD_PREFIX_SIZE, recordPrefix } from '../../engine/keyspace/keys.ts'
import { KeyRecord, RecordType } from '../../engine/keyspace/records.ts'
import { restoreFloorRow } from '../../engine/tables/changed-since.ts'
import { must } from '../../lib/assert.ts'
import type { Node } from '../../node/node.ts'
import { checkCollections } from '../engine/collection-invariants.ts'
import type { SimNetwork } from '../sim/network.ts'
import { type Bank, readAccounts } from './bank-client.ts'
import { command, type ParsedReply } from './commands.ts'
import type { ExpectedState } from './expected-state.ts'
import { exportRecordRanges } from './export-files.ts'
import { Invariants, replicaName, shardInvariants } from './invariants.ts'
import { ALL_BLOCKS } from './layers/committed-puts.ts'
import { Machine } from './machine.ts'
import type { NodeSimParams } from './params.ts'
import { QuorumChecker } from './quorum-checker.ts'
import { HistoryRecorder } from './recorder.ts'
import { retryUntilAnswered } from './retry-until-answered.ts'
import { eachGroup, storeOf, unsettledOn } from './shard-helpers.ts'
import { check } from './violation.ts'
import { WriteOracle } from './write-oracle.ts'

export interface DerivedClusterOptions {
  readonly network: SimNetwork
  readonly params: NodeSimParams
  readonly names: readonly string[]
  /** The initial members of the old cluster, which --cluster still lists on its machines. */
  readonly founders: readonly string[]
  /** The old cluster: its id, and what each group wrote. */
  readonly clusterId: string
  readonly old: readonly WriteOracle[]
  /** Null if the state has no bank accounts. */
  readonly bank: Bank | null
  /** Called when all nodes are verified. */
  readonly done: () => void
}

const POLL_MS = 50
const ASK_AGAIN_MS = 1_000
const ROWS = 1_000_000
/** The number of keys that clients read on each node. */
const READ_KEYS = 20

export class DerivedCluster {
  readonly machines: readonly Machine[]
  readonly invariants: readonly Invariants[]
  readonly #options: DerivedClusterOptions
  readonly #recorder: HistoryRecorder
  #written = [new WriteOracle(false)]
  /** The entry after which the meta group continues, and each group's first state (none if unknown). */
  #index = 0
  #initialStates: readonly ExpectedState[] = []
  /** Names of nodes that were opened before. */
  readonly #opens = new Set<string>()

  constructor(options: DerivedClusterOptions) {
    const { network, params, names, founders } = options
    const { world } = network
    this.#options = options
    const copies = new QuorumChecker(network)
    this.#recorder = new HistoryRecorder(world, copies, params)
    const isAtHome = names.some((name) => founders.includes(name))
    const cluster = isAtHome ? [...new Set([...founders, ...names])] : names
    const note = (text: string): void => world.note(text)
    this.machines = names.map((name) => {
      const onNode = (node: Node): void => this.#opened(node, name)
      return new Machine({ network, name, params, cluster, onEnd() {}, onNode, note })
    })
    this.invariants = [
      new Invariants(this.machines, copies),
      ...shardInvariants(this.machines, network, params.shards),
    ]
  }

  /**
   * Starts the nodes and verifies them once all are ready. `index` is the last entry of the old cluster that they must
   * have, and `states` has the state of each group, or is empty if that is unknown.
   */
  begin(index: number, states: readonly ExpectedState[]): void {
    this.#index = index
    this.#initialStates = states
    // The change of cluster identity counts as one more entry.
    if (states.length > 0)
      this.#written = states.map((state) => new WriteOracle(true, state.copy(state.index + 1)))
    this.#start()
  }

  /** Kills all its processes. */
  end(): void {
    for (const { sim } of this.machines) sim.kill()
  }

  #start(): void {
    for (const machine of this.machines) machine.start()
    const isReady = this.machines.every(({ node }) => node?.group.replica != null && node.status().ready)
    // A backup keeps the placement's settings, so the operator must end a pause before the shards can be balanced.
    const paused = this.machines.find(({ node }) => node?.engine.sharding.placement.settings.isPaused)
    if (isReady) paused?.ask({ kind: 'setPlacement', settings: { isPaused: false } }, () => {})
    // Shards must deliver the items and finish the tasks that they had at the restore point.
    const isSettled = this.#options.params.shards === 0 || !this.machines.some(unsettledOn)
    if (isReady && isSettled) this.#verify([...this.machines])
    else this.#world.schedule(POLL_MS, 'start new nodes', () => this.#start())
  }

  get #world() {
    return this.#options.network.world
  }

  #opened(node: Node, name: string): void {
    const { manifestIndex } = node.storage.store
    const isRight =
      manifestIndex === this.#index + 1 || (manifestIndex > this.#index && this.#opens.has(name))
    check(isRight, () => `${name} begins behind entry ${manifestIndex - 1}, not ${this.#index}`)
    this.#opens.add(name)
    eachGroup(node, ({ id }) => this.#written[id]?.follow(node, name, id))
  }

  /** Verifies the machines one after another. */
  #verify([machine, ...others]: readonly Machine[]): void {
    if (machine === undefined) return void this.#world.schedule(0, 'judged', this.#options.done)
    this.#compare(machine, 0, () =>
      this.#read(machine, () =>
        this.#write(machine, () => this.#readAccounts(machine, () => this.#verify(others))),
      ),
    )
  }

  /** Compares the groups from `group` on. */
  #compare(machine: Machine, group: number, done: () => void): void {
    const { clusterId: oldId } = this.#options
    const old = this.#options.old[group]
    if (old === undefined) return done()
    const name = replicaName(machine.name, group)
    const node = must(machine.node, 'node')
    if (node.groups.get(group) === undefined) return this.#compare(machine, group + 1, done)
    const { clusterId } = node.status()
    const { revision, tables } = must(node.engines[group], 'engine')
    check(clusterId !== oldId, () => `${name} is of the old cluster`)
    check(
      revision > old.revision,
      () => `${name} is at revision ${revision}, the old cluster at ${old.revision}`,
    )
    machine.sim.process.schedule(0, 'read all records', () =>
      storeOf(node, group).fetchRange('', null, ROWS, (error, rows) => {
        check(error === null, () => `${name} cannot read its records: ${error?.message}`)
        const { index, atBoundary } = must(node.groups.get(group)?.replica, 'replica').applier
        if (!atBoundary)
          return void this.#world.schedule(1, 'again', () => this.#compare(machine, group, done))
        // The restore or recovery itself writes this row.
        const { key: beginning } = restoreFloorRow(0)
        const initial = this.#initialStates[group]
        const expected = initial && this.#written[group]?.at(index)
        // A restore forgets which rows have been exported.
        for (const dropped of exportRecordRanges(tables)) expected?.change({ dropped })
        // L11: it also drops the layers that were being staged.
        expected?.change({ dropped: ALL_BLOCKS })
        const difference = expected?.difference(rows.filter(({ key }) => key !== beginning)) ?? null
        check(difference === null, () => `${name}, which began behind entry ${initial?.index}, ${difference}`)
        const { faults } = checkCollections(rows)
        check(faults.length === 0, () => `Collections of ${name}: ${faults.join('; ')}`)
        this.#compare(machine, group + 1, done)
      }),
    )
  }

  /** Checks that clients see what the records hold. */
  #read(machine: Machine, done: () => void): void {
    const prefix = recordPrefix(1)
    const known = [...(this.#initialStates[0]?.rows ?? [])]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, value]) => ({ key: key.slice(RECORD_PREFIX_SIZE), record: new KeyRecord(value) }))
      .filter(({ record }) => record.type === RecordType.string && record.expiresAt === 0)
      .slice(-READ_KEYS)
    if (known.length === 0) return done()
    const expected = known.map(({ record }) => record.value.toString('latin1'))
    this.#ask(machine, ['mget', ...known.map(({ key }) => key)], (reply) => {
      const found = reply as readonly ParsedReply[]
      known.forEach(({ key }, i) => {
        // A key that is still attached to a lease has no TTL of its own, but may have ended with the lease.
        if (found[i] === null && key.startsWith('lease:') && expected[i] !== 'free') return
        check(found[i] === expected[i], () => `${machine.name} answers ${key} with ${found[i]}`)
      })
      done()
    })
  }

  /** Checks that a write through this node is visible on every node. */
  #write(machine: Machine, done: () => void): void {
    const key = markOf(machine.name)
    this.#ask(machine, ['set', key, 'new'], () => {
      let open = this.machines.length
      for (const other of this.machines)
        this.#ask(other, ['get', key], (reply) => {
          check(reply === 'new', () => `${other.name} answers ${key} with ${reply}`)
          if (--open === 0) done()
        })
    })
  }

  #readAccounts(machine: Machine, done: () => void): void {
    const { bank } = this.#options
    let isRead = false
    if (bank === null) return done()
    const ask = (): void => {
      if (isRead) return
      readAccounts(machine, bank, () => {
        if (isRead) return
        isRead = true
        done()
      })
      this.#world.schedule(ASK_AGAIN_MS, 'again', ask)
    }
    ask()
  }

  #ask(machine: Machine, [name = '', ...words]: readonly string[], done: (reply: ParsedReply) => void): void {
    retryUntilAnswered(machine, this.#recorder, { command: command(name, ...words), parts: [] }, done)
  }
}

/** A key that only a restored cluster has. */
export function markOf(name: string): string {
  return `restored ${name}`
}
