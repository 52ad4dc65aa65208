/**
 * The privilege to use replication slots (D5). Slots bypass grants and policies, so it takes an administrator or the
 * role attribute REPLICATION. The attribute is not inherited, and stored code has it only if its author does (F26).
 */

import type { Actor } from '../../api/actor.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import { type RolePrivileges, roleByOid } from '../../sql/privileges/role-privileges.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { deniedRole } from '../privileges/denials.ts'
import { allows, isAdministrator } from '../privileges/holders.ts'

/** A running stream asks again with the newest `definitions`, and with a new actor if its account has changed. */
export function mayReplicate(actor: Actor, definitions: Definitions): boolean {
  return allows(actor, isAdministrator, ({ oid }) => roleByOid(definitions, oid)?.replicates === true)
}

/** Throws SqlFailure. */
export function requireReplication({ actor }: { readonly actor: Actor }): void {
  const replicates = ({ definition }: RolePrivileges): boolean => definition?.replicates === true
  if (allows(actor, isAdministrator, replicates)) return
  const name = deniedRole(actor, isAdministrator, replicates)?.name ?? actor.user
  throw new SqlFailure('REPLICATION_ONLY', [quoteName(name)])
}
