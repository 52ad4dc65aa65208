/** Tests of the isolation of a request that runs on a write set. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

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
