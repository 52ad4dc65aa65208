/** Temporary routines (P26): CREATE and DROP in pg_temp. They are called like any other routine. */

import { limits } from '../../protocol/limits.ts'
import { findRoutine, routineIfExists } from '../../sql/ddl/routine-names.ts'
import { defineRoutine } from '../../sql/ddl/routines.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import { type Pauses, withoutPauses } from '../../sql/expression/pauses.ts'
import { type RoutineDefinition, SERVICE_AUTHOR } from '../../sql/schema/objects.ts'
import { inputKey, temporaryLength, temporaryRoutinesOf } from '../../sql/schema/routines.ts'
import type { StatementCall, SyntaxOf } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { checkedRoutine } from '../routines/routine-check.ts'
import { routineSettings } from '../routines/routine-ddl.ts'
import type { RoutineRun } from '../routines/routine-run.ts'
import { type ActionCall, asRoutine } from './action-call.ts'

/** The schema never assigns an OID this high. */
const FIRST_OID = 0xf000_0000

export function performFunctionAction(
  { change }: SyntaxOf<'temporary routine'>,
  action: ActionCall,
): Pauses<string> {
  const { state, parsed, tag } = action
  return asRoutine(action, function* (run) {
    if (state.session.isReadOnly) throw new SqlFailure('READ_ONLY', [tag])
    if (change.kind === 'alter routine')
      throw notSupported('altering a temporary function', 'use CREATE OR REPLACE')
    yield* run.withCall(parsed, (call) => {
      const temporaryRoutines =
        change.kind === 'create routine'
          ? withCreated(call, change, new GatewayContext(run.host, call))
          : withoutDropped(call, change, run)
      const length = temporaryLength({ temporaryRoutines })
      if (length > limits.sqlFunctionsLength) {
        const most = `${limits.sqlFunctionsLength} characters of temporary functions`
        throw new SqlFailure('CONNECTION_LIMIT', [most, 'sqlFunctionsLength'])
      }
      state.hold('functions', length)
      state.session.temporaryRoutines = temporaryRoutines.length === 0 ? undefined : temporaryRoutines
    })
    return tag
  })
}

function withCreated(
  call: StatementCall,
  statement: SyntaxOf<'create routine'>,
  context: GatewayContext,
): readonly RoutineDefinition[] {
  const { session } = call
  const known = temporaryRoutinesOf(call)
  call.executor.authorizeNames(call, call)
  const defined = defineRoutine(call, statement, {
    oid: known.reduce((next, { oid }) => Math.max(next, oid + 1), FIRST_OID),
    namespace: 'pg_temp',
    author: SERVICE_AUTHOR,
    settings: routineSettings(session, [], statement.settings),
  })
  const old = known.find((other) => other.name === defined.name && inputKey(other) === inputKey(defined))
  if (old !== undefined && !statement.isReplace) throw new SqlFailure('FUNCTION_EXISTS', [old.name])
  // A copy does not keep the whole message in memory, as a part of its text would.
  const routine = structuredClone(withoutPauses(checkedRoutine(call, defined, context)))
  // Nothing depends on a temporary routine, so its replacement may have another result.
  return [...known.filter((other) => other !== old), routine]
}

function withoutDropped(
  call: StatementCall,
  { targets, ifExists }: SyntaxOf<'drop routine'>,
  run: RoutineRun,
): readonly RoutineDefinition[] {
  const found = new Set(targets.map((target) => (ifExists ? routineIfExists : findRoutine)(call, target)))
  for (const each of found)
    if (each instanceof SqlFailure)
      run.notice({ severity: 'NOTICE', code: '00000', message: `${each.message}, skipping` })
  return temporaryRoutinesOf(call).filter((routine) => !found.has(routine))
}
