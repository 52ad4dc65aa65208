/** Messages between the main thread and the jobs thread: one job at a time, and one response per job. */
import type { JobSpec } from '../../storage/jobs.ts'

export interface JobRequest {
  readonly spec: JobSpec
  /** One Int32. A non-zero value stops the job at its next yield. */
  readonly cancelled: SharedArrayBuffer
}

export type JobResponse =
  | { readonly kind: 'output'; readonly output: unknown }
  | {
      readonly kind: 'error'
      readonly code: string
      readonly message: string
      readonly stack: string
      /** The error is a bug, so the process must not continue. */
      readonly isBug: boolean
    }
