/**
 * In-memory state of SQL tables: the schema, row counts, and the last `_seq`, row id, transaction id and
 * clock_timestamp() issued. It is replicated state. Changes since commit() can be rolled back (R2).
 */

import { assert } from '../../lib/assert.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import { nextTick } from '../../lib/clock-ticks.ts'
import { firstOwnNumber, type GroupIdentity, UNSHARDED } from '../../protocol/shards.ts'
import type { Definitions, NamespaceDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import {
  decodeNamespace,
  decodeTable,
  encodeNamespace,
  encodeTable,
} from '../../sql/schema/definition-codec.ts'
import { decodeObject, encodeObject } from '../../sql/schema/object-codec.ts'
import { type SavedObjects, Schema } from '../../sql/schema/schema.ts'
import type { SchemaChange, SchemaRefusal } from '../../sql/schema/schema-change.ts'
import { DROP_SEQ_LEVEL, FIRST_LEVEL, FIXES_10_LEVEL, TABLE_HISTORY_LEVEL } from '../history/versions.ts'
import { MaintenanceState } from './maintenance/maintenance-state.ts'
import { SequenceCounters } from './sequence-counters.ts'

/** The start of 2024. Numbers derived from the time stay below 2^53 until 2093. */
const EPOCH_MS = 1_704_067_200_000
const PER_MS = 4_096
/** While `_seq` is ahead of the time, it grows more slowly until the time has caught up. */
const AHEAD_PER_MS = PER_MS / 2

const FIRST_XID = 3

const DEFAULT_NAMESPACE: NamespaceDefinition = {
  name: 'default',
  revision: 1,
  createdMs: 0,
  options: {},
  isPlain: false,
}

interface Counter {
  rows: number
  changes: number
  /** See keyChangeSeqOf(). It is not saved, because only the statements that are running on this node need it. */
  keyChangeSeq: number
}

/** How far `_seq` may be ahead of the time before it gets a new origin. */
const AHEAD_MS = 1_000

/** The time from which `_seq` tracks elapsed time although it is ahead of the clock, and the last `_seq` by then. */
interface SeqOrigin {
  readonly ms: number
  readonly seq: number
}

const NO_SEQ_ORIGIN: SeqOrigin = { ms: Number.POSITIVE_INFINITY, seq: 0 }

interface Undo extends Readonly<Counter> {
  readonly counter: Counter
}

/** What the format of the saved state includes. */
export interface TablesFormat {
  readonly hasSeqOrigin: boolean
  readonly hasObjects: boolean
  readonly hasRulesEpoch: boolean
  readonly hasTransactionIds: boolean
  readonly hasClockTick: boolean
}

/** The read-only part of Tables, for code outside the engine. */
export interface TablesView
  extends Pick<
    Tables,
    | 'definitions'
    | 'lastSeq'
    | 'lastTick'
    | 'nextTransactionId'
    | 'rowsOf'
    | 'changesOf'
    | 'keyChangeSeqOf'
    | 'seqAt'
    | 'timeOf'
    | 'expiredSeq'
  > {
  readonly sequences: Pick<SequenceCounters, 'counterOf'>
  readonly maintenance: Pick<
    MaintenanceState,
    | 'epoch'
    | 'changedDirectories'
    | 'storage'
    | 'storages'
    | 'job'
    | 'jobs'
    | 'flushOf'
    | 'lastFlushOf'
    | 'lastJob'
    | 'userExports'
    | 'flushes'
    | 'nextFlush'
    | 'schemaJobOf'
    | 'tasks'
    | 'directory'
    | 'directoryOf'
    | 'directories'
    | 'exportedSeq'
    | 'unwritten'
    | 'cleanupOf'
  >
}

export class Tables {
  /** Storages, jobs and the export directories of tables. */
  readonly maintenance: MaintenanceState
  readonly sequences = new SequenceCounters()
  #schema = Schema.of(0, [DEFAULT_NAMESPACE], [])
  #committedSchema = this.#schema
  /** The ids of the tables that were created and dropped since commit(). */
  #created: readonly number[] = []
  #dropped: readonly number[] = []
  /** By the tables' ids. */
  readonly #counters = new Map<number, Counter>()
  /** Before each change since commit(), oldest first. */
  #undo: Undo[] = []
  #lastSeq = 0
  #committedSeq = 0
  #lastId = 0
  #committedId = 0
  #lastTransactionId = 0
  #committedTransactionId = 0
  #lastTick = 0
  #committedTick = 0
  #seqOrigin = NO_SEQ_ORIGIN
  #committedSeqOrigin = NO_SEQ_ORIGIN
  hasTime = true
  readonly #group: GroupIdentity

  constructor(group = UNSHARDED) {
    this.#group = group
    this.maintenance = new MaintenanceState(group)
  }

  /**
   * Creates the initial schema when the cluster reaches the version that introduced SQL. A new cluster has no time at
   * that point, so this is called again for its first entry that has one.
   */
  begin(stampMs: number): void {
    const schema = Schema.of(0, [{ ...DEFAULT_NAMESPACE, createdMs: stampMs }], [], undefined, this.#group)
    this.#schema = this.#schema.nextOid === 0 ? schema : schema.numbered()
    this.maintenance.begin(stampMs)
    this.hasTime = stampMs > 0
    this.commit()
  }

  /** Called when the cluster reaches version 12. */
  assignOids(): void {
    this.#schema = this.#schema.numbered()
    this.commit()
  }

  /** Immutable: a schema change replaces it. */
  get definitions(): Definitions {
    return this.#schema
  }

  /** The `_seq` of the newest change of any table. */
  get lastSeq(): number {
    return this.#lastSeq
  }

  get lastId(): number {
    return this.#lastId
  }

  /** M22: ids continue above those of every old group. */
  continueIdsAfter(lastId: number): void {
    this.#lastId = Math.max(this.#lastId, lastId)
  }

  rowsOf(id: number): number {
    return this.#counters.get(id)?.rows ?? 0
  }

  /** The number of row changes since the table was created or truncated. */
  changesOf(id: number): number {
    return this.#counters.get(id)?.changes ?? 0
  }

  /** P15: no row of the table has got another primary key after this `_seq`. */
  keyChangeSeqOf(id: number): number {
    return this.#counters.get(id)?.keyChangeSeq ?? 0
  }

  /** Must follow the change. A table that no longer exists is ignored. */
  noteKeyChange(id: number): void {
    const counter = this.#counters.get(id)
    if (counter === undefined) return
    this.#undo.push({ ...counter, counter })
    counter.keyChangeSeq = this.#lastSeq
  }

  /** Counts a row change. `rowsChange` is 1 for an insert, -1 for a delete, and otherwise 0. */
  count(id: number, rowsChange: number, changes = 1): void {
    const counter = this.#counters.get(id)
    assert(counter !== undefined, () => `There is no table ${id}`)
    const last = this.#undo.at(-1)
    if (last?.counter !== counter)
      this.#undo.push({
        counter,
        rows: counter.rows,
        changes: counter.changes,
        keyChangeSeq: counter.keyChangeSeq,
      })
    counter.rows += rowsChange
    counter.changes += changes
    assert(counter.rows >= 0, () => `Table ${id} has ${counter.rows} rows`)
  }

  /** `_seq` of a change, or the first of several: unique, in the order of the log, and never lower after a restore. */
  takeSeq(stampMs: number, count = 1): number {
    const first = Math.max(this.#lastSeq + 1, this.#firstSeqAt(stampMs))
    this.#lastSeq = first + count - 1
    return first
  }

  /** The highest `_seq` that a change before `ms` can have. */
  seqAt(ms: number): number {
    return this.#firstSeqAt(ms) - 1
  }

  /** The latest time at which a change with this `_seq` can have been made. */
  timeOf(seq: number): number {
    const { ms: beganMs, seq: first } = this.#seqOrigin
    const byTime = EPOCH_MS + Math.floor(seq / PER_MS)
    return seq > first ? Math.min(byTime, beganMs + Math.floor((seq - first) / AHEAD_PER_MS)) : byTime
  }

  #firstSeqAt(ms: number): number {
    const { ms: beganMs, seq } = this.#seqOrigin
    const byTime = numberAt(ms)
    return ms < beganMs ? byTime : Math.max(byTime, seq + 1 + (ms - beganMs) * AHEAD_PER_MS)
  }

  /** Q15: stream rows written up to this `_seq` have expired at `ms` (log time). 0 for other tables. */
  expiredSeq({ kind, options, expiredSeq }: TableDefinition, ms: number): number {
    return kind === 'stream' ? Math.max(expiredSeq, this.seqAt(ms - options.ttlSeconds * 1000 + 1)) : 0
  }

  /**
   * Prepares the tables for a restored cluster: numbers continue after any that were issued before `lastMs`, and
   * exported files are forgotten. `nowMs` is the time of the restore, or null if the saved state cannot hold it.
   */
  beginAfterRestore(lastMs: number, nowMs: number | null, keepsExports = false): void {
    const last = this.seqAt(lastMs)
    this.#lastSeq = Math.max(this.#lastSeq, last)
    this.#lastId = Math.max(this.#lastId, last)
    if (nowMs !== null) this.#seqOrigin = { ms: nowMs, seq: this.#lastSeq }
    if (!keepsExports) this.maintenance.forgetFiles()
    this.commit()
  }

  /**
   * Reserves `count` unique ids, derived from the time like `_seq`, and returns the first. They are as far apart as the
   * cluster has groups (M16).
   */
  takeIds(stampMs: number, count: number): number {
    const first = firstOwnNumber(following(this.#lastId, stampMs), this.#group)
    this.#lastId = first + (count - 1) * (this.#group.count + 1)
    return first
  }

  /** The last clock_timestamp() that a committed write has used. */
  get lastTick(): number {
    return this.#lastTick
  }

  takeTick(clockMicros: number): number {
    this.#lastTick = nextTick(this.#lastTick, clockMicros)
    return this.#lastTick
  }

  /** Later ticks follow one that a gateway node has issued. */
  continueTicksAfter(tick: number): void {
    this.#lastTick = Math.max(this.#lastTick, tick)
  }

  /** D21: PostgreSQL gives a special meaning to the ids whose low 32 bits are 0, 1 or 2. */
  get nextTransactionId(): number {
    const next = this.#lastTransactionId + 1
    return next + Math.max(0, FIRST_XID - (next >>> 0))
  }

  takeTransactionId(): number {
    this.#lastTransactionId = this.nextTransactionId
    return this.#lastTransactionId
  }

  /**
   * Where a counter starts that the cluster gets with an upgrade. The cluster may have been restored from a backup of
   * one that was upgraded later and used that counter. The origin of `_seq` is where that restore would have set it.
   */
  get newCounterFloor(): number {
    return this.#seqOrigin.seq
  }

  /** Called when the cluster reaches the version that has ids. */
  beginTransactionIds(): void {
    this.#lastTransactionId = this.newCounterFloor
    this.commit()
  }

  /** After a restore: the counter is slower than `_seq`, so no id that was issued before `lastMs` is issued again. */
  skipTransactionIds(lastMs: number): void {
    this.#lastTransactionId = Math.max(this.#lastTransactionId, this.seqAt(lastMs))
    this.commit()
  }

  /** Reserves `count` consecutive OIDs, and returns the first. */
  takeOids(count: number): number {
    this.#schema = this.#schema.withReservedOids(count)
    return this.#schema.nextOid - count
  }

  /** Replaces definitions. Returns the ids that no table has any more, or why nothing has changed (Q5). */
  change(
    change: SchemaChange,
    nowMs: number,
    takeId: (after: TableDefinition) => number,
    level = FIRST_LEVEL,
  ): readonly number[] | SchemaRefusal {
    const rowsOf = (id: number): number => this.rowsOf(id)
    const expiredSeqOf = (table: TableDefinition): number => this.expiredSeq(table, nowMs)
    // Q14: a client that had all rows of the old table must be behind the floor of any table that takes its place.
    const endsTable = change.tables.some(({ after, isEmptied }) => after === null || isEmptied)
    const lastSeq = this.#lastSeq + Number(endsTable && level >= DROP_SEQ_LEVEL)
    const alterSeq = level >= FIXES_10_LEVEL ? lastSeq + 1 : null
    const isHistoryBounded = level >= TABLE_HISTORY_LEVEL
    const circumstances = { nowMs, lastSeq, alterSeq, isHistoryBounded, rowsOf, expiredSeqOf, takeId }
    const changed = this.#schema.changed(change, circumstances)
    if (typeof changed === 'string') return changed
    this.#lastSeq = lastSeq
    for (const { id } of change.tables)
      this.#lastSeq = Math.max(this.#lastSeq, changed.schema.tableById(id)?.floorSeq ?? 0)
    const hasStream = change.tables.some(({ after }) => after?.kind === 'stream')
    // Stream expiry relies on `_seq`, which may be ahead after a restore, or if the clocks said it was before 2024.
    if (hasStream && this.#lastSeq > this.#firstSeqAt(nowMs + AHEAD_MS)) {
      this.#seqOrigin = { ms: nowMs, seq: this.#lastSeq }
    }
    this.#schema = changed.schema
    for (const id of changed.made) this.#counters.set(id, { rows: 0, changes: 0, keyChangeSeq: 0 })
    this.#created = [...this.#created, ...changed.made]
    this.#dropped = [...this.#dropped, ...changed.left]
    return changed.left
  }

  /** M7: the definitions that have changed since commit(), or with `isAll` every one; null if there are none. */
  schemaChanges(isAll: boolean): Required<SchemaChange> | null {
    const earlier = isAll ? Schema.of(0, [], []) : this.#committedSchema
    return earlier === this.#schema ? null : this.#schema.changesSince(earlier)
  }

  commit(): void {
    if (this.#undo.length > 0) this.#undo = []
    this.#committedSeq = this.#lastSeq
    this.#committedId = this.#lastId
    this.#committedTick = this.#lastTick
    this.#committedTransactionId = this.#lastTransactionId
    this.#committedSeqOrigin = this.#seqOrigin
    this.sequences.commit()
    if (this.#committedSchema !== this.#schema) this.#adopt()
    this.maintenance.commit()
  }

  rollBack(): void {
    for (const { counter, rows, changes, keyChangeSeq } of this.#undo.reverse()) {
      counter.rows = rows
      counter.changes = changes
      counter.keyChangeSeq = keyChangeSeq
    }
    this.#undo = []
    this.#lastSeq = this.#committedSeq
    this.#lastId = this.#committedId
    this.#lastTick = this.#committedTick
    this.#lastTransactionId = this.#committedTransactionId
    this.#seqOrigin = this.#committedSeqOrigin
    this.#schema = this.#committedSchema
    for (const id of this.#created) this.#counters.delete(id)
    this.#created = []
    this.#dropped = []
    this.sequences.rollBack()
    this.maintenance.rollBack()
  }

  save(
    writer: ByteWriter,
    { hasSeqOrigin, hasObjects, hasRulesEpoch, hasTransactionIds, hasClockTick }: TablesFormat,
  ): void {
    writer.u64(this.#lastSeq)
    writer.u64(this.#lastId)
    if (hasTransactionIds) writer.u64(this.#lastTransactionId)
    if (hasClockTick) writer.u64(this.#lastTick)
    writer.u64(this.#schema.epoch)
    const { namespaces } = this.#schema
    writer.u32(namespaces.length)
    for (const namespace of namespaces) writer.bytes(encodeNamespace(namespace))
    writer.u32(this.#counters.size)
    for (const [id, { rows, changes }] of this.#counters) {
      writer.u64(rows)
      writer.u64(changes)
      const versions = this.#schema.versionsOf(id)
      writer.u32(versions.length)
      for (const table of versions) writer.bytes(encodeTable(table))
    }
    if (hasObjects) saveObjects(writer, this.#schema)
    if (hasRulesEpoch) writer.u64(this.#schema.rulesEpoch)
    if (hasObjects) this.sequences.save(writer)
    this.maintenance.save(writer)
    if (!hasSeqOrigin) return
    const { ms, seq } = this.#seqOrigin
    writer.u64(ms === NO_SEQ_ORIGIN.ms ? 0 : ms)
    writer.u64(seq)
  }

  /** `reader` is null if the saved state predates tables. */
  load(
    reader: ByteReader | null,
    { hasSeqOrigin, hasObjects, hasRulesEpoch, hasTransactionIds, hasClockTick }: TablesFormat,
  ): void {
    this.#lastSeq = reader?.u64() ?? 0
    this.#lastId = reader?.u64() ?? 0
    this.#lastTransactionId = hasTransactionIds ? (reader?.u64() ?? 0) : 0
    this.#lastTick = hasClockTick ? (reader?.u64() ?? 0) : 0
    const epoch = reader?.u64() ?? 0
    this.#counters.clear()
    const namespaces = [DEFAULT_NAMESPACE]
    const tables: ReturnType<typeof decodeTable>[][] = []
    if (reader !== null) {
      namespaces.splice(0, 1, ...Array.from({ length: reader.u32() }, () => decodeNamespace(reader.bytes())))
      for (let left = reader.u32(); left > 0; left--) {
        const counter = { rows: reader.u64(), changes: reader.u64(), keyChangeSeq: this.#lastSeq }
        const versions = Array.from({ length: reader.u32() }, () => decodeTable(reader.bytes()))
        tables.push(versions)
        this.#counters.set(versions.at(-1)?.id ?? 0, counter)
      }
    }
    this.#schema = Schema.of(
      epoch,
      namespaces,
      tables,
      hasObjects && reader !== null ? loadObjects(reader, hasRulesEpoch) : undefined,
      this.#group,
    )
    this.hasTime = reader === null || this.#schema.namespace(DEFAULT_NAMESPACE.name)?.createdMs !== 0
    this.#committedSchema = this.#schema
    this.#undo = []
    this.sequences.load(hasObjects ? reader : null)
    this.maintenance.load(reader)
    const seqOrigin =
      hasSeqOrigin && reader !== null ? { ms: reader.u64(), seq: reader.u64() } : NO_SEQ_ORIGIN
    this.#seqOrigin = seqOrigin.ms === 0 ? NO_SEQ_ORIGIN : seqOrigin
    this.commit()
  }

  #adopt(): void {
    const { epoch, objectEpoch } = this.#committedSchema
    // F11: temporary sequences are dropped without a new epoch.
    if (this.#schema.objectEpoch !== objectEpoch || this.#schema.epoch === epoch)
      this.sequences.keepOnly(this.#schema)
    this.#committedSchema = this.#schema
    for (const id of this.#dropped) this.#counters.delete(id)
    this.#dropped = []
    this.#created = []
  }
}

function saveObjects(writer: ByteWriter, { nextOid, objectEpoch, objects }: SavedObjects): void {
  writer.u32(nextOid)
  writer.u64(objectEpoch)
  writer.list(objects, (object) => writer.bytes(encodeObject(object)))
}

function loadObjects(reader: ByteReader, hasRulesEpoch: boolean): SavedObjects {
  return {
    nextOid: reader.u32(),
    objectEpoch: reader.u64(),
    objects: reader.list(() => decodeObject(reader.bytes())),
    rulesEpoch: hasRulesEpoch ? reader.u64() : 0,
  }
}

function following(last: number, stampMs: number): number {
  return Math.max(last + 1, numberAt(stampMs))
}

function numberAt(ms: number): number {
  return (ms - EPOCH_MS) * PER_MS
}
