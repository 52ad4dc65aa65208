/**
 * Bootstrap status (R8) for the log and /readyz: which nodes are missing and what the operator can do. Also checks a
 * --cluster list that is given to an existing member. There is no I/O here.
 */
import type { Member } from '../../protocol/members.ts'
import { type Bootstrap, clusterIdIn, type HeardNode, isMember, isSameList, PRESENT_MS } from './bootstrap.ts'
import type { ListedNode } from './bootstrap-record.ts'
import type { DnsDiscovery } from './discovery.ts'
import type { SeedDirectory } from './seed-directory.ts'

export interface BootstrapStatus {
  /**
   * gathering: looking for the listed nodes. accepted: waiting until all of them have durably agreed. waiting: found an
   * existing cluster and must be added to it. notMember: found its cluster, but the member of this name has another
   * data directory.
   */
  readonly state: 'gathering' | 'accepted' | 'waiting' | 'notMember' | 'formed'
  /** Names of the nodes it waits for. */
  readonly waitingFor: readonly string[]
  /** Sentences for the operator: what is missing and what to do. Empty when nothing is. */
  readonly reasons: readonly string[]
}

const START_AGAIN =
  'no data has been stored yet, so stop these nodes, empty their data directories and start them again'

/** `nowMs` is on the clock that receive() was given. `discovery` is the source of the seed addresses. */
export function bootstrapStatus(
  bootstrap: Bootstrap,
  nowMs: number,
  discovery: Pick<DnsDiscovery, 'name' | 'problem'> | null = null,
): BootstrapStatus {
  if (bootstrap.isFormed) return { state: 'formed', waitingFor: [], reasons: [] }
  const { record } = bootstrap
  if (record === null) {
    const existing = existingCluster(bootstrap, nowMs)
    if (existing !== null) return outsideStatus(bootstrap, existing)
    if (bootstrap.isLearning && bootstrap.directory !== null) {
      return discovery === null
        ? learningStatus(bootstrap.directory)
        : discoveringStatus(bootstrap.directory, discovery)
    }
  }
  const members = record?.state === 'accepted' ? record.members : null
  if (bootstrap.isPersisting)
    return { state: members === null ? 'gathering' : 'accepted', waitingFor: [], reasons: [] }
  const explain = members === null ? whyNotGathered : whyNotAgreed
  const waitingFor: string[] = []
  const reasons: string[] = []
  for (const node of members === null ? bootstrap.list : asListedNodes(members)) {
    if (node.name === bootstrap.self.name) continue
    const heard = bootstrap.heard.get(node.name)
    const reason = explain(bootstrap, node, heard, nowMs)
    if (reason === null) continue
    waitingFor.push(node.name)
    reasons.push(reason)
  }
  return { state: members === null ? 'gathering' : 'accepted', waitingFor, reasons }
}

function asListedNodes(members: readonly Member[]): ListedNode[] {
  return members.map(({ name, peerAddress }) => ({ name, address: peerAddress }))
}

/** A listed node that belongs to a cluster already. */
function existingCluster(bootstrap: Bootstrap, nowMs: number): HeardNode | null {
  for (const heard of bootstrap.heard.values()) {
    if (heard.message.state === 'formed' && isPresent(heard, nowMs)) return heard
  }
  return null
}

function outsideStatus(bootstrap: Bootstrap, existing: HeardNode): BootstrapStatus {
  const { name, incarnation } = bootstrap.self
  const { members, list, clusterId } = existing.message
  const namesake = members.find((member) => member.name === name)
  const where = `the cluster of ${existing.peer.name} (${clusterId})`
  const address = bootstrap.ownAddress
  if (namesake === undefined) {
    const command = `kvorum node add ${name} ${address}`
    // An unnamed node gets a new name when its directory is wiped, so its address identifies the initial member.
    const lost = list.find((node) => node.address === address)?.name ?? 'OLD'
    const instead =
      bootstrap.directory === null
        ? ''
        : ` (or, to replace a lost member, 'kvorum node replace ${lost} ${name} ${address}')`
    const reason = `${name} is not a member of ${where}. To add it, run '${command}' against a member${instead}`
    return { state: 'waiting', waitingFor: [], reasons: [reason] }
  }
  if (namesake.incarnation === incarnation) {
    const reason = `${name} is a member of ${where} and is waiting for the leader`
    return { state: 'waiting', waitingFor: [], reasons: [reason] }
  }
  const reason =
    `${name} is already a member of ${where}, but it joined with a different data directory. ` +
    `Start ${name} with that directory, ` +
    `or run 'kvorum node replace ${name} ${name} ${address}' against a member to replace it with this node`
  return { state: 'notMember', waitingFor: [], reasons: [reason] }
}

/** Only addresses were listed, and not all of their names are known yet. */
function learningStatus(directory: SeedDirectory): BootstrapStatus {
  const unanswered = directory.unanswered()
  const missing = unanswered.map((address) => `no node has responded at ${address}; start that node`)
  const others = directory.disagreeing().map((name) => `${name} was started with a different list of nodes`)
  const silent = directory.silent()
  const looking = silent.map((name) => `${name} has not yet found all nodes in its list; see its log`)
  return {
    state: 'gathering',
    waitingFor: [...unanswered, ...silent],
    reasons: [...missing, ...others, ...looking],
  }
}

/** DNS discovery must find the expected number of nodes. */
function discoveringStatus(
  directory: SeedDirectory,
  { name, problem }: Pick<DnsDiscovery, 'name' | 'problem'>,
): BootstrapStatus {
  const found = directory.found()
  const expected = directory.expected ?? 0
  const unanswered = directory.unanswered()
  const waiting = (waitingFor: readonly string[], reasons: readonly string[]): BootstrapStatus => ({
    state: 'gathering',
    waitingFor,
    reasons,
  })
  const names = found.join(', ')
  if (found.length > expected) {
    const remedy = `stop the extra nodes, and add them later with 'kvorum node add'`
    return waiting(
      [],
      [`found ${found.length} nodes at ${name} (${names}), but --expect is ${expected}; ${remedy}`],
    )
  }
  if (found.length < expected) {
    const silent = unanswered.length === 0 ? '' : `; no node responds at ${unanswered.join(', ')}`
    const missing = `found ${found.length} of ${expected} nodes at ${name} (${names})${silent}; start the others`
    return waiting(unanswered, [missing, ...(problem === '' ? [] : [problem])])
  }
  const others = directory.disagreeing()
  const lost =
    `${name} does not resolve to ${directory.self}: ` +
    'its DNS record is missing, or it does not listen on that address'
  const reasons = [
    ...(directory.ownAddress === '' ? [lost, ...(problem === '' ? [] : [problem])] : []),
    ...others.map(
      (node) => `${node} found a different set of nodes at ${name} than ${directory.self} did (${names})`,
    ),
    ...directory.silent().map((node) => `${node} has not yet found all nodes at ${name}; see its log`),
  ]
  return waiting([...others, ...directory.silent()], reasons)
}

type Explain = (
  bootstrap: Bootstrap,
  node: ListedNode,
  heard: HeardNode | undefined,
  nowMs: number,
) => string | null

const whyNotGathered: Explain = (bootstrap, node, heard, nowMs) => {
  if (heard === undefined || !isPresent(heard, nowMs)) return notAnswered(node)
  if (!isSameList(heard.message.list, bootstrap.list)) {
    // A node that was given only addresses may not know the names yet.
    if (bootstrap.directory !== null) return `${node.name} is still looking for the other nodes`
    const theirs = heard.message.list.map(({ name, address }) => `${name}=${address}`).join(',')
    const remedy = 'start all nodes with the same list'
    return `${node.name} was started with a different --cluster list (${theirs}); ${remedy}`
  }
  const { shards = 0 } = heard.message
  if (shards !== bootstrap.shards) {
    const flags = `${shardsFlag(shards)}, but ${bootstrap.self.name} ${shardsFlag(bootstrap.shards)}`
    return `${node.name} was started ${flags}; start all nodes with the same number of shards`
  }
  // A node that accepted a set with this incarnation of this node will soon show the same set.
  if (heard.message.state === 'accepted' && !isGathered(bootstrap, nowMs)) return null
  return heard.message.state === 'accepted' ? lostData(node.name) : null
}

function shardsFlag(shards: number): string {
  return shards === 0 ? 'without --shards' : `with --shards ${shards}`
}

/** Every listed node was heard recently. */
function isGathered(bootstrap: Bootstrap, nowMs: number): boolean {
  return bootstrap.list.every((node) => {
    const heard = bootstrap.heard.get(node.name)
    return node.name === bootstrap.self.name || (heard !== undefined && isPresent(heard, nowMs))
  })
}

const whyNotAgreed: Explain = (bootstrap, node, heard, nowMs) => {
  const { record } = bootstrap
  if (heard === undefined || record?.state !== 'accepted') return notAnswered(node)
  if (!isMember(heard.peer, record.members)) return lostData(node.name)
  const { state, clusterId } = heard.message
  if (clusterId === clusterIdIn(record)) return null
  if (!isPresent(heard, nowMs)) return notAnswered(node)
  if (state === 'gathering') return `${node.name} has not yet agreed to bootstrap the cluster`
  return `${node.name} agreed to bootstrap with a different set of nodes; ${START_AGAIN}`
}

function isPresent(heard: HeardNode, nowMs: number): boolean {
  return nowMs - heard.heardMs <= PRESENT_MS
}

/** A replacement for a lost member also gets here until a member responds, so this must not suggest a bootstrap. */
function notAnswered(node: ListedNode): string {
  const remedy = 'start it if it is not running, or check that its peer port is reachable'
  return `${node.name} at ${node.address} has not responded; ${remedy}`
}

function lostData(name: string): string {
  const what = `${name} or another initial member lost its data directory during bootstrap`
  return `${what}; ${START_AGAIN}`
}

export interface ListComparison {
  readonly warnings: readonly string[]
  /** Why the node must not start, with the remedy; null when it may. */
  readonly refusal: string | null
}

/**
 * R8: checks the --cluster list of a node that already belongs to a cluster. `members` is the committed configuration;
 * if it is empty (not known yet), nothing is refused. `former` are the former members.
 */
export function compareClusterFlag(
  listed: readonly ListedNode[],
  members: readonly Member[],
  self: Pick<Member, 'name' | 'incarnation'>,
  former: readonly { readonly name: string }[] = [],
): ListComparison {
  if (members.length === 0) return { warnings: [], refusal: null }
  if (!isMember(self, members)) {
    const hasNamesake = members.some(({ name }) => name === self.name)
    const change = hasNamesake ? `replace ${self.name} ${self.name}` : `add ${self.name}`
    const remedy = `empty its data directory, start it, and run 'kvorum node ${change} HOST:PORT' against a member`
    return {
      warnings: [],
      refusal: `${self.name} is no longer a member of its cluster. To rejoin, ${remedy}`,
    }
  }
  const isOwn = (node: ListedNode): boolean =>
    node.name === self.name ||
    (node.name === '' && members.some(({ peerAddress }) => peerAddress === node.address))
  const others = listed.filter((node) => !isOwn(node))
  // The cluster once had more members, so the list is outdated rather than wrong.
  if (members.length === 1 && others.length > 0 && former.length > 0) {
    const names = others.map(({ name, address }) => name || address).join(', ')
    const remedy = "To add them, start them with empty data directories and run 'kvorum node add'"
    return { warnings: [`--cluster lists ${names}, which are not members. ${remedy}`], refusal: null }
  }
  if (members.length === 1 && others.length > 0) {
    const remedy = "Start it without --cluster, then run 'kvorum node add' for each of the other nodes"
    return {
      warnings: [],
      refusal: `${self.name} is already a single-node cluster, and --cluster cannot add members to it. ${remedy}`,
    }
  }
  return { warnings: listed.flatMap((node) => warningsOf(node, members)), refusal: null }
}

function warningsOf(node: ListedNode, members: readonly Member[]): string[] {
  // One node may be listed under several addresses, so a single address proves nothing.
  if (node.name === '') return []
  const member = members.find((one) => one.name === node.name)
  if (member === undefined) {
    return [`--cluster lists ${node.name}, which is not a member; run 'kvorum node add' to add it`]
  }
  if (member.peerAddress === node.address) return []
  const known = `--cluster lists ${node.name} at ${node.address}, but its registered address is ${member.peerAddress}`
  return [`${known}. Both are tried, and the cluster adopts the address that responds`]
}
