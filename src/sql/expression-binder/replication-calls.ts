/** What a call of a replication function means for its statement. */

import { EMIT_MESSAGE, REPLICATION_FUNCTIONS } from '../functions/postgres/replication.ts'
import type { StatementInputs } from './inputs.ts'

export function noteReplicationCall(name: string, { uses, authors }: StatementInputs): void {
  if (!REPLICATION_FUNCTIONS.has(name)) return
  // They wait for the meta group as advisory locks do, and need the same kind of plan (F4).
  Object.assign(uses, { replication: true, advisoryLocks: true, sideEffects: true })
  // F26: they act with the privileges of the session, which the view of another author must not borrow.
  if (authors) Object.assign(uses, { sideEffectsOfService: true, privilegedEffectsOfService: true })
  // A message travels in a commit, as a notification does (P19).
  if (name === EMIT_MESSAGE) Object.assign(uses, { notifications: true, transactionLocks: true })
}
