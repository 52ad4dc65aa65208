/**
 * Backups among the faults of a simulated cluster: taken from any node, by programs or by the leader itself, while
 * everything fails, and restored on machines beside it. What a place's machine suffers belongs to them.
 */
import type { BackupPlan } from '../../api/backup-plan.ts'
import type { Random } from '../../lib/random.ts'
import { SimNetwork } from '../sim/network.ts'
import type { SimSeams } from '../sim/node.ts'
import { BackupPlace } from './backup-place.ts'
import { BackupTakers } from './backup-takers.ts'
import type { NewCluster } from './new-cluster.ts'
import { recoverCluster, Survivor } from './recovered-cluster.ts'
import { restoreCluster } from './restored-cluster.ts'
import type { Simulation } from './simulation.ts'

const UNLIMITED_BYTES = 2 ** 40
/** Everything else is so much rarer than backups. */
const RARER = 4
/** In a place where none is removed. */
const KEPT_MAX = 1_000

export interface Restore {
  readonly id: string
  /** Founders of the new cluster. */
  readonly names: readonly string[]
  readonly moment: Moment
}

/** Up to when archived log is restored, and which entry that is; null: the backup alone. */
export interface Moment {
  readonly untilMs: number | null
  readonly index: number
}

export class Backups {
  readonly place: BackupPlace
  readonly takers: BackupTakers
  /** New clusters that are not judged yet. */
  readonly open = new Set<NewCluster>()
  /** What single members had at some moments. */
  readonly survivors: Survivor[] = []
  readonly #simulation: Simulation
  readonly #random: Random
  readonly #counts = { backupsEnded: 0, restores: 0, recoveries: 0, newClustersEnded: 0 }
  #isOver = false

  constructor(simulation: Simulation, random: Random) {
    const { network, params, invariants } = simulation
    this.#simulation = simulation
    this.#random = random
    this.place = new BackupPlace(network)
    this.takers = new BackupTakers({ invariants, place: this.place, kept: params.backupsKept })
  }

  get counts(): Readonly<Record<string, number>> {
    return { ...this.takers.counts, ...this.#counts }
  }

  /** What a node makes by itself while it leads. */
  planOf(seams: SimSeams): BackupPlan {
    const { backupEveryMs: everyMs, backupsKept } = this.#simulation.params
    const target = this.place.targetOf(seams)
    const open: BackupPlan['open'] = (done) => seams.process.defer(() => done(null, target))
    return { place: target.place, folder: null, open, everyMs, keep: backupsKept || KEPT_MAX, log: true }
  }

  begin(): void {
    const { backupMs, backupEveryMs } = this.#simulation.params
    const rareMs = backupMs * RARER
    this.#every(backupMs, 'backup', () => this.#take())
    // Nodes that use its disk would end with it.
    if (backupEveryMs === 0) this.#every(rareMs, 'place loses power', () => this.place.sim.crash())
    this.#every(rareMs, 'place is full', (random) => this.#fill(random))
    this.#every(rareMs, 'restore', (random) => this.#restoreBeside(random))
    this.#every(rareMs, 'all others are lost', (random) => this.#survive(random))
  }

  /** Everything is healed: no further faults. */
  end(): void {
    this.#isOver = true
    this.place.sim.disk.setCapacity(UNLIMITED_BYTES)
  }

  afterEvent(): void {
    for (const { invariants } of this.open) invariants.afterEvent()
  }

  /** `done` when the new cluster was found right; it goes on until it is ended. */
  restore({ id, names, moment }: Restore, done: () => void): NewCluster {
    const { network, bank } = this.#simulation
    const { clusterId, rows } = this.place.headOf(id)
    this.#counts.restores++
    return this.#open(
      (common) =>
        restoreCluster({
          ...{ ...common, network, place: this.place, bank: rows === 0 ? null : bank },
          ...{ id, names, clusterId, ...moment },
        }),
      done,
    )
  }

  recover(survivor: Survivor): void {
    const { world, invariants } = this.#simulation
    const network = new SimNetwork(world)
    this.#counts.recoveries++
    const recovered: NewCluster = this.#open(
      (common) => recoverCluster({ ...common, network, survivor, invariants }),
      () => recovered.end(),
    )
  }

  /**
   * One of the moments to which a backup can be restored, as far as log is archived. `isLast`: nobody archives any
   * more.
   */
  momentOf(id: string, random: Random, isLast = false): Moment {
    const { writtenRows } = this.#simulation
    const { index } = this.place.headOf(id)
    const end = this.place.archivedFrom(index)
    const kind = random.below(3)
    if (end === index || kind === 0) return { untilMs: null, index }
    if (isLast && kind === 1) return { untilMs: Infinity, index: end }
    const { wallMs, last } = writtenRows.momentOf(index + 1 + random.below(end - index), index + 1, end)
    // What is archived meanwhile may be of the same time.
    return last === end && !isLast ? { untilMs: null, index } : { untilMs: wallMs, index: last }
  }

  #open(make: (common: Common) => NewCluster, done: () => void): NewCluster {
    const { params, founders, writtenRows: old } = this.#simulation
    const cluster: NewCluster = make({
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
    const machine = running[random.below(Math.max(1, running.length))]
    if (machine === undefined) return
    const process = this.takers.take(machine)
    if (random.below(4) > 0) return
    process.world.schedule(random.float() * 200, 'a backup is ended', () => {
      if (process.alive) this.#counts.backupsEnded++
      process.kill()
    })
  }

  #fill(random: Random): void {
    const { disk } = this.place.sim
    this.takers.placeFaults = true
    disk.setCapacity(disk.usedBytes() + random.below(40_000))
    disk.world.schedule(random.below(600), 'space returns', () => disk.setCapacity(UNLIMITED_BYTES))
  }

  #restoreBeside(random: Random): void {
    const ids = this.place.backups()
    const id = ids[random.below(Math.max(1, ids.length))]
    // Who restores must see to it that nobody removes what he reads.
    if (id === undefined || this.#simulation.params.backupsKept > 0 || this.open.size > 0) return
    const names = [`r${this.#counts.restores}`]
    const moment = this.momentOf(id, random)
    const cluster: NewCluster = this.restore({ id, names, moment }, () => cluster.end())
  }

  /** Keeps what a member has now, for the end: by then everybody knows what was committed. */
  #survive(random: Random): void {
    const { machines } = this.#simulation
    const members = machines.filter(({ removed }) => !removed)
    const useful = members.filter(
      ({ isUp, spoiled, node }) => isUp && !spoiled && node?.status().appliedIndex !== 0,
    )
    const machine = useful[random.below(Math.max(1, useful.length))]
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
