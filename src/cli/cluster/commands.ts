/** Implementation of `kvorum cluster stop`, `status`, `kill` and `clean`. */

import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import {
  type ClusterLayout,
  dataDirectory,
  findNode,
  type LocalNode,
  layoutFile,
  loadLayout,
  logFile,
  pidFile,
  requireLayout,
  tlsDirectory,
} from '../../remote/cluster-layout.ts'
import { viewCluster } from '../../remote/probe.ts'
import { confirm } from '../confirm.ts'
import { note, print, printResult } from '../exit.ts'
import { noteOptionalPorts, roleWord } from './launch.ts'
import { notePostgresUrls } from './postgres-ports.ts'
import { killNode, runningNodes, stopNodes } from './processes.ts'

export async function stopCluster(
  folder: string,
  report: (json: object, line: string) => void = printResult,
): Promise<void> {
  const layout = requireLayout(folder)
  const running = runningNodes(layout)
  if (running.length === 0) {
    report({ stopped: [] }, 'Cluster is not running.')
    return
  }
  const killed = await stopNodes(layout, running)
  for (const node of killed) note(`${node.name} did not stop in time and was killed`)
  const stopped = running.map((node) => node.name)
  report({ stopped }, `Cluster stopped (${stopped.join(', ')}). Its data is kept.`)
}

/** Prints one line per node. Throws with the "no quorum" exit status if there is no leader. */
export async function showStatus(folder: string, json: boolean): Promise<void> {
  const layout = requireLayout(folder)
  const view = await viewCluster(layout.nodes)
  const rows = layout.nodes.map((node, index) => ({
    node,
    running: view.reports[index] !== null,
    report: view.reports[index] ?? null,
  }))
  if (json) {
    print(JSON.stringify({ leader: view.leader || null, nodes: rows.map(jsonRow) }, null, 2))
  } else {
    for (const { node, running } of rows)
      print(statusLine(layout, node, roleWord(node, view.leader), running))
    notePostgresUrls(layout)
    noteOptionalPorts(layout)
  }
  if (view.leader === '')
    throw new CliError(exitCodes.noQuorum, 'The cluster has no leader', 'kvorum cluster start')
}

/** `✓ node1 (PRIMARY  ) - Port 6379: RUNNING` */
function statusLine(layout: ClusterLayout, node: LocalNode, role: string, running: boolean): string {
  const width = Math.max(...layout.nodes.map((other) => other.name.length))
  const mark = running ? '✓' : '✗'
  const state = running ? 'RUNNING' : 'DOWN'
  return `${mark} ${node.name.padEnd(width)} (${role.padEnd(9)}) - Port ${node.redisPort}: ${state}`
}

function jsonRow(row: {
  node: LocalNode
  running: boolean
  report: { role: string; term: number } | null
}): object {
  return { ...row.node, running: row.running, role: row.report?.role ?? null, term: row.report?.term ?? null }
}

export async function killOne(folder: string, nodeName: string): Promise<void> {
  const layout = requireLayout(folder)
  const node = findNode(layout, nodeName)
  const pid = await killNode(layout, node)
  if (pid === null) throw new CliError(exitCodes.failed, `${node.name} is not running`)
  printResult(
    { killed: node.name, pid },
    `Killed ${node.name} (process ${pid}). To restart it, run: kvorum cluster start`,
  )
}

/** Removes all files of a stopped cluster. Asks for confirmation unless `yes` is set. */
export async function cleanCluster(folder: string, yes: boolean): Promise<void> {
  const layout = loadLayout(folder)
  if (layout === null) {
    printResult({ folder: resolve(folder), removed: [] }, `There is nothing to clean in ${resolve(folder)}.`)
    return
  }
  const running = runningNodes(layout)
  if (running.length > 0) {
    const names = running.map((node) => node.name).join(', ')
    throw new CliError(
      exitCodes.failed,
      `Cannot clean while nodes are running: ${names}`,
      'kvorum cluster stop',
    )
  }
  if (
    !yes &&
    !(await confirm(`This removes all data of the cluster in ${layout.folder}. Continue? [y/N] `))
  ) {
    throw new CliError(exitCodes.failed, 'Nothing was removed')
  }
  for (const path of layout.nodes.flatMap((node) => filesOf(layout, node)))
    rmSync(path, { recursive: true, force: true })
  rmSync(tlsDirectory(layout.folder), { recursive: true, force: true })
  rmSync(layoutFile(layout), { force: true })
  const removed = layout.nodes.map((node) => node.name)
  printResult(
    { folder: layout.folder, removed },
    `Removed the data of ${layout.nodes.length} nodes in ${layout.folder}.`,
  )
}

/** Removes the cluster's directory if it is empty. Call it without holding the lock. */
export function removeEmptyDirectory(folder: string): void {
  if (existsSync(folder) && readdirSync(folder).length === 0) rmdirSync(folder)
}

function filesOf(layout: ClusterLayout, node: LocalNode): string[] {
  const log = logFile(layout, node)
  return [dataDirectory(layout, node), log, `${log}.old`, pidFile(layout, node)]
}
