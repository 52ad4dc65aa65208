/**
 * Backup and restore workload of the node simulation. Under faults, backups are taken from any node, by separate
 * processes or by the leader itself, and restored on other machines. It also injects the faults of the destination's
 * machine.
 */

import type { BackupPlan } from '../../api/backup-plan.ts'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import { pickIfAny } from '../random-choice.ts'
import { SimNetwork } from '../sim/network.ts'
import type { SimSeams } from '../sim/node.ts'
import { BackupClients } from './backup-clients.ts'
import { SimBackupDestination } from './backup-destination.ts'
import type { DerivedCluster } from './derived-cluster.ts'
import { recoverCluster, Survivor } from './recovered-cluster.ts'
import { restoreCluster } from './restored-cluster.ts'
import type { NodeSimulation } from './simulation.ts'

const UNLIMITED_BYTES = 2 ** 40
/** The other events are this many times rarer than backups. */
const RARER = 4
/** The retention count that stands for keeping all backups. */
const KEPT_MAX = 1_000

export interface SimRestore {
  readonly id: string
  /** The initial members of the new cluster. */
  readonly names: readonly string[]
  readonly restorePoint: RestorePoint
}

/** The time up to which archived log is replayed (null: none), and the last entry restored. */
export interface RestorePoint {
  readonly untilMs: number | null
  readonly index: number
}

export class BackupWorkload {
  readonly destination: SimBackupDestination
  readonly takers: BackupClients
  /** New clusters that have not been verified yet. */
  readonly open = new Set<DerivedCluster>()
  /** Copies of single members, taken at random times for unsafe recovery. */
  readonly survivors: Survivor[] = []
  readonly #simulation: NodeSimulation
  readonly #random: Random
  readonly #counts = { backupsEnded: 0, restores: 0, recoveries: 0, newClustersEnded: 0 }
  #isOver = false

  constructor(simulation: NodeSimulation, random: Random) {
    const { network, params, invariants } = simulation
    this.#simulation = simulation
    this.#random = random
    this.destination = new SimBackupDestination(network)
    this.takers = new BackupClients({ invariants, destination: this.destination, kept: params.backupsKept })
  }

  get counts(): Readonly<Record<string, number>> {
    return { ...this.takers.counts, ...this.#counts }
  }

  /** The schedule of the backups that a node takes while it is leader. */
  planOf(seams: SimSeams): BackupPlan {
    const { backupEveryMs: everyMs, backupsKept, shards } = this.#simulation.params
    const target = this.destination.targetOf(seams)
    const open: BackupPlan['open'] = (done) => seams.process.defer(() => done(null, target))
    return {
      destination: target.location,
      folder: null,
      open,
      everyMs,
      keep: backupsKept || KEPT_MAX,
      log: shards === 0,
    }
  }

  begin(): void {
    const { backupMs, backupEveryMs, shards } = this.#simulation.params
    const rareMs = backupMs * RARER
    this.#every(backupMs, 'backup', () => this.#take())
    // With scheduled backups, a power loss would also kill the nodes that use this disk.
    if (backupEveryMs === 0) this.#every(rareMs, 'place loses power', () => this.destination.sim.crash())
    this.#every(rareMs, 'place is full', (random) => this.#fill(random))
    this.#every(rareMs, 'restore', (random) => this.#restoreDuringFaults(random))
    // The oracle cannot tell where a recovery ends a shard, so shard-disaster.ts covers clusters with shards.
    if (shards === 0) this.#every(rareMs, 'all others are lost', (random) => this.#captureSurvivor(random))
  }

  /** Heals the destination and stops injecting faults. */
  end(): void {
    this.#isOver = true
    this.destination.sim.disk.setCapacity(UNLIMITED_BYTES)
  }

  afterEvent(): void {
    for (const { invariants } of this.open) for (const group of invariants) group.afterEvent()
  }

  /** Calls `done` once the new cluster is verified. The cluster runs until it is ended. */
  restore({ id, names, restorePoint }: SimRestore, done: () => void): DerivedCluster {
    const { network, bank, owners } = this.#simulation
    const { clusterId, rows } = this.destination.headOf(id)
    this.#counts.restores++
    return this.#open(
      (common) =>
        restoreCluster({
          ...{
            ...common,
            network,
            destination: this.destination,
            bank: rows === 0 || owners !== null ? null : bank,
          },
          ...{ id, names, clusterId, ...restorePoint },
        }),
      done,
    )
  }

  recover(survivor: Survivor): void {
    const { world, invariants } = this.#simulation
    const network = new SimNetwork(world)
    this.#counts.recoveries++
    const recovered: DerivedCluster = this.#open(
      (common) => recoverCluster({ ...common, network, survivor, invariants }),
      () => recovered.end(),
    )
  }

  /** Picks a point in the archived log to which the backup can be restored. `isLast`: archiving has stopped. */
  pickRestorePoint(id: string, random: Random, isLast = false): RestorePoint {
    const writtenRows = must(this.#simulation.writtenRows[0], 'meta group')
    const { index } = this.destination.headOf(id)
    const end = this.destination.archivedFrom(index)
    const kind = random.below(3)
    if (end === index || kind === 0) return { untilMs: null, index }
    if (isLast && kind === 1) return { untilMs: Infinity, index: end }
    const { wallMs, last } = writtenRows.restorePointOf(index + 1 + random.below(end - index), index + 1, end)
    // Entries archived in the meantime may have the same timestamp.
    return last === end && !isLast ? { untilMs: null, index } : { untilMs: wallMs, index: last }
  }

  #open(make: (common: Common) => DerivedCluster, done: () => void): DerivedCluster {
    const { params, founders, writtenRows: old } = this.#simulation
    const cluster: DerivedCluster = make({
      ...{ params, founders, old, random: this.#random.fork('new cluster') },
      onEnded: () => this.#counts.newClustersEnded++,
      done: () => {
        this.open.delete(cluster)
        done()
      },
    })
    this.open.add(cluster)
    return cluster
  }

  #take(): void {
    const random = this.#random
    const running = this.#simulation.machines.filter(({ node }) => node !== null)
    const machine = pickIfAny(random, running)
    if (machine === undefined) return
    const process = this.takers.take(machine)
    if (random.below(4) > 0) return
    process.world.schedule(random.float() * 200, 'a backup is ended', () => {
      if (process.alive) this.#counts.backupsEnded++
      process.kill()
    })
  }

  #fill(random: Random): void {
    const { disk } = this.destination.sim
    this.takers.destinationFaults = true
    disk.setCapacity(disk.usedBytes() + random.below(40_000))
    disk.world.schedule(random.below(600), 'space returns', () => disk.setCapacity(UNLIMITED_BYTES))
  }

  #restoreDuringFaults(random: Random): void {
    const ids = this.destination.backups()
    const id = pickIfAny(random, ids)
    // A restore is not protected against the removal of the backup that it reads.
    if (id === undefined || this.#simulation.params.backupsKept > 0 || this.open.size > 0) return
    const names = [`r${this.#counts.restores}`]
    const restorePoint = this.pickRestorePoint(id, random)
    const cluster: DerivedCluster = this.restore({ id, names, restorePoint }, () => cluster.end())
  }

  /** Copies a member's current state for a recovery at the end, when it is known what was committed. */
  #captureSurvivor(random: Random): void {
    const { machines } = this.#simulation
    const members = machines.filter(({ removed }) => !removed)
    const useful = members.filter(
      ({ isUp, corrupted, node }) => isUp && !corrupted && node?.status().appliedIndex !== 0,
    )
    const machine = pickIfAny(random, useful)
    if (machine !== undefined && members.length > 1) this.survivors.push(new Survivor(machine))
  }

  #every(meanMs: number, what: string, action: (random: Random) => void): void {
    const random = this.#random.fork(what)
    const again = (): void => {
      this.#simulation.world.schedule(meanMs * (0.2 + 1.6 * random.float()), what, () => {
        if (this.#isOver) return
        action(random)
        again()
      })
    }
    again()
  }
}

type Common = Pick<
  Parameters<typeof recoverCluster>[0],
  'params' | 'founders' | 'old' | 'random' | 'onEnded' | 'done'
>
