/** Tests that keys and indexes serve comparisons of dates and times in every time zone. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../testing/postgres/local-session.ts'

test('P4: an index on a date or time column serves literals and the current time in every zone', async () => {
  const session = new LocalSession()
  await session.query('CREATE TABLE t (id int PRIMARY KEY, a timestamptz, b timestamp, c date)')
  for (const column of 'abc') await session.query(`CREATE INDEX by_${column} ON t (${column})`)
  await session.query('INSERT INTO t (id) SELECT generate_series(1, 500)')
  for (const zone of ['UTC', '+02:00', 'Europe/Berlin']) {
    await session.query(`SET TIME ZONE '${zone}'`)
    for (const column of 'abc') {
      for (const range of [
        "'2026-01-01' AND '2026-01-02'",
        "now() - interval '1 day' AND now()",
        'current_date AND current_date + 1',
      ]) {
        const plan = await session.query(`EXPLAIN SELECT * FROM t WHERE ${column} BETWEEN ${range}`)
        assert.match(JSON.stringify(plan), new RegExp(`by_${column}`), `${zone}: ${column} BETWEEN ${range}`)
      }
    }
  }
})
