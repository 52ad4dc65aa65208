/** Tests that a date or time matches the integer in its result cell, which KalamDB's clients send back. */

import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const node = new SqlNode()
const AT = 1_772_964_000_000_000

before(async () => {
  await node.rows(
    `CREATE TABLE events (at TIMESTAMP PRIMARY KEY, zoned DATETIME, day DATE, hour TIME, note TEXT)`,
  )
  await node.rows(`INSERT INTO events VALUES (${AT}, ${AT}, 20520, 36000000000, 'a')`)
  await node.rows(`INSERT INTO events VALUES (${AT + 1}, ${AT + 1}, 20521, 36000000001, 'b')`)
})

const found: readonly (readonly [
  condition: string,
  parameters: readonly (number | string)[],
  notes: string,
])[] = [
  ['at = $1', [AT], 'a'],
  ['$1 < at', [AT], 'b'],
  ['at IN ($1, $2)', [AT, 5], 'a'],
  ['at BETWEEN $1 AND $2', [AT, AT + 1], 'ab'],
  ['at > $1 - 1000', [AT], 'ab'],
  ['zoned >= $1', [AT + 1], 'b'],
  ['day = $1', [20_521], 'b'],
  ['hour <= $1', [36_000_000_000], 'a'],
  [`at = ${AT} AND at <> -5`, [], 'a'],
  ['at = $1', [String(AT)], 'a'],
  ["day = '2026-03-08'", [], 'a'],
  ['MAX(at) > $1', [AT], 'b'],
]

for (const [condition, parameters, notes] of found) {
  test(`${condition} with ${JSON.stringify(parameters)}`, async () => {
    const where = condition.startsWith('MAX') ? `GROUP BY note HAVING ${condition}` : `WHERE ${condition}`
    const rows = await node.rows(`SELECT note FROM events ${where} ORDER BY note`, ...parameters)
    assert.equal(rows.join(''), notes)
  })
}

test('keys and indexes are used', async () => {
  const byKey = await node.rows('EXPLAIN SELECT note FROM events WHERE at = $1', AT)
  assert.match(byKey.join('\n'), /Read .* where at = TIMESTAMP '2026-03-08 10:00:00'/)
  const page = await node.rows('EXPLAIN SELECT note FROM events WHERE at > $1 ORDER BY at LIMIT 5', AT)
  assert.match(page.join('\n'), /Read .* where at > TIMESTAMP '2026-03-08 10:00:00'/)
  assert.doesNotMatch(page.join('\n'), /Sort/)
  // With only a few rows, a scan would be as good as the index.
  await node.rows('CREATE TABLE days (id INT PRIMARY KEY, day DATE)')
  await node.rows('CREATE INDEX by_day ON days (day)')
  const days = Array.from({ length: 500 }, (_none, id) => `(${id}, ${20_000 + id})`)
  await node.rows(`INSERT INTO days VALUES ${days.join()}`)
  const byDay = await node.rows('EXPLAIN SELECT id FROM days WHERE day = $1', 20_020)
  assert.match(byDay.join('\n'), /by_day.* where day = DATE '2024-10-24'/)
})

test('what is deleted is found by the number, too', async () => {
  const left = async (at: number): Promise<unknown> => {
    await node.rows('DELETE FROM events WHERE at = $1', String(at))
    return node.rows('SELECT note FROM events ORDER BY note')
  }
  assert.deepEqual(await left(5_000_000_000_000_000), [['a'], ['b']])
  assert.deepEqual(await left(AT), [['b']])
})

test('a column of numbers, or a number with a fraction, is no moment', async () => {
  for (const condition of ['at = LENGTH(note)', 'at = 1.5']) {
    await assert.rejects(node.rows(`SELECT 1 FROM events WHERE ${condition}`), { code: 'NO_OPERATOR' })
  }
})
