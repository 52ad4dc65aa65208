/**
 * The sparse encoding of a HyperLogLog: runs that together cover every register once.
 *
 *   00llllll            l + 1 registers of rank 0
 *   01llllll llllllll   the same, for a long run
 *   1rrrrrll            l + 1 registers of rank r + 1
 *
 * The same registers have many encodings. An update splits and joins the same runs as Redis does, so the bytes are
 * equal and the value becomes dense at the same element.
 */
import type { Work } from '../../state/work.ts'
import { grown } from '../string/strings.ts'
import { HEADER_SIZE, REGISTERS } from './format.ts'

const LONG_ZEROS = 0x40
const RANKED = 0x80
const SHORT_ZEROS_MAX = 64
const RANKED_LENGTH_MAX = 4
const SPARSE_RANK_MAX = 32
/** A longer value has more runs than there are registers. */
const SIZE_MAX = HEADER_SIZE + 2 * REGISTERS
/** After an update, Redis looks for runs to join for this many steps. */
const JOIN_STEPS = 5
const SPARE_BYTES = 64
/** The prices of decoding a byte of runs, of passing over one in a search, and of replacing a run. */
const DECODE_PRICE = 12
const SEARCH_PRICE = 6
const REPLACE_PRICE = 400

/** `size` is the number of bytes that encode the run. */
type VisitRun = (first: number, length: number, rank: number, size: number) => void

/** Visits the runs in order. Returns false, perhaps after some visits, if the value is corrupted. */
export function forEachRun(work: Work, sparse: Buffer, visit: VisitRun): boolean {
  if (sparse.length > SIZE_MAX) return false
  work.charge(sparse.length * DECODE_PRICE)
  let first = 0
  for (let at = HEADER_SIZE; at < sparse.length; at += sizeAt(sparse, at)) {
    const length = lengthAt(sparse, at)
    if (first + length > REGISTERS) return false
    visit(first, length, rankAt(sparse, at), sizeAt(sparse, at))
    first += length
  }
  return first === REGISTERS
}

/** `full`: nothing changed, because the value must become dense first. */
export type SparseOutcome = 'raised' | 'unchanged' | 'full' | 'corrupted'

/** A copy of a sparse value that is changed in place. Like Redis, it checks only the runs that an update passes. */
export class SparseEditor {
  readonly #work: Work
  readonly #maxBytes: number
  #bytes: Buffer
  #end: number
  /** A run before the last update, and its first register. With it, ascending updates take linear time in total. */
  #resumeAt = HEADER_SIZE
  #resumeFirst = 0

  constructor(work: Work, sparse: Buffer, maxBytes: number) {
    work.allocate(sparse.length + SPARE_BYTES)
    this.#work = work
    this.#maxBytes = maxBytes
    this.#bytes = grown(sparse, sparse.length + SPARE_BYTES)
    this.#end = sparse.length
  }

  get value(): Buffer {
    return this.#bytes.subarray(0, this.#end)
  }

  /** Raises one register to at least `rank`. */
  raise(index: number, rank: number): SparseOutcome {
    if (this.#end > SIZE_MAX) return 'corrupted'
    if (rank > SPARSE_RANK_MAX) return 'full'
    const bytes = this.#bytes
    const canResume = index >= this.#resumeFirst + lengthAt(bytes, this.#resumeAt)
    const start = canResume ? this.#resumeAt : HEADER_SIZE
    let at = start
    let first = canResume ? this.#resumeFirst : 0
    let previousAt = at
    let previousFirst = first
    while (at < this.#end) {
      const next = first + lengthAt(bytes, at)
      if (index < next) break
      previousAt = at
      previousFirst = first
      first = next
      at += sizeAt(bytes, at)
    }
    this.#work.charge((at - start) * SEARCH_PRICE)
    if (at >= this.#end) return 'corrupted'
    this.#resumeAt = previousAt
    this.#resumeFirst = previousFirst

    const oldRank = rankAt(bytes, at)
    if (oldRank >= rank) return 'unchanged'
    const after = first + lengthAt(bytes, at) - index - 1
    const runs = [...encodeRun(oldRank, index - first), ...encodeRun(rank, 1), ...encodeRun(oldRank, after)]
    const growth = runs.length - sizeAt(bytes, at)
    if (growth > 0 && this.#end + growth > this.#maxBytes) return 'full'
    this.#replace(at, sizeAt(bytes, at), runs)
    this.#joinFrom(previousAt)
    return 'raised'
  }

  #joinFrom(start: number): void {
    const bytes = this.#bytes
    for (let at = start, step = 0; step < JOIN_STEPS && at + 1 < this.#end; step++) {
      const rank = rankAt(bytes, at)
      const length = lengthAt(bytes, at) + lengthAt(bytes, at + 1)
      if (rank > 0 && rank === rankAt(bytes, at + 1) && length <= RANKED_LENGTH_MAX)
        this.#replace(at, 2, encodeRun(rank, length))
      else at += sizeAt(bytes, at)
    }
  }

  #replace(at: number, size: number, runs: readonly number[]): void {
    const end = this.#end + runs.length - size
    if (end > this.#bytes.length) {
      this.#work.allocate(2 * end)
      this.#bytes = grown(this.#bytes, 2 * end)
    }
    this.#work.charge(REPLACE_PRICE + (end - at) / 8)
    this.#bytes.copyWithin(at + runs.length, at + size, this.#end)
    this.#bytes.set(runs, at)
    this.#end = end
  }
}

function encodeRun(rank: number, length: number): number[] {
  if (length === 0) return []
  if (rank > 0) return [RANKED | ((rank - 1) << 2) | (length - 1)]
  return length <= SHORT_ZEROS_MAX ? [length - 1] : [LONG_ZEROS | ((length - 1) >>> 8), (length - 1) & 0xff]
}

function sizeAt(bytes: Buffer, at: number): number {
  return ((bytes[at] as number) & (RANKED | LONG_ZEROS)) === LONG_ZEROS ? 2 : 1
}

function rankAt(bytes: Buffer, at: number): number {
  const byte = bytes[at] as number
  return byte < RANKED ? 0 : ((byte - RANKED) >>> 2) + 1
}

/** As in Redis, the missing byte of a truncated run counts as 0. */
function lengthAt(bytes: Buffer, at: number): number {
  const byte = bytes[at] as number
  if (byte >= RANKED) return (byte & 3) + 1
  return byte < LONG_ZEROS ? byte + 1 : (((byte - LONG_ZEROS) << 8) | (bytes[at + 1] ?? 0)) + 1
}
