/** COMMENT ON (P26). */

import { limits } from '../../protocol/limits.ts'
import { type Commented, withComment } from '../../sql/ddl/comments.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { isTable, nextVersion } from '../../sql/schema/definition.ts'
import { AVAILABLE_EXTENSIONS } from '../../sql/schema/extensions.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import type { SchemaChange } from '../../sql/schema/schema-change.ts'
import type { RunnerOf } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import { waitForTable } from '../write-sets/table-wait.ts'
import { changeSchema, replaced } from './change-schema.ts'

export const comment: RunnerOf<'comment'> = (call, { target, text, at }) => {
  const { sqlCommentBytes } = limits
  if (Buffer.byteLength(text) > sqlCommentBytes)
    throw new SqlFailure('SCHEMA_LIMIT', ['bytes in a comment', `${sqlCommentBytes}`, 'sqlCommentBytes'], at)
  const answer = message(text === '' ? 'Comment removed' : 'Comment set')
  // A dump repeats the comment that the extension comes with.
  if (target.kind === 'extension' && AVAILABLE_EXTENSIONS.has(target.name.text)) return answer
  const after = withComment(call, target, text)
  if ('kind' in after && isTable(after) && isBeingChanged(after)) return waitForTable(call, after)
  return changeSchema(call, replacing(after), answer)
}

function replacing(after: Commented): Partial<SchemaChange> {
  if (!('kind' in after)) {
    const { name, revision } = after
    return { namespaces: [{ name, before: revision, after: { ...after, revision: revision + 1 } }] }
  }
  return isTable(after)
    ? { tables: [replaced(after, nextVersion(after))] }
    : { objects: [{ oid: after.oid, after }] }
}
