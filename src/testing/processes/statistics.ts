/** Statistics for scenarios: median, maximum, and the load on the machine. */
import { readFileSync } from 'node:fs'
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

/** The state of the machine during a measurement, to be reported with every result. */
export function machineInfo(): { cores: number; load1: number } {
  return { cores: cpus().length, load1: Math.round((loadavg()[0] ?? 0) * 100) / 100 }
}

/** The user and system CPU time of the processes so far, in microseconds. */
export function cpuUs(pids: readonly number[]): number {
  let ticks = 0
  for (const pid of pids) {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
    ticks += Number(fields[11]) + Number(fields[12])
  }
  return ticks * TICK_US
}
