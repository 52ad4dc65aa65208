/**
 * The staging of one table (L5). The write set has its finished rows and index entries. This adds the records that a
 * local run leaves to the commit, exactly as TableRows would write them: the change log, tombstones, topic messages
 * and the entries of the replication log.
 */

import { changedReferences } from '../../../engine/files/file-links.ts'
import { messageKey, messageRecord, routesChecksum } from '../../../engine/layers/layer-messages.ts'
import { discardedKey, discardedRange, isInserted } from '../../../engine/replication/table-log.ts'
import type { AddressedMessage } from '../../../engine/topics/partitions.ts'
import { WriteBudget } from '../../../engine/write-plans/budget.ts'
import type { PrivateContext } from '../../../engine/write-plans/private-context.ts'
import { shapeOf } from '../../../engine/write-plans/table-shape.ts'
import { WritePlanTables } from '../../../engine/write-plans/targets.ts'
import { batchesOf, type WrittenCursor } from '../../../engine/write-plans/written-records.ts'
import { must } from '../../../lib/assert.ts'
import { dataViewOf } from '../../../lib/byte-ranges.ts'
import { type ByteString, fromByteString } from '../../../lib/bytes.ts'
import { RecordBatch } from '../../../lib/record-batch.ts'
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import {
  beginChange,
  hasLossyKey,
  readTombstone,
  tombstoneOf,
  writeTombstone,
} from '../../../sql/rows/changes.ts'
import { StoredRow, seqOf, setSeq } from '../../../sql/rows/row-codec.ts'
import {
  keySuffix,
  kinds,
  type StorageKeyRange,
  TableKeyspace,
  writeChangeSuffix,
} from '../../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../../sql/schema/file-columns.ts'
import { routesOf } from '../../../sql/schema/topics.ts'
import type { LayeredTable } from '../../../sql/write-format/commit-request.ts'
import { type RunMerge, SpilledTable, spilledOf } from '../state/spilled-table.ts'
import { checkCanceled, locally } from '../work.ts'
import { HiddenKeys } from './hidden-keys.ts'
import type { LayerStager, RecordStream } from './layer-stager.ts'
import { type LoggedRow, LogStaging } from './stage-log.ts'

/** A batch ends at either size. What its rows need of the store is read in one local run. */
const [BATCH_RECORDS, BATCH_BYTES] = [500, 256 * 1024]
/** The share of sqlWriteSetBytes that outdated changes take before they go to the temporary file. */
const OUTDATED_SHARE = 1 / 8
const NO_MESSAGES: readonly AddressedMessage[] = []

/** The net change of a row, with its provisional `_seq` in the layer. Its record is the last of `batch`. */
class StagedRow implements LoggedRow {
  readonly seq: number
  readonly replacedSeq: number
  readonly replacedBorn: number
  readonly isDeleted: boolean
  readonly isNew: boolean
  readonly batch: RecordBatch
  readonly at: number
  before: Buffer | null = null
  /** The `_seq` of the tombstone that it replaces; 0 if there is none. */
  deletedSeq = 0
  messages = NO_MESSAGES
  isDebtor = false
  keepsValues = false

  constructor(batch: RecordBatch, seq: number, { replacedSeq, replacedBorn }: WrittenCursor) {
    this.batch = batch
    this.at = batch.count - 1
    this.seq = seq
    this.replacedSeq = replacedSeq
    this.replacedBorn = replacedBorn
    this.isDeleted = batch.isDeletion(this.at)
    this.isNew = !this.isDeleted && isInserted(batch.bytes, batch.valueStart(this.at))
    // Q14: a key that is deleted and inserted again keeps its creation `_seq`.
    this.setBorn(replacedSeq > 0 ? replacedBorn : seq)
  }

  get key(): ByteString {
    return keySuffix(this.batch.key(this.at))
  }

  get bytes(): Buffer | null {
    return this.batch.value(this.at)
  }

  setBorn(born: number): void {
    if (!this.isDeleted) setSeq(this.batch.bytes, this.batch.valueStart(this.at), this.seq, born)
  }
}

export class TableStaging {
  readonly #stager: LayerStager
  readonly #table: TableDefinition
  readonly #keyspace: TableKeyspace
  readonly #routesChecksum: number
  /** The old version of every row is needed, for its messages or its files. */
  readonly #comparesRows: boolean
  /** That of a deleted row is needed for its tombstone. */
  readonly #hasLossyKey: boolean
  readonly #streams: Readonly<Record<'rows' | 'changes' | 'tombstones' | 'messages', RecordStream>>
  readonly #log: LogStaging | null
  readonly #prefix: DataView
  readonly #batch = new RecordBatch()
  /** The entries of the change log that the rows make obsolete. They come in no order, and so are sorted in runs. */
  readonly #outdated = new RecordBatch()
  #outdatedRuns = SpilledTable.EMPTY
  #hiddenKeys: HiddenKeys | null = null
  #hasTombstones = false
  readonly #counts = { insertedRows: 0, deletedRows: 0, changedRows: 0 }
  #replaced: LayeredTable['replaced'] = null

  constructor(stager: LayerStager, table: TableDefinition) {
    const { actor, transaction } = stager.run.call
    const { definitions } = transaction.privateState()
    this.#stager = stager
    this.#table = table
    this.#keyspace = TableKeyspace.visibleTo(actor.owner, table)
    this.#prefix = dataViewOf(fromByteString(this.#keyspace.prefix))
    this.#hasLossyKey = hasLossyKey(table)
    this.#routesChecksum = routesChecksum(definitions, table)
    this.#comparesRows = routesOf(definitions, table).length + fileColumnsOf(table).length > 0
    const isLogged = stager.run.host.group.state.replication.logged(definitions, table) !== null
    const isCopied = transaction.rewriteOf(table) !== undefined
    this.#log = isLogged && !isCopied ? new LogStaging(stager, table, this.#keyspace) : null
    this.#streams = {
      rows: stager.openStream(),
      changes: stager.openStream(),
      tombstones: stager.openStream(),
      messages: stager.openStream(),
    }
  }

  /** Returns what the commit must know. */
  *run(): Pauses<LayeredTable> {
    const { run } = this.#stager
    const keyspace = this.#keyspace
    const { hasKey, indexes } = shapeOf(this.#table)
    const { from, to } = keyspace.range(kinds.deleted)
    if (hasKey) this.#hasTombstones = yield* locally(run, ({ rows }) => rows.range(from, to, 1, 0).length > 0)
    else this.#hiddenKeys = yield* HiddenKeys.reserve(run)
    for (const rows = this.#written(keyspace.range(kinds.row)); rows.current !== undefined;)
      yield* this.#stageRows(this.#takeRows(rows))
    for (const stream of Object.values(this.#streams)) stream.endBlock()
    if (this.#log !== null) yield* this.#finishLog(this.#log)
    yield* this.#sortOutdated()
    yield* this.#copy(this.#outdatedRuns.merged(keyspace.all, [this.#outdated]), copyRecord)
    // The write set can also have entries of indexes that are gone.
    for (const index of indexes) {
      const { id } = index.definition
      const hidden = this.#hiddenKeys
      const entries = this.#written({ from: keyspace.index(id), to: keyspace.index(id + 1) })
      yield* this.#copy(entries, (out, entry) =>
        hidden === null
          ? copyRecord(out, entry)
          : out.add(hidden.finalEntryKey(index, entry.key), hidden.finalEntryValue(entry.record.bytes)),
      )
    }
    return {
      table: this.#table.id,
      ...this.#counts,
      replaced: this.#replaced,
      routesChecksum: this.#routesChecksum,
      isLogged: this.#log !== null,
    }
  }

  #written(range: StorageKeyRange): RunMerge {
    const writes = this.#stager.run.call.transaction.state.writeSet.writesOf(this.#table.id)
    return spilledOf(writes).merged(range, batchesOf(writes.records.range(range.from, range.to)))
  }

  /** Visits the records in batches. */
  *#each(source: RunMerge, visit: (record: WrittenCursor) => void): Pauses {
    while (source.current !== undefined) {
      visitBatch(source, visit)
      yield* this.#stager.endBatch()
    }
  }

  *#finishLog(log: LogStaging): Pauses {
    yield* this.#each(this.#written(discardedRange(this.#keyspace)), ({ key, record }) =>
      log.addDiscarded({ key: discardedKey(this.#keyspace, key), bytes: record.bytes as Buffer }),
    )
    log.end()
  }

  *#copy(source: RunMerge, write: (out: RecordBatch, record: WrittenCursor) => void): Pauses {
    const stream = this.#stager.openStream()
    yield* this.#each(source, (record) => {
      write(stream.out, record)
      stream.endRecord()
    })
    stream.endBlock()
  }

  /** The rows are valid until the next call. */
  #takeRows(source: RunMerge): readonly StagedRow[] {
    const batch = this.#batch
    const rows: StagedRow[] = []
    batch.clear()
    visitBatch(source, (record) => {
      const { rowStart } = record
      if (rowStart < 0 && record.replacedSeq === 0) return 0
      batch.begin()
      if (this.#hiddenKeys === null) batch.copy(record.view, record.keyStart, record.keyEnd)
      else batch.byteString(this.#hiddenKeys.final(record.key))
      if (rowStart < 0) batch.endDeletion()
      else {
        batch.endKey()
        batch.copy(record.view, rowStart, record.end)
        batch.endValue()
      }
      rows.push(new StagedRow(batch, this.#stager.takeSeq(), record))
      return record.replacedBytes
    })
    return rows
  }

  *#stageRows(rows: readonly StagedRow[]): Pauses {
    const { run } = this.#stager
    const incomplete = rows.filter((row) => this.#needsOldRow(row))
    const inserted = this.#hasTombstones ? rows.filter(({ replacedSeq }) => replacedSeq === 0) : []
    if (incomplete.length + inserted.length > 0 || this.#comparesRows)
      yield* locally(run, (context) => {
        this.#readOldRows(context, incomplete)
        this.#readTombstones(context, inserted)
        if (this.#comparesRows) this.#compare(context, rows)
      })
    const log = this.#log
    if (log?.mayHaveDebtors) yield* locally(run, (context) => log.findDebtors(context, rows))
    for (const row of rows) this.#add(row)
    if (this.#outdated.size >= OUTDATED_SHARE * limits.sqlWriteSetBytes) {
      yield* this.#sortOutdated()
      const { call } = run
      this.#outdatedRuns = yield* this.#outdatedRuns.with([this.#outdated], call.transaction.file, () =>
        checkCanceled(call),
      )
      this.#outdated.clear()
    }
    yield* this.#stager.endBatch()
  }

  *#sortOutdated(): Pauses {
    for (const _ of this.#outdated.sort()) yield* this.#stager.endBatch()
  }

  #needsOldRow({ replacedSeq, isDeleted }: StagedRow): boolean {
    if (replacedSeq === 0) return false
    return this.#comparesRows || this.#log?.needsOldRows === true || (isDeleted && this.#hasLossyKey)
  }

  /** The transaction's locks keep what this reads from changing. It may run several times. */
  #readOldRows({ committed }: PrivateContext, rows: readonly StagedRow[]): void {
    committed.needEach(rows, (row) => {
      const stored = committed.get(this.#keyspace.row(row.key))
      if (stored === null || seqOf(stored) !== row.replacedSeq)
        throw new SqlFailure('CONCURRENT_UPDATE', ['delete'])
      row.before = Buffer.from(stored)
    })
  }

  /** The same for the tombstones of new keys. Most loads have none among their keys, which one read shows. */
  #readTombstones({ committed }: PrivateContext, rows: readonly StagedRow[]): void {
    const keyOf = (row: StagedRow | undefined): ByteString => this.#keyspace.deleted(must(row, 'new row').key)
    if (rows.length === 0 || committed.range(keyOf(rows[0]), `${keyOf(rows.at(-1))}\0`, 1, 0).length === 0)
      return
    committed.needEach(rows, (row) => {
      const stored = committed.get(keyOf(row))
      if (stored === null) return
      const { seq, born } = readTombstone(stored)
      row.deletedSeq = seq
      row.setBorn(born)
    })
  }

  #compare(context: PrivateContext, rows: readonly StagedRow[]): void {
    const table = this.#table
    const keyspace = this.#keyspace
    const { feed } = new WritePlanTables(context, this.#stager.run.call.actor, new WriteBudget()).open(
      table.id,
      table.version,
    )
    for (const row of rows) {
      const { key, before, bytes, seq } = row
      const storageKey = keyspace.row(key)
      const after = bytes && new StoredRow().set(table, storageKey, bytes)
      const change = { before: before && { key, bytes: before }, after }
      const [link] = changedReferences(context, table, keyspace, [change])
      if (link !== undefined)
        throw new SqlFailure('FILE_IN_LARGE_TRANSACTION', [
          link.column.name,
          table.name,
          `${limits.sqlCommitRows}`,
        ])
      const event = { table: table.id, prefix: keyspace.prefix, storageKey, before, after: bytes, seq }
      row.messages = feed?.messagesOf(event) ?? NO_MESSAGES
    }
  }

  #add(row: StagedRow): void {
    const { batch, at, seq, replacedSeq, isDeleted, deletedSeq } = row
    const { rows, changes, tombstones, messages } = this.#streams
    const [keyStart, keyEnd] = [batch.keyStart(at) + this.#prefix.byteLength + 1, batch.keyEnd(at)]
    rows.out.addFrom(batch, at)
    rows.endRecord()
    this.#beginChangeKey(changes.out, seq)
    changes.out.endKey()
    beginChange(changes.out, isDeleted)
    changes.out.copy(batch.view, keyStart, keyEnd)
    changes.out.endValue()
    changes.endRecord()
    if (replacedSeq + deletedSeq > 0) {
      this.#beginChangeKey(this.#outdated, replacedSeq || deletedSeq)
      this.#outdated.endDeletion()
    }
    if (deletedSeq > 0) tombstones.add(this.#keyspace.deleted(row.key), null)
    else if (isDeleted && row.before !== null)
      tombstones.add(
        this.#keyspace.deleted(row.key),
        tombstoneOf(this.#table, batch.key(at), row.before, seq),
      )
    else if (isDeleted) {
      this.#beginKey(tombstones.out)
      tombstones.out.u8(kinds.deleted)
      tombstones.out.copy(batch.view, keyStart, keyEnd)
      tombstones.out.endKey()
      writeTombstone(tombstones.out, seq, row.replacedBorn)
      tombstones.out.endValue()
      tombstones.endRecord()
    }
    for (const message of row.messages)
      messages.add(messageKey(this.#stager.messageCount++), messageRecord(message))
    this.#log?.add(row)
    this.#counts.changedRows++
    if (isDeleted) this.#counts.deletedRows++
    if (replacedSeq === 0) this.#counts.insertedRows++
    else this.#replaced ??= { key: row.key, seq: replacedSeq }
  }

  #beginKey(out: RecordBatch): void {
    out.begin()
    out.copy(this.#prefix, 0, this.#prefix.byteLength)
  }

  #beginChangeKey(out: RecordBatch, seq: number): void {
    this.#beginKey(out)
    writeChangeSuffix(out, seq)
  }
}

/** `visit` may return the bytes that its record stands for besides its own. */
function visitBatch(source: RunMerge, visit: (record: WrittenCursor) => unknown): void {
  let [count, bytes] = [0, 0]
  for (let record = source.current; record !== undefined; record = source.advance()) {
    if (count++ === BATCH_RECORDS || bytes >= BATCH_BYTES) break
    bytes += record.end - record.keyStart + (Number(visit(record)) || 0)
  }
}

function copyRecord(out: RecordBatch, { view, keyStart, end }: WrittenCursor): void {
  out.addEncoded(view, keyStart - 4, end)
}
