/** The last authorization check of a write on its gateway. From there on, the authorization stamp protects it. */

import { type Actor, isUnchanged } from '../../api/actor.ts'
import type { ExecuteDone, ExecuteOptions } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import { ACCOUNT_CHANGED } from '../../engine/accounts/auth-stamp-check.ts'
import type { Command } from '../../protocol/commands.ts'

/**
 * The stamp has the account as it is at this attempt, and not as it was when the write was planned. A new password
 * also invalidates it, so the write is sent again if the privileges are still the same.
 */
export function executeAsActor(
  group: Group,
  actor: Actor,
  command: Command,
  options: ExecuteOptions,
  done: ExecuteDone,
): void {
  const { principal } = options
  if (!isUnchanged(actor, principal)) return done({ reply: ACCOUNT_CHANGED, error: 'ACCOUNT_CHANGED' })
  const stamped = principal.account?.now?.revision
  group.execute(command, options, (result) => {
    if (result.error !== 'ACCOUNT_CHANGED' || principal.account?.now?.revision === stamped) done(result)
    else executeAsActor(group, actor, command, options, done)
  })
}
