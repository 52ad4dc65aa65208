/** The audit note that a statement's command carries. */

import { actorOf } from '../../api/actor.ts'
import { encodeNote } from '../../engine/accounts/audit.ts'
import type { SessionExecutor } from '../call.ts'
import type { EffectiveStatement } from '../execute-as.ts'
import { auditNoteOf } from './audit-notes.ts'
import { specOf } from './table.ts'

/** Null if the statement is not audited. */
export function statementNote(
  { parsed: { statement }, actor, note }: EffectiveStatement,
  executor: SessionExecutor,
  address: string,
): Buffer | null {
  if (note !== null) return encodeNote(note)
  const { audit } = specOf(statement)
  if (audit === null) return null
  // F26: the audited account is that of the session, also after SET ROLE and in a SECURITY DEFINER routine.
  const { user } = actorOf(executor.options.principal) ?? actor
  return auditNoteOf(audit, statement, { ...executor.resolution, actor: user, address })
}
