/**
 * Layered state (L8): a read snapshot that shows a committed layer on top of its tables. A step of the merge deletes a
 * block and stores its records together, so at any entry the remaining blocks are exactly what the tables lack.
 */

import { blockKey, finalBlock, MESSAGE_KEYS, provisionalKey } from '../engine/layers/layer-format.ts'
import { type CommittedLayer, mayHaveRecords } from '../engine/layers/layers.ts'
import type { ByteString } from '../lib/bytes.ts'
import { lowerBound } from '../lib/lower-bound.ts'
import { RecordBlockCursor } from '../lib/record-block.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import { NO_TIME, type Slice } from '../lib/slice.ts'
import { MergedWalk } from '../storage/lsm/merged-walk.ts'
import { lookUpWith, scanWith } from '../storage/lsm/scheduled-reads.ts'
import type {
  PinnedState,
  RangeSample,
  ScanRange,
  SlicedRead,
  VisitBorrowedRow,
  VisitValue,
} from '../storage/lsm/types.ts'

/** A translated block. It is never empty. */
interface LayerBlock {
  readonly storageKey: ByteString
  readonly keys: readonly ByteString[]
  readonly values: readonly (Buffer | null)[]
}

/** An error ends the read, so such a generator is not resumed after one. */
type ReadSteps<Result = void> = Generator<Exclude<ReturnType<SlicedRead['step']>, 'done'>, Result, void>

/** `layers` must be those of the entry at which `state` was pinned. */
export function withLayers(
  state: PinnedState,
  layers: readonly CommittedLayer[],
  scheduler: Scheduler,
): PinnedState {
  return layers.reduce((below, layer) => new LayeredState(below, layer, scheduler), state)
}

class LayeredState implements PinnedState {
  readonly #below: PinnedState
  readonly #layer: CommittedLayer
  readonly #scheduler: Scheduler

  constructor(below: PinnedState, layer: CommittedLayer, scheduler: Scheduler) {
    this.#scheduler = scheduler
    this.#below = below
    this.#layer = layer
  }

  scan(...request: Parameters<PinnedState['scan']>): void {
    scanWith(this.#scheduler, this, ...request)
  }

  lookUp(...request: Parameters<PinnedState['lookUp']>): void {
    lookUpWith(this.#scheduler, this, ...request)
  }

  walk(range: ScanRange, visit: VisitBorrowedRow, ready: () => void): SlicedRead {
    const { from } = range
    const to = (range.following?.at(-1) ?? range).to ?? MESSAGE_KEYS
    if (!this.#layer.prefixes.some((prefix) => from < `${prefix}\xff` && prefix < to))
      return this.#below.walk(range, visit, ready)
    const read = new LayerRead(this.#below, this.#layer, ready)
    return read.start(read.walk(range, visit))
  }

  get(keys: readonly ByteString[], visit: VisitValue, ready: () => void): SlicedRead {
    if (!keys.some((key) => mayHaveRecords(this.#layer, key, `${key}\0`)))
      return this.#below.get(keys, visit, ready)
    const read = new LayerRead(this.#below, this.#layer, ready)
    return read.start(read.get(keys, visit))
  }

  /** The ranges are chosen without the layer, which is good enough for statistics. */
  sample(...request: Parameters<PinnedState['sample']>): RangeSample {
    return this.#below.sample(...request)
  }

  get isReleased(): boolean {
    return this.#below.isReleased
  }

  release(): void {
    this.#below.release()
  }
}

class LayerRead {
  readonly #below: PinnedState
  readonly #layer: CommittedLayer
  readonly #ready: () => void
  #slice: Slice = NO_TIME
  #isStopped = false

  constructor(below: PinnedState, layer: CommittedLayer, ready: () => void) {
    this.#below = below
    this.#layer = layer
    this.#ready = ready
  }

  start(steps: ReadSteps): SlicedRead {
    return {
      step: (slice) => {
        this.#slice = slice
        return steps.next().value ?? 'done'
      },
    }
  }

  *get(keys: readonly ByteString[], visit: VisitValue): ReadSteps {
    let block: LayerBlock | null = null
    for (const [index, key] of keys.entries()) {
      if (block === null || key < (block.keys[0] as ByteString) || key > (block.keys.at(-1) as ByteString))
        block = yield* this.#block(this.#seekKey(key), null)
      const at = block === null ? -1 : lowerBound(block.keys, key)
      const take = (value: Buffer | null): boolean => {
        this.#isStopped = !visit(value, index)
        return true
      }
      if (block?.keys[at] !== key) yield* this.#finish(this.#below.get([key], take, this.#ready))
      else {
        while (!this.#slice.shouldContinue()) yield 'again'
        take(block.values[at] ?? null)
      }
      if (this.#isStopped) return
    }
  }

  *walk(range: ScanRange, visit: VisitBorrowedRow): ReadSteps {
    const take: VisitBorrowedRow = (row) => {
      this.#isStopped = !visit(row)
      return !this.#isStopped
    }
    for (const { from, to } of [range, ...(range.following ?? [])]) {
      const end = to ?? MESSAGE_KEYS
      yield* range.reverse ? this.#walkDown(from, end, take) : this.#walkUp(from, end, take)
    }
  }

  /** Each block is merged with the stored records from the end of the previous block to its own end. */
  *#walkUp(from: ByteString, to: ByteString, visit: VisitBorrowedRow): ReadSteps {
    for (let start = from; start < to && !this.#isStopped;) {
      const block = yield* this.#block(this.#seekKey(start), null)
      const after = block === null ? to : `${block.keys.at(-1)}\0`
      const end = after < to && after > start ? after : to
      yield* this.#merge({ from: start, to: end, reverse: false }, block, visit)
      start = end
    }
  }

  /** Blocks are stored under their last key, so the first one to look at lies above the range. */
  *#walkDown(from: ByteString, to: ByteString, visit: VisitBorrowedRow): ReadSteps {
    const seekKey = this.#seekKey(to)
    let block = (yield* this.#block(seekKey, null)) ?? (yield* this.#block(null, seekKey))
    for (let end = to; ; block = yield* this.#block(null, (block as LayerBlock).storageKey)) {
      const first = block?.keys[0] ?? from
      const start = first > from ? first : from
      if (start < end) yield* this.#merge({ from: start, to: end, reverse: true }, block, visit)
      if (start === from || this.#isStopped) return
      if (start < end) end = start
    }
  }

  #merge(
    range: ScanRange & { to: ByteString },
    block: LayerBlock | null,
    visit: VisitBorrowedRow,
  ): ReadSteps {
    const { keys = [], values = [] } = block ?? {}
    const low = lowerBound(keys, range.from)
    const records = keys
      .slice(low, lowerBound(keys, range.to))
      .map((key, at) => ({ key, value: { bytes: values[low + at] ?? null } }))
    const rest = (range.reverse ? records.reverse() : records).values()
    const first = rest.next().value
    const walk = (take: VisitBorrowedRow): SlicedRead => this.#below.walk(range, take, this.#ready)
    return this.#finish(
      first === undefined ? walk(visit) : new MergedWalk(walk, first, rest, range.reverse, visit),
    )
  }

  #seekKey(key: ByteString): ByteString {
    return blockKey(this.#layer.id, provisionalKey(this.#layer, key))
  }

  /** The first block from `from` on, or the last before `to`. Null if there is none. */
  *#block(from: ByteString | null, to: ByteString | null): ReadSteps<LayerBlock | null> {
    const { id, cursor } = this.#layer
    const range = {
      from: from !== null && from > cursor ? from : cursor,
      to: to ?? blockKey(id, MESSAGE_KEYS),
      reverse: to !== null,
    }
    let block: LayerBlock | null = null
    const decode: VisitBorrowedRow = ({ key: storageKey, value }) => {
      const keys: ByteString[] = []
      const values: (Buffer | null)[] = []
      for (const record = new RecordBlockCursor(finalBlock(this.#layer, value)); record.next();) {
        keys.push(record.key)
        values.push(record.value)
      }
      block = { storageKey, keys, values }
      return false
    }
    if (range.from < range.to) yield* this.#finish(this.#below.walk(range, decode, this.#ready))
    return block
  }

  *#finish(read: SlicedRead): ReadSteps {
    for (let outcome = read.step(this.#slice); outcome !== 'done'; outcome = read.step(this.#slice))
      yield outcome
  }
}
