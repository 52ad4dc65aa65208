/**
 * The privilege to use replication slots (D5). Slots bypass grants and policies, so it takes an administrator or the
 * role attribute REPLICATION.
 */

import type { Actor } from '../../api/actor.ts'
import type { ReplicationSlot } from '../../engine/replication/replication-log.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { deniedRole } from '../privileges/denials.ts'
import { hasReplication, isAdministrator, refreshed, sharesDatabase } from '../privileges/holders.ts'

/** A running stream asks again with the newest `definitions`, and with a new actor if its account has changed. */
export function mayReplicate(actor: Actor, definitions: Definitions): boolean {
  return hasReplication(refreshed(actor, definitions))
}

/** Throws SqlFailure. */
export function requireReplication({ actor }: { readonly actor: Actor }): void {
  if (hasReplication(actor)) return
  const denied = deniedRole(actor, isAdministrator, ({ definition }) => definition?.replicates === true)
  throw new SqlFailure('REPLICATION_ONLY', [quoteName(denied?.name ?? actor.user)])
}

/** F27: whether the role may connect to the slot's database, and so may see and drop the slot. */
export function sharesSlot(actor: Actor, definitions: Definitions, { database }: ReplicationSlot): boolean {
  const name = definitions.objectByOid(database)?.name ?? DEFAULT_DATABASE
  return sharesDatabase(refreshed(actor, definitions), name)
}
