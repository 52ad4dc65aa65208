/** The rows of pg_replication_slots (D5). Slots and their locks are replicated, so every node shows the same. */

import { isTooFarBehind } from '../../engine/replication/commands.ts'
import { canonicalDatabase } from '../../sql/schema/namespace-names.ts'
import { lsnOf } from '../../sql/types/kinds/lsn.ts'
import type { StatementCall } from '../call.ts'
import { databasesOf } from '../catalogs/objects.ts'
import { sharesDatabase } from '../privileges/holders.ts'
import type { SystemRow } from '../system/system-row.ts'
import { userOfSlot } from './slots.ts'

/** F27: a role sees the slots of the databases that it may connect to. */
export function slotRows(call: StatementCall): SystemRow[] {
  const { group, slotKeepBytes } = call.host.hosts.meta
  const { replication, locks, growthRefused } = group.state
  const names = new Map(databasesOf(call).map(({ oid, name }) => [oid, name]))
  return replication.slots.flatMap((slot) => {
    const database = names.get(slot.database) ?? ''
    if (!sharesDatabase(call.actor, canonicalDatabase(database))) return []
    const user = userOfSlot(locks, slot.name)
    const isLost = slot.state === 'lost'
    const isDoomed = isTooFarBehind(replication, slot, growthRefused, slotKeepBytes)
    return {
      slot_name: slot.name,
      plugin: 'pgoutput',
      slot_type: 'logical',
      datoid: slot.database,
      database,
      temporary: slot.isTemporary,
      active: user !== undefined,
      active_pid: user?.client.processId || null,
      restart_lsn: isLost ? null : lsnOf(slot.confirmed),
      confirmed_flush_lsn: slot.state === 'unfinished' ? null : lsnOf(slot.confirmed),
      wal_status: isLost ? 'lost' : isDoomed ? 'unreserved' : 'reserved',
      safe_wal_size: isLost || slotKeepBytes < 0 ? null : slotKeepBytes - (replication.end - slot.confirmed),
      invalidation_reason: isLost ? 'wal_removed' : null,
      failover: true,
    }
  })
}
