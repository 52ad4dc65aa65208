/** Tests of SQL requests that are sent through an idempotency slot (R13). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { slotFingerprint } from '../protocol/kv.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

/** Returns 'new', 'replay' or the error code. */
async function send(node: SqlNode, sequence: number, text: string): Promise<string> {
  const idempotency = { key: Buffer.from('slot'), fingerprint: slotFingerprint(sequence) }
  const { error, isReplay } = await node.answer(text, [], {}, { idempotency })
  if (error !== null) return error.kind === 'cluster' ? error.code : error.failure.message
  return isReplay ? 'replay' : 'new'
}

test('the steps, schema changes and marked statements of successive requests each run once', async () => {
  const node = new SqlNode()
  const add = 'UPDATE t SET n = n + 1 WHERE id = 1'
  const requests = [
    'CREATE TABLE t (id BIGINT PRIMARY KEY, n BIGINT); INSERT INTO t VALUES (1, 0)',
    "CREATE USER ann WITH PASSWORD 'correct horse 1' ROLE 'user'",
    "CREATE USER bob WITH PASSWORD 'correct horse 2' ROLE 'user'",
    'CREATE TABLE u (id BIGINT PRIMARY KEY)',
    `${add}; ${add}`,
    `BEGIN; ${add}; ${add}; COMMIT; ${add}`,
    add,
  ]
  for (const [sequence, text] of requests.entries()) {
    assert.deepEqual(
      [await send(node, sequence, text), await send(node, sequence, text)],
      ['new', 'replay'],
      text,
    )
  }
  assert.equal(await send(node, 4, `${add}; ${add}`), 'IDEMPOTENCY_REUSED')
  assert.equal(Number((await node.rows('SELECT n FROM t'))[0]?.[0]), 6)
  await node.principalOf('bob')
  assert.equal(node.table('u').name, 'u')
})

test('the reply of a write by key is small enough to replace the one before in place', async () => {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (id BIGINT PRIMARY KEY, n BIGINT)')
  const positions = (): string[] =>
    node.executor.store.range('\0\0\0\0\x03', '\0\0\0\0\x04', 100).map(({ key }) => key)
  await send(node, 0, 'INSERT INTO t VALUES (1, 0)')
  const before = positions()
  assert.equal(before.length, 1)
  assert.equal(await send(node, 1, 'UPDATE t SET n = 2 WHERE id = 1'), 'new')
  assert.equal(await send(node, 2, 'DELETE FROM t WHERE id = 1'), 'new')
  assert.deepEqual(positions(), before)
})
