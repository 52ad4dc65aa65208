/** Tests of Q12: tables in which each user has their own rows. Isolation is tested in testing/isolation. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MODEL_TABLE } from '../testing/engine/table-model.ts'
import { TestAccount } from '../testing/queries/accounts.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

async function nodeWithTable(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(MODEL_TABLE.replace('TABLE', 'USER TABLE'))
  await node.rows('CREATE UNIQUE INDEX t_u ON t (u)')
  await node.rows('CREATE INDEX t_a_b ON t (a, b)')
  return node
}

test('Q12: a search beside many changes of others ends', async () => {
  const node = await nodeWithTable()
  const { principal } = new TestAccount('alice', 'user')
  await node.rowsAs(principal, "INSERT INTO t VALUES (1, 1, 'x', NULL), (2, 2, 'y', NULL)")
  const others = Array.from({ length: 1_500 }, (_none, id) => `(${id}, 1, 'z', NULL)`).join()
  const { execute } = node.executor
  // Each of alice's writes races with 1 500 inserts and as many deletes by root.
  let isBusy = false
  node.executor.execute = (command, options, done) => {
    if (options.principal === principal && command.spec.kind === 'write' && !isBusy) {
      isBusy = true
      const write = (text: string): Promise<unknown> => node.rows(text)
      write(`INSERT INTO t VALUES ${others}`)
        .then(() => write('DELETE FROM t'))
        .then(() => {
          isBusy = false
          execute.call(node.executor, command, options, done)
        }, assert.fail)
    } else execute.call(node.executor, command, options, done)
  }
  for (const text of [
    "UPDATE t SET a = a + 1 WHERE b <> 'z'",
    "INSERT INTO t (id, a, b) SELECT MAX(id) + 1, MAX(a) + 2, 'sum' FROM t",
  ]) {
    assert.equal((await node.answer(text, [], { principal })).error, null, text)
  }
  assert.deepEqual(await node.rowsAs(principal, 'SELECT id, a FROM t'), [
    [1, 2],
    [2, 3],
    [3, 5],
  ])
})
