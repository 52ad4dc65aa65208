/** Tests of the topic consumer against real nodes that fail. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openCluster } from '../../testing/processes/cluster.ts'
import { connect } from '../web.ts'

test('a consumer gets every message once and in order although its node, the leader, is killed', async (t) => {
  const cluster = await openCluster({ size: 3 })
  t.after(() => cluster.close())
  const leader = await cluster.leader()
  const addresses = [leader, ...cluster.others(leader)].map(
    ({ options }) => `${options.host}:${options.httpPort}`,
  )
  const db = await connect(addresses)
  t.after(() => db.close())
  await db.query(`CREATE TABLE t (id INT PRIMARY KEY); CREATE TOPIC x; ALTER TOPIC x ADD SOURCE t ON INSERT;
    INSERT INTO t SELECT * FROM generate_series(0, 59)`)
  const offsets: number[] = []
  for await (const { offset } of db.consume('x', { group: 'g', from: 'earliest', batchSize: 3 })) {
    if (offset === 20) void leader.kill()
    if (offsets.push(offset) === 60) break
  }
  assert.deepEqual(offsets, [...Array(60).keys()])
  const [progress] = await db.query('SELECT last_acked_offset::INT AS acked FROM system.topic_offsets')
  assert.equal(progress?.acked, 58)
})
