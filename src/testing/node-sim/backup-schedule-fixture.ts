/** Fixture for scheduled backups: three simulated nodes, and a record of every backup that they made. */
import assert from 'node:assert/strict'
import type { BackupPlan } from '../../api/backup-plan.ts'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import { type ArchiveSegmentName, parseArchiveSegmentName } from '../../storage/backup/archive-format.ts'
import { directoryTarget } from '../../storage/backup/directory-target.ts'
import { idOfBackup, idOfInProgress } from '../../storage/backup/names.ts'
import { SimDisk } from '../sim/disk.ts'
import type { SimSeams } from '../sim/node.ts'
import type { Machine } from './machine.ts'
import type { NodeSimParams } from './params.ts'
import { SmallCluster } from './small-cluster.ts'

export const FOLDER = '/backups'
export const EVERY_MS = 20_000
export const STEP_MS = 250
/** Tolerance for an election, the polling of the schedule and the rounding of ids. */
export const LATE_MS = 4_000

export interface BackupScheduleFixtureOptions {
  /** Each node backs up to its own disk instead of a shared one. */
  readonly isOwn?: boolean
  readonly log?: boolean
  readonly keep?: number
  readonly everyMs?: number
  readonly seed?: number
  readonly params?: Partial<NodeSimParams>
}

const KiB = 1024
export const LITTLE_LOG: Partial<NodeSimParams> = {
  segmentBytes: 16 * KiB,
  memtableBytes: 16 * KiB,
  memtableLogBytes: 16 * KiB,
  trailingLogBytes: 0,
}

export const isBegun = (name: string): boolean => idOfInProgress(name) !== null

/** Three nodes, and every backup that ever existed, in order. */
export class BackupScheduleFixture {
  readonly cluster: SmallCluster
  readonly random: Random
  /** Created when the first process starts. */
  #shared: SimDisk | null = null
  readonly #isOwn: boolean
  readonly #seen = new Map<string, number>()
  /** Reading the destination's key file hangs. */
  isKeyFileHanging = false
  /** Listing the destination fails. */
  isRefusing = false
  /** Removing a backup fails. */
  isLocked = false

  constructor({
    isOwn = false,
    log = false,
    keep = 3,
    everyMs = EVERY_MS,
    seed = 5,
    params = {},
  }: BackupScheduleFixtureOptions = {}) {
    this.#isOwn = isOwn
    // A leader may begin its first backup before all nodes are ready, but tests set up their faults only afterward.
    let postponed: (() => void)[] | null = []
    const backups = (seams: SimSeams): BackupPlan => {
      const { process, disk: own, ...rest } = seams
      this.#shared ??= new SimDisk(process.world, 'shared')
      const disk = isOwn ? own : this.#shared.mount(process)
      const target = directoryTarget({ disk, folder: FOLDER, ...rest })
      const list = target.list.bind(target)
      target.list = (prefix, done) =>
        this.isRefusing ? process.defer(() => done(new Error('refused'), [])) : list(prefix, done)
      const remove = target.remove.bind(target)
      target.remove = (name, done) =>
        this.isLocked && idOfBackup(name) !== null
          ? process.defer(() => done(new Error('locked')))
          : remove(name, done)
      const open: BackupPlan['open'] = (done) =>
        process.defer(() => {
          if (postponed !== null) postponed.push(() => open(done))
          else if (!this.isKeyFileHanging) done(null, target)
        })
      return { destination: FOLDER, folder: isOwn ? FOLDER : null, open, everyMs, keep, log }
    }
    this.cluster = new SmallCluster({ backups, params, seed })
    for (const open of postponed) open()
    postponed = null
    this.random = this.cluster.world.random.fork('test')
  }

  get shared(): SimDisk {
    return must(this.#shared, 'shared disk')
  }

  names(disk: SimDisk = this.shared): string[] {
    const paths = disk.folders.paths().filter((path) => path.startsWith(`${FOLDER}/`))
    return paths.map((path) => path.slice(FOLDER.length + 1)).sort()
  }

  ids(disk: SimDisk = this.shared): string[] {
    return this.names(disk).flatMap((name) => idOfBackup(name) ?? [])
  }

  pass(ms: number): void {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      this.cluster.pass(STEP_MS)
      this.#recordBackups()
    }
  }

  #recordBackups(): void {
    const disks = this.#isOwn ? this.cluster.machines.map(({ sim }) => sim.disk) : [this.shared]
    for (const id of disks.flatMap((disk) => this.ids(disk))) {
      if (!this.#seen.has(id)) this.#seen.set(id, this.cluster.world.nowMs)
    }
  }

  /** When each backup was completed, in true time. */
  get times(): number[] {
    return [...this.#seen.values()]
  }

  assertOncePerPeriod(count: number): void {
    const { times } = this
    const gaps = times.slice(1).map((time, at) => time - (times[at] as number))
    assert.ok(times.length >= count, `${times.length} backups`)
    for (const gap of gaps) assert.ok(gap <= EVERY_MS + LATE_MS && gap >= EVERY_MS - LATE_MS, gaps.join())
  }

  write(machine: Machine, count = 1): void {
    for (let i = 0; i < count; i++)
      this.cluster.run(machine, ['set', `k${this.random.below(50)}`, 'v'.repeat(500)])
  }

  /** Runs until a new matching object appears. */
  untilCreated(matches: (name: string) => boolean): void {
    this.#recordBackups()
    const before = new Set(this.names())
    const isThere = (): boolean => {
      this.#recordBackups()
      return this.names().some((name) => matches(name) && !before.has(name))
    }
    this.cluster.world.runUntil(isThere, 'the object', { timeoutMs: 2 * EVERY_MS })
  }

  /** Runs until log is archived during a backup. Returns the name of that backup's in-progress marker. */
  untilCopying(): string {
    Object.assign(this.shared.faults.rates, { slowSync: 1, slowSyncMs: 2_000 })
    const before = this.pieces().length
    for (let i = 0; i < 100 && this.pieces().length === before; i++) {
      this.write(this.cluster.leader)
      this.pass(STEP_MS)
    }
    return must(this.names().find(isBegun), 'begun')
  }

  /** The segments of archived log, in order. */
  pieces(): ArchiveSegmentName[] {
    return this.names().flatMap((name) => parseArchiveSegmentName(name) ?? [])
  }

  notes(text: string): string[] {
    return this.cluster.notes.filter((note) => note.includes(text))
  }
}
