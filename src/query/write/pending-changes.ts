/**
 * Pending changes (P12, L2): the changes of a statement that it must return to after its last row, to enforce their
 * keys or to finish an update. Rows stay encoded, because their values can take many times as much memory.
 */

import type { KeyedChange, ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import type { TableRows } from '../../engine/write-plans/table-rows.ts'
import { must } from '../../lib/assert.ts'
import { RecordBatch } from '../../lib/record-batch.ts'
import { RecordBlockCursor } from '../../lib/record-block.ts'
import { limits } from '../../protocol/limits.ts'
import type { RowOperation } from '../../sql/binder/write-operation.ts'
import type { SpilledBlock } from '../../sql/executor/spill/spill-space.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { TransactionCall } from '../call.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { rowsPerRun } from '../transaction/batcher.ts'
import type { Transaction } from '../transaction/state/transaction.ts'

export const WRITTEN_ROWS = 'The locked and written rows'
/** The memory of a row that is kept, apart from its key and bytes. */
export const ROW_BYTES = 200
const CHUNK_BYTES = 2 * 1024 * 1024

export interface StoredChange {
  readonly before: ReturnedRow | null
  readonly after: ReturnedRow | null
}

/** Must be called in the run that has made the changes. */
export function storedChanges(rows: TableRows, changes: readonly KeyedChange[]): StoredChange[] {
  return changes.map(({ before, after, key }) => ({
    before,
    after: after && { key, bytes: must(rows.get(key), 'written row') },
  }))
}

/** Passes the changes to the enforcement of foreign keys. */
export function noteChanges(rows: TableRows, changes: readonly StoredChange[]): void {
  rows.onChange?.(
    changes.map(({ before, after }) => ({
      before,
      key: after?.key ?? '',
      after: after && tupleOf(rows, after),
    })),
  )
}

export function tupleOf({ shape, keyspace }: TableRows, { key, bytes }: ReturnedRow): StoredRow {
  return new StoredRow().set(shape.table, keyspace.row(key), bytes)
}

/** Returns the list that from now on gets the changes whose foreign keys must be enforced. */
export function postponeKeys(rows: TableRows): StoredChange[] {
  const changes: StoredChange[] = []
  if (rows.onChange !== null)
    rows.onChange = (more) => {
      for (const change of storedChanges(rows, more)) changes.push(change)
    }
  return changes
}

/** Changes that one local run can take. They are in `block` once they have been spilled. */
export interface ChangeChunk {
  changes: StoredChange[] | null
  block: SpilledBlock | null
  bytes: number
}

/** Those of one write, in their order. */
export interface PendingChanges {
  readonly write: RowOperation
  readonly chunks: ChangeChunk[]
}

/** Keeps the chunks of one statement, in memory and in the transaction's temporary file. */
export class ChangeSpace {
  readonly #transaction: Transaction
  readonly #memory: QueryMemory
  readonly #inMemory = new Set<ChangeChunk>()
  readonly #spilled = new Set<SpilledBlock>()

  constructor(call: TransactionCall) {
    this.#transaction = call.transaction
    this.#memory = call.transaction.reads.memory.open(call.options.principal)
  }

  get heldBytes(): number {
    return this.#memory.bytes
  }

  /** Throws SqlFailure. */
  add({ chunks }: PendingChanges, changes: readonly StoredChange[]): void {
    const bytes = changes.reduce(
      (sum, { before, after }) => sum + ROW_BYTES + sizeOf(before) + sizeOf(after),
      0,
    )
    this.#memory.take(bytes, WRITTEN_ROWS)
    let last = chunks.at(-1)
    const isFull = (chunk: ChangeChunk, rows: number): boolean =>
      rows + changes.length > rowsPerRun() || chunk.bytes + bytes > CHUNK_BYTES
    if (!last?.changes || isFull(last, last.changes.length)) {
      last = { changes: [], block: null, bytes: 0 }
      chunks.push(last)
      this.#inMemory.add(last)
    }
    for (const change of changes) last.changes?.push(change)
    last.bytes += bytes
  }

  get isSpillDue(): boolean {
    return (
      this.#transaction.mayUseLayer &&
      this.#inMemory.size > 0 &&
      this.#memory.bytes > limits.sqlChangedBytes / 2
    )
  }

  *spill(): Pauses {
    for (const chunk of this.#inMemory) {
      const block = encode(must(chunk.changes, 'changes in memory'))
      chunk.block = yield* this.#transaction.file.write(block)
      this.#spilled.add(chunk.block)
      this.#forget(chunk)
    }
  }

  *read({ changes, block }: ChangeChunk): Pauses<readonly StoredChange[]> {
    return changes ?? decode(yield* this.#transaction.file.read(must(block, 'spilled changes')))
  }

  free({ chunks }: PendingChanges): void {
    for (const chunk of chunks.splice(0)) {
      if (chunk.block === null) this.#forget(chunk)
      else if (this.#spilled.delete(chunk.block)) this.#transaction.file.free(chunk.block)
    }
  }

  close(): void {
    for (const block of this.#spilled) this.#transaction.file.free(block)
    this.#spilled.clear()
    this.#memory.release()
  }

  #forget(chunk: ChangeChunk): void {
    this.#memory.take(-chunk.bytes, WRITTEN_ROWS)
    this.#inMemory.delete(chunk)
    chunk.changes = null
  }
}

function sizeOf(row: ReturnedRow | null): number {
  return row === null ? 0 : row.key.length + row.bytes.length
}

/** Each change is two records. */
function encode(changes: readonly StoredChange[]): Buffer {
  const writer = new RecordBatch()
  for (const { before, after } of changes) {
    writer.add(before?.key ?? '', before?.bytes ?? null)
    writer.add(after?.key ?? '', after?.bytes ?? null)
  }
  return writer.written
}

function decode(block: Buffer): StoredChange[] {
  const cursor = new RecordBlockCursor(block)
  const current = (): ReturnedRow | null => {
    const bytes = cursor.value
    return bytes && { key: cursor.key, bytes }
  }
  const changes: StoredChange[] = []
  while (cursor.next()) {
    const before = current()
    cursor.next()
    changes.push({ before, after: current() })
  }
  return changes
}
