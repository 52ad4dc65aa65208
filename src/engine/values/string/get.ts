/** GET: the value of a string. */
import { WRONG_TYPE } from '../../../protocol/arguments.ts'
import { bulkReply, NULL_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import { RecordType } from '../../keyspace/records.ts'

export const get = command(200, 'get', {
  syntax: 'key:key',
  group: 'string',
  does: 'read',
  isFast: true,
  since: '1.0.0',
  summary: 'Returns the string value of a key.',
  execute: (context, args) => {
    const record = context.read(args[0] as Buffer)
    if (record === null) return NULL_REPLY
    return record.type === RecordType.string ? bulkReply(record.value) : WRONG_TYPE
  },
})
