/**
 * Pinned state: a read snapshot of the store as of one log entry, for long reads such as paged listings. It holds that
 * entry's memtables (which keep the addresses of records overwritten later), its version (whose files are kept) and its
 * range tombstones. No data is copied. Retained memory is counted, and the oldest pins are evicted when it exceeds the
 * limit.
 */

import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Scheduler } from '../../lib/scheduler.ts'
import type { Slice } from '../../lib/slice.ts'
import { SnapshotGoneError } from './errors.ts'
import type { Memtable } from './memtable.ts'
import type { MemtableBudget } from './memtable-budget.ts'
import { PinnedLookup } from './pinned-lookup.ts'
import { type FindGaps, PinnedScan } from './pinned-scan.ts'
import type { RangeTombstoneSet } from './range-tombstones.ts'
import { sampleRanges } from './sample-ranges.ts'
import { lookUpWith, scanWith } from './scheduled-reads.ts'
import type { LsmState } from './state.ts'
import type { TombstoneGaps } from './tombstone-gaps.ts'
import type {
  PinnedState,
  PinRank,
  RangeSample,
  ScanRange,
  SlicedRead,
  VisitBorrowedRow,
  VisitValue,
} from './types.ts'
import { type BlockHolder, type LsmVersion, loadMissing, type MissingBlock } from './version.ts'

/** A reader that works in time slices and returns the blocks that it needs for the next one. */
interface PinnedReader extends BlockHolder {
  step(slice: Slice): 'done' | 'again' | readonly MissingBlock[]
}

export class StatePin implements PinnedState {
  readonly index: number
  readonly drops: RangeTombstoneSet
  readonly gaps: TombstoneGaps
  #memtables: readonly Memtable[]
  #version: LsmVersion | null
  readonly #scheduler: Scheduler
  readonly #findGaps: FindGaps
  readonly #onEnd: (pin: StatePin) => void
  #hasEnded = false

  /** Pins the state at `index`, which must be an entry boundary. */
  constructor(
    state: LsmState,
    index: number,
    scheduler: Scheduler,
    findGaps: FindGaps,
    onEnd: (pin: StatePin) => void,
  ) {
    this.index = index
    this.#memtables = [...state.sealed.map(({ memtable }) => memtable), state.active]
    this.#version = state.version.retain()
    this.drops = state.drops
    this.gaps = state.gaps.copy()
    this.#scheduler = scheduler
    this.#findGaps = findGaps
    this.#onEnd = onEnd
    state.active.pin(index)
  }

  /** Oldest first; empty once the pin has ended. */
  get memtables(): readonly Memtable[] {
    return this.#memtables
  }

  get isReleased(): boolean {
    return this.#hasEnded
  }

  /** Valid only until the pin ends. */
  get version(): LsmVersion {
    return must(this.#version, 'version of a pinned state that has ended')
  }

  scan(...request: Parameters<PinnedState['scan']>): void {
    scanWith(this.#scheduler, this, ...request)
  }

  lookUp(...request: Parameters<PinnedState['lookUp']>): void {
    lookUpWith(this.#scheduler, this, ...request)
  }

  walk(range: ScanRange, visit: VisitBorrowedRow, ready: () => void): SlicedRead {
    return this.#reading(new PinnedScan(this, range, visit, this.#findGaps), ready)
  }

  get(keys: readonly ByteString[], visit: VisitValue, ready: () => void): SlicedRead {
    return this.#reading(new PinnedLookup(this, keys, visit), ready)
  }

  sample(...request: Parameters<PinnedState['sample']>): RangeSample {
    if (this.#hasEnded) throw new SnapshotGoneError()
    return sampleRanges(this, ...request)
  }

  /** Runs `reader` in slices, and loads the blocks that it needs between them. */
  #reading(reader: PinnedReader, ready: () => void): SlicedRead {
    let failure: Error | null = null
    return {
      step: (slice) => {
        if (this.#hasEnded) return new SnapshotGoneError()
        if (failure !== null) return failure
        const step = reader.step(slice)
        if (step === 'done' || step === 'again') return step
        loadMissing(reader, step, (error) => {
          failure = error
          ready()
        })
        return 'waiting'
      },
    }
  }

  release(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#memtables.at(-1)?.unpin()
    this.#version?.release()
    // The caller may keep this object for a long time, so an ended pin must not retain memory.
    this.#memtables = []
    this.#version = null
    this.#onEnd(this)
  }
}

/** The memory that the pins of all stores of a node may retain (M4). */
export class PinBudget {
  readonly #memtables: MemtableBudget
  readonly #limit: number
  /** Oldest first. */
  readonly open = new Map<StatePin, PinRank>()

  constructor(memtables: MemtableBudget, limit: number) {
    this.#memtables = memtables
    this.#limit = limit
  }

  /** Memory of memtables that only `pins` still hold, in bytes. `afterFlushes` includes the sealed ones. */
  bytesOf(pins: Iterable<StatePin>, afterFlushes = false): number {
    const held = new Set<Memtable>()
    for (const { memtables } of pins) for (const memtable of memtables) held.add(memtable)
    for (const { state } of this.#memtables.shares) {
      held.delete(state.active)
      if (!afterFlushes) for (const { memtable } of state.sealed) held.delete(memtable)
    }
    let bytes = 0
    for (const memtable of held) bytes += memtable.bytes
    return bytes
  }

  /**
   * Whether another pin of every store fits without evicting one. All pins must stay within the limit even when the
   * active memtables have reached theirs and every memtable has been flushed.
   */
  get hasRoom(): boolean {
    if (this.open.size === 0) return true
    const { activeBytes, sealedBytes, limit } = this.#memtables
    if (this.bytesOf(this.open.keys()) + Math.max(activeBytes, limit.bytes) + sealedBytes <= this.#limit)
      return true
    // A query must not wait for a pin that may last for hours.
    return [...this.open.values()].every((rank) => rank === 'lasting')
  }

  /** Evicts pins until what they hold is within the limit: the oldest first, but protected ones last. */
  trim(): void {
    this.trimLasting()
    for (const evicted of ['plain', 'protected']) {
      for (const [pin, rank] of this.open) {
        if (this.bytesOf(this.open.keys()) <= this.#limit) return
        // Evicting the pin of a quiet store would free nothing.
        if (rank === evicted && this.bytesOf([pin]) > 0) pin.release()
      }
    }
  }

  /** Lasting pins must leave room for one more memtable. The newest go first, because their readers lose the least. */
  trimLasting(): void {
    const room = this.#limit - this.#memtables.limit.bytes
    const lasting = [...this.open.keys()].filter((pin) => this.open.get(pin) === 'lasting')
    for (const pin of lasting.toReversed()) {
      if (this.bytesOf(lasting, true) <= room) return
      if (this.bytesOf([pin], true) > 0) pin.release()
    }
  }
}

/** The pins of one store. */
export class StatePins {
  readonly #state: LsmState
  readonly #scheduler: Scheduler
  readonly #budget: PinBudget
  readonly #findGaps: FindGaps
  readonly #open = new Set<StatePin>()

  constructor(state: LsmState, scheduler: Scheduler, budget: PinBudget, findGaps: FindGaps) {
    this.#state = state
    this.#scheduler = scheduler
    this.#budget = budget
    this.#findGaps = findGaps
  }

  get size(): number {
    return this.#open.size
  }

  /** Memory of memtables that only pins still hold, in bytes. */
  get bytes(): number {
    return this.#budget.bytesOf(this.#open)
  }

  pin(index: number, rank: PinRank): StatePin {
    const pin = new StatePin(this.#state, index, this.#scheduler, this.#findGaps, (ended) => {
      this.#open.delete(ended)
      this.#budget.open.delete(ended)
    })
    this.#open.add(pin)
    this.#budget.open.set(pin, rank)
    if (rank === 'lasting') this.#budget.trimLasting()
    return pin
  }

  /** Ends all pins. */
  clear(): void {
    for (const pin of this.#open) pin.release()
  }
}
