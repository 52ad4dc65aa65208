/**
 * Collection id allocator and hash salt, both replicated state. An id is never reused (C1), and a command that runs
 * again gets the same ids (R2).
 */
import type { ByteReader } from '../../../lib/byte-reader.ts'
import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { HalfSipHash } from '../../../lib/half-sip-hash.ts'

const SALT_SIZE = 8

/** C3: the size thresholds of collections, in bytes. Tests use smaller ones (C19); readers accept any valid shape. */
export interface CollectionShape {
  /** Entries stay in the record up to this size. */
  readonly smallBytes: number
  /** The load per bucket above which a bucket is added, and below which the last one is removed. */
  readonly splitBytes: number
  readonly joinBytes: number
  /** The most that one entry contributes to the load. */
  readonly entryBytes: number
  /** The size of an ordered collection's ends, and the split, fill and merge sizes of its nodes (counted-btree.ts). */
  readonly endBytes: number
  readonly nodeBytes: number
  readonly fullBytes: number
  readonly smallNodeBytes: number
  /** Fewer entries than this are deleted from their leaves. For more, the rest may be rebuilt instead. */
  readonly rebuildFrom: number
  /** A rebuild never rewrites more bytes of long values than this. */
  readonly rebuildBytes: number
  /** Longer list elements and stream entries are stored in their own rows. */
  readonly elementBytes: number
  readonly streamEntryBytes: number
  /** The most pending entries of a deleted consumer that one command removes. */
  readonly purgedEntries: number
  /** The most buckets or entries that a read visits at once, if its caller allows slicing. */
  readonly sliceRows: number
}

const SHAPE: CollectionShape = {
  smallBytes: 4_096,
  splitBytes: 384,
  joinBytes: 128,
  entryBytes: 256,
  endBytes: 384,
  nodeBytes: 512,
  fullBytes: 384,
  smallNodeBytes: 128,
  rebuildFrom: 1_000,
  rebuildBytes: 256 * 1024,
  elementBytes: 96,
  streamEntryBytes: 256,
  purgedEntries: 1_000,
  sliceRows: 16_384,
}

/** A stream changes almost only at its ends, where larger nodes mean fewer changes of the tree. */
const STREAM_NODES = { endBytes: 1_536, nodeBytes: 2_048, fullBytes: 1_536, smallNodeBytes: 512 }

export class CollectionIds {
  readonly shape: CollectionShape
  /** The shape of streams from cluster version 15 on. */
  readonly streamShape: CollectionShape
  #next = 1
  #committedNext = 1
  #salt: Buffer = Buffer.alloc(SALT_SIZE)
  /** Hashes names with the salt, so that an attacker cannot choose names that share a bucket. */
  hash = new HalfSipHash(this.#salt)

  constructor(shape: Partial<CollectionShape> = {}) {
    this.shape = { ...SHAPE, ...shape }
    this.streamShape = { ...SHAPE, ...STREAM_NODES, ...shape }
  }

  get salt(): Buffer {
    return this.#salt
  }

  /** Allocates the id for a collection that gets its first row. */
  take(): number {
    return this.#next++
  }

  /** Called once, when the cluster reaches the version that introduced collections. */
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

  /** `reader` is null if the saved state predates collections. */
  load(reader: ByteReader | null): void {
    this.begin(reader?.raw(SALT_SIZE) ?? Buffer.alloc(SALT_SIZE))
    this.#next = reader?.u64() ?? 1
    this.commit()
  }
}
