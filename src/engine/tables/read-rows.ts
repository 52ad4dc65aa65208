/**
 * Small reads of SQL rows, served from the applied state as GET reads a key, so that such a query needs no pin. The
 * first argument is a u32. If it is 0, physical keys follow; otherwise it is a row limit, and the bounds of a range
 * follow. The reply is one bulk string with the length-prefixed key and value of each existing row. An empty array
 * means that the result is too large to read at once.
 */

import {
  type ByteString,
  copyInto,
  fromByteString,
  readU32,
  toByteString,
  writeByteString,
  writeU32,
} from '../../lib/bytes.ts'
import { blankBulkReply, EMPTY_ARRAY_REPLY } from '../../protocol/reply.ts'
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
const CRLF_SIZE = 2
const U32_SIZE = 4
const KEYS_FOLLOW = limitArg(0)

/** The arguments that ask for the rows at `keys`. */
export function keysToRead(keys: readonly ByteString[]): Buffer[] {
  return [KEYS_FOLLOW, ...keys.map(fromByteString)]
}

/** The arguments that ask for all rows with from <= key < to, if they are at most `limit`. */
export function rangeToRead(from: ByteString, to: ByteString, limit: number): Buffer[] {
  return [limitArg(limit), fromByteString(from), fromByteString(to)]
}

function limitArg(limit: number): Buffer {
  const bytes = Buffer.allocUnsafe(U32_SIZE)
  writeU32(bytes, 0, limit)
  return bytes
}

/** Null if the result was too large. */
export function decodeRows(reply: Buffer): Row[] | null {
  if (reply[0] === EMPTY_ARRAY_REPLY[0]) return null
  let at = 0
  while (reply[at++] !== LINE_END);
  const rows: Row[] = []
  while (at < reply.length - CRLF_SIZE) {
    const keyEnd = at + U32_SIZE + readU32(reply, at)
    const key = reply.toString('latin1', at + U32_SIZE, keyEnd)
    at = keyEnd + U32_SIZE + readU32(reply, keyEnd)
    rows.push({ key, value: reply.subarray(keyEnd + U32_SIZE, at) })
  }
  return rows
}

/** Writes straight into the reply, because every point read comes here. */
function encodeRows(rows: readonly Row[]): Buffer {
  let bytes = 0
  for (const { key, value } of rows) bytes += key.length + value.length
  if (bytes > REPLY_BYTES) return EMPTY_ARRAY_REPLY
  const size = bytes + 2 * U32_SIZE * rows.length
  const reply = blankBulkReply(size)
  let at = reply.length - CRLF_SIZE - size
  for (const { key, value } of rows) {
    const keyEnd = at + U32_SIZE + key.length
    writeU32(reply, at, key.length)
    writeByteString(reply, at + U32_SIZE, key)
    writeU32(reply, keyEnd, value.length)
    copyInto(reply, keyEnd + U32_SIZE, value)
    at = keyEnd + U32_SIZE + value.length
  }
  return reply
}

function execute(context: CommandContext, args: readonly Buffer[]): Buffer {
  const limit = readU32(args[0] as Buffer, 0)
  const others = args.slice(1)
  const stored = limit === 0 ? rowsAt(context, others) : rowsIn(context, others, limit)
  if (stored === null) return EMPTY_ARRAY_REPLY
  return encodeRows(stored.length === 0 ? stored : withoutExpired(context, stored))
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
  const { key } = found[0] as Row
  const table = context.tables.definitions.tableById(tableAt(key))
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
