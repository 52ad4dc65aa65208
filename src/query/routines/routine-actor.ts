/** The privileges of stored code (F25, F26): those that both its caller and its author have, by default. */

import type { Actor } from '../../api/actor.ts'
import type { StatementError } from '../../api/sql.ts'
import { type AccountRole, isAtLeast } from '../../engine/accounts/account.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ResolvedRoutine, TriggerData } from '../../sql/expression/routine-access.ts'
import { ROOT_AUTHOR, type RoutineDefinition } from '../../sql/schema/objects.ts'
import { limitedByAuthor, mayExecute } from '../authorization.ts'
import type { RoutineError } from './routine-run.ts'

/** A class of SQLSTATEs. */
const CONSTRAINT_VIOLATIONS = '23'
/** The SQLSTATEs whose errors can quote a value: data exceptions, names and syntax in dynamic SQL, and INTO STRICT. */
const QUOTING_STATES = /^(0A|22|3F|42(?!501)|P)/
const WITHHELD_MESSAGE = 'a SECURITY DEFINER trigger failed, and the message is withheld from this account'

export function isTemporary({ namespace }: RoutineDefinition): boolean {
  return namespace === 'pg_temp'
}

/** The actor of a routine's statements. `account` is the role of the session. Throws SqlFailure to deny the call. */
export function actorInRoutine(
  given: Actor,
  account: AccountRole,
  { definition, callerAuthor }: ResolvedRoutine,
  trigger: TriggerData | undefined,
): Actor {
  const { author, isSecurityDefiner, isProcedure, name } = definition
  const caller = limitedByAuthor(trigger?.author ?? callerAuthor ?? ROOT_AUTHOR, given, account)
  // Its author is the session's account.
  if (isTemporary(definition)) return isAtLeast(account, caller.role) ? caller : { ...caller, role: account }
  if (!isSecurityDefiner) return limitedByAuthor(author, caller, account)
  const [user, role] =
    author === ROOT_AUTHOR ? (['root', 'dba'] as const) : (['kvorum_service', 'service'] as const)
  // The function of a trigger was authorized when the trigger was created.
  if (trigger === undefined && !mayExecute(caller.role, definition))
    throw new SqlFailure('NOT_PERMITTED', [
      `execute the SECURITY DEFINER ${isProcedure ? 'procedure' : 'function'} '${name}'`,
    ])
  return limitedByAuthor(author, { user, owner: caller.owner, role, revision: caller.revision }, account)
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
