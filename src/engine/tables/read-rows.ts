/**
 * Small reads of SQL rows, served from the applied state as GET reads a key, so that such a query needs no pin. The
 * first argument is a u32. If it is 0, physical keys follow; otherwise it is a row limit, and the bounds of a range
 * follow. The reply is one bulk string with the length-prefixed key and value of each existing row. An empty array
 * means that the result is too large to read at once.
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, fromByteString, readU32, toByteString, writeU32 } from '../../lib/bytes.ts'
import { bulkReply, EMPTY_ARRAY_REPLY } from '../../protocol/reply.ts'
import { seqOf } from '../../sql/rows/row-codec.ts'
import { ownerAt, TableKeyspace, tableAt } from '../../sql/rows/storage-keys.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { SQL_LEVEL } from '../level.ts'
import { hiddenSeq } from '../owners/hidden.ts'
import type { Row } from '../state/store.ts'

/** The size limit of one reply. */
const REPLY_BYTES = 1024 * 1024
/** Longer values are truncated, so that a range cannot hold many large ones. */
const TRUNCATE_BYTES = 64 * 1024
const LINE_END = 0x0a

/** The arguments that ask for the rows at `keys`. */
export function keysToRead(keys: readonly ByteString[]): Buffer[] {
  return [limitArg(0), ...keys.map(fromByteString)]
}

/** The arguments that ask for all rows with from <= key < to, if they are at most `limit`. */
export function rangeToRead(from: ByteString, to: ByteString, limit: number): Buffer[] {
  return [limitArg(limit), fromByteString(from), fromByteString(to)]
}

function limitArg(limit: number): Buffer {
  const bytes = Buffer.allocUnsafe(4)
  writeU32(bytes, 0, limit)
  return bytes
}

/** Null if the result was too large. */
export function decodeRows(reply: Buffer): Row[] | null {
  if (reply.equals(EMPTY_ARRAY_REPLY)) return null
  const reader = new ByteReader(reply.subarray(reply.indexOf(LINE_END) + 1, reply.length - 2))
  const rows: Row[] = []
  for (let left = reader.u32(); left > 0; left--) {
    rows.push({ key: toByteString(reader.bytes()), value: reader.bytes() })
  }
  reader.end()
  return rows
}

function execute(context: CommandContext, [first, ...others]: readonly Buffer[]): Buffer {
  const limit = readU32(first as Buffer, 0)
  const stored = limit === 0 ? rowsAt(context, others) : rowsIn(context, others, limit)
  if (stored === null) return EMPTY_ARRAY_REPLY
  const rows = stored.length === 0 ? stored : withoutExpired(context, stored)
  const writer = new ByteWriter()
  writer.u32(rows.length)
  let bytes = 0
  for (const { key, value } of rows) {
    bytes += key.length + value.length
    if (bytes > REPLY_BYTES) return EMPTY_ARRAY_REPLY
    writer.bytes(fromByteString(key))
    writer.bytes(value)
  }
  return bulkReply(writer.finish())
}

function rowsAt({ rows }: CommandContext, args: readonly Buffer[]): readonly Row[] {
  const keys = args.map(toByteString)
  if (keys.length > 1) rows.need(keys)
  const found: Row[] = []
  for (const key of keys) {
    const value = rows.get(key)
    if (value !== null) found.push({ key, value })
  }
  return found
}

function rowsIn({ rows }: CommandContext, bounds: readonly Buffer[], limit: number): readonly Row[] | null {
  const [from = '', to = ''] = bounds.map(toByteString)
  const found = rows.range(from, to, limit + 1, TRUNCATE_BYTES)
  return found.length > limit || found.some(({ value }) => value.length >= TRUNCATE_BYTES) ? null : found
}

/** Q15. All rows belong to one owner in one table. */
function withoutExpired(context: CommandContext, found: readonly Row[]): readonly Row[] {
  const [{ key }] = found as readonly [Row]
  const table = context.tables.catalogue.tableById(tableAt(key))
  if (table?.kind !== 'stream') return found
  const hidden = hiddenSeq(context, table, TableKeyspace.of(table, ownerAt(key)))
  return found.filter(({ value }) => seqOf(value) > hidden)
}

export const readRows = internalCommand(39, 'internal|readrows', {
  syntax: 'part:string...',
  does: 'read',
  level: SQL_LEVEL,
  summary: 'Reads a small number of table rows.',
  execute,
})
