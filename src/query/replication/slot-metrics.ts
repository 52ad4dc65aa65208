/** What a node tells its operator about the replication slots (D5): their metrics, and a log line for each lost one. */

import type { EffectsListener, SlotMetrics } from '../../api/execute.ts'
import type { AppliedState } from '../../api/group.ts'
import type { ReplicationSlot } from '../../engine/replication/replication-log.ts'
import type { Logger } from '../../lib/logger.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { userOfSlot } from './slots.ts'

export function slotMetrics({ replication, locks, tables }: AppliedState): SlotMetrics[] {
  return replication.slots.map(({ name, database, state, confirmed }) => ({
    name,
    database: tables.definitions.objectByOid(database)?.name ?? DEFAULT_DATABASE,
    lagBytes: state === 'lost' ? null : replication.end - confirmed,
    isActive: userOfSlot(locks, name) !== undefined,
  }))
}

/** Every node logs each lost slot once, and again after a restart. */
export function lostSlotLog(group: { readonly state: AppliedState }, logger: Logger): EffectsListener {
  let known: readonly ReplicationSlot[] = []
  const check = (): void => {
    const { slots } = group.state.replication
    if (slots === known) return
    for (const { name, state } of slots)
      if (state === 'lost' && !known.some((slot) => slot.name === name && slot.state === 'lost'))
        logger.warn('A replication slot is lost. Drop it, and let its client copy the data again', {
          event: 'replication_slot_lost',
          slot: name,
        })
    known = slots
  }
  return { effects: check, reset: check }
}
