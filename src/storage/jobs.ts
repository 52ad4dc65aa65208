/**
 * Jobs seam: runs work longer than 100 microseconds off the event loop. A job is a generator over JobDisk that yields
 * after each bounded slice (about 1 MiB or 10 ms). A worker thread hosts it in production; the simulator runs one slice
 * per event. Its inputs are immutable files and sealed shared arenas, and its outputs are files named by the caller
 * plus a plain value. A job never edits a manifest or removes a file that it did not create. After an error the caller
 * removes the named files and retries.
 */
import type { Callback, JobDisk } from './disk.ts'

export type JobGenerator<Output> = Generator<void, Output, void>

/** Structured-cloneable; `kind` selects the step function in a JobCatalog; SharedArrayBuffers pass by reference. */
export interface JobSpec {
  readonly kind: string
}

export type JobFunction = (spec: never, disk: JobDisk) => JobGenerator<unknown>

/** The jobs that a host can run, as step functions by kind. */
export type JobCatalog = Readonly<Record<string, JobFunction>>

export interface JobHandle {
  /** Asks the job to stop at its next yield; `done` is then called with an error whose code is 'CANCELLED'. */
  cancel(): void
}

export interface Jobs {
  /** Runs the job; jobs run one at a time, in order of submission. */
  run(spec: JobSpec, done: Callback<unknown>): JobHandle
}
