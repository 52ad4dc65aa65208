/** Cluster-wide checks of `kvorum doctor`. The thresholds match deploy/prometheus/alerts.yml. */

import { ENGINE_LEVEL } from '../../engine/level.ts'
import { counted } from '../../lib/counted.ts'
import type { Member } from '../../protocol/members.ts'
import { exitCodeOf, exitCodes } from '../../remote/cli-error.ts'
import { shellQuote } from '../shell-quote.ts'
import { backupCheck } from './backup-check.ts'
import { cacheCheck } from './cache-check.ts'
import {
  type CheckResult,
  type DoctorCheck,
  fail,
  LAG_ENTRIES,
  LEADER_CHECKS,
  type NodeDiagnostics,
  namesOf,
  pass,
  unchecked,
  warn,
} from './findings.ts'
import { isMaxClientsError, lagOf, leaderOf, UNKNOWN_ADDRESS } from './observer.ts'
import { placementCheck, reportedPlacement } from './placement-check.ts'
import { shardCheck } from './shard-check.ts'
import { slotCheck } from './slot-check.ts'

const members: DoctorCheck = ({ nodes }) => {
  const results = nodes.flatMap((node) => memberProblem(node, nodes) ?? [])
  return results.length > 0
    ? results
    : [pass(`${nodes.length} of ${nodes.length} members respond: ${namesOf(nodes)}`)]
}

function memberProblem(
  { name, peer, status, failure, refuses, deadAddresses }: NodeDiagnostics,
  nodes: readonly NodeDiagnostics[],
): CheckResult | null {
  const views = nodes.flatMap((other) => (other.name === name ? [] : (other.status?.peers ?? [])))
  const own = views.filter(({ member }) => member.name === name)
  const isHeard = own.some(({ reachable }) => reachable)
  const advertise =
    'Allow connections from this machine, or set --advertise-redis and --advertise-http to addresses that clients can reach'
  if (status === null && refuses) return refusalOf(name, failure)
  if (status === null && isHeard)
    return warn(`${name} is running but cannot be reached from this machine: ${failure}`, advertise)
  if (status === null) {
    const remedy =
      'Start it with its existing data directory (kill it first if it hangs). ' +
      `If its data is lost, start it with an empty data directory and run ${replacement(peer.member)}`
    const state = failure === UNKNOWN_ADDRESS ? 'down or not connected to the cluster' : `down: ${failure}`
    return fail(`${name} is ${state}`, remedy, 'KvorumDown')
  }
  if (own.length > 0 && !isHeard) {
    const remedy = `Check its log and the network between the peer ports (it uses ${peer.member.peerAddress})`
    return fail(`${name} is running, but no other member can reach it`, remedy, 'KvorumMemberUnreachable')
  }
  if (deadAddresses.length === 0) return null
  return warn(
    `${name} advertises ${deadAddresses.join(' and ')} to clients, which cannot be reached from this machine`,
    advertise,
  )
}

/** The result for a node that is running but rejects this client. */
export function refusalOf(who: string, refusal: string): CheckResult {
  const message = `${who} rejected the request: ${refusal}`
  if (!isMaxClientsError(refusal))
    return warn(message, 'Give all nodes the same --password. The log of the node has details')
  const remedy = 'Spread clients across the nodes, or raise --max-clients and the open file limit'
  return fail(message, remedy, 'KvorumRejectedConnections')
}

const leader: DoctorCheck = ({ nodes }) => {
  const found = leaderOf(nodes)?.status
  const following = nodes.find(({ status }) => status?.quorum && status.leader !== '')?.status
  const leaderView = found?.quorum ? found : following
  if (leaderView) {
    const isolated = nodes.flatMap((node) => isolationOf(leaderView.leader, node) ?? [])
    return isolated.length > 0
      ? isolated
      : [pass(`${leaderView.leader} is the leader in term ${leaderView.term} and has a quorum`)]
  }
  const voters = nodes.filter(({ peer }) => peer.voter)
  const up = voters.filter(({ status }) => status !== null)
  const needed = Math.floor(voters.length / 2) + 1
  if (voters.length === 0)
    return [
      fail(
        'the cluster has not been bootstrapped',
        'Start all nodes with the same --cluster',
        'KvorumNotReady',
      ),
    ]
  if (up.length >= needed) {
    const remedy =
      'An election may be in progress, so check again. If this persists, check the network between the peer ports'
    return [
      fail(
        `there is no leader, although ${up.length} of ${voters.length} voters are running`,
        remedy,
        'KvorumNoLeader',
      ),
    ]
  }
  const missing = namesOf(voters.filter(({ status }) => status === null))
  const remedy =
    `Start ${missing} with the existing data directories, not empty ones. ` +
    'If the data is lost, use kvorum recover'
  return [
    fail(
      `no quorum: ${up.length} of ${voters.length} voters respond, but ${needed} are required`,
      remedy,
      'KvorumInsufficientMembers',
    ),
  ]
}

/** Reports a node that is running, and may reach some peers, but is not part of the majority. */
function isolationOf(leader: string, { name, status }: NodeDiagnostics): CheckResult | null {
  const failure = status?.checks.find(
    (check) => check.failure !== null && LEADER_CHECKS.has(check.name),
  )?.failure
  if (!failure) return null
  const remedy =
    'The node may have just started, so check again. If this persists, check the network between the peer ports'
  return fail(
    `${leader} is the leader, but ${name} cannot serve requests: ${failure}`,
    remedy,
    'KvorumNotReady',
  )
}

const commit: DoctorCheck = ({ commitMs }) => {
  if (typeof commitMs === 'number') return [pass(`a test write committed in ${commitMs.toFixed(1)} ms`)]
  if (exitCodeOf(commitMs) === exitCodes.forbidden) return [unchecked(commitMs.message)]
  return [
    fail(
      `a test write was not acknowledged: ${commitMs.message}`,
      'Resolve the other failed checks, starting with the leader check',
    ),
  ]
}

const voters: DoctorCheck = ({ nodes }) => {
  const count = nodes.filter(({ peer }) => peer.voter).length
  const spare = Math.floor((count - 1) / 2)
  // With shards, the cluster chooses its voters, and the other nodes stay learners.
  const isChosen = reportedPlacement(nodes) !== undefined
  const learners = nodes
    .filter(({ peer }) => peer.learner && !isChosen)
    .map(({ name }) => {
      const remedy = `This is normal while it catches up. If it is no longer needed, run ${removal(name)}`
      return warn(`${name} is a learner and does not vote`, remedy)
    })
  if (count === 0) return [unchecked('there are no voters yet')]
  if (count % 2 === 0 && !isChosen) {
    const message = `${count} voters tolerate ${counted(spare, 'failure')}, the same as ${counted(count - 1, 'voter')}`
    return [
      warn(message, 'Use an odd number of voters: run kvorum node add or kvorum node remove'),
      ...learners,
    ]
  }
  return learners.length > 0
    ? learners
    : [pass(`configured with ${counted(count, 'voter')}, of which a quorum requires ${count - spare}`)]
}

const lag: DoctorCheck = ({ nodes }) => {
  const first = leaderOf(nodes)
  if (!first?.metrics) return [unchecked('requires metrics from the leader')]
  const results = nodes.flatMap((node) => {
    const entries = lagOf(node, first) ?? 0
    const unapplied = (node.status?.commitIndex ?? 0) - (node.status?.appliedIndex ?? 0)
    const remedy =
      'Unless it is catching up after downtime, check whether its disk, CPU or network is overloaded'
    if (entries > LAG_ENTRIES)
      return warn(`${node.name} is ${entries} entries behind the leader`, remedy, 'KvorumFollowerLag')
    return unapplied > LAG_ENTRIES
      ? warn(`${node.name} has not yet applied ${unapplied} committed entries`, remedy, 'KvorumApplyLag')
      : []
  })
  const most = Math.max(...nodes.map((node) => lagOf(node, first) ?? 0))
  const unseen = nodes.filter(({ status }) => status === null)
  if (unseen.length > 0) return [...results, unchecked(`could not check ${namesOf(unseen)}`)]
  return results.length > 0 ? results : [pass(`the largest replication lag is ${most} entries`)]
}

const versions: DoctorCheck = ({ nodes }) => {
  const seen = nodes.filter(({ status }) => status !== null)
  const all = new Set(seen.map(({ status }) => status?.version))
  const each = seen.map(({ name, status }) => `${name} ${status?.version}`).join(', ')
  if (all.size > 1)
    return [
      warn(
        `the nodes run different versions: ${each}`,
        'Finish the rolling upgrade (see docs/operations/upgrade.md)',
      ),
    ]
  if (seen.length === nodes.length) return [pass(`all nodes run ${[...all].join()}`)]
  return [
    unchecked(
      `could not check ${namesOf(nodes.filter(({ status }) => status === null))}; the other nodes run ${[...all].join()}`,
    ),
  ]
}

const level: DoctorCheck = ({ nodes }) => {
  const levels = nodes.flatMap(({ status }) => status?.engineLevel ?? [])
  if (levels.length === 0) return [unchecked('no node responds')]
  const highest = Math.max(...levels)
  if (highest >= ENGINE_LEVEL)
    return [pass(`the cluster version is ${highest} (the feature set in use, not the release number)`)]
  const remedy =
    'The cluster version rises once all members are running the new release. Upgrade, start or remove the others'
  return [
    warn(
      `the cluster version is ${highest}, but this release supports ${ENGINE_LEVEL}; newer commands are rejected`,
      remedy,
    ),
  ]
}

function removal(name: string): string {
  return `kvorum node remove ${shellQuote(name)}`
}

function replacement({ name, peerAddress }: Pick<Member, 'name' | 'peerAddress'>): string {
  return `kvorum node replace ${[name, name, peerAddress].map((word) => shellQuote(word)).join(' ')}`
}

/** The checks by name, in report order. */
export const clusterChecks: Readonly<Record<string, DoctorCheck>> = {
  members,
  leader,
  commit,
  voters,
  lag,
  shards: shardCheck,
  placement: placementCheck,
  versions,
  'engine level': level,
  backups: backupCheck,
  slots: slotCheck,
  cache: cacheCheck,
}
