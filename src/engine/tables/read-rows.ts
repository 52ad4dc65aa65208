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
import type { Row } from '../state/store.ts'

/** The size limit of one result. */
const RESULT_BYTES = 1024 * 1024
/** Longer values are truncated, so that a range cannot hold many large ones. */
const TRUNCATE_BYTES = 64 * 1024

/** The storage keys of rows, or their range. */
export type PointReadTarget = readonly ByteString[] | StorageKeyRange

export class RowRead {
  readonly command: Command
  /** The existing rows, once the command has succeeded. Null if only a snapshot can read them. */
  rows: readonly Row[] | null = null

  /** `limit` is the most rows that a range may have. */
  constructor(target: PointReadTarget, limit: number) {
    this.command = localRead(readRows, (context) => {
      // L7: only a snapshot can read through a layer.
      if (isMerging(context, target)) return
      const stored = 'from' in target ? rowsIn(context, target, limit) : rowsAt(context, target)
      this.rows = stored === null || stored.length === 0 ? stored : copied(withoutExpired(context, stored))
    })
  }
}

function isMerging({ layers }: CommandContext, target: PointReadTarget): boolean {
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

function rowsAt({ rows }: CommandContext, keys: readonly ByteString[]): readonly Row[] {
  if (keys.length > 1) rows.need(keys)
  const found: Row[] = []
  for (const key of keys) {
    const value = rows.get(key)
    if (value !== null) found.push({ key, value })
  }
  return found
}

function rowsIn(
  { rows }: CommandContext,
  { from, to }: StorageKeyRange,
  limit: number,
): readonly Row[] | null {
  const found = rows.range(from, to, limit + 1, TRUNCATE_BYTES)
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
