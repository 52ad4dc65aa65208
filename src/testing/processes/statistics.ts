/** Statistics for scenarios: median, maximum, the load on the machine, and the resources that a process uses. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'

/** The clock tick in which Linux counts CPU time. */
const TICK_US = 10_000

export interface Summary {
  readonly count: number
  readonly median: number
  readonly max: number
}

/** Returns the median and the maximum, or zeros for no values. */
export function summarize(values: readonly number[]): Summary {
  const sorted = [...values].sort((a, b) => a - b)
  const median = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0
  return { count: sorted.length, median, max: sorted.at(-1) ?? 0 }
}

export function geometricMean(values: readonly number[]): number {
  return Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length)
}

/** The state of the machine during a measurement, to be reported with every result. */
export function machineInfo(): { cores: number; load1: number } {
  return { cores: cpus().length, load1: Math.round((loadavg()[0] ?? 0) * 100) / 100 }
}

/** The user and system CPU time of the processes so far, in microseconds. */
export function cpuUs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + statUs(`/proc/${pid}/stat`, 11), 0)
}

/** The same for the main thread, which has the id of its process. */
export function mainThreadUs(pid: number): number {
  return statUs(`/proc/${pid}/task/${pid}/stat`, 11)
}

/** The same for the children of a process that have exited. */
export function exitedChildrenUs(pid: number): number {
  return statUs(`/proc/${pid}/stat`, 13)
}

/** Adds the user time in field `at` after the process name to the system time that follows it. */
function statUs(path: string, at: number): number {
  const fields = readFileSync(path, 'latin1').split(') ')[1]?.split(' ') ?? []
  return (Number(fields[at]) + Number(fields[at + 1])) * TICK_US
}

/**
 * Returns a clock of the CPU time of all threads of a process, in microseconds. Unlike cpuUs(), it is not rounded to
 * clock ticks. A thread that has exited counts with the time that it had at the last reading.
 */
export function preciseCpuClock(pid: number): () => number {
  const threadNs = new Map<string, number>()
  return () => {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      try {
        threadNs.set(
          thread,
          Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1'), 10),
        )
      } catch (error) {
        if (thread === `${pid}`) throw error
      }
    }
    return [...threadNs.values()].reduce((sum, ns) => sum + ns, 0) / 1_000
  }
}

/** The current or the peak resident memory of a process, in bytes. */
export function memoryBytes(pid: number, field: 'VmRSS' | 'VmHWM'): number {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1')
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)?.[1]) * 1024
}

/** Lowers VmHWM to the current resident memory. */
export function resetPeakMemory(pid: number): void {
  writeFileSync(`/proc/${pid}/clear_refs`, '5')
}
