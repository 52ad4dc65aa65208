/** Reverse cursor over one sorted run of SSTables. */
import type { ByteString } from '../../lib/bytes.ts'
import type { SSTableBlock } from './block.ts'
import type { BlockReader } from './state.ts'
import type { SortedRun, SSTablePart } from './version.ts'

export class ReverseRunSource {
  readonly age: number
  key: ByteString = ''
  readonly #run: SortedRun
  readonly #read: BlockReader
  #part = -1
  #blockIndex = 0
  #block: SSTableBlock | null = null
  #position = 0

  constructor(age: number, run: SortedRun, read: BlockReader) {
    this.age = age
    this.#run = run
    this.#read = read
  }

  /** Seeks to the last visible key below `bound` (null means no bound). Returns false if there is none. */
  seek(bound: ByteString | null): boolean {
    const { parts } = this.#run
    this.#part = parts.length - 1
    while (bound !== null && this.#part >= 0 && (parts[this.#part] as SSTablePart).start >= bound)
      this.#part--
    if (this.#part < 0) return false
    const { table } = parts[this.#part] as SSTablePart
    const isAbove = bound === null || bound > table.info.largest
    this.#blockIndex = isAbove ? table.blockCount - 1 : table.findBlock(bound)
    this.#block = this.#read(table, this.#blockIndex)
    this.#position = isAbove ? this.#block.count : this.#block.seek(bound)
    return this.next()
  }

  /** Moves to the previous key, and returns false at the end. */
  next(): boolean {
    for (;;) {
      const { table, lower } = this.#run.parts[this.#part] as SSTablePart
      if (--this.#position < 0 && --this.#blockIndex >= 0) {
        this.#block = this.#read(table, this.#blockIndex)
        this.#position = this.#block.count - 1
      }
      if (this.#position >= 0) {
        this.key = (this.#block as SSTableBlock).key(this.#position)
        if (this.key >= lower) return true
      }
      if (!this.#enterLast(this.#part - 1)) return false
    }
  }

  get block(): SSTableBlock {
    return this.#block as SSTableBlock
  }

  get position(): number {
    return this.#position
  }

  /** Keys below this one are hidden in the current block. */
  get lower(): ByteString {
    return (this.#run.parts[this.#part] as SSTablePart).lower
  }

  /** Moves back within the block, or with -1 to the key before it. Returns false at the end. */
  moveTo(position: number): boolean {
    this.#position = position + 1
    return this.next()
  }

  version(): number {
    return (this.#block as SSTableBlock).version(this.#position)
  }

  value(): Buffer | null {
    return (this.#block as SSTableBlock).value(this.#position)
  }

  /** Positions the cursor after the last record of a part. */
  #enterLast(part: number): boolean {
    this.#part = part
    if (part < 0) return false
    const { table } = this.#run.parts[part] as SSTablePart
    this.#blockIndex = table.blockCount - 1
    this.#block = this.#read(table, this.#blockIndex)
    this.#position = this.#block.count
    return true
  }
}
