/**
 * XRESTOREGROUPS: adds the consumer groups of a dump to a stream, so that a stream too large for one RESTORE can be
 * written in parts. No command of Redis can make a deleted entry pending, or set a consumer's times.
 */

import { errorReply, OK_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { CONSUMER_GROUPS_LEVEL } from '../../history/versions.ts'
import { Collection } from '../../keyspace/collections/collection.ts'
import { RecordType } from '../../keyspace/records.ts'
import { readPayload } from '../any/dump.ts'
import { openStream } from './entries.ts'
import { mergeGroups } from './full-group.ts'

const NOT_ONLY_GROUPS = errorReply('ERR XRESTOREGROUPS requires the dump of a stream without entries')

/** XRESTOREGROUPS key dump: creates the stream if it does not exist. Repeating it changes nothing. */
function xrestoregroups(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, payload] = args as [Buffer, Buffer]
  const stream = openStream(context, key) ?? new Collection(context, key, RecordType.stream, null)
  if (Buffer.isBuffer(stream)) return stream
  const dumped = readPayload(context, payload)
  if (Buffer.isBuffer(dumped)) return dumped
  if (dumped.type !== 'stream' || dumped.entries.length > 0) return NOT_ONLY_GROUPS
  mergeGroups(context, stream.head, dumped.groups)
  stream.save()
  context.notify('g', 'restore', key)
  return OK_REPLY
}

export const restoreGroupsCommand = command(829, 'xrestoregroups', {
  syntax: 'key:key serialized-value:string',
  group: 'stream',
  does: 'grow',
  since: '7.4.0',
  level: CONSUMER_GROUPS_LEVEL,
  uses: 'RW update',
  categories: ['@write', '@stream', '@slow', '@dangerous'],
  summary: 'Adds the consumer groups of a dump to a stream.',
  note:
    'Kvorum only, for imports. Merges the groups, consumers and pending entries in the dump of an empty stream ' +
    'into the key.',
  execute: xrestoregroups,
})
