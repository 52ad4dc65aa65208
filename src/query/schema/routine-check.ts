/** The validation of a routine's body when the routine is created. */

import { parse } from '../../sql/parser/parse.ts'
import { programOf } from '../../sql/plpgsql/programs.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import type { StatementCall } from '../call.ts'

/** `call.definitions` has the routine, so that it can call itself. Throws SqlFailure. */
export function checkRoutineBody(_call: StatementCall, routine: RoutineDefinition): void {
  if (routine.language === 'plpgsql') programOf(routine)
  if (routine.language === 'sql') parse(routine.body, 'postgres')
}
