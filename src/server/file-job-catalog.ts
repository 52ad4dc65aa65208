/** What the thread for files of tables can run. */
import { parquetJobs } from '../query/parquet/writer/write-job.ts'
import type { JobCatalog } from '../storage/jobs.ts'

export const fileJobCatalog: JobCatalog = parquetJobs
