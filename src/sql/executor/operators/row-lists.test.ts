/** Tests that hashed lists of rows select what the plain OR selects, and do not try each branch. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { intercept } from '../../../testing/patch.ts'
import { CountingSession } from '../../../testing/queries/counting-session.ts'
import { StoredRow } from '../../rows/row-codec.ts'

test('a long list of rows is hashed for each execution, whatever its types and NULLs', async (t) => {
  const session = new CountingSession()
  const tail = 'x'.repeat(50)
  await session.run(
    'CREATE TABLE t (id int PRIMARY KEY, a bigint, s text, n numeric, u uuid)',
    `INSERT INTO t SELECT g, nullif(g % 50, 0), g || '${tail}', g, lpad(g::text, 32, 'a')::uuid
      FROM generate_series(1, 100) g`,
  )
  const lists: Record<string, (n: number) => string> = {
    'a, s': (n) => `${n}, '${n}${tail}'`,
    'n, a': (n) => `${n}.00, ${n}`,
    'u, a': (n) => `'${`${n}`.padStart(32, 'A')}', ${n % 7 === 0 ? 'NULL' : n}`,
  }
  let reads = 0
  t.after(
    intercept(StoredRow.prototype, 'at', ({ original }, column) => {
      reads++
      return original(column)
    }),
  )
  for (const [columns, rowOf] of Object.entries(lists)) {
    for (const first of [1, 22]) {
      const where = `(${columns}) IN (${Array.from({ length: 30 }, (_none, at) => `(${rowOf(first + at)})`)})`
      const expected = await session.run(`SELECT id FROM t WHERE (${where}) IS TRUE`)
      assert.ok(expected.length > 20)
      for (const text of [
        `SELECT id FROM t WHERE ${where}`,
        `UPDATE t SET a = a WHERE ${where} RETURNING id`,
      ]) {
        reads = 0
        assert.deepEqual(await session.run(text), expected)
        assert.ok(reads < 1_000, `${reads} values read for ${columns}`)
      }
    }
  }
})
