/** Tests of Q13 across ALTER TABLE and TRUNCATE, for clients that are connected and for those that resume. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { LiveNode, until } from '../../testing/live/live-node.ts'
import { textOf } from '../../testing/live/mirror.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { wait } from '../runtime/driver.ts'
import { SqlReads } from '../scans/reads.ts'
import { LiveHub } from './live-hub.ts'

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

test('Q13: a TRUNCATE during the scan of the initial rows ends the query', async (t) => {
  const node = new LiveNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t SELECT * FROM generate_series(1, 300)')
  const { pinned } = SqlReads.prototype
  function* thenTruncate(this: SqlReads, ...read: Parameters<typeof pinned>): Pauses {
    yield* pinned.apply(this, read)
    yield* wait((done) => node.rows('TRUNCATE t').then(() => done()))
  }
  t.mock.method(SqlReads.prototype, 'pinned', thenTruncate, { times: 1 })
  const mirror = await node.subscribed('SELECT id FROM default.t', { lastRows: 2 })
  assert.equal(mirror.error?.code, 'RESUME_TOO_OLD')
})

test('L13: a query without rows follows its table to a new id, also if its account changes just then', async (t) => {
  const [node, account] = [new LiveNode(), new TestAccount('ann', 'dba')]
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  const mirror = await node.subscribed('SELECT id FROM default.t', {}, account.principal)
  const { effects } = LiveHub.prototype
  t.mock.method(
    LiveHub.prototype,
    'effects',
    function (this: LiveHub, applied: Parameters<typeof effects>[0]) {
      if (applied.schemaChanged) account.change({})
      effects.call(this, applied)
    },
  )
  await node.answer('BEGIN; TRUNCATE t; INSERT INTO t VALUES (1), (2); COMMIT')
  await until(() => mirror.calls.filter((call) => call === 'settled').length > 1)
  assert.deepEqual([...mirror.rows.keys()], ['1', '2'])
})
