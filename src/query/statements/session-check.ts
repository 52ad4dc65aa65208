/** The checks that the state of a session, and the routine that it is in, let it run a statement. */

import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { effectsOf } from '../../sql/parser/walk.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import { writesIn } from '../authorization.ts'
import type { SessionExecutor } from '../call.ts'
import { hasUncountedWrites } from '../effect.ts'
import { isChange, isSchemaChange } from './changes.ts'
import { checkUndoable, commandOf, isRefusedIn, specOf } from './table.ts'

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

/** F5: throws SqlFailure if a routine may not run the statement. */
export function checkNestable(parsed: ParsedStatement, { routine, session }: SessionExecutor): void {
  if (isRefusedIn('routine', parsed)) throw notSupported(`${commandOf(parsed)} in a function or DO block`)
  checkUndoable(parsed)
  const isQuery = parsed.statement.kind === 'select'
  const onlyLocks = isQuery && isChange(parsed) && !hasUncountedWrites(parsed)
  const isSetting = specOf(parsed.statement).transaction === 'ignored'
  const isAllowed = isQuery ? !isChange(parsed) : isSetting && routine?.definition.volatility === 'volatile'
  if (routine?.snapshot && !isAllowed)
    throw new SqlFailure('NOT_VOLATILE', [onlyLocks ? 'SELECT FOR UPDATE' : commandOf(parsed)])
  if (session.isRepeatable && isChange(parsed) && !onlyLocks) throw new SqlFailure('WRITE_NEEDS_KEY')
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
