/** The validation of a routine's body when the routine is created. */

import { programOf } from '../../sql/plpgsql/programs.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import type { StatementCall } from '../call.ts'
import { checkDeclaredTypes } from '../routines/plpgsql/declared-types.ts'
import { checkSqlBody } from '../routines/sql-function.ts'

/** `call.definitions` has the routine, so that it can call itself. Throws SqlFailure. */
export function checkRoutineBody(call: StatementCall, routine: RoutineDefinition): void {
  if (routine.language === 'plpgsql') checkDeclaredTypes(programOf(routine), call)
  if (routine.language === 'sql') checkSqlBody(call, routine)
}
