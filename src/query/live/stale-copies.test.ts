/** Tests of Q13 across ALTER TABLE, for clients that are connected and for those that resume. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LiveNode, until } from '../../testing/live/live-node.ts'
import { textOf } from '../../testing/live/mirror.ts'

const QUERIES = {
  star: 'SELECT * FROM default.t',
  shown: 'SELECT a FROM default.t',
  filtered: 'SELECT id FROM default.t WHERE a = 1',
  other: 'SELECT c FROM default.t',
}

/** Statements, and the queries whose copies they make stale. */
const CHANGES: Readonly<Record<string, readonly string[]>> = {
  'ALTER TABLE t ADD COLUMN z INT DEFAULT 7': ['star'],
  'ALTER TABLE t DROP COLUMN b': ['star'],
  'ALTER TABLE t RENAME COLUMN b TO d': ['star'],
  'ALTER TABLE t ALTER COLUMN a TYPE BIGINT': ['star', 'shown', 'filtered'],
  'ALTER TABLE t DROP COLUMN a, ADD COLUMN a INT': ['star', 'shown', 'filtered'],
  'ALTER TABLE t ALTER COLUMN a SET DEFAULT 5': [],
}

for (const [statement, stale] of Object.entries(CHANGES)) {
  test(`Q13: ${statement}`, async () => {
    const node = new LiveNode()
    await node.rows(
      'CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, c INT); INSERT INTO t VALUES (1, 1, 2, 3)',
    )
    const copies = []
    for (const [name, sql] of Object.entries(QUERIES)) {
      const connected = await node.subscribed(sql)
      copies.push({ name, sql, connected, from: connected.checkpoint })
    }
    await node.rows(statement)
    for (const { name, sql, connected, from } of copies) {
      const expected = stale.includes(name) ? 'RESUME_TOO_OLD' : undefined
      await until(
        () => connected.error !== null || connected.calls.filter((one) => one === 'settled').length > 1,
      )
      assert.equal(connected.error?.code, expected, `${name}, connected`)
      assert.equal((await node.subscribed(sql, { from })).error?.code, expected, `${name}, resumed`)
      const fresh = await node.subscribed(sql)
      if (name === 'star') assert.deepEqual(fresh.texts, (await node.rows(sql)).map(textOf))
      assert.equal((await node.subscribed(sql, { from: fresh.checkpoint })).error, null, `${name}, new copy`)
    }
  })
}
