/**
 * Compatibility settings from earlier systems: one address for all frontends (--addr), a --cluster list of addresses
 * without names, and REPLICA_NODES. Their effect on a node's ports and names is decided only here.
 */
import { bracketed, isLoopbackHost, parseHostPort } from '../lib/host-port.ts'
import type { NodeConfig, NodeSettingName, WholeValues } from './config-settings.ts'
import { type ClusterMember, dnsNameIn, parsePeerUrl } from './config-values.ts'

/** The default peer port when --cluster lists only addresses. */
const REPLICATION_PORT = 8081

export interface CompatInput {
  readonly values: WholeValues
  /** Whether a setting was given explicitly, as opposed to defaulted. */
  readonly isGiven: (name: NodeSettingName) => boolean
  /** The variable REPLICA_NODES, or '' if it is not set. */
  readonly replicaNodes: string
}

export interface CompatOutput {
  readonly config: NodeConfig
  readonly warnings: readonly string[]
  /** For each setting that was derived from another, the name of that source. */
  readonly derived: Readonly<Partial<Record<NodeSettingName, string>>>
}

/** Combines the values into a configuration, and adds any contradictions to `problems`. */
export function applyCompatSettings(input: CompatInput, problems: string[]): CompatOutput {
  const warnings: string[] = []
  const { values, isGiven } = input
  const replicas = readReplicaNodes(input, problems)
  const cluster = replicas ?? values.cluster
  const isNamed = cluster.every(({ name }) => name !== '')
  const hasUsualPort = isNamed || dnsNameIn(cluster) !== null
  const listen = readAddr(input, cluster, problems, warnings)
  const listsPorts = cluster.length > 0 && replicas === null
  const hasPeerPort = isGiven('peerPort') || listsPorts || (listen === null && replicas === null)
  const config: NodeConfig = {
    ...values,
    ...listen,
    cluster,
    nodeId: isNamed || isGiven('nodeId') ? values.nodeId : '',
    peerPort: hasUsualPort || isGiven('peerPort') ? values.peerPort : REPLICATION_PORT,
    onePort: listen !== null,
    hasPeerPort,
  }
  const list = replicas === null ? '--cluster' : 'REPLICA_NODES'
  const derived = {
    ...(listen !== null && { host: '--addr', redisPort: '--addr', httpPort: '--addr' }),
    ...(replicas !== null && { cluster: list }),
    ...(config.nodeId !== values.nodeId && { nodeId: list }),
    ...(config.peerPort !== values.peerPort && { peerPort: list }),
  }
  return { config, warnings, derived }
}

/** Returns the nodes in REPLICA_NODES, or null if it lists none. */
function readReplicaNodes(input: CompatInput, problems: string[]): readonly ClusterMember[] | null {
  const text = input.replicaNodes.trim()
  if (text === '') return null
  const nodes = parseReplicaNodes(text)
  if (nodes === null) {
    problems.push(
      `Invalid value '${text}' for REPLICA_NODES: expected a JSON array of the other nodes, e.g. ` +
        '[{"url":"http://node2:8000/kv-store/v1"},{"url":"http://node3:8000/kv-store/v1"}]',
    )
    return null
  }
  if (nodes.length === 0) return null
  if (input.values.cluster.length === 0) return nodes
  problems.push('Both --cluster and REPLICA_NODES are set: use only one')
  return null
}

function parseReplicaNodes(text: string): readonly ClusterMember[] | null {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    return null
  }
  if (!Array.isArray(value)) return null
  const nodes: ClusterMember[] = []
  for (const item of value as readonly { readonly url?: unknown }[]) {
    const address = typeof item?.url === 'string' ? parsePeerUrl(item.url) : null
    if (address === null) return null
    nodes.push({ name: '', address })
  }
  return nodes
}

/**
 * Reads --addr: the host and the single port of all client frontends, or null if it is not given. The host defaults to
 * loopback, unless `cluster` has nodes on other machines, which could not reach it there.
 */
function readAddr(
  { values, isGiven }: CompatInput,
  cluster: readonly ClusterMember[],
  problems: string[],
  warnings: string[],
): Pick<NodeConfig, 'host' | 'redisPort' | 'httpPort'> | null {
  if (values.addr === '') return null
  const others = (['host', 'redisPort', 'httpPort'] as const).filter(isGiven)
  if (others.length > 0) problems.push('--addr cannot be combined with --host, --redis-port or --http-port')
  const colon = values.addr.lastIndexOf(':')
  const port = Number(values.addr.slice(colon + 1))
  const named = values.addr.slice(0, colon).replace(/^\[|\]$/g, '')
  const host = named || (cluster.some(isRemote) ? '0.0.0.0' : '127.0.0.1')
  if (named === '') {
    warnings.push(
      host === '0.0.0.0'
        ? `--addr ${values.addr} has no host and the cluster has remote nodes, so this node listens on all interfaces`
        : `--addr ${values.addr} has no host, so this node listens on 127.0.0.1 only. ` +
            'To accept remote connections, use ' +
            `0.0.0.0:${port} with --password and --cluster-secret`,
    )
  }
  return { host, redisPort: port, httpPort: port }
}

/** Whether the member's address is anything other than loopback. */
export function isRemote(member: ClusterMember): boolean {
  const host = dnsNameIn([member])?.name ?? parseHostPort(member.address.replace(/^http:\/\//, ''))?.host
  return host !== undefined && !isLoopbackHost(host)
}

/** The address at which peers reach this node: its entry in the list if known, else its listen address. */
export function ownPeerAddress(config: NodeConfig): string {
  if (!config.hasPeerPort) return `http://${bracketed(config.host)}:${config.httpPort}`
  const named = config.cluster.find((node) => node.name !== '' && node.name === config.nodeId)
  const own = named ?? config.cluster.find(({ name, address }) => name === '' && isHere(address, config))
  return own?.address ?? `${bracketed(config.host)}:${config.peerPort}`
}

/** True only if the address is certainly this node's. A node on all interfaces finds out by dialling. */
function isHere(text: string, { host, peerPort }: NodeConfig): boolean {
  const address = parseHostPort(text)
  if (address === null || address.port !== peerPort) return false
  return address.host === host || (isLoopbackHost(address.host) && isLoopbackHost(host))
}
