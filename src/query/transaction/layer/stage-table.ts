/**
 * The staging of one table (L5). The write set has its finished rows and index entries. This adds the records that a
 * local run leaves to the commit, exactly as TableRows would write them: the change log, tombstones, topic messages
 * and the entries of the replication log.
 */

import { changedReferences } from '../../../engine/files/file-links.ts'
import { PROVISIONAL_SEQ } from '../../../engine/layers/layer-format.ts'
import { messageKey, messageRecord, routesChecksum } from '../../../engine/layers/layer-messages.ts'
import { discardedKey, discardedRange, isInserted } from '../../../engine/replication/table-log.ts'
import type { AddressedMessage } from '../../../engine/topics/partitions.ts'
import { WriteBudget } from '../../../engine/write-plans/budget.ts'
import type { PrivateContext } from '../../../engine/write-plans/private-context.ts'
import { shapeOf } from '../../../engine/write-plans/table-shape.ts'
import { WritePlanTables } from '../../../engine/write-plans/targets.ts'
import { entryRecord, type WrittenRecord } from '../../../engine/write-plans/write-set.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { MapEntry } from '../../../lib/persistent-map.ts'
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import { encodeChange, readTombstone, tombstoneOf } from '../../../sql/rows/changes.ts'
import { bornOf, StoredRow, seqOf, setSeq } from '../../../sql/rows/row-codec.ts'
import { keySuffix, kinds, type StorageKeyRange, TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../../sql/schema/file-columns.ts'
import { routesOf } from '../../../sql/schema/topics.ts'
import type { LayeredTable } from '../../../sql/write-format/commit-request.ts'
import { locally, spillIfDue } from '../work.ts'
import { HiddenKeys } from './hidden-keys.ts'
import type { LayerStager, RecordStream } from './layer-stager.ts'
import { type LoggedRow, LogStaging } from './stage-log.ts'

/** A batch ends at either size. Its rows are read in one local run, which also builds their messages. */
const [BATCH_RECORDS, BATCH_BYTES] = [500, 256 * 1024]
const NO_METER = { progress: () => {} }

type Written = MapEntry<WrittenRecord>

/** The net change of a row, with its provisional `_seq` in the layer. */
interface StagedRow extends LoggedRow {
  readonly seq: number
  before: Buffer | null
  /** The `_seq` of the tombstone that it replaces; 0 if there is none. */
  deletedSeq: number
  messages: readonly AddressedMessage[]
}

export class TableStaging {
  readonly #stager: LayerStager
  readonly #table: TableDefinition
  readonly #keyspace: TableKeyspace
  readonly #routesChecksum: number
  /** The old version of every row is needed, for its messages or its files. */
  readonly #comparesRows: boolean
  readonly #streams: Readonly<Record<'rows' | 'changes' | 'tombstones' | 'messages', RecordStream>>
  readonly #log: LogStaging | null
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
    for (const batch of this.#batches(keyspace.range(kinds.row))) yield* this.#stageRows(batch)
    for (const stream of Object.values(this.#streams)) stream.endBlock()
    if (this.#log !== null) yield* this.#finishLog(this.#log)
    yield* this.#copy(keyspace.changes(0, PROVISIONAL_SEQ - 1), (stream, { key }) => stream.add(key, null))
    // The write set can also have entries of indexes that are gone.
    for (const index of indexes) {
      const { id } = index.definition
      const hidden = this.#hiddenKeys
      yield* this.#copy({ from: keyspace.index(id), to: keyspace.index(id + 1) }, (stream, { key, value }) =>
        hidden === null
          ? stream.add(key, value.bytes)
          : stream.add(hidden.finalEntryKey(index, key), hidden.finalEntryValue(value.bytes)),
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

  *#finishLog(log: LogStaging): Pauses {
    for (const batch of this.#batches(discardedRange(this.#keyspace))) {
      for (const { key, value } of batch)
        log.addDiscarded({ key: discardedKey(this.#keyspace, key), bytes: value.bytes as Buffer })
      yield* this.#stager.endBatch()
    }
    log.end()
  }

  *#batches({ from, to }: StorageKeyRange): Generator<Written[], undefined> {
    let batch: Written[] = []
    let bytes = 0
    for (const record of this.#stager.run.call.transaction.state.writeSet.range(from, to)) {
      bytes += (record.value.bytes?.length ?? 0) + (record.value.replacedBytes ?? 0)
      if (batch.push(record) < BATCH_RECORDS && bytes < BATCH_BYTES) continue
      yield batch
      batch = []
      bytes = 0
    }
    if (batch.length > 0) yield batch
  }

  *#copy(range: StorageKeyRange, add: (stream: RecordStream, record: Written) => void): Pauses {
    const stream = this.#stager.openStream()
    for (const batch of this.#batches(range)) {
      for (const record of batch) add(stream, record)
      yield* this.#stager.endBatch()
    }
    stream.endBlock()
  }

  *#stageRows(batch: readonly Written[]): Pauses {
    const { run } = this.#stager
    const { transaction } = run.call
    const rows = batch
      .filter(({ value }) => value.bytes !== null || value.replacedSeq > 0)
      .map((record) => this.#rowOf(record))
    const incomplete = rows.filter((row) => this.#comparesRows || this.#storedKeyOf(row) !== null)
    if (incomplete.length > 0) yield* locally(run, (context) => this.#complete(context, incomplete))
    const log = this.#log
    if (log?.mayHaveDebtors) yield* locally(run, (context) => log.findDebtors(context, rows))
    for (const row of rows) this.#add(row)
    // The outdated entries of the change log are in no order, so the write set sorts them.
    const outdated = rows
      .map(({ replacedSeq, deletedSeq }) => replacedSeq || deletedSeq)
      .filter((seq) => seq > 0)
      .map((seq) => [this.#keyspace.change(seq), entryRecord(null)] as const)
    transaction.update({ writeSet: transaction.state.writeSet.with(outdated, NO_METER) })
    yield* spillIfDue(run)
    yield* this.#stager.endBatch()
  }

  #rowOf({ key: storageKey, value: { bytes: written, replacedSeq } }: Written): StagedRow {
    const seq = this.#stager.takeSeq()
    const bytes = written && Buffer.from(written)
    const isNew = bytes !== null && isInserted(bytes)
    if (bytes !== null) setSeq(bytes, 0, seq, isNew ? seq : bornOf(bytes))
    const key = this.#hiddenKeys?.final(keySuffix(storageKey)) ?? keySuffix(storageKey)
    return {
      key,
      seq,
      replacedSeq,
      bytes,
      before: null,
      deletedSeq: 0,
      messages: [],
      isNew,
      isDebtor: false,
      keepsValues: false,
    }
  }

  /** The stored row or tombstone that the records of a row depend on; null if there is none. */
  #storedKeyOf({ key, replacedSeq, bytes }: StagedRow): ByteString | null {
    if (replacedSeq === 0) return this.#hasTombstones ? this.#keyspace.deleted(key) : null
    const isPlainUpdate = bytes !== null && bornOf(bytes) < PROVISIONAL_SEQ
    return isPlainUpdate && !this.#comparesRows && !this.#log?.needsOldRows ? null : this.#keyspace.row(key)
  }

  /** The transaction's locks keep what this reads from changing. It may run several times. */
  #complete(context: PrivateContext, rows: readonly StagedRow[]): void {
    const found = new Map<StagedRow, Buffer | null>()
    context.rows.needEach(rows, (row) => {
      const key = this.#storedKeyOf(row)
      if (key !== null) found.set(row, context.committed.get(key))
    })
    for (const [row, stored] of found) {
      const isReplaced = row.replacedSeq > 0
      if (isReplaced && (stored === null || seqOf(stored) !== row.replacedSeq))
        throw new SqlFailure('CONCURRENT_UPDATE', ['delete'])
      if (stored === null) continue
      if (isReplaced) row.before = Buffer.from(stored)
      else row.deletedSeq = readTombstone(stored).seq
      // Q14: a key that is deleted and inserted again keeps its creation `_seq`.
      if (row.bytes) setSeq(row.bytes, 0, row.seq, isReplaced ? bornOf(stored) : readTombstone(stored).born)
    }
    if (this.#comparesRows) this.#compare(context, rows)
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
      row.messages = feed?.messagesOf(event) ?? []
    }
  }

  #add(row: StagedRow): void {
    const { key, seq, replacedSeq, bytes, before, deletedSeq, messages } = row
    const keyspace = this.#keyspace
    const streams = this.#streams
    streams.rows.add(keyspace.row(key), bytes)
    streams.changes.add(keyspace.change(seq), encodeChange(bytes === null, key))
    if (bytes === null) {
      const tombstone = tombstoneOf(this.#table, keyspace.row(key), before as Buffer, seq)
      streams.tombstones.add(keyspace.deleted(key), tombstone)
      this.#counts.deletedRows++
    } else if (deletedSeq > 0) streams.tombstones.add(keyspace.deleted(key), null)
    for (const message of messages)
      streams.messages.add(messageKey(this.#stager.messageCount++), messageRecord(message))
    this.#log?.add(row)
    this.#counts.changedRows++
    if (replacedSeq === 0) this.#counts.insertedRows++
    else this.#replaced ??= { key, seq: replacedSeq }
  }
}
