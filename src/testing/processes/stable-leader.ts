/**
 * Retry helper for tests that assume a particular leader. On a busy machine an election may happen at any time. That is
 * not a failure, so only a run without an election counts.
 */
import type { TestCluster } from './cluster.ts'

/** A check that fails this often fails for another reason. */
const RUNS = 10

/** Runs `findLeader` and then `check`. If the check fails and the term has changed, it runs both again. */
export async function withStableLeader(
  cluster: TestCluster,
  check: () => Promise<void>,
  findLeader: () => Promise<void>,
): Promise<void> {
  for (let run = 1; ; run++) {
    const term = await termOf(cluster)
    await findLeader()
    try {
      return await check()
    } catch (error) {
      if (run === RUNS || (await termOf(cluster)) === term) throw error
    }
  }
}

export async function termOf(cluster: TestCluster): Promise<number> {
  const views = await Promise.all(cluster.running.map((node) => node.status()))
  return Math.max(...views.map(({ term }) => term))
}
