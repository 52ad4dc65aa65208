/** The keys of one benchmark run. They are deleted by name, never by pattern, so no other key is affected. */
import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import type { Connection } from '../../client/connection.ts'
import { CliError, exitCodeOf, exitCodes } from '../../remote/cli-error.ts'
import { connectCandidate, type ServerCandidate, type TargetOptions } from '../../remote/target.ts'
import { ProgressBar } from '../progress.ts'
import { shellQuote } from '../shell-quote.ts'

const BATCH_KEYS = 1_000
const BATCH_BYTES = 1024 * 1024
/** The cleanup keeps retrying through an outage of this length. */
const OUTAGE_MS = 20_000
const RETRY_MS = 200

const keysText = (count: number): string => `${Math.round(count)} keys`

export class BenchKeys {
  readonly prefix: string
  readonly #count: number
  /** No key with this number or a higher one has been written. */
  #used = 0

  constructor(basePrefix: string, count: number) {
    this.prefix = `${basePrefix}${randomBytes(8).toString('hex')}:`
    this.#count = count
  }

  any(): string {
    this.#used = this.#count
    return this.prefix + Math.floor(Math.random() * this.#count)
  }

  /** Throws before anything is written if the user may not delete or the cluster accepts no writes. */
  async requireRemovable(connection: Connection): Promise<void> {
    await connection.command('DEL', `${this.prefix}0`)
  }

  /** Writes each key once, because reading missing keys would understate the work. */
  async fill(connection: Connection, value: Buffer, signal: AbortSignal): Promise<void> {
    const bar = new ProgressBar('Writing', process.stderr, keysText)
    const step = Math.min(BATCH_KEYS, Math.ceil(BATCH_BYTES / (value.length + 1)))
    try {
      while (this.#used < this.#count && !signal.aborted) {
        const names = this.#names(this.#used, Math.min(this.#count, this.#used + step))
        this.#used += names.length
        await connection.command('MSET', ...names.flatMap((name) => [name, value]))
        bar.show(this.#used, this.#count)
      }
    } finally {
      bar.clear()
    }
  }

  /** Deletes the keys through any node that responds. Throws a CliError that says how to remove leftovers. */
  async remove(nodes: readonly ServerCandidate[], target: TargetOptions): Promise<void> {
    const bar = new ProgressBar('Removing', process.stderr, keysText)
    let endMs = performance.now() + OUTAGE_MS
    for (let done = 0, attempt = 0; done < this.#used; attempt++) {
      let connection: Connection | null = null
      try {
        connection = await connectCandidate(nodes[attempt % nodes.length] as ServerCandidate, target)
        for (; done < this.#used; done += BATCH_KEYS) {
          await connection.command('DEL', ...this.#names(done, Math.min(this.#used, done + BATCH_KEYS)))
          endMs = performance.now() + OUTAGE_MS
          bar.show(done, this.#used)
        }
      } catch (error) {
        if (performance.now() > endMs || exitCodeOf(error) === exitCodes.forbidden)
          throw this.#leftOver(error as Error)
        await pause(RETRY_MS)
      } finally {
        connection?.close()
        bar.clear()
      }
    }
  }

  #names(from: number, to: number): string[] {
    return Array.from({ length: to - from }, (_, at) => this.prefix + (from + at))
  }

  #leftOver(error: Error): CliError {
    const remedy = `kvorum scan ${shellQuote(this.prefix)} | xargs -r kvorum del`
    return new CliError(exitCodeOf(error), `Could not delete all benchmark keys: ${error.message}`, remedy)
  }
}
