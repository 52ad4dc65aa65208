/** The job catalog of the Parquet export thread. */
import { parquetJobs } from '../parquet/writer/write-job.ts'
import type { JobCatalog } from '../storage/jobs.ts'

export const fileJobCatalog: JobCatalog = parquetJobs
