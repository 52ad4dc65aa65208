/**
 * Appends (P23): checks new rows of a private table, and encodes them as `stage` commands. It does for inserts what
 * TableRows does, but needs no locks, tombstones or write set. Most loads arrive in key order, and a key that is higher
 * than all others of its index is known to be new without a lookup.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { encodeKey } from '../../sql/rows/key-codec.ts'
import { assembleRow, countedSize } from '../../sql/rows/row-codec.ts'
import { kinds, SHARED_START, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { primaryKeyName } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { WriteBudget } from './budget.ts'
import { checkRow } from './constraints.ts'
import { checkedTokens, NO_VALUE } from './gin-entries.ts'
import { entriesOf, indexValuesOf } from './index-entries.ts'
import { linksOf } from './key-link.ts'
import { KeyLookups, ReferencingRows } from './key-lookups.ts'
import { keyValuesOf } from './key-values.ts'
import { chargedColumns } from './new-row.ts'
import type { PrivateContext } from './private-context.ts'
import { StageWriter } from './stage.ts'
import type { IndexShape, TableShape } from './table-shape.ts'
import { keyNames, uniqueViolation } from './violations.ts'
import { xminIn } from './write-context.ts'

/** By the id of a unique index, or 0 for the primary key. One that is absent has no entries. */
export type HighestKeys = ReadonlyMap<number, ByteString>

export interface AppendOptions {
  /** Null if they are unknown. */
  readonly highest: HighestKeys | null
  readonly checksReferences: boolean
}

export interface AppendedRows {
  /** The arguments of each command. */
  readonly commands: readonly Buffer[][]
  readonly highest: HighestKeys | null
}

/** The table must have no records in the write set. Throws SqlFailure. */
export function encodeAppended(
  context: PrivateContext,
  statement: StatementContext,
  shape: TableShape,
  rows: readonly Tuple[],
  options: AppendOptions,
): AppendedRows {
  const { table, keyTypes } = shape
  const { meter } = context
  const keyspace = TableKeyspace.of(table, '')
  const budget = new WriteBudget()
  const writer = new StageWriter(table.id)
  const highest = options.highest && new Map(options.highest)
  const rules = { shape, isPostgres: true }
  const keys = mapRows(rows, (row) => {
    checkRow(row, rules, statement)
    if (shape.hasFiles) context.checkFiles(table, row)
    const values = shape.hasKey ? keyValuesOf(row, table.primaryKey, meter) : [context.hiddenKeyIn(table.id)]
    return encodeKey(keyTypes, values)
  })
  const unique = new UniqueKeys(context, highest)
  if (shape.hasKey) unique.check(null, keyspace.row(''), keys)
  for (const index of shape.btrees) {
    const entries = mapRows(
      rows,
      (row, at) => entriesOf(keyspace, index, row, keys[at] as ByteString, meter)[0] ?? null,
    )
    if (index.definition.isUnique)
      unique.check(
        index,
        '',
        entries.map((entry) => (entry?.holder == null ? null : entry.key)),
      )
    for (const entry of entries) {
      if (entry === null) continue
      budget.takeBytes(entry.key.length)
      writer.add(kinds.index, entry.key.slice(SHARED_START), fromByteString(entry.value))
    }
  }
  if (unique.duplicate !== null) {
    const { index, at } = unique.duplicate
    throw duplicateFailure(context, shape, index, rows[at] as Tuple).inRow(at)
  }
  if (options.checksReferences) checkReferences(context, shape, rows)
  mapRows(rows, (row, at) => {
    const key = keys[at] as ByteString
    const { bytes, end } = assembleRow(
      table,
      chargedColumns(row, context, budget),
      0,
      0,
      xminIn(context, table),
    )
    budget.takeBytes(key.length + countedSize(bytes, end))
    writer.add(kinds.row, key, bytes, 0, end)
  })
  if (shape.gins.length > 0)
    mapRows(rows, (row, at) => {
      const { entries, count } = checkedTokens(keyspace, shape.gins, row, keys[at] as ByteString, meter)
      budget.takeTokens(count)
      for (const entry of entries) writer.add(kinds.index, entry.slice(SHARED_START), NO_VALUE)
    })
  return { commands: writer.finish(), highest }
}

class UniqueKeys {
  /** The first row that has one, and its index; null is the primary key. */
  duplicate: { readonly index: IndexShape | null; readonly at: number } | null = null
  readonly #context: PrivateContext
  readonly #highest: Map<number, ByteString> | null

  constructor(context: PrivateContext, highest: Map<number, ByteString> | null) {
    this.#context = context
    this.#highest = highest
  }

  /** `keys` has for each row its storage key after `prefix`, or null if that need not be unique. */
  check(index: IndexShape | null, prefix: ByteString, keys: readonly (ByteString | null)[]): void {
    const id = index?.definition.id ?? 0
    const stored = this.#highest?.get(id)
    let highest = stored
    let isAscending = this.#highest !== null
    for (const key of keys) {
      if (key === null) continue
      if (highest === undefined || key > highest) highest = key
      else isAscending = false
    }
    if (highest !== undefined) this.#highest?.set(id, highest)
    if (isAscending) return
    const seen = new Set<ByteString>()
    const mayBeStored = (key: ByteString): boolean =>
      this.#highest === null || (stored !== undefined && key <= stored)
    const { rows, committed } = this.#context
    rows.needEach([...keys.keys()], (at) => {
      const key = keys[at] ?? null
      if (key === null || at >= (this.duplicate?.at ?? keys.length)) return
      const isRepeated = seen.size === seen.add(key).size
      if (isRepeated || (mayBeStored(key) && committed.get(prefix + key) !== null))
        this.duplicate = { index, at }
    })
  }
}

/** `index` is null for the primary key. */
export function duplicateFailure(
  { meter }: Pick<PrivateContext, 'meter'>,
  { table, stored: columns, keyTypes }: TableShape,
  index: IndexShape | null,
  row: Tuple,
): SqlFailure {
  if (index === null) {
    const names = keyNames({ columns: table.primaryKey }, columns)
    return uniqueViolation(
      table,
      primaryKeyName(table),
      names,
      keyTypes,
      keyValuesOf(row, table.primaryKey, meter),
    )
  }
  const { definition, types } = index
  const values = indexValuesOf(index, row, meter)
  return uniqueViolation(table, definition.name, keyNames(definition, columns), types, values)
}

/** P12: the parents are locked exclusively. Deferred keys, and those to the table itself, are checked later. */
function checkReferences(context: PrivateContext, { table }: TableShape, rows: readonly Tuple[]): void {
  const links = linksOf(context.tables.definitions, table).outgoing.filter(
    ({ key }) => context.isDeferred?.(key) !== true,
  )
  if (links.length === 0) return
  const referencing = new ReferencingRows()
  for (const row of rows) for (const link of links) referencing.add(link, row)
  const orphan = new KeyLookups(context, '').firstOrphan(referencing.all, false)
  if (orphan !== null) throw orphan.link.orphanFailure(orphan.row).inRow(rows.indexOf(orphan.row))
}
