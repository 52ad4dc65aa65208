/** HRANDFIELD: picks random fields, identically on every node. Expired fields are never picked. */
import { REPLY_TOO_LARGE } from '../../../protocol/arguments.ts'
import { limits } from '../../../protocol/limits.ts'
import { EMPTY_ARRAY_REPLY, NULL_REPLY } from '../../../protocol/reply.ts'
import { FRAME_BYTES } from '../../../protocol/reply-writer.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { drawAny, drawDistinct, parseSampleCount } from '../../keyspace/collections/sampling.ts'
import { openHash } from './fields.ts'
import { type FieldParts, isVisible, writeFields } from './reply.ts'

/** HRANDFIELD key [count [WITHVALUES]]: a negative count allows repeats. */
function hrandfield(context: CommandContext, [key, word, ...options]: readonly Buffer[]): Buffer {
  const count = word === undefined ? null : parseSampleCount(word, options, 'WITHVALUES')
  if (Buffer.isBuffer(count)) return count
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  if (count === null) return hash === null ? NULL_REPLY : one(context, hash)
  if (hash === null || count === 0) return EMPTY_ARRAY_REPLY
  return several(context, hash, count, options.length > 0 ? 'both' : 'names')
}

function one(context: CommandContext, hash: Collection): Buffer {
  const fields = drawAny(context, hash, 1, (field) => isVisible(context, field))
  if (fields.length === 0) return NULL_REPLY
  const reply = context.work.replyWriter(0)
  writeFields(reply, hash, fields, 'names')
  return reply.finish()
}

function several(context: CommandContext, hash: Collection, count: number, shown: FieldParts): Buffer {
  const { bytes, members } = hash.head
  const most = count < 0 ? -count : Math.min(count, members)
  if ((bytes / members) * most > limits.multipleReplyBytes) return REPLY_TOO_LARGE
  const draw = count < 0 ? drawAny : drawDistinct
  const fields = draw(context, hash, most, (field) => isVisible(context, field))
  const reply = context.work.replyWriter(2 * FRAME_BYTES * fields.length)
  reply.header(shown === 'both' ? '&' : '*', fields.length)
  writeFields(reply, hash, fields, shown)
  return reply.size > limits.multipleReplyBytes ? REPLY_TOO_LARGE : reply.finish()
}

export const randomCommands = [
  command(414, 'hrandfield', {
    syntax: 'key:key [count:integer [WITHVALUES]]',
    group: 'hash',
    does: 'read',
    since: '6.2.0',
    level: COLLECTIONS_LEVEL,
    note: 'A negative count can select at most 65,536 fields.',
    summary: 'Returns random fields from a hash.',
    execute: hrandfield,
  }),
]
