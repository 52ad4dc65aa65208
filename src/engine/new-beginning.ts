/** Where a cluster goes on that begins anew with the state of another (node/restore/). */

/** Its revision tells its time: so many a millisecond since 2024. */
const REVISIONS_PER_MS = 100
const REVISIONS_SINCE_MS = 1_704_067_200_000
/** When no clock tells: more than a cluster gives while a member of it is behind. */
const REVISIONS_PASSED = 1_000_000_000
/** Records have room for twice that. */
const REVISION_MAX = 2 ** 47

/** A revision that the former cluster, which was at `revision` or further, has surely not given by `lastMs`. */
export function revisionAnew(revision: number, lastMs: number): number {
  const byTime = Math.min(REVISION_MAX, (lastMs - REVISIONS_SINCE_MS) * REVISIONS_PER_MS)
  return Math.max(revision + REVISIONS_PASSED, byTime)
}
