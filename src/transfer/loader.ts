/**
 * The import loader: sends records to the cluster in input order, with one request in flight while the next records are
 * read. Wherever it stops, everything before one position is processed and nothing after it is written.
 */
import { CliError, exitCodes } from '../remote/cli-error.ts'
import { BadInput, type InputRecord, type RecordBatches } from './bad-input.ts'
import { UnknownOutcome } from './retry-policy.ts'
import { interruptedError, unlessStopped } from './task.ts'

export interface RecordRejection {
  readonly message: string
  readonly remedy?: string
  /** The SQLSTATE. */
  readonly state?: string
}

/** `done` records were processed, then one may have been rejected: the `'next'`, or `'any'` if unknown. */
export type SendResult =
  | { readonly done: number; readonly refusal: null }
  | { readonly done: number; readonly refusal: RecordRejection; readonly of: 'next' | 'any' }

/** The destination for records of one kind. */
export interface ImportSink<T> {
  /** The maximum number of records in one request. */
  readonly recordsMax: number
  /** How many of the leading records fit in one request; at least one. */
  fitting(records: readonly T[]): number
  send(records: readonly T[]): Promise<SendResult>
  /** The position of a partly written item, which counts as not written. */
  readonly unfinishedAt?: number | null
  /** Writes what it has held back, after the last record. */
  finish?(): Promise<void>
  /** Follows a load, also one that has failed. */
  close?(): Promise<void>
}

export interface LoaderOptions {
  readonly errorsMax: number
  /** Records before this position are skipped. */
  readonly resumeAt: number
  readonly onError: (error: BadInput) => void
  readonly onProgress: () => void
}

export class Loader {
  readonly #options: LoaderOptions
  errors = 0
  /** The first position that has not been processed; 0 at the start. */
  next: number
  /** The last position of a request with an unknown outcome. That request began at `next`. */
  unknownTo: number | null = null

  constructor(options: LoaderOptions) {
    this.#options = options
    this.next = options.resumeAt
  }

  /** Throws if it stops before the end of the input. `bypass` may store some records itself, and yields the others. */
  async load<T extends InputRecord>(
    records: RecordBatches<T>,
    sink: ImportSink<T>,
    stop: AbortSignal,
    bypass = (all: RecordBatches<T>): RecordBatches<T> => all,
  ): Promise<void> {
    try {
      for await (const batch of bypass(readingAhead(records, stop))) {
        await this.#batch(batch, sink, stop)
        this.#options.onProgress()
      }
      await sink.finish?.()
    } catch (error) {
      this.next = sink.unfinishedAt ?? this.next
      throw error
    } finally {
      await sink.close?.()
    }
  }

  /** Reports an error. It is public for readers that cannot continue. */
  reportError(error: BadInput): void {
    this.errors++
    this.#options.onError(error)
  }

  async #batch<T extends InputRecord>(
    batch: readonly (T | BadInput)[],
    sink: ImportSink<T>,
    stop: AbortSignal,
  ): Promise<void> {
    let good: T[] = []
    for (const record of batch) {
      if (record.position < this.#options.resumeAt) continue
      if (record instanceof BadInput) {
        await this.#write(good, sink, stop)
        good = []
        this.skip(record)
      } else good.push(record)
    }
    await this.#write(good, sink, stop)
  }

  /** A request that is rejected as a whole is bisected until the offending record is found. */
  async #write<T extends InputRecord>(
    records: readonly T[],
    sink: ImportSink<T>,
    stop: AbortSignal,
  ): Promise<void> {
    let limit = sink.recordsMax
    for (let at = 0; at < records.length;) {
      this.next = (records[at] as T).position
      if (stop.aborted) throw interruptedError()
      const offered = records.slice(at, at + limit)
      const part = offered.slice(0, sink.fitting(offered))
      const sent = await this.#send(part, sink)
      at += sent.done
      if (sent.done > 0) this.next = (records[at - 1] as T).position + 1
      if (sent.refusal === null) limit = Math.min(sink.recordsMax, 2 * limit)
      else if (sent.of === 'any' && part.length > 1) limit = part.length >> 1
      else this.skip(new BadInput(sent.refusal.message, sent.refusal.remedy, (records[at++] as T).position))
    }
  }

  async #send<T extends InputRecord>(part: readonly T[], sink: ImportSink<T>): Promise<SendResult> {
    try {
      return await sink.send(part)
    } catch (error) {
      if (error instanceof UnknownOutcome) this.unknownTo ??= (part.at(-1) as T).position
      throw error
    }
  }

  /** Reports a bad record, and throws if there are too many. */
  skip(error: BadInput): void {
    const { errorsMax } = this.#options
    this.reportError(error)
    this.next = error.position
    if (this.errors > errorsMax) {
      const what = errorsMax === 0 ? 'Stopped at the first error' : `Stopped after ${this.errors} errors`
      throw new CliError(
        exitCodes.failed,
        what,
        'use --dry-run to list all errors, or --max-errors N to skip up to N invalid records',
      )
    }
    this.next++
  }
}

async function* readingAhead<T>(records: RecordBatches<T>, stop: AbortSignal): RecordBatches<T> {
  const batches = records[Symbol.asyncIterator]()
  for (let pending = batches.next(); ;) {
    const { done, value } = await unlessStopped(pending, stop)
    if (done === true) return
    pending = batches.next()
    // A failure is handled later, when the batch is awaited.
    pending.catch(() => {})
    yield value
  }
}
