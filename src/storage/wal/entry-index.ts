/**
 * Entry index: maps each retained log index of one group to its size, offset and segment. It uses eight bytes per entry
 * in typed arrays, because a log of small entries has millions. Invariant: it holds exactly [first, last].
 */
import { assert, must } from '../../lib/assert.ts'
import { RunLengthMap } from './run-length-map.ts'

const CHUNK_ENTRIES = 512

interface Chunk {
  readonly sizes: Uint32Array
  readonly offsets: Uint32Array
  /** The total bytes of all entries before slot 0 since the last reset. A difference of positions is a size. */
  readonly position: number
}

export class EntryIndex {
  /** The first retained index; last + 1 when nothing is retained. */
  #first = 1
  #last = 0
  /** The index of slot 0 of the first chunk. */
  #origin = 1
  #chunks: Chunk[] = []
  /** Positions of the first retained entry and of the end. */
  #start = 0
  #end = 0
  readonly #segments = new RunLengthMap()

  get first(): number {
    return this.#first
  }

  get last(): number {
    return this.#last
  }

  /** Bytes of all retained entries. */
  get bytes(): number {
    return this.#end - this.#start
  }

  /** Forgets everything; the next entry has index `next`. */
  reset(next: number): void {
    this.#chunks = []
    this.#segments.clear()
    this.#first = next
    this.#last = next - 1
    this.#origin = next
    this.#start = 0
    this.#end = 0
  }

  /** Adds entry last + 1, whose location is not known yet. */
  push(size: number): void {
    const slot = this.#last + 1 - this.#origin
    if (slot === this.#chunks.length * CHUNK_ENTRIES) {
      const sizes = new Uint32Array(CHUNK_ENTRIES)
      this.#chunks.push({ sizes, offsets: new Uint32Array(CHUNK_ENTRIES), position: this.#end })
    }
    const chunk = this.#chunk(this.#last + 1)
    chunk.sizes[slot % CHUNK_ENTRIES] = size
    chunk.offsets[slot % CHUNK_ENTRIES] = 0
    this.#end += size
    this.#last++
  }

  /** Sets the location of `index`. Calls come in log order; a later one for the same index replaces the earlier. */
  setLocation(index: number, segment: number, offset: number): void {
    assert(index >= this.#first && index <= this.#last, 'The entry must be within the retained log')
    this.#chunk(index).offsets[(index - this.#origin) % CHUNK_ENTRIES] = offset
    this.#segments.set(index, segment)
  }

  /**
   * M3: the entries from `first` on, with these sizes, now lie back to back at `offset` in `segment`. All later entries
   * were appended after them. Some may have been compacted meanwhile.
   */
  relocate(first: number, sizes: Uint32Array, segment: number, offset: number): void {
    let index = first
    let at = offset
    for (const size of sizes) {
      if (index >= this.#first) this.#chunk(index).offsets[(index - this.#origin) % CHUNK_ENTRIES] = at
      index++
      at += size
    }
    this.#segments.raiseTo(segment)
  }

  size(index: number): number {
    return this.#chunk(index).sizes[(index - this.#origin) % CHUNK_ENTRIES] as number
  }

  /** The offset of an entry in its segment; 0 until its location is set. */
  offset(index: number): number {
    return this.#chunk(index).offsets[(index - this.#origin) % CHUNK_ENTRIES] as number
  }

  /** The segment of an entry, or a lower bound if its location is not set yet; -1 if no location is set. */
  segment(index: number): number {
    return this.#segments.at(index)
  }

  /** The first index after `index` that lies in another segment. */
  endOfSegment(index: number): number {
    return this.#segments.endOfRun(index)
  }

  /** Forgets `from` and everything after it. */
  truncate(from: number): void {
    assert(from >= this.#first, 'Cannot truncate compacted entries')
    while (this.#last >= from) {
      this.#end -= this.size(this.#last)
      this.#last--
    }
    this.#segments.truncate(from)
    const chunks = Math.ceil((this.#last + 1 - this.#origin) / CHUNK_ENTRIES)
    this.#chunks.length = Math.min(this.#chunks.length, chunks)
  }

  /** Forgets everything before `index` (at most last + 1). */
  dropBefore(index: number): void {
    assert(index <= this.#last + 1, 'Cannot compact past the end of the log')
    while (this.#first < index) {
      this.#start += this.size(this.#first)
      this.#first++
    }
    const chunks = Math.floor((this.#first - this.#origin) / CHUNK_ENTRIES)
    this.#chunks.splice(0, chunks)
    this.#origin += chunks * CHUNK_ENTRIES
    this.#segments.dropBefore(index)
  }

  /** Bytes of the retained entries from `index` on. */
  bytesSince(index: number): number {
    if (index <= this.#first) return this.bytes
    if (index > this.#last) return 0
    const chunk = this.#chunk(index)
    let position = chunk.position
    const slots = (index - this.#origin) % CHUNK_ENTRIES
    for (let slot = 0; slot < slots; slot++) position += chunk.sizes[slot] as number
    return this.#end - position
  }

  #chunk(index: number): Chunk {
    return must(this.#chunks[Math.floor((index - this.#origin) / CHUNK_ENTRIES)], 'index chunk')
  }
}
