/** The ObjectStore of the Parquet export, on S3. Each object is one request, because files are at most a few MiB. */
import { errorCode } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import { DestinationError } from '../../storage/backup/destination-error.ts'
import type { Callback } from '../../storage/disk.ts'
import type { ObjectStore, TaggedObject } from '../../storage/object-store.ts'
import { toCallback } from '../seams/to-callback.ts'
import { type RequestTimeouts, S3Client } from './s3-client.ts'
import { locationOf, type S3Settings, s3Settings } from './s3-settings.ts'

/** The time for a small request, including its retries. */
const TIMEOUT_MS = 10_000
/** An upload gets more time, as long as it is not slower than this. */
const SLOWEST_BYTES_PER_MS = 128

/** The store that --storage-s3 names; null for ''. Throws if the environment lacks a setting. */
export function exportStore(url: string, random: Random): ObjectStore | null {
  return url === '' ? null : new S3ObjectStore(s3Settings(url, process.env, 'Parquet exports'), random)
}

export class S3ObjectStore implements ObjectStore {
  readonly location: string
  readonly #client: S3Client
  readonly #prefix: string
  readonly #timeoutMs: number

  constructor(settings: S3Settings, random: Random, timeoutMs = TIMEOUT_MS) {
    this.location = locationOf(settings)
    this.#client = new S3Client(settings, random)
    this.#prefix = settings.prefix
    this.#timeoutMs = timeoutMs
  }

  list(folder: string, done: Callback<string[]>): void {
    const prefix = this.#prefix + (folder === '' ? '' : `${folder}/`)
    const names = this.#client
      .list({ prefix, delimiter: '/' }, this.#timeouts())
      .then((entries) => entries.map(({ key }) => key.slice(prefix.length).replace(/\/$/, '')))
    toCallback(names, done)
  }

  get(name: string, done: Callback<TaggedObject | null>): void {
    const found = this.#client
      .call({ method: 'GET', key: this.#prefix + name, timeouts: this.#timeouts() })
      .then(
        ({ body, headers }) => ({ bytes: body, tag: headers.get('etag') ?? '' }),
        (error: Error) => (errorCode(error) === 'ENOENT' ? null : Promise.reject(error)),
      )
    toCallback(found, done)
  }

  put(name: string, bytes: Buffer, done: Callback): void {
    toCallback(this.#put(name, bytes, {}), done)
  }

  swap(name: string, tag: string | null, bytes: Buffer, done: Callback): void {
    const condition = tag === null ? { 'if-none-match': '*' } : { 'if-match': tag }
    const swapped = this.#put(name, bytes, condition).catch((error: Error) => {
      // The object that was to be replaced is gone.
      throw errorCode(error) === 'ENOENT' ? new DestinationError('CONFLICT', error.message) : error
    })
    toCallback(swapped, done)
  }

  remove(name: string, done: Callback): void {
    toCallback(this.#client.deleteIfPresent({ key: this.#prefix + name, timeouts: this.#timeouts() }), done)
  }

  async #put(name: string, body: Buffer, headers: Readonly<Record<string, string>>): Promise<void> {
    const timeouts = this.#timeouts(body.length)
    await this.#client.call({ method: 'PUT', key: this.#prefix + name, headers, body, timeouts })
  }

  #timeouts(bytes = 0): RequestTimeouts {
    const allMs = Math.ceil(this.#timeoutMs + bytes / SLOWEST_BYTES_PER_MS)
    return { tryMs: allMs, allMs }
  }
}
