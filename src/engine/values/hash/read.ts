/** HGET, HMGET, HEXISTS, HLEN and HSTRLEN: single fields of a hash. */
import { must } from '../../../lib/assert.ts'
import { REPLY_TOO_LARGE } from '../../../protocol/arguments.ts'
import { limits } from '../../../protocol/limits.ts'
import { bulkReply, integerReply, NULL_REPLY } from '../../../protocol/reply.ts'
import { FRAME_BYTES } from '../../../protocol/reply-writer.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import type { FieldRest } from '../../keyspace/collections/entries.ts'
import { RowKind } from '../../keyspace/collections/row-keys.ts'
import { bytesOfValue, findField, openHash } from './fields.ts'

/** HGET key field. */
function hget(context: CommandContext, [key, name]: readonly Buffer[]): Buffer {
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  const field = hash === null ? null : findField(context, hash, name as Buffer)
  return hash === null || field === null ? NULL_REPLY : bulkReply(bytesOfValue(hash, field.value))
}

/** HMGET key field...: replies null for each missing field. */
function hmget(context: CommandContext, [key, ...names]: readonly Buffer[]): Buffer {
  const hash = openHash(context, key as Buffer)
  return Buffer.isBuffer(hash) ? hash : valuesReply(context, hash, names, false)
}

/**
 * The values of the named fields, or an error if they are too large. With `isDeleting` the caller deletes the fields,
 * so a name that is repeated has no value the second time.
 */
export function valuesReply(
  context: CommandContext,
  hash: Collection | null,
  names: readonly Buffer[],
  isDeleting: boolean,
): Buffer {
  hash?.names.need(names)
  const deleted = isDeleting ? new Set<string>() : null
  const rows: number[] = []
  let bytes = 0
  const fields: (FieldRest | null)[] = names.map((name) => {
    const field = hash === null ? null : findField(context, hash, name)
    if (field === null) return null
    if (deleted !== null && deleted.size === deleted.add(context.work.keyOf(name)).size) return null
    bytes += field.value.length
    if (field.value.bytes === null) rows.push(field.value.row)
    return field
  })
  // One field may be named a million times.
  if (bytes > limits.multipleReplyBytes) return REPLY_TOO_LARGE
  const long = hash?.rows.getAll(RowKind.value, rows) ?? []
  let next = 0
  const reply = context.work.replyWriter(bytes + FRAME_BYTES * names.length)
  reply.header('*', names.length)
  for (const field of fields) {
    if (field === null) reply.reply(NULL_REPLY)
    else reply.bulk(field.value.bytes ?? must(long[next++], 'long value'))
  }
  return reply.finish()
}

/** HEXISTS key field. */
function hexists(context: CommandContext, args: readonly Buffer[]): Buffer {
  return aboutField(context, args, () => 1)
}

/** HSTRLEN key field: replies 0 for a missing field. */
function hstrlen(context: CommandContext, args: readonly Buffer[]): Buffer {
  return aboutField(context, args, ({ value }) => value.length)
}

/** HLEN key: expired fields count until they are removed. */
function hlen(context: CommandContext, [key]: readonly Buffer[]): Buffer {
  const hash = openHash(context, key as Buffer)
  return Buffer.isBuffer(hash) ? hash : integerReply(hash === null ? 0 : hash.head.members)
}

function aboutField(
  context: CommandContext,
  [key, name]: readonly Buffer[],
  resultOf: (field: FieldRest) => number,
): Buffer {
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  const field = hash === null ? null : findField(context, hash, name as Buffer)
  return integerReply(field === null ? 0 : resultOf(field))
}

const row = { group: 'hash', does: 'read', isFast: true, level: COLLECTIONS_LEVEL } as const

export const readCommands = [
  command(401, 'hget', {
    ...row,
    syntax: 'key:key field:string',
    since: '2.0.0',
    summary: 'Returns the value of a hash field.',
    execute: hget,
  }),
  command(402, 'hmget', {
    ...row,
    syntax: 'key:key field:string...',
    since: '2.0.0',
    summary: 'Returns the values of several hash fields.',
    execute: hmget,
  }),
  command(406, 'hexists', {
    ...row,
    syntax: 'key:key field:string',
    since: '2.0.0',
    uses: 'RO',
    summary: 'Checks whether a hash field exists.',
    execute: hexists,
  }),
  command(407, 'hlen', {
    ...row,
    syntax: 'key:key',
    since: '2.0.0',
    uses: 'RO',
    summary: 'Returns the number of fields in a hash.',
    execute: hlen,
  }),
  command(408, 'hstrlen', {
    ...row,
    syntax: 'key:key field:string',
    since: '3.2.0',
    uses: 'RO',
    summary: 'Returns the length of the value of a hash field.',
    execute: hstrlen,
  }),
]
