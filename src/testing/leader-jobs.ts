/** Runs leader jobs against a store in memory, for tests that decide when and how each command is answered. */
import type { LeaderJob } from '../api/group.ts'
import { type JobGroup, LeaderJobRunner } from '../replica/leader/job-runner.ts'
import type { MapStore } from './storage/map-store.ts'

export function runLeaderJobs(
  jobs: readonly LeaderJob[],
  store: Pick<MapStore, 'range'>,
  { leaderTimeMs, submit }: Omit<JobGroup, 'readRange'>,
): LeaderJobRunner {
  const runner = new LeaderJobRunner({
    leaderTimeMs,
    submit,
    readRange: ({ from, to }, limit, done) => done(null, store.range(from, to, limit)),
  })
  for (const job of jobs) runner.add(job)
  return runner
}
