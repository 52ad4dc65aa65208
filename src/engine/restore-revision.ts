/** The first revision of a cluster after a restore or unsafe recovery (node/restore/). */

/** The revision is derived from the time: this many per millisecond since 2024. */
const REVISIONS_PER_MS = 100
const REVISIONS_SINCE_MS = 1_704_067_200_000
/** The minimum jump, in case clocks are wrong: more revisions than any member can lag behind its cluster. */
const REVISION_GAP = 1_000_000_000
/** Records have room for twice this value. */
const REVISION_MAX = 2 ** 47

/** A revision that the former cluster, which reached at least `revision`, has certainly not issued by `lastMs`. */
export function revisionAfterRestore(revision: number, lastMs: number): number {
  const byTime = Math.min(REVISION_MAX, (lastMs - REVISIONS_SINCE_MS) * REVISIONS_PER_MS)
  return Math.max(revision + REVISION_GAP, byTime)
}
