/**
 * File links: the reference counts of files. A link counts the cells of one column that refer to a file, and changes in
 * the same command as they do. All links of a file belong to one table and one owner.
 */

import { must } from '../../lib/assert.ts'
import { type ByteString, fromByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { stripTablePrefix, type TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { ColumnDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../sql/schema/file-columns.ts'
import { type FileRef, fileRefText, storedFileIn } from '../../sql/types/file-ref.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import type { CommandContext } from '../context.ts'
import { FILES_LEVEL } from '../history/versions.ts'
import type { RowChange } from '../write-plans/returned-rows.ts'
import {
  type FileRecord,
  fileKey,
  linkKey,
  linksOfOwner,
  linksOfTable,
  parseLinkKey,
  readFileRecord,
  sweepKey,
  writeFileRecord,
} from './file-records.ts'

/** Meter charges for parsing a cell, and for decoding and encoding the record of its file. */
const [CELL_COST, CELL_BYTE_COST, REFERENCE_COST] = [3_000, 20, 8_000]
/** The memory of a reference until the statement ends, besides its text. */
const REFERENCE_BYTES = 500

/** A cell that has begun (1) or ceased (-1) to refer to a stored file. */
interface ReferenceChange {
  readonly ref: FileRef
  readonly column: ColumnDefinition
  readonly step: 1 | -1
}

/** Attaches and releases the files of changed rows. Throws SqlFailure if a cell may not refer to its file. */
export function relinkFiles(
  context: CommandContext,
  table: TableDefinition,
  keyspace: TableKeyspace,
  changes: readonly RowChange[],
): void {
  if (context.engineLevel < FILES_LEVEL) return
  const references = changedReferences(context, table, keyspace, changes)
  context.rows.need(
    references.flatMap(({ ref, column }) => [fileKey(ref.id), linkKey(keyspace, ref.id, column.id)]),
  )
  for (const { ref, column, step } of references) {
    if (step > 0) attach(context, table, keyspace, ref, column)
    else release(context, linkKey(keyspace, ref.id, column.id))
  }
}

export function changedReferences(
  { meter }: Pick<CommandContext, 'meter'>,
  table: TableDefinition,
  keyspace: TableKeyspace,
  changes: readonly RowChange[],
): readonly ReferenceChange[] {
  const references: ReferenceChange[] = []
  const note = (cell: Value, column: ColumnDefinition, step: 1 | -1): void => {
    if (typeof cell !== 'string') return
    meter.charge(CELL_COST + CELL_BYTE_COST * cell.length)
    const ref = storedFileIn(cell)
    if (ref === null) return
    meter.charge(REFERENCE_COST)
    meter.hold(REFERENCE_BYTES + cell.length)
    references.push({ ref, column, step })
  }
  const stored = new StoredRow(meter)
  for (const { before, after } of changes) {
    const old = before && stored.set(table, keyspace.row(before.key), before.bytes)
    for (const column of fileColumnsOf(table)) {
      const [from, to] = [old?.at(column.id) ?? null, after?.at(column.id) ?? null]
      if (from === to) continue
      note(to, column, 1)
      note(from, column, -1)
    }
  }
  return references
}

function attach(
  { rows, stampMs }: CommandContext,
  table: TableDefinition,
  keyspace: TableKeyspace,
  ref: FileRef,
  column: ColumnDefinition,
): void {
  const [oid, owner] = [must(table.oid, 'OID of a table'), stripTablePrefix(keyspace.prefix)]
  const file = table.kind === 'stream' ? null : readFileRecord(rows, ref.id)
  if (file?.ref !== fileRefText(ref) || !mayAttach(file, oid, owner, stampMs))
    throw new SqlFailure('FOREIGN_FILE', [column.name, ref.id, table.name])
  const key = linkKey(keyspace, ref.id, column.id)
  const cells = rows.get(key)?.readUInt32LE() ?? 0
  rows.put(key, encodeCount(cells + 1))
  if (cells === 0) writeFileRecord(rows, ref.id, file, { ...file, table: oid, owner, links: file.links + 1 })
}

/**
 * Only its uploader knows the id of a staged file. A file that has just lost its last link can get another, so that a
 * command may move it between rows in any order.
 */
function mayAttach(file: FileRecord, table: number, owner: ByteString, stampMs: number): boolean {
  if (file.table === 0) return true
  return file.table === table && file.owner === owner && (file.links > 0 || file.dueMs === stampMs)
}

function release(context: CommandContext, key: ByteString): void {
  const cells = context.rows.get(key)?.readUInt32LE() ?? 0
  // A cell that was written below FILES_LEVEL has no link, whatever its id.
  if (cells > 1) context.rows.put(key, encodeCount(cells - 1))
  else if (cells === 1) removeLinks(context, [key])
}

/** The links must exist. A file that loses its last one is queued for removal. */
export function removeLinks({ rows, stampMs }: CommandContext, keys: readonly ByteString[]): void {
  const ids = keys.map((key) => parseLinkKey(key).id)
  rows.need(ids.map(fileKey))
  for (const key of keys) rows.put(key, null)
  for (const id of ids) {
    const file = must(readFileRecord(rows, id), 'record of a linked file')
    writeFileRecord(rows, id, file, { ...file, links: file.links - 1, dueMs: stampMs })
  }
}

/** For the user purge: removes at most `limit` of an owner's links in a table, and returns their number. */
export function unlinkOwner(
  context: CommandContext,
  table: number,
  keyspace: TableKeyspace,
  limit: number,
): number {
  const definition = context.tables.definitions.tableById(table)
  if (context.engineLevel < FILES_LEVEL || definition === null || fileColumnsOf(definition).length === 0)
    return 0
  const { from, to } = linksOfOwner(keyspace)
  const keys = context.rows.range(from, to, limit, 0).map(({ key }) => key)
  removeLinks(context, keys)
  return keys.length
}

/** After a schema change: schedules a sweep of the table's links if it has lost its id or one of its FILE columns. */
export function scheduleLinkSweep(
  { rows, tables, engineLevel }: CommandContext,
  before: TableDefinition | null,
): void {
  if (engineLevel < FILES_LEVEL || before === null || tables.changesOf(before.id) === 0) return
  const kept = fileColumnIds(tables.definitions.tableById(before.id))
  if (fileColumnsOf(before).every(({ id }) => kept.has(id))) return
  rows.put(sweepKey(before.id), fromByteString(linksOfTable(before.id).from))
}

/** P23: replicas store the rows of a private table unread, so nothing would link their files. Throws SqlFailure. */
export function checkWithoutStoredFiles(table: TableDefinition, row: Tuple): void {
  for (const { id, name } of fileColumnsOf(table)) {
    const cell = row.at(id)
    if (typeof cell === 'string' && storedFileIn(cell) !== null)
      throw new SqlFailure('FILE_IN_LARGE_TRANSACTION', [name, table.name, `${limits.sqlChangedRows}`])
  }
}

/** The columns whose links count. Those of other columns, or of a table that is gone, await a sweep. */
export function fileColumnIds(table: TableDefinition | null): ReadonlySet<number> {
  return new Set(table === null ? [] : fileColumnsOf(table).map(({ id }) => id))
}

function encodeCount(cells: number): Buffer {
  const bytes = Buffer.allocUnsafe(4)
  bytes.writeUInt32LE(cells)
  return bytes
}
