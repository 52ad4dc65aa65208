/** COMMENT ON, and the statements that are accepted without effect (P26). */

import { limits } from '../../protocol/limits.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { type Commented, databaseNamed, schemaNamed, withComment } from '../../sql/ddl/comments.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { AVAILABLE_EXTENSIONS } from '../../sql/schema/extensions.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { lookUpIndex, lookUpPrimaryKey } from '../../sql/schema/resolver.ts'
import type { SchemaChange } from '../../sql/schema/schema-change.ts'
import type { RunnerOf } from '../call.ts'
import { messageResult } from '../runtime/outcome.ts'
import { waitForTable } from '../write-sets/table-wait.ts'
import { changeSchema, nextVersion, replaced } from './change-schema.ts'

export const comment: RunnerOf<'comment'> = (host, call, { target, text, at }, done) => {
  const { sqlCommentBytes } = limits
  if (Buffer.byteLength(text) > sqlCommentBytes)
    throw new SqlFailure('SCHEMA_LIMIT', ['bytes in a comment', `${sqlCommentBytes}`, 'sqlCommentBytes'], at)
  const answer = messageResult(text === '' ? 'Comment removed' : 'Comment set')
  // A dump repeats the comment that the extension comes with.
  if (target.kind === 'extension' && AVAILABLE_EXTENSIONS.has(target.name.text)) return done(answer)
  const after = withComment(call, target, text)
  if ('kind' in after && isTable(after) && isBeingChanged(after)) return waitForTable(host, call, after, done)
  changeSchema(host, call, replacing(after), done, () => done(answer))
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

/** Objects have no owners, so all that is checked is that the object exists. */
export const owner: RunnerOf<'owner'> = (_host, call, { target, ifExists }, done) => {
  if (target.kind === 'schema') schemaNamed(call, target.name)
  else if (target.kind === 'database') databaseNamed(call, target.name)
  else if (
    'namespace' in target.name &&
    !ifExists &&
    !(lookUpIndex(call, target.name) ?? lookUpPrimaryKey(call, target.name))
  )
    findRelation(call, target.name)
  done(messageResult('OWNER TO has no effect'))
}
