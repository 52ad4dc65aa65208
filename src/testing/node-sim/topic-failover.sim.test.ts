/** Test of a topic whose leader is killed or loses power, under the workload of checkers/topic-history.ts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  TABLE_QUERY,
  TOPIC_SCHEMA,
  type TopicAnswer,
  TopicHistory,
  type TopicSender,
} from '../checkers/topic-history.ts'
import { sized } from '../extended.ts'
import { pick } from '../random-choice.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'
import { runSql, startSql } from './sql-client.ts'

/** Shorter than a failover, so that some requests are repeated while their first attempt is still running. */
const TIMEOUT_MS = 150

function senderTo({ world, machines }: SmallCluster): TopicSender {
  const random = world.random.fork('gateways')
  return (sql, key, done) => {
    const machine = pick(random, machines)
    let isOver = false
    const finish = (answer: TopicAnswer): void => {
      if (!isOver) world.schedule(random.below(10), 'answer', () => done(answer))
      isOver = true
    }
    world.schedule(TIMEOUT_MS, 'timeout', () => finish(null))
    const { node } = machine
    if (node === null || !machine.sim.running) return
    machine.sim.process.schedule(0, 'SQL', () => {
      const idempotency = key === null ? null : { key: Buffer.from(key), fingerprint: Buffer.from(key) }
      const answer: Parameters<typeof startSql>[4] = ({ error }, rows) =>
        finish(error === null ? rows : error.kind === 'sql' ? error.failure.form.state : null)
      startSql(node, 'app', sql, optionsOf(machine, node), answer, 'classic', idempotency)
    })
  }
}

for (const seed of sized([1], [1, 2])) {
  test(`seed ${seed}: through ten leader kills, a topic has every change of its table once, in order`, () => {
    const cluster = new SmallCluster({ seed })
    for (const sql of TOPIC_SCHEMA) runSql(cluster, cluster.leader, sql)
    const history = new TopicHistory(cluster.world.random.fork('topic'), senderTo(cluster))
    const progress = (): void => {
      const goal = history.changes + 40
      cluster.until(`${goal} changes`, () => history.changes >= goal)
    }
    for (let kill = 0; kill < 10; kill++) {
      progress()
      if (kill % 2 === 0) cluster.leader.kill()
      else cluster.leader.crash()
      progress()
      cluster.startAll()
    }
    history.stop()
    cluster.until('the end of the topic', () => history.isDone)
    history.verify(runSql(cluster, cluster.follower, TABLE_QUERY) as unknown[][])
    assert.ok(history.retries >= 10, `only ${history.retries} requests were repeated`)
  })
}
