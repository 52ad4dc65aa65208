/**
 * Bytes per sync for background jobs. A log sync waits for a job's sync, so the amount is small: the wait is 0.5 ms,
 * compared with 2.4 ms for 1 MiB. On a disk where every sync is slow, small amounts would throttle flushes and
 * compactions, so the amount is larger there.
 */

/** With syncs of 10 ms this allows 100 MB/s, compared with 25 MB/s for the small amount. */
export const BYTES_PER_SYNC_MAX = 1024 * 1024
const BYTES_PER_SYNC = 256 * 1024
const SLOW_MS = 5

/** How much to write before the next sync, given that the last one took `syncMs`. */
export function bytesPerSync(syncMs: number): number {
  return syncMs > SLOW_MS ? BYTES_PER_SYNC_MAX : BYTES_PER_SYNC
}
