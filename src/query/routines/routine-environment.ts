/** The environment of the statements in a routine, whatever the dialect and database of its caller. */

import type { SqlEnvironment } from '../../sql/environment.ts'
import type { RoutineFrame } from '../call.ts'
import type { SessionState } from '../session/session-state.ts'

export function routineEnvironment(
  { database, actor, definition }: RoutineFrame,
  session: SessionState,
  namespace: string,
  engineLevel: number,
): SqlEnvironment {
  const environment = session.environment('postgres', database, namespace, engineLevel, actor)
  const { bodyForm, dependsOn } = definition
  return bodyForm === 'string' ? environment : { ...environment, dependsOn }
}
