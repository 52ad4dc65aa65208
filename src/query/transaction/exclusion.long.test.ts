/** Exclusion constraints (F36) and range indexes (F45) at scale. exclusion-ranges.sql has PostgreSQL's answers. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import {
  LOW_ROW_LIMIT,
  lowerBackfillLimits,
  lowerRowLimit,
} from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { COPY_DONE, copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { CountingSession } from '../../testing/queries/counting-session.ts'
import { pick } from '../../testing/random-choice.ts'

const MANY = 5 * LOW_ROW_LIMIT
const TIMINGS = ['', 'DEFERRABLE', 'DEFERRABLE INITIALLY DEFERRED']

function table(timing: string): string {
  return `DROP TABLE IF EXISTS t;
    CREATE TABLE t (id int PRIMARY KEY, r int4range, EXCLUDE USING gist (r WITH &&) ${timing})`
}

/** The rows of the last result, or the SQLSTATE of the first error. */
async function run(session: Pick<LocalSession, 'query'>, ...statements: string[]): Promise<string> {
  let rows = ''
  for (const text of statements) {
    const answer = await session.query(text)
    if ('error' in answer) return `${answer.error.C}`
    rows = answer.rows.join(';')
  }
  return rows
}

/** For each prefix of a range type: the type of its bounds, and awkward ones in ascending order. */
const BOUNDS: Readonly<Record<string, readonly [type: string, values: string]>> = {
  int8: [
    'bigint',
    '-9223372036854775808 -4097 -64 -1 0 1 2 7 8 9 64 65 512 9007199254740992 9007199254740993 9007199254740994 9223372036854775806',
  ],
  num: [
    'numeric',
    '-Infinity -1e400 -1e30 -8 -0.00001 0 1e-400 0.1 0.10000000000000000000001 0.125 1 8.0 9 1e19 1e20 1e400 Infinity NaN',
  ],
  date: [
    'date',
    '-infinity 0001-01-01 1969-12-31 1970-01-01 1970-01-02 1970-01-09 2026-01-01 2026-01-02 2026-03-06 infinity',
  ],
  ts: [
    'timestamp',
    '-infinity 1969-12-31T23:59:59.999999 1970-01-01 1970-01-01T00:00:00.000001 2026-01-01 2026-01-01T00:15 2026-01-01T01:00 2026-01-02 9999-01-01 9999-01-01T00:00:00.000001 infinity',
  ],
}

function generator(
  random: SeededRandom,
  prefix: string,
): Record<'bound' | 'range' | 'multirange', () => string> {
  const [type, list] = BOUNDS[prefix] ?? ['', '']
  const values = list.split(' ')
  const at = (position: number): string => (values[position] ? `'${values[position]}'::${type}` : 'NULL')
  const range = (): string => {
    const low = random.below(values.length + 1) - 1
    const high = low + random.below(pick(random, [2, 3, values.length]))
    return `${prefix}range(${at(low)}, ${at(high)}, '${pick(random, ['[)', '[]', '()', '(]'])}')`
  }
  return {
    bound: () => at(random.below(values.length)),
    range,
    multirange: () => `${prefix}multirange(${range()}, ${range()})`,
  }
}

test('F45: an index selects the same rows as a scan, whether it was built in bulk or by writes', async (t) => {
  t.after(lowerBackfillLimits(2))
  const session = new CountingSession()
  const random = new SeededRandom(1)
  for (const prefix of Object.keys(BOUNDS)) {
    const { bound, range, multirange } = generator(random, prefix)
    const rows = (): string =>
      `INSERT INTO t VALUES ${Array.from({ length: 25 }, () => `(${range()}, ${multirange()})`)}`
    await session.run(
      `DROP TABLE IF EXISTS t; CREATE TABLE t (r ${prefix}range, m ${prefix}multirange, id serial)`,
      rows(),
    )
    await session.run(
      'INSERT INTO t SELECT NULL FROM generate_series(1, 600)',
      'CREATE INDEX ON t USING gist (r, m)',
      rows(),
    )
    let indexed = 0
    for (let round = 0; round < 40; round++) {
      const [column, own] = pick(random, [['r', range] as const, ['m', multirange] as const])
      const operator = pick(random, ['&&', '@>', '<@', '-|-', '='])
      const other = operator === '=' ? own() : pick(random, [range, multirange])()
      const condition = pick(random, [
        `${column} ${operator} ${other}`,
        `${other} ${operator} ${column}`,
        `${column} @> ${bound()}`,
      ])
      const select = (where: string): string => `SELECT id FROM t WHERE ${where} ORDER BY id`
      const expected = await session.run(select(`(${condition})::int = 1`))
      const { tableRows } = await session.reads(async () =>
        assert.deepEqual(await session.run(select(condition)), expected, condition),
      )
      if (tableRows <= 50) indexed++
    }
    assert.ok(indexed > 30, `${prefix}: ${indexed}`)
  }
})

test('F36: a row is refused exactly if it conflicts with a stored one, and waits for an uncommitted one', async () => {
  const session = new CountingSession()
  const other = new LocalSession(session.node)
  const random = new SeededRandom(2)
  for (const prefix of Object.keys(BOUNDS)) {
    for (const [kind, operator] of [
      ['range', '&&'],
      ['multirange', '&&'],
      ['range', '-|-'],
      ['multirange', '-|-'],
    ] as const) {
      const value = generator(random, prefix)[kind]
      await session.run(
        `DROP TABLE IF EXISTS t; CREATE TABLE t (r ${prefix}${kind}, EXCLUDE USING gist (r WITH ${operator}))`,
      )
      for (let round = 0; round < 10; round++) {
        const [first, second] = [value(), value()]
        const conflicts = (await run(session, `SELECT ${first} ${operator} ${second}`)) === 't'
        const insert = `INSERT INTO t VALUES (${second})`
        await session.run('DELETE FROM t', 'BEGIN', `INSERT INTO t VALUES (${first})`)
        const outcome = run(other, insert)
        // If the other session did not wait, it would succeed in this time, and the commit would fail.
        await session.run('SELECT FROM t', 'COMMIT')
        assert.equal(await outcome, conflicts ? '23P01' : '', `${first} ${operator} ${second}`)
      }
    }
  }
})

test('F36, F45: checks and searches read only the rows nearby, despite some very long ranges', async () => {
  const session = new CountingSession()
  await session.run(
    `CREATE EXTENSION btree_gist;
    CREATE TABLE t (room int, r int8range, animal text,
      EXCLUDE USING gist (room WITH =, r WITH &&), EXCLUDE USING gist (room WITH =, animal WITH <>))`,
    "INSERT INTO t SELECT g % 2, int8range(g * 50, g * 50 + 90), 'lion' FROM generate_series(1, 3000) g",
    "INSERT INTO t VALUES (0, '(,0)'), (0, '[1000000,)'), (1, '[-99999999999,0)'), (2, '(,)'), (3, '[0,999999)')",
  )
  await session.assertReads("INSERT INTO t VALUES (0, '[75090,75100)', 'lion')", 20)
  for (const condition of [
    "r && '[75000,75010)'",
    'r @> 75000::bigint',
    "r @> '[75000,75010)'",
    "r <@ '[74950,75090)'",
  ]) {
    const rows = await session.assertReads(`SELECT room FROM t WHERE ${condition}`, 40)
    assert.equal(rows.length, condition.includes('<@') ? 2 : 4, condition)
  }
  await session.assertReads('SELECT FROM (VALUES (1000::bigint), (90000)) v (n) JOIN t ON r @> n', 80)
})

test('F36, L2: large statements may move ranges across batches, but keep no overlap', async (t) => {
  t.after(lowerRowLimit())
  const session = new LocalSession()
  for (const timing of TIMINGS) {
    const insert = (modulus: number): string =>
      `INSERT INTO t SELECT g, int4range(g % ${modulus}, g % ${modulus} + 1) FROM generate_series(1, ${MANY}) g`
    await run(session, table(timing))
    assert.equal(await run(session, insert(MANY - 1)), '23P01', timing)
    assert.equal(
      await run(session, insert(MANY), 'UPDATE t SET r = int4range(lower(r) + 20, upper(r) + 20)'),
      '',
      timing,
    )
    const collide = `UPDATE t SET r = int4range(id % ${MANY - 1}, id % ${MANY - 1} + 1)`
    assert.equal(await run(session, collide), '23P01', timing)
    assert.equal(await run(session, 'BEGIN', collide), timing.endsWith('DEFERRED') ? '' : '23P01', timing)
    assert.equal(await run(session, 'COMMIT'), timing.endsWith('DEFERRED') ? '23P01' : '', timing)
    assert.equal(
      await run(session, 'ALTER TABLE t ALTER r TYPE int8range USING int8range(lower(r), upper(r) + 1)'),
      '23P01',
    )
    assert.equal(
      await run(session, 'SELECT count(DISTINCT r) FROM t WHERE r <@ int4range(20, NULL)'),
      `${MANY}`,
      timing,
    )
  }
})

test('F36: COPY keeps no overlap, whether it is small or large', async (t) => {
  t.after(lowerRowLimit())
  const client = await (await postgresFixtureFor(t)).root()
  for (const timing of TIMINGS) {
    for (const [count, modulus] of [
      [2, 1],
      [MANY, MANY - 1],
      [MANY, MANY],
    ] as const) {
      await run(client, table(timing))
      const lines = Array.from({ length: count }, (_none, id) => `${id}\t[${id % modulus},${id % modulus}]\n`)
      await exchange(client, query('COPY t FROM STDIN'), copyData(lines.join('')), COPY_DONE)
      assert.equal(
        await run(client, 'SELECT count(*) FROM t'),
        count === modulus ? `${count}` : '0',
        `${timing} ${count}`,
      )
    }
  }
})
