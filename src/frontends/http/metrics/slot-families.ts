/** Metrics of the replication slots. Slots are replicated, so every node reports all of them. */
import type { SlotMetrics } from '../../../api/execute.ts'
import { flag, gauges, type MetricFamily } from './family.ts'

function perSlot(name: string, help: string, read: (slot: SlotMetrics) => number): MetricFamily {
  return gauges(`kvorum_replication_slot_${name}`, help, ['slot', 'database'], ({ measured }) =>
    measured.slots.map((slot) => [[slot.name, slot.database], read(slot)]),
  )
}

export const slotFamilies: readonly MetricFamily[] = [
  perSlot(
    'lag_bytes',
    "Size of the changes that the slot's client has not confirmed, which every node keeps on disk. Absent if it is lost.",
    ({ lagBytes }) => lagBytes ?? Number.NaN,
  ),
  perSlot('active', '1 if a session on any node is using the slot.', ({ isActive }) => flag(isActive)),
  perSlot('lost', '1 if the slot can no longer be read.', ({ lagBytes }) => flag(lagBytes === null)),
]
