/**
 * Disk stall guard against zombie leaders (R4). If a log sync takes longer than max(election timeout, 500 ms) + 1 s per
 * 10 MiB, the node withholds heartbeats and transfers leadership. After 30 s it closes all sockets and kills itself,
 * because a normal exit would wait for threads that hang in the kernel. Only time in which the process ran counts:
 * after a pause (SIGSTOP, a paused virtual machine), ticks arrive before the completion of a sync that ended long ago.
 */
import type { LogStatus } from '../../storage/wal/types.ts'

const STALL_MS = 500
const MS_PER_BYTE = 1_000 / (10 * 1024 * 1024)
const DEAD_MS = 30_000

export type DiskStall = 'none' | 'stalled' | 'dead'

/** Classifies the disk by the age of the log sync in flight. `electionMs` is as in Timing. */
export function classifyStall(
  status: Pick<LogStatus, 'syncAgeMs' | 'syncBytes'>,
  electionMs: number,
): DiskStall {
  if (status.syncAgeMs > DEAD_MS) return 'dead'
  const limitMs = Math.max(electionMs, STALL_MS) + status.syncBytes * MS_PER_BYTE
  return status.syncAgeMs > limitMs ? 'stalled' : 'none'
}

/** Follows the syncs of one log from tick to tick. */
export class DiskStallGuard {
  /** The monotonic time and the running time of the process at the last check. */
  #checkedMs = 0
  #checkedRanMs = 0
  /** The running time at the last check before the sync in flight began. */
  #sinceRanMs = 0

  /** `nowMs` must be read after `status`. `ranMs` is how long this process has run by then (RunningTime). */
  check(
    status: Pick<LogStatus, 'syncAgeMs' | 'syncBytes'>,
    electionMs: number,
    nowMs: number,
    ranMs: number,
  ): DiskStall {
    const isNew = status.syncAgeMs <= nowMs - this.#checkedMs
    if (isNew) this.#sinceRanMs = this.#checkedRanMs
    this.#checkedMs = nowMs
    this.#checkedRanMs = ranMs
    const syncAgeMs = Math.min(status.syncAgeMs, ranMs - this.#sinceRanMs)
    return classifyStall({ syncAgeMs, syncBytes: status.syncBytes }, electionMs)
  }
}
