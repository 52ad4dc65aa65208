/**
 * Simulated disk, which outlives processes. It tracks what is synced, loses the rest in crash(), and injects faults
 * (disk-faults.ts). mount() gives a process its Disk, and jobDisk() gives its jobs theirs. A process can end in two
 * ways: kill -9 keeps what was written, because the operating system has it, while crash() is a power loss.
 */

import { codedError } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import type { Disk, JobDisk, ReadNow, SpaceReport } from '../../storage/disk.ts'
import { pick } from '../random-choice.ts'
import { SimDirectoryTree } from './directory-tree.ts'
import { DISK_LATENCY, DiskFaults, type DiskLatency, type ScriptedFault } from './disk-faults.ts'
import type { CrashMode, SimFile } from './file.ts'
import { SimJobDisk } from './job-disk.ts'
import { SimMount } from './mount.ts'
import type { SimProcess } from './process.ts'
import type { SimWorld } from './world.ts'

/** The fractions of readNow() calls served from the page cache and from the disk. The rest are declined. */
export interface PageCacheRates {
  readonly warm: number
  readonly cold: number
}

export interface SimDiskOptions {
  readonly latency?: Partial<DiskLatency>
  readonly capacityBytes?: number
  /** Default: readNow() always declines. */
  readonly warmth?: PageCacheRates
}

export interface DiskCounts {
  reads: number
  writes: number
  syncs: number
  bytesRead: number
  bytesWritten: number
}

/** An open file; a removed one keeps its space until its last handle is closed or its process is gone. */
export interface OpenHandle {
  readonly file: SimFile
  readonly process: SimProcess | null
}

const CRASH_MODES: readonly CrashMode[] = ['none', 'all', 'prefix', 'subset']

export class SimDisk {
  readonly world: SimWorld
  readonly name: string
  readonly faults: DiskFaults
  readonly random: Random
  readonly counts: DiskCounts = { reads: 0, writes: 0, syncs: 0, bytesRead: 0, bytesWritten: 0 }
  /** The disk's files and directories, for mount.ts, job-disk.ts and tests that inspect them. */
  readonly folders = new SimDirectoryTree()
  warmth: PageCacheRates
  /** The duration that a sync reports to jobs. */
  jobSyncMs = 0
  readonly #handles = new Set<OpenHandle>()
  readonly #mounted = new Set<SimProcess>()
  readonly #locks = new Map<string, SimProcess>()
  #capacityBytes: number
  #stalled: (() => void)[] | null = null

  constructor(world: SimWorld, name: string, options: SimDiskOptions = {}) {
    this.world = world
    this.name = name
    this.random = world.random.fork(`disk ${name}`)
    this.faults = new DiskFaults(this.random.fork('faults'), { ...DISK_LATENCY, ...options.latency })
    this.#capacityBytes = options.capacityBytes ?? 2 ** 40
    this.warmth = options.warmth ?? { warm: 0, cold: 0 }
  }

  /** The disk as `process` sees it, until it is killed. */
  mount(process: SimProcess): Disk {
    this.#mounted.add(process)
    // The mount's exit handler must run first, because operations in flight may still open files.
    const mount = new SimMount(this, process)
    process.onExit(() => {
      this.#mounted.delete(process)
      for (const handle of this.#handles) if (handle.process === process) this.#handles.delete(handle)
    })
    return mount
  }

  /** The synchronous disk of jobs. It has no latency (the Jobs host delays each slice) and ignores stalls. */
  jobDisk(process: SimProcess | null = null): JobDisk {
    return new SimJobDisk(this, process)
  }

  /**
   * Power loss: kills every process that uses the disk, then loses unsynced data. Without `keep`, the mode is drawn at
   * random for the directory entries and for each file.
   */
  crash(keep?: CrashMode): void {
    for (const process of this.#mounted) process.kill()
    this.world.note(`disk ${this.name} crashed`)
    this.folders.crash(this.random, keep ?? this.#drawMode())
    for (const file of this.folders.files()) file.crash(this.random, keep ?? this.#drawMode())
    this.#handles.clear()
    this.#stalled = null
  }

  /** A new, empty disk in place of this one. The processes that used it must be dead. */
  wipe(): void {
    this.crash('none')
    this.folders.clear()
  }

  failNext(fault: ScriptedFault): void {
    this.faults.failNext(fault)
  }

  /** From now on no sync completes (writeSync included) until releaseSyncs(). */
  stallSyncs(): void {
    this.#stalled ??= []
  }

  releaseSyncs(): void {
    const stalled = this.#stalled ?? []
    this.#stalled = null
    for (const resume of stalled) resume()
  }

  /** Queues `resume` until syncs are released. Returns false if they are not stalled. */
  stall(resume: () => void): boolean {
    this.#stalled?.push(resume)
    return this.#stalled !== null
  }

  /** Sets the size beyond which growth fails with ENOSPC. */
  setCapacity(bytes: number): void {
    this.#capacityBytes = bytes
  }

  usedBytes(): number {
    const files = this.folders.files()
    for (const { file } of this.#handles) files.add(file)
    let used = 0
    for (const file of files) used += file.size
    return used
  }

  space(): SpaceReport {
    return {
      freeBytes: Math.max(0, this.#capacityBytes - this.usedBytes()),
      totalBytes: this.#capacityBytes,
    }
  }

  /** How many of `bytes` more fit. */
  room(bytes: number): number {
    return bytes <= 0 ? 0 : Math.min(bytes, this.space().freeBytes)
  }

  /** For tests: the file's current contents, or null if it does not exist. */
  peek(path: string): Buffer | null {
    const file = this.folders.find(path)
    return file === null ? null : file.read(0, file.size)
  }

  /** Durably creates a file with these contents. */
  store(path: string, bytes: Buffer): void {
    const folder = path.slice(0, path.lastIndexOf('/'))
    this.folders.makeFolder(folder)
    const file = this.folders.create(path)
    file.write(0, bytes)
    file.sync()
    this.folders.syncFolder(folder)
  }

  /** Durably overwrites stored bytes, to simulate corruption or a misdirected write. */
  damage(path: string, offset: number, bytes: Buffer): void {
    const file = this.#existing(path)
    file.write(offset, bytes)
    file.sync()
  }

  /** Durably removes the second half of a file. */
  truncateToHalf(path: string): void {
    const file = this.#existing(path)
    file.truncate(file.size >> 1)
    file.sync()
  }

  /** Durably removes a file. */
  lose(path: string): void {
    this.folders.remove(path)
    this.folders.syncFolder(path.slice(0, path.lastIndexOf('/')))
  }

  flipBit(path: string, offset: number, bit = 0): void {
    this.#existing(path).flipBit(offset, bit)
  }

  /** For mounts: locks a directory until the process ends or unlock(). Throws system errors and LOCKED. */
  lock(folder: string, process: SimProcess): void {
    this.folders.list(folder)
    const holder = this.#locks.get(folder)
    if (holder?.alive === true)
      throw codedError('LOCKED', `data directory ${folder} is in use by process ${holder.id}`)
    this.#locks.set(folder, process)
  }

  unlock(folder: string): void {
    this.#locks.delete(folder)
  }

  /** For SimMount and SimJobDisk: registers an open file. */
  opened(file: SimFile, process: SimProcess | null): OpenHandle {
    const handle = { file, process }
    this.#handles.add(handle)
    return handle
  }

  closed(handle: OpenHandle): void {
    this.#handles.delete(handle)
  }

  /** Draws the outcome of the next readNow(). A disk that declines all of them draws nothing. */
  drawReadNow(): ReadNow {
    const { warm, cold } = this.warmth
    if (warm + cold === 0) return 'none'
    const drawn = this.random.float()
    if (drawn < warm) return 'warm'
    return drawn < warm + cold ? 'cold' : 'none'
  }

  /** Writes as much as fits; throws ENOSPC when that is not all. */
  writeInto(file: SimFile, offset: number, bytes: Buffer, path: string): void {
    const growth = bytes.length === 0 ? 0 : Math.max(0, offset + bytes.length - file.size)
    const missing = growth - this.room(growth)
    this.counts.writes++
    this.counts.bytesWritten += bytes.length
    file.write(offset, missing === 0 ? bytes : bytes.subarray(0, Math.max(0, bytes.length - missing)))
    if (missing > 0) throw codedError('ENOSPC', `no space left on device, write '${path}'`)
  }

  #existing(path: string): SimFile {
    const file = this.folders.find(path)
    if (file === null) throw codedError('ENOENT', `no such file on disk ${this.name}: '${path}'`)
    return file
  }

  #drawMode(): CrashMode {
    return pick(this.random, CRASH_MODES)
  }
}
