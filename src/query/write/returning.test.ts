/** Tests of where and how RETURNING is evaluated. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeHeader } from '../../sql/write-format/codec.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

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
