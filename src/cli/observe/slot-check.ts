/** The `kvorum doctor` check of the replication slots. It has one result for each slot. */
import { bytesText } from '../../lib/bytes-text.ts'
import { type CheckResult, type DoctorCheck, isMeasured, pass, unchecked, warn } from './findings.ts'
import type { MetricsScrape } from './metrics.ts'

/** The lag above which deploy/prometheus/alerts.yml alerts too. */
const LAG_BYTES = 2 ** 30

export const slotCheck: DoctorCheck = ({ nodes }) => {
  const seen = nodes.filter(isMeasured)
  const { metrics } = seen.find(({ status }) => status.role === 'leader') ?? seen[0] ?? {}
  if (metrics === undefined) return [unchecked('no metrics are available')]
  const slots = metrics.series('kvorum_replication_slot_lost')
  if (slots.length === 0) return [pass('there are no replication slots')]
  return slots.map(({ labels }) => resultOf(labels.slot ?? '', metrics))
}

function resultOf(slot: string, metrics: MetricsScrape): CheckResult {
  const value = (name: string): number => metrics.value(`kvorum_replication_slot_${name}`, { slot }) ?? 0
  const drop = `SELECT pg_drop_replication_slot('${slot}') in psql`
  if (value('lost') === 1)
    return warn(`${slot} is lost`, `Run ${drop}, and let its client copy the data again`, 'KvorumSlotLost')
  const isActive = value('active') === 1
  const message = `${slot} is ${isActive ? 'active' : 'inactive'} and ${bytesText(value('lag_bytes'))} behind`
  if (value('lag_bytes') <= LAG_BYTES) return pass(message)
  const remedy = isActive
    ? 'Find out why its client is slow, or does not confirm what it has read'
    : `Start its client. If nobody needs the slot, run ${drop}`
  return warn(message, remedy, 'KvorumSlotBehind')
}
