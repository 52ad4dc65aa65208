/** Tests that the fixture sees each way of reading, since a limit on rows read proves nothing otherwise. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CountingSession } from './counting-session.ts'

test('scans, index lookups and point reads are counted', async () => {
  const session = new CountingSession()
  await session.run(
    'CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, b int)',
    'INSERT INTO t SELECT g, g, g FROM generate_series(1, 300) g',
    'ANALYZE',
  )
  const reads = async (where: string) => Object.values(await session.reads(`SELECT * FROM t WHERE ${where}`))
  assert.deepEqual(await reads('b = 7'), [300, 0, 300])
  assert.deepEqual(await reads('a = 7'), [1, 1, 2])
  assert.deepEqual(await reads('id = 7'), [1, 0, 1])
  assert.deepEqual(await reads('id BETWEEN 7 AND 9'), [3, 0, 3])
  await assert.rejects(session.assertReads('SELECT * FROM t WHERE b = 7', 299), /read 300 rows/)
})
