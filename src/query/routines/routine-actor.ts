/** The privileges of a routine's statements (F25, F26), and what a less privileged caller learns of its errors. */

import { type Actor, actorOf } from '../../api/actor.ts'
import type { StatementError } from '../../api/sql.ts'
import { isAtLeast, type SqlRole } from '../../engine/accounts/account.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ResolvedRoutine, TriggerData } from '../../sql/expression/routine-access.ts'
import { databaseOf } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR, type RoutineDefinition } from '../../sql/schema/objects.ts'
import type { RoutineFrame } from '../call.ts'
import { actorOfCode, type CodeCaller } from '../code-actor.ts'
import { allows, asAuthor, isService, limitedByAccount } from '../privileges/holders.ts'
import { authorizeExecution } from '../privileges/object-access.ts'
import type { RoutineError } from './routine-run.ts'

/** A class of SQLSTATEs. */
const CONSTRAINT_VIOLATIONS = '23'
/** The SQLSTATEs whose errors can quote a value: data exceptions, names and syntax in dynamic SQL, and INTO STRICT. */
const QUOTING_STATES = /^(0A|22|3F|42(?!501)|P)/
const WITHHELD_MESSAGE = 'a SECURITY DEFINER routine failed, and the message is withheld from this account'

export function isTemporary({ namespace }: RoutineDefinition): boolean {
  return namespace === 'pg_temp'
}

/** The actor of a routine's statements. Throws SqlFailure to deny the call. */
export function actorInRoutine(
  call: CodeCaller,
  { definition, callerAuthors, isRefresh }: ResolvedRoutine,
  trigger: TriggerData | undefined,
): Actor {
  const { author, isSecurityDefiner } = definition
  const { session, executor } = call
  const authors = trigger ? [...(trigger.causingAuthors ?? []), trigger.author] : (callerAuthors ?? [])
  const caller = actorOfCode(call, ...authors)
  if (isTemporary(definition))
    return limitedByAccount(caller, actorOf(session.principal), executor.newestDefinitions)
  // The function of a trigger was authorized when the trigger was created.
  if (trigger === undefined && !isRefresh) authorizeExecution(caller, definition, callerAuthors !== undefined)
  const limited = actorOfCode({ actor: caller, session, executor }, author)
  if (!isSecurityDefiner) return limited
  const actor = asAuthor(author, caller, executor.newestDefinitions)
  const definer = actorOfCode({ actor, session, executor }, author)
  // It starts afresh with its author's privileges, but still runs in the session of an administrator.
  return limited.isConfined && author !== ROOT_AUTHOR ? { ...definer, isConfined: true } : definer
}

/** F26: only a SECURITY DEFINER routine can have privileges that its caller lacks. */
export function exceedsCaller({ definition, actor }: RoutineFrame, caller: Actor): boolean {
  if (!definition.isSecurityDefiner) return false
  const { author, namespace } = definition
  const byRole = (role: SqlRole): boolean => isAtLeast(role, actor.role) && isService(role)
  return !allows(caller, byRole, (privileges) => privileges.hasPrivilegesOf(author, databaseOf(namespace)))
}

/** For a caller with fewer privileges: omits the text of statements, and values that do not come from RAISE. */
export function redactedError({ error, report }: RoutineError): StatementError {
  const shown = { ...report, context: report.context?.slice(report.context.lastIndexOf('\n') + 1) }
  const isViolation = report.code.startsWith(CONSTRAINT_VIOLATIONS)
  if (
    error.kind !== 'sql' ||
    error.failure.code === 'RAISED' ||
    !(isViolation || QUOTING_STATES.test(report.code))
  )
    return { ...error, report: shown }
  const message = isViolation ? report.message : WITHHELD_MESSAGE
  return {
    ...error,
    failure: new SqlFailure('RAISED', [message, '']),
    report: { ...shown, message, detail: undefined, hint: undefined },
  }
}
