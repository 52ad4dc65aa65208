/**
 * Simulated machine and the node that it runs. It starts the node, ends it in every way that a process can end, and
 * checks its exits: a node may exit only for a cause that the simulation injected (a failing disk, no space, removal
 * from the cluster).
 */

import type { BackupPlan } from '../../api/backup-plan.ts'
import type { AdminRequest } from '../../api/execute.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { Logger } from '../../lib/logger.ts'
import type { Random } from '../../lib/random.ts'
import type { Node } from '../../node/node.ts'
import type { NodeSettings } from '../../node/node-options.ts'
import { openNode } from '../../node/open-node.ts'
import { parquetJobs } from '../../parquet/writer/write-job.ts'
import { DEFAULT_TIMING, type Timing } from '../../replica/timing.ts'
import { directoryTarget } from '../../storage/backup/directory-target.ts'
import type { JobCatalog } from '../../storage/jobs.ts'
import { storeJobs } from '../../storage/lsm/compaction.ts'
import type { ObjectStore } from '../../storage/object-store.ts'
import { logJobs } from '../../storage/wal/preallocate.ts'
import { pickIfAny } from '../random-choice.ts'
import type { PageCacheRates } from '../sim/disk.ts'
import type { SimNetwork } from '../sim/network.ts'
import { SimNode, type SimSeams } from '../sim/node.ts'
import type { SimProcess } from '../sim/process.ts'
import type { NodeSimParams } from './params.ts'
import { check, Violation } from './violation.ts'

const JOBS: JobCatalog = { ...logJobs, ...storeJobs, ...parquetJobs }
export const PEER_PORT = 9090
export const DATA_DIRECTORY = '/data'
/** The free space below which a disk counts as low, in bytes. */
export const LOW_SPACE_BYTES = 1024 * 1024

/** C19: limits so small that a handful of members splits or merges buckets and tree nodes. */
export const SMALL_COLLECTIONS = {
  endBytes: 24,
  nodeBytes: 40,
  fullBytes: 30,
  smallNodeBytes: 14,
  rebuildFrom: 20,
  purgedEntries: 3,
  elementBytes: 12,
  streamEntryBytes: 24,
  smallBytes: 60,
  splitBytes: 48,
  joinBytes: 16,
  entryBytes: 32,
  sliceRows: 8,
}

/** A flush of a few rows writes several files. */
const SMALL_FILES = { rows: 16, bytes: 4_096, files: 12, owners: 3 }

/** Block cache sizes in bytes, and page cache behaviours, that machines draw from with `ownMemory`. */
const CACHES = [0, 16 * 1024, 64 * 1024, 1024 * 1024]
const WARMTHS: readonly PageCacheRates[] = [
  { warm: 0, cold: 0 },
  { warm: 1, cold: 0 },
  { warm: 0.5, cold: 0.3 },
]

/** The files of a data directory that may be lost or truncated. */
const CORRUPTIBLE_FILES = [/\.tbl$/, /\.seg$/, /\/store\/manifest$/, /\/formation$/]
/** The errors with which a node may refuse a damaged data directory. */
const REFUSALS = new Set(['CORRUPT', 'INCOMPLETE', 'ENOENT'])

/** Thrown where a real process would exit, so that none of its code runs afterwards. */
export class ProcessEnded {
  readonly machine: string

  constructor(machine: string) {
    this.machine = machine
  }
}

/** The directory for BACKUP DATABASE on each machine's disk. A test must create it. */
export const BACKUP_ROOT = '/requested'

export interface MachineOptions {
  readonly network: SimNetwork
  readonly name: string
  readonly params: NodeSimParams
  /** The --cluster list. */
  readonly cluster: readonly string[]
  /** The highest cluster version that its first binary supports. Default: the newest. */
  readonly version?: number
  /** Default: DEFAULT_TIMING. */
  readonly timing?: Timing
  /** The schedule of the backups that its processes take while they lead. */
  readonly backups?: (seams: SimSeams) => BackupPlan
  /** The bucket of the Parquet export. */
  readonly objects?: (seams: SimSeams, name: string) => ObjectStore
  /** Called when a process exits on its own. */
  readonly onEnd: () => void
  /** Called when a process has opened its node, before anything is applied. */
  readonly onNode?: (node: Node) => void
  /** Gets the node's log lines. */
  readonly note: (text: string) => void
}

export class Machine {
  readonly name: string
  readonly sim: SimNode
  readonly #options: MachineOptions
  readonly #blockCacheBytes: number
  #node: Node | null = null
  /** Its removal from the cluster was requested, so it may refuse to run. */
  removing = false
  /** Removed from the cluster: stays down. */
  removed = false
  /** Its data directory was wiped and it has not rejoined yet. */
  wiped = false
  /** Some of its files were lost or truncated, so it may refuse to run until it is replaced. */
  corrupted = false
  /** Its data directory holds an unfinished restore, so it must refuse to run. */
  unfinished = false
  /** The --confirm-outage-until of its next process. */
  confirmOutageUntil = 0
  /** The --shards of its next process. */
  shards: number
  /** The --storage-root of its next process. */
  storageRoot = `${DATA_DIRECTORY}/storage`
  /** Its failure domain. */
  domain: string
  /** The groups whose frames it does not receive, which stalls single replicas. */
  readonly deafGroups = new Set<number>()
  /** Its disk had faults that may still cause an exit. */
  diskFaults = false
  leaving = false
  /** Its last process ended by a clean shutdown. */
  closedCleanly = false
  /** R7: the cluster version that the installed binary supports, and the highest of any that it has run. */
  version: number
  newestVersion: number
  #seams: SimSeams | null = null
  /** A second process that was started on the data directory. */
  #secondProcess: SimProcess | null = null

  constructor(options: MachineOptions) {
    const { network, name, params } = options
    this.name = name
    this.shards = params.shards
    this.version = options.version ?? ENGINE_LEVEL
    this.newestVersion = this.version
    this.#options = options
    const { latencyMs, syncMs, clockSkewMs, clockDrift, slowSync } = params
    const random = network.world.random.fork(`machine ${name}`)
    this.domain = params.domains === 0 ? name : `d${random.below(params.domains)}`
    const around = (width: number): number => (random.float() * 2 - 1) * width
    this.sim = new SimNode(network, name, {
      catalog: JOBS,
      disk: { latency: { syncMs } },
      time: { offsetMs: around(clockSkewMs), rate: 1 + around(clockDrift) },
      jobs: { sliceMs: latencyMs },
    })
    this.sim.disk.faults.rates.slowSync = slowSync
    const pick = <T>(values: readonly T[]): T => values[random.below(values.length)] as T
    this.#blockCacheBytes = params.ownMemory ? pick(CACHES) : params.cacheBytes
    if (params.ownMemory) this.sim.disk.warmth = pick(WARMTHS)
  }

  /** The node of the running process, or null while there is none or it opens. */
  get node(): Node | null {
    return this.sim.running ? this.#node : null
  }

  /** The running process's own time, ms. */
  nowMs(): number {
    return must(this.#seams, `process on ${this.name}`).clock.monotonicMs()
  }

  /** The node is running, open and bootstrapped. */
  get isUp(): boolean {
    return this.node?.group.replica != null
  }

  get isPaused(): boolean {
    return this.sim.running && this.sim.process.paused
  }

  start(): void {
    if (this.sim.running || this.removed) return
    this.#node = null
    this.leaving = false
    this.closedCleanly = false
    this.newestVersion = Math.max(this.newestVersion, this.version)
    const seams = this.sim.start()
    this.#seams = seams
    const end = (error: Error | null): never => this.#end(error)
    openNode(
      {
        settings: this.#settings(seams),
        seams: { ...seams, objects: this.#options.objects?.(seams, this.name) ?? null },
        logger: this.#logger(),
        version: '0',
        onFatal: end,
        onDead: () => end(null),
        onShutdown: () => {},
      },
      (error, node) => {
        if (error !== null) return this.#end(error)
        check(!this.unfinished, () => `${this.name} runs on an unfinished restore`)
        this.#node = node
        const onFrame = node.onFrame.bind(node)
        node.onFrame = (from, type, group, payload) => {
          if (!this.deafGroups.has(group)) onFrame(from, type, group, payload)
        }
        this.#options.onNode?.(node)
      },
    )
  }

  /** Starts a second process on the data directory, which must detect the lock and exit. */
  startSecondProcess(): void {
    if (!this.isUp || this.#secondProcess?.alive === true) return
    const owner = this.sim.process
    const seams = this.sim.startSecondProcess()
    const { process } = seams
    this.#secondProcess = process
    const end = (): never => {
      process.kill()
      throw new ProcessEnded(process.name)
    }
    const common = { settings: this.#settings(seams), seams, logger: this.#logger(), version: '0' }
    openNode({ ...common, onFatal: end, onDead: end, onShutdown: () => {} }, (error, _) => {
      check(error !== null || !owner.alive, () => `${this.name}: two processes use one folder`)
      end()
    })
  }

  /** Durably deletes a random file, or half of it. Returns false if there is no file of the kind drawn. */
  corrupt(random: Random): boolean {
    const { disk } = this.sim
    const kind = CORRUPTIBLE_FILES[random.below(CORRUPTIBLE_FILES.length)] as RegExp
    const paths = disk.folders.paths().filter((path) => kind.test(path))
    const path = pickIfAny(random, paths)
    if (path === undefined) return false
    this.corrupted = true
    const isCut = random.below(2) === 0
    this.#options.note(`${this.name} ${isCut ? 'has half of' : 'loses'} ${path}`)
    if (isCut) disk.truncateToHalf(path)
    else disk.lose(path)
    return true
  }

  kill(): void {
    this.sim.kill()
  }

  crash(): void {
    this.sim.crash()
  }

  /** R17, as server/main.ts does it: hand leadership over, then close; `done` when the process would exit. */
  shutDown(done: () => void): void {
    const { node } = this
    if (node === null || this.leaving) return
    this.leaving = true
    const { process } = this.sim
    process.schedule(0, 'shut down', () => {
      node.leave(1_000, () =>
        node.close(() => {
          this.closedCleanly = true
          this.kill()
          done()
          throw new ProcessEnded(this.name)
        }),
      )
    })
  }

  /** Sends an admin request to the node or to one of its shards, in an event of its own. */
  ask(request: AdminRequest, done: (error: string | null) => void, shard = 0): void {
    const target = shard === 0 ? this.node : this.node?.groups.get(shard)
    if (target == null) return
    this.sim.process.schedule(0, 'admin', () =>
      target.admin(request, (error) => {
        this.#options.note(`${this.name} answers ${JSON.stringify(request)}: ${error ?? 'done'}`)
        done(error)
      }),
    )
  }

  wipe(): void {
    this.crash()
    this.sim.disk.wipe()
    this.corrupted = false
    this.wiped = true
  }

  /** Ends the process from within its own code, as process.exit() would. */
  #end(error: Error | null): never {
    const { note, onEnd } = this.#options
    note(`${this.name} ended itself: ${error?.message ?? 'its disk hangs'}`)
    this.#checkExit(error)
    this.kill()
    onEnd()
    throw new ProcessEnded(this.name)
  }

  #checkExit(error: Error | null): void {
    const isRemoval =
      error !== null && /no longer a member|not (a )?member|no member|not in/i.test(error.message)
    if (isRemoval && this.removing) return
    const code = errorCode(error)
    // A binary older than the one that wrote the directory refuses it, and the operator upgrades again.
    if (code === 'UNSUPPORTED' && this.version < this.newestVersion) {
      this.version = this.newestVersion
      return
    }
    if (this.corrupted && REFUSALS.has(code)) return
    if (code === 'UNFINISHED' && this.unfinished) return
    if (code === 'LOCKED' && this.#secondProcess?.alive === true) return
    const isDiskFault = error === null || code === 'EIO' || code === 'ENOSPC'
    if (isDiskFault && this.diskFaults) return
    throw new Violation(`${this.name} ended itself without a reason: ${error?.stack ?? 'onDead'}`)
  }

  #settings(seams: SimSeams): NodeSettings {
    const { params, cluster, backups } = this.#options
    const plan = backups?.(seams)
    return {
      ...(plan === undefined ? {} : { backups: () => plan }),
      requestedBackups: () => ({
        path: BACKUP_ROOT,
        open: (folder, done) => done(null, directoryTarget({ ...seams, folder })),
      }),
      name: this.name,
      folder: DATA_DIRECTORY,
      storageRoot: this.storageRoot,
      fileLimits: SMALL_FILES,
      peerListen: { host: '', port: PEER_PORT },
      peerAddress: addressOf(this.name),
      cluster: cluster.map((name) => ({ name, address: addressOf(name) })),
      shards: this.shards,
      replicas: params.replicas,
      failureDomain: this.domain,
      redisAddress: `${this.name}:6379`,
      httpAddress: `${this.name}:8080`,
      clusterSecret: '',
      segmentBytes: params.segmentBytes,
      entryCacheBytes: params.cacheBytes,
      memtableBytes: params.memtableBytes,
      memtableLogBytes: params.memtableLogBytes,
      blockCacheBytes: this.#blockCacheBytes,
      trailingLogBytes: params.trailingLogBytes,
      watchHistoryBytes: params.watchHistoryBytes,
      slotKeepBytes: params.slotKeepBytes ?? 0,
      lowSpaceBytes: params.lowSpaceBytes ?? LOW_SPACE_BYTES,
      timing: { ...(this.#options.timing ?? DEFAULT_TIMING), departureMs: params.departureMs },
      confirmOutageUntil: this.confirmOutageUntil,
      coreLimits: { appendBytes: params.appendBytes },
      engineLevel: this.version,
      collectionShape: SMALL_COLLECTIONS,
    }
  }

  #logger(): Logger {
    const line = (message: string, fields: object): void =>
      this.#options.note(`${this.name}: ${message} ${JSON.stringify(fields)}`)
    return { debug() {}, info: line, warn: line, error: line }
  }
}

export function addressOf(name: string): string {
  return `${name}:${PEER_PORT}`
}
