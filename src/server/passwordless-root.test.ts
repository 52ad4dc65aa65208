/** Tests of the startup warning for a cluster that has users but no root password. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SqlNode } from '../testing/queries/sql-node.ts'
import { warnOfPasswordlessRoot } from './passwordless-root.ts'
import { RealClock } from './seams/real-clock.ts'

test('a cluster with users whose root has no password is warned of', async () => {
  const node = new SqlNode()
  const said: string[] = []
  const look = (): void =>
    warnOfPasswordlessRoot(node.executor, new RealClock(), (message) => said.push(message))
  look()
  await node.rows("CREATE USER ann PASSWORD 'x'")
  assert.deepEqual(said, [])
  look()
  await node.rows('DROP USER ann')
  look()
  await node.rows('SELECT 1')
  assert.equal(said.length, 1)
  assert.match(said.join(), /root has no password/)
})
