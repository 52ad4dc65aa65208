/**
 * Process management for a local cluster. Nodes are started detached, so they outlive the command, and are found again
 * by pid file and process identity. A node is down if its process has exited or its pid has been reused.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { must } from '../../lib/assert.ts'
import type { ClusterLayout, LocalNode } from '../../remote/cluster-layout.ts'
import { dataDirectory, HOST, logFile, pidFile } from '../../remote/cluster-layout.ts'
import { packageFile } from '../../server/package-file.ts'
import { processIdentity } from '../../server/process-identity.ts'
import { readOrEmpty } from '../optional-files.ts'
import { poll } from '../poll.ts'
import { certificateFlags } from './certificates.ts'

/** Environment variables that apply to a single node and must not be inherited by all of them. */
const PER_NODE_VARIABLES = [
  'KVORUM_ADVERTISE_REDIS',
  'KVORUM_ADVERTISE_HTTP',
  'KVORUM_ADVERTISE_SENTINEL',
  'KVORUM_NODE_PROGRAM',
  'KVORUM_POSTGRES_PORT',
  'KVORUM_SENTINEL_PORT',
]
/** A log larger than this is rotated when its node starts. */
const LOG_BYTES_MAX = 64 * 1024 * 1024
/** A node shuts down within 5 s (R17), so one that takes this long is hung. */
const STOP_LIMIT_MS = 10_000

/** The script that is run as a node. Tests override it with KVORUM_NODE_PROGRAM. */
function nodeExecutable(): string {
  return process.env.KVORUM_NODE_PROGRAM ?? packageFile('bin/kvorum.js')
}

/** Starts a node; `more` are further arguments of `kvorum start`. */
export function startNode(layout: ClusterLayout, node: LocalNode, more: readonly string[]): ChildProcess {
  rotateLog(logFile(layout, node))
  const log = openSync(logFile(layout, node), 'a')
  const members = layout.nodes.map((other) => `${other.name}=${HOST}:${other.peerPort}`).join(',')
  const child = spawn(
    process.execPath,
    [
      nodeExecutable(),
      'start',
      `--node-id=${node.name}`,
      `--host=${HOST}`,
      `--redis-port=${node.redisPort}`,
      `--http-port=${node.httpPort}`,
      `--peer-port=${node.peerPort}`,
      ...(node.postgresPort === undefined ? [] : [`--postgres-port=${node.postgresPort}`]),
      ...(node.sentinelPort === undefined ? [] : [`--sentinel-port=${node.sentinelPort}`]),
      ...(node.redisClusterPorts === undefined ? [] : [`--redis-cluster-port=${node.redisClusterPorts[0]}`]),
      `--data=${dataDirectory(layout, node)}`,
      `--cluster=${members}`,
      ...certificateFlags(layout, node),
      ...more,
    ],
    { detached: true, stdio: ['ignore', log, log], env: nodeEnvironment() },
  )
  closeSync(log)
  child.unref()
  const pid = must(child.pid, 'process id of a started node')
  writeFileSync(pidFile(layout, node), `${pid} ${processIdentity(pid) ?? ''}\n`)
  return child
}

/** The node's pid, or null if it is not running. */
export function findProcess(layout: ClusterLayout, node: LocalNode): number | null {
  const [id, ...rest] = readOrEmpty(pidFile(layout, node)).trim().split(' ')
  const pid = Number(id)
  const identity = rest.join(' ')
  return identity !== '' && processIdentity(pid) === identity ? pid : null
}

export function runningNodes(layout: ClusterLayout, nodes = layout.nodes): readonly LocalNode[] {
  return nodes.filter((node) => findProcess(layout, node) !== null)
}

/** Stops the nodes in parallel with SIGTERM, then SIGKILL after 10 s. Returns those that had to be killed. */
export async function stopNodes(
  layout: ClusterLayout,
  nodes: readonly LocalNode[],
): Promise<readonly LocalNode[]> {
  for (const node of nodes) signalNode(layout, node, 'SIGTERM')
  const timing = { timeoutMs: STOP_LIMIT_MS, intervalMs: 25 }
  const stopped = await poll(timing, () => (runningNodes(layout, nodes).length === 0 ? true : null))
  const late = stopped === null ? runningNodes(layout, nodes) : []
  for (const node of late) await killNode(layout, node)
  for (const node of nodes) rmSync(pidFile(layout, node), { force: true })
  return late
}

/** SIGKILL; returns the process id, or null when the node was not running. */
export async function killNode(layout: ClusterLayout, node: LocalNode): Promise<number | null> {
  const pid = signalNode(layout, node, 'SIGKILL')
  await poll({ timeoutMs: 5_000, intervalMs: 10 }, () => (findProcess(layout, node) === null ? true : null))
  return pid
}

/** The last lines of a node's log, shown when it exits unexpectedly. */
export function lastLogLines(layout: ClusterLayout, node: LocalNode, count: number): string[] {
  const lines = readOrEmpty(logFile(layout, node)).split('\n')
  return lines.filter((line) => line !== '').slice(-count)
}

function signalNode(layout: ClusterLayout, node: LocalNode, signal: NodeJS.Signals): number | null {
  const pid = findProcess(layout, node)
  if (pid === null) return null
  try {
    process.kill(pid, signal)
  } catch {
    return null
  }
  return pid
}

function nodeEnvironment(): NodeJS.ProcessEnv {
  const env = { ...process.env }
  for (const name of PER_NODE_VARIABLES) delete env[name]
  return env
}

function rotateLog(path: string): void {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  if (size > LOG_BYTES_MAX) renameSync(path, `${path}.old`)
}
