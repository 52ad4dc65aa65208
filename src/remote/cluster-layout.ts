/**
 * Layout of a local cluster: its nodes, their ports and their files. It is chosen at the first start and saved in
 * cluster.json, so that every later command finds the same cluster.
 *
 *   DIR/cluster.json   the layout            DIR/node1/      data of node1
 *   DIR/node1.pid      its process           DIR/node1.log   its log
 *   DIR/tls/           certificates, with --tls
 */

import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type CacheFlagValues, cacheFlagsOf } from '../server/cache-fields.ts'
import { PASSWORD_MARKER } from '../server/password-marker.ts'
import { CliError, exitCodes, usageError } from './cli-error.ts'

export const DEFAULT_CLUSTER_DIRECTORY = './kvorum-data/cluster'
export const DEFAULT_PORTS: BasePorts = { redis: 6379, http: 8081, peer: 9091, postgres: 5432 }
export const DEFAULT_NODES = 3
const LAYOUT_VERSION = 1
const LAYOUT_FILE = 'cluster.json'
export const HOST = '127.0.0.1'
export const NODES_MAX = 9

/** The ports of node1; node2 has the next ones, and so on. */
export interface BasePorts {
  readonly redis: number
  readonly http: number
  readonly peer: number
  readonly postgres: number
}

export interface LocalNode {
  readonly name: string
  readonly redisPort: number
  readonly httpPort: number
  readonly peerPort: number
  /** Absent if it is off, as in a cluster that an older version created. */
  readonly postgresPort?: number
  /** Absent if it is off. */
  readonly sentinelPort?: number
  /** One for each shard. Absent if they are off. */
  readonly redisClusterPorts?: readonly number[] | undefined
  /** The CA of the cluster's certificates. Absent without TLS. */
  readonly caFile?: string
}

/** The --inline reply format for each earlier system whose clients a local cluster can serve. */
export const compatInline = { s1: 'json', s2: 'plain' } as const
export type Compat = keyof typeof compatInline

export interface ClusterLayout {
  /** An absolute path. */
  readonly folder: string
  readonly nodes: readonly LocalNode[]
  /** Null if no earlier system is emulated. */
  readonly compat: Compat | null
  /** The --shards with which the cluster was created, in case its first start is interrupted. */
  readonly shards?: number | undefined
  /** Every start passes them to the nodes, for which a missing flag would mean that it was removed. */
  readonly cacheFlags?: CacheFlagValues | undefined
  /** The backup schedule of earlier starts, by the name of the flag (kept-flags.ts). */
  readonly backupFlags?: Readonly<Record<string, string>> | undefined
  /** The user did not choose the PostgreSQL ports, so a start replaces those that are in use. */
  readonly canMovePostgres?: boolean
  /** Only a layout of release 18 has it, and it is not saved again: the nodes' directories record it instead. */
  readonly hadPassword?: boolean | undefined
}

/** The user's flags. An absent one means the saved value, or the default. */
export interface LayoutOptions {
  readonly nodes?: number
  readonly shards?: number
  readonly redisPort?: number
  readonly httpPort?: number
  readonly peerPort?: number
  readonly postgresPort?: number | 'off'
  readonly sentinelPort?: number | 'off'
  readonly redisClusterPort?: number | 'off'
  /** Use TLS with generated certificates. */
  readonly tls?: boolean
  readonly compat?: Compat
  readonly maxmemory?: string
  readonly maxmemoryPolicy?: string
  readonly maxmemorySamples?: string
  readonly maxmemoryDatabases?: string
}

/** The directory for the cluster's certificates. */
export function tlsDirectory(folder: string): string {
  return join(resolve(folder), 'tls')
}

export function dataDirectory(layout: ClusterLayout, node: LocalNode): string {
  return join(layout.folder, node.name)
}

export function logFile(layout: ClusterLayout, node: LocalNode): string {
  return join(layout.folder, `${node.name}.log`)
}

export function pidFile(layout: ClusterLayout, node: LocalNode): string {
  return join(layout.folder, `${node.name}.pid`)
}

export function layoutFile(layout: ClusterLayout): string {
  return join(layout.folder, LAYOUT_FILE)
}

/** The saved layout of the cluster in `folder`, or null when none was started there. */
export function loadLayout(folder: string): ClusterLayout | null {
  const path = join(resolve(folder), LAYOUT_FILE)
  if (!existsSync(path)) return null
  const saved = parseLayout(path)
  if (saved.version !== LAYOUT_VERSION) {
    throw new CliError(
      exitCodes.failed,
      `Cannot read ${path}: its format version is ${saved.version}, expected ${LAYOUT_VERSION}`,
    )
  }
  const compat = Object.hasOwn(compatInline, saved.compat ?? '') ? (saved.compat as Compat) : null
  return {
    folder: resolve(folder),
    nodes: saved.nodes,
    shards: saved.shards,
    compat,
    canMovePostgres: saved.canMovePostgres === true,
    hadPassword: saved.hadPassword,
    cacheFlags: saved.cacheFlags,
    backupFlags: saved.backupFlags,
  }
}

interface SavedLayout {
  readonly version: number
  readonly nodes: readonly LocalNode[]
  readonly compat: string | null
  readonly shards?: number
  readonly canMovePostgres?: boolean
  readonly hadPassword?: boolean
  readonly cacheFlags?: CacheFlagValues
  readonly backupFlags?: ClusterLayout['backupFlags']
}

function parseLayout(path: string): SavedLayout {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as SavedLayout
  } catch (error) {
    throw new CliError(exitCodes.failed, `Cannot read ${path}: ${(error as Error).message}`)
  }
}

export function requireLayout(folder: string): ClusterLayout {
  const layout = loadLayout(folder)
  if (layout !== null) return layout
  throw new CliError(exitCodes.failed, `There is no cluster in ${resolve(folder)}`, 'kvorum cluster start')
}

/** Writes a temporary file and renames it, so a crash leaves either the old or the new layout. */
export function saveLayout(layout: ClusterLayout): void {
  mkdirSync(layout.folder, { recursive: true })
  if (layout.hadPassword)
    for (const data of layout.nodes.map((node) => dataDirectory(layout, node)).filter(existsSync))
      writeFileSync(join(data, PASSWORD_MARKER), '', { flush: true })
  const path = layoutFile(layout)
  const { compat, canMovePostgres, shards, cacheFlags, backupFlags, nodes } = layout
  const saved = { version: LAYOUT_VERSION, compat, canMovePostgres, shards, cacheFlags, backupFlags, nodes }
  writeFileSync(`${path}.new`, `${JSON.stringify(saved, null, 2)}\n`)
  renameSync(`${path}.new`, path)
}

export function newLayout(folder: string, options: LayoutOptions): ClusterLayout {
  const base = {
    redis: options.redisPort ?? DEFAULT_PORTS.redis,
    http: options.httpPort ?? DEFAULT_PORTS.http,
    peer: options.peerPort ?? DEFAULT_PORTS.peer,
  }
  const nodes = Array.from({ length: options.nodes ?? DEFAULT_NODES }, (_, index) => ({
    name: `node${index + 1}`,
    redisPort: base.redis + index,
    httpPort: base.http + index,
    peerPort: base.peer + index,
    ...sentinelPortOf(options.sentinelPort, index),
    ...redisClusterPortsOf(options.redisClusterPort, options.shards, index),
    ...(options.tls === true ? { caFile: caFileOf(folder) } : {}),
  }))
  const layout = {
    folder: resolve(folder),
    nodes,
    compat: options.compat ?? null,
    shards: options.shards,
    ...withCacheFlags({}, options),
  }
  if (options.postgresPort !== undefined) return withPostgresPorts(layout, options.postgresPort)
  requireDistinctPorts(nodes)
  const defaults = nodes.map((node, index) => ({ ...node, postgresPort: DEFAULT_PORTS.postgres + index }))
  return { ...layout, nodes: defaults, canMovePostgres: true }
}

/** Applies the ports that the user chose. */
function withPostgresPorts(layout: ClusterLayout, first: number | 'off'): ClusterLayout {
  const nodes = layout.nodes.map(({ postgresPort: _old, ...node }, index) =>
    first === 'off' ? node : { ...node, postgresPort: first + index },
  )
  requireDistinctPorts(nodes, true)
  return { ...layout, nodes, canMovePostgres: false }
}

/** Applies new client ports to the saved layout. Size and peer ports are cluster state and cannot change. */
export function adaptLayout(saved: ClusterLayout, options: LayoutOptions): ClusterLayout {
  const size = saved.nodes.length
  if (options.nodes !== undefined && options.nodes !== size) {
    const message = `The cluster in ${saved.folder} has ${size} nodes, not ${options.nodes}`
    throw usageError(message, 'use another --data DIR, or delete the cluster with kvorum cluster clean')
  }
  if (options.peerPort !== undefined && options.peerPort !== saved.nodes[0]?.peerPort) {
    const message = `Cannot change the peer ports of the cluster in ${saved.folder}`
    throw usageError(
      `${message}: its members use them to find each other`,
      'create a new cluster with another --data DIR',
    )
  }
  const nodes = saved.nodes.map(({ sentinelPort, ...node }, index) => ({
    ...node,
    ...(options.sentinelPort === undefined
      ? sentinelPortOf(sentinelPort, 0)
      : sentinelPortOf(options.sentinelPort, index)),
    ...redisClusterPortsOf(options.redisClusterPort, saved.shards, index),
    ...(options.tls === true ? { caFile: caFileOf(saved.folder) } : {}),
    redisPort: options.redisPort === undefined ? node.redisPort : options.redisPort + index,
    httpPort: options.httpPort === undefined ? node.httpPort : options.httpPort + index,
  }))
  const layout = {
    ...saved,
    nodes,
    compat: options.compat ?? saved.compat,
    ...withCacheFlags(saved.cacheFlags, options),
  }
  if (options.postgresPort !== undefined) return withPostgresPorts(layout, options.postgresPort)
  requireDistinctPorts(nodes, saved.canMovePostgres !== true)
  return layout
}

function withCacheFlags(
  saved: ClusterLayout['cacheFlags'],
  options: LayoutOptions,
): Pick<ClusterLayout, 'cacheFlags'> {
  const cacheFlags = { ...saved, ...cacheFlagsOf(options) }
  return Object.keys(cacheFlags).length === 0 ? {} : { cacheFlags }
}

function sentinelPortOf(
  first: LayoutOptions['sentinelPort'],
  index: number,
): Pick<LocalNode, 'sentinelPort'> {
  return typeof first === 'number' ? { sentinelPort: first + index } : {}
}

function redisClusterPortsOf(
  first: LayoutOptions['redisClusterPort'],
  shards: number | undefined,
  index: number,
): Pick<LocalNode, 'redisClusterPorts'> {
  if (first === undefined) return {}
  if (first === 'off') return { redisClusterPorts: undefined }
  if (!shards) throw usageError('--redis-cluster-port requires a cluster that was created with --shards')
  return { redisClusterPorts: Array.from({ length: shards }, (_, at) => first + index * shards + at) }
}

function caFileOf(folder: string): string {
  return join(tlsDirectory(folder), 'ca.crt')
}

export function portsOf(
  { redisPort, httpPort, peerPort, postgresPort, sentinelPort, redisClusterPorts = [] }: LocalNode,
  withPostgres = true,
): number[] {
  return [
    redisPort,
    httpPort,
    peerPort,
    ...(withPostgres && postgresPort !== undefined ? [postgresPort] : []),
    ...(sentinelPort === undefined ? [] : [sentinelPort]),
    ...redisClusterPorts,
  ]
}

function requireDistinctPorts(nodes: readonly LocalNode[], withPostgres = false): void {
  const ports = nodes.flatMap((node) => portsOf(node, withPostgres))
  const repeated = ports.find((port, index) => ports.indexOf(port) !== index)
  if (repeated !== undefined) throw usageError(`Port ${repeated} would be used twice`)
  const wrong = ports.find((port) => port < 1 || port > 65_535)
  if (wrong !== undefined) throw usageError(`Port ${wrong} is not between 1 and 65535`)
}

/** The node that a user names as '2' or 'node2'. */
export function findNode(layout: ClusterLayout, nameOrNumber: string): LocalNode {
  const found = layout.nodes.find(
    (node, index) => node.name === nameOrNumber || String(index + 1) === nameOrNumber,
  )
  if (found !== undefined) return found
  const names = layout.nodes.map((node) => node.name).join(', ')
  throw usageError(`There is no node '${nameOrNumber}' in ${layout.folder}. The nodes are ${names}`)
}
