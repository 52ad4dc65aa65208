/** StatementRuns: the local runs and other requests of one attempt of a query write. Its task waits meanwhile. */

import type { Group } from '../../api/group.ts'
import {
  keyspaceLock,
  type LockRequest,
  ownerLockOf,
  rowLock,
  tableLock,
} from '../../engine/locks/lock-request.ts'
import { areFree, type WrittenBatch } from '../../engine/write-plans/batch-writer.ts'
import type { PrivateContext } from '../../engine/write-plans/private-context.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import type { WritePlanTables } from '../../engine/write-plans/targets.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import { type ByteString, copyToKeep } from '../../lib/bytes.ts'
import { KeySet } from '../../lib/key-set.ts'
import type { EvalFrame, StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow, seqOf } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import type { TransactionCall } from '../call.ts'
import type { Holder, LockCaller } from '../locks/holder.ts'
import { Restart } from '../runtime/outcome.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { QueryRequests, type WaitingQuery } from '../runtime/query-requests.ts'
import { holderOf } from '../session/session-holder.ts'
import { type LocalWork, runLocally } from '../transaction/local-run.ts'
import type { Transaction } from '../transaction/state/transaction.ts'
import { checkCanceled, planTables, spillIfDue } from '../transaction/work.ts'
import { lock, unlessBusy } from '../waits.ts'
import { ChangeSpace, ROW_BYTES, WRITTEN_ROWS } from './pending-changes.ts'

/** The memory of a key in a set, apart from its bytes. */
export const KEY_BYTES = 80

export type PlanWork<T> = (tables: WritePlanTables, frame: EvalFrame, local: PrivateContext) => T

/** Runs `work` locally, with the clock of the statement, which has passed a read barrier or is about to. */
export function runOnTables<T>(
  call: TransactionCall,
  nowMicros: number,
  work: PlanWork<T>,
  keptBytes?: number,
): Pauses<T> {
  const run: LocalWork<T> = (local, context) => work(planTables(local, call), { values: [], context }, local)
  return runLocally(call, run, { isFresh: true, keptBytes, nowMicros })
}

export class StatementRuns {
  /** The table locks that the statement has yet to take. They go with its first request. */
  tableLocks: LateTableLocks | null = null
  /** P15: the last `_seq` in the snapshot in which it finds its rows; null if it cannot search again. */
  snapshotSeq: number | null = null
  readonly call: TransactionCall
  readonly written: WrittenRows
  /** That of the rows which it has handed out. */
  readonly memory: QueryMemory
  readonly #context: StatementContext
  readonly #requests: QueryRequests
  #changes: ChangeSpace | null = null

  constructor(call: TransactionCall, context: StatementContext, query: WaitingQuery) {
    const { reads } = call.transaction
    this.call = call
    this.written = new WrittenRows(call.transaction)
    this.memory = reads.memory.open(call.options.principal)
    this.#context = context
    this.#requests = new QueryRequests(reads.paused, call, query)
  }

  get changes(): ChangeSpace {
    this.#changes ??= new ChangeSpace(this.call)
    return this.#changes
  }

  close(): void {
    this.memory.release()
    this.#changes?.close()
  }

  keyspaceOf(table: TableDefinition): TableKeyspace {
    return TableKeyspace.visibleTo(this.call.actor.owner, table)
  }

  /** A copy of the row, which counts until the batch ends. Throws SqlFailure. */
  kept(table: TableDefinition, row: ReturnedRow): Tuple {
    this.memory.take(ROW_BYTES + row.key.length + row.bytes.length, WRITTEN_ROWS)
    return this.copied(table, row)
  }

  copied(table: TableDefinition, { key, bytes }: ReturnedRow): Tuple {
    return new StoredRow().set(table, this.keyspaceOf(table).row(key), copyToKeep(bytes, 0, bytes.length))
  }

  *lockTables(rows: readonly LockRequest[]): Pauses {
    if (this.tableLocks === null) return
    yield* this.request(this.tableLocks.take(this.call, rows))
    this.tableLocks = null
  }

  /**
   * L2: locks the rows and unique values of a batch with one command, unless the lock of the whole table covers them.
   * The transaction must have the table's shared lock. Afterward, the applied state is at least as new as the grants.
   */
  *lockRows(table: TableDefinition, requests: readonly LockRequest[]): Pauses {
    const { call } = this
    const holder = holderOf(call.transaction.host, call.session)
    const [first] = requests
    if (first === undefined || holder.holds(tableLock(table, 'exclusive'))) return
    const owner = ownerLockOf(first)
    if (owner !== null && holder.holds(keyspaceLock(table, call.actor.owner))) return
    // Names in order are cheaper to store, and two batches cannot deadlock on them.
    const sorted = requests.toSorted((a, b) => (a.name < b.name ? -1 : Number(a.name > b.name)))
    yield* this.request(lock(holder, call, owner === null ? sorted : [owner, ...sorted]))
  }

  *run<T>(work: PlanWork<T>, keptBytes?: number): Pauses<T> {
    if (this.tableLocks !== null) yield* this.lockTables([])
    this.written.beforeRun()
    try {
      return yield* this.request(runOnTables(this.call, this.#context.nowMicros, work, keptBytes))
    } finally {
      this.written.afterRun()
    }
  }

  /**
   * Locks the keys of the batch that the last run has made, and adds it to the write set. Returns false instead if
   * another transaction has taken one of them meanwhile.
   */
  *keep(table: TableDefinition, batch: WrittenBatch): Pauses<boolean> {
    const { call, written } = this
    const { locked, claimed, changes, records } = batch
    this.memory.take(records.heldBytes, WRITTEN_ROWS)
    yield* this.lockRows(
      table,
      locked.map((key) => rowLock(key, 'update')),
    )
    const isCurrent =
      claimed.length === 0 || call.transaction.host.group.state.tables.changesOf(table.id) === changes
    const isKept =
      isCurrent ||
      (yield* this.run((_tables, _frame, local) => claimed.every((keys) => areFree(local, keys))))
    if (isKept) yield* this.request(call.transaction.keepBatch(batch, () => checkCanceled(call)))
    this.memory.take(-records.heldBytes, WRITTEN_ROWS)
    written.afterRun()
    if (isKept) for (const key of batch.keys) written.keys.add(key)
    return isKept
  }

  /** L1: spills what has grown too large. */
  *makeRoom(): Pauses {
    if (this.#changes?.isSpillDue) yield* this.#changes.spill()
    if (this.call.transaction.isSpillDue) yield* this.request(spillIfDue(this))
  }

  /** Must come between the runs of a long series. It frees memory, and lets other clients run. */
  *pause(): Pauses {
    yield* this.makeRoom()
    yield 'again'
    checkCanceled(this.call)
  }

  request<T>(request: Pauses<T>): Pauses<T> {
    return this.#requests.perform(request, this.memory.bytes + (this.#changes?.heldBytes ?? 0))
  }
}

/**
 * WrittenRows (F7, L2): tells the rows that a statement has written from those that its nested statements have. It
 * lists the keys of its current batch. For earlier batches, a row's provisional `_seq` says when it was written. A
 * deleted row has none, so it counts as the statement's own once its batch has ended.
 */
export class WrittenRows {
  /** The storage keys of the current batch. As in PostgreSQL, one statement writes a row only once. */
  readonly keys = new KeySet()
  /** The rows that `classic` has left as they were. They have no new `_seq` by which later batches could know them. */
  readonly #unchanged = new Set<ByteString>()
  #unchangedBytes = 0
  readonly #transaction: Transaction
  /** The last numbers before the statement, before its current batch, and of its last run. */
  #beforeStatement = 0
  #beforeBatch = 0
  #afterRun = 0
  /** As the current batch found it, and as the last run left it. */
  #batchWrites: WriteSet
  #runWrites: WriteSet
  #hasNested = false
  /** In ascending order, the two ends of each range of numbers in which nested statements wrote a table in #tables. */
  #nested: number[] = []
  readonly #tables = new Set<number>()
  #isPastFirstBatch = false

  constructor(transaction: Transaction) {
    this.#transaction = transaction
    this.#batchWrites = this.#runWrites = transaction.state.writeSet
    this.#beforeStatement = this.#beforeBatch = this.#afterRun = transaction.lastNumber
  }

  get heldBytes(): number {
    return 8 * this.#nested.length + this.#unchangedBytes
  }

  addUnchanged(key: ByteString): void {
    this.#unchanged.add(key)
    this.#unchangedBytes += KEY_BYTES + key.length
  }

  isUnchanged(key: ByteString): boolean {
    return this.#unchanged.size > 0 && this.#unchanged.has(key)
  }

  /** Whether a nested statement may have written any row. */
  get hasNested(): boolean {
    return this.#hasNested || this.#transaction.lastNumber > this.#afterRun
  }

  watch(table: number): void {
    this.#tables.add(table)
  }

  /** F8: an action is a statement of its own, and may write the same rows again. */
  beginAction(): void {
    this.endBatch()
    this.#beforeStatement = this.#beforeBatch
    this.#hasNested = false
    this.#nested = []
    this.#unchanged.clear()
    this.#unchangedBytes = 0
    this.#isPastFirstBatch = false
  }

  endBatch(): void {
    this.beforeRun()
    this.afterRun()
    this.keys.clear()
    this.#isPastFirstBatch = true
    this.#batchWrites = this.#runWrites
    this.#beforeBatch = this.#afterRun
  }

  beforeRun(): void {
    const { lastNumber, state } = this.#transaction
    if (lastNumber === this.#afterRun) return
    this.#hasNested = true
    if ([...this.#tables].some((id) => state.writeSet.writesOf(id) !== this.#runWrites.writesOf(id)))
      this.#nested.push(this.#afterRun, lastNumber)
  }

  afterRun(): void {
    this.#afterRun = this.#transaction.lastNumber
    this.#runWrites = this.#transaction.state.writeSet
  }

  /** Whether this version of a row was written during an earlier batch. */
  isEarlier(row: Buffer): boolean {
    return this.#isPastFirstBatch && this.#isEarlier(seqOf(row))
  }

  /** For a row of the snapshot that is gone: whether an earlier batch has deleted it, and not another transaction. */
  hasDeleted(key: ByteString): boolean {
    return this.#isPastFirstBatch && this.#batchWrites.get(key)?.bytes === null
  }

  #isEarlier(seq: number): boolean {
    return seq > this.#beforeStatement && seq <= this.#beforeBatch
  }

  /** The key must not be in `keys`. */
  hasNestedChange(key: ByteString): boolean {
    const record = this.hasNested ? this.#transaction.state.writeSet.get(key) : undefined
    if (record === undefined) return false
    if (record.bytes === null) return this.#batchWrites.get(key)?.bytes !== null
    const seq = seqOf(record.bytes)
    return this.#isEarlier(seq) ? this.#isInNestedRange(seq) : seq > this.#beforeBatch
  }

  #isInNestedRange(seq: number): boolean {
    let [low, high] = [0, this.#nested.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.#nested[middle] as number) < seq) low = middle + 1
      else high = middle
    }
    return low % 2 === 1
  }
}

/**
 * LateTableLocks (P15): the table locks of a statement that has taken its snapshot without them. They can share a
 * command with its first row locks, and a poll of an idle queue never needs them. The outcome is as if they had
 * come first, provided that nobody has locked a table exclusively or changed the schema in between. Otherwise
 * the snapshot is of no use, and Restart('locks') has the statement start again with its table locks.
 */
export class LateTableLocks {
  readonly #holder: Holder
  readonly #group: Group
  readonly #requests: readonly LockRequest[]
  readonly #exclusiveGrants: number
  /** Installing a Raft snapshot replaces these too, which covers the grants that this replica never saw. */
  readonly #definitions: Definitions

  /** The applied state must be that of the snapshot. */
  constructor(holder: Holder, tables: readonly TableDefinition[]) {
    this.#holder = holder
    this.#group = holder.group
    this.#requests = tables.map((table) => tableLock(table, 'shared'))
    this.#exclusiveGrants = holder.group.state.locks.exclusiveObjectGrants
    this.#definitions = holder.group.state.tables.definitions
    if (this.#requests.some((request) => holder.isBlocked(request))) throw new Restart('locks')
  }

  /** Takes the table locks, and then `rows` up to the first one that is locked. It never waits. */
  *take(call: LockCaller, rows: readonly LockRequest[]): Pauses {
    const isHeld = (): boolean => this.#requests.every((request) => this.#holder.holds(request))
    if (isHeld()) return
    yield* unlessBusy(lock(this.#holder, call, [...this.#requests, ...rows], 'nowait'))
    const { locks, tables } = this.#group.state
    const hasChanged =
      locks.exclusiveObjectGrants !== this.#exclusiveGrants || tables.definitions !== this.#definitions
    if (hasChanged || !isHeld()) throw new Restart('locks')
  }
}
