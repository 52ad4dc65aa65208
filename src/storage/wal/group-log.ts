/**
 * One Raft group's view of the write-ahead log. Appends join the pending batch and are visible immediately. Reads come
 * from the entry cache, from fetched windows or from disk. Every change is applied to the in-memory state and written
 * as a frame in the same order, so replaying the frames gives the same state.
 */

import { assert, must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { type Entry, entryGroup } from '../../protocol/entry.ts'
import type { HardState, Index, SnapshotMeta, Term } from '../../raft/types.ts'
import type { Callback } from '../disk.ts'
import type { Appender, LogBatch } from './batch.ts'
import { type CacheMeter, EntryCache } from './entry-cache.ts'
import { EntryFetcher, type SegmentReader } from './entry-fetcher.ts'
import { LogError } from './errors.ts'
import { HARD_STATE_SIZE } from './format.ts'
import type { LogGroupState } from './group-state.ts'
import { Relocation } from './relocation.ts'
import type { InstallRecord, LogGroup, ReplicaRecord } from './types.ts'

/** Bytes of the small records that go with an append or an install. */
const RECORDS_BYTES = 2 * HARD_STATE_SIZE

/** What a group needs from the shared log. */
export interface GroupLogHost extends SegmentReader {
  readonly folder: string
  readonly cacheMeter: CacheMeter
  /** Returns the pending batch that takes `bytes` more. */
  batchFor(bytes: number): LogBatch
  deferredBatchFor(bytes: number): LogBatch | null
  flush(): void
  syncDeferred(done: () => void): void
  /** The oldest segment that holds an entry still needed, over all groups. */
  oldestNeeded(): number
  /** The group's cache grew. */
  cacheGrew(): void
  /** Runs `fn` in a later event-loop iteration. */
  defer(fn: () => void): void
  /** Reports stored entries that cannot be read back. */
  damaged(error: LogError): void
  fatal(error: Error): void
}

export class GroupLog implements LogGroup, Appender {
  readonly state: LogGroupState
  readonly #host: GroupLogHost
  readonly #cache: EntryCache
  readonly #fetcher: EntryFetcher
  /** First indexes of the appends that are not durable yet, in order. */
  readonly #unsynced: Index[] = []
  #snapshotProvider: () => SnapshotMeta | null = () => null
  #onFetched: () => void = () => undefined
  #relocation: Relocation | null = null
  relocations = 0

  constructor(state: LogGroupState, host: GroupLogHost) {
    this.state = state
    this.#host = host
    this.#cache = new EntryCache(host.cacheMeter)
    this.#fetcher = new EntryFetcher(state, host)
  }

  setSnapshotProvider(provider: () => SnapshotMeta | null): void {
    this.#snapshotProvider = provider
  }

  onFetched(handler: () => void): void {
    this.#onFetched = handler
  }

  snapshot(): SnapshotMeta | null {
    return this.#snapshotProvider()
  }

  firstIndex(): Index {
    return this.state.compactIndex + 1
  }

  lastIndex(): Index {
    return this.state.lastIndex
  }

  term(index: Index): Term | null {
    return this.state.term(index)
  }

  get cacheBytes(): number {
    return this.#cache.bytes + this.#fetcher.bytes
  }

  entries(low: Index, high: Index, maxBytes: number): readonly Entry[] | 'compacted' | 'pending' {
    if (low < this.firstIndex()) return 'compacted'
    if (low >= high || low > this.lastIndex()) return []
    const found = this.#inMemory(low, high, maxBytes)
    if (found !== null) return found
    if (this.#fetcher.isDamaged(low)) return this.#resultForDamaged(low)
    if (!this.#fetcher.isFetching(low)) this.#fetch(low, high, maxBytes, this.#fetched)
    return 'pending'
  }

  read(low: Index, high: Index, maxBytes: number, done: Callback<readonly Entry[]>): void {
    assert(
      low < high && low <= this.lastIndex(),
      () => `Cannot read entry ${low}: last is ${this.lastIndex()}`,
    )
    if (low < this.firstIndex()) {
      const what = `entry ${low} of group ${this.state.id} has been compacted`
      this.#host.defer(() => done(new LogError('COMPACTED', this.#host.folder, 0, what), []))
      return
    }
    const found = this.#inMemory(low, high, maxBytes)
    if (found !== null) this.#host.defer(() => this.#host.syncDeferred(() => done(null, found)))
    else {
      const { relocations } = this
      this.#fetch(low, high, maxBytes, (error, entries) => {
        const hasMoved = errorCode(error) === 'COMPACTED' && relocations !== this.relocations
        if (hasMoved && low <= this.lastIndex()) return this.read(low, high, maxBytes, done)
        if (error === null) return done(null, entries)
        this.#reportDamage(error)
        done(error, undefined)
      })
    }
  }

  append(entries: readonly Entry[], hardState: HardState | null, done: () => void): void {
    let bytes = RECORDS_BYTES
    for (const entry of entries) bytes += entry.frame.length
    const batch = this.#host.batchFor(bytes)
    if (entries.length > 0) this.#take(entries, batch)
    if (hardState !== null) this.#setHardState(hardState, batch)
    batch.dones.push(done)
    if (entries.length > 0) this.#host.cacheGrew()
  }

  appendDeferred(entries: readonly Entry[]): boolean {
    const batch = this.#host.deferredBatchFor(entries.reduce((sum, { frame }) => sum + frame.length, 0))
    if (batch !== null) this.#take(entries, batch)
    return batch !== null
  }

  compact(index: Index): void {
    const { state } = this
    if (index <= state.compactIndex) return
    const term = state.term(index)
    assert(term !== null, () => `Cannot compact to ${index}: last is ${state.lastIndex}`)
    assert(this.#isDurable(index), () => `Cannot compact to ${index}: it is not durable`)
    state.compact(index, term)
    this.#cache.dropBefore(index + 1)
    this.#fetcher.dropBefore(index + 1)
    const batch = this.#host.batchFor(RECORDS_BYTES)
    batch.records.compaction(state.id, index, term)
    batch.keep(state)
    batch.retireBelow = this.#host.oldestNeeded()
  }

  install(record: InstallRecord, hardState: HardState, done: () => void): void {
    const { state } = this
    const { index, term } = record
    assert(
      index >= state.compactIndex,
      () => `Cannot install at ${index}: compacted to ${state.compactIndex}`,
    )
    const batch = this.#host.batchFor(RECORDS_BYTES + record.manifest.length)
    const voids = state.term(index) !== term
    batch.records.install(state.id, record, voids)
    state.startInstall(record, voids)
    if (voids) this.#forgetEntries()
    this.#setHardState(hardState, batch)
    batch.retireBelow = this.#host.oldestNeeded()
    batch.dones.push(done)
  }

  installed(index: Index): void {
    const batch = this.#host.batchFor(RECORDS_BYTES)
    batch.records.installed(this.state.id, index)
    this.state.endInstall(index)
    batch.keep(this.state)
  }

  setReplica(replica: ReplicaRecord, done: () => void): void {
    const { state } = this
    const { generation, isDeleted } = state.replica ?? { generation: -1, isDeleted: true }
    // An unsafe recovery (M23) renumbers a live replica, but a deleted one never returns.
    const isNew = isDeleted ? replica.generation > generation : replica.generation !== generation
    assert(
      replica.isDeleted ? !isDeleted && replica.generation === generation : isNew,
      () => `Generation ${replica.generation} of shard ${state.id} cannot follow generation ${generation}`,
    )
    const batch = this.#host.batchFor(RECORDS_BYTES)
    batch.records.replica(state.id, replica)
    state.setReplica(replica)
    this.#forgetEntries()
    batch.keep(state)
    batch.retireBelow = this.#host.oldestNeeded()
    batch.dones.push(done)
  }

  get hasDamage(): boolean {
    return this.#fetcher.hasDamage
  }

  /** M3. One relocation runs at a time, and `done` runs whether or not it succeeds. */
  relocate(done: () => void): void {
    const host = this.#host
    const all = Number.POSITIVE_INFINITY
    this.#relocation = new Relocation({
      state: this.state,
      log: this,
      cachedFrom: (index) =>
        index < this.#cache.first
          ? null
          : this.#cache.slice(index, this.lastIndex() + 1, all).map(({ frame }) => frame),
      batchFor: (bytes) => host.batchFor(bytes),
      flush: () => host.flush(),
      done: (hasMoved) => {
        this.#relocation = null
        if (hasMoved) {
          this.relocations++
          this.#fetcher.relocated()
          // oldestNeeded() also reflects compactions that are not durable yet, so retirement waits for another batch.
          host.batchFor(0).retireBelow = host.oldestNeeded()
          host.flush()
        }
        done()
      },
    })
    this.#relocation.advance()
  }

  /** Abandons a relocation that is still reading. */
  close(): void {
    this.#relocation?.abandon()
  }

  appendDurable(): void {
    this.#unsynced.shift()
  }

  /** Evicts the oldest cached entry if it is durable, and returns whether it did. */
  evict(): boolean {
    const { first } = this.#cache
    if (first === Number.POSITIVE_INFINITY) return false
    if (!this.#isDurable(first)) return false
    this.#cache.dropFirst()
    return true
  }

  #forgetEntries(): void {
    this.#cache.clear()
    this.#fetcher.clear()
    this.#relocation?.replaced(0)
  }

  #isDurable(index: Index): boolean {
    for (const first of this.#unsynced) if (first <= index) return false
    return true
  }

  #take(entries: readonly Entry[], batch: LogBatch): void {
    const { state } = this
    const { index } = must(entries[0], 'first entry')
    if (index <= state.lastIndex) this.#truncate(index)
    for (const entry of entries) {
      assert(entryGroup(entry.frame) === state.id, 'An entry must be appended to the log of its own group')
      state.append(entry.term, entry.index, entry.frame.length)
      this.#cache.push(this.#host.groupCount === 1 ? entry : detached(entry))
    }
    batch.addEntries(this, entries)
    this.#unsynced.push(index)
  }

  /** Raft 5.3: only entries that conflict with the leader's are removed, and never committed ones. */
  #truncate(from: Index): void {
    const { commitIndex } = this.state.hardState
    assert(from > commitIndex, () => `Cannot replace entry ${from}: committed up to ${commitIndex}`)
    this.#cache.truncate(from)
    this.#fetcher.truncate(from)
    this.#relocation?.replaced(from)
  }

  #setHardState(hardState: HardState, batch: LogBatch): void {
    const { state } = this
    const { term, votedFor, commitIndex } = hardState
    assert(term >= state.hardState.term, () => `Term would decrease from ${state.hardState.term} to ${term}`)
    assert(commitIndex <= state.lastIndex, () => `Commit index ${commitIndex} is beyond ${state.lastIndex}`)
    state.hardState = { term, votedFor, commitIndex }
    batch.records.hardState(state.id, state.hardState)
    batch.keep(state)
  }

  #inMemory(low: Index, high: Index, maxBytes: number): readonly Entry[] | null {
    if (low >= this.#cache.first) return this.#cache.slice(low, high, maxBytes)
    return this.#fetcher.find(low, high, maxBytes)
  }

  /** What is not in the cache is durable, hence on disk. */
  #fetch(low: Index, high: Index, maxBytes: number, done: Callback<readonly Entry[]>): void {
    const end = Math.min(high, this.lastIndex() + 1, this.#cache.first)
    this.#fetcher.fetch(low, end, maxBytes, done)
  }

  readonly #fetched: Callback<readonly Entry[]> = (error, _) => {
    if (error !== null) this.#reportDamage(error)
    this.#onFetched()
  }

  /** A follower that needs a damaged entry gets a snapshot that covers it, or waits for one or for another leader. */
  #resultForDamaged(index: Index): 'compacted' | 'pending' {
    const snapshot = this.#snapshotProvider()
    return snapshot !== null && snapshot.index >= index ? 'compacted' : 'pending'
  }

  /**
   * Entries that were removed meanwhile are not damage: the caller finds them compacted, or reads their replacements.
   */
  #reportDamage(error: Error): void {
    if (!(error instanceof LogError)) this.#host.fatal(error)
    else if (error.code === 'CORRUPT') this.#host.damaged(error)
  }
}

/**
 * M4: a follower's entry is a view of a socket read, which also holds the frames of other groups. A quiet group's
 * entries stay cached for long, so each would retain a whole read.
 */
function detached(entry: Entry): Entry {
  const { term, index, kind, frame } = entry
  if (frame.buffer.byteLength <= 2 * frame.length) return entry
  const copy = Buffer.allocUnsafeSlow(frame.length)
  copy.set(frame)
  return { term, index, kind, frame: copy }
}
