/** COMMENT ON (P26). */

import { limits } from '../../protocol/limits.ts'
import { withComment } from '../../sql/ddl/comments.ts'
import { AVAILABLE_EXTENSIONS } from '../../sql/schema/extensions.ts'
import { schemaLimit } from '../../sql/schema/schema-change.ts'
import type { RunnerOf } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import { changeSchema, replacing } from './change-schema.ts'

export const comment: RunnerOf<'comment'> = function* (call, { target, text, at }) {
  if (Buffer.byteLength(text) > limits.sqlCommentBytes)
    throw schemaLimit('bytes in a comment', 'sqlCommentBytes', at)
  const answer = message(text === '' ? 'Comment removed' : 'Comment set')
  // A dump repeats the comment that the extension comes with.
  if (target.kind === 'extension' && AVAILABLE_EXTENSIONS.has(target.name.text)) return answer
  return yield* changeSchema(call, yield* replacing(call, [withComment(call, target, text)]), answer)
}
