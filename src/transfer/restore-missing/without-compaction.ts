/**
 * A job runner that disables compaction, for a store that is only read. Compaction may rewrite every SSTable while the
 * comparison pins the old ones, which would double the disk usage.
 */
import type { Clock } from '../../lib/clock.ts'
import { codedError } from '../../lib/coded-error.ts'
import type { Jobs } from '../../storage/jobs.ts'

/** Compactions fail. The store tolerates that: it retries with backoff and keeps working. */
export function withoutCompaction(jobs: Jobs, clock: Pick<Clock, 'defer'>): Jobs {
  return {
    run(spec, done) {
      if (spec.kind !== 'store.compact') return jobs.run(spec, done)
      clock.defer(() => done(codedError('ENOTSUP', 'this store is read-only'), null))
      return { cancel: () => {} }
    },
  }
}
