/** The import input: the bytes of a file or standard input, decompressed if gzipped, and the read position. */
import { type FileHandle, open } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { readFailure } from '../../lib/text-file.ts'
import { usageError } from '../../remote/cli-error.ts'
import { BadInput } from '../bad-input.ts'

/** The read size, and so roughly the amount that is written while the next chunk is read. */
const CHUNK_BYTES = 512 * 1024
/** Enough to identify the file type. */
const HEAD_BYTES = 6
const GZIP = '1f8b'
const UNSUPPORTED_CONTAINERS: readonly (readonly [RegExp, string, string])[] = [
  [/^504b0304/, 'a ZIP archive or a spreadsheet', 'extract it, or save the sheet as CSV'],
  [/^d0cf11e0/, 'a spreadsheet', 'save the sheet as CSV'],
  [/^28b52ffd/, 'compressed with zstd', 'zstd -dc FILE | kvorum import - --format FORMAT'],
  [/^fd377a585a00/, 'compressed with xz', 'xz -dc FILE | kvorum import - --format FORMAT'],
]

export class ImportInput {
  readonly name: string
  /** The stored size in bytes, or 0 for a stream, which can only be read once. A reader that keeps a copy sets it. */
  size: number
  position = 0
  /** Set once the content turns out to be a JSON array, whose records are counted as rows instead of lines. */
  isArray = false
  /** Null for standard input, and for the output of a program. */
  readonly file: FileHandle | null
  readonly #output: AsyncIterable<Buffer> | null
  #isRead = false

  static async open(path: string): Promise<ImportInput> {
    if (path === '-') return new ImportInput('stdin', 0, null)
    try {
      const file = await open(path)
      const stats = await file.stat()
      if (!stats.isDirectory()) return new ImportInput(path, stats.isFile() ? stats.size : 0, file)
      await file.close()
      throw new Error('it is a directory')
    } catch (error) {
      throw usageError(`Cannot read ${path}: ${readFailure(error)}`)
    }
  }

  static of(name: string, output: AsyncIterable<Buffer>): ImportInput {
    return new ImportInput(name, 0, null, output)
  }

  private constructor(
    name: string,
    size: number,
    file: FileHandle | null,
    output: AsyncIterable<Buffer> | null = null,
  ) {
    this.#output = output
    this.name = name
    this.size = size
    this.file = file
  }

  /** Reads from the start. The first chunk is long enough to identify the content. */
  async *chunks(): AsyncGenerator<Buffer> {
    const stored = this.#stored()
    let head = Buffer.alloc(0)
    while (head.length < HEAD_BYTES) {
      const { done, value } = await stored.next()
      if (done === true) break
      head = Buffer.concat([head, value])
    }
    const magic = head.toString('hex', 0, HEAD_BYTES)
    const [, what, remedy] = UNSUPPORTED_CONTAINERS.find(([pattern]) => pattern.test(magic)) ?? []
    if (what !== undefined) throw new BadInput(`the file is ${what}`, remedy)
    const all = prepend(head, stored)
    yield* magic.startsWith(GZIP) ? gunzipped(all) : all
  }

  async close(): Promise<void> {
    if (this.file === null && this.#output === null && this.#isRead) process.stdin.destroy()
    const closed = this.file?.close().catch(() => {})
    // Closing a named pipe blocks until its writer sends more.
    if (this.size > 0) await closed
  }

  async *#stored(): AsyncGenerator<Buffer> {
    let position = 0
    this.position = 0
    this.#isRead = true
    for await (const chunk of this.file === null
      ? (this.#output ?? process.stdin)
      : this.#pieces(this.file)) {
      position += chunk.length
      this.position = position
      yield chunk
    }
  }

  async *#pieces(file: FileHandle): AsyncGenerator<Buffer> {
    for (let position = 0; ;) {
      const at = this.size === 0 ? null : position
      const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES, at)
      if (bytesRead === 0) return
      position += bytesRead
      yield buffer.subarray(0, bytesRead)
    }
  }
}

/** Yields `first`, then `rest`: puts back an item that was read ahead. */
export async function* prepend<T>(first: T, rest: AsyncIterable<T>): AsyncGenerator<T> {
  yield first
  yield* rest
}

async function* gunzipped(compressed: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES })
  Readable.from(compressed, { highWaterMark: 1 })
    .on('error', (error) => gunzip.destroy(error))
    .pipe(gunzip)
  try {
    yield* gunzip
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    if (!code.startsWith('Z_')) throw error
    throw new BadInput(`the gzip file is corrupt or truncated (${message})`, 'copy the file again')
  }
}
