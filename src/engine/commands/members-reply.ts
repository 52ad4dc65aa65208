/** Reply builder for the members of a collection, with a check of the reply size limit. */
import { REPLY_TOO_LARGE } from '../../protocol/arguments.ts'
import { limits } from '../../protocol/limits.ts'
import { FRAME_BYTES } from '../../protocol/reply-writer.ts'
import type { Work } from '../state/work.ts'

export function membersReply(work: Work, type: '~' | '*', members: readonly Buffer[]): Buffer {
  const bytes = members.reduce((sum, { length }) => sum + length, 0)
  if (bytes > limits.multipleReplyBytes) return REPLY_TOO_LARGE
  const reply = work.replyWriter(bytes + FRAME_BYTES * members.length)
  reply.header(type, members.length)
  for (const member of members) reply.bulk(member)
  return reply.finish()
}
