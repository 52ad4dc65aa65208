/** The check of `kvorum doctor` for shards (M6). It reports nothing about an unsharded cluster. */
import type { GroupStatus } from '../../api/execute.ts'
import { groupCount, groupName, isGroupAvailable } from '../../api/group-summary.ts'
import { bytesText } from '../../lib/bytes-text.ts'
import {
  type CheckResult,
  type DoctorCheck,
  fail,
  LAG_ENTRIES,
  namesOf,
  pass,
  unchecked,
  warn,
} from './findings.ts'

const RUNBOOK = 'KvorumShardNoQuorum'

/** A replica, with the name of its node. */
type NamedReplica = GroupStatus & { readonly name: string }

export const shardCheck: DoctorCheck = ({ nodes }) => {
  const replicas = nodes.flatMap(({ name, status }) =>
    (status?.groups ?? []).map((group) => ({ ...group, name })),
  )
  const count = Math.max(1, ...nodes.map(({ status }) => groupCount(status ?? {})))
  const results = Array.from({ length: count - 1 }, (_, at) =>
    checkShard(
      groupName(at + 1, count),
      replicas.filter(({ id }) => id === at + 1),
    ),
  )
  const unseen = nodes.filter(({ status }) => status === null)
  if (results.length === 0 || unseen.length === 0) return results
  return [...results, unchecked(`could not check the replicas on ${namesOf(unseen)}`)]
}

function checkShard(shard: string, replicas: readonly NamedReplica[]): CheckResult {
  const [best] = replicas
    .filter(isGroupAvailable)
    .sort((a, b) => b.term - a.term || b.appliedIndex - a.appliedIndex)
  const network =
    'An election may be in progress, so check again. If this persists, start the nodes that are down, and check the network between the peer ports'
  if (best === undefined) return fail(`${shard} has no leader with a quorum`, network, RUNBOOK)
  const cutOff = replicas.filter(
    (replica) => best.voters.includes(replica.name) && !isGroupAvailable(replica),
  )
  if (cutOff.length > 0)
    return fail(`${best.leader} leads ${shard}, but ${namesOf(cutOff)} cannot serve it`, network, RUNBOOK)
  const missing = replicas.map(({ name }) => name).filter((name) => !best.voters.includes(name))
  if (missing.length > 0) {
    const remedy = `This is normal while the shard moves. If it persists, check the log of ${best.leader}`
    return warn(`the voters of ${shard} do not include ${missing.join(', ')}`, remedy)
  }
  const lag = Math.max(...replicas.map(({ lagEntries }) => lagEntries))
  if (lag > LAG_ENTRIES) {
    const slowest = namesOf(replicas.filter(({ lagEntries }) => lagEntries === lag))
    const remedy = 'Unless it is catching up after downtime, check whether its disk or CPU is overloaded'
    return warn(`${shard} is ${lag} entries behind on ${slowest}`, remedy, 'KvorumApplyLag')
  }
  return pass(
    `${best.leader} leads ${shard} in term ${best.term}; it holds ${bytesText(best.storeBytes)}, and its largest lag is ${lag} entries`,
  )
}
