/**
 * The last save time for Redis tools: the time of the newest scheduled backup that this node knows of. Without one it
 * is now, because every acknowledged write is on disk.
 */
import type { FrontendContext } from './context.ts'

/** In seconds since the epoch. */
export function lastSaveSeconds({ executor, clock }: FrontendContext): number {
  const { lastMs } = executor.measurements().backups
  return Math.floor((lastMs || clock.wallMs()) / 1000)
}
