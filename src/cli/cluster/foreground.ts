/**
 * Foreground mode of a local cluster: runs until Ctrl-C or SIGTERM, then stops the nodes. Meanwhile it reports nodes
 * going down or up and leader changes. A second Ctrl-C exits at once and lets the nodes finish on their own. Nodes that
 * were already running belong to another command: they are never stopped, and if there are any, this command does not
 * wait.
 */

import { setTimeout as pause } from 'node:timers/promises'
import { exitCodes } from '../../remote/cli-error.ts'
import { type ClusterLayout, type LocalNode, loadLayout } from '../../remote/cluster-layout.ts'
import { viewCluster } from '../../remote/probe.ts'
import { narrate, note, printResult } from '../exit.ts'
import { aborted, interruptSignal } from '../interrupted.ts'
import { postgresUrl } from './postgres-ports.ts'
import { findProcess, runningNodes, stopNodes } from './processes.ts'

const WATCH_MS = 1_000

/**
 * Calls `launch` and returns when the nodes have stopped, or at once if some were already running. If interrupted
 * during the launch, it stops the nodes that it started and exits.
 */
export async function runInForeground(
  directory: string,
  launch: () => Promise<ClusterLayout>,
): Promise<void> {
  const before = loadLayout(directory)
  const others = new Set(before === null ? [] : runningNodes(before).map(({ name }) => name))
  const interrupted = interruptSignal()
  const layout = await Promise.race([launch(), aborted(interrupted)])
  if (layout !== undefined) {
    narrate(`\n${hints(layout, others.size === 0 ? 'Ctrl-C' : 'kvorum cluster stop')}\n`)
    if (others.size > 0) return
    await watch(layout, interrupted)
    if (!interrupted.aborted) return
  }
  await stopOwn(layout ?? loadLayout(directory), others)
  if (layout === undefined) process.exit(exitCodes.interrupted)
}

async function stopOwn(layout: ClusterLayout | null, others: ReadonlySet<string>): Promise<void> {
  const own = layout?.nodes.filter(({ name }) => !others.has(name)) ?? []
  if (layout === null || own.length === 0) return
  narrate('Stopping the cluster...')
  const killed = await stopNodes(layout, own)
  for (const node of killed) note(`${node.name} did not stop in time and was killed`)
  printResult({ event: 'stopped' }, 'Cluster stopped. Its data is kept.')
}

function hints(layout: ClusterLayout, stop: string): string {
  const [first] = layout.nodes
  const url = first === undefined ? null : postgresUrl(first)
  return [
    `Try it:   redis-cli -p ${first?.redisPort} set greeting hello`,
    ...(url === null ? [] : [`SQL:      psql ${url}`]),
    `Health:   curl http://127.0.0.1:${first?.httpPort}/readyz`,
    `Data:     ${layout.folder}`,
    `Stop:     ${stop}`,
  ].join('\n')
}

/** Returns when interrupted or when all nodes have stopped. */
async function watch(layout: ClusterLayout, interrupted: AbortSignal): Promise<void> {
  const up = new Map<LocalNode, boolean>(layout.nodes.map((node) => [node, true]))
  let leader = (await viewCluster(layout.nodes)).leader
  while (!interrupted.aborted) {
    await pause(WATCH_MS, undefined, { signal: interrupted }).catch(() => {})
    if (interrupted.aborted) return
    reportChanges(layout, up)
    if (![...up.values()].includes(true)) {
      printResult({ event: 'stopped' }, 'All nodes are stopped.')
      return
    }
    const now = (await viewCluster(layout.nodes)).leader
    if (now !== leader && !interrupted.aborted)
      printResult(
        { event: 'leader', node: now || null },
        now === '' ? 'There is no leader.' : `${now} is PRIMARY now.`,
      )
    leader = now
  }
}

function reportChanges(layout: ClusterLayout, up: Map<LocalNode, boolean>): void {
  for (const node of layout.nodes) {
    const runs = findProcess(layout, node) !== null
    if (runs === up.get(node)) continue
    up.set(node, runs)
    printResult(
      { event: runs ? 'up' : 'down', node: node.name },
      runs
        ? `${node.name} is running again.`
        : `${node.name} is down. To restart it, run: kvorum cluster start`,
    )
  }
}
