/**
 * LSM tree (log-structured merge tree): the store, an ordered map from bytes to bytes for one shard. types.ts has its
 * contract. LsmState is the read path, CompactionRunner flushes memtables to SSTables and compacts them, KeyPins and
 * LiveScan read data that is not in memory, and SnapshotFileReceiver receives snapshots. The Raft log is the
 * write-ahead log: after a crash the store is at its last durable manifest, and the replica replays the entries after
 * it.
 */

import type { BlockingReads, FetchPlan } from '../../engine/state/store.ts'
import type { ValuePrefix } from '../../engine/state/value-prefix.ts'
import { assert } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { LogFields } from '../../lib/logger.ts'
import { RecordBlockCursor } from '../../lib/record-block.ts'
import { Scheduler } from '../../lib/scheduler.ts'
import type { Callback } from '../disk.ts'
import { CompactionRunner } from './compaction-runner.ts'
import { CorruptError } from './errors.ts'
import { Fetches } from './fetches.ts'
import { hashKey, hashKeyBytes } from './hash.ts'
import { KeyPins } from './key-pins.ts'
import { LiveScan } from './live-scan.ts'
import { LiveScans } from './live-scans.ts'
import { decodeManifest, encodeManifest, type Manifest } from './manifest.ts'
import { Memtable } from './memtable.ts'
import { type MemtableShare, SEALED_MAX } from './memtable-budget.ts'
import { type OpenedFiles, type OpenFilesOptions, openFiles } from './open.ts'
import { StatePins } from './pinned-state.ts'
import { rangeSize } from './range-size.ts'
import { RangeTombstoneSet } from './range-tombstones.ts'
import { samplePoint } from './sample.ts'
import { StoreScrubber } from './scrub.ts'
import { SnapshotFileReceiver } from './snapshot-receiver.ts'
import type { SSTableSet } from './sstable-set.ts'
import { LsmState } from './state.ts'
import { storeStatus } from './status.ts'
import { StoreResources } from './store-resources.ts'
import { GapDiscovery } from './tombstone-gaps.ts'
import { GarbageEstimator } from './tombstone-garbage.ts'
import {
  MISS,
  type Pin,
  type PinnedState,
  type PinRank,
  type Row,
  type RowRange,
  type SamplePoint,
  type SizeSample,
  type SnapshotFile,
  type Store,
  type StoreOptions,
  type StoreSnapshot,
  type StoreStatus,
} from './types.ts'
import type { LsmVersion } from './version.ts'
import { WriteBuffer } from './write-buffer.ts'

/**
 * A compaction step writes two SSTables, as much as a flush. Sizing SSTables in proportion to memtables keeps the
 * temporary space of a compaction within the reserve of a nearly full disk (R6).
 */
const SSTABLES_PER_MEMTABLE = 2
const SSTABLE_BYTES_MIN = 1024 * 1024
const OVERSHOOT_BYTES = 32 * 1024 * 1024
/** A range tombstone is charged as this many memtable bytes. That causes earlier seals, which keeps them few. */
const DROP_CHARGE = 256 * 1024
/** The row limit of the scan that discovers tombstone gaps for later pins. */
const GAP_ROWS = 256
/** Keys that a synchronous range examines before it gives up with MISS. */
const RANGE_MAX = 20_000

/** Opens or creates the store in `folder`. The stores of a node share `resources`, whose sizes then apply. */
export function openStore(
  options: StoreOptions & { readonly resources?: StoreResources | undefined },
  done: Callback<Store>,
): void {
  const { resources = new StoreResources(options.clock, options) } = options
  const memtableBytes = resources.memtables.limit.bytes
  const full = {
    ...options,
    resources,
    memtableBytes,
    cache: resources.cache,
    warmBlocks: resources.warmBlocks,
    tableBytes: options.tableBytes ?? Math.max(SSTABLE_BYTES_MIN, memtableBytes / SSTABLES_PER_MEMTABLE),
    warn: (message: string, fields: LogFields): void => options.log?.('warn', message, fields),
  }
  openFiles(full, (error, files) => {
    if (error === null) done(null, new LsmTree(full, files))
    else done(error, undefined)
  })
}

interface FullOptions extends OpenFilesOptions {
  readonly memtableBytes: number
  readonly tableBytes: number
  readonly resources: StoreResources
}

class LsmTree implements Store {
  readonly blockingReads: BlockingReads
  readonly #options: FullOptions
  readonly #resources: StoreResources
  readonly #share: MemtableShare
  readonly #tables: SSTableSet
  readonly #state: LsmState
  readonly #pins: KeyPins
  readonly #fetches: Fetches
  readonly #statePins: StatePins
  readonly #compactionRunner: CompactionRunner
  readonly #transfer: SnapshotFileReceiver
  readonly #scrubber: StoreScrubber
  readonly #garbage: GarbageEstimator
  readonly #scans: LiveScans
  /** C4: only reads of single keys look here. It is drained before anything else reads the memtable. */
  readonly #buffer = new WriteBuffer((key, hash, value) => this.#write(key, hash, value))
  #onManifest: (index: number) => void = () => {}
  #onBudget: () => void = () => {}
  /** The index of the last completed entry. */
  #index: number
  #term: number
  /** Whether anything was written since that entry. */
  #inEntry = false
  #closed = false

  constructor(options: FullOptions, files: OpenedFiles) {
    this.#options = options
    const { resources } = options
    this.#resources = resources
    this.blockingReads = resources.warmBlocks.blocking
    this.#tables = files.tables
    this.#state = new LsmState(files.version)
    this.#share = resources.memtables.join(this.#state, () =>
      options.clock.defer(() => {
        if (!this.#closed) this.#onBudget()
      }),
    )
    this.#pins = new KeyPins(this.#state)
    this.#fetches = new Fetches(this.#state, this.#pins, resources.fetches, options.clock)
    this.#scans = new LiveScans(this.#state, options.clock)
    const scheduler = options.scheduler ?? new Scheduler(options.clock)
    const discovery = new GapDiscovery((from, to, done) => this.fetchRange(from, to, GAP_ROWS, done, 0))
    this.#statePins = new StatePins(this.#state, scheduler, resources.pins, discovery.request)
    this.#index = this.manifestIndex
    this.#term = this.manifestTerm
    this.#compactionRunner = new CompactionRunner({
      ...options,
      state: this.#state,
      pins: this.#pins,
      tables: this.#tables,
      slot: resources.compactionSlot,
      onManifest: (index) => {
        resources.memtables.recount()
        // A chosen store may have been stalled by its own flushes.
        if (this.#share.isChosen) this.#share.notify()
        this.#onManifest(index)
      },
    })
    this.#transfer = new SnapshotFileReceiver({ ...options, tables: this.#tables })
    this.#scrubber = new StoreScrubber(this.#state, options.clock, () => resources.memtables.shares.size)
    this.#garbage = new GarbageEstimator(this.#state, options.tableBytes / 2)
    this.#compactionRunner.kick()
  }

  get #manifest(): Manifest {
    return this.#state.version.manifest
  }

  get manifestIndex(): number {
    return this.#manifest.index
  }

  get manifestTerm(): number {
    return this.#manifest.term
  }

  get manifestMeta(): Buffer {
    return this.#manifest.meta
  }

  get(key: ByteString): Buffer | null {
    return this.#get(key, true, true) as Buffer | null
  }

  getPrefix(key: ByteString): Buffer | ValuePrefix | null {
    return this.#get(key, false, true) as Buffer | ValuePrefix | null
  }

  getCached(key: ByteString): Buffer | null | undefined {
    return this.#get(key, true, false) as Buffer | null | undefined
  }

  #get(key: ByteString, isWhole: boolean, mayRead: boolean): Buffer | ValuePrefix | null | undefined {
    const hash = hashKey(key)
    return this.#buffer.get(key, hash) ?? this.#state.get(key, hash, this.#pins, isWhole, mayRead)
  }

  range(
    from: ByteString,
    to: ByteString | null,
    limit: number,
    valueBytes = Number.POSITIVE_INFINITY,
  ): Row[] {
    this.#buffer.drain()
    const pinned = this.#scans.pinnedRows(from, to, limit, valueBytes)
    if (pinned !== null) return pinned
    const scan = new LiveScan(this.#state, from, to, limit, valueBytes)
    if (scan.step(RANGE_MAX).kind !== 'done') throw MISS
    return scan.rows
  }

  put(key: ByteString, value: Buffer | null): void {
    this.#inEntry = true
    const hash = hashKey(key)
    this.#buffer.drainKey(key, hash)
    this.#write(key, hash, value)
  }

  putHot(key: ByteString, value: Buffer): void {
    this.#inEntry = true
    // A live scan must see every write. It drained the buffer when it began.
    if (this.#scans.areIdle) this.#buffer.set(key, hashKey(key), value)
    else this.#write(key, hashKey(key), value)
  }

  #write(key: ByteString, hash: number, value: Buffer | null): void {
    const { active, gaps } = this.#state
    const address = active.put(key, hash, this.#index + 1, value)
    if (value === null) this.#garbage.onDelete(key, hash)
    else gaps.onPut(key)
    if (!this.#scans.areIdle) this.#scans.onPut(key, active.value(address))
  }

  putBlock(block: Buffer): void {
    this.#inEntry = true
    this.#buffer.drain()
    const { active, gaps } = this.#state
    active.putBlock(block, this.#index + 1)
    const scans = this.#scans
    for (const record = new RecordBlockCursor(block); record.next();) {
      const { keyStart, keyEnd } = record
      if (record.start < 0) this.#garbage.onDelete(record.key, hashKeyBytes(block, keyStart, keyEnd))
      else if (gaps.has(block, keyStart, keyEnd)) gaps.onPut(record.key)
      if (scans.areIdle || !scans.mayHave(block, keyStart, keyEnd)) continue
      // A scan keeps the value, and the caller may reuse the block.
      const { key } = record
      scans.onPut(key, active.value(active.find(key, hashKey(key)) as number))
    }
  }

  dropRange(from: ByteString, to: ByteString): void {
    assert(from < to, 'A dropped range must not be empty')
    this.#inEntry = true
    this.#buffer.drain()
    this.#state.drops = this.#state.drops.with({ from, to, version: this.#index + 1 })
    this.#state.active.charge(DROP_CHARGE)
    this.#pins.drop(from, to)
    this.#scans.onDrop(from, to)
  }

  endEntry(index: number, term: number): void {
    assert(index > this.#index, () => `Cannot end entry ${index}: the last one was ${this.#index}`)
    this.#buffer.drain()
    this.#index = index
    this.#term = term
    this.#inEntry = false
  }

  get isCold(): boolean {
    return this.#options.disk.isCold
  }

  expect(key: ByteString): boolean {
    return this.#state.expect(key)
  }

  whenExpected(done: () => void): boolean {
    return this.#options.disk.whenAhead(done)
  }

  fetch(
    keys: readonly ByteString[],
    ranges: readonly RowRange[],
    done: Callback<Pin>,
    plan?: FetchPlan,
  ): void {
    // A key that is only in the buffer would be read from the SSTables for nothing.
    this.#buffer.drain()
    this.#fetches.fetch(
      keys,
      plan ?? { prefixes: 0, needed: keys.length, wantsPrefixes: false },
      (error, pin) => {
        if (error !== null) return done(error, undefined)
        if (ranges.length === 0) return done(null, pin)
        this.#buffer.drain()
        this.#scans.pin(ranges, pin, done)
      },
    )
  }

  fetchRange(
    from: ByteString,
    to: ByteString | null,
    limit: number,
    done: Callback<Row[]>,
    valueBytes = Number.POSITIVE_INFINITY,
  ): void {
    this.#buffer.drain()
    this.#scans.read({ from, to, limit, valueBytes }, done)
  }

  seek(from: ByteString, to: ByteString, fraction: number): SamplePoint | null {
    this.#buffer.drain()
    return samplePoint(this.#state, from, to, fraction)
  }

  sizeOf(from: ByteString, to: ByteString, onSample?: SizeSample): number {
    this.#buffer.drain()
    return rangeSize(this.#state, from, to, onSample)
  }

  get canPin(): boolean {
    return !this.#inEntry
  }

  get hasPinRoom(): boolean {
    return this.#resources.pins.hasRoom
  }

  pin(rank: PinRank = 'plain'): PinnedState {
    assert(!this.#inEntry, 'Cannot pin inside an entry')
    return this.#statePins.pin(this.#index, rank)
  }

  shouldSeal(logBytes: number, appliedMs = 0): boolean {
    // Another seal shortens the replay only if entries were applied and no flush is under way.
    const helps = this.#state.sealed.length === 0 && this.#index > this.manifestIndex
    return (
      this.#resources.memtables.isDue(this.#share, helps ? logBytes : 0, helps ? appliedMs : 0) ||
      this.#isOverfull()
    )
  }

  get stalled(): boolean {
    return this.#state.sealed.length >= SEALED_MAX || this.#isOverfull()
  }

  /** The node's memtables are full, or one entry made a memtable far larger than planned. Applying awaits a flush. */
  #isOverfull(): boolean {
    if (this.#resources.memtables.mustStall()) return true
    const most = this.#options.memtableBytes + OVERSHOOT_BYTES
    return this.#state.sealed.some(({ memtable }) => memtable.bytes > most)
  }

  seal(meta: Buffer): void {
    assert(!this.#inEntry, 'Cannot seal inside an entry')
    assert(!this.stalled, 'Cannot seal: too many sealed memtables are waiting to be flushed')
    const { active, sealed, drops } = this.#state
    this.#state.sealed = [
      ...sealed,
      {
        memtable: active,
        index: this.#index,
        term: this.#term,
        meta: Buffer.from(meta),
        drops,
        standIn: new ArrayBuffer(active.bytes),
      },
    ]
    this.#state.active = new Memtable()
    this.#resources.memtables.reset(this.#share)
    this.#resources.pins.trim()
    this.#compactionRunner.kick()
  }

  reclaim(on: boolean): void {
    if (on) this.#statePins.clear()
    this.#compactionRunner.reclaim(on)
  }

  reviewGarbage(): boolean {
    const action = this.#garbage.review()
    if (action === 'compact') this.#compactionRunner.compactAll()
    return action === 'flush'
  }

  onManifest(handler: (index: number) => void): void {
    this.#onManifest = handler
  }

  onBudget(handler: () => void): void {
    this.#onBudget = handler
  }

  snapshot(): StoreSnapshot {
    const version = this.#state.version.retain()
    let held = true
    return {
      index: version.manifest.index,
      term: version.manifest.term,
      manifest: encodeManifest(version.manifest),
      files: version.tables.map(({ info }) => ({ name: info.name, size: info.size })),
      release: () => {
        assert(held, 'Snapshot is released twice')
        held = false
        if (!this.#closed) version.release()
      },
    }
  }

  readFile(name: string, offset: number, length: number, done: Callback<Buffer>): void {
    const table = this.#tables.byName.get(name)
    if (table !== undefined) return table.read(offset, length, done)
    const error = new Error(`Cannot read ${name}: it is not part of an open snapshot`)
    this.#options.clock.defer(() => done(error, Buffer.alloc(0)))
  }

  filesPresent(manifest: Buffer, done: Callback<readonly SnapshotFile[]>): void {
    this.#transfer.filesPresent(manifest, done)
  }

  receivedBytes(name: string): number {
    return this.#transfer.receivedBytes(name)
  }

  receive(name: string, offset: number, bytes: Buffer, done: Callback): void {
    this.#transfer.receive(name, offset, bytes, done)
  }

  receiveComplete(manifest: Buffer, done: Callback): void {
    this.#transfer.receiveComplete(manifest, done)
  }

  discardReceived(): void {
    this.#transfer.discard()
  }

  install(bytes: Buffer, done: Callback): void {
    this.#compactionRunner.pause(() => {
      let manifest: Manifest
      try {
        manifest = decodeManifest(bytes, 'received manifest')
      } catch (error) {
        if (!(error instanceof CorruptError)) throw error
        this.#compactionRunner.resume()
        return done(error)
      }
      this.#compactionRunner.install(manifest, (error, version) => {
        if (version !== null) this.#replace(version)
        this.#compactionRunner.resume()
        done(error)
      })
    })
  }

  status(): StoreStatus {
    return storeStatus(this.#state, this.#resources, this.#compactionRunner, this.#statePins, this.#transfer)
  }

  close(done: () => void): void {
    this.#closed = true
    this.#statePins.clear()
    this.#resources.memtables.leave(this.#share)
    this.#fetches.close()
    this.#scans.close()
    this.#scrubber.close()
    this.#compactionRunner.pause(() => {
      this.#compactionRunner.close()
      this.#transfer.close(() => this.#tables.close(done))
    })
  }

  /** Replaces the whole state with an installed version. */
  #replace(version: LsmVersion): void {
    const state = this.#state
    const old = state.version
    // The rows of an unfinished entry are discarded with the memtable.
    this.#buffer.drain()
    this.#statePins.clear()
    state.version = version.retain()
    state.active = new Memtable()
    state.sealed = []
    this.#resources.memtables.reset(this.#share)
    state.drops = new RangeTombstoneSet(version.manifest.drops)
    state.gaps.clear()
    this.#index = version.manifest.index
    this.#term = version.manifest.term
    this.#inEntry = false
    this.#pins.clear()
    this.#scans.restart()
    old.release()
    this.#transfer.installed()
  }
}
