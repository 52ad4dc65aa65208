/** The cluster's state as last polled by this browser, and a health summary of it. */

import { type BackupStatus, problemLine, UNKNOWN_BACKUPS } from '../../protocol/backup-status.ts'
import type { Rates } from '../cluster/rates.ts'
import { counted, size } from '../text/format.ts'
import type { ConsoleCacheMetrics, ConsoleGroupMetrics, ConsoleMetrics, PollResponse } from '../wire.ts'

/** As in /readyz: a member that lags by more entries is not ready. */
const LAG_MAX = 10_000
const SLOT_LAG_MAX = 2 ** 30

export interface MemberSample extends PollResponse {
  /** The origin that responded; '' is the page's own address. */
  readonly origin: string
  readonly atMs: number
  readonly rates: Rates | null
}

export interface PolledCluster {
  /** The node that last responded at the page's own address. This can change behind a load balancer. */
  readonly own: string
  readonly state: 'unknown' | 'ready' | 'unready' | 'silent'
  /** The members that respond. */
  readonly members: readonly MemberSample[]
}

export type Tone = 'good' | 'warn' | 'bad' | 'plain'

export interface HealthSummary {
  readonly tone: Tone
  readonly title: string
  readonly text: string
  readonly warnings: readonly string[]
}

/** Returns the metrics of the best-informed member: a leader with a quorum, else any member with one. */
export function bestMetrics({ members }: PolledCluster): ConsoleMetrics | null {
  const rank = ({ quorum, role }: ConsoleMetrics): number => 2 * Number(quorum) + Number(role === 'leader')
  const all = members.flatMap(({ figures }) => figures ?? [])
  return all.toSorted((a, b) => rank(b) - rank(a) || b.term - a.term)[0] ?? null
}

/** The state of backups, as the best-informed member that responds has judged it. */
export function backupsOf(view: PolledCluster): BackupStatus {
  const best = bestMetrics(view)
  const judges = view.members.filter(({ backups }) => backups)
  const judge = judges.find(({ figures }) => best !== null && figures === best)
  return (judge ?? judges.find(({ isReady }) => isReady) ?? judges[0])?.backups ?? UNKNOWN_BACKUPS
}

/** Each Raft group as its best-informed replica knows it, with the largest lag of the members that respond. */
export function groupRows(view: PolledCluster): ConsoleGroupMetrics[] {
  const all = view.members.flatMap(({ figures }) => figures?.groups ?? [])
  const byName = new Map([...all, ...(bestMetrics(view)?.groups ?? [])].map((group) => [group.name, group]))
  const groups = [...byName.values()].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
  return groups.map((group) => {
    const replicas = all.filter(({ name }) => name === group.name)
    const [best = group] = replicas
      .filter(({ leader }) => leader !== '')
      .sort((a, b) => b.term - a.term || a.lag - b.lag)
    return { ...best, lag: Math.max(...replicas.map(({ lag }) => lag)) }
  })
}

export interface GroupStanding {
  readonly tone: Tone
  readonly voters: number
  /** The nodes of the voters that are down. */
  readonly lost: readonly string[]
}

/** A group that the placement does not list has the voters of the meta group. */
export function standingOf(
  { placement, peers }: ConsoleMetrics,
  group: string,
  leader: string,
): GroupStanding {
  const shard = placement?.shards.find(({ id }) => `shard${id}` === group)
  const replicas = shard?.replicas ?? peers.map(({ name, isVoter }) => ({ node: name, isVoter }))
  const voters = replicas.flatMap(({ node, isVoter }) => (isVoter ? node : []))
  const lost = voters.filter((node) => !peers.some(({ name, isUp }) => name === node && isUp))
  const isStopped = leader === '' || 2 * lost.length >= voters.length
  return { tone: isStopped ? 'bad' : lost.length > 0 ? 'warn' : 'good', voters: voters.length, lost }
}

export interface CacheRow extends ConsoleCacheMetrics {
  readonly name: string
}

/** The groups that have a limit. Each member counts the lookups of its own clients, but all count every eviction. */
export function cacheRows(view: PolledCluster): CacheRow[] {
  const all = view.members.flatMap(({ figures }) => figures?.groups ?? [])
  return groupRows(view).flatMap(({ name, cache }) => {
    if (cache === undefined || cache.limitBytes === 0) return []
    const replicas = all.flatMap((group) => (group.name === name ? group.cache : []))
    return {
      ...cache,
      name,
      hits: replicas.reduce((sum, { hits }) => sum + hits, 0),
      misses: replicas.reduce((sum, { misses }) => sum + misses, 0),
      evictedKeys: Math.max(...replicas.map(({ evictedKeys }) => evictedKeys)),
    }
  })
}

export function healthOf(view: PolledCluster): HealthSummary {
  const best = bestMetrics(view)
  if (best === null) return healthWithoutMetrics(view)
  const warnings = warningsOf(view, best)
  const voters = best.peers.filter(({ isVoter }) => isVoter)
  const up = voters.filter(({ isUp }) => isUp).length
  const majority = Math.floor(voters.length / 2) + 1
  const standing = `${up} of ${counted(voters.length, 'voter')} ${up === 1 ? 'is' : 'are'} up`
  const say = (tone: Tone, title: string, text: string): HealthSummary => ({ tone, title, text, warnings })
  if (best.role === 'forming')
    return say('warn', 'Bootstrapping', 'The cluster is waiting for its initial members.')
  if (!best.quorum)
    return say('bad', 'No quorum', `${standing}. Writes are rejected until ${majority} are up.`)
  if (best.leader === '')
    return say('warn', 'Electing a leader', `${standing}. Writes wait until a leader is elected.`)
  const leaderless = leaderlessShards(view, best)
  if (leaderless.length > 0) {
    const names = leaderless.join(', ')
    return say(
      'bad',
      `${counted(leaderless.length, 'shard')} without a leader`,
      `${standing}. The rows in ${names} are unavailable.`,
    )
  }
  const margin = shardMargin(best, up - majority) ?? faultTolerance(up - majority, voters.length)
  const backups = backupsOf(view)
  const backedUp = backups.state === 'failing' ? '' : ` ${backups.summary}.`
  const text = `${best.leader} is the leader and ${standing}. ${margin}${backedUp}`
  const down = best.peers.filter(({ isUp }) => !isUp).map(({ name }) => name)
  if (down.length > 0) return say('warn', `Serving without ${down.join(', ')}`, text)
  if (warnings.length > 0) return say('warn', 'Needs attention', text)
  return backups.state === 'unknown'
    ? say('plain', 'Backups unconfirmed', text)
    : say('good', 'Healthy', text)
}

/** Why a request to the page's own node has no answer yet; null if nothing is known to be wrong. */
export function outageOf(view: PolledCluster): string | null {
  const { own, state } = view
  if (state === 'silent') return `Waiting for ${own}, which is not responding.`
  const best = bestMetrics(view)
  if (best?.quorum === false) return 'Waiting for the cluster, which has no quorum.'
  if (state === 'unready') return `Waiting for ${own}, which is not ready.`
  const leaderless = best === null ? [] : leaderlessShards(view, best)
  return leaderless.length > 0 ? `Waiting for a leader of ${leaderless.join(', ')}.` : null
}

/** If no member that responds has a shard, only the placement tells of it. */
function leaderlessShards(view: PolledCluster, { placement }: ConsoleMetrics): string[] {
  const leaders = new Map(placement?.shards.map(({ id, leader }) => [`shard${id}`, leader]))
  for (const { name, leader } of groupRows(view)) leaders.set(name, leader)
  return [...leaders].flatMap(([name, leader]) => (leader === '' ? name : []))
}

function shardStandings(best: ConsoleMetrics): (GroupStanding & { readonly name: string })[] {
  return (best.placement?.shards ?? []).map(({ id, leader }) => ({
    name: `shard${id}`,
    ...standingOf(best, `shard${id}`, leader),
  }))
}

/** Null unless a shard tolerates fewer failures than the meta group. */
function shardMargin(best: ConsoleMetrics, metaSpare: number): string | null {
  const spares = shardStandings(best).map(
    ({ voters, lost }) => voters - lost.length - Math.floor(voters / 2) - 1,
  )
  const spare = Math.min(...spares)
  if (spare >= metaSpare) return null
  return spare > 0
    ? `Every shard can tolerate ${counted(spare, 'node failure')}.`
    : 'One more node failure can stop a shard.'
}

/** `spare` is the number of voters that are up beyond a majority. */
function faultTolerance(spare: number, voters: number): string {
  if (spare > 0) return `The cluster can tolerate ${counted(spare, 'node failure')}.`
  if (voters < 3) return 'Tolerating a node failure requires at least 3 voters.'
  return 'If one more voter fails, the cluster will stop accepting writes.'
}

function healthWithoutMetrics({ own, state }: PolledCluster): HealthSummary {
  const say = (tone: Tone, title: string, text: string): HealthSummary => ({
    tone,
    title,
    text,
    warnings: [],
  })
  if (state === 'unknown') return say('plain', 'Connecting', `Waiting for ${own} to respond.`)
  if (state === 'silent') return say('bad', 'No response', `${own} is not responding.`)
  const text = 'Cluster metrics are shown only to accounts that may run INFO.'
  return state === 'ready' ? say('good', `${own} is serving`, text) : say('bad', `${own} is not ready`, text)
}

function warningsOf(view: PolledCluster, best: ConsoleMetrics): string[] {
  const { peers, slots } = best
  const { members } = view
  const degraded = shardStandings(best).flatMap(({ name, lost }) => (lost.length > 0 ? name : []))
  const lagging = peers.filter(({ isUp, lag }) => isUp && (lag ?? 0) > LAG_MAX)
  return [
    ...members.flatMap(({ node, figures }) => figures?.reasons.map((reason) => `${node}: ${reason}`) ?? []),
    ...(degraded.length > 0
      ? [`${degraded.join(', ')} ${degraded.length === 1 ? 'has' : 'have'} lost a replica`]
      : []),
    ...lagging.map(({ name, lag }) => `${name} is ${counted(lag ?? 0, 'entry', 'entries')} behind`),
    ...slots.flatMap(({ name, lagBytes }) => {
      if (lagBytes === null) return `The replication slot ${name} is lost`
      return lagBytes > SLOT_LAG_MAX ? `The replication slot ${name} is ${size(lagBytes)} behind` : []
    }),
    ...(cacheRows(view).some(({ isFull }) => isFull)
      ? ['Writes of keys fail with OOM, because the keys exceed maxmemory and none can be evicted']
      : []),
    ...backupsOf(view).problems.map(problemLine),
  ]
}
