/**
 * The memory shared by the main thread and the log-writer thread: a few control words and one slab of bytes. The main
 * thread fills both, increments SUBMITTED and wakes the writer, which owns them until it responds.
 */

/** The size of one submission. A larger write takes several. */
export const SLAB_BYTES = 4 * 1024 * 1024

/** Indexes of the control words. */
export const SUBMITTED = 0
export const FILE_DESCRIPTOR = 1
export const LENGTH = 2
/** File offset = OFFSET_HIGH * 2^31 + OFFSET_LOW. */
export const OFFSET_LOW = 3
export const OFFSET_HIGH = 4
/** 1 if this submission is the last of its write, and must be followed by a sync. */
export const SYNC = 5

const CONTROL_BYTES = 64

export interface LogSlab {
  readonly shared: SharedArrayBuffer
  readonly control: Int32Array
  readonly bytes: Buffer
}

export function logSlab(
  shared: SharedArrayBuffer = new SharedArrayBuffer(CONTROL_BYTES + SLAB_BYTES),
): LogSlab {
  return {
    shared,
    control: new Int32Array(shared, 0, CONTROL_BYTES / 4),
    bytes: Buffer.from(shared, CONTROL_BYTES, SLAB_BYTES),
  }
}

/** The writer's response; null means success. */
export type LogWriteResult = { readonly code: string; readonly message: string } | null
