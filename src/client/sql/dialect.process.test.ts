/** Tests of the `postgres` dialect through the client: its options, its types, and nodes that are too old for it. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { WebSocket } from 'undici'
import type { TestCluster } from '../../testing/processes/cluster.ts'
import { openSharedCluster } from '../../testing/processes/shared-cluster.ts'
import { type Client, connect, sql } from '../web.ts'

const ROW = {
  id: 1,
  r: 0.1,
  d: Number.NEGATIVE_INFINITY,
  n: '0.000000000001',
  doc: { a: [1] },
  ip: '10.0.0.1/8',
  span: '1 day',
  m: 'ok',
  c: 'a  ',
  texts: ['a,"b"', null, 'NULL'],
  ids: [9_007_199_254_740_993n],
  times: [new Date('2024-02-29T12:00:00.123Z')],
  blobs: [Uint8Array.of(0, 255)],
  reals: [Number.NaN, 1.5],
}
let cluster: TestCluster
let url: string
let db: Client

before(async () => {
  if (!('WebSocket' in globalThis)) Object.assign(globalThis, { WebSocket })
  cluster = await openSharedCluster(1)
  url = `http://127.0.0.1:${cluster.node(0).options.httpPort}`
  db = await connect(url, { dialect: 'postgres', sqlDatabase: 'shop', timeoutMs: 100_000 })
  await db.query('CREATE DATABASE shop', { database: 'kvorum' })
  await db.query(`CREATE TYPE mood AS ENUM ('sad', 'ok');
    CREATE TABLE t (id int PRIMARY KEY, r real, d float8, n numeric, doc jsonb, ip inet, span interval, m mood,
      c char(3), texts text[], ids bigint[], times timestamptz[], blobs bytea[], reals real[])`)
})

after(async () => {
  await db.close()
  await cluster.close()
})

test('P4: values are returned as they were passed, also when an idempotent request stores them', async () => {
  assert.deepEqual(await db.sql`INSERT INTO t VALUES (${sql.list(Object.values(ROW))}) RETURNING *`, [ROW])
  assert.deepEqual(await db.sql`SELECT * FROM t WHERE id = ANY(${[1, 2]}) AND m = ANY(${['ok']})`, [ROW])
  const { columns } = await db.sql`SELECT n, ids FROM t`
  assert.deepEqual(columns, [
    { name: 'n', type: 'Text', sqlType: 'numeric' },
    { name: 'ids', type: 'Array', elementType: 'BigInt', sqlType: 'bigint[]' },
  ])
})

test('P1: a call can choose another dialect or database than its client', async () => {
  const average = 'SELECT avg(1) AS n'
  assert.deepEqual(await db.batch([average]), [[{ n: '1.00000000000000000000' }]])
  assert.deepEqual(await db.query(average, { dialect: 'classic' }), [{ n: 1 }])
  await assert.rejects(db.query('TABLE t', { database: 'kvorum' }), /does not exist|not found/)
  await assert.rejects(db.query(average, { dialect: 'classic', database: 'shop' }), /requires the dialect/)
})

for (const webSocket of [true, false]) {
  test(`P1: a live query filters and returns the new types${webSocket ? ' over a WebSocket' : ''}`, async (t) => {
    const client = await connect(url, { dialect: 'postgres', sqlDatabase: 'shop', webSocket })
    t.after(() => client.close())
    const id = webSocket ? 2 : 3
    const query = sql`SELECT texts, m FROM t WHERE n = ${`${id}.0`} AND m > 'sad' AND texts @> ${['x']}`
    for await (const event of client.live(query)) {
      if (event.type === 'rows')
        await db.sql`INSERT INTO t (id, n, m, texts) VALUES (${id}, ${`${id}.00`}, 'ok', '{x}')`
      if (event.type !== 'insert') continue
      const { _seq, ...row } = event.row
      assert.deepEqual(row, { texts: ['x'], m: 'ok', id })
      break
    }
  })
}

test('F3: a query or batch whose function writes is sent again with a key', async () => {
  await db.query(`CREATE TABLE calls (id serial);
    CREATE FUNCTION f() RETURNS int AS 'INSERT INTO calls DEFAULT VALUES RETURNING id' LANGUAGE sql`)
  assert.deepEqual(await db.query('SELECT f()'), [{ f: 1 }])
  assert.deepEqual(await db.batch(['SELECT f()', 'SELECT f()']), [[{ f: 2 }], [{ f: 3 }]])
})
