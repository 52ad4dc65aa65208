/** Cluster-wide checks of `kvorum doctor`. The thresholds match deploy/prometheus/alerts.yml. */
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { exitCodeOf, exitCodes } from '../exit.ts'
import { counted } from '../progress.ts'
import { shellQuote } from '../shell-quote.ts'
import {
  type CheckResult,
  type DoctorCheck,
  fail,
  isMeasured,
  LEADER_CHECKS,
  type NodeDiagnostics,
  namesOf,
  pass,
  unchecked,
  warn,
} from './findings.ts'
import { isMaxClientsError, lagOf, leaderOf } from './observer.ts'

const LAG_ENTRIES = 10_000
const DAY_SECONDS = 86_400
/** Maximum backup age for a cluster without scheduled backups. */
const BACKUP_AGE_SECONDS = 2 * DAY_SECONDS
const LOG_AGE_SECONDS = 600

const members: DoctorCheck = ({ nodes }) => {
  const results = nodes.flatMap((node) => memberProblem(node, nodes) ?? [])
  return results.length > 0 ? results : [pass(`${nodes.length} of ${nodes.length} answer: ${namesOf(nodes)}`)]
}

function memberProblem(
  { name, peer, status, failure, refuses, deadAddresses }: NodeDiagnostics,
  nodes: readonly NodeDiagnostics[],
): CheckResult | null {
  const views = nodes.flatMap((other) => (other.name === name ? [] : (other.status?.peers ?? [])))
  const own = views.filter(({ member }) => member.name === name)
  const isHeard = own.some(({ reachable }) => reachable)
  const advertise =
    'Open the way from here, or start it with --advertise-redis and --advertise-http as clients reach it'
  if (status === null && refuses) return refusalOf(name, failure)
  if (status === null && isHeard)
    return warn(`${name} runs, but cannot be asked from here: ${failure}`, advertise)
  if (status === null) {
    const remedy = `Start it with its data folder; end it first if it hangs. If it is lost: ${removal(name)}`
    return fail(`${name} is down: ${failure}`, remedy, 'KvorumDown')
  }
  if (own.length > 0 && !isHeard) {
    const remedy = `Look at the network between the peer ports (its own: ${peer.member.peerAddress}), and at its log`
    return fail(`${name} runs, but no other member hears it`, remedy, 'KvorumMemberUnreachable')
  }
  if (deadAddresses.length === 0) return null
  return warn(
    `${name} tells clients ${deadAddresses.join(' and ')}, which cannot be reached from here`,
    advertise,
  )
}

/** The result for a node that is running but rejects this client. */
export function refusalOf(who: string, refusal: string): CheckResult {
  const message = `${who} refuses: ${refusal}`
  if (!isMaxClientsError(refusal))
    return warn(message, 'Give all nodes the same --password; its log says more')
  const remedy = 'Spread clients over the nodes, or raise --max-clients and the limit of open files'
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
      : [pass(`${leaderView.leader} leads in term ${leaderView.term}, with a majority`)]
  }
  const voters = nodes.filter(({ peer }) => peer.voter)
  const up = voters.filter(({ status }) => status !== null)
  const needed = Math.floor(voters.length / 2) + 1
  if (voters.length === 0)
    return [fail('the cluster is not formed', 'Start all nodes with the same --cluster', 'KvorumNotReady')]
  if (up.length >= needed) {
    const remedy =
      'Ask again, for an election may be under way; then look at the network between the peer ports'
    return [
      fail(`there is none, though ${up.length} of ${voters.length} voters run`, remedy, 'KvorumNoLeader'),
    ]
  }
  const missing = namesOf(voters.filter(({ status }) => status === null))
  const remedy = `Start ${missing} with the old data folders, not with empty ones. If these are lost: kvorum recover`
  return [
    fail(
      `no majority: ${up.length} of ${voters.length} voters answer, ${needed} are needed`,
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
  const remedy = 'Ask again, for it may just have started; then look at the network between the peer ports'
  return fail(`${leader} leads, but ${name} does not serve: ${failure}`, remedy, 'KvorumNotReady')
}

const commit: DoctorCheck = ({ commitMs }) => {
  if (typeof commitMs === 'number')
    return [pass(`a write that changes nothing took ${commitMs.toFixed(1)} ms`)]
  if (exitCodeOf(commitMs) === exitCodes.forbidden) return [unchecked(commitMs.message)]
  return [
    fail(`a write was not confirmed: ${commitMs.message}`, 'Mend what else fails here, the leader first'),
  ]
}

const voters: DoctorCheck = ({ nodes }) => {
  const count = nodes.filter(({ peer }) => peer.voter).length
  const spare = Math.floor((count - 1) / 2)
  const learners = nodes
    .filter(({ peer }) => peer.learner)
    .map(({ name }) => {
      const remedy = `While it catches up that is as it should be. If it is left over: ${removal(name)}`
      return warn(`${name} is a learner, and has no vote`, remedy)
    })
  if (count === 0) return [unchecked('there are none yet')]
  if (count % 2 === 0) {
    const message = `${count} voters outlast the loss of ${spare}, no more than ${count - 1} do`
    return [warn(message, 'Make their number odd: kvorum node add, or kvorum node remove'), ...learners]
  }
  return learners.length > 0 ? learners : [pass(`${counted(count, 'voter')}, of which ${spare} may fail`)]
}

const lag: DoctorCheck = ({ nodes }) => {
  const first = leaderOf(nodes)
  if (!first?.metrics) return [unchecked('only the leader knows')]
  const results = nodes.flatMap((node) => {
    const entries = lagOf(node, first) ?? 0
    const unapplied = (node.status?.commitIndex ?? 0) - (node.status?.appliedIndex ?? 0)
    const remedy = 'Unless it is catching up, give it the disk, processor or network that it lacks'
    if (entries > LAG_ENTRIES)
      return warn(`${node.name} is ${entries} entries behind the leader`, remedy, 'KvorumFollowerLag')
    return unapplied > LAG_ENTRIES
      ? warn(`${node.name} has ${unapplied} entries to apply`, remedy, 'KvorumApplyLag')
      : []
  })
  const most = Math.max(...nodes.map((node) => lagOf(node, first) ?? 0))
  const unseen = nodes.filter(({ status }) => status === null)
  if (unseen.length > 0) return [...results, unchecked(`not on ${namesOf(unseen)}`)]
  return results.length > 0 ? results : [pass(`entries behind the leader: ${most} at most`)]
}

const versions: DoctorCheck = ({ nodes }) => {
  const seen = nodes.filter(({ status }) => status !== null)
  const all = new Set(seen.map(({ status }) => status?.version))
  const each = seen.map(({ name, status }) => `${name} ${status?.version}`).join(', ')
  if (all.size > 1)
    return [warn(`they differ: ${each}`, 'Finish the upgrade, one node at a time: docs/operations/upgrade.md')]
  if (seen.length === nodes.length) return [pass(`all run ${[...all].join()}`)]
  return [
    unchecked(
      `not on ${namesOf(nodes.filter(({ status }) => status === null))}; on the others: ${[...all].join()}`,
    ),
  ]
}

const level: DoctorCheck = ({ nodes }) => {
  const levels = nodes.flatMap(({ status }) => (status === null ? [] : (status.engineLevel ?? 0)))
  if (levels.length === 0) return [unchecked('no node answers')]
  const highest = Math.max(...levels)
  if (highest >= ENGINE_LEVEL) return [pass(`commands of level ${highest} are executed`)]
  const remedy =
    'It rises when all members are up and of the new version: upgrade, start or remove the others'
  return [warn(`it is below ${ENGINE_LEVEL}, that of this program: newer commands are refused`, remedy)]
}

const backups: DoctorCheck = ({ nodes, nowMs }) => {
  const seen = nodes.filter(isMeasured)
  const most = (name: string): number =>
    Math.max(...seen.map(({ metrics }) => metrics.value(`kvorum_backup_${name}`) ?? 0))
  if (seen.length === 0) return [unchecked('no figures')]
  const [every, last, log] = [
    most('interval_seconds'),
    most('last_success_timestamp_seconds'),
    most('log_timestamp_seconds'),
  ]
  const age = nowMs / 1000 - last
  const remedy =
    every > 0
      ? "The leader's log says why; one now: kvorum backup --to PLACE"
      : 'Start every node with --backup-to PLACE; one now: kvorum backup --to PLACE'
  if (most('damaged_files') > 0)
    return [warn('files of them are damaged', 'kvorum backup verify PLACE', 'KvorumBackupDamaged')]
  if (last === 0 && seen.length < nodes.length)
    return [
      unchecked(`not on ${namesOf(nodes.filter((node) => !isMeasured(node)))}; the others know of none`),
    ]
  const none =
    every > 0 ? 'no node knows of a backup' : 'none is scheduled, and those made by hand are not seen here'
  if (last === 0) return [warn(none, remedy, 'KvorumBackupOld')]
  if (age > (2 * every || BACKUP_AGE_SECONDS))
    return [warn(`the newest is ${ageText(age)} old`, remedy, 'KvorumBackupOld')]
  if (log > 0 && nowMs / 1000 - log > LOG_AGE_SECONDS)
    return [
      warn(`the archive of the log ends ${ageText(nowMs / 1000 - log)} ago`, remedy, 'KvorumBackupLogOld'),
    ]
  return [pass(`the newest is ${ageText(age)} old`)]
}

function removal(name: string): string {
  return `kvorum node remove ${shellQuote(name)}`
}

function ageText(seconds: number): string {
  if (seconds < 7_200) return counted(Math.max(0, Math.floor(seconds / 60)), 'minute')
  return seconds < 2 * DAY_SECONDS
    ? counted(Math.floor(seconds / 3_600), 'hour')
    : counted(Math.floor(seconds / DAY_SECONDS), 'day')
}

/** The checks by name, in report order. */
export const clusterChecks: Readonly<Record<string, DoctorCheck>> = {
  members,
  leader,
  commit,
  voters,
  lag,
  versions,
  'engine level': level,
  backups,
}
