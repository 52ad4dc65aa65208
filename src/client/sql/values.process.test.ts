/** Tests of SQL values against a real node: arrays in lists, distant timestamps, BIGINT, and live query options. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { WebSocket } from 'undici'
import type { TestCluster } from '../../testing/processes/cluster.ts'
import { openSharedCluster } from '../../testing/processes/shared-cluster.ts'
import { type Client, type ClientOptions, connect, type LiveOptions, type Query, sql } from '../web.ts'

const REFUSED = { message: /use sql\.list\(\)/ }
/** A double rounds some of these, and holds the digits but not the value of others. */
const TIMES = [
  '0001-01-01 00:00:00.000999',
  '1600-01-01 00:00:00.001',
  '1969-12-31 23:59:59.999999',
  '2255-06-06 00:00:00.000999',
  '9999-12-31 23:59:59.001',
  '9999-12-31 23:59:59.999999',
]
let cluster: TestCluster
let url: string
let db: Client

const another = (options: ClientOptions): Promise<Client> => connect(url, { timeoutMs: 100_000, ...options })

before(async () => {
  if (!('WebSocket' in globalThis)) Object.assign(globalThis, { WebSocket })
  cluster = await openSharedCluster(1)
  url = `http://127.0.0.1:${cluster.node(0).options.httpPort}`
  db = await another({})
  await db.query(`CREATE TABLE t (id BIGINT PRIMARY KEY, name TEXT, doc JSON, e EMBEDDING(2));
    INSERT INTO t VALUES (1, 'a', '["a"]', '[1,2]'), (9007199254740992, 'b', '{}', '[3,4]');
    CREATE NAMESPACE other; CREATE TABLE other.t (at TIMESTAMP PRIMARY KEY)`)
  await db.sql`INSERT INTO other.t VALUES ${sql.list(TIMES.map((at) => sql`(${at})`))}`
})

after(async () => {
  await db.close()
  await cluster.close()
})

async function liveRows(client: Client, query: Query, options?: LiveOptions): Promise<unknown[]> {
  for await (const event of client.live(query, options))
    if (event.type === 'rows') return event.rows.map(({ _seq, ...row }) => row)
  return assert.fail('the live query ended')
}

async function namesWhere(condition: unknown): Promise<string> {
  return (await db.sql`SELECT name FROM t WHERE ${condition} ORDER BY id`).map(({ name }) => name).join()
}

test('columns with the same name all keep their values', async () => {
  const rows = await db.query('SELECT 1 AS a, 2 AS a, 3 AS a_1, 4 AS a')
  assert.deepEqual(rows, [{ a_2: 1, a_3: 2, a_1: 3, a: 4 }])
  assert.deepEqual(
    rows.columns.map(({ name }) => name),
    ['a_2', 'a_3', 'a_1', 'a'],
  )
})

test('an array is no item of a list of scalars, even with a cached plan', async () => {
  const text = 'DELETE FROM t WHERE name NOT IN ($1) AND id < 0'
  for (const value of ['a', { a: 1 }]) await db.query({ text, params: [value] })
  await assert.rejects(db.sql`DELETE FROM t WHERE name <> ALL(${[{ name: 'a' }]})`, REFUSED)
  for (const list of [['a', 'b'], [1, 2], []]) {
    await assert.rejects(db.query({ text, params: [list] }), REFUSED)
    await assert.rejects(db.batch([sql`DELETE FROM t WHERE name NOT IN ('c', ${list})`]), REFUSED)
    await assert.rejects(db.sql`DELETE FROM t WHERE name <> ALL(ARRAY[${list}])`, REFUSED)
    await assert.rejects(db.sql`DELETE FROM t WHERE name <> ALL(${[list]})`, REFUSED)
    await assert.rejects(db.sql`DELETE FROM t WHERE id NOT IN (${list})`, REFUSED)
    await assert.rejects(liveRows(db, sql`SELECT id FROM t WHERE name IN (${list})`), REFUSED)
  }
  assert.equal(await namesWhere(true), 'a,b')
})

test('arrays work as lists of ANY and ALL, and as JSON and EMBEDDING values', async () => {
  for (const [condition, names] of [
    [sql`name IN (${sql.list(['b', 'c'])})`, 'b'],
    [sql`name <> ALL(${['b', 'c']})`, 'a'],
    [sql`name IN (${sql.list([])})`, ''],
    [sql`name NOT IN (${sql.list([])})`, 'a,b'],
    [sql`name = ANY(${[]})`, ''],
    [sql`name <> ALL(${[]})`, 'a,b'],
    [sql`id = ANY(${[1n, 2n ** 53n + 1n]})`, 'a'],
    [sql`doc IN (${['a']})`, 'a'],
    [sql`doc = ANY(${[['a'], { b: 1 }]})`, 'a'],
    [sql`name <> ALL(${['[1]', 'a']})`, 'b'],
    [sql`doc IN (${{}})`, 'b'],
    [sql`e IN (${[3, 4]})`, 'b'],
    [sql`name NOT IN (${['a']}::text)`, 'a,b'],
  ] as const) {
    assert.equal(await namesWhere(condition), names, condition.text)
  }
})

test('an array is no pattern, even with a cached plan', async () => {
  assert.equal(await namesWhere(sql`name NOT LIKE ${'a%'}`), 'b')
  await assert.rejects(namesWhere(sql`name NOT LIKE ${['a%', 'b%']}`), /cannot be the pattern of LIKE/)
  await assert.rejects(db.sql`DELETE FROM t WHERE name NOT ILIKE ${['a%']}`, /cannot be the pattern of ILIKE/)
  assert.equal(await namesWhere(sql`doc::text LIKE ${['%']}::text`), 'a')
})

test('an object is compared with text as its JSON', async () => {
  for (const [condition, names] of [
    [sql`IN (${{}})`, 'b'],
    [sql`NOT IN (${{}}, ${{ a: 1 }})`, 'a'],
    [sql`= ANY(${[{}]})`, 'b'],
    [sql`LIKE ${{}}`, 'b'],
  ] as const)
    assert.equal(await namesWhere(sql`doc::text ${condition}`), names, condition.text)
})

test('ORDER BY a parameter is refused if it may mean a column, even with a cached plan', async () => {
  for (const none of [null, false, '', 0]) {
    assert.equal((await db.sql`SELECT name FROM t ORDER BY ${none} DESC`).length, 2)
    assert.deepEqual(await db.sql`SELECT name FROM t ORDER BY ${none}, id DESC`, [
      { name: 'b' },
      { name: 'a' },
    ])
  }
  await assert.rejects(db.sql`SELECT name FROM t ORDER BY ${1} DESC`, /would not sort/)
  await assert.rejects(db.sql`SELECT name FROM t ORDER BY ${'name'} DESC`, /would not sort/)
})

test('timestamps are exact in queries, and in live queries of another namespace', async () => {
  const rows = TIMES.map((at) => ({ at: new Date(`${at.replace(' ', 'T').slice(0, 23)}Z`) }))
  assert.deepEqual(await db.sql`SELECT at FROM other.t ORDER BY at`, rows)
  for (const webSocket of [false, true]) {
    const client = await another({ webSocket })
    assert.deepEqual(await liveRows(client, 'SELECT at FROM t', { namespace: 'other' }), rows)
    assert.deepEqual(await liveRows(client, 'SELECT id FROM t WHERE id = 1'), [{ id: 1n }])
    await client.close()
  }
})

test('dates outside the years 1 to 9999 are kept, and other numbers next to them stay numbers', async () => {
  const [early, late] = [new Date('-000043-03-15T01:02:03.004Z'), new Date(8.64e15)]
  assert.deepEqual(
    await db.sql`SELECT ${early}::timestamp AS early, ${late}::datetime AS late, ${early}::date AS ides,
      DATE '294246-12-31' AS last, 1e18::double AS big, 12345678901234567890.10 AS exact`,
    [
      {
        early,
        late,
        ides: '-000043-03-15',
        last: '+294246-12-31',
        big: 1e18,
        exact: '12345678901234567890.10',
      },
    ],
  )
})

test('BIGINT is a number where that is exact, or a string, for a client or one call', async () => {
  const select = 'SELECT id FROM t ORDER BY id'
  const numbers = [{ id: 1 }, { id: '9007199254740992' }]
  const strings = [{ id: '1' }, { id: '9007199254740992' }]
  const client = await another({ bigint: 'number' })
  for (const [options, rows] of [
    [{}, numbers],
    [{ bigint: 'string' }, strings],
  ] as const) {
    assert.deepEqual(await client.query(select, options), rows)
    assert.deepEqual(await client.batch([select], options), [rows])
    assert.deepEqual(await liveRows(client, select, options), rows)
  }
  assert.deepEqual(await client.sql`SELECT -9007199254740991 AS n`, [{ n: Number.MIN_SAFE_INTEGER }])
  assert.deepEqual(await client.query('SELECT COUNT(*) AS n FROM t', { bigint: 'bigint' }), [{ n: 2n }])
  await client.close()
})

test('Date.now() is refused as a timestamp, and stays an ordinary number elsewhere', async () => {
  await db.query('CREATE TABLE events (id BIGINT PRIMARY KEY, at TIMESTAMP, seen DATETIME, doc FILE)')
  const ms = 1_700_000_000_000
  const insert = (id: number, at: unknown): Query => sql`INSERT INTO events (id, at) VALUES (${id}, ${at})`
  // These fill the plan cache with plans for other integers.
  for (const id of [1, 2, 3]) await db.query(insert(id, 1_000 * ms))
  const refused = { message: /milliseconds.*new Date/ }
  for (const query of [
    insert(4, ms),
    sql`INSERT INTO events (id, seen) VALUES (4, ${new Date(ms)}), (5, ${ms})`,
    sql`INSERT INTO events (id, at) SELECT 4, ${ms}`,
    sql`INSERT INTO events (id, at, doc) VALUES (4, ${ms}, ${new Blob(['a'])})`,
    sql`INSERT INTO events (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET at = ${ms}`,
    sql`UPDATE events SET at = ${ms}`,
    sql`DELETE FROM events WHERE at > ${ms}`,
    sql`SELECT id FROM events WHERE at BETWEEN ${ms} AND ${ms + 1}`,
    sql`SELECT id FROM events WHERE at > ${ms} - 60000`,
    sql`SELECT CAST(${ms} AS TIMESTAMP)`,
  ])
    await assert.rejects(db.query(query), refused, JSON.stringify(query))
  await assert.rejects(db.batch([insert(4, new Date(ms)), insert(5, ms)]), refused)
  await assert.rejects(
    db.sqlTransaction((tx) => tx.query(insert(4, ms))),
    refused,
  )
  await assert.rejects(db.live(sql`SELECT id FROM events WHERE at > ${ms}`).next(), refused)
  await db.query(insert(ms, new Date(ms)))
  await db.sql`INSERT INTO events (id, at) VALUES (6, ${ms} * 1000)`
  await db.query(insert(7, BigInt(ms)))
  const body = JSON.stringify({ sql: 'INSERT INTO events (id, at) VALUES (8, $1)', params: [ms] })
  await fetch(`${url}/v1/api/sql`, { method: 'POST', headers: { 'content-type': 'application/json' }, body })
  const rows = await db.sql<{ at: Date }>`SELECT at FROM events WHERE id > 3 ORDER BY id`
  assert.deepEqual(
    rows.map(({ at }) => at.getTime()),
    [ms, ms / 1_000, ms / 1_000, ms],
  )
})
