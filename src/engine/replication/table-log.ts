/**
 * Table log (D3): turns the row changes of one table into entries of the replication log. Rows change as a set, but a
 * subscriber replays them one by one, so no entry may take a key or a unique value that a later one gives up.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { isLostInKeys, keyTypesOf } from '../../sql/rows/layout.ts'
import { bornOf, StoredRow, seqOf } from '../../sql/rows/row-codec.ts'
import { kinds, type StorageKeyRange, seqBytes, type TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { hasGeneratedIdentity, PUBLISHED, type PublishedTable } from '../../sql/schema/publications.ts'
import { PROVISIONAL_SEQ } from '../layers/layer-format.ts'
import { entriesOf, type IndexEntry, type IndexedChange } from '../write-plans/index-entries.ts'
import type { ReturnedRow, RowChange } from '../write-plans/returned-rows.ts'
import type { TableShape } from '../write-plans/table-shape.ts'
import type { WriteContext } from '../write-plans/write-context.ts'
import type { RowEntry } from './log-format.ts'

/** The charge for an entry, whose bytes are charged with their chunk. */
const ENTRY_COST = 500
/** At least the bytes of an entry besides its key and rows. */
const ENVELOPE_BYTES = 20
const BOTH_HALVES = PUBLISHED.insert | PUBLISHED.delete
const NO_DEBTORS: ReadonlySet<IndexedChange> = new Set()

/** Whether a stream sends more of an old row than its stored key tells. */
export function logsOldRows(table: TableDefinition): boolean {
  return table.tuning?.replicaIdentity !== undefined || table.primaryKey.length === 0
    ? true
    : keyTypesOf(table).some(isLostInKeys) || hasGeneratedIdentity(table)
}

/**
 * Where a write set keeps the rows that its transaction has inserted and deleted again, by provisional `_seq` and
 * primary key. It has no other use for this range.
 */
export function discardedRange(keyspace: TableKeyspace): StorageKeyRange {
  return keyspace.range(kinds.facts, '\0')
}

/** The primary key of a record in that range. */
export function discardedKey(keyspace: TableKeyspace, storageKey: ByteString): ByteString {
  return storageKey.slice(keyspace.metadataKey.length + seqBytes(0).length)
}

/** The entries of a row that was inserted and deleted again. */
export function discardEntries(table: TableDefinition, { key, bytes }: ReturnedRow): readonly RowEntry[] {
  return [
    { kind: 'insert', table: table.id, key, before: null, after: bytes },
    { kind: 'delete', table: table.id, key, before: logsOldRows(table) ? bytes : null, after: null },
  ]
}

/** Whether a row of a write set was inserted by its transaction, even if a committed row had its key. */
export function isInserted(bytes: Buffer, start = 0): boolean {
  return bornOf(bytes, start) >= PROVISIONAL_SEQ
}

/** The storage keys of the entries that a row must not share with another. */
export function uniqueKeysOf(
  { meter }: Pick<WriteContext, 'meter'>,
  { table, btrees }: TableShape,
  keyspace: TableKeyspace,
  { key, bytes }: ReturnedRow,
): ByteString[] {
  const row = new StoredRow(meter).set(table, keyspace.row(key), bytes)
  return btrees
    .filter(({ definition }) => definition.isUnique)
    .flatMap((index) => entriesOf(keyspace, index, row, key, meter))
    .flatMap((entry) => (entry.holder === null ? [] : entry.key))
}

export class TableLog {
  /** The keys that the committing transaction has deleted and inserted again. Each is logged as both. */
  readonly reusedKeys = new Set<ByteString>()
  /** By primary key: the unique values that replaced rows had in the indexes which the committing transaction adds. */
  readonly #builtValues = new Map<ByteString, ByteString[]>()
  readonly #context: WriteContext
  readonly #shape: TableShape
  readonly #keyspace: TableKeyspace
  readonly #published: PublishedTable
  readonly #hasOldRows: boolean

  constructor(context: WriteContext, shape: TableShape, keyspace: TableKeyspace, published: PublishedTable) {
    this.#context = context
    this.#shape = shape
    this.#keyspace = keyspace
    this.#published = published
    this.#hasOldRows = logsOldRows(shape.table)
  }

  /** `stored` has the new version of each row. A local run only learns what the entries will cost its commit (O16). */
  add(changes: readonly IndexedChange[], stored: readonly ReturnedRow[], order?: readonly number[]): void {
    const kept: IndexedChange[] = []
    const newRows = new Map<IndexedChange, Buffer>()
    for (const at of order ?? changes.keys()) {
      const change = changes[at] as IndexedChange
      const { before, after, key } = change
      if (before !== null && after === null) this.#noteIfDiscarded(before)
      if (after !== null && key !== before?.key) this.checkHalves(change)
      const isDeleted = after === null || this.reusedKeys.has(key)
      if (before !== null && (isDeleted || key !== before.key))
        this.#write(isDeleted ? 'delete' : 'vacate', before.key, before, null)
      if (after === null) continue
      const rest = isDeleted ? { ...change, before: null } : change
      kept.push(rest)
      newRows.set(rest, (stored[at] as ReturnedRow).bytes)
    }
    const debtors = kept.length > 1 ? debtorsAmong(kept, this.#builtValues) : NO_DEBTORS
    const insert = (change: IndexedChange): void =>
      this.#write(change.before === null ? 'insert' : 'reinsert', change.key, null, newRows.get(change))
    for (const change of kept) {
      const { before, key } = change
      const isDebtor = debtors.has(change)
      if (before?.key !== key) {
        if (!isDebtor) insert(change)
      } else if (isDebtor) this.#write('vacate', key, before, null)
      else this.#write('update', key, before, newRows.get(change))
    }
    for (const change of debtors) insert(change)
  }

  /**
   * For an update that a write set keeps as a delete and an insert. Its commit cannot tell them from real ones, so this
   * throws SqlFailure if a publication would send only one of them, or none although it has updates.
   */
  checkHalves({ before }: RowChange): void {
    if (this.#context.replicated !== null || before === null || isInserted(before.bytes)) return
    const partial = this.#published.publications.find(
      ({ operations }) =>
        (operations & ~PUBLISHED.truncate) !== 0 && (operations & BOTH_HALVES) !== BOTH_HALVES,
    )
    if (partial !== undefined)
      throw new SqlFailure('UPDATE_IN_HALVES', [this.#shape.table.name, partial.name])
  }

  /** The row writer does not see these entries of replaced rows, but a subscriber may have their index already. */
  noteBuilt(entries: readonly IndexEntry[]): void {
    for (const { key, holder } of entries)
      if (holder !== null) this.#builtValues.set(holder, [...(this.#builtValues.get(holder) ?? []), key])
  }

  /** Logs the rows that the committing transaction has inserted and deleted again. They precede its other changes. */
  addDiscarded(rows: readonly ReturnedRow[]): void {
    // They were not compared with the old values in a new unique index.
    if (this.#builtValues.size > 0) return
    for (const row of rows) for (const entry of discardEntries(this.#shape.table, row)) this.#append(entry)
  }

  /** Must precede the entries at apply, also those of a layer. */
  describe(): void {
    this.#context.replicated?.replication.describe(this.#published)
  }

  #write(
    kind: RowEntry['kind'],
    key: ByteString,
    old: ReturnedRow | null,
    after: Buffer | null = null,
  ): void {
    const before = this.#hasOldRows ? (old?.bytes ?? null) : null
    this.#append({ kind, table: this.#shape.table.id, key, before, after })
  }

  #append(entry: RowEntry): void {
    const { replicated, meter, rows } = this.#context
    meter.charge(ENTRY_COST)
    if (replicated === null) {
      const { key, before, after } = entry
      return rows.chargeNew(0, ENVELOPE_BYTES + key.length + (before?.length ?? 0) + (after?.length ?? 0))
    }
    this.describe()
    replicated.replication.add(entry)
  }

  /**
   * The commit has only net changes, but outbox tables rely on such rows. One that conflicts with a committed row could
   * not be replayed. The transaction's locks keep any other from being committed first.
   */
  #noteIfDiscarded(row: ReturnedRow): void {
    const { committed, rows } = this.#context
    const keyspace = this.#keyspace
    if (committed === undefined || !isInserted(row.bytes)) return
    const keys = [keyspace.row(row.key), ...uniqueKeysOf(this.#context, this.#shape, keyspace, row)]
    if (keys.every((key) => committed.get(key) === null))
      rows.putIndex(keyspace.metadataKey + seqBytes(seqOf(row.bytes)) + row.key, row.bytes)
  }
}

/** The changes that take a unique value which a later one still holds. */
function debtorsAmong(
  changes: readonly IndexedChange[],
  builtValues: ReadonlyMap<ByteString, readonly ByteString[]>,
): ReadonlySet<IndexedChange> {
  const held = new Set<ByteString>()
  const debtors: IndexedChange[] = []
  for (const change of changes.toReversed()) {
    if (held.size > 0 && change.entered.some(({ key }) => held.has(key))) debtors.push(change)
    if (change.before?.key !== change.key) continue
    for (const { key, holder } of change.left) if (holder !== null) held.add(key)
    for (const key of builtValues.get(change.key) ?? []) held.add(key)
  }
  return new Set(debtors.reverse())
}
