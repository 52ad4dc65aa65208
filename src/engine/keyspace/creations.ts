/**
 * Recent key creations. They let EXEC prove that a key which was absent at WATCH has not been created since, whatever
 * was deleted or flushed meanwhile. This is bounded replicated state: keys share buckets by hash. A bucket identifies
 * only its newest key, and keeps just the latest revision of the others. So a key may look created when two others in
 * its bucket were. That costs the client a retry, but never a lost update.
 */
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { RECORD_PREFIX_SIZE } from './keys.ts'

const BUCKETS = 4_096

export class RecentCreations {
  /** Per bucket: the hash of the key that was created last. */
  readonly #hash = new Uint32Array(BUCKETS)
  /** Per bucket: the revision at which that key was created. */
  readonly #newest = new Float64Array(BUCKETS)
  /** Per bucket: the highest creation revision of the earlier keys. */
  readonly #others = new Float64Array(BUCKETS)
  /** Per logical database: the revision of its last swap, which brings in keys that were created long before. */
  readonly #swappedAt = new Float64Array(DATABASE_COUNT)
  /** What happened up to this revision is not known. */
  #knownFrom = Number.POSITIVE_INFINITY

  /** Starts tracking at this revision. */
  begin(revision: number): void {
    this.#hash.fill(0)
    this.#newest.fill(0)
    this.#others.fill(0)
    this.#swappedAt.fill(0)
    this.#knownFrom = revision
  }

  /** Stops tracking, for a cluster version that does not track creations yet. */
  forget(): void {
    this.#knownFrom = Number.POSITIVE_INFINITY
  }

  /** Records that a key with this creationHash(), absent or expired before, was created at `revision`. */
  note(hash: number, revision: number): void {
    const bucket = hash & (BUCKETS - 1)
    if (this.#hash[bucket] !== hash) {
      this.#others[bucket] = this.#newest[bucket] as number
      this.#hash[bucket] = hash
    }
    this.#newest[bucket] = revision
  }

  noteSwap(database: number, revision: number): void {
    this.#swappedAt[database] = revision
  }

  /** True if the key of `database`, absent at `revision`, has certainly not been created since. */
  neverSince(database: number, physicalKey: ByteString, revision: number): boolean {
    if (revision < this.#knownFrom || revision < (this.#swappedAt[database] as number)) return false
    const hash = creationHash(database, physicalKey)
    const bucket = hash & (BUCKETS - 1)
    const latest = this.#hash[bucket] === hash ? this.#newest : this.#others
    return (latest[bucket] as number) <= revision
  }

  save(writer: ByteWriter): void {
    writer.u64(this.#knownFrom)
    for (const revision of this.#swappedAt) writer.u64(revision)
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      writer.u32(this.#hash[bucket] as number)
      writer.u64(this.#newest[bucket] as number)
      writer.u64(this.#others[bucket] as number)
    }
  }

  load(reader: ByteReader): void {
    this.#knownFrom = reader.u64()
    for (let database = 0; database < DATABASE_COUNT; database++) this.#swappedAt[database] = reader.u64()
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      this.#hash[bucket] = reader.u32()
      this.#newest[bucket] = reader.u64()
      this.#others[bucket] = reader.u64()
    }
  }
}

/** 32-bit FNV-1a of the logical database and user key. The physical key would change with a flush. */
export function creationHash(database: number, physicalKey: ByteString): number {
  let hash = Math.imul(0x811c9dc5 ^ database, 0x01000193)
  for (let i = RECORD_PREFIX_SIZE; i < physicalKey.length; i++) {
    hash = Math.imul(hash ^ physicalKey.charCodeAt(i), 0x01000193)
  }
  return (hash ^ (hash >>> 16)) >>> 0
}
