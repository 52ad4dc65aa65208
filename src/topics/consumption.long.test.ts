/** Consumer groups in a simulated cluster: several nodes, the passage of time, and failures. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ConsumeRequest, MessageBatch, TopicResult } from '../api/topics.ts'
import { must } from '../lib/assert.ts'
import type { Machine } from '../testing/node-sim/machine.ts'
import { optionsOf, SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { SimSqlConnection } from '../testing/postgres/sim-connection.ts'

const REQUEST: ConsumeRequest = {
  group: 'g',
  partition: 0,
  start: 'earliest',
  limit: 2,
  claimSeconds: null,
  consumer: 0,
}

function setUp(seed = 1) {
  const cluster = new SmallCluster({ seed })
  const [a, b] = cluster.machines.filter((each) => each !== cluster.leader) as [Machine, Machine]
  const sql = new SimSqlConnection(cluster, a)
  sql.run('CREATE TABLE t (id int PRIMARY KEY)')
  sql.run('CREATE TOPIC x')
  sql.run('ALTER TOPIC x ADD SOURCE t ON INSERT')
  let answers = 0
  /** Starts a poll. The result waits for its offsets. */
  const poll = (machine: Machine, request: Partial<ConsumeRequest> = {}, waitMs = 0): (() => number[]) => {
    const node = must(machine.node, 'node')
    const call = { topic: 'x', options: () => optionsOf(machine, node) }
    const results: TopicResult<MessageBatch>[] = []
    machine.sim.process.defer(() =>
      node.topics.consume(call, { ...REQUEST, ...request }, waitMs, (result) => {
        answers++
        results.push(result)
      }),
    )
    return () => {
      cluster.until('the poll ends', () => results.length > 0)
      const [result] = results as [TopicResult<MessageBatch>]
      assert.equal(result.error, null)
      return result.value.messages.map(({ offset }) => offset)
    }
  }
  const insert = (from: number, to: number) => sql.run(`INSERT INTO t SELECT generate_series(${from}, ${to})`)
  const logIndex = (): number => must(cluster.leader.node, 'node').status().lastIndex
  return { cluster, a, b, sql, poll, insert, logIndex, answers: () => answers }
}

test('consumers on two nodes get each message once, whenever the leader dies', () => {
  for (const delayMs of [0, 1, 2, 3, 5, 8]) {
    const { cluster, a, b, poll, insert } = setUp(delayMs)
    insert(0, 7)
    const { leader } = cluster
    cluster.world.schedule(delayMs, 'crash', () => leader.crash())
    const batches = [a, b, a, b, a].map((machine) => poll(machine)).map((wait) => wait())
    assert.deepEqual(batches.flat().sort(), [0, 1, 2, 3, 4, 5, 6, 7])
  }
})

test('a consumer with an id gets its batch again when its node dies, and others do not', () => {
  const { a, b, poll, insert } = setUp()
  insert(0, 3)
  assert.deepEqual(poll(a, { consumer: 7 })(), [0, 1])
  a.crash()
  assert.deepEqual(poll(b, { consumer: 8 })(), [2, 3])
  assert.deepEqual(poll(b, { consumer: 7 })(), [0, 1])
})

test('an ACK leaves the batch of a consumer with an id alone, which a waiting consumer gets once it expires', () => {
  const { cluster, a, b, sql, poll, insert } = setUp()
  insert(0, 3)
  assert.deepEqual(
    [poll(a, { claimSeconds: 3, consumer: 7 })(), poll(b)()],
    [
      [0, 1],
      [2, 3],
    ],
  )
  assert.match(sql.run("ACK x GROUP 'g' UPTO OFFSET 3"), /-1$/)
  const sinceMs = cluster.world.nowMs
  assert.deepEqual(poll(b, {}, 15_000)(), [0, 1])
  assert.equal(Math.round((cluster.world.nowMs - sinceMs) / 1_000), 3)
  assert.match(sql.run("ACK x GROUP 'g' UPTO OFFSET 1"), /3$/)
})

test('empty polls write nothing, and a message wakes one waiting member of a group with one write', () => {
  const { cluster, a, b, poll, insert, logIndex } = setUp()
  assert.deepEqual(poll(a, { start: 'latest' })(), [])
  const before = logIndex()
  for (let count = 0; count < 20; count++) assert.deepEqual(poll(b)(), [])
  const waits = Array.from({ length: 20 }, () => poll(b, {}, 10_000))
  const alone = poll(b, { group: null, start: 'latest' }, 10_000)
  cluster.pass(100)
  assert.ok(logIndex() - before <= 1, 'at most a clock entry')
  const sinceMs = cluster.world.nowMs
  insert(0, 0)
  assert.deepEqual([waits[0]?.(), alone()], [[0], [0]])
  insert(1, 4)
  assert.deepEqual(
    [waits[1]?.(), waits[2]?.()],
    [
      [1, 2],
      [3, 4],
    ],
  )
  assert.ok(cluster.world.nowMs - sinceMs < 1_000)
  assert.ok(logIndex() - before <= 8)
  assert.deepEqual(
    waits.slice(3).flatMap((wait) => wait()),
    [],
  )
})

test('a consumer with an id moves on when the batch that it holds has been removed', () => {
  const { a, sql, poll, insert } = setUp()
  insert(0, 1)
  assert.deepEqual(poll(a, { consumer: 7 })(), [0, 1])
  sql.run('CLEAR TOPIC x')
  insert(2, 2)
  assert.deepEqual(poll(a, { consumer: 7 })(), [2])
  assert.equal(sql.run('SELECT skipped_messages FROM system.topic_offsets'), '2')
})

test('a group joins all partitions with one write', () => {
  const { a, sql, poll, logIndex } = setUp()
  sql.run('DROP TOPIC x; CREATE TOPIC x PARTITIONS 256')
  const before = logIndex()
  assert.deepEqual(poll(a, { partition: 'any', start: 'latest' })(), [])
  assert.ok(logIndex() - before <= 2, 'and at most a clock entry')
  assert.equal(sql.run('SELECT count(*) FROM system.topic_offsets'), '256')
})

test('a message reaches all waiting consumers, but only one in each event', () => {
  const { cluster, b, sql, answers, poll } = setUp()
  const waits = Array.from({ length: 80 }, () => poll(b, { group: null }, 10_000))
  cluster.pass(100)
  const sinceMs = cluster.world.nowMs
  sql.send('INSERT INTO t VALUES (0)')
  let [seen, most] = [0, 0]
  cluster.until('all have their answer', () => {
    most = Math.max(most, answers() - seen)
    seen = answers()
    return seen === waits.length
  })
  assert.equal(most, 1)
  assert.ok(cluster.world.nowMs - sinceMs < 1_000)
  for (const wait of waits) assert.deepEqual(wait(), [0])
})

test('idle topics do not slow down the retention of a busy one', () => {
  const { cluster, sql, insert } = setUp()
  sql.run(Array.from({ length: 200 }, (_, at) => `CREATE TOPIC idle${at}`).join(';'))
  insert(1, 4_000)
  sql.run('ALTER TOPIC x SET RETENTION WITH (retention_seconds = 1)')
  cluster.pass(7_000)
  assert.equal(sql.run('CONSUME FROM x FROM EARLIEST LIMIT 1'), 'CONSUME')
})
