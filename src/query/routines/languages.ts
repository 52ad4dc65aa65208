/** The languages in which routines can be written. */

import type { ResolvedRoutine, TriggerData } from '../../sql/expression/routine-access.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import type { Value } from '../../sql/types/value.ts'
import { runPlpgsql } from './plpgsql/language.ts'
import type { Routine, RoutineRun } from './routine-run.ts'
import { runSqlFunction } from './sql-function.ts'

/** Runs the body for one call. RoutineAccess describes the arguments and the result. */
export type RoutineLanguage = (
  run: RoutineRun,
  routine: ResolvedRoutine,
  args: readonly Value[],
  trigger?: TriggerData,
) => Routine<Value>

export const LANGUAGES: { readonly [Name in RoutineDefinition['language']]: RoutineLanguage } = {
  plpgsql: runPlpgsql,
  sql: runSqlFunction,
}
