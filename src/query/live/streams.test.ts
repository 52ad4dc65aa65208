/** Tests of Q15: live queries on STREAM tables report inserts and deletes, but not expiry. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { LiveNode, until } from '../../testing/live/live-node.ts'
import { LiveQueryMirror } from '../../testing/live/mirror.ts'

const ALL = 'SELECT id, room FROM default.events'

async function withEvents(ttlSeconds = 60): Promise<LiveNode> {
  const node = new LiveNode()
  await node.rows(
    `CREATE STREAM TABLE events (id INT PRIMARY KEY, room TEXT) WITH (TTL_SECONDS = ${ttlSeconds})`,
  )
  await node.rows("INSERT INTO events VALUES (1, 'a'), (2, 'b')")
  return node
}

test('Q15: it begins with the rows that are there, and what expires is not told', async () => {
  const node = await withEvents()
  node.executor.pass(40_000)
  await node.rows("INSERT INTO events VALUES (3, 'a')")
  const early = await node.subscribed(ALL)
  assert.deepEqual([...early.rows.keys()], ['1', '2', '3'])
  node.executor.pass(30_000)
  for (const options of [{}, { lastRows: 5 }, { from: 0 }]) {
    const late = await node.subscribed(ALL, options)
    if (late.error === null) assert.deepEqual([...late.rows.keys()], ['3'])
    else assert.equal(late.error.code, 'RESUME_TOO_OLD', 'the table was made since')
  }
  await node.rows("INSERT INTO events VALUES (1, 'again'); DELETE FROM events WHERE id = 3")
  await until(() => early.changes.length === 2)
  assert.deepEqual(early.calls.slice(-2), ['insert', 'delete'])
})

test('whoever was away is told of deletions, and is not sent back to the beginning', async () => {
  const node = await withEvents()
  const mirror = new LiveQueryMirror()
  const first = node.subscribe(ALL, mirror)
  await until(() => mirror.isComplete)
  first.close()
  await node.rows("DELETE FROM events WHERE id = 1; INSERT INTO events VALUES (3, 'c')")
  mirror.resume()
  const second = node.subscribe(ALL, mirror, { from: mirror.checkpoint })
  await until(() => mirror.isComplete)
  assert.deepEqual([...mirror.rows.keys()], ['2', '3'])
  second.close()
  node.executor.pass(30 * 24 * 3_600_000)
  await node.rows("INSERT INTO events VALUES (4, 'd')")
  mirror.resume()
  node.subscribe(ALL, mirror, { from: mirror.checkpoint })
  await until(() => mirror.isComplete)
  assert.deepEqual(mirror.calls.slice(-3), ['opened 0', 'insert', 'settled'])
})

test('a deletion while the first rows are on their way ends nobody', async () => {
  const node = await withEvents()
  const rows = Array.from({ length: 2_000 }, (_none, i) => `(${10 + i}, 'x')`)
  await node.rows(`INSERT INTO events VALUES ${rows.join()}`)
  const mirror = new LiveQueryMirror()
  const { execute } = node.executor
  let reads = 0
  node.executor.execute = (command, options, done) => {
    if (command.spec === internalCommands.changedSince && ++reads % 2 === 0 && reads < 8) {
      const deleted = node.rows(
        `DELETE FROM events WHERE id IN (${reads}, ${10 + 100 * reads}, ${2_009 - reads})`,
      )
      deleted.then(() => execute.call(node.executor, command, options, done), assert.fail)
    } else execute.call(node.executor, command, options, done)
  }
  node.subscribe(ALL, mirror)
  await until(() => mirror.isComplete || mirror.error !== null)
  assert.equal(mirror.error, null)
  assert(reads >= 8, `${reads} reads`)
  const left = await node.rows('SELECT id FROM events')
  assert.deepEqual(
    [...mirror.rows.keys()].map(Number).sort((a, b) => a - b),
    left.flat(),
  )
})

test('rows without a primary key are known by their `_seq`', async () => {
  const node = new LiveNode()
  await node.rows('CREATE STREAM TABLE clicks (x INT) WITH (TTL_SECONDS = 60)')
  await node.rows('INSERT INTO clicks VALUES (5), (5), (6)')
  const mirror = await node.subscribed('SELECT x FROM default.clicks')
  const seqs = (await node.rows('SELECT _seq FROM clicks')).flat()
  assert.deepEqual([...mirror.rows.keys()].map(Number), seqs)
  await node.rows(`DELETE FROM clicks WHERE _seq = ${seqs[1]}`)
  await until(() => mirror.changes.length === 1)
  assert.deepEqual([mirror.changes[0]?.key, mirror.rows.size], [[seqs[1]], 2])
})
