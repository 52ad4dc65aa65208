/** Metrics of the leader jobs. They count only while this node leads. */
import type { JobMetrics } from '../../../api/execute.ts'
import { counters, type MetricFamily } from './family.ts'

export const jobFamilies: readonly MetricFamily[] = [
  perJob('kvorum_leader_job_rows_read_total', 'Stored rows that the background job has read.', 'rowsRead'),
  perJob('kvorum_leader_job_commands_total', 'Commands that the background job has proposed.', 'commands'),
  perJob(
    'kvorum_leader_job_failures_total',
    'Failed reads and commands of the background job. The job retries them.',
    'failures',
  ),
]

function perJob(name: string, help: string, field: Exclude<keyof JobMetrics, 'name'>): MetricFamily {
  return counters(name, help, ['name'], ({ measured }) =>
    measured.jobs.map((job) => [[job.name], job[field]]),
  )
}
