/**
 * Recent key deletions. They let EXEC detect that a key which was absent at WATCH has been created and deleted since
 * (R14), which comparing modRevisions cannot. This is bounded replicated state: whatever it has forgotten counts as
 * changed. That costs the client a retry, but never a lost update.
 */

import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { fnv1a } from '../../lib/fnv.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'

/** How many deletions are remembered, in addition to the last flush or swap of each database. */
const CAPACITY = 4_096

export class RecentDeletions {
  /** Oldest first: hash of the physical key, modRevision of the record that was deleted. */
  #ring: { readonly hash: number; readonly modRevision: number }[] = []
  /** The highest modRevision in the ring for each hash. A hash collision only causes a false conflict. */
  readonly #newest = new Map<number, number>()
  /** A key that was seen absent before this revision can no longer be validated. */
  #knownFrom = 0
  /** The same per logical database: the revision of its last flush or swap. */
  readonly #remappedAt: number[] = new Array(DATABASE_COUNT).fill(0)

  /** A record last changed at `modRevision` was deleted. */
  note(physicalKey: ByteString, modRevision: number): void {
    const hash = fnv1a(physicalKey)
    this.#ring.push({ hash, modRevision })
    this.#newest.set(hash, Math.max(modRevision, this.#newest.get(hash) ?? 0))
    if (this.#ring.length >= 2 * CAPACITY) this.#forgetOldest()
  }

  /** `database` was flushed or swapped at this revision, so its earlier contents are unknown. */
  noteDatabase(database: number, revision: number): void {
    this.#remappedAt[database] = revision
  }

  /** True if the key of `database`, absent both at `revision` and now, existed in between or may have. */
  cameAndWent(database: number, physicalKey: ByteString, revision: number): boolean {
    if (revision < this.#knownFrom || revision < (this.#remappedAt[database] as number)) return true
    return (this.#newest.get(fnv1a(physicalKey)) ?? 0) > revision
  }

  save(writer: ByteWriter): void {
    writer.u64(this.#knownFrom)
    writer.u32(this.#ring.length)
    for (const { hash, modRevision } of this.#ring) {
      writer.u32(hash)
      writer.u64(modRevision)
    }
    for (const revision of this.#remappedAt) writer.u64(revision)
  }

  /** `version` is that of the saved state. Before version 3 there was one revision for all databases. */
  load(reader: ByteReader, version: number): void {
    this.#knownFrom = reader.u64()
    this.#ring = []
    for (let left = reader.u32(); left > 0; left--) {
      this.#ring.push({ hash: reader.u32(), modRevision: reader.u64() })
    }
    for (let database = 0; database < DATABASE_COUNT; database++) {
      this.#remappedAt[database] = version < 3 ? this.#knownFrom : reader.u64()
    }
    this.#index()
  }

  #forgetOldest(): void {
    for (const { modRevision } of this.#ring.splice(0, CAPACITY)) {
      this.#knownFrom = Math.max(this.#knownFrom, modRevision)
    }
    this.#index()
  }

  #index(): void {
    this.#newest.clear()
    for (const { hash, modRevision } of this.#ring) {
      this.#newest.set(hash, Math.max(modRevision, this.#newest.get(hash) ?? 0))
    }
  }
}
