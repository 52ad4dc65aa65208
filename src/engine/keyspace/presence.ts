/**
 * Presence tracking for WATCH: whether a key that is absent both at WATCH and at EXEC may have existed in between. It
 * combines two bounded histories in the replicated state. If neither can rule it out, the answer is yes, which costs
 * the client a retry but never a lost update.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { creationHash, RecentCreations } from './creations.ts'
import { RecentDeletions } from './deletions.ts'

export class Presence {
  readonly deletions = new RecentDeletions()
  readonly creations = new RecentCreations()
  /** A bit mask of the logical databases that the executing command flushed or swapped. */
  #remapped = 0
  /** A bit mask of those that it swapped. */
  #swapped = 0
  /** The records that it deleted: physical key and modRevision. */
  readonly #removed: { readonly key: ByteString; readonly modRevision: number }[] = []
  /** The keys that it created, by creationHash(). */
  readonly #created: number[] = []

  /** A record that was last changed at `modRevision` was deleted. */
  removed(key: ByteString, modRevision: number): void {
    this.#removed.push({ key, modRevision })
  }

  /** The key was absent or expired, and has a record now. */
  created(key: ByteString, database: number): void {
    this.#created.push(creationHash(database, key))
  }

  flush(database: number): void {
    this.#remapped |= 1 << database
  }

  swap(a: number, b: number): void {
    this.#remapped |= (1 << a) | (1 << b)
    this.#swapped |= (1 << a) | (1 << b)
  }

  /** The command takes effect with `revision`. */
  commit(revision: number): void {
    // Setting an array's length is costly even if the length does not change.
    if (this.#created.length > 0) {
      for (const hash of this.#created) this.creations.note(hash, revision)
      this.#created.length = 0
    }
    if (this.#removed.length > 0) {
      for (const { key, modRevision } of this.#removed) this.deletions.note(key, modRevision)
      this.#removed.length = 0
    }
    if (this.#remapped === 0) return
    for (let database = 0; database < DATABASE_COUNT; database++) {
      if ((this.#remapped & (1 << database)) !== 0) this.deletions.noteDatabase(database, revision)
      if ((this.#swapped & (1 << database)) !== 0) this.creations.noteSwap(database, revision)
    }
    this.#remapped = 0
    this.#swapped = 0
  }

  rollBack(): void {
    this.#created.length = 0
    this.#removed.length = 0
    this.#remapped = 0
    this.#swapped = 0
  }

  /** False if the key of `database`, absent both at `revision` and now, was certainly absent all the time. */
  mayHaveComeAndGone(database: number, physicalKey: ByteString, revision: number): boolean {
    if (!this.deletions.cameAndWent(database, physicalKey, revision)) return false
    return !this.creations.neverSince(database, physicalKey, revision)
  }
}
