/** Tests of the topic consumer against one in-process node. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { connect } from '../web.ts'

async function setUp(t: TestContext, partitions: number) {
  const fixture = await fixtureFor(t, {}, new FakeExecutor({ clock: realClock }))
  await fixture.sql(`CREATE TABLE t (id INT PRIMARY KEY); CREATE TOPIC x PARTITIONS ${partitions};
    ALTER TOPIC x ADD SOURCE t ON INSERT`)
  const db = await connect(`http://127.0.0.1:${fixture.frontends.httpPort}`)
  t.after(() => db.close())
  return {
    db,
    insert: (...ids: number[]) => fixture.sql(`INSERT INTO t VALUES (${ids.join('), (')})`),
    row: async (sql: string) => String(Object.values((await db.query(sql))[0] ?? {})),
  }
}

test('acknowledges what the loop has processed, and gives the rest back when it fails', async (t) => {
  const { db, insert, row } = await setUp(t, 1)
  await insert(1, 2, 3, 4)
  await assert.rejects(async () => {
    for await (const { offset } of db.consume('x', { group: 'g', from: 'earliest' }))
      if (offset === 2) throw new Error('failed')
  }, /failed/)
  for await (const message of db.consume('x', { group: 'g' })) {
    assert.deepEqual([message.offset, message.op, message.payload.id], [2, 'insert', 3])
    await message.ack()
    break
  }
  assert.equal(await row('SELECT last_acked_offset, pending_messages FROM system.topic_offsets'), '2,1')
})

test('a group reads all partitions, and a signal ends its wait', async (t) => {
  const { db, insert, row } = await setUp(t, 4)
  const ids = Array.from({ length: 20 }, (_, id) => id)
  await insert(...ids)
  const stop = new AbortController()
  const seen: number[] = []
  const options = { group: 'g', from: 'earliest', batchSize: 3, signal: stop.signal } as const
  for await (const { payload } of db.consume<{ id: number }>('x', options))
    if (seen.push(payload.id) === ids.length) setTimeout(() => stop.abort(), 50)
  assert.deepEqual(
    seen.sort((a, b) => a - b),
    ids,
  )
  assert.equal(await row('SELECT sum(last_acked_offset + 1) FROM system.topic_offsets'), '20')
  await assert.rejects(db.consume('x').next(), /has 4 partitions/)
})
