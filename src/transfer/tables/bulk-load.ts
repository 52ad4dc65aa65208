/**
 * BulkLoad: the fast path for many consecutive rows of an empty table. They are copied in one transaction, which
 * commits at the first record that does not belong to it, at Ctrl-C, or when another session waits for its locks. It
 * reports no errors. If it fails, its rows are read again and take the ordinary path, which finds the bad ones.
 */
import { limits } from '../../protocol/limits.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { fieldPrinter, TEXT_FORMAT } from '../../sql/copy/copy-format.ts'
import { BadInput, type InputRecord, type RecordBatches } from '../bad-input.ts'
import type { Loader } from '../loader.ts'
import { UnknownOutcome } from '../retry-policy.ts'
import type { TransferTask } from '../task.ts'
import { type CopiedTable, CopyTransaction } from './copy-transaction.ts'
import type { SqlText } from './sql-requests.ts'

/** A request ends at the first length if it has enough rows for an append (P23), and otherwise at the second. */
const [REQUEST_LENGTH, REQUEST_LENGTH_MAX] = [1024 * 1024, 8 * 1024 * 1024]
export const WAITERS_POLL_MS = 250

/** How the records of an import become the input of COPY. */
export interface CopyableRecords<T> {
  /** The same object for the rows that one COPY can take. Null for any other record. */
  groupOf(record: T): object | null
  /** It is asked about the first row of a group, after all earlier records have been written. */
  tableOf(record: T): CopiedTable | null
  /** The row in the text format, without a line feed. */
  lineOf(record: T): string
  /** Reads the input from its start, without warnings. The first reading continues afterward. */
  readAgain(): RecordBatches<T>
  onCommit(rows: number): void
}

const printField = fieldPrinter(TEXT_FORMAT, 0)

export function copyField(text: SqlText): string {
  return text === null ? TEXT_FORMAT.nullText : printField(text, false)
}

/** Yields the records that it has not stored. Each batch must be written before the next is requested. */
export async function* withBulkLoads<T extends InputRecord>(
  task: TransferTask,
  loader: Loader,
  records: RecordBatches<T>,
  source: CopyableRecords<T>,
): RecordBatches<T> {
  const groupOf = (record: T | BadInput): object | null =>
    record instanceof BadInput || record.position < loader.next ? null : source.groupOf(record)
  const tried = new WeakSet<object>()
  let earlier = 0
  let load = null as BulkLoad<T> | null
  async function* end(): RecordBatches<T> {
    const ended = load
    load = null
    if (ended !== null) yield* ended.end()
  }
  try {
    for await (const batch of records) {
      let passed = 0
      for (let at = 0; at < batch.length; at++) {
        const record = batch[at] as T
        const group = groupOf(record)
        if (group !== load?.group) {
          if (load !== null) yield* end()
          if (group === null || tried.has(group)) continue
          tried.add(group)
          yield batch.slice(passed, at)
          load = new BulkLoad(task, loader, source, { group, record, index: earlier + at })
        }
        passed = at + 1
        if (load.add(record) && !(await load.send())) yield* end()
      }
      earlier += batch.length
      yield batch.slice(passed)
    }
  } finally {
    // The rows before an unreadable part of the input, or before a Ctrl-C, are stored too.
    yield* end()
  }
}

interface FirstRow<T> {
  readonly group: object
  readonly record: T
  /** The number of records before it. */
  readonly index: number
}

class BulkLoad<T extends InputRecord> {
  readonly group: object
  readonly #task: TransferTask
  readonly #loader: Loader
  readonly #source: CopyableRecords<T>
  readonly #first: FirstRow<T>
  #lastPosition = 0
  #count = 0
  /** All its rows, until the transaction has begun. Most loads that fail do so before that. */
  #held: T[] | null = []
  /** The rows of the next request. */
  #lines: string[] = []
  #length = 0
  #transaction: CopyTransaction | null = null
  /** Whether all requests have succeeded. The last one runs while the next rows are read. */
  #isSound = Promise.resolve(true)
  #hasWaiters = false
  #polledMs = performance.now()

  constructor(task: TransferTask, loader: Loader, source: CopyableRecords<T>, first: FirstRow<T>) {
    this.group = first.group
    this.#task = task
    this.#loader = loader
    this.#source = source
    this.#first = first
  }

  /** Returns whether a request is complete. */
  add(record: T): boolean {
    const line = this.#source.lineOf(record)
    this.#held?.push(record)
    this.#count++
    this.#lastPosition = record.position
    this.#length += line.length + 1
    const isAppend = this.#lines.push(line) > limits.sqlChangedRows
    return this.#length >= (isAppend ? REQUEST_LENGTH : REQUEST_LENGTH_MAX)
  }

  /** Returns false if the load must end. */
  async send(): Promise<boolean> {
    if (!(await this.#isSound)) return false
    if (this.#lines.length === 0) return true
    const lines = `${this.#lines.join('\n')}\n`
    this.#lines = []
    this.#length = 0
    this.#isSound = this.#transaction === null ? this.#begin(lines) : this.#copy(this.#transaction, lines)
    // A failure is handled later, when the promise is awaited.
    this.#isSound.catch(() => {})
    return !this.#hasWaiters
  }

  async #begin(lines: string): Promise<boolean> {
    const table = this.#count > limits.sqlChangedRows ? this.#source.tableOf(this.#first.record) : null
    if (table === null) return false
    this.#loader.next = this.#first.record.position
    this.#transaction = new CopyTransaction(this.#task, table)
    if (!(await this.#transaction.begin(lines))) return false
    this.#held = null
    return true
  }

  async #copy(transaction: CopyTransaction, lines: string): Promise<boolean> {
    if (!(await transaction.copy(lines))) return false
    if (performance.now() - this.#polledMs < WAITERS_POLL_MS) return true
    this.#polledMs = performance.now()
    this.#hasWaiters ||= await transaction.hasWaiters()
    return true
  }

  /** Commits the rows, or else yields them. */
  async *end(): RecordBatches<T> {
    await this.send()
    if (!(await this.#isSound)) await this.#transaction?.rollBack()
    else if (await this.#commit()) return
    yield* this.#held === null ? this.#readAgain() : [this.#held]
  }

  async #commit(): Promise<boolean> {
    try {
      if (!(await this.#transaction?.commit())) return false
    } catch (error) {
      if (error instanceof UnknownOutcome) this.#loader.unknownTo = this.#lastPosition
      throw error
    }
    this.#loader.next = this.#lastPosition + 1
    this.#source.onCommit(this.#count)
    return true
  }

  async *#readAgain(): RecordBatches<T> {
    let [from, left] = [this.#first.index, this.#count]
    for await (const batch of this.#source.readAgain()) {
      const rows = batch.slice(from, from + left)
      from = Math.max(0, from - batch.length)
      left -= rows.length
      yield rows
      if (left === 0) return
    }
    throw new CliError(exitCodes.failed, 'The file has changed during the import')
  }
}
