/** CopyInput: collects the rows of a COPY FROM, within the limits of one write (Q8) and of query memory (Q11). */

import type { CopyReceiver } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { type CopyColumn, CopyDecoder } from '../../sql/copy/copy-decoder.ts'
import type { CopyFormat } from '../../sql/copy/copy-format.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TypedValue } from '../../sql/expression/inputs.ts'
import type { Value } from '../../sql/types/value.ts'
import { sizeOfValue } from '../../sql/types/value-codec.ts'
import type { PausedQuery } from '../reads/paused-queries.ts'
import type { Routine, RoutineRun } from './routine-run.ts'

/** The memory of a value and of its place in the INSERT, apart from its contents. */
const CELL_BYTES = 128
/** The text of a value can be longer than the value: that of bytea is twice as long. */
const INPUT_BYTES = 2 * limits.sqlChangedBytes

export class CopyInput implements CopyReceiver, PausedQuery {
  readonly hasSnapshot = false
  readonly isFull = false
  /** The values of all rows, and the line on which each row ends. */
  readonly values: TypedValue[] = []
  readonly lines: number[] = []
  readonly #run: RoutineRun
  readonly #format: CopyFormat
  readonly #columns: readonly CopyColumn[]
  readonly #decoder: CopyDecoder
  #inputBytes = 0
  #rowBytes = 0
  #failure: unknown = null
  /** When its pauses would have begun if they were one. */
  #pausedSinceMs = 0

  /** Throws SqlFailure. */
  constructor(run: RoutineRun, format: CopyFormat, columns: readonly CopyColumn[]) {
    this.#run = run
    this.#format = format
    this.#columns = columns
    this.#decoder = new CopyDecoder(format, columns, run.state.session.timeZone)
  }

  get rows(): number {
    return this.lines.length
  }

  get heldBytes(): number {
    return this.#run.memory.bytes
  }

  /** An error ends the statement at once, and the frontend discards the rest of the input. */
  *receive(table: string, oid: number): Routine {
    const run = this.#run
    const { clock } = run.state.host
    const { paused } = run.state.runners.reads
    let waitedMs = 0
    must(run.state.output?.copy, 'channel for COPY').receive(this.#format, oid, this.#columns.length, this)
    try {
      for (;;) {
        if (this.#failure !== null) throw this.#failure
        const row = this.#decoder.next()
        if (row === 'done') return
        if (row !== 'more') {
          this.#add(row)
          yield* run.pause()
          continue
        }
        // A client that stops sending must not keep memory that other queries need.
        this.#pausedSinceMs = clock.monotonicMs() - waitedMs
        paused.add(this)
        yield* run.pause('wait')
        paused.delete(this)
        waitedMs = this.pausedMs(clock.monotonicMs())
      }
    } catch (thrown) {
      throw run.errorOf(thrown, `COPY ${table}, ${this.#decoder.context}`)
    } finally {
      paused.delete(this)
    }
  }

  data(bytes: Buffer): void {
    if (this.#failure !== null) return
    try {
      this.#inputBytes += bytes.length
      checkLimit(this.#inputBytes, INPUT_BYTES, 'bytes', 'twice sqlChangedBytes')
      this.#run.state.runners.reads.paused.delete(this)
      this.#decoder.push(bytes)
      this.#account()
    } catch (thrown) {
      this.#failure = thrown
    }
    this.#run.wake()
  }

  end(failure: SqlFailure | null): void {
    this.#failure ??= failure
    this.#decoder.end()
    this.#run.wake()
  }

  pausedMs(nowMs: number): number {
    return nowMs - this.#pausedSinceMs
  }

  evict(): void {
    const run = this.#run
    this.#failure = new SqlFailure('QUERIES_TOO_LARGE', [`${limits.queriesBytes}`])
    run.memory.release()
    run.state.host.clock.defer(() => run.wake())
  }

  #add(row: readonly Value[]): void {
    this.lines.push(this.#decoder.line)
    for (const [at, { type }] of this.#columns.entries()) {
      const value = row[at] ?? null
      this.values.push({ type, value })
      this.#rowBytes += sizeOfValue(value)
    }
    checkLimit(this.lines.length, limits.sqlChangedRows, 'rows', 'sqlChangedRows')
    checkLimit(this.values.length, limits.sqlTokens, 'values', 'sqlTokens')
    checkLimit(this.#rowBytes, limits.sqlChangedBytes, 'bytes', 'sqlChangedBytes')
    this.#account()
  }

  #account(): void {
    const bytes = this.#decoder.heldBytes + this.#rowBytes + CELL_BYTES * this.values.length
    this.#run.memory.take(bytes - this.heldBytes, 'COPY')
  }
}

function checkLimit(count: number, limit: number, unit: string, name: string): void {
  if (count > limit) throw new SqlFailure('COPY_TOO_LARGE', [`${limit}`, unit, name])
}
