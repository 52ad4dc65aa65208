/**
 * ZipFile: a ZIP archive that is written to disk entry by entry, with bounded memory. Entries are not compressed,
 * because Parquet and most uploaded files already are. Calls must not overlap.
 */
import { Zip, ZipPassThrough } from 'fflate'
import type { UserArchive } from '../../engine/tables/maintenance/definitions.ts'
import { must } from '../../lib/assert.ts'
import { crc32 } from '../../lib/crc32.ts'
import { limits } from '../../protocol/limits.ts'
import type { Callback, DiskFile } from '../../storage/disk.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'

/** Checksums are computed on the main thread, so the archive grows in slices of this size. */
const SLICE_BYTES = 256 * 1024
/** Entries are Unix files that only their owner can read. unzip garbles the UTF-8 names of entries from MS-DOS. */
const ATTRIBUTES = { os: 3, attrs: 0o100600 * 2 ** 16 }

export interface ZipFileOptions {
  readonly file: DiskFile
  /** The modification time of all entries. */
  readonly timeMs: number
  /** Is asked before the archive grows by `bytes` to `total` bytes. An error stops it. */
  readonly mayGrow: (bytes: number, total: number, done: Callback) => void
}

export class ZipFile {
  readonly #options: ZipFileOptions
  readonly #zip: Zip
  #entry: ZipPassThrough | null = null
  #entries = 0
  /** Output that is not on disk yet. */
  #pending: Buffer[] = []
  #pendingBytes = 0
  #failure: Error | null = null
  #bytes = 0
  #checksum = 0

  constructor(options: ZipFileOptions) {
    this.#options = options
    this.#zip = new Zip((error, data) => {
      if (error !== null) this.#failure ??= error
      else {
        this.#pending.push(Buffer.from(data))
        this.#pendingBytes += data.length
      }
    })
  }

  /** Ends the current entry and begins another. `name` must be safe to unpack. */
  begin(name: string): void {
    this.#endEntry()
    if (++this.#entries > limits.userExportEntries)
      this.#failure ??= new Error(
        `the export has more than ${limits.userExportEntries} files (limit userExportEntries)`,
      )
    this.#entry = Object.assign(new ZipPassThrough(name), ATTRIBUTES, { mtime: this.#options.timeMs })
    this.#zip.add(this.#entry)
  }

  append(bytes: Buffer, done: Callback): void {
    const entry = must(this.#entry, 'ZIP entry')
    const starts = Array.from(
      { length: Math.ceil(bytes.length / SLICE_BYTES) || 1 },
      (_, i) => i * SLICE_BYTES,
    )
    const appendSlice = (start: number, next: Callback): void => {
      entry.push(bytes.subarray(start, start + SLICE_BYTES))
      if (this.#pendingBytes < SLICE_BYTES) next(this.#failure)
      else this.#drain(next)
    }
    eachInSeries(starts, appendSlice, done)
  }

  /** Writes the central directory and syncs the file. */
  finish(done: Callback<UserArchive>): void {
    this.#endEntry()
    this.#zip.end()
    steps([(next) => this.#drain(next), (next) => this.#options.file.sync(next)], (error) =>
      done(error, { bytes: this.#bytes, checksum: this.#checksum }),
    )
  }

  #endEntry(): void {
    this.#entry?.push(new Uint8Array(0), true)
    this.#entry = null
  }

  #drain(done: Callback): void {
    if (this.#failure !== null) return done(this.#failure)
    const { file, mayGrow } = this.#options
    const bytes = Buffer.concat(this.#pending)
    const offset = this.#bytes
    this.#pending = []
    this.#pendingBytes = 0
    this.#bytes += bytes.length
    this.#checksum = crc32(bytes, this.#checksum)
    steps(
      [(next) => mayGrow(bytes.length, this.#bytes, next), (next) => file.write(offset, [bytes], next)],
      done,
    )
  }
}
