/**
 * Cluster observer: polls every member repeatedly. The options name one node; the other members are discovered from the
 * replies and remembered, so polling continues if the first node fails.
 */
import { type Connection, ConnectionError } from '../../client/connection.ts'
import { ReplyError } from '../../client/reply.ts'
import { formatHostPort } from '../../lib/host-port.ts'
import { fetchOver } from '../../remote/http-exchange.ts'
import { fetchStatus, type PeerReport, type StatusReport } from '../../remote/probe.ts'
import { basicAuthorization } from '../../remote/sql/servers.ts'
import {
  candidateOf,
  candidates,
  clientPassword,
  connectCandidate,
  resolveAdvertised,
  type ServerCandidate,
  type TargetOptions,
  tlsOptions,
} from '../../remote/target.ts'
import { MetricsScrape } from './metrics.ts'

/** The failure for a member that has not reported its client address to the queried node. */
export const UNKNOWN_ADDRESS = 'its client address is unknown'

/** The result of polling one member. */
export interface MemberSnapshot {
  readonly name: string
  /** The member as reported by the most up-to-date node. */
  readonly peer: PeerReport
  /** Null if it did not respond. */
  readonly status: StatusReport | null
  readonly metrics: MetricsScrape | null
  /** Why the status or the metrics are missing. */
  readonly failure: string
  /** True if it is running but replied with an error. */
  readonly refuses?: boolean
  /** A performance.now() timestamp. */
  readonly atMs: number
}

export class ClusterObserver {
  readonly #target: TargetOptions
  /** The first node reached. Its credentials and CA are used for the other members. */
  readonly #first: ServerCandidate
  readonly #firstStatus: StatusReport
  readonly #connections = new Map<string, Connection>()
  #peers: readonly PeerReport[]

  /** Throws if none of the named nodes responds, or if the user is denied access. */
  static async open(target: TargetOptions): Promise<ClusterObserver> {
    let failure: unknown = null
    for (const candidate of candidates(target)) {
      let connection: Connection | null = null
      try {
        connection = await connectCandidate(candidate, target)
        return new ClusterObserver(target, connection, await fetchStatus(connection))
      } catch (error) {
        connection?.close()
        if (error instanceof ConnectionError) failure ??= new ConnectionError('connect', error.message, false)
        else if (error instanceof ReplyError && isMaxClientsError(error.message)) failure ??= error
        else throw error
      }
    }
    throw failure
  }

  private constructor(target: TargetOptions, connection: Connection, status: StatusReport) {
    this.#target = target
    this.#first = candidateOf(connection, target)
    this.#firstStatus = status
    this.#peers = membersOf(status)
    this.#connections.set(status.name, connection)
  }

  get clusterId(): string {
    return this.#firstStatus.clusterId
  }

  /** Polls all members and returns them sorted by name. Never throws. */
  async pollAll(): Promise<readonly MemberSnapshot[]> {
    const seen = await Promise.all(this.#peers.map((peer) => this.#poll(peer)))
    const [best] = seen.flatMap(({ status }) => status ?? []).sort(betterInformed)
    if (best !== undefined) this.#peers = membersOf(best).map((peer) => this.#withKnownAddresses(peer))
    const all = this.#peers.map(async (peer) => {
      const known = seen.find(({ name }) => name === peer.member.name)
      const isSame =
        known !== undefined && (known.status !== null || known.peer.redisAddress === peer.redisAddress)
      return isSame ? { ...known, peer } : this.#poll(peer)
    })
    return (await Promise.all(all)).sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
  }

  /** The connection to a member that responded to the last poll. */
  connection(name: string): Connection | undefined {
    return this.#connections.get(name)
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close()
  }

  /** Keeps the known client addresses, because a node that started after a member went down does not know them. */
  #withKnownAddresses(peer: PeerReport): PeerReport {
    const known = this.#peers.find(({ member }) => member.name === peer.member.name)
    if (peer.redisAddress !== '' || known === undefined) return peer
    return { ...peer, redisAddress: known.redisAddress, httpAddress: known.httpAddress }
  }

  async #poll(peer: PeerReport): Promise<MemberSnapshot> {
    const { name } = peer.member
    let status: StatusReport | null = null
    try {
      const connection = await this.#connect(peer)
      const reported = await fetchStatus(connection)
      if (
        reported.name !== name ||
        (reported.clusterId !== this.clusterId && this.clusterId !== '' && reported.clusterId !== '')
      )
        throw new Error(
          `a different node responds at ${peer.redisAddress}: ${reported.name} of cluster ${reported.clusterId}`,
        )
      status = reported
      const metrics = await this.#scrape(connection)
      return { name, peer, status, metrics, failure: '', atMs: performance.now() }
    } catch (error) {
      const refuses = error instanceof ReplyError
      if (status === null && !refuses) this.#connections.get(name)?.close()
      const failure = (error as Error).message
      return { name, peer, status, metrics: null, failure, refuses, atMs: performance.now() }
    }
  }

  async #connect({ member, redisAddress }: PeerReport): Promise<Connection> {
    const open = this.#connections.get(member.name)
    if (open?.closed === false) return open
    const { server, caFile } = this.#first
    const address = member.name === this.#firstStatus.name ? server : resolveAdvertised(redisAddress, server)
    if (address === null) throw new Error(UNKNOWN_ADDRESS)
    const connection = await connectCandidate({ server: { ...server, ...address }, caFile }, this.#target)
    this.#connections.set(member.name, connection)
    return connection
  }

  /** Scrapes the connection's own port: both client ports serve metrics, and this one is known to be reachable. */
  async #scrape({ url }: Connection): Promise<MetricsScrape> {
    const password = url.password || clientPassword()
    const tls = url.tls === true ? tlsOptions(this.#target, this.#first.caFile) : {}
    const origin = `${url.tls === true ? 'https' : 'http'}://${formatHostPort(url.host, url.port)}`
    const response = await fetchOver(tls, `${origin}/metrics`, {
      headers: password === '' ? {} : { authorization: basicAuthorization(url.user || 'default', password) },
      signal: this.#target.timeout ? AbortSignal.timeout(this.#target.timeout) : null,
    })
    const text = await response.text()
    if (!response.ok) throw new Error(`${origin}/metrics responded with status ${response.status}`)
    return new MetricsScrape(text)
  }
}

/** Whether the error means that the node has reached its client limit. */
export function isMaxClientsError(refusal: string): boolean {
  return refusal.startsWith('ERR max number of clients')
}

/** The self-declared leader with the highest term. */
export function leaderOf(snapshots: readonly MemberSnapshot[]): MemberSnapshot | undefined {
  const leaders = snapshots.filter(({ status }) => status?.role === 'leader')
  return leaders.sort((a, b) => (b.status?.term ?? 0) - (a.status?.term ?? 0))[0]
}

/** Replication lag: entries of the leader's log that the member is not known to have. Null if no leader reports it. */
export function lagOf({ name }: MemberSnapshot, leader: MemberSnapshot | undefined): number | null {
  return leader?.name === name
    ? 0
    : (leader?.metrics?.value('kvorum_peer_lag_entries', { peer: name }) ?? null)
}

function betterInformed(a: StatusReport, b: StatusReport): number {
  return (
    Number(b.role === 'leader') - Number(a.role === 'leader') ||
    b.term - a.term ||
    b.appliedIndex - a.appliedIndex
  )
}

/** Includes the reporting node even if it is not a member, because its status may be informative. */
function membersOf({ name, peers, redisAddress, httpAddress }: StatusReport): readonly PeerReport[] {
  const members = peers.filter((peer) => peer.voter || peer.learner || peer.member.name === name)
  if (members.some(({ member }) => member.name === name)) return members
  const unknown = { voter: false, learner: false, reachable: true, matchIndex: 0, lastHeardMs: 0 }
  return [{ ...unknown, member: { name, peerAddress: '' }, redisAddress, httpAddress }, ...members]
}
