/** The statements that a routine may run (F5). */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { SessionExecutor } from '../call.ts'
import { hasUncountedWrites } from '../effect.ts'
import { isChange } from './changes.ts'
import { checkUndoable, commandOf, isRefusedIn, specOf } from './table.ts'

/** Throws SqlFailure. */
export function checkNestable(parsed: ParsedStatement, { routine, session }: SessionExecutor): void {
  if (isRefusedIn('routine', parsed))
    throw new SqlFailure('NOT_SUPPORTED', [`${commandOf(parsed)} in a function or DO block`, ''])
  checkUndoable(parsed)
  const isQuery = parsed.statement.kind === 'select'
  const onlyLocks = isQuery && isChange(parsed) && !hasUncountedWrites(parsed)
  const isSetting = specOf(parsed.statement).transaction === 'ignored'
  const isAllowed = isQuery ? !isChange(parsed) : isSetting && routine?.definition.volatility === 'volatile'
  if (routine?.snapshot && !isAllowed)
    throw new SqlFailure('NOT_VOLATILE', [onlyLocks ? 'SELECT FOR UPDATE' : commandOf(parsed)])
  if (session.isRepeatable && isChange(parsed) && !onlyLocks) throw new SqlFailure('WRITE_NEEDS_KEY')
}
