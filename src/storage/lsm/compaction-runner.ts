/**
 * Flush and compaction runner: does the LSM tree's background work one step at a time. It flushes the oldest sealed
 * memtable if there is one and compaction is not behind, and otherwise compacts. A step runs a job and then commits: it
 * opens the new SSTables, makes the manifest durable and switches to it. The old state stays intact until then, so a
 * failure or crash loses only that step, whose files are removed before it is retried.
 */

import { assert } from '../../lib/assert.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { LogFields } from '../../lib/logger.ts'
import type { Disk } from '../disk.ts'
import type { JobHandle, Jobs } from '../jobs.ts'
import type { CompactOutput, DamagedInput, FlushOutput } from './compaction.ts'
import {
  type CompactionPlan,
  compactSpec,
  type FileNumberReservation,
  flushSpec,
  planCompaction,
} from './compaction-plan.ts'
import { stepsPerFlush } from './compaction-policy.ts'
import { CorruptError } from './errors.ts'
import { sstableName } from './file-names.ts'
import type { KeyPins } from './key-pins.ts'
import { encodeManifest, type Manifest, totalSize } from './manifest.ts'
import { afterCompaction, afterFlush } from './manifest-edits.ts'
import { replaceManifestFile } from './manifest-file.ts'
import { RangeTombstoneSet } from './range-tombstones.ts'
import type { SSTableInfo } from './sstable-format.ts'
import type { SSTableSet } from './sstable-set.ts'
import type { LsmState, SealedMemtable } from './state.ts'
import { LsmVersion } from './version.ts'

const BACKOFF: Record<JobKind, Backoff> = {
  flush: { initialMs: 100, maxMs: 5_000 },
  compact: { initialMs: 100, maxMs: 60_000 },
}

export interface CompactionRunnerOptions {
  readonly folder: string
  readonly filePrefix: string
  readonly tableBytes: number
  readonly memtableBytes: number
  readonly disk: Disk
  readonly jobs: Jobs
  readonly clock: Clock
  readonly state: LsmState
  readonly pins: KeyPins
  readonly tables: SSTableSet
  readonly slot: CompactionSlot
  readonly syncLog?: (done: () => void) => void
  readonly onManifest: (index: number) => void
  readonly onFatal: (error: Error) => void
  readonly warn: (message: string, fields: LogFields) => void
}

type JobKind = 'flush' | 'compact'

/**
 * The permission to run a compaction step, which the stores of a node get in rotation (M4). Jobs run in order of
 * submission, so without it a flush could wait for a step of every store. For the same reason, a store goes first if
 * its flush waits for that step.
 */
export class CompactionSlot {
  #holder: CompactionRunner | null = null
  readonly #waiting = new Map<CompactionRunner, { readonly blocksFlush: boolean }>()

  /** If it returns false, the runner is kicked when the slot is free. */
  take(runner: CompactionRunner, blocksFlush: boolean): boolean {
    if (this.#holder === null) this.#holder = runner
    else this.#waiting.set(runner, { blocksFlush })
    return this.#holder === runner
  }

  release(runner: CompactionRunner): void {
    if (this.#holder !== runner) return
    this.#holder = null
    const order = [...this.#waiting].sort(([, a], [, b]) => Number(b.blocksFlush) - Number(a.blocksFlush))
    for (const [next] of order) {
      this.#waiting.delete(next)
      next.kick()
      if (this.#holder !== null) return
    }
  }
}

export class CompactionRunner {
  readonly #options: CompactionRunnerOptions
  #nextFile: number
  /** A job or a commit is under way. */
  #busy = false
  #job: JobHandle | null = null
  /** Callbacks waiting for the current step to end. No step begins while there are any. */
  readonly #pausing: (() => void)[] = []
  #paused = false
  #failures: Record<JobKind, number> = { flush: 0, compact: 0 }
  #retry: Record<JobKind, Timer | null> = { flush: null, compact: null }
  #stepsSinceFlush = 0
  #reclaiming = false
  /** compactAll() was called, and that compaction has not begun. */
  #isFullCompactionDue = false
  flushes = 0
  compactions = 0
  bytesFlushed = 0
  bytesCompacted = 0
  jobFailures = 0

  constructor(options: CompactionRunnerOptions) {
    this.#options = options
    this.#nextFile = options.state.version.manifest.nextFile
  }

  /** Starts the next step, if one is due and none is running. */
  kick(): void {
    if (this.#busy || this.#paused) return
    const { sealed, version } = this.#options.state
    const oldest = sealed[0]
    const isEager = this.#reclaiming || this.#isFullCompactionDue
    const plan = this.#retry.compact === null ? planCompaction(version, this.#options, isEager) : null
    if (plan === null) this.#isFullCompactionDue = false
    const mustCompact = plan !== null && this.#stepsSinceFlush < stepsPerFlush(version.runs.length)
    if (oldest !== undefined && !mustCompact && this.#retry.flush === null) this.#flush(oldest)
    else if (plan !== null && this.#options.slot.take(this, oldest !== undefined)) this.#compact(plan)
  }

  /** While on, deleted data is compacted away immediately instead of when it is worthwhile. */
  reclaim(on: boolean): void {
    this.#reclaiming = on
    this.kick()
  }

  /** Requests one full compaction. After its first step, the manifest records that it is in progress. */
  compactAll(): void {
    this.#isFullCompactionDue = true
    this.kick()
  }

  /** Cancels the running job and calls `done` when nothing is in flight. Nothing starts until resume(). */
  pause(done: () => void): void {
    this.#paused = true
    this.#job?.cancel()
    if (this.#busy) this.#pausing.push(done)
    else done()
  }

  /** Stays paused if another caller is waiting for a pause. */
  resume(): void {
    this.#paused = this.#pausing.length > 0
    this.kick()
  }

  /** Stops permanently. Call it after pause(). */
  close(): void {
    for (const timer of Object.values(this.#retry)) timer?.cancel()
  }

  /** While paused: makes `manifest` (with this node's own file numbers) durable and opens its SSTables. */
  install(manifest: Manifest, done: (error: Error | null, version: LsmVersion | null) => void): void {
    assert(this.#paused && !this.#busy, 'Flushes and compactions must be paused during a snapshot install')
    this.#nextFile = Math.max(this.#nextFile, manifest.nextFile)
    const own = { ...manifest, nextFile: this.#nextFile }
    this.#busy = true
    this.#commit(own, (error, version) => {
      done(error, version)
      this.#ended()
    })
  }

  #flush(sealed: SealedMemtable): void {
    this.#busy = true
    const { version } = this.#options.state
    const { syncLog = (done) => done() } = this.#options
    if (sealed.memtable.keys === 0) return syncLog(() => this.#commitFlush(sealed, []))
    const reserved = this.#reserve(sealed.memtable.bytes)
    const spec = flushSpec(sealed, version, { ...this.#options, ...reserved })
    this.#job = this.#options.jobs.run(spec, (error, output) => {
      this.#job = null
      if (error !== null) return this.#failed('flush', error, reserved)
      const { tables } = output as FlushOutput
      syncLog(() => this.#commitFlush(sealed, tables))
    })
  }

  #commitFlush(sealed: SealedMemtable, tables: readonly SSTableInfo[]): void {
    const { state, pins } = this.#options
    const manifest = { ...afterFlush(state.version.manifest, sealed, tables), nextFile: this.#nextFile }
    this.#commit(manifest, (error, version) => {
      if (version === null) return this.#discarded('flush', error, tables)
      this.flushes++
      this.#stepsSinceFlush = 0
      this.bytesFlushed += totalSize(tables)
      this.#failures.flush = 0
      pins.retire(sealed.memtable)
      state.sealed = state.sealed.slice(1)
      this.#switch(version)
      this.#options.onManifest(manifest.index)
      this.#ended()
    })
  }

  #compact(plan: CompactionPlan): void {
    this.#busy = true
    const { state } = this.#options
    if (plan.group.first === 0 && plan.group.last === state.version.runs.length - 1)
      this.#isFullCompactionDue = false
    const reserved = this.#reserve(plan.outputBytes + this.#options.tableBytes)
    const spec = compactSpec(plan, state.version, { ...this.#options, ...reserved })
    this.#job = this.#options.jobs.run(spec, (error, output) => {
      this.#job = null
      if (error !== null) return this.#failed('compact', error, reserved)
      const result = output as CompactOutput | DamagedInput
      if ('what' in result) return this.#damaged(result, reserved)
      const { tables, end } = result
      const edited = afterCompaction(state.version.manifest, { ...plan, tables, end })
      this.#commit({ ...edited, nextFile: this.#nextFile }, (commitError, version) => {
        if (version === null) return this.#discarded('compact', commitError, tables)
        this.compactions++
        this.#stepsSinceFlush++
        this.bytesCompacted += totalSize(tables)
        this.#failures.compact = 0
        this.#switch(version)
        this.#ended()
      })
    })
  }

  /**
   * Makes a manifest durable. On failure the version is null and the files remain. If the outcome is unknown, the
   * process must exit and `done` is never called.
   */
  #commit(manifest: Manifest, done: (error: Error | null, version: LsmVersion | null) => void): void {
    const { tables, disk, folder } = this.#options
    const infos = manifest.runs.flatMap((run) => run.tables.map((table) => table.info))
    tables.open(infos, (error, opened) => {
      if (error !== null) return done(error, null)
      replaceManifestFile(disk, folder, encodeManifest(manifest), (result) => {
        if (result.kind === 'durable') return done(null, new LsmVersion(manifest, tables.byName))
        if (result.kind === 'unknown') return this.#options.onFatal(result.error)
        tables.forget(opened)
        done(result.error, null)
      })
    })
  }

  /** Makes the durable `version` visible to reads. Files that only the old version held are deleted. */
  #switch(version: LsmVersion): void {
    const { state } = this.#options
    const old = state.version
    state.version = version.retain()
    const { index, drops } = version.manifest
    state.drops = new RangeTombstoneSet([
      ...drops,
      ...state.drops.drops.filter((drop) => drop.version > index),
    ])
    old.release()
  }

  /** Reserves file numbers for up to `bytes` of output. They are never reused, even if the job fails. */
  #reserve(bytes: number): FileNumberReservation {
    const numbers = Math.ceil(bytes / this.#options.tableBytes) + 2
    const firstNumber = this.#nextFile
    this.#nextFile += numbers
    return { firstNumber, numbers }
  }

  #failed(kind: JobKind, error: Error, reserved: FileNumberReservation): void {
    const names: string[] = []
    for (let i = 0; i < reserved.numbers; i++) {
      names.push(sstableName(this.#options.filePrefix, reserved.firstNumber + i))
    }
    this.#options.tables.removeFiles(names)
    if (errorCode(error) === 'CANCELLED') this.#ended()
    else this.#retryLater(kind, error)
  }

  /** Marks the input as damaged, which excludes it from compactions. Its intact blocks are still read. */
  #damaged({ file, offset, what }: DamagedInput, reserved: FileNumberReservation): void {
    for (const table of this.#options.state.version.tables)
      if (table.path === file) table.damaged(offset, what)
    this.#failed('compact', new CorruptError(file, offset, what), reserved)
  }

  #discarded(kind: JobKind, error: Error | null, tables: readonly SSTableInfo[]): void {
    this.#options.tables.removeFiles(tables.map((table) => table.name))
    this.#retryLater(kind, error ?? new Error('Manifest was not written'))
  }

  #retryLater(kind: JobKind, error: Error): void {
    this.jobFailures++
    const delayMs = backoffMs(BACKOFF[kind], this.#failures[kind]++)
    this.#options.warn(
      kind === 'flush' ? 'A flush failed and will be retried' : 'A compaction failed and will be retried',
      {
        event: kind === 'flush' ? 'flush_failed' : 'compaction_failed',
        job: kind,
        error: error.message,
        code: errorCode(error),
        delayMs,
      },
    )
    this.#retry[kind] = this.#options.clock.setTimer(delayMs, () => {
      this.#retry[kind] = null
      this.kick()
    })
    this.#ended()
  }

  #ended(): void {
    this.#options.slot.release(this)
    this.#busy = false
    // One at a time: the first callback may install a snapshot while the next waits to close the SSTables.
    while (!this.#busy && this.#pausing.length > 0) this.#pausing.shift()?.()
    this.kick()
  }
}
