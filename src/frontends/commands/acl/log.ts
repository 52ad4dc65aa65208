/** ACL LOG: the requests that this node denied. */
import { parseInteger } from '../../../protocol/integers.ts'
import {
  arrayReply,
  bulkReply,
  errorReply,
  integerReply,
  mapReply,
  OK_REPLY,
  textReply,
} from '../../../protocol/reply.ts'
import { localCommand } from '../../local-command.ts'
import type { AclLogEntry } from '../../stats/acl-log.ts'
import { adminRow } from './options.ts'

const DEFAULT_COUNT = 10
const BAD_COUNT = errorReply('ERR value is not an integer or out of range')

export const log = localCommand('acl|log', {
  ...adminRow,
  syntax: '[( count:integer | RESET )]',
  summary: 'What users were refused at this node, the newest first: 10 entries, or as many as are asked for.',
  note: 'what scripts were refused is not in it; `client-info` names address and user',
  run: (_client, [word], { gate: { aclLog }, clock }) => {
    if (word?.toString('latin1').toLowerCase() === 'reset') {
      aclLog.clear()
      return OK_REPLY
    }
    const count = word === undefined ? DEFAULT_COUNT : parseInteger(word)
    if (count === null || count < 0) return BAD_COUNT
    const nowMs = clock.wallMs()
    return arrayReply(aclLog.entries.slice(0, Number(count)).map((entry) => entryReply(entry, nowMs)))
  },
})

function entryReply(entry: AclLogEntry, nowMs: number): Buffer {
  const { count, reason, context, object, user, peer, id, createdMs, updatedMs } = entry
  return mapReply([
    ...[textReply('count'), integerReply(count)],
    ...[textReply('reason'), textReply(reason)],
    ...[textReply('context'), textReply(context)],
    ...[textReply('object'), bulkReply(Buffer.from(object, 'latin1'))],
    ...[textReply('username'), textReply(user)],
    ...[textReply('age-seconds'), textReply(String((nowMs - updatedMs) / 1000))],
    ...[textReply('client-info'), textReply(`addr=${peer} user=${user}`)],
    ...[textReply('entry-id'), integerReply(id)],
    ...[textReply('timestamp-created'), integerReply(Math.floor(createdMs))],
    ...[textReply('timestamp-last-updated'), integerReply(Math.floor(updatedMs))],
  ])
}
