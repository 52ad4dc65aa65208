/**
 * TransactionWriter: locks and writes the rows of one attempt of a query, through local runs of its transaction. The
 * query's task waits meanwhile.
 */

import { type LockRequest, rowLock } from '../../engine/locks/lock-request.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import type {
  CompiledAssignment,
  CompiledInsert,
  DeferredConflict,
} from '../../engine/write-plans/compiled.ts'
import { hasProvisionalKey } from '../../engine/write-plans/private-context.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { changeRows } from '../../engine/write-plans/run.ts'
import type { KeyedChange } from '../../engine/write-plans/table-rows.ts'
import { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { type ByteString, copyToKeep } from '../../lib/bytes.ts'
import type { RowMark } from '../../sql/binder/bound-query.ts'
import type { WriteOperation, WrittenCell } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type {
  NewRowValues,
  RowConflict,
  RowWriter,
  TargetRow,
  Waits,
} from '../../sql/executor/operators/row-writer.ts'
import type { EvalFrame, StatementContext } from '../../sql/expression/expression.ts'
import { StoredRow, seqOf } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { ROW_KEY_COLUMN, SEQ_COLUMN, type TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import type { TransactionCall } from '../call.ts'
import type { WaitingQuery } from '../reads/select-run.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { holderOf } from '../session/session-holder.ts'
import { excessOf } from '../transactions/transaction.ts'
import { type LocalOutcome, runLocally } from '../write-sets/local-run.ts'
import { isSizeError } from '../write-sets/size-errors.ts'
import { stageIfDue } from '../write-sets/staging.ts'
import { workOf } from '../write-sets/work.ts'
import type { LateTableLocks } from './late-table-locks.ts'
import type { WriteDeps } from './statement-part.ts'

const OPERATOR = 'The locked and written rows'
/** The memory of a row that is kept, apart from its key and bytes. */
const ROW_BYTES = 200
const NO_INPUTS = { values: [], rows: [], keys: [], found: null }

type Work<T> = (tables: WritePlanTables, frame: EvalFrame) => T

/** Runs `work` locally, with the clock of the statement, which has passed a read barrier or is about to. */
export function runOnTables<T>(
  call: TransactionCall,
  nowMicros: number,
  work: Work<T>,
  done: (outcome: LocalOutcome<T>) => void,
): void {
  const header = { owner: call.actor.owner, isPostgres: call.environment.dialect === 'postgres' }
  runLocally(
    call,
    (context, statement) =>
      work(new WritePlanTables(context, header, new WriteBudget()), {
        values: [],
        context: { ...statement, nowMicros },
      }),
    done,
    true,
  )
}

export class TransactionWriter implements RowWriter {
  /** Why a lock or a write has failed. It replaces the outcome of the query, which only learns that it must stop. */
  failure: Exclude<LocalOutcome<never>, { readonly kind: 'done' }> | null = null
  /** The table locks that the statement has yet to take. They go with its first request. */
  tableLocks: LateTableLocks | null = null
  /** The query has looked for rows with SKIP LOCKED. */
  isPoll = false
  /** The id of the table that a large statement writes; otherwise null. */
  readonly #largeTable: number | null
  /** P23: a large statement begins with all rows of its table staged, so a higher `_seq` marks one that it wrote. */
  readonly #lastSeq: number
  readonly #deps: WriteDeps
  readonly #call: TransactionCall
  readonly #context: StatementContext
  readonly #query: WaitingQuery
  readonly #memory: QueryMemory
  readonly #counts = new Map<WriteOperation, number>()
  /** By storage key. As in PostgreSQL, one statement writes a row only once. */
  readonly #written = new Set<ByteString>()
  readonly #unchecked: { readonly table: TableDefinition; readonly changes: readonly KeyedChange[] }[] = []
  /** The memory of the rows that lock() has last returned. */
  #lockedBytes = 0
  /** Set while a request is unanswered: what to call after it. */
  #afterRequest: (() => void) | null = null

  constructor(
    deps: WriteDeps,
    call: TransactionCall,
    context: StatementContext,
    query: WaitingQuery,
    largeTable: number | null,
  ) {
    this.#largeTable = largeTable
    this.#lastSeq = this.isLarge ? deps.host.group.state.tables.lastSeq : Number.POSITIVE_INFINITY
    this.#deps = deps
    this.#call = call
    this.#context = context
    this.#query = query
    this.#memory = deps.reads.memory.open(call.options.principal)
  }

  get isLarge(): boolean {
    return this.#largeTable !== null
  }

  get hasRivals(): boolean {
    const own = (this.#call.session.holder?.lockCount ?? 0) > 0 ? 1 : 0
    return this.#deps.host.group.state.locks.stats.holders > own
  }

  countOf(write: WriteOperation): number {
    return this.#counts.get(write) ?? 0
  }

  /** P12: enforces the foreign keys, which must hold only after all writes of the statement. */
  finish(done: (outcome: LocalOutcome<void>) => void): void {
    if (this.#unchecked.length === 0) return done({ kind: 'done', value: undefined })
    const enforce: Work<void> = (tables, { context }) => {
      for (const { table, changes } of this.#unchecked)
        tables.open(table.id, table.version).onChange?.(changes)
      tables.keys?.endStatement(context)
    }
    runOnTables(this.#call, this.#context.nowMicros, enforce, done)
  }

  *endBatch(): Waits<void> {
    this.#written.clear()
    this.#memory.take(this.#lockedBytes - this.#memory.bytes, OPERATOR)
    // Cascades may have filled tables that are not private.
    const excess = excessOf(this.#call.transaction.state.writeSet)
    if (excess !== null) throw excess
    const staging = stageIfDue(workOf(this.#call))
    yield* this.#request<null>((done) => staging((failure) => done(failure ?? { kind: 'done', value: null })))
  }

  /** A canceled query can end while a request is unanswered. `done` is called once nothing can change the write set. */
  close(done: () => void): void {
    this.#memory.release()
    if (this.#afterRequest === null) done()
    else this.#afterRequest = done
  }

  needsLocks({ table, wait }: RowMark): boolean {
    this.isPoll ||= wait === 'skip locked'
    return table.id !== this.#largeTable
  }

  *lock(mark: RowMark, keys: readonly ByteString[], most: number): Waits<readonly (Tuple | null)[]> {
    const { table, strength, wait } = mark
    const tried = wait === 'wait' ? keys : yield* this.#tryLocks(mark, keys, most)
    const wanted = tried.filter((key): key is ByteString => key !== null && !this.#written.has(key))
    if (wanted.length === 0) return tried.map(() => null)
    const keyspace = this.#keyspaceOf(table)
    const prefix = keyspace.row('')
    const own = wanted.map((key) => key.slice(prefix.length))
    const found = yield* this.#run((tables) => {
      const rows = tables.open(table.id, table.version)
      for (const key of own) rows.lock(key, strength)
      rows.needSome(own)
      return own.flatMap((key) => {
        rows.observe(key)
        const bytes = rows.get(key)
        return bytes === null ? [] : [{ key, bytes }]
      })
    })
    this.#memory.take(-this.#lockedBytes, OPERATOR)
    const before = this.#memory.bytes
    const newest = new Map(found.map((row) => [keyspace.row(row.key), this.#kept(table, row)]))
    this.#lockedBytes = this.#memory.bytes - before
    return tried.map((key) => newest.get(key ?? '') ?? null)
  }

  /** NOWAIT and SKIP LOCKED. Returns the keys up to the last one that was tried, with null for each that is skipped. */
  *#tryLocks(
    { table, strength, wait }: RowMark,
    keys: readonly ByteString[],
    most: number,
  ): Waits<readonly (ByteString | null)[]> {
    const call = this.#call
    const holder = holderOf(this.#deps.host, call.session)
    const isSkipping = wait === 'skip locked'
    // A row that is locked now may be finished by the time the request is applied, and locking it would be in vain.
    const isWorthTrying = (request: LockRequest): boolean => !isSkipping || !holder.isBlocked(request)
    let requests = keys
      .filter((key) => !hasProvisionalKey(table, key))
      .map((key) => rowLock(key, strength))
      .filter(isWorthTrying)
    if (this.tableLocks !== null && requests.length > 0) {
      yield* this.#lockTables(requests.slice(0, most))
      requests = requests.filter(isWorthTrying)
    }
    const wanted = isSkipping ? Math.min(most, requests.length) : requests.length
    if (!requests.slice(0, wanted).every((request) => holder.holds(request))) {
      yield* this.#request<null>((done) =>
        holder.lock(call, requests, isSkipping ? { skip: wanted } : 'nowait', (error) =>
          done(error === null ? { kind: 'done', value: null } : { kind: 'error', error }),
        ),
      )
    }
    const tried: (ByteString | null)[] = []
    let left = isSkipping ? most : keys.length
    for (const key of keys) {
      const isHeld = hasProvisionalKey(table, key) || holder.holds(rowLock(key, strength))
      tried.push(isHeld ? key : null)
      if (isHeld && --left === 0) break
    }
    return tried
  }

  insert(write: WriteOperation, rows: readonly NewRowValues[]): Waits<readonly (Tuple | RowConflict)[]> {
    return this.#inParts(rows, (part) => this.#insert(write, part))
  }

  change(write: WriteOperation, rows: readonly TargetRow[]): Waits<readonly (Tuple | null)[]> {
    return this.#inParts(rows, (part) => this.#change(write, part))
  }

  /** A batch of a large statement is halved if its rows, or those of its cascades, are too much for one local run. */
  *#inParts<Row, Outcome>(
    rows: readonly Row[],
    write: (part: readonly Row[]) => Waits<readonly Outcome[]>,
  ): Waits<readonly Outcome[]> {
    try {
      return yield* write(rows)
    } catch (error) {
      if (
        !this.isLarge ||
        rows.length < 2 ||
        this.failure?.kind !== 'error' ||
        !isSizeError(this.failure.error)
      )
        throw error
      this.failure = null
      const half = rows.length >> 1
      return [
        ...(yield* this.#inParts(rows.slice(0, half), write)),
        ...(yield* this.#inParts(rows.slice(half), write)),
      ]
    }
  }

  *#insert(write: WriteOperation, given: readonly NewRowValues[]): Waits<readonly (Tuple | RowConflict)[]> {
    if (given.length === 0) return []
    const { table, forms, conflict } = write
    const numbers = new Map(forms.map((cells, form) => [cells, form]))
    const rows = given.map(({ cells, values }) => ({ form: numbers.get(cells) as number, values }))
    const plan: CompiledInsert = {
      kind: 'insert',
      table: table.id,
      version: table.version,
      forms: forms.map((cells) => assignmentsOf(cells, (_row, { values }) => values)),
      conflict: conflict && {
        arbiter: conflict.arbiter,
        assignments: conflict.update && [],
        condition: null,
      },
      source: null,
      basis: null,
    }
    const { returned, conflicts } = yield* this.#write(table, (tables, frame) => {
      const conflicts: DeferredConflict[] = []
      const defer = (found: DeferredConflict): void => void conflicts.push(found)
      const deferring = { ...plan, conflict: plan.conflict && { ...plan.conflict, defer } }
      return { ...changeRows(tables, deferring, { ...NO_INPUTS, rows }, frame), conflicts }
    })
    this.#count(write, returned.length)
    const outcomes: (Tuple | RowConflict)[] = returned.map((row) => this.#noteWritten(table, row))
    for (const { existing, excluded, position } of conflicts.toReversed()) {
      if (
        this.#written.has(this.#keyspaceOf(table).row(existing.key)) ||
        seqOf(existing.bytes) > this.#lastSeq
      )
        throw new SqlFailure('SECOND_CHANGE')
      outcomes.splice(position, 0, { existing: this.#kept(table, existing), excluded })
    }
    return outcomes
  }

  *#change(write: WriteOperation, given: readonly TargetRow[]): Waits<readonly (Tuple | null)[]> {
    const { table } = write
    const targets = new Map(given.filter(({ key }) => !this.#written.has(key)).map((row) => [row.key, row]))
    if (targets.size === 0) return given.map(() => null)
    const keyOf = (row: Tuple): ByteString => row.at(ROW_KEY_COLUMN) as ByteString
    const { cells } = given[0] as TargetRow
    const assignments = assignmentsOf(cells, (row) => (targets.get(keyOf(row)) as TargetRow).values)
    const prefix = this.#keyspaceOf(table).row('')
    const keys = [...targets.keys()].map((key) => key.slice(prefix.length))
    const { changed, returned, found } = yield* this.#write(table, (tables, frame) => {
      // A locked row can still be gone, because it may have expired.
      const found: ByteString[] = []
      const target = {
        table: table.id,
        version: table.version,
        condition: (row: Tuple) => Number(row.at(SEQ_COLUMN)) <= this.#lastSeq && found.push(keyOf(row)) > 0,
      }
      const plan =
        write.verb === 'delete'
          ? ({ kind: 'delete', target } as const)
          : ({ kind: 'update', target, assignments, rowCost: 0 } as const)
      return { ...changeRows(tables, plan, { ...NO_INPUTS, keys }, frame), found }
    })
    this.#count(write, changed.length)
    const written = new Map(
      found.map((key, i) => [key, this.#noteWritten(table, returned[i] as ReturnedRow)]),
    )
    for (const key of found) this.#written.add(key)
    return given.map(({ key }) => written.get(key) ?? null)
  }

  #count(write: WriteOperation, rows: number): void {
    this.#counts.set(write, this.countOf(write) + rows)
  }

  #keyspaceOf(table: TableDefinition): TableKeyspace {
    return TableKeyspace.visibleTo(this.#call.actor.owner, table)
  }

  #noteWritten(table: TableDefinition, row: ReturnedRow): Tuple {
    const kept = this.#kept(table, row)
    this.#written.add(kept.at(ROW_KEY_COLUMN) as ByteString)
    return kept
  }

  #kept(table: TableDefinition, { key, bytes }: ReturnedRow): Tuple {
    this.#memory.take(ROW_BYTES + key.length + bytes.length, OPERATOR)
    return new StoredRow().set(table, this.#keyspaceOf(table).row(key), copyToKeep(bytes, 0, bytes.length))
  }

  /** Notes the changes for finish(), instead of enforcing their foreign keys, unless the statement is large. */
  *#write<T>(table: TableDefinition, work: Work<T>): Waits<T> {
    this.#context.sequences?.beforeStoring?.()
    const { value, changes } = yield* this.#run((tables, frame) => {
      const rows = tables.open(table.id, table.version)
      const changes: KeyedChange[] = []
      if (rows.onChange !== null && !this.isLarge) rows.onChange = (more) => void changes.push(...more)
      const value = work(tables, frame)
      if (this.isLarge) tables.keys?.endStatement(frame.context)
      return { value, changes }
    })
    if (changes.length === 0) return value
    this.#memory.take(
      changes.reduce((sum, { before }) => sum + ROW_BYTES + (before?.bytes.length ?? 0), 0),
      OPERATOR,
    )
    this.#unchecked.push({ table, changes })
    return value
  }

  *#lockTables(rows: readonly LockRequest[]): Waits<void> {
    const locks = this.tableLocks
    if (locks === null) return
    yield* this.#request<null>((done) =>
      locks.take(this.#call, rows, (error) =>
        done(error === null ? { kind: 'done', value: null } : { kind: 'error', error }),
      ),
    )
    if (locks.isTooLate) throw new SqlFailure('CANCELED')
    this.tableLocks = null
  }

  *#run<T>(work: Work<T>): Waits<T> {
    yield* this.#lockTables([])
    return yield* this.#request((done) => runOnTables(this.#call, this.#context.nowMicros, work, done))
  }

  /** The holder of a lock may need a snapshot to finish, so the query gives up its own if there is no other room. */
  *#request<T>(send: (done: (outcome: LocalOutcome<T>) => void) => void): Waits<T> {
    const { host, reads } = this.#deps
    const sentMs = host.clock.monotonicMs()
    const paused = {
      hasSnapshot: true,
      heldBytes: 0,
      pausedMs: (nowMs: number) => nowMs - sentMs,
      evict: () => {
        reads.paused.delete(paused)
        this.#query.releaseSnapshot()
      },
    }
    const { control } = this.#call
    const heldBytes = this.#query.heldBytes() + this.#memory.bytes
    control.heldBytes += heldBytes
    let outcome = null as LocalOutcome<T> | null
    send((answer) => {
      const then = this.#afterRequest
      outcome = answer
      control.heldBytes -= heldBytes
      this.#afterRequest = null
      reads.paused.delete(paused)
      then?.()
    })
    if (outcome === null) {
      this.#afterRequest = this.#query.ready
      if (this.#call.transaction.snapshot === null) reads.paused.add(paused, this.#call.options.principal)
    }
    while (outcome === null) yield 'waiting'
    const answer: LocalOutcome<T> = outcome
    if (answer.kind === 'done') return answer.value
    this.failure ??= answer
    throw new SqlFailure('CANCELED')
  }
}

/** `valuesOf` finds the values that the query has computed for the row that is being written. */
function assignmentsOf(
  cells: readonly WrittenCell[],
  valuesOf: (row: Tuple, frame: EvalFrame) => readonly Value[],
): readonly CompiledAssignment[] {
  return cells.map(({ column, index, field }) => ({
    column,
    value:
      index === null
        ? null
        : (row, frame) => {
            const value = valuesOf(row, frame)[index] as Value
            return field === undefined ? value : ((value as readonly Value[] | null)?.[field] ?? null)
          },
  }))
}
