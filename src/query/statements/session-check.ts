/** The check that the state of a session lets it run a statement. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { effectsOf } from '../../sql/parser/walk.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import { writesIn } from '../authorization.ts'
import type { SessionExecutor } from '../call.ts'
import { isChange, isSchemaChange } from './changes.ts'
import { commandOf } from './table.ts'

/** Throws SqlFailure. */
export function checkSession(executor: SessionExecutor, parsed: ParsedStatement): void {
  const { session } = executor
  if (session.temporarySchema?.isLost) throw new SqlFailure('LOCKS_LOST')
  if (
    session.isReadOnly &&
    isChange(parsed) &&
    !mergesNothing(parsed) &&
    !writesOnlyTemporary(executor, parsed)
  )
    throw new SqlFailure('READ_ONLY', [commandOf(parsed)])
}

/** As in PostgreSQL, a MERGE with only DO NOTHING counts as a read. */
function mergesNothing({ statement }: ParsedStatement): boolean {
  if (statement.kind !== 'merge') return false
  return statement.clauses.every(({ action }) => action === null) && effectsOf(statement) === null
}

/** As in PostgreSQL, a read-only transaction may change the rows of temporary tables. */
function writesOnlyTemporary({ resolution }: SessionExecutor, parsed: ParsedStatement): boolean {
  const isTemporary = (name: QualifiedName): boolean => {
    const found = lookUpRelation(resolution, name)
    return found !== null && isTemporaryObject(found)
  }
  if (resolution.environment.temporary === undefined || isSchemaChange(parsed)) return false
  const writes = writesIn(parsed.statement)
  return writes.length > 0 && writes.every(({ table }) => isTemporary(table))
}
