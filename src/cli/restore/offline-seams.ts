/** Real seams for offline work on a stopped node's data directory. */

import type { Clock } from '../../lib/clock.ts'
import type { RestoreSeams } from '../../node/restore/offline-state.ts'
import { jobCatalogModule } from '../../server/job-catalog.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { RealDisk } from '../../server/seams/real-disk.ts'
import { RealJobs } from '../../server/seams/real-jobs.ts'
import { RealRandom } from '../../server/seams/real-random.ts'
import type { Callback } from '../../storage/disk.ts'
import { fromCallback } from '../from-callback.ts'

/** Resolves with the result of `work`, after closing the disk and the job threads. */
export async function withOfflineSeams<T>(
  work: (seams: RestoreSeams, done: Callback<T>) => void,
  clock: Clock = new RealClock(),
): Promise<T> {
  const disk = new RealDisk()
  const jobs = new RealJobs(jobCatalogModule)
  const seams = { clock, random: new RealRandom(), disk, jobs }
  try {
    return await fromCallback<T>((done) => work(seams, done))
  } finally {
    jobs.close()
    disk.close()
  }
}
