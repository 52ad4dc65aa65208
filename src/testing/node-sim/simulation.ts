/**
 * Node simulation: runs a cluster of whole nodes with clients under faults, then heals it. The seed determines
 * everything, so a violation can be replayed with `runNodeSeed(seed)`.
 */

import { ENGINE_LEVEL } from '../../engine/level.ts'
import { AssertionError, must } from '../../lib/assert.ts'
import { isBug } from '../../lib/coded-error.ts'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import { undoAll } from '../patch.ts'
import { SimNetwork } from '../sim/network.ts'
import { SimWorld } from '../sim/world.ts'
import { BackupWorkload } from './backup-workload.ts'
import { Bank, BankClient } from './bank-client.ts'
import type { BatchSender } from './batch-sender.ts'
import { CollectionClient, CollectionGroups } from './collection-client.ts'
import { Convergence } from './convergence.ts'
import { describeMachine } from './describe-machine.ts'
import { FaultInjector } from './faults.ts'
import { FunctionClient } from './function-client.ts'
import { IdempotentWriter } from './idempotent-writer.ts'
import { Invariants, shardInvariants } from './invariants.ts'
import { KeyValueClient } from './key-value-client.ts'
import { lowerLayerLimits, seedUsesLayers } from './layers/low-limits.ts'
import { LayerObserver } from './layers/observer.ts'
import { LeaseHolder, LeaseOracle } from './lease-holder.ts'
import { LiveClient } from './live-client.ts'
import { LiveOracle } from './live-oracle.ts'
import { LiveWriter } from './live-writer.ts'
import { LogBound } from './log-bound.ts'
import { Machine, ProcessEnded } from './machine.ts'
import { MembershipChanges } from './membership.ts'
import { MigrationOracle, Migrator } from './migrator.ts'
import { OwnerWorkload } from './owners/workload.ts'
import { drawNodeParams, type NodeSimParams } from './params.ts'
import { PlacementChecker } from './placement-checker.ts'
import { MessageOrder, SimPublisher } from './publisher.ts'
import { QueueOracle, QueueWorker } from './queue-worker.ts'
import { QuorumChecker } from './quorum-checker.ts'
import { HistoryRecorder } from './recorder.ts'
import { lowerReplicationLimits, ReplicationWorkload } from './replication/workload.ts'
import { ScriptClient, ScriptRegistry } from './script-client.ts'
import { eachGroup } from './shard-helpers.ts'
import { Topology } from './topology.ts'
import { TRANSACTION_MIXES } from './transactions/mixes.ts'
import { lowerLockLimits, lowerRowLimit } from './transactions/row-limit.ts'
import { TransactionWorkload } from './transactions/workload.ts'
import { TriggerWorkload } from './triggers/workload.ts'
import { UserAdminClient } from './user-admin-client.ts'
import { UserClient } from './user-client.ts'
import { UserOracle } from './user-oracle.ts'
import { check, Violation } from './violation.ts'
import { SimWatchClient, WatchOracle } from './watcher.ts'
import type { ClientWorld } from './workload.ts'
import { WriteOracle } from './write-oracle.ts'

export interface NodeSimOptions {
  /** Overrides of what the seed draws. */
  readonly params?: Partial<NodeSimParams> | ((seed: number) => Partial<NodeSimParams>)
  /** Report the last events even if there is no violation. */
  readonly trace?: boolean
}

export interface NodeSimReport {
  readonly seed: number
  readonly params: NodeSimParams
  /** A hash of all events. It differs between runs of one seed only if something is nondeterministic. */
  readonly hash: string
  readonly events: number
  readonly virtualMs: number
  readonly operations: number
  readonly acknowledged: number
  readonly refused: number
  readonly unknown: number
  /** The number of linearizability searches that ran out of budget. */
  readonly undecided: number
  readonly leaders: number
  readonly committed: number
  readonly snapshots: number
  readonly faults: Readonly<Record<string, number>>
  /** The violated guarantee, or null. */
  readonly violation: string | null
  /** With a violation: the last events, one line each. */
  readonly lines: readonly string[]
}

const REPORT_LINES = 2_000

class NodeSimulation {
  readonly world: SimWorld
  readonly network: SimNetwork
  readonly params: NodeSimParams
  readonly machines: Machine[] = []
  readonly recorder: HistoryRecorder
  readonly shared: ClientWorld
  readonly #topology: Topology
  readonly faults: FaultInjector
  /** That of the meta group. */
  readonly invariants: Invariants
  readonly shardInvariants: readonly Invariants[]
  readonly placement = new PlacementChecker()
  readonly layers = new LayerObserver()
  readonly logBound = new LogBound()
  readonly membership: MembershipChanges
  readonly clients: KeyValueClient[] = []
  readonly watched = new WatchOracle()
  readonly watchers: SimWatchClient[] = []
  readonly idempotentWriters: IdempotentWriter[] = []
  readonly messageOrder = new MessageOrder()
  readonly publishers: SimPublisher[] = []
  readonly bank = new Bank()
  readonly bankClients: BankClient[] = []
  readonly migrations = new MigrationOracle()
  readonly migrators: Migrator[] = []
  readonly leases = new LeaseOracle()
  readonly callers: FunctionClient[] = []
  readonly leaseHolders: LeaseHolder[] = []
  readonly liveTruth = new LiveOracle()
  readonly liveClients: LiveClient[] = []
  readonly liveWriters: LiveWriter[] = []
  readonly people = new UserOracle()
  readonly userClients: UserClient[] = []
  readonly userAdmins: UserAdminClient[] = []
  readonly scriptShelf = new ScriptRegistry()
  /** The senders of the script and collection workloads. */
  readonly batchSenders: BatchSender[] = []
  readonly collectionGroups = new CollectionGroups()
  readonly workshop = new QueueOracle()
  readonly workers: QueueWorker[] = []
  /** Indexed by group. */
  readonly writtenRows: readonly WriteOracle[]
  /** Null in seeds without owners. */
  readonly owners: OwnerWorkload | null
  /** Null in seeds without backups. */
  readonly backups: BackupWorkload | null
  /** Null in seeds without interactive transactions. */
  readonly transactions: TransactionWorkload | null
  /** Null in seeds without triggers. */
  readonly triggers: TriggerWorkload | null
  /** Null in seeds without subscribers. */
  readonly replication: ReplicationWorkload | null
  /** Not forked from the world's generator, so its draws do not shift other events. */
  readonly #workloadRandom: Random
  /** The initial members, which every node gets with --cluster. */
  readonly founders: readonly string[]
  snapshots = 0
  ownEnds = 0
  deletedReplicas = 0
  deletedUnderFaults = 0

  constructor(seed: number, options: NodeSimOptions) {
    this.world = new SimWorld(seed, { traceEvents: REPORT_LINES })
    const { world } = this
    this.params = drawNodeParams(world.random.fork('params'), givenParams(seed, options))
    const { latencyMs, resetRate, nodes, shards } = this.params
    this.network = new SimNetwork(world, { link: { latencyMs, jitterMs: latencyMs } })
    this.network.resetRate = resetRate
    const copies = new QuorumChecker(this.network)
    this.recorder = new HistoryRecorder(world, copies, this.params)
    this.shared = {
      world,
      params: this.params,
      machines: this.machines,
      recorder: this.recorder,
      nextValue: 1,
      isStopped: false,
    }
    this.invariants = new Invariants(this.machines, copies)
    this.shardInvariants = shardInvariants(this.machines, this.network, shards, this.placement)
    this.membership = new MembershipChanges(
      { world, params: this.params, machines: this.machines, addMachine: () => this.#addMachine() },
      world.random.fork('membership'),
    )
    this.#topology = new Topology(this.network, this.params, new SeededRandom(seed).fork('distances'))
    this.faults = new FaultInjector(this, world.random.fork('faults'))
    this.#workloadRandom = new SeededRandom(seed).fork('watchers')
    const hasBackups = this.params.backupMs > 0
    this.writtenRows = Array.from({ length: shards + 1 }, () => new WriteOracle(hasBackups))
    this.owners = this.params.owners > 0 ? new OwnerWorkload(this) : null
    this.backups = hasBackups ? new BackupWorkload(this, new SeededRandom(seed).fork('backups')) : null
    this.transactions = this.params.transactors > 0 ? new TransactionWorkload(this) : null
    this.triggers = this.params.triggerWriters > 0 ? new TriggerWorkload(this) : null
    this.replication =
      this.params.subscribers > 0
        ? new ReplicationWorkload(this, new SeededRandom(seed).fork('subscribers'))
        : null
    this.founders = Array.from({ length: nodes }, (_, i) => `n${i + 1}`)
  }

  run(): void {
    const { params, world, shared } = this
    for (let i = 0; i < params.nodes; i++) this.#addMachine().start()
    this.owners?.begin(this.#workloadRandom.fork('owners'))
    this.triggers?.begin(this.#workloadRandom.fork('triggers'))
    this.replication?.begin()
    for (let i = 0; i < params.clients; i++)
      this.clients.push(new KeyValueClient(shared, i, world.random.fork(`client ${i}`)))
    this.#addWatchers(shared)
    for (let i = 0; i < params.scripters; i++) {
      const random = this.#workloadRandom.fork(`scripter ${i}`)
      this.batchSenders.push(new ScriptClient(shared, this.scriptShelf, i, random).roamer)
    }
    for (let i = 0; i < params.callers; i++)
      this.callers.push(new FunctionClient(shared, i, this.#workloadRandom.fork(`caller ${i}`)))
    this.batchSenders.push(...this.callers.map(({ roamer }) => roamer))
    for (let i = 0; i < params.collectors; i++) {
      const random = this.#workloadRandom.fork(`collector ${i}`)
      this.batchSenders.push(new CollectionClient(shared, this.collectionGroups, i, random).roamer)
    }
    for (let i = 0; i < params.tellers; i++)
      this.bankClients.push(new BankClient(shared, this.bank, this.#workloadRandom.fork(`teller ${i}`)))
    this.#addLive(shared)
    this.#addUsers(shared)
    for (let i = 0; i < params.workers; i++) {
      const name = `worker ${i}`
      this.workers.push(new QueueWorker(shared, this.workshop, name, this.#workloadRandom.fork(name)))
    }
    for (let i = 0; i < params.migrators; i++)
      this.migrators.push(new Migrator(shared, this.migrations, this.#workloadRandom.fork(`migrator ${i}`)))
    for (let i = 0; i < params.leaseHolders; i++)
      this.leaseHolders.push(
        new LeaseHolder(shared, this.leases, this.#workloadRandom.fork(`lease holder ${i}`)),
      )
    this.transactions?.begin(this.#workloadRandom.fork('transactions'))
    this.faults.begin()
    this.backups?.begin()
    const endMs = world.nowMs + params.faultyMs
    this.runUntil(
      () => world.nowMs >= endMs,
      () => 'the end of the faults',
      Infinity,
    )
    this.deletedUnderFaults = this.deletedReplicas
    new Convergence(this).run()
  }

  /** Runs events until `condition` holds, which must be within `timeoutMs`. */
  runUntil(condition: () => boolean, what: () => string, timeoutMs: number): void {
    const deadlineMs = this.world.nowMs + timeoutMs
    while (!condition()) {
      this.#step()
      check(this.world.nowMs <= deadlineMs, () => `Not within ${timeoutMs} ms: ${what()}`)
    }
  }

  #addWatchers(shared: ClientWorld): void {
    const { world, machines, params, watched: history } = this
    for (let i = 0; i < params.watchers; i++)
      this.watchers.push(
        new SimWatchClient({ world, machines, history }, this.#workloadRandom.fork(`watcher ${i}`)),
      )
    for (let i = 0; i < params.idempotentWriters; i++)
      this.idempotentWriters.push(
        new IdempotentWriter(shared, `once${i}`, this.#workloadRandom.fork(`writer ${i}`)),
      )
    for (let i = 0; i < params.messengers; i++) {
      const random = this.#workloadRandom.fork(`messenger ${i}`)
      this.publishers.push(new SimPublisher(shared, this.messageOrder, `m${i}`, random))
    }
  }

  #addLive(shared: ClientWorld): void {
    const random = this.#workloadRandom
    for (let i = 0; i < this.params.mirrors; i++) {
      this.liveClients.push(new LiveClient(shared, this.liveTruth, random.fork(`mirror ${i}`)))
      if (i % 2 === 0)
        this.liveWriters.push(new LiveWriter(shared, this.liveTruth, random.fork(`live writer ${i}`)))
    }
  }

  #addUsers(shared: ClientWorld): void {
    const { people } = this
    const random = this.#workloadRandom
    const names = Array.from({ length: this.params.people }, (_none, i) => `ann${'a'.repeat(i)}`)
    // Each user has two clients.
    for (const name of [...names, ...names])
      this.userClients.push(
        new UserClient(name, shared, people, random.fork(`person ${this.userClients.length}`)),
      )
    if (names.length > 0)
      this.userAdmins.push(new UserAdminClient(shared, people, names, random.fork('registrar')))
  }

  #step(): void {
    try {
      must(this.world.step() || null, 'event')
    } catch (error) {
      if (!(error instanceof ProcessEnded)) throw error
    }
    this.invariants.afterEvent(this.world.lastProcess)
    for (const shard of this.shardInvariants) shard.afterEvent(this.world.lastProcess)
    this.backups?.afterEvent()
  }

  #addMachine(): Machine {
    const { backups } = this
    const name = `n${this.machines.length + 1}`
    const known = this.machines.filter((machine) => !machine.removed).map((machine) => machine.name)
    const machine: Machine = new Machine({
      network: this.network,
      name,
      params: this.params,
      cluster: this.founders.includes(name) ? this.founders : [...known, name],
      version: this.machines.length < this.params.olderPrograms ? MINIMUM_LEVEL : ENGINE_LEVEL,
      onEnd: () => {
        this.ownEnds++
      },
      onNode: (node) => {
        eachGroup(node, (group) => {
          this.writtenRows[group.id]?.follow(node, name, group.id)
          this.layers.follow(node, group.id)
          this.owners?.follow(node, name, group.id)
          this.triggers?.oracle.follow(node, group.id)
          this.faults.disturbRelay(machine, group)
        })
        if (this.params.shards > 0) this.logBound.follow(machine, node, this.params.segmentBytes)
        if (this.params.shards > 0) this.placement.follow(machine, node)
        if (this.params.messengers > 0) this.messageOrder.follow(node, name)
        if (this.params.mirrors > 0) this.liveTruth.follow(node)
        if (this.params.leaseHolders > 0) this.leases.follow(node)
        if (this.params.people > 0) this.people.follow(node)
        this.transactions?.observer.follow(node, name)
      },
      ...(backups === null || this.params.backupEveryMs === 0
        ? {}
        : { backups: (seams) => backups.planOf(seams) }),
      note: (text) => {
        if (text.includes('Installed a snapshot')) this.snapshots++
        if (text.includes('replica_deleted')) this.deletedReplicas++
        // A node survives an exception in a statement, which may also be a client's violation.
        if (
          (this.owners ?? this.triggers ?? this.replication) !== null &&
          text.includes('sql_internal_error')
        )
          this.world.schedule(0, 'fail', () => check(false, () => text))
        this.world.note(text)
      },
    })
    this.machines.push(machine)
    this.#topology.add(name)
    return machine
  }
}

export type { NodeSimulation }

/** Runs one seed. A violation goes into the report; any other error of the simulation is thrown. */
export function runNodeSeed(seed: number, options: NodeSimOptions = {}): NodeSimReport {
  const simulation = new NodeSimulation(seed, options)
  const { world, recorder, invariants, faults, membership } = simulation
  const restoreLimits = lowerLimitsFor(seed, simulation.params)
  let violation: string | null = null
  try {
    simulation.run()
  } catch (error) {
    if (!(error instanceof Violation) && !(error instanceof AssertionError) && !isBug(error)) throw error
    violation = (error as Error).stack ?? String(error)
  } finally {
    restoreLimits()
  }
  return {
    seed,
    params: simulation.params,
    hash: world.hash,
    events: world.eventCount,
    virtualMs: world.nowMs,
    operations: recorder.operations,
    acknowledged: recorder.acknowledged,
    refused: recorder.refused,
    unknown: recorder.unknown,
    undecided: recorder.undecided,
    leaders: invariants.leaders,
    committed: invariants.committed,
    snapshots: simulation.snapshots,
    faults: {
      ...faults.counts,
      ...membership.counts,
      ownEnds: simulation.ownEnds,
      ...simulation.watched.counts,
      onceWritten: sumOf(simulation.idempotentWriters, (writer) => writer.written),
      ...(simulation.params.messengers === 0 ? {} : simulation.messageOrder.counts),
      onceReplayed: sumOf(simulation.idempotentWriters, (writer) => writer.replayed),
      ...simulation.scriptShelf.counts,
      librariesLoaded: sumOf(simulation.callers, ({ counts }) => counts.librariesLoaded),
      functionsCalled: sumOf(simulation.callers, ({ counts }) => counts.functionsCalled),
      ...simulation.layers.counts,
      ...simulation.bank.counts,
      ...simulation.migrations.counts,
      ...(simulation.params.mirrors === 0 ? {} : simulation.liveTruth.counts),
      ...simulation.people.counts,
      ...(simulation.params.workers === 0 ? {} : simulation.workshop.counts),
      ...(simulation.params.leaseHolders === 0 ? {} : simulation.leases.counts),
      ...simulation.backups?.counts,
      ...simulation.owners?.counts,
      ...(simulation.params.shards === 0
        ? {}
        : {
            ...simulation.logBound.counts,
            ...simulation.placement.counts,
            deletedReplicas: simulation.deletedReplicas,
            deletedUnderFaults: simulation.deletedUnderFaults,
          }),
      ...simulation.triggers?.oracle.attempts.counts,
      ...simulation.replication?.oracle.attempts.counts,
      ...simulation.transactions?.oracle.counts,
    },
    violation,
    lines: violation === null && options.trace !== true ? [] : trace(simulation),
  }
}

/** Returns a function that restores the limits. */
function lowerLimitsFor(
  seed: number,
  { transactionMix, nodes, usesLayers, subscribers }: NodeSimParams,
): () => void {
  const lowerForLoads =
    transactionMix === 'loads' && nodes > 1 && seed % 2 === 1 ? lowerLockLimits : lowerRowLimit
  return undoAll(
    ...(TRANSACTION_MIXES[transactionMix].loads > 0 ? [lowerForLoads()] : []),
    ...(usesLayers ? [lowerLayerLimits(seed)] : []),
    ...(subscribers > 0 ? [lowerReplicationLimits(seed)] : []),
  )
}

function givenParams(seed: number, { params: given = {} }: NodeSimOptions): Partial<NodeSimParams> {
  return { usesLayers: seedUsesLayers(seed), ...(typeof given === 'function' ? given(seed) : given) }
}

function sumOf<T>(items: readonly T[], of: (item: T) => number): number {
  return items.reduce((sum, item) => sum + of(item), 0)
}

function trace({ world, machines }: NodeSimulation): string[] {
  return [...world.report(REPORT_LINES).split('\n'), ...machines.flatMap(describeMachine)]
}
