/**
 * PrivateContext (P11): the WriteContext of a statement in a transaction. It runs inside a read command at the gateway
 * node, on the write set and, below it, the newest applied state. A row that is not in memory restarts that read (R2).
 */

import { type ByteString, copyToKeep } from '../../lib/bytes.ts'
import { type CostMeter, RECORD_TOKENS } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import { encodeKey } from '../../sql/rows/key-codec.ts'
import { keyTypesOf } from '../../sql/rows/layout.ts'
import { bornOf, countedSize, fillXmin, seqOf } from '../../sql/rows/row-codec.ts'
import { keySuffix, kindAt, kinds, type TableKeyspace, tableAt } from '../../sql/rows/storage-keys.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { checkWithoutStoredFiles } from '../files/file-links.ts'
import { FILES_LEVEL, LARGE_COMMITS_LEVEL, TRANSACTIONS_LEVEL } from '../history/versions.ts'
import { PROVISIONAL_SEQ } from '../layers/layer-format.ts'
import type { LockCheck } from '../locks/lock-request.ts'
import { Rows } from '../state/rows.ts'
import type { EngineStore, Row } from '../state/store.ts'
import { CommitForecast } from './commit-forecast.ts'
import type { ReturnedRow } from './returned-rows.ts'
import { type IndexShape, isAddedSince } from './table-shape.ts'
import type { SnapshotCheck, WriteContext } from './write-context.ts'
import {
  type ChangedTokens,
  entryRecord,
  type WriteSet,
  type WrittenEntries,
  type WrittenEntry,
  type WrittenRecord,
  type WrittenRecords,
} from './write-set.ts'

/** Such a row needs no lock, and must take none: other transactions give the same keys to their own rows. */
export function hasProvisionalKey(table: TableDefinition, storageKey: ByteString): boolean {
  if (table.primaryKey.length > 0 || kindAt(storageKey) !== kinds.row) return false
  return keySuffix(storageKey) >= encodeKey(keyTypesOf(table), [PROVISIONAL_SEQ])
}

export const LOCAL_RUN = internalCommand(69, 'internal|localread', {
  syntax: '',
  does: 'read',
  level: TRANSACTIONS_LEVEL,
  summary: 'Runs a statement of a transaction on this node.',
  execute: () => OK_REPLY,
})

export interface PrivateState extends Pick<WriteContext, 'snapshot' | 'isDeferred' | 'skipsActions'> {
  readonly writeSet: WriteSet
  readonly definitions: Definitions
  readonly hasChangedSchema: boolean
  /** D21: 0 until the transaction has taken its first lock. */
  readonly transactionId: number
  /** It tells whether an enclosing statement writes or locks a table. */
  readonly statement?: { isOuterTarget(table: TableDefinition): boolean } | undefined
  /** Returns the next provisional number. */
  readonly takeNumber: () => number
  /** P15: is told the id of each table in which a row gets another primary key. */
  readonly noteKeyChange?: (table: number) => void
}

export class PrivateContext implements WriteContext {
  readonly rows: Rows
  readonly meter: WriteContext['meter']
  readonly work: WriteContext['work']
  readonly tables: PrivateTables
  readonly locks: LockCheck
  readonly replication: WriteContext['replication']
  readonly snapshot: SnapshotCheck | null
  readonly isDeferred: WriteContext['isDeferred']
  readonly skipsActions: WriteContext['skipsActions']
  /** The committed rows, without the write set. */
  readonly committed: Pick<Rows, 'get' | 'getOnce' | 'need' | 'needEach' | 'range'>
  readonly writeSet: WriteSet
  readonly stampMs: number
  readonly engineLevel: number
  readonly isMetered = true
  readonly replicated = null
  readonly entries: WrittenEntries[] = []
  readonly forecast: CommitForecast | null
  readonly hasTransactionIds: boolean
  /** The run has needed the id of its transaction, which has none yet. */
  lacksTransactionId = false
  readonly #transactionId: number
  readonly #withoutXmin: Buffer[] = []
  readonly #store: LayeredStore
  readonly #hasChangedSchema: boolean
  readonly #statement: PrivateState['statement']
  readonly #committedDefinitions: Definitions
  #tokens: Map<ByteString, ChangedTokens> | null = null

  constructor(base: CommandContext, state: PrivateState, locks: LockCheck) {
    const { writeSet, snapshot = null, isDeferred, skipsActions, hasChangedSchema, transactionId } = state
    this.tables = this.replication = new PrivateTables(base, state)
    this.#store = new LayeredStore(base.rows, writeSet, base.meter, this.tables)
    this.rows = new Rows(this.#store, base.work, base.meter)
    this.rows.begin(true)
    base.merges.beginWrite()
    this.hasTransactionIds = base.hasTransactionIds
    this.#transactionId = transactionId
    this.writeSet = writeSet
    this.#hasChangedSchema = hasChangedSchema
    this.#statement = state.statement
    this.engineLevel = base.engineLevel
    this.#committedDefinitions = base.tables.definitions
    this.meter = base.meter
    this.work = base.work
    this.locks = locks
    this.snapshot = snapshot
    this.isDeferred = isDeferred
    this.skipsActions = skipsActions
    this.committed = base.rows
    this.stampMs = base.stampMs
    this.forecast =
      base.engineLevel >= LARGE_COMMITS_LEVEL
        ? new CommitForecast(base.meter, this.tables, this.writeSet)
        : null
  }

  transactionId(): number {
    this.lacksTransactionId = this.#transactionId === 0
    return this.#transactionId
  }

  noteWithoutXmin(row: Buffer): void {
    this.#withoutXmin.push(row)
  }

  /** O15: completes the rows of a finished run with the id that the transaction has got since. */
  fillXmin(transactionId: number): void {
    for (const row of this.#withoutXmin) fillXmin(row, transactionId)
    for (const [key, { bytes }] of this.#store.written)
      if (bytes !== null && kindAt(key) === kinds.row) fillXmin(bytes, transactionId)
    this.lacksTransactionId = false
  }

  /** The keys that were read from the applied state; null if a range was. */
  get storedReads(): Iterable<ByteString> | null {
    return this.#store.hasReadRange ? null : this.#store.stored.keys()
  }

  /** O15: whether the run would read the same from the applied state again. It can miss. */
  hasCurrentReads({ rows, tables, layers, engineLevel }: CommandContext): boolean {
    const { watched, hasExpiry } = this.tables
    if (hasExpiry || (watched !== null && layers.merging.length > 0)) return false
    if (watched?.entries().some(([id, changes]) => tables.changesOf(id) !== changes)) return false
    if (tables.definitions !== this.#committedDefinitions || engineLevel !== this.engineLevel) return false
    for (const [key, before] of this.#store.stored) {
      if (layers.merging.length > 0 && layers.overlapping(key, `${key}\0`) !== undefined) return false
      const now = rows.get(key)
      if (now !== before && (now === null || before === null || !now.equals(before))) return false
    }
    return true
  }

  /** Whether the run has read this record from the applied state. */
  hasFound(key: ByteString): boolean {
    return this.#store.stored.get(key) != null
  }

  /**
   * P12: after a rewrite or a validation, committed rows can reference an uncommitted one, whose loss would leave no
   * trace in the net changes. It is kept in the range of the change log, which a write set does not otherwise use.
   */
  noteLost(keyspace: TableKeyspace, { key, bytes }: ReturnedRow): void {
    const seq = seqOf(bytes)
    if (this.#hasChangedSchema && seq >= PROVISIONAL_SEQ)
      this.rows.putIndex(keyspace.change(seq) + key, bytes)
  }

  noteTokens(storageKey: ByteString, removed: number, added: number, kept: number): void {
    this.#tokens ??= new Map()
    const known = this.#tokens.get(storageKey)
    this.#tokens.set(storageKey, {
      removed: known?.removed || removed,
      added: added || (known?.added ?? 0),
      kept: known?.added ? 0 : kept,
    })
  }

  /** F19: a new index has added to the tokens of a committed row that the transaction replaces. */
  recountTokens(storageKey: ByteString, removed: number): void {
    this.#tokens ??= new Map()
    this.#tokens.set(storageKey, { removed, added: 0, isRecount: true })
  }

  isUncommitted({ id }: TableDefinition, index: IndexShape): boolean {
    const old = this.#hasChangedSchema ? this.#committedDefinitions.tableById(id) : null
    return old !== null && isAddedSince(old, index)
  }

  mayAwaitCheck(table: TableDefinition, { bytes }: ReturnedRow): boolean {
    return seqOf(bytes) >= PROVISIONAL_SEQ && this.#statement?.isOuterTarget(table) === true
  }

  boundRange(from: ByteString, to: ByteString, most: number): ByteString {
    let count = 0
    for (const { key } of this.writeSet.range(from, to)) if (count++ === most) return key
    return to
  }

  /** Staged keys are final. A private table has no others, and those that the cluster assigns later are all higher. */
  hiddenKeyIn(table: number): number {
    return this.tables.takeIds(this.stampMs, 1) - (this.writeSet.isPrivate(table) ? PROVISIONAL_SEQ : 0)
  }

  checkFiles(table: TableDefinition, row: Tuple): void {
    if (this.engineLevel >= FILES_LEVEL && this.writeSet.isPrivate(table.id))
      checkWithoutStoredFiles(table, row)
  }

  /** Ends the run, and returns its changes other than `entries`. */
  finish(): WrittenRecords {
    this.#store.forecast = this.forecast
    this.rows.commit()
    const { written } = this.#store
    const noted = this.#tokens
    if (noted === null) return written
    for (const pair of written) {
      const tokens = noted.get(pair[0])
      if (tokens !== undefined && noted.delete(pair[0])) pair[1] = { ...pair[1], tokens }
    }
    // The rest are unchanged rows that have entered a new index.
    for (const [key, tokens] of noted) {
      const record = this.writeSet.get(key)
      if (record !== undefined) written.push([key, { ...record, tokens }])
    }
    return written
  }
}

/** The tables as a transaction sees them. Their counters change only at its commit. */
class PrivateTables {
  readonly definitions: Definitions
  readonly takeSeq: () => number
  readonly takeIds: (stampMs: number, count: number) => number
  /** The run has used the expiry of rows. */
  hasExpiry = false
  /** The change counters of the tables whose row counts or ranges the run has read. */
  watched: Map<number, number> | null = null
  readonly #base: CommandContext
  readonly #state: PrivateState

  constructor(base: CommandContext, state: PrivateState) {
    this.definitions = state.definitions
    this.takeSeq = this.takeIds = state.takeNumber
    this.#base = base
    this.#state = state
  }

  watch(id: number): void {
    this.watched = (this.watched ?? new Map()).set(id, this.changesOf(id))
  }

  rowsOf(id: number): number {
    this.watch(id)
    return this.#base.tables.rowsOf(id) + this.#state.writeSet.addedRows(id)
  }

  changesOf(id: number): number {
    return this.#base.tables.changesOf(id)
  }

  count(): void {}

  noteKeyChange(id: number): void {
    this.#state.noteKeyChange?.(id)
  }

  expiredSeq(table: TableDefinition, ms: number): number {
    this.hasExpiry ||= table.kind === 'stream'
    return this.#base.tables.expiredSeq(table, ms)
  }

  /** D4: the commit fails if a private table is logged, unless its rows are copies. */
  logged(schema: Definitions, table: TableDefinition): ReturnType<WriteContext['replication']['logged']> {
    return this.#state.writeSet.isPrivate(table.id) ? null : this.#base.replication.logged(schema, table)
  }
}

/** The rows that noteLost() has kept. */
export function lostRows(writeSet: WriteSet, keyspace: TableKeyspace): ReturnedRow[] {
  const { from, to } = keyspace.changes(0)
  return lostRowsIn([...writeSet.range(from, to)], keyspace)
}

/** The same for some of those records. */
export function lostRowsIn(entries: readonly WrittenEntry[], keyspace: TableKeyspace): ReturnedRow[] {
  const { length } = keyspace.change(0)
  return entries.flatMap(({ key, value: { bytes } }) =>
    bytes === null ? [] : { key: key.slice(length), bytes },
  )
}

/** A write set on top of the applied state. */
export class LayeredStore implements EngineStore {
  /** None of these keys is in the write set. */
  readonly stored = new Map<ByteString, Buffer | null>()
  readonly written: [ByteString, WrittenRecord][] = []
  hasReadRange = false
  forecast: CommitForecast | null = null
  readonly #base: Rows
  readonly #tables: PrivateTables | undefined
  readonly #writeSet: WriteSet
  readonly #meter: CostMeter

  constructor(base: Rows, writeSet: WriteSet, meter: CostMeter, tables?: PrivateTables) {
    this.#tables = tables
    this.#meter = meter
    this.#base = base
    this.#writeSet = writeSet
  }

  get(key: ByteString): Buffer | null {
    const known = this.stored.get(key)
    if (known !== undefined) return known
    const written = this.#writeSet.get(key)
    if (written !== undefined) return written.bytes
    const value = this.#base.get(key)
    this.stored.set(key, value)
    return value
  }

  range(from: ByteString, to: ByteString, limit: number, valueBytes: number): readonly Row[] {
    this.hasReadRange = true
    this.#tables?.watch(tableAt(from))
    const found: Row[] = []
    const written = this.#writeSet.range(from, to)
    let next = written.next().value
    const addWritten = (until: ByteString): void => {
      for (; next !== undefined && next.key < until && found.length < limit; next = written.next().value) {
        // Nothing limits the deleted records that a range passes over.
        this.#meter.progress(RECORD_TOKENS)
        if (next.value.bytes !== null) found.push({ key: next.key, value: next.value.bytes })
      }
    }
    for (let cursor = from, size = limit; found.length < limit; size *= 2) {
      const rows = this.#base.range(cursor, to, size, valueBytes)
      for (const row of rows) {
        addWritten(row.key)
        if (next?.key !== row.key) found.push(row)
        cursor = `${row.key}\0`
      }
      if (rows.length === size) continue
      addWritten(to)
      break
    }
    return found.slice(0, limit)
  }

  /** A row is read with get() before it is changed, unless its key is new. */
  put(key: ByteString, value: Buffer | null): void {
    const bytes = value && copyToKeep(value, 0, value.length)
    this.written.push([key, kindAt(key) === kinds.row ? this.#rowRecord(key, bytes) : entryRecord(bytes)])
  }

  #rowRecord(key: ByteString, bytes: Buffer | null): WrittenRecord {
    const replaced = this.stored.get(key)
    const replacedSeq = replaced ? seqOf(replaced) : 0
    const replacedBorn = replaced ? bornOf(replaced) : 0
    if (this.forecast === null) return { bytes, replacedSeq, replacedBorn }
    const replacedBytes = replaced ? countedSize(replaced) : 0
    const { sharePerRow, newSharePerRow } = this.forecast
    const earlier = replaced === undefined ? this.#writeSet.get(key)?.commitShare : undefined
    const grown = earlier === undefined ? 0 : earlier + newSharePerRow
    const commitShare = Math.max(sharePerRow, grown, replacedBytes / limits.sqlFoundBytes)
    const commitCost = this.forecast.costPerRow
    return { bytes, replacedSeq, replacedBorn, replacedBytes, commitShare, commitCost }
  }

  dropRange(): never {
    throw new Error('A local run cannot drop a range')
  }
}
