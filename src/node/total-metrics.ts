/** The metrics of a node's Raft groups, added up. */

import type { GroupMetrics, JobMetrics } from '../api/execute.ts'
import { Histogram } from '../lib/histogram.ts'

/** The clocks are those that the meta group sees. */
export function totalMetrics(meta: GroupMetrics, shards: readonly GroupMetrics[]): GroupMetrics {
  const stages: Record<string, Histogram> = {}
  const jobs = new Map<string, JobMetrics>()
  for (const group of [meta, ...shards]) {
    for (const [stage, histogram] of Object.entries(group.stages)) {
      stages[stage] ??= new Histogram(histogram.bounds)
      stages[stage].add(histogram)
    }
    for (const job of group.jobs) {
      const { rowsRead = 0, commands = 0, failures = 0 } = jobs.get(job.name) ?? {}
      jobs.set(job.name, {
        name: job.name,
        rowsRead: rowsRead + job.rowsRead,
        commands: commands + job.commands,
        failures: failures + job.failures,
      })
    }
  }
  return { ...meta, stages, jobs: [...jobs.values()] }
}
