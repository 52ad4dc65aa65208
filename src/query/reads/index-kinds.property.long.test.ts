/** Partial, expression and descending indexes: queries and writes must give what a table without indexes gives. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { sized } from '../../testing/extended.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'

const COLUMNS = '(id int PRIMARY KEY, a int, b int, s text, ok boolean)'
const TEXTS = ["''", "'a'", "'A'", "'ab'", "'aB'", "'abc'", "'b'", "'é'"]
const KEYS = ['a', 'b', 's', 'lower(s)', '(a + 1)', '(a + 2)']
const DIRECTIONS = ['', ' DESC', ' NULLS FIRST', ' DESC NULLS LAST']
const PREDICATES = [
  'ok',
  'NOT ok',
  'a IS NOT NULL',
  'b IS NULL',
  'a > 2',
  'a <= 3',
  'b IN (1, 2)',
  'b <> 1',
  "s = 'a'",
  '(a = 1 OR ok)',
]

async function rowsOf(session: LocalSession, text: string): Promise<readonly (readonly unknown[])[]> {
  const answer = await session.query(text)
  if ('error' in answer) throw new Error(`${text}: ${answer.error.M}`)
  return answer.rows
}

async function usesIndex(session: LocalSession, query: string): Promise<boolean> {
  return /index/i.test((await rowsOf(session, `EXPLAIN ${query}`)).join())
}

for (const seed of sized([1], [1, 2, 3, 4])) {
  test(`Q3: no kind of index changes a result (seed ${seed})`, async () => {
    const random = new SeededRandom(seed)
    const pick = (items: readonly string[]): string => items[random.u32() % items.length] as string
    const some = (most: number, make: () => string): string[] =>
      Array.from({ length: 1 + (random.u32() % most) }, make)
    const number = (): string => `${(random.u32() % 7) - 1}`
    const orNull = (value: string): string => (random.u32() % 6 === 0 ? 'NULL' : value)
    const comparison = (): string => {
      const key = pick(KEYS)
      const value = key.includes('s') ? () => pick(TEXTS) : number
      if (key.includes('s') && random.u32() % 4 === 0) return `${key} LIKE 'a%'`
      const operator = pick(['=', '=', '<', '<=', '>', '>=', '<>', 'IN'])
      return `${key} ${operator} (${operator === 'IN' ? some(3, value) : value()})`
    }
    const condition = (): string =>
      some(3, () => (random.u32() % 3 === 0 ? pick(PREDICATES) : comparison())).join(' AND ')
    const session = new LocalSession()
    const onBoth = async (text: string): Promise<void> =>
      assert.deepEqual(
        await rowsOf(session, text.replace('@', 'indexed')),
        await rowsOf(session, text.replace('@', 'plain')),
        text,
      )

    await onBoth(`CREATE TABLE @ ${COLUMNS}`)
    const row = (id: number): string =>
      `(${[id, ...[number(), number(), pick(TEXTS), pick(['true', 'false'])].map(orNull)]})`
    await onBoth(`INSERT INTO @ VALUES ${Array.from({ length: 300 }, (_, id) => row(id))}`)
    const orders = Array.from({ length: 10 }, () => some(2, () => pick(KEYS) + pick(DIRECTIONS)).join())
    for (const [at, keys] of orders.entries())
      await rowsOf(
        session,
        `CREATE INDEX ON indexed (${keys})${at % 2 === 0 ? '' : ` WHERE ${pick(PREDICATES)}`}`,
      )
    let indexed = 0
    for (let round = 0; round < 120; round++) {
      if (round % 10 === 0) {
        const assignment = pick([`a = ${orNull(number())}`, `s = ${pick(TEXTS)}`, 'ok = NOT ok'])
        await onBoth(`UPDATE @ SET ${assignment} WHERE id % 3 = 0 AND ${condition()} RETURNING *`)
        await onBoth(`DELETE FROM @ WHERE id % 11 = 0 AND ${condition()} RETURNING id`)
      }
      const query = `SELECT * FROM @ WHERE ${condition()} ORDER BY ${pick([`${pick(orders)}, id LIMIT 3`, 'id'])}`
      await onBoth(query)
      if (await usesIndex(session, query.replace('@', 'indexed'))) indexed++
    }
    assert.ok(indexed > 20, `${indexed} queries used an index`)
  })
}

test('an index is used where its keys and predicate fit, and only there', async () => {
  const session = new LocalSession()
  for (const text of [
    `CREATE TABLE t ${COLUMNS}`,
    "INSERT INTO t SELECT n, n, n, 'X' || n, n % 50 = 0 FROM generate_series(1, 2000) n",
    'CREATE INDEX ON t (lower(s))',
    'CREATE INDEX ON t (a DESC, b)',
    'CREATE UNIQUE INDEX ON t ((b % 5000)) WHERE b > 100',
  ])
    await rowsOf(session, text)
  for (const [rest, isUsed] of Object.entries({
    "WHERE lower(s) = 'x7'": true,
    "WHERE upper(s) = 'X7'": false,
    'ORDER BY a DESC, b LIMIT 1': true,
    'ORDER BY a, b DESC LIMIT 1': true,
    'ORDER BY a, b LIMIT 1': true,
    'WHERE b % 5000 = 7 AND b > 200': true,
    'WHERE b % 5000 = 7 AND b > 99': false,
  }))
    assert.equal(await usesIndex(session, `SELECT * FROM t ${rest}`), isUsed, rest)
  // These two share a syntax tree, but must not share a plan.
  assert.deepEqual(await rowsOf(session, 'SELECT id FROM t WHERE b % 5000 = 7 AND b > 200'), [])
  assert.deepEqual(await rowsOf(session, 'SELECT id FROM t WHERE b % 5000 = 7 AND b > 0'), [['7']])
})
