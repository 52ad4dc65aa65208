/** The job catalog of the Parquet export thread. */
import { parquetJobs } from '../query/parquet/writer/write-job.ts'
import type { JobCatalog } from '../storage/jobs.ts'

export const fileJobCatalog: JobCatalog = parquetJobs
