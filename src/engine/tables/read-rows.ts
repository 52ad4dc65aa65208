/** Small reads of SQL rows, served from the applied state as GET reads a key, so that such a query needs no pin. */

import type { ByteString } from '../../lib/bytes.ts'
import type { Command } from '../../protocol/commands.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import { seqOf } from '../../sql/rows/row-codec.ts'
import { ownerAt, type StorageKeyRange, TableKeyspace, tableAt } from '../../sql/rows/storage-keys.ts'
import { internalCommand } from '../commands/command.ts'
import { localRead } from '../commands/local-read.ts'
import type { CommandContext } from '../context.ts'
import { SQL_LEVEL } from '../history/versions.ts'
import { hiddenSeq } from '../owners/hidden.ts'
import type { EngineStore, Row } from '../state/store.ts'
import { LayeredStore } from '../write-plans/private-context.ts'
import type { WriteSet } from '../write-plans/write-set.ts'

/** The size limit of one result. */
const RESULT_BYTES = 1024 * 1024
/** Longer values are truncated, so that a range cannot hold many large ones. */
const TRUNCATE_BYTES = 64 * 1024

/** The storage keys of records, or their range. */
export type Records = readonly ByteString[] | StorageKeyRange

/** Rows, or the index entries that lead to them. */
export type PointReadTarget = Records | { readonly indexed: Records; rowKeyOf(entry: Row): ByteString }

type RecordReader = Pick<EngineStore, 'get' | 'range'>

export class RowRead {
  readonly command: Command
  /** The existing rows in key order, once the command has succeeded. Null if only a snapshot can read them. */
  rows: readonly Row[] | null = null

  /** `limit` is the most records that a range may have. The records of `writeSet` hide the stored ones. */
  constructor(target: PointReadTarget, limit: number, writeSet?: WriteSet) {
    this.command = localRead(readRows, (context) => {
      const store = writeSet ? new LayeredStore(context.rows, writeSet, context.meter) : context.rows
      const read = (records: Records | undefined): readonly Row[] | null => {
        // L7: only a snapshot can read through a layer.
        if (records === undefined || isMerging(context, records)) return null
        return 'from' in records ? rowsIn(store, records, limit) : rowsAt(context, store, records)
      }
      const stored = read('indexed' in target ? read(target.indexed)?.map(target.rowKeyOf).sort() : target)
      this.rows = stored === null || stored.length === 0 ? stored : copied(withoutExpired(context, stored))
    })
  }
}

function isMerging({ layers }: CommandContext, target: Records): boolean {
  if (layers.merging.length === 0) return false
  const ranges = 'from' in target ? [target] : target.map((from) => ({ from, to: `${from}\0` }))
  return ranges.some(({ from, to }) => layers.overlapping(from, to) !== undefined)
}

/** The store's values are valid only during the command. */
function copied(rows: readonly Row[]): Row[] | null {
  let bytes = 0
  for (const { key, value } of rows) bytes += key.length + value.length
  if (bytes > RESULT_BYTES) return null
  return rows.map(({ key, value }) => ({ key, value: Buffer.from(value) }))
}

/** It stops at RESULT_BYTES, because a few large rows could exceed the memory of a command. */
function rowsAt(
  { rows }: CommandContext,
  store: RecordReader,
  keys: readonly ByteString[],
): readonly Row[] | null {
  const found: Row[] = []
  let bytes = 0
  rows.needEach(keys, (key) => {
    const value = bytes > RESULT_BYTES ? null : store.get(key)
    if (value === null) return
    found.push({ key, value })
    bytes += value.length
  })
  return bytes > RESULT_BYTES ? null : found
}

function rowsIn(store: RecordReader, { from, to }: StorageKeyRange, limit: number): readonly Row[] | null {
  const found = store.range(from, to, limit + 1, TRUNCATE_BYTES)
  return found.length > limit || found.some(({ value }) => value.length >= TRUNCATE_BYTES) ? null : found
}

/** Q15. All rows belong to one owner in one table. */
function withoutExpired(context: CommandContext, found: readonly Row[]): readonly Row[] {
  const { key } = found[0] as Row
  const table = context.tables.definitions.tableById(tableAt(key))
  if (table?.kind !== 'stream') return found
  const hidden = hiddenSeq(context, table, TableKeyspace.of(table, ownerAt(key)))
  return found.filter(({ value }) => seqOf(value) > hidden)
}

export const readRows = internalCommand(39, 'internal|readrows', {
  syntax: '',
  does: 'read',
  level: SQL_LEVEL,
  summary: 'Reads a small number of table rows.',
  execute: () => OK_REPLY,
})

/** A read of nothing. As a barrier, it does not wait for the expiry of Redis keys, which no table depends on. */
export const NO_ROWS: Command = { spec: readRows, database: 0, args: [] }
