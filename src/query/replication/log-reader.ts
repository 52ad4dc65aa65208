/**
 * LogReader (D2, D5): reads the transactions of the replication log that a slot's client is to get. It is the only way
 * to those rows, and shows nothing of another database.
 */

import type { Group, RowBounds } from '../../api/group.ts'
import {
  CHUNK_HEADER_SIZE,
  chunkEnd,
  chunkRange,
  decodeDescription,
  descriptionKey,
  type LogEntry,
  type LoggedTransaction,
  type RowEntry,
  readChunkHeader,
  readEntries,
} from '../../engine/replication/log-format.ts'
import type { ReplicationSlot } from '../../engine/replication/replication-log.ts'
import type { Row } from '../../engine/state/store.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { decodeKey } from '../../sql/rows/key-codec.ts'
import { keyTypesOf } from '../../sql/rows/layout.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { PUBLISHED, type PublishedTable } from '../../sql/schema/publications.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { wait } from '../runtime/driver.ts'

/** A transaction without a change for the client has no `begin` and no `commit`. `lsn` never falls. */
export type StreamEvent = { readonly lsn: number; readonly transaction: LoggedTransaction } & (
  | { readonly kind: 'begin' | 'commit' }
  | {
      readonly kind: 'insert' | 'update' | 'delete'
      /** The same object for as long as the schema is unchanged. */
      readonly relation: PublishedTable
      /** By column id. The old row has only its primary key, unless logsOldRows() is true. */
      readonly before: Tuple | null
      readonly after: Tuple | null
    }
  | { readonly kind: 'truncate'; readonly relations: readonly PublishedTable[]; readonly options: number }
  | {
      readonly kind: 'message'
      readonly isTransactional: boolean
      readonly prefix: string
      readonly content: Buffer
    }
)

export interface StreamFilter {
  readonly publications: readonly string[]
  readonly hasMessages: boolean
}

/** A read ends with the first chunk that reaches this size. */
export const READ_BYTES = 128 * 1024

const NEEDED_OPERATION: Readonly<Record<RowEntry['kind'], number>> = {
  ...PUBLISHED,
  vacate: PUBLISHED.update,
  reinsert: PUBLISHED.update,
}

export class LogReader {
  readonly #group: Pick<Group, 'state' | 'readRange'>
  readonly #slot: ReplicationSlot
  readonly #filter: StreamFilter
  /** The end of the last chunk that was read. Before the first read, it may lie within a transaction. */
  #position: number
  #isAligned = false
  #sentUpTo: number
  #hasBegun = false
  /** By table id, for one epoch. Null if the client gets nothing of the table. */
  #relations = { epoch: -1, tables: new Map<number, (PublishedTable & { operations: number }) | null>() }

  /** The caller must have the slot's lock. */
  constructor(
    group: Pick<Group, 'state' | 'readRange'>,
    slot: ReplicationSlot,
    from: number,
    filter: StreamFilter,
  ) {
    this.#group = group
    this.#slot = slot
    this.#filter = filter
    this.#position = Math.max(from, slot.confirmed)
    this.#sentUpTo = slot.confirmed
  }

  /** The events of all transactions that end by this position have been returned. Keepalives report it. */
  get sentUpTo(): number {
    return this.#sentUpTo
  }

  /** How far it has read. */
  get position(): number {
    return this.#position
  }

  get hasMore(): boolean {
    return this.#position < this.#group.state.replication.readableEnd
  }

  /** The next events, which may be none although it has advanced. Throws SqlFailure if the slot is lost or gone. */
  *read(): Pauses<readonly StreamEvent[]> {
    const events: StreamEvent[] = []
    const { readableEnd } = this.#group.state.replication
    this.#checkSlot()
    if (this.#position >= readableEnd) {
      this.#sentUpTo = Math.max(this.#sentUpTo, readableEnd)
      return events
    }
    if (!this.#isAligned) {
      const [chunk] = yield* this.#rows(chunkRange(this.#position, readableEnd), 1, CHUNK_HEADER_SIZE)
      this.#position = readChunkHeader((chunk as Row).value).begin
      this.#isAligned = true
    }
    const from = this.#position
    let chunks = yield* this.#rows(chunkRange(from, Math.min(readableEnd, from + READ_BYTES)), READ_BYTES)
    if (chunks.length === 0) chunks = yield* this.#rows(chunkRange(from, readableEnd), 1)
    for (const { key, value } of chunks) yield* this.#readChunk(chunkEnd(key), value, events)
    return events
  }

  *#readChunk(end: number, chunk: Buffer, events: StreamEvent[]): Pauses {
    const transaction = readChunkHeader(chunk)
    if (this.#relations.epoch !== transaction.epoch)
      this.#relations = { epoch: transaction.epoch, tables: new Map() }
    const { tables } = this.#relations
    for (const [offset, entry] of readEntries(chunk)) {
      const ids = entry.kind === 'message' ? [] : entry.kind === 'truncate' ? entry.tables : [entry.table]
      for (const id of ids) if (!tables.has(id)) yield* this.#describe(id)
      const event = this.#eventOf(entry, end - chunk.length + offset, transaction)
      if (event === null) continue
      if (!this.#hasBegun && transaction.xid !== 0) {
        events.push({ kind: 'begin', lsn: event.lsn, transaction })
        this.#hasBegun = true
      }
      events.push(event)
    }
    this.#position = end
    if (end < transaction.end) return
    if (this.#hasBegun) events.push({ kind: 'commit', lsn: end, transaction })
    this.#hasBegun = false
    this.#sentUpTo = end
  }

  #eventOf(entry: LogEntry, lsn: number, transaction: LoggedTransaction): StreamEvent | null {
    const publishing = (id: number, operation: number): PublishedTable | null => {
      const relation = this.#relations.tables.get(id) ?? null
      return relation !== null && (relation.operations & operation) !== 0 ? relation : null
    }
    if (entry.kind === 'message') {
      if (!this.#filter.hasMessages || entry.database !== this.#slot.database) return null
      const { kind, prefix, content } = entry
      const isTransactional = transaction.xid !== 0
      return {
        kind,
        lsn: isTransactional ? lsn : transaction.end,
        transaction,
        isTransactional,
        prefix,
        content,
      }
    }
    if (entry.kind === 'truncate') {
      const relations = entry.tables.flatMap((id) => publishing(id, PUBLISHED.truncate) ?? [])
      return relations.length === 0
        ? null
        : { kind: 'truncate', lsn, transaction, relations, options: entry.options }
    }
    const relation = publishing(entry.table, NEEDED_OPERATION[entry.kind])
    if (relation === null) return null
    const kind = entry.kind === 'vacate' ? 'delete' : entry.kind === 'reinsert' ? 'insert' : entry.kind
    const before = kind === 'insert' ? null : tupleOf(relation.table, entry, entry.before)
    const after = kind === 'delete' ? null : tupleOf(relation.table, entry, entry.after)
    return { kind, lsn, transaction, relation, before, after }
  }

  /** L14: a layer can have entries of a table that was no longer logged at its commit, and so has no description. */
  *#describe(id: number): Pauses {
    const from = descriptionKey(this.#relations.epoch, id)
    const [row] = yield* this.#rows({ from, to: `${from}\0` }, 1)
    const relation = row && decodeDescription(row.value)
    const operations = (relation?.database === this.#slot.database ? relation.publications : [])
      .filter(({ name }) => this.#filter.publications.includes(name))
      .reduce((all, publication) => all | publication.operations, 0)
    this.#relations.tables.set(id, relation && operations !== 0 ? { ...relation, operations } : null)
  }

  *#rows(range: RowBounds, limit: number, valueBytes?: number): Pauses<readonly Row[]> {
    const rows = yield* wait<Row[] | Error>((done) =>
      this.#group.readRange(range, limit, (error, found) => done(error ?? found), valueBytes),
    )
    // What was read is complete only if none of it has been trimmed meanwhile.
    this.#checkSlot()
    if (rows instanceof Error) throw new SqlFailure('REPLICATION_LOG_UNREADABLE', [rows.message])
    return rows
  }

  #checkSlot(): void {
    const { replication } = this.#group.state
    const { name } = this.#slot
    const slot = replication.slot(name)
    if (slot === null) throw new SqlFailure('UNKNOWN_SLOT', [name])
    if (slot.state === 'lost') throw new SqlFailure('SLOT_LOST', [name])
    // Another session has got the slot and has read on, or the client has confirmed more than it was sent.
    if (this.#position < replication.start) throw new SqlFailure('LOCKS_LOST')
  }
}

function tupleOf(table: TableDefinition, { key }: RowEntry, bytes: Buffer | null): Tuple {
  if (bytes !== null) return new StoredRow().set(table, TableKeyspace.of(table, '').row(key), bytes)
  return { at: (column) => decodeKey(keyTypesOf(table), key)[table.primaryKey.indexOf(column)] ?? null }
}
