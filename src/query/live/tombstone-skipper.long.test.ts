/** Tests of opening a live query on a table with many tombstones. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { LiveNode, until } from '../../testing/live/live-node.ts'
import { LiveQueryMirror, textOf } from '../../testing/live/mirror.ts'

const ALL = 'SELECT * FROM default.t'

/** Ten rounds, each of which leaves 30 rows and then 1 000 tombstones in the change index. */
async function withTombstones(kind: string, rowBytes: number): Promise<LiveNode> {
  const node = new LiveNode()
  await node.rows(`CREATE ${kind} TABLE t (id INT PRIMARY KEY, text TEXT)`)
  for (let first = 100_000; first > 0; first -= 10_000) {
    const values = Array.from(
      { length: 1_030 },
      (_, i) => `(${first + i}, REPEAT('x', ${i < 30 ? rowBytes : 1}))`,
    )
    await node.rows(`INSERT INTO t VALUES ${values.join()}`)
    await node.rows(`DELETE FROM t WHERE id >= ${first + 30} AND id < ${first + 1_030}`)
  }
  return node
}

/** Each one covers up to 256 changes. */
function countIndexReads(t: TestContext, { executor }: LiveNode): () => number {
  const { mock } = t.mock.method(executor, 'execute')
  return () => mock.calls.filter((call) => call.arguments[0].spec === internalCommands.changedSince).length
}

for (const kind of ['SHARED', 'USER']) {
  test(`the tombstones of a ${kind} table are not read one by one`, async (t) => {
    const node = await withTombstones(kind, 1)
    const rows = (await node.rows('SELECT * FROM t ORDER BY _seq')).map(textOf)
    const reads = countIndexReads(t, node)
    assert.deepEqual([...(await node.subscribed(ALL)).rows.values()].map(textOf), rows)
    assert.ok(reads() <= 4, `${reads()} reads`)
    const newest = await node.subscribed(ALL, { lastRows: 100 })
    assert.deepEqual([...newest.rows.values()].map(textOf), rows.slice(-100))
  })
}

test('rows that exceed one scan arrive in order, and writes in between are not lost', async (t) => {
  const node = await withTombstones('SHARED', 30_000)
  const reads = countIndexReads(t, node)
  const mirror = new LiveQueryMirror()
  const batch = mirror.batch.bind(mirror)
  mirror.batch = (rows, position) => {
    batch(rows, position)
    if (position.number === 0) mirror.hasRoom = false
  }
  const subscription = node.subscribe(ALL, mirror)
  await until(() => !mirror.hasRoom)
  assert.ok(mirror.rows.size < 200, 'a client without room is not sent everything')
  await node.rows("UPDATE t SET text = 'new' WHERE id % 10000 = 1; DELETE FROM t WHERE id % 10000 = 2")
  mirror.hasRoom = true
  subscription.onDrain()
  await until(() => mirror.isComplete)
  assert.deepEqual(mirror.texts, (await node.rows(ALL)).map(textOf).sort())
  assert.ok(reads() < 20, `${reads()} reads`)
})
