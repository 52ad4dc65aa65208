/**
 * The counter that ids of collections come from, and the salt of their hashes: replicated state. An id is never used
 * twice (C1); a command that runs again takes the same ones (R2).
 */
import type { ByteReader } from '../../../lib/byte-reader.ts'
import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { HalfSipHash } from '../../../lib/half-sip-hash.ts'

const SALT_SIZE = 8

/** C3: when collections change their shape, in bytes. Tests choose smaller ones (C19); readers take any valid shape. */
export interface Shape {
  /** Entries stay in the record up to this size. */
  readonly smallBytes: number
  /** Load per bucket at which one is added, and below which the last one goes. */
  readonly splitBytes: number
  readonly joinBytes: number
  /** What a longer entry counts for in the load. */
  readonly entryBytes: number
  /** The ends of an order, and its nodes: where they split, join, and what is full enough (order-tree.ts). */
  readonly endBytes: number
  readonly nodeBytes: number
  readonly fullBytes: number
  readonly smallNodeBytes: number
  /** Fewer entries are taken out of their leaves; of more, what stays may be built anew. */
  readonly anewFrom: number
  /** More of long values that stay are never written anew. */
  readonly anewBytes: number
  /** Longer elements of lists are rows of their own, and longer entries of streams. */
  readonly elementBytes: number
  readonly streamEntryBytes: number
  /** Buckets that a read goes through in one turn, if who asked can wait. */
  readonly turnRows: number
}

const SHAPE: Shape = {
  smallBytes: 4_096,
  splitBytes: 384,
  joinBytes: 128,
  entryBytes: 256,
  endBytes: 384,
  nodeBytes: 512,
  fullBytes: 384,
  smallNodeBytes: 128,
  anewFrom: 1_000,
  anewBytes: 256 * 1024,
  elementBytes: 96,
  streamEntryBytes: 256,
  turnRows: 16_384,
}

export class CollectionIds {
  readonly shape: Shape
  #next = 1
  #committedNext = 1
  #salt: Buffer = Buffer.alloc(SALT_SIZE)
  /** Of names, under the salt: nobody can choose names that lie in one bucket. */
  hash = new HalfSipHash(this.#salt)

  constructor(shape: Partial<Shape> = SHAPE) {
    this.shape = { ...SHAPE, ...shape }
  }

  /** For a collection that gets its first row. */
  take(): number {
    return this.#next++
  }

  /** Once, when the cluster reaches the level of collections. */
  begin(salt: Buffer): void {
    this.#salt = Buffer.from(salt)
    this.hash = new HalfSipHash(this.#salt)
  }

  commit(): void {
    this.#committedNext = this.#next
  }

  rollBack(): void {
    this.#next = this.#committedNext
  }

  save(writer: ByteWriter): void {
    writer.raw(this.#salt)
    writer.u64(this.#next)
  }

  /** Null: the state is of a version without collections. */
  load(reader: ByteReader | null): void {
    this.begin(reader?.raw(SALT_SIZE) ?? Buffer.alloc(SALT_SIZE))
    this.#next = reader?.u64() ?? 1
    this.commit()
  }
}
