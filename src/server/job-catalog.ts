/** The job catalog of this binary, and the modules from which worker threads load catalogs. */
import { bcryptJobs } from '../query/runtime/bcrypt-job.ts'
import type { JobCatalog } from '../storage/jobs.ts'
import { storeJobs } from '../storage/lsm/compaction.ts'
import { logJobs } from '../storage/wal/preallocate.ts'
import type { CatalogModule } from './seams/real-jobs.ts'
import { siblingModule } from './seams/sibling-module.ts'

export const jobCatalog: JobCatalog = { ...logJobs, ...storeJobs, ...bcryptJobs }

export const jobCatalogModule: CatalogModule = {
  url: siblingModule('job-catalog', import.meta.url),
  name: 'jobCatalog',
}

/** The jobs that load large packages. Only their own thread imports this, when the first job arrives. */
export const fileJobCatalogModule: CatalogModule = {
  url: siblingModule('file-job-catalog', import.meta.url),
  name: 'fileJobCatalog',
}
