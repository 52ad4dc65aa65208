/**
 * The memory shared by the main thread and the read-ahead threads: a few control words and a ring of read requests. The
 * main thread fills a slot before it increments QUEUED. A worker copies the slot before it increments TAKEN, and owns
 * the request only if no other worker got there first. Until then the slot is not reused.
 */

/** The capacity of the ring; a power of two. */
export const RING_SLOTS = 4_096
/** The words of a slot. File offset = OFFSET_HIGH * 2^31 + OFFSET_LOW. */
export const FILE_DESCRIPTOR = 0
export const LENGTH = 1
export const OFFSET_HIGH = 2
export const OFFSET_LOW = 3
const SLOT_WORDS = 4

/** Indexes of the control words. Both counters wrap around. */
export const QUEUED = 0
export const TAKEN = 1
/** A moving average of how many of the workers' reads miss the page cache, per million. */
export const DISK_READ_SHARE = 2
/** The worker that increments TAKEN to this value notifies the main thread. */
export const AWAITED = 3
const CONTROL_WORDS = 16

export interface ReadAheadSlab {
  readonly shared: SharedArrayBuffer
  readonly control: Int32Array
  readonly slots: Int32Array
}

export function readAheadSlab(
  shared: SharedArrayBuffer = new SharedArrayBuffer(4 * (CONTROL_WORDS + RING_SLOTS * SLOT_WORDS)),
): ReadAheadSlab {
  return {
    shared,
    control: new Int32Array(shared, 0, CONTROL_WORDS),
    slots: new Int32Array(shared, 4 * CONTROL_WORDS),
  }
}

/** Returns the index of the first word of the slot for this request number. */
export function slotAt(number: number): number {
  return (number & (RING_SLOTS - 1)) * SLOT_WORDS
}
