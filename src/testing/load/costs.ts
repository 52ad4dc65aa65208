/**
 * Per-operation costs of server processes: CPU time, wake-ups and system calls from the kernel, and log entries from
 * the nodes' metrics. Unlike throughput, most of these are stable on a busy machine.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { httpRequest } from '../clients/http-client.ts'
import { parseMetrics } from '../clients/metrics-text.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { cpuUs, mainThreadUs } from '../processes/statistics.ts'

export interface ServerProcesses {
  /** All server processes, leader first. */
  readonly pids: readonly number[]
  /** The ports on which Kvorum nodes serve metrics. Empty for other servers. */
  readonly httpPorts: readonly number[]
}

/** The first of `nodes` must be the leader. */
export function processesOf(nodes: readonly NodeProcess[]): ServerProcesses {
  return { pids: nodes.map(({ pid }) => pid), httpPorts: nodes.map(({ options }) => options.httpPort) }
}

/** Per operation, summed over all members unless stated otherwise. */
export interface OperationCosts {
  readonly cpuUs: number
  /** CPU time of the leader's main thread. */
  readonly mainUs: number
  /** Voluntary context switches. */
  readonly wakeUps: number
  /** Read and write system calls, on both files and sockets. */
  readonly systemCalls: number
  /** Commands per log entry, or 0 if no entry was written. */
  readonly entryCommands: number
  /** Block cache misses. A block counts twice: once when it is needed and once when it is read. */
  readonly cacheMisses: number
  /** Commands that had to wait for a record to be read before they could be applied. */
  readonly applyMisses: number
}

type KernelCounts = Pick<OperationCosts, 'cpuUs' | 'mainUs' | 'wakeUps' | 'systemCalls'>

const COUNTERS = {
  entries: 'kvorum_raft_entries_proposed_total',
  commands: 'kvorum_raft_commands_proposed_total',
  cacheMisses: 'kvorum_store_cache_misses_total',
  applyMisses: 'kvorum_raft_apply_misses_total',
} as const
type NodeCounts = Readonly<Record<keyof typeof COUNTERS, number>>

/** Returns the result of `run`, which includes the number of operations, along with their costs. */
export async function withCosts<T extends { readonly operations: number }>(
  { pids, httpPorts }: ServerProcesses,
  run: () => Promise<T>,
): Promise<T & OperationCosts> {
  // Sample the kernel's counters inside the nodes' counters, because scraping metrics has a cost too.
  const nodesBefore = await nodeCounts(httpPorts)
  const before = kernelCounts(pids)
  const result = await run()
  const after = kernelCounts(pids)
  const nodesAfter = await nodeCounts(httpPorts)
  const each = (count: number): number => Math.round((10 * count) / result.operations) / 10
  const entries = nodesAfter.entries - nodesBefore.entries
  const commands = nodesAfter.commands - nodesBefore.commands
  return {
    ...result,
    cpuUs: each(after.cpuUs - before.cpuUs),
    mainUs: each(after.mainUs - before.mainUs),
    wakeUps: each(after.wakeUps - before.wakeUps),
    systemCalls: each(after.systemCalls - before.systemCalls),
    entryCommands: entries === 0 ? 0 : Math.round((10 * commands) / entries) / 10,
    cacheMisses: each(nodesAfter.cacheMisses - nodesBefore.cacheMisses),
    applyMisses: each(nodesAfter.applyMisses - nodesBefore.applyMisses),
  }
}

/** Formats costs as part of an output line. */
export function costsLine(costs: OperationCosts): string {
  const { wakeUps, systemCalls, entryCommands } = costs
  const entry = entryCommands === 0 ? '' : `, ${entryCommands} commands an entry`
  const time = `${costs.cpuUs} us/op (leader's main thread ${costs.mainUs})`
  return `${time}, ${wakeUps} wake-ups, ${systemCalls} system calls${entry}`
}

/** The read and write system calls of a process so far, including those of its other threads. */
export function systemCalls(pid: number): number {
  return sumOfLines(`/proc/${pid}/io`, /^sysc[rw]: (\d+)$/gm)
}

function kernelCounts(pids: readonly number[]): KernelCounts {
  const [leader = 0] = pids
  return {
    cpuUs: cpuUs(pids),
    mainUs: mainThreadUs(leader),
    wakeUps: sumOf(pids, wakeUps),
    systemCalls: sumOf(pids, systemCalls),
  }
}

function wakeUps(pid: number): number {
  return readdirSync(`/proc/${pid}/task`).reduce(
    (sum, thread) =>
      sum + sumOfLines(`/proc/${pid}/task/${thread}/status`, /^voluntary_ctxt_switches:\t(\d+)$/gm),
    0,
  )
}

/** Returns 0 for a thread that has just exited. */
function sumOfLines(path: string, pattern: RegExp): number {
  let text: string
  try {
    text = readFileSync(path, 'latin1')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ESRCH') return 0
    throw error
  }
  return sumOf([...text.matchAll(pattern)], ([, digits]) => Number(digits))
}

/** The current counters, summed over these nodes. */
export async function nodeCounts(httpPorts: readonly number[]): Promise<NodeCounts> {
  const answers = await Promise.all(httpPorts.map((port) => httpRequest(port, '/metrics')))
  const nodes = answers.map(({ text }) => parseMetrics(text).samples)
  const all = (name: string): number => sumOf(nodes, (samples) => samples.get(name) ?? 0)
  return {
    entries: all(COUNTERS.entries),
    commands: all(COUNTERS.commands),
    cacheMisses: all(COUNTERS.cacheMisses),
    applyMisses: all(COUNTERS.applyMisses),
  }
}

function sumOf<T>(items: readonly T[], of: (item: T) => number): number {
  return items.reduce((sum, item) => sum + of(item), 0)
}
