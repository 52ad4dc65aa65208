/** Topic failover scenario: the leader is killed with SIGKILL under the workload of checkers/topic-history.ts. */
import { SeededRandom } from '../../lib/random.ts'
import { TABLE_QUERY, TOPIC_SCHEMA, type TopicAnswer, TopicHistory } from '../checkers/topic-history.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import { withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { pace, throttled } from '../processes/throttle.ts'
import { pause, until } from '../processes/wait.ts'
import { pick } from '../random-choice.ts'

/** The mean pause before a request. */
const PAUSE_MS = 20

interface TopicFailoverOptions {
  readonly kills: number
  /** The least number of changes before, between and after the kills. */
  readonly changes: number
  readonly seed: number
}

export function topicFailover({ kills, changes, seed }: TopicFailoverOptions): Promise<object> {
  return withCluster({}, async (cluster) => {
    for (const sql of TOPIC_SCHEMA) await runSql(cluster.node(0), sql)
    const random = new SeededRandom(seed)
    let isOver = false
    let failure: unknown = null
    const history = new TopicHistory(random, (sql, key, done) => {
      if (isOver) return
      pause(random.below(2 * PAUSE_MS))
        .then(pace)
        .then(() => attempt(pick(random, cluster.nodes), sql, key))
        .then(done)
        .catch((error) => {
          failure ??= error
        })
    })
    const reach = async (what: string, condition: () => boolean): Promise<void> => {
      await until(what, () => failure !== null || condition())
      if (failure !== null) throw failure
    }
    const progress = (): Promise<void> => {
      const goal = history.changes + changes
      return reach(`${goal} changes`, () => history.changes >= goal)
    }
    try {
      for (let kill = 0; kill < kills; kill++) {
        await progress()
        const leader = await cluster.leader()
        await leader.kill()
        await cluster.leader()
        await throttled(() => leader.restart())
      }
      await progress()
      history.stop()
      await reach('the end of the topic', () => history.isDone)
    } finally {
      isOver = true
    }
    history.verify(await rowsOf(cluster.node(0), TABLE_QUERY))
    return { seed, kills, changes: history.changes, retries: history.retries }
  })
}

async function attempt(node: NodeProcess, sql: string, key: string | null): Promise<TopicAnswer> {
  const reply = await askSql(node, sql, key === null ? {} : { idempotencyKey: key }).catch(() => null)
  if (reply === null || reply.status >= 500) return null
  if (reply.error !== null) return reply.error.sqlstate ?? reply.error.message
  return reply.results.findLast(({ rows }) => rows !== undefined)?.rows ?? []
}
