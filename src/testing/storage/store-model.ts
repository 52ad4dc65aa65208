/**
 * Model-based test driver that compares a store with a sorted map. It applies entries of puts, deletes and range drops,
 * reads through every interface, and adds seals, compactions, faults, kills and power losses. After each step the store
 * must agree with the map. One seed decides everything.
 */

import assert from 'node:assert/strict'
import type { ByteString } from '../../lib/bytes.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { RecordBatch } from '../../lib/record-batch.ts'
import type { VisitValue } from '../../storage/lsm/types.ts'
import {
  MISS,
  type Pin,
  type PinnedState,
  type Row,
  type ScanBounds,
  type SlicedRead,
  type StoreOptions,
  type VisitBorrowedRow,
} from '../../storage/lsm/types.ts'
import { CountedSlice } from '../counted-slice.ts'
import { StoreFixture, type StoreFixtureOptions } from './store-fixture.ts'

type Change =
  | { readonly kind: 'put'; readonly key: ByteString; readonly value: Buffer | null }
  | { readonly kind: 'drop'; readonly from: ByteString; readonly to: ByteString }

type ModelMap = Map<ByteString, Buffer>

export interface StoreModelOptions extends StoreFixtureOptions {
  /** Distinct keys in use. */
  readonly keys?: number
  /** The usual maximum size of a value. An occasional one is up to 100 times larger. */
  readonly valueSize?: number
  /** False leaves out range drops, which turn off the fast paths of scans. */
  readonly hasDrops?: boolean
}

interface HeldPin {
  readonly pin: Pin
  readonly keys: readonly ByteString[]
}

/** A pinned state and the contents that it must keep returning. */
interface HeldState {
  readonly pinned: PinnedState
  readonly map: ModelMap
}

export class StoreModel {
  readonly fixture: StoreFixture
  readonly random: Random
  /** What was applied, from entry 1 on: the Raft log. */
  readonly log: (readonly Change[])[] = []
  readonly #options: StoreModelOptions
  #map: ModelMap = new Map()
  #pins: HeldPin[] = []
  #states: HeldState[] = []
  #scans = 0
  /** The number of restarts so far. */
  #generation = 0
  /** The buffers that get() returned, each with a copy. */
  readonly #returned: (readonly [Buffer, Buffer])[] = []
  /** Pages of pinned states that were compared. */
  pages = 0
  /** Lookups in pinned states that were compared. */
  lookups = 0
  /** The rows that pages received in spans. */
  spanRows = 0

  constructor(seed: number, options: StoreModelOptions = {}) {
    this.random = new SeededRandom(seed).fork('store model')
    this.#options = options
    this.fixture = new StoreFixture({ seed, memtableBytes: 32 * 1024, tableBytes: 8 * 1024, ...options })
    this.fixture.open()
  }

  get index(): number {
    return this.log.length
  }

  /** The map after entry `index`. */
  at(index: number): ModelMap {
    const map: ModelMap = new Map()
    for (const changes of this.log.slice(0, index)) apply(map, changes)
    return map
  }

  key(): ByteString {
    const number = this.random.below(this.#options.keys ?? 400)
    return `k${number.toString(36).padStart(2, '0')}${'.'.repeat(number % 7)}`
  }

  value(): Buffer {
    const { valueSize = 60 } = this.#options
    return this.random.bytes(this.random.below(this.random.below(200) === 0 ? 100 * valueSize : valueSize))
  }

  /** Applies one random entry to both, and seals when that is due. */
  entry(): void {
    const changes: Change[] = []
    for (let left = this.random.below(12); left > 0; left--) {
      const value = this.random.below(4) === 0 ? null : this.value()
      changes.push({ kind: 'put', key: this.key(), value })
    }
    if (this.random.below(60) === 0 && this.#options.hasDrops !== false) {
      const [from, to] = [this.key(), this.key()].sort() as [ByteString, ByteString]
      if (from < to) changes.push({ kind: 'drop', from, to })
    }
    this.log.push(changes)
    apply(this.#map, changes)
    this.#applyToStore(changes, this.log.length)
    const { store } = this.fixture
    if (!store.stalled && (store.shouldSeal(0) || this.random.below(40) === 0)) this.seal()
  }

  seal(): void {
    this.fixture.store.seal(Buffer.from(`meta ${this.log.length}`))
  }

  /** Checks some keys with get(), fetching where needed, and all rows with a range read. */
  checkAll(): void {
    for (let i = 0; i < 20; i++) this.checkKey(this.key())
    const rows = this.fixture.rows()
    assert.deepEqual(rows.map(text), this.#expectedRows('', null, Number.POSITIVE_INFINITY))
  }

  checkKey(key: ByteString): void {
    const pin = this.fixture.fetch([key])
    assert.deepEqual(this.fixture.store.get(key), this.#map.get(key) ?? null)
    pin.release()
  }

  /** A get() without a prior fetch must return the right value or throw MISS. */
  checkGet(key: ByteString): void {
    try {
      const value = this.fixture.store.get(key)
      assert.deepEqual(value, this.#map.get(key) ?? null)
      if (value !== null) this.#returned.push([value, Buffer.from(value)])
    } catch (error) {
      if (error !== MISS) throw error
    }
  }

  /** Checks that no buffer returned to checkGet() has changed since. */
  checkReturnedValues(): void {
    for (const [value, copy] of this.#returned) assert.deepEqual(value, copy)
  }

  /** Starts an asynchronous range read during which writes continue. It must match the map at completion. */
  startScan(): void {
    const from = this.key()
    const to = this.random.below(3) === 0 ? null : this.key()
    const limit = 1 + this.random.below(150)
    this.#scans++
    this.fixture.store.fetchRange(from, to, limit, (error, rows) => {
      this.#scans--
      if (errorCode(error) === 'CLOSED') return
      if (error !== null) throw error
      assert.deepEqual(rows.map(text), this.#expectedRows(from, to, limit))
    })
  }

  /** A synchronous range read must return the right rows or throw MISS. */
  checkRange(): void {
    const from = this.key()
    const limit = 1 + this.random.below(30)
    try {
      const rows = this.fixture.store.range(from, null, limit)
      assert.deepEqual(rows.map(text), this.#expectedRows(from, null, limit))
    } catch (error) {
      if (error !== MISS) throw error
    }
  }

  /** Pins keys for a while. */
  pinSome(): void {
    const keys = Array.from({ length: 1 + this.random.below(8) }, () => this.key())
    this.#pins.push({ keys, pin: this.fixture.fetch(keys) })
  }

  /** R2: no get() of a pinned key misses, and none is older than a memtable that was sealed since. */
  checkPins(): void {
    for (const { keys } of this.#pins) {
      for (const key of keys) assert.deepEqual(this.fixture.store.get(key), this.#map.get(key) ?? null)
    }
  }

  releasePins(): void {
    for (const { pin } of this.#pins) pin.release()
    this.#pins = []
  }

  /** Pins the whole state for a while. */
  pinState(): void {
    this.#states.push({ pinned: this.fixture.store.pin(), map: new Map(this.#map) })
  }

  /** Scans a page of a pinned state in either direction while writes continue. It must be unchanged. */
  startPage(): void {
    const state = this.#states[this.random.below(Math.max(1, this.#states.length))]
    if (state === undefined) return
    const reverse = this.random.below(2) === 0
    const isSplit = !reverse && this.random.below(2) === 0
    const ranges = isSplit
      ? this.#ascendingRanges()
      : [{ from: this.key(), to: this.random.below(3) === 0 ? null : this.key() }]
    const [first, ...following] = ranges as [ScanBounds, ...ScanBounds[]]
    const limit = 1 + this.random.below(150)
    const rows: Row[] = []
    const visit: VisitBorrowedRow = ({ key, value }) => rows.push({ key, value }) < limit
    if (this.random.below(2) === 0) {
      visit.span = (span) => {
        const count = Math.min(this.random.below(2 * span.count), span.count, limit - 1 - rows.length)
        for (let i = 0; i < count; i++) {
          rows.push({ key: span.key(i), value: span.bytes.subarray(span.starts[i], span.ends[i]) })
        }
        this.spanRows += count
        return count
      }
    }
    this.#read(
      (ready) => state.pinned.walk({ ...first, reverse, following }, visit, ready),
      () => {
        const expected = ranges.flatMap(({ from, to }) => rowsOf(state.map, from, to))
        if (reverse) expected.reverse()
        assert.deepEqual(rows.map(text), expected.slice(0, limit))
        this.pages++
      },
    )
  }

  /** Some of the ranges are empty, and some begin where the one before ends. */
  #ascendingRanges(): ScanBounds[] {
    const bounds = Array.from({ length: 2 + this.random.below(100) }, () => this.key()).sort()
    return bounds
      .map((from, i) => ({ from, to: bounds[i + 1] ?? null }))
      .filter((_range, i) => i === 0 || this.random.below(3) === 0)
  }

  /** Looks up some keys of a pinned state, in slices, while writes continue. */
  startLookup(): void {
    const state = this.#states[this.random.below(Math.max(1, this.#states.length))]
    if (state === undefined) return
    const keys = Array.from({ length: this.random.below(100) }, () => this.key())
    const stopAt = this.random.below(200)
    const found: (Buffer | null)[] = []
    const visit: VisitValue = (value, at) => found.push(value) > 0 && at < stopAt
    if (stopAt % 2 === 0) {
      visit.borrowed = ({ key, value }) => {
        assert.equal(key, keys[found.length])
        return visit(value, found.length)
      }
    }
    this.#read(
      (ready) => state.pinned.get(keys, visit, ready),
      () => {
        const expected = keys.slice(0, stopAt + 1).map((key) => state.map.get(key) ?? null)
        assert.deepEqual(found, expected)
        this.lookups++
      },
    )
  }

  /** Runs a read in short slices, and then `check`, unless the pin or the process ends first. */
  #read(begin: (ready: () => void) => SlicedRead, check: () => void): void {
    const { world } = this.fixture
    const generation = this.#generation
    const slice = (): void => {
      if (generation !== this.#generation) return
      const outcome = read.step(new CountedSlice(1 + this.random.below(30)))
      if (outcome === 'again') world.schedule(this.random.below(3), 'slice of a read', slice)
      if (outcome === 'again' || outcome === 'waiting') return
      this.#scans--
      if (outcome === 'done') check()
      else if (errorCode(outcome) !== 'GONE') throw outcome
    }
    const read = begin(slice)
    this.#scans++
    slice()
  }

  releaseState(): void {
    const [state] = this.#states.splice(this.random.below(Math.max(1, this.#states.length)), 1)
    state?.pinned.release()
  }

  /** Ends the process in some way, starts another one and replays. */
  restart(overrides: Partial<StoreOptions> = {}): void {
    const how = this.random.below(3)
    if (how === 0) this.fixture.kill()
    else if (how === 1) this.fixture.crash()
    else if (this.fixture.fatals.length === 0) this.fixture.close()
    this.reopen(overrides)
  }

  /** Reopens the store at its manifest after the process ended, and replays the rest of the log. */
  reopen(overrides: Partial<StoreOptions> = {}): void {
    this.#generation++
    this.#pins = []
    this.#states = []
    this.#scans = 0
    this.fixture.kill()
    this.fixture.fatals.length = 0
    this.fixture.disk.faults.clear()
    const store = this.fixture.open(overrides)
    const index = store.manifestIndex
    assert.ok(index <= this.log.length)
    assert.equal(String(store.manifestMeta), index === 0 ? '' : `meta ${index}`)
    this.#map = this.at(index)
    this.checkAll()
    for (let i = index; i < this.log.length; i++) {
      this.#applyToStore(this.log[i] as readonly Change[], i + 1)
      apply(this.#map, this.log[i] as readonly Change[])
    }
    this.checkAll()
  }

  /** Takes over the log of `source` up to what this store installed. */
  adopt(source: StoreModel): void {
    const index = this.fixture.store.manifestIndex
    this.log.splice(0, this.log.length, ...source.log.slice(0, index))
    this.#map = this.at(index)
  }

  waitForScans(): void {
    this.fixture.world.runUntil(() => this.#scans === 0, 'scans are done')
  }

  #applyToStore(changes: readonly Change[], index: number): void {
    const { store } = this.fixture
    const batch = new RecordBatch()
    const putBatch = (): void => {
      if (batch.count > 0) store.putBlock(batch.written)
      batch.clear()
    }
    for (const [at, change] of changes.entries()) {
      const isAlone = (index + at) % 3 === 0
      if (change.kind === 'put' && !isAlone && index % 2 === 1) {
        batch.add(change.key, change.value)
        continue
      }
      putBatch()
      if (change.kind !== 'put') store.dropRange(change.from, change.to)
      else if (change.value === null || isAlone) store.put(change.key, change.value)
      else store.putHot(change.key, change.value)
    }
    putBatch()
    store.endEntry(index, 1 + Math.floor(index / 100))
  }

  #expectedRows(from: ByteString, to: ByteString | null, limit: number): string[] {
    return rowsOf(this.#map, from, to).slice(0, limit)
  }
}

function rowsOf(map: ModelMap, from: ByteString, to: ByteString | null): string[] {
  const rows: string[] = []
  for (const [key, value] of map)
    if (key >= from && (to === null || key < to)) rows.push(text({ key, value }))
  return rows.sort()
}

function apply(map: ModelMap, changes: readonly Change[]): void {
  for (const change of changes) {
    if (change.kind === 'drop') {
      for (const key of [...map.keys()]) if (key >= change.from && key < change.to) map.delete(key)
    } else if (change.value === null) map.delete(change.key)
    else map.set(change.key, change.value)
  }
}

function text({ key, value }: Row): string {
  return `${key} = ${value.toString('base64')}`
}
