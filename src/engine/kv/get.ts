/** A read of one small value and its content type, without the metadata and the encoding costs of the KV command. */
import { ByteWriter } from '../../lib/byte-writer.ts'
import { bulkReply, EMPTY_ARRAY_REPLY, NULL_REPLY } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import { RecordType } from '../keyspace/records.ts'

/** A larger value has to be charged to the response budget before it is copied. */
const VALUE_BYTES_MAX = 15 * 1024
/** Where a reply is built before it is copied into its bulk string. */
const SCRATCH = Buffer.alloc(VALUE_BYTES_MAX + 256)

/**
 * The reply is a bulk string of the content type's length (u8), the content type and the value. It is null for a
 * missing key, and an empty array for a collection or a larger value. Never logged.
 */
export const kvGet = internalCommand(17, 'internal|kvget', {
  syntax: 'key:key',
  does: 'read',
  summary: 'Reads a small value and its content type.',
  execute: (context, [key]) => {
    const record = context.read(key as Buffer)
    if (record === null) return NULL_REPLY
    if (record.type !== RecordType.string || record.valueLength > VALUE_BYTES_MAX) return EMPTY_ARRAY_REPLY
    const { contentType } = record
    const writer = new ByteWriter(SCRATCH)
    writer.u8(contentType?.length ?? 0)
    if (contentType !== null) writer.raw(contentType)
    writer.raw(record.value)
    return bulkReply(writer.finish())
  },
})
