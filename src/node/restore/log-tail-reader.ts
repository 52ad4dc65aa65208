/** Log tail reader (M21): the entries that bring one group of a sharded backup to the restore point. */
import { crc32 } from '../../lib/crc32.ts'
import { decodeEntry, ENTRY_HEADER_SIZE, type Entry, entryFrameSize } from '../../protocol/entry.ts'
import type { ArchivedEntries } from '../../storage/backup/archive-reader.ts'
import { READ_BYTES } from '../../storage/backup/read-backup.ts'
import type { LogTail } from '../../storage/backup/sharded-manifest.ts'
import type { Callback } from '../../storage/disk.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { fileOf, type StateSource } from './copy-state.ts'

export class LogTailReader implements ArchivedEntries {
  readonly #source: StateSource
  readonly #tail: LogTail
  #nextIndex: number
  /** The bytes read so far, their checksum, and those of them that are not a whole entry yet. */
  #offset = 0
  #crc = 0
  #rest: Buffer = Buffer.alloc(0)

  constructor(source: StateSource, tail: LogTail, firstIndex: number) {
    this.#source = source
    this.#tail = tail
    this.#nextIndex = firstIndex
  }

  /** Gives no entries at the end, and only if the whole tail was intact. */
  next(done: Callback<readonly Entry[]>): void {
    const { name, size, crc, lastIndex } = this.#tail
    if (this.#offset === size) {
      const isWhole = this.#crc === crc && this.#nextIndex === lastIndex + 1
      return done(isWhole ? null : this.#corrupt('the file does not match its checksum'), [])
    }
    this.#source.read(name, this.#offset, Math.min(READ_BYTES, size - this.#offset), (error, bytes) => {
      if (error !== null || bytes.length === 0)
        return done(error ?? this.#corrupt('the file is truncated'), [])
      this.#offset += bytes.length
      this.#crc = crc32(bytes, this.#crc)
      this.#rest = Buffer.concat([this.#rest, bytes])
      const entries: Entry[] = []
      while (this.#rest.length >= ENTRY_HEADER_SIZE && entryFrameSize(this.#rest, 0) <= this.#rest.length) {
        const entry = decodeEntry(this.#rest, 0)
        if (entry?.index !== this.#nextIndex)
          return done(this.#corrupt(`entry ${this.#nextIndex} is damaged`), [])
        entries.push(entry)
        this.#nextIndex++
        this.#rest = this.#rest.subarray(entry.frame.length)
      }
      if (entries.length === 0) this.next(done)
      else done(null, entries)
    })
  }

  #corrupt(what: string): Error {
    return new CorruptError(fileOf(this.#source, this.#tail.name), this.#offset - this.#rest.length, what)
  }
}
