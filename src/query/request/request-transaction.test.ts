/** Tests of the isolation of a request that runs on a write set. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { intercept } from '../../testing/patch.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { Transaction } from '../transaction/state/transaction.ts'

test('P11: concurrent writes as another user are serializable', async () => {
  const node = new SqlNode({ clock: realClock })
  const asAnn = (text: string) => node.rows(`EXECUTE AS USER 'ann' (${text})`)
  await node.rows('CREATE USER TABLE shifts (id INT PRIMARY KEY)')
  await asAnn('INSERT INTO shifts VALUES (1), (2)')
  // Both statements read before either commits.
  const execute = node.executor.execute.bind(node.executor)
  node.executor.execute = (...args) => void setImmediate(() => execute(...args))
  await Promise.all(
    [1, 2].map((id) => asAnn(`DELETE FROM shifts WHERE id = ${id} AND (SELECT count(*) FROM shifts) > 1`)),
  )
  assert.equal((await asAnn('SELECT id FROM shifts')).length, 1)
})

for (const kind of ['SHARED', 'USER'])
  test(`P11: among other writers, a large write of a ${kind} table runs only twice`, async (t) => {
    const node = new SqlNode({ clock: realClock })
    const rows = Array.from({ length: 60 }, (_, id) => `(${id}, 0)`)
    await node.rows(`CREATE ${kind} TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES ${rows.join()}`)
    t.after(lowerLimits({ sqlChangedRows: 20, sqlCommitRows: 40 }))
    const others: Promise<unknown>[] = []
    t.after(
      // Each attempt meets a writer of a row that it only reads.
      intercept(Transaction.prototype, 'useSnapshot', ({ original }, ...args) => {
        original(...args)
        if (others.length < 10) others.push(node.rows('UPDATE t SET n = n - 1 WHERE id = 0'))
      }),
    )
    await node.rows('UPDATE t SET n = n + 1 WHERE id + 0 > 0')
    await Promise.all(others)
    assert.equal(others.length, 2)
    assert.equal(`${await node.rows('SELECT sum(n) FROM t')}`, '57')
  })
