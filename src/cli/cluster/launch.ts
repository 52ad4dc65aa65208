/**
 * Startup of a local cluster: checks every port, starts and lists the nodes that are down, and waits until all are
 * ready and there is a leader. When all nodes start together, node1 is made leader, so the roles can be printed before
 * the election.
 */

import type { ChildProcess } from 'node:child_process'
import { Connection } from '../../client/connection.ts'
import { must } from '../../lib/assert.ts'
import { prettyLine } from '../../lib/pretty-log.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import type { ClusterLayout, LocalNode } from '../../remote/cluster-layout.ts'
import {
  adaptLayout,
  compatInline,
  dataDirectory,
  HOST,
  type LayoutOptions,
  loadLayout,
  logFile,
  newLayout,
  saveLayout,
} from '../../remote/cluster-layout.ts'
import { nodeRole, readiness, viewCluster } from '../../remote/probe.ts'
import { clientPassword, localNode, tlsOptions } from '../../remote/target.ts'
import { isWindows } from '../../server/seams/platform.ts'
import { narrate, note, printResult } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'
import { poll } from '../poll.ts'
import { consoleUrl } from '../web-console.ts'
import { makeCertificates } from './certificates.ts'
import { backupFlagsAfter, flagArguments } from './kept-flags.ts'
import { portHolder } from './ports.ts'
import { notePostgresUrls, withFreePostgresPorts } from './postgres-ports.ts'
import { findProcess, lastLogLines, startNode } from './processes.ts'
import { StartLines } from './start-lines.ts'

const READY_LIMIT_MS = 60_000
const ROLE_LIMIT_MS = 10_000
/** Nodes that are not ready are reported only after this long, because elections are slow on a busy machine. */
const WAIT_NOTICE_MS = 15_000
const POLL_MS = 100

/** Starts the stopped nodes of the cluster in `folder` and prints the result. Creates the cluster if needed. */
export async function launchCluster(
  folder: string,
  options: LayoutOptions,
  nodeArguments: readonly string[],
): Promise<ClusterLayout> {
  // Windows has neither /proc nor ps, so no later command could find the nodes to stop them.
  if (isWindows())
    throw usageError('A local cluster cannot be managed on Windows', 'Run each node with kvorum start')
  const saved = loadLayout(folder)
  const wanted = saved === null ? newLayout(folder, options) : adaptLayout(saved, options)
  const names = new Set(wanted.nodes.flatMap((node) => (findProcess(wanted, node) === null ? node.name : [])))
  if (saved !== null && names.size < wanted.nodes.length) requireUnchanged(saved, wanted)
  const layout = await withFreePostgresPorts(wanted, names)
  const down = layout.nodes.filter(({ name }) => names.has(name))
  await requireFreePorts(down)
  await makeCertificates(layout)
  saveLayout(layout)
  const isFullStart = down.length === layout.nodes.length
  const first = must(layout.nodes[0], 'a first node')
  const leader = isFullStart ? first.name : (await viewCluster(layout.nodes)).leader
  const backupFlags = backupFlagsAfter(layout.backupFlags, nodeArguments)
  if (down.length === 0 && nodeArguments.length > 0)
    note('The flags after -- are ignored, because all nodes are running. Use kvorum cluster restart')
  const earlier = flagArguments(layout.backupFlags).filter((flag) =>
    flagArguments(backupFlags).includes(flag),
  )
  if (down.length > 0 && earlier.length > 0)
    note(
      `Kept from an earlier start: ${earlier.join(' ')}. To stop the backups, restart with -- --backup-to=`,
    )
  const lines = showNodes(layout, down, leader)
  if (options.shards !== undefined && options.shards !== layout.shards)
    note(`--shards is ignored, because the cluster in ${layout.folder} already exists`)
  const shards = layout.shards === undefined ? [] : [`--shards=${layout.shards}`]
  const cache = flagArguments(layout.cacheFlags)
  const given = [...earlier, ...compatArguments(layout), ...shards, ...cache, ...nodeArguments]
  const children = down.map((node) => ({ node, child: startNode(layout, node, given) }))
  await waitUntilReady(layout, children, (node) => lines.tick(node.name))
  // Only now, because a flag with which a node cannot start would stop all later starts too.
  if (down.length > 0) saveLayout({ ...layout, hadPassword: false, backupFlags })
  if (isFullStart) await ensureLeader(layout, first, passwordIn(nodeArguments) ?? clientPassword())
  const elected = await requireLeader(layout, leader)
  const console = consoleUrl(`${HOST}:${first.httpPort}`, first.caFile !== undefined)
  const nodes = layout.nodes.map((node) => ({ ...node, started: down.includes(node) }))
  if (!isJsonOutput()) {
    note(`Web console: ${console}`)
    notePostgresUrls(layout)
    noteOptionalPorts(layout)
  }
  printResult(
    { leader: elected, console, folder: layout.folder, nodes },
    down.length > 0 ? 'Cluster started successfully!' : 'Cluster is already running.',
  )
  return layout
}

export function noteOptionalPorts({ nodes }: ClusterLayout): void {
  const addresses = nodes.flatMap(({ sentinelPort }) =>
    sentinelPort === undefined ? [] : `${HOST}:${sentinelPort}`,
  )
  if (addresses.length > 0) note(`Sentinels: ${addresses.join(', ')}`)
  const ranges = nodes.flatMap(({ redisClusterPorts: ports }) =>
    ports === undefined ? [] : `${HOST}:${[...new Set([ports[0], ports.at(-1)])].join('-')}`,
  )
  if (ranges.length > 0) note(`Redis Cluster (a separate keyspace): ${ranges.join(', ')}`)
}

function compatArguments({ compat }: ClusterLayout): string[] {
  return compat === null ? [] : [`--inline=${compatInline[compat]}`]
}

/** PRIMARY for the leader, SECONDARY for everyone else. */
export function roleWord(node: LocalNode, leader: string): string {
  return node.name === leader ? 'PRIMARY' : 'SECONDARY'
}

/** Prints one line per node. Roles are omitted while the running nodes have no leader. */
function showNodes(layout: ClusterLayout, down: readonly LocalNode[], leader: string): StartLines {
  const lines = new StartLines(isJsonOutput() ? { write: () => {} } : process.stdout)
  for (const node of layout.nodes) {
    const state = `on port ${node.redisPort}${leader === '' ? '' : ` (${roleWord(node, leader)})`}`
    const isDown = down.includes(node)
    lines.add(
      node.name,
      isDown ? `Starting ${node.name} ${state}...` : `${node.name} is already running ${state}`,
    )
  }
  return lines
}

/** Waits for a leader, and prints its name if it differs from the one shown earlier. */
async function requireLeader(layout: ClusterLayout, shown: string): Promise<string> {
  const leader = await poll({ timeoutMs: ROLE_LIMIT_MS, intervalMs: POLL_MS }, async () => {
    const view = await viewCluster(layout.nodes)
    return view.leader === '' ? null : view.leader
  })
  if (leader === null) {
    throw new CliError(
      exitCodes.noQuorum,
      'The nodes are running but have not elected a leader',
      'kvorum cluster status, kvorum cluster logs',
    )
  }
  if (leader !== shown) narrate(`${leader} is PRIMARY.`)
  return leader
}

/** Rejects changes to the layout, because running nodes keep the settings that they started with. */
function requireUnchanged(saved: ClusterLayout, wanted: ClusterLayout): void {
  const differ = (of: (layout: ClusterLayout) => unknown): boolean =>
    JSON.stringify(of(saved)) !== JSON.stringify(of(wanted))
  const changes = [
    differ(({ nodes }) =>
      nodes.map((node) => [
        node.redisPort,
        node.httpPort,
        node.postgresPort,
        node.sentinelPort,
        node.redisClusterPorts,
      ]),
    )
      ? 'ports'
      : '',
    differ(({ nodes }) => nodes.map((node) => node.caFile)) ? '--tls' : '',
    differ(({ compat }) => compat) ? '--compat' : '',
    differ(({ cacheFlags }) => cacheFlags) ? 'the maxmemory flags' : '',
  ].filter((change) => change !== '')
  if (changes.length === 0) return
  throw usageError(
    `Cannot change ${changes.join(' and ')} while nodes are running`,
    'run kvorum cluster stop, then start the cluster again',
  )
}

const PORT_FLAGS = [
  { flag: '--redis-port', key: 'redisPort', other: 16_379 },
  { flag: '--http-port', key: 'httpPort', other: 18_081 },
  { flag: '--peer-port', key: 'peerPort', other: 19_091 },
  { flag: '--postgres-port', key: 'postgresPort', other: 15_432 },
  { flag: '--sentinel-port', key: 'sentinelPort', other: 27_379 },
  { flag: '--redis-cluster-port', key: 'redisClusterPorts', other: 7_500 },
] as const

/** Throws if a port is in use, naming the process that holds it and suggesting a fix. */
async function requireFreePorts(nodes: readonly LocalNode[]): Promise<void> {
  const problems: string[] = []
  const remedies = new Set<string>()
  const pids = new Set<number>()
  for (const node of nodes) {
    const ports = PORT_FLAGS.flatMap((row) => [node[row.key] ?? []].flat().map((port) => ({ row, port })))
    for (const { row, port } of ports) {
      const holder = await portHolder(HOST, port)
      if (holder === null) continue
      const who = holder.pid === null ? 'another process' : `process ${holder.pid}: ${holder.command}`
      problems.push(`Port ${port} (${node.name}) is in use by ${who}`)
      remedies.add(`${row.flag} ${row.other}`)
      if (holder.pid !== null) pids.add(holder.pid)
    }
  }
  if (problems.length === 0) return
  const stop =
    pids.size > 0
      ? `stop the processes that use the ports: kill ${[...pids].join(' ')}`
      : 'find the process that uses the port: lsof -i'
  // A fresh checkout has no `kvorum` command yet.
  const start = process.env.npm_lifecycle_event === 'start' ? 'npm start --' : 'kvorum cluster start'
  const move = `or use other ports: ${start} ${[...remedies].join(' ')}`
  throw new CliError(exitCodes.failed, problems.join('\n'), `${stop}\n${move}`)
}

interface StartedNode {
  readonly node: LocalNode
  readonly child: ChildProcess
}

async function waitUntilReady(
  layout: ClusterLayout,
  started: readonly StartedNode[],
  onReady: (node: LocalNode) => void,
): Promise<void> {
  const startMs = performance.now()
  let hasWarned = false
  let missing: string[] = []
  const ready = await poll({ timeoutMs: READY_LIMIT_MS, intervalMs: POLL_MS }, async () => {
    for (const { node, child } of started) requireAlive(layout, node, child)
    const reports = await Promise.all(
      started.map(async ({ node }) => ({ node, missing: await readiness(node) })),
    )
    // Once a message has been printed below the nodes' lines, they can no longer be updated.
    if (!hasWarned) for (const report of reports) if (report.missing === '') onReady(report.node)
    missing = reports.flatMap((report) =>
      report.missing === '' ? [] : [`${report.node.name}: ${report.missing}`],
    )
    if (!hasWarned && missing.length > 0 && performance.now() - startMs > WAIT_NOTICE_MS) {
      note(`still waiting for ${missing.join(', ')}`)
      hasWarned = true
    }
    return missing.length === 0 ? true : null
  })
  if (ready !== null) return
  const message = `Not ready after ${READY_LIMIT_MS / 1000} s: ${missing.join(', ')}`
  throw new CliError(exitCodes.noQuorum, message, 'kvorum cluster logs, kvorum cluster status')
}

/** Throws if the node has exited during startup. Its log gives the reason. */
function requireAlive(layout: ClusterLayout, node: LocalNode, child: ChildProcess): void {
  if (child.exitCode === null && child.signalCode === null) return
  const how = child.signalCode ?? `exit status ${child.exitCode}`
  const lines = lastLogLines(layout, node, 10).map((line) => prettyLine(line, false).trimEnd())
  const message = [`${node.name} exited during startup (${how}):`, ...lines].join('\n')
  throw new CliError(
    exitCodes.failed,
    message,
    `read the full log: ${logFile(layout, node)}\nthe data directory is ${dataDirectory(layout, node)}`,
  )
}

/** Transfers leadership to `wanted` and waits up to ten seconds for every node to follow it. */
async function ensureLeader(layout: ClusterLayout, wanted: LocalNode, password: string): Promise<void> {
  const everyone = { timeoutMs: ROLE_LIMIT_MS, intervalMs: POLL_MS }
  await poll(everyone, async () => {
    const reports = await Promise.all(layout.nodes.map(nodeRole))
    if (reports.every((report) => report?.leader === wanted.name)) return true
    const led = reports.some((report) => report?.role === 'leader' && report.name !== wanted.name)
    if (led) await transferTo(wanted, password)
    return null
  })
}

/** A transfer may be refused during an election. The caller retries. */
async function transferTo(wanted: LocalNode, password: string): Promise<void> {
  const { server, caFile } = localNode(wanted)
  try {
    const connection = await Connection.open(server, {
      password,
      commandTimeoutMs: 3_000,
      tls: tlsOptions({}, caFile),
    })
    try {
      await connection.send(['KVORUM', 'LEADER', 'TRANSFER', wanted.name])
    } finally {
      connection.close()
    }
  } catch {
    return
  }
}

/** The value of the --password flag that the nodes are started with. */
function passwordIn(nodeArguments: readonly string[]): string | undefined {
  const at = nodeArguments.findLastIndex((word) => /^--password(?:=|$)/.test(word))
  const [flag, value] = nodeArguments.slice(at)
  return at < 0 ? undefined : flag?.includes('=') ? flag.slice(flag.indexOf('=') + 1) : value
}
