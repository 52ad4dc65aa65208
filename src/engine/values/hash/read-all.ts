/** HGETALL, HKEYS, HVALS and HSCAN: read all fields of a hash, at once or in pages. */
import { REPLY_TOO_LARGE } from '../../../protocol/arguments.ts'
import { globMatches } from '../../../protocol/glob.ts'
import { limits } from '../../../protocol/limits.ts'
import { EMPTY_ARRAY_REPLY, mapReply } from '../../../protocol/reply.ts'
import { FRAME_BYTES } from '../../../protocol/reply-writer.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import type { EntrySpan } from '../../keyspace/collections/entries.ts'
import { type ReplyFormat, throwIfLongRead } from '../../keyspace/collections/long-read.ts'
import { INVALID_CURSOR, NO_PAGE, parseCursor, parsePaging } from '../../keyspace/collections/paging.ts'
import { openHash } from './fields.ts'
import { type FieldParts, isVisible, writeFields } from './reply.ts'

const REPLY_FORMATS: Readonly<Record<FieldParts, ReplyFormat>> = {
  both: { type: '%', names: true, values: true },
  names: { type: '*', names: true, values: false },
  values: { type: '*', names: false, values: true },
}
const EMPTY_MAP = mapReply([])

/** HGETALL key. */
function hgetall(context: CommandContext, args: readonly Buffer[]): Buffer {
  return readAll(context, args, 'both')
}

/** HKEYS key. */
function hkeys(context: CommandContext, args: readonly Buffer[]): Buffer {
  return readAll(context, args, 'names')
}

/** HVALS key. */
function hvals(context: CommandContext, args: readonly Buffer[]): Buffer {
  return readAll(context, args, 'values')
}

function readAll(context: CommandContext, [key]: readonly Buffer[], parts: FieldParts): Buffer {
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  if (hash === null) return parts === 'both' ? EMPTY_MAP : EMPTY_ARRAY_REPLY
  const { bytes, members } = hash.head
  if (bytes > limits.multipleReplyBytes) return REPLY_TOO_LARGE
  throwIfLongRead(context, hash, REPLY_FORMATS[parts])
  context.work.objects(members)
  const fields: EntrySpan[] = []
  hash.names.each((entries, nameAt, nameEnd, end) => {
    const field = { entries, nameAt, nameEnd, end }
    if (isVisible(context, field)) fields.push(field)
  })
  const reply = context.work.replyWriter(bytes + 2 * FRAME_BYTES * members)
  reply.header(parts === 'both' ? '%' : '*', fields.length)
  writeFields(reply, hash, fields, parts)
  return reply.finish()
}

/** HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES]. */
function hscan(context: CommandContext, [key, word, ...words]: readonly Buffer[]): Buffer {
  const cursor = parseCursor(word as Buffer)
  if (cursor === null) return INVALID_CURSOR
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  if (hash === null) return NO_PAGE
  const paging = parsePaging(words, 'hash')
  if (Buffer.isBuffer(paging)) return paging
  const { count, pattern, withValues } = paging
  const fields: EntrySpan[] = []
  const next = hash.names.page(cursor, count, (entries, nameAt, nameEnd, end) => {
    const field = { entries, nameAt, nameEnd, end }
    if (!isVisible(context, field)) return
    if (pattern === null || globMatches(pattern, entries.subarray(nameAt, nameEnd), context.work))
      fields.push(field)
  })
  const reply = context.work.replyWriter(2 * FRAME_BYTES * (fields.length + 1))
  reply.header('*', 2)
  reply.bulk(Buffer.from(String(next)))
  reply.header('*', withValues ? 2 * fields.length : fields.length)
  writeFields(reply, hash, fields, withValues ? 'both' : 'names')
  return reply.finish()
}

const row = { group: 'hash', does: 'read', level: COLLECTIONS_LEVEL } as const

export const readAllCommands = [
  command(404, 'hgetall', {
    ...row,
    syntax: 'key:key',
    since: '2.0.0',
    note: 'In hashes larger than 4 KiB, the field order differs from Redis.',
    summary: 'Returns all fields and values of a hash.',
    execute: hgetall,
  }),
  command(409, 'hkeys', {
    ...row,
    syntax: 'key:key',
    since: '2.0.0',
    note: 'In hashes larger than 4 KiB, the field order differs from Redis.',
    summary: 'Returns all field names of a hash.',
    execute: hkeys,
  }),
  command(410, 'hvals', {
    ...row,
    syntax: 'key:key',
    since: '2.0.0',
    note: 'In hashes larger than 4 KiB, the field order differs from Redis.',
    summary: 'Returns all values of a hash.',
    execute: hvals,
  }),
  command(415, 'hscan', {
    ...row,
    syntax: 'key:key cursor:integer [MATCH pattern:pattern] [COUNT count:integer] [NOVALUES]',
    since: '2.8.0',
    note: 'Small hashes are returned in one page. For larger ones, a call examines at most 1,000 fields, regardless of `COUNT`.',
    summary: 'Iterates over the fields of a hash.',
    execute: hscan,
  }),
]
