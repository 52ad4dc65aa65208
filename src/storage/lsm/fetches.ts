/**
 * Fetches: load the records that a command missed and pin them (R2), within bounded memory (G11).
 *
 * The keys that a command needs are always loaded, so every fetch makes progress; the cost meter has bounded their
 * size. The keys that it may need next are loaded up to AHEAD_BYTES. While all fetches together hold more than
 * SHARED_BYTES, fetches for reads wait, except those of the oldest read. The applier never waits.
 */
import type { FetchPlan } from '../../engine/state/store.ts'
import { PREFIX_BYTES } from '../../engine/state/value-prefix.ts'
import { assert } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Callback } from '../disk.ts'
import type { SSTableBlock } from './block.ts'
import { StoreClosedError } from './errors.ts'
import { hashKey } from './hash.ts'
import type { KeyPins, PinnedKey } from './key-pins.ts'
import type { LsmState } from './state.ts'
import type { Pin } from './types.ts'
import { findIn, type LsmVersion, lookup, type MissingBlock } from './version.ts'

const MiB = 1024 * 1024
/** Limits on one fetch's reads in flight. Another read starts only while both are not reached. */
const READS_AT_ONCE = 64
const READING_BYTES = 8 * MiB
/** The bytes of whole values that one fetch may hold beyond the needed ones. */
const AHEAD_BYTES = 16 * MiB
/** The bytes of blocks that one fetch reads before it stops looking ahead, even for prefixes. */
const AHEAD_READ_BYTES = 1024 * MiB
const SHARED_BYTES = 16 * MiB
/** A fetch that stays below this size never waits. */
const SMALL_BYTES = 64 * 1024

/** The state shared by all fetches of one store. */
export class Fetches {
  readonly state: LsmState
  readonly pins: KeyPins
  readonly budget: FetchBudget
  readonly #clock: Clock
  isClosed = false

  constructor(state: LsmState, pins: KeyPins, budget: FetchBudget, clock: Clock) {
    this.state = state
    this.pins = pins
    this.budget = budget
    this.#clock = clock
  }

  /** `done` runs in a later event-loop iteration. */
  fetch(keys: readonly ByteString[], plan: FetchPlan, done: Callback<Pin>): void {
    if (plan.reader !== undefined) this.budget.began(plan.reader)
    const fetch = new Fetch(this, keys, plan, done)
    this.#clock.defer(() => fetch.advance())
  }

  close(): void {
    this.isClosed = true
    this.budget.wake()
  }

  mustWait(reader: object | undefined): boolean {
    return reader !== undefined && !this.isClosed && this.budget.mustWait(reader)
  }
}

/** The memory that the fetches of all stores of a node share (M4). */
export class FetchBudget {
  readonly #clock: Clock
  /** The bytes of values that fetches hold and of blocks that they are reading. */
  #bytes = 0
  /** The number of unreleased fetches of each read, oldest read first. */
  readonly #readers = new Map<object, number>()
  #waiting: (() => void)[] = []
  #isWaking = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  began(reader: object): void {
    this.#readers.set(reader, (this.#readers.get(reader) ?? 0) + 1)
  }

  mustWait(reader: object): boolean {
    return this.#bytes >= SHARED_BYTES && this.#readers.keys().next().value !== reader
  }

  /** Calls `resume` when mustWait() may have changed. */
  wait(resume: () => void): void {
    this.#waiting.push(resume)
  }

  count(bytes: number): void {
    this.#bytes += bytes
    if (bytes < 0 && this.#bytes < SHARED_BYTES) this.wake()
  }

  released(reader: object): void {
    const left = (this.#readers.get(reader) as number) - 1
    if (left > 0) this.#readers.set(reader, left)
    else this.#readers.delete(reader)
    this.wake()
  }

  wake(): void {
    if (this.#isWaking || this.#waiting.length === 0) return
    this.#isWaking = true
    this.#clock.defer(() => {
      const waiting = this.#waiting
      this.#waiting = []
      this.#isWaking = false
      for (const resume of waiting) resume()
    })
  }
}

/** One fetch(): looks up its keys in the version that was current when it began, then serves as their pin. */
class Fetch implements Pin {
  readonly #all: Fetches
  readonly #plan: FetchPlan
  readonly #done: Callback<Pin>
  readonly #version: LsmVersion
  readonly #keys: readonly PinnedKey[]
  /** The keys from plan.prefixes up to this position need their whole value. */
  #wholeEnd: number
  /** The keys from this position on are not looked up. */
  #end: number
  #next = 0
  #heldBytes = 0
  /** The part of #heldBytes that is for keys beyond the needed ones. */
  #aheadBytes = 0
  #reading = 0
  #readingBytes = 0
  #readBytes = 0
  #waiting = 0
  #error: Error | null = null
  #isReleased = false

  constructor(all: Fetches, keys: readonly ByteString[], plan: FetchPlan, done: Callback<Pin>) {
    this.#all = all
    this.#plan = plan
    this.#done = done
    this.#version = all.state.version.retain()
    this.#wholeEnd = keys.length
    this.#end = keys.length
    this.#keys = keys.map((key, at) => all.pins.pin(key, this.#isWhole(at)))
  }

  /** Starts lookups as far as allowed; ends the fetch when all are done. */
  advance(): void {
    if (this.#waiting > 0) return
    while (this.#reading < READS_AT_ONCE && this.#readingBytes < READING_BYTES && this.#waiting === 0) {
      if (this.#next >= this.#plan.needed) this.#limitLookahead()
      if (this.#next >= this.#end || this.#error !== null) break
      const at = this.#next++
      const pinned = this.#keys[at] as PinnedKey
      const hash = hashKey(pinned.key)
      if (pinned.has(this.#isWhole(at))) this.#count(at)
      else if (!this.#all.state.inMemtable(pinned.key, hash)) this.#look(at, hash, 0, null)
    }
    if (this.#reading > 0 || this.#waiting > 0) return
    this.#version.release()
    const failure = this.#all.isClosed ? new StoreClosedError() : this.#error
    if (failure === null) return this.#done(null, this)
    this.release()
    this.#done(failure, undefined)
  }

  release(): void {
    assert(!this.#isReleased, 'Pin is released twice')
    this.#isReleased = true
    for (const [at, pinned] of this.#keys.entries()) this.#all.pins.unpin(pinned, this.#isWhole(at))
    this.#all.budget.count(-this.#heldBytes)
    if (this.#plan.reader !== undefined) this.#all.budget.released(this.#plan.reader)
  }

  #isWhole(at: number): boolean {
    return at >= this.#plan.prefixes && at < this.#wholeEnd
  }

  #limitLookahead(): void {
    if (this.#readBytes >= AHEAD_READ_BYTES) this.#end = this.#next
    else if (this.#aheadBytes < AHEAD_BYTES) return
    else if (!this.#plan.wantsPrefixes) this.#end = this.#next
    while (this.#wholeEnd > this.#next) (this.#keys[--this.#wholeEnd] as PinnedKey).wantPrefix()
  }

  /** Searches the runs from number `first` on. `loaded` is the block that was missing from that run. */
  #look(at: number, hash: number, first: number, loaded: SSTableBlock | null): void {
    const { key } = this.#keys[at] as PinnedKey
    const { runs } = this.#version
    let block = loaded
    for (let i = first; i < runs.length; i++) {
      let found = lookup(runs[i] as (typeof runs)[number], key, hash, block)
      block = null
      if (found.kind === 'missing') {
        const passing = this.#mustWait(found) ? null : found.table.transientBlock(found.block)
        if (passing === null) return this.#load(at, hash, i, found)
        found = findIn(passing, key)
      }
      if (found.kind === 'absent') continue
      const dropped = this.#all.state.drops.covers(key, found.block.version(found.position))
      return this.#resolve(at, dropped ? null : found.block.value(found.position))
    }
    this.#resolve(at, null)
  }

  #mustWait({ table, block }: MissingBlock): boolean {
    const bytes = this.#heldBytes + this.#readingBytes + table.blockSize(block)
    return bytes > SMALL_BYTES && this.#all.mustWait(this.#plan.reader)
  }

  /** Loads the missing block, then resumes the lookup in run number `run`. */
  #load(at: number, hash: number, run: number, missing: MissingBlock): void {
    if (this.#mustWait(missing)) {
      this.#waiting++
      return this.#all.budget.wait(() => {
        this.#waiting--
        if (!this.#all.isClosed) this.#load(at, hash, run, missing)
        this.advance()
      })
    }
    const size = missing.table.blockSize(missing.block)
    this.#reading++
    this.#readingBytes += size
    this.#readBytes += size
    this.#all.budget.count(size)
    missing.table.loadBlock(missing.block, (error, block) => {
      this.#reading--
      this.#readingBytes -= size
      this.#all.budget.count(-size)
      this.#error ??= error
      if (error === null) this.#look(at, hash, run, block)
      this.advance()
    })
  }

  /** A value set meanwhile by a flushed memtable or a range tombstone overrides the one from the SSTables. */
  #resolve(at: number, value: Buffer | null): void {
    const pinned = this.#keys[at] as PinnedKey
    if (!pinned.has(this.#isWhole(at))) pinned.keep(value)
    this.#count(at)
  }

  #count(at: number): void {
    const length = (this.#keys[at] as PinnedKey).value?.length ?? 0
    const bytes = this.#isWhole(at) ? length : Math.min(length, PREFIX_BYTES)
    this.#heldBytes += bytes
    if (at >= this.#plan.needed) this.#aheadBytes += bytes
    this.#all.budget.count(bytes)
  }
}
