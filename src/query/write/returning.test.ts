/** Tests of where and how RETURNING is evaluated. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeHeader } from '../../sql/write-format/codec.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

test('RETURNING that the gateway computes at cluster version 9 lets other work run', async () => {
  const node = new SqlNode({ engineLevel: 9 })
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  const values = Array.from({ length: 2000 }, (_none, id) => `(${id})`).join()
  await node.rows(`INSERT INTO t VALUES ${values}`)
  let turns = 0
  let isDone = false
  const count = (): void => {
    turns++
    if (!isDone) setImmediate(count)
  }
  setImmediate(count)
  const { results } = await node.answer("DELETE FROM t RETURNING LENGTH(MD5(REPEAT('x', 10000 + id)))")
  isDone = true
  const [result] = results
  assert.ok(result?.kind === 'changed' && result.returned?.count === 2000)
  assert.ok(turns > 10, `${turns} turns`)
})

test('what a node writes to the log does not depend on other nodes of the process', async () => {
  const logged: string[][] = []
  for (let i = 0; i < 2; i++) {
    const node = new SqlNode()
    await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
    node.executor.isRecording = true
    await node.rows('INSERT INTO t VALUES (1), (2) RETURNING id')
    await node.rows('BEGIN; DELETE FROM t WHERE id = 1; SELECT COUNT(*) FROM t; COMMIT')
    const writes = node.executor.seen.filter(({ command }) => command.spec.kind === 'write')
    logged.push(writes.flatMap(({ command }) => command.args.map((arg) => arg.toString('hex'))))
  }
  assert.ok((logged[0]?.length ?? 0) > 4)
  assert.deepEqual(logged[0], logged[1])
})

test('a point statement sends its RETURNING to the replicas only if that can fail', async () => {
  const node = new SqlNode()
  await node.rows("CREATE TABLE t (id INT PRIMARY KEY, n INT, s TEXT); INSERT INTO t VALUES (1, 1, 'a')")
  node.executor.isRecording = true
  for (const [list, isSent] of Object.entries({ 'id, n': false, s: true, '1 / n': true })) {
    const { error } = await node.answer(`UPDATE t SET n = n + 1 WHERE id = 1 RETURNING ${list}`)
    const head = decodeHeader(node.executor.seen.at(-1)?.command.args[0] as Buffer)
    assert.deepEqual([error, head.results !== undefined], [null, isSent], list)
  }
})

test('a bug after the commit is not reported as a write without an effect', async () => {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  const bugs: string[] = []
  Object.assign(node.executor.hosts.meta, { onBug: ({ message }: Error) => bugs.push(message) })
  const rows = (): never => assert.fail('injected bug')
  const { error, effect } = await node.answer('INSERT INTO t VALUES (1) RETURNING id', [], {}, { rows })
  assert.deepEqual(await node.rows('SELECT id FROM t'), [[1]])
  assert.deepEqual(
    [error?.kind === 'cluster' && error.code, effect, bugs],
    ['INTERNAL', 'unknown', ['injected bug']],
  )
})
