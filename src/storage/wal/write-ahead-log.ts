/**
 * Write-ahead log (WAL), shared by all Raft groups of a node. After recovery (recovery.ts), one writer (writer.ts)
 * appends to segments from a pool (segment-pool.ts), and each group has its own view (group-log.ts).
 * docs/internals/wal.md describes the formats and the design.
 */
import { assert, must } from '../../lib/assert.ts'
import type { Histogram } from '../../lib/histogram.ts'
import { limits } from '../../protocol/limits.ts'
import type { Index } from '../../raft/types.ts'
import type { Callback } from '../disk.ts'
import { type CallbackStep, steps } from '../steps.ts'
import type { LogBatch } from './batch.ts'
import { CacheMeter } from './entry-cache.ts'
import { LogError } from './errors.ts'
import type { GroupLogHost } from './group-log.ts'
import { GroupLog } from './group-log.ts'
import { LogGroupState } from './group-state.ts'
import { LogRecovery, type RecoveredLog } from './recovery.ts'
import type { Segment } from './segment.ts'
import { SegmentPool } from './segment-pool.ts'
import type {
  FoundGroup,
  Log,
  LogGroup,
  LogStatus,
  RecoveredGroup,
  ReplicaRecord,
  WalOptions,
} from './types.ts'
import { WalWriter } from './writer.ts'

/** M3: the segments' worth of log that may be in use beyond twice the retained entries. */
const SLACK_SEGMENTS = 4
const REMEDY = 'start the node with the Kvorum version that wrote its data directory, or a later one'

/** Opens the log, creating its directory if needed. Errors: CORRUPT, UNSUPPORTED (LogError), system errors. */
export function openLog(options: WalOptions, done: Callback<Log>): void {
  new LogRecovery(options.disk, options.folder).run((error, recovered) => {
    if (error !== null) {
      done(error, undefined)
      return
    }
    const refusal =
      tooNew(options, recovered) ?? options.validate?.((group) => foundGroup(recovered, group)) ?? null
    if (refusal === null) done(null, new WriteAheadLog(options, recovered))
    else closeFiles([...recovered.used, ...recovered.unused], () => done(refusal, undefined))
  })
}

function tooNew({ engineLevelMax, folder }: WalOptions, { engineLevel }: RecoveredLog): Error | null {
  if (engineLevel <= (engineLevelMax ?? Number.POSITIVE_INFINITY)) return null
  const what =
    `cluster version ${engineLevel} is too new for this binary, ` +
    `which supports versions up to ${engineLevelMax}`
  return new LogError('UNSUPPORTED', folder, 0, `${what}: ${REMEDY}`)
}

function foundGroup({ groups, used }: RecoveredLog, group: number): FoundGroup {
  return (groups.get(group) ?? new LogGroupState(group)).found(used.length > 0)
}

class WriteAheadLog implements Log, GroupLogHost {
  readonly cacheMeter = new CacheMeter()
  readonly #options: WalOptions
  readonly #pool: SegmentPool
  readonly #writer: WalWriter
  readonly #groups = new Map<number, GroupLog>()
  readonly #recovered = new Map<number, RecoveredGroup>()
  readonly #cacheBytesMax: number
  readonly #segmentBytes: number
  /** The groups to relocate, with their `onRefused`. Only the first is under way, because its copy is in memory. */
  readonly #relocating = new Map<GroupLog, () => void>()
  groupCount = 1
  #engineLevel: number
  #hasFailed = false

  constructor(options: WalOptions, recovered: RecoveredLog) {
    const { disk, jobs, clock, folder } = options
    const segmentBytes = options.segmentBytes ?? limits.segmentBytes
    const batchBytes = options.batchBytes ?? limits.logBatchBytes
    this.#options = options
    this.#segmentBytes = segmentBytes
    this.#cacheBytesMax = options.entryCacheBytes ?? limits.entryCacheBytes
    this.#engineLevel = recovered.engineLevel
    const onFatal = (error: Error): void => this.fatal(error)
    this.#pool = new SegmentPool({
      folder,
      disk,
      jobs,
      clock,
      segmentBytes,
      nextBytes: nextSegmentBytes(recovered, segmentBytes),
      onFatal,
      random: options.random.fork('log'),
      nextNumber: recovered.highestNumber + 1,
      engineLevel: () => this.#engineLevel,
      lastSequence: () => this.#writer.durableSequence,
      onReady: () => this.#writer.segmentReady(),
    })
    const onDurable = (batch: LogBatch): void => this.#durable(batch)
    this.#writer = new WalWriter({
      pool: this.#pool,
      clock,
      segmentBytes,
      batchBytes,
      recovered,
      onDurable,
      onFatal,
    })
    this.#adopt(recovered)
  }

  get folder(): string {
    return this.#options.folder
  }

  get engineLevel(): number {
    return this.#engineLevel
  }

  get busy(): boolean {
    return this.#writer.busy
  }

  get syncDurations(): Histogram {
    return this.#writer.syncDurations
  }

  group(id: number): LogGroup {
    return this.#group(id)
  }

  recovered(id: number): RecoveredGroup {
    const { hardState, install } = new LogGroupState(id)
    return this.#recovered.get(id) ?? { hardState, install }
  }

  replicas(): ReadonlyMap<number, ReplicaRecord> {
    const replicas = new Map<number, ReplicaRecord>()
    for (const [id, { state }] of this.#groups) if (state.replica !== null) replicas.set(id, state.replica)
    return replicas
  }

  setReplica(group: number, replica: ReplicaRecord, done: () => void): void {
    this.#recovered.delete(group)
    this.#group(group).setReplica(replica, done)
    this.#countGroups()
  }

  blocksRetirement(group: number): boolean {
    const { used } = this.#writer
    if (this.groupCount === 1 || used.length <= SLACK_SEGMENTS) return false
    const oldest = this.oldestNeeded()
    if (this.#group(group).state.oldestSegment !== oldest || oldest === used.at(-1)?.number) return false
    let excess = -SLACK_SEGMENTS * this.#segmentBytes
    for (const { number, offset } of used) if (number >= oldest) excess += offset
    for (const { state } of this.#groups.values()) excess -= 2 * state.entries.bytes
    return excess > 0
  }

  relocate(id: number, onRefused = (): void => {}): void {
    const isIdle = this.#relocating.size === 0
    this.#relocating.set(this.#group(id), onRefused)
    if (isIdle) this.#relocateNext()
  }

  flush(): void {
    this.#writer.start()
  }

  syncDeferred(done: () => void): void {
    this.#writer.syncDeferred(done)
  }

  status(): LogStatus {
    const { syncAgeMs, syncBytes, pendingBytes, syncs, bytesWritten, used } = this.#writer
    let logBytes = 0
    let cacheBytes = 0
    let relocations = 0
    for (const group of this.#groups.values()) {
      logBytes += group.state.entries.bytes
      cacheBytes += group.cacheBytes
      relocations += group.relocations
    }
    const { readyBytes: preparedBytes, spaceShort } = this.#pool
    const segments = used.length + this.#pool.count
    return {
      syncAgeMs,
      syncBytes,
      pendingBytes,
      logBytes,
      segments,
      syncs,
      bytesWritten,
      preparedBytes,
      spaceShort,
      cacheBytes,
      relocations,
    }
  }

  bytesSince(group: number, index: Index): number {
    return this.#groups.get(group)?.state.entries.bytesSince(index) ?? 0
  }

  raiseEngineLevel(level: number): void {
    assert(
      level >= this.#engineLevel,
      () => `Cluster version would decrease from ${this.#engineLevel} to ${level}`,
    )
    if (level === this.#engineLevel) return
    this.#engineLevel = level
    const batch = this.#writer.batchFor(0)
    batch.records.engineLevel(level)
    batch.engineLevel = level
  }

  close(done: () => void): void {
    for (const group of this.#relocating.keys()) group.close()
    this.#relocating.clear()
    this.#writer.drain(() => {
      this.#pool.close(() => closeFiles(this.#writer.used, done))
    })
  }

  batchFor(bytes: number): LogBatch {
    return this.#writer.batchFor(bytes)
  }

  deferredBatchFor(bytes: number): LogBatch | null {
    return this.#writer.deferredBatchFor(bytes)
  }

  /** Entries that have no location yet will be in the current segment or a later one. */
  oldestNeeded(): number {
    let oldest = this.#writer.used.at(-1)?.number ?? 0
    for (const { state } of this.#groups.values()) {
      const segment = state.oldestSegment
      if (segment >= 0 && segment < oldest) oldest = segment
    }
    return oldest
  }

  cacheGrew(): void {
    if (this.cacheMeter.bytes > this.#cacheBytesMax) this.#evict()
  }

  defer(fn: () => void): void {
    this.#options.clock.defer(fn)
  }

  segment(number: number): Segment {
    const segment = this.#writer.used.find((used) => used.number === number)
    return must(segment, `segment ${number}`)
  }

  readDone(segment: Segment): void {
    if (segment.readers === 0) this.#pool.work()
  }

  damaged({ file, offset, message }: LogError): void {
    this.#options.onDamage(file, offset, message)
  }

  fatal(error: Error): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    this.#options.onFatal(error)
  }

  #adopt(recovered: RecoveredLog): void {
    for (const state of recovered.groups.values()) {
      const { hardState, install } = state
      this.#recovered.set(state.id, { hardState, install })
      this.#groups.set(state.id, new GroupLog(state, this))
    }
    this.#countGroups()
    for (const segment of recovered.unused) this.#pool.retire(segment)
    this.#writer.retireBelow(this.oldestNeeded())
    this.#pool.work()
  }

  #countGroups(): void {
    this.groupCount = 1 + [...this.replicas().values()].filter(({ isDeleted }) => !isDeleted).length
  }

  #relocateNext(): void {
    const [first] = this.#relocating
    if (first === undefined) return
    const [group, onRefused] = first
    const next = (): void => {
      this.#relocating.delete(group)
      this.#relocateNext()
    }
    this.#checkRelocation(group, (isPossible) => {
      // The log may have been closed meanwhile.
      if (!this.#relocating.has(group)) return
      if (isPossible) return group.relocate(next)
      onRefused()
      next()
    })
  }

  /**
   * A copy that exceeds its segment grows the file while the pool prepares another, and a write that fails for lack of
   * space is fatal (R6). A recycled segment may have half the full size.
   */
  #checkRelocation({ state, hasDamage }: GroupLog, done: (isPossible: boolean) => void): void {
    const { bytes } = state.entries
    if (hasDamage || bytes > limits.logRelocationBytes) return done(false)
    if (bytes <= this.#segmentBytes / 2) return done(true)
    this.#options.disk.space(this.folder, (error, space) =>
      done(error === null && !this.#pool.spaceShort && space.freeBytes >= bytes + 2 * this.#segmentBytes),
    )
  }

  #group(id: number): GroupLog {
    let group = this.#groups.get(id)
    if (group === undefined) {
      group = new GroupLog(new LogGroupState(id), this)
      this.#groups.set(id, group)
    }
    return group
  }

  #durable(batch: LogBatch): void {
    for (const run of batch.runs) run.appender.appendDurable()
    assert(batch.retireBelow <= batch.segment, 'A batch must not retire its own segment')
    this.#writer.retireBelow(batch.retireBelow)
    this.cacheGrew()
    for (const done of batch.dones) done()
  }

  /** Evicts the oldest durable entries, starting with the groups that cache the most. */
  #evict(): void {
    const groups = [...this.#groups.values()].sort((a, b) => b.cacheBytes - a.cacheBytes)
    for (const group of groups) {
      while (this.cacheMeter.bytes > this.#cacheBytesMax) if (!group.evict()) break
    }
  }
}

/** Segment sizes continue to grow from the largest existing one. */
function nextSegmentBytes({ used, unused }: RecoveredLog, segmentBytes: number): number {
  let bytes: number = limits.firstSegmentBytes
  for (const { size } of [...used, ...unused]) bytes = Math.max(bytes, size)
  return Math.min(bytes, segmentBytes)
}

function closeFiles(segments: readonly Segment[], done: () => void): void {
  steps(
    segments.map(
      ({ file }): CallbackStep =>
        (next) =>
          file.close(() => next(null)),
    ),
    done,
  )
}
