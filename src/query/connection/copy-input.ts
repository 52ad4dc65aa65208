/**
 * CopyInput: decodes the input of a COPY FROM into batches of rows. It works one batch ahead of its statement, and
 * then stops the client, so its memory (Q11) does not depend on the size of the input.
 */

import type { CopyChannel, CopyReceiver } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { LazyTimer } from '../../lib/lazy-timer.ts'
import { limits } from '../../protocol/limits.ts'
import { type CopyColumn, CopyDecoder } from '../../sql/copy/copy-decoder.ts'
import type { CopyFormat } from '../../sql/copy/copy-format.ts'
import type { ReadNames } from '../../sql/copy/copy-values.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { readObjectNames } from '../../sql/functions/postgres/catalog.ts'
import { namedVariant } from '../../sql/types/postgres/builtin-types.ts'
import type { Value } from '../../sql/types/value.ts'
import { GatewayContext } from '../gateway-context.ts'
import { type Routine, type RoutineError, type RoutineRun, VALUE_BYTES } from '../routines/routine-run.ts'
import type { PausedQuery } from '../runtime/paused-queries.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { SessionTextSettings } from '../session/text-settings.ts'

/** A batch ends with the row that reaches one of these sizes, because it is decoded and written without a pause. */
const [BATCH_ROWS, BATCH_VALUES, BATCH_BYTES] = [2_500, 40_000, 512 * 1024]
/** Likewise for the values of reg types, each of which takes a lookup in the catalogs. */
const BATCH_NAMES = 1_000
/** Less input than this waits for the rest of the client's messages that have arrived. */
const DECODED_FROM = 32 * 1024

export type CopySource = Pick<CopyChannel, 'receive' | 'resume'>

export interface CopyTarget {
  readonly name: string
  readonly oid: number
  readonly columns: readonly CopyColumn[]
}

export interface CopyBatch {
  readonly rows: Value[][]
  /** The line on which each row ends. */
  readonly lines: number[]
  inputBytes: number
  heldBytes: number
  names: number
}

function emptyBatch(): CopyBatch {
  return { rows: [], lines: [], inputBytes: 0, heldBytes: 0, names: 0 }
}

export class CopyInput implements CopyReceiver, PausedQuery {
  readonly hasSnapshot = false
  /** The batch is complete, or there will be no other. */
  isFull = false
  rows = 0
  readonly #run: RoutineRun
  /** Input arrives while triggers run, so it cannot count toward the memory that they release when they return. */
  readonly #memory: QueryMemory
  readonly #target: CopyTarget
  readonly #channel: CopySource
  readonly #decoder: CopyDecoder
  readonly #batchRows: number
  readonly #idleTimer: LazyTimer
  /** How long the client may send nothing; 0 if there is no limit now. */
  #idleMs = 0
  #batch = emptyBatch()
  #bufferBytes = 0
  #isScheduled = false
  #isDone = false
  #failure: RoutineError | null = null

  /** Asks the client for its data. Throws SqlFailure. */
  constructor(run: RoutineRun, channel: CopySource, format: CopyFormat, target: CopyTarget) {
    const { columns, oid } = target
    this.#run = run
    this.#memory = run.reads.memory.open(run.session.principal, limits.sqlOutputRowBytes)
    this.#target = target
    this.#decoder = new CopyDecoder(format, columns, new SessionTextSettings(run), this.#namesReader())
    this.#batchRows = Math.min(BATCH_ROWS, limits.sqlChangedRows, Math.ceil(BATCH_VALUES / columns.length))
    this.#idleTimer = new LazyTimer(run.host.clock)
    this.#channel = channel
    this.#channel.receive(format, oid, columns.length, this)
  }

  get heldBytes(): number {
    return this.#memory.bytes
  }

  /** Returns null after the last batch. After an error, the frontend discards the rest of the input. */
  *next(): Routine<CopyBatch | null> {
    const run = this.#run
    const { paused } = run.reads
    // A client that stops sending must not keep memory that other queries need.
    paused.add(this, run.session.principal)
    // Nor may it keep locks, which a large COPY has on its whole table (P18).
    const { session } = run
    const hasLocks = session.transaction !== null && (session.holder?.lockCount ?? 0) > 0
    this.#limitIdleTime(hasLocks && !this.isFull ? session.idleTimeoutMs(true) : 0)
    try {
      while (!this.isFull) yield* run.pause('waiting')
    } catch (thrown) {
      throw this.#errorOf(thrown)
    } finally {
      paused.delete(this)
      this.#limitIdleTime(0)
    }
    if (this.#failure !== null) throw this.#failure
    const batch = this.#batch
    this.#batch = emptyBatch()
    if (!this.#isDone) {
      this.isFull = false
      this.#schedule()
    }
    return batch.rows.length === 0 ? null : batch
  }

  /** The batch has been written. */
  release(batch: CopyBatch): void {
    batch.rows.length = 0
    if (this.#failure === null) this.#memory.take(-batch.heldBytes, 'COPY')
  }

  /** The statement has ended. */
  close(): void {
    this.#stop()
    this.#memory.release()
  }

  #stop(): void {
    this.isFull = true
    this.#isDone = true
  }

  data(bytes: Buffer): void {
    this.#limitIdleTime(this.#idleMs)
    this.#decoder.push(bytes)
    if (this.#decoder.unreadBytes >= DECODED_FROM) this.#decode()
    else this.#schedule()
  }

  end(failure: SqlFailure | null): void {
    if (failure === null) this.#decoder.end()
    this.#decode()
    if (failure === null) return
    this.#fail(failure)
    this.#run.ready()
  }

  evict(): void {
    const run = this.#run
    this.#fail(new SqlFailure('QUERIES_TOO_LARGE', [`${run.reads.memory.maxBytes}`]))
    this.#memory.release()
    run.host.clock.defer(() => run.ready())
  }

  #limitIdleTime(ms: number): void {
    this.#idleMs = ms
    if (ms === 0) this.#idleTimer.close()
    else this.#idleTimer.start(ms, this.#onIdle)
  }

  readonly #onIdle = (): void => {
    const reason = `no input for ${this.#idleMs} ms while holding locks (idle_in_transaction_session_timeout)`
    this.end(new SqlFailure('COPY_FAILED', [reason]))
  }

  /** Input arrives while triggers run, so names are looked up in a context of their own. */
  #namesReader(): ReadNames | undefined {
    if (this.#target.columns.every(({ type }) => namedVariant(type) === null)) return undefined
    const { host, context: shared } = this.#run
    const context = new GatewayContext(host, must(shared.gateway, 'statement of a COPY'))
    return (text, type) => {
      context.beginRow()
      const value = readObjectNames(context, text, type)
      this.#batch.names += Array.isArray(value) ? value.length : 1
      return value
    }
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#run.host.clock.defer(() => {
      this.#isScheduled = false
      this.#decode()
      if (!this.isFull) this.#channel.resume()
    })
  }

  #decode(): void {
    if (this.isFull) return
    try {
      this.#fillBatch()
    } catch (thrown) {
      this.#fail(thrown)
    }
    if (this.isFull) this.#run.ready()
  }

  #fillBatch(): void {
    const decoder = this.#decoder
    const batch = this.#batch
    const { rows, lines } = batch
    const inputEnd = batch.inputBytes + decoder.unreadBytes
    const before = rows.length
    while (!this.isFull) {
      const row = decoder.next()
      if (row === 'more') break
      if (row === 'done') this.#stop()
      else {
        lines.push(decoder.line)
        this.isFull =
          rows.push(row) === this.#batchRows ||
          inputEnd - decoder.unreadBytes >= BATCH_BYTES ||
          batch.names >= BATCH_NAMES
      }
    }
    this.rows += rows.length - before
    batch.inputBytes = inputEnd - decoder.unreadBytes
    const held = batch.heldBytes + this.#bufferBytes
    batch.heldBytes = batch.inputBytes + VALUE_BYTES * rows.length * (this.#target.columns.length + 2)
    this.#bufferBytes = decoder.heldBytes
    this.#memory.take(batch.heldBytes + this.#bufferBytes - held, 'COPY')
  }

  #fail(thrown: unknown): void {
    this.#failure ??= this.#errorOf(thrown)
    this.#stop()
  }

  #errorOf(thrown: unknown): RoutineError {
    return this.#run.errorOf(thrown, `COPY ${this.#target.name}, ${this.#decoder.context}`)
  }
}
