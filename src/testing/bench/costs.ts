/**
 * What an operation costs the processes that serve it: processor time, wake-ups and system calls as the kernel counts
 * them, entries as the nodes do. Unlike rates, most of it says the same on a busy machine.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { httpRequest } from '../clients/http-client.ts'
import { parseMetrics } from '../clients/metrics-text.ts'
import { cpuUs } from '../processes/figures.ts'
import type { NodeProcess } from '../processes/node-process.ts'

/** Linux counts processor time in these. */
const TICK_US = 10_000

export interface Members {
  /** All of them; the first one leads. */
  readonly pids: readonly number[]
  /** Where nodes of ours tell their metrics; none for other servers. */
  readonly httpPorts: readonly number[]
}

/** The first of `nodes` leads. */
export function membersOf(nodes: readonly NodeProcess[]): Members {
  return { pids: nodes.map(({ pid }) => pid), httpPorts: nodes.map(({ options }) => options.httpPort) }
}

/** For each operation, of all members together where nothing else is said. */
export interface Costs {
  readonly cpuUs: number
  /** Of the leader's main thread. */
  readonly mainUs: number
  /** Threads that had nothing to do, and then had. */
  readonly wakeUps: number
  /** Those that read or write, files and sockets alike. */
  readonly systemCalls: number
  /** Commands in one entry of the log; 0 when none was written. */
  readonly entryCommands: number
  /** Lookups of blocks that were not in the cache: one by who needs it, one by who reads it. */
  readonly cacheMisses: number
  /** Commands that waited for a record before they could be applied. */
  readonly applyMisses: number
}

interface KernelCounts {
  readonly cpuUs: number
  readonly mainUs: number
  readonly wakeUps: number
  readonly systemCalls: number
}

const COUNTERS = {
  entries: 'kvorum_raft_entries_proposed_total',
  commands: 'kvorum_raft_commands_proposed_total',
  cacheMisses: 'kvorum_store_cache_misses_total',
  applyMisses: 'kvorum_raft_apply_misses_total',
} as const
type NodeCounts = Readonly<Record<keyof typeof COUNTERS, number>>

/** The result of `run`, which tells how many operations the members executed, and what each of these cost. */
export async function withCosts<T extends { readonly operations: number }>(
  { pids, httpPorts }: Members,
  run: () => Promise<T>,
): Promise<T & Costs> {
  // The kernel's counts are the inner ones: asking a node for its own costs it something.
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

/** The part of a line that tells costs. */
export function costsLine(costs: Costs): string {
  const { wakeUps, systemCalls, entryCommands } = costs
  const entry = entryCommands === 0 ? '' : `, ${entryCommands} commands an entry`
  const time = `${costs.cpuUs} us/op (leader's main thread ${costs.mainUs})`
  return `${time}, ${wakeUps} wake-ups, ${systemCalls} system calls${entry}`
}

/** Reads and writes of a process so far, as system calls; asynchronous ones of its other threads, too. */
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

/** User and system time; the first thread of a process has its id. */
function mainThreadUs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'latin1')
  const [, user, system] = /\) (?:\S+ ){11}(\d+) (\d+) /.exec(stat) ?? []
  return (Number(user) + Number(system)) * TICK_US
}

function wakeUps(pid: number): number {
  return readdirSync(`/proc/${pid}/task`).reduce(
    (sum, thread) =>
      sum + sumOfLines(`/proc/${pid}/task/${thread}/status`, /^voluntary_ctxt_switches:\t(\d+)$/gm),
    0,
  )
}

/** 0 for a thread that has just ended. */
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

/** Of all these nodes together, so far. */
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
