/** F27: stored settings in every way to run SQL over HTTP, through each node. Every shard has one replica. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { type Client, connect, type KvorumError, sql } from '../../client/web.ts'
import { type EmbeddedServer, open } from '../../embedded/index.ts'

const PASSWORD = 'tea-for-two'
const POSTGRES = { dialect: 'postgres' } as const

let server: EmbeddedServer

before(async () => {
  server = await open({ nodes: 3, shards: 2, replicas: 1, password: PASSWORD })
  for (const text of [
    `CREATE USER reader PASSWORD '${PASSWORD}' ROLE user`,
    `CREATE SCHEMA a; CREATE TABLE doc (id int PRIMARY KEY, tenant text, at timestamptz);
    CREATE TABLE a.doc (LIKE doc INCLUDING ALL); INSERT INTO doc VALUES (0, '7', '2030-01-01 00:00Z');
    INSERT INTO a.doc VALUES (1, '7', '2029-12-31 20:00Z'),
      (2, '8', '2030-01-01 00:00Z'), (3, '7', '2029-12-31 10:00Z');
    ALTER TABLE a.doc ENABLE ROW LEVEL SECURITY;
    CREATE POLICY own ON a.doc USING (tenant = current_setting('app.tenant'));
    GRANT CONNECT ON DATABASE kvorum TO reader; GRANT USAGE ON SCHEMA a TO reader; GRANT ALL ON doc, a.doc TO reader`,
    "CREATE TABLE a.diary (id int PRIMARY KEY) WITH (TYPE = 'USER')",
    "EXECUTE AS USER 'reader' (INSERT INTO a.diary VALUES (4))",
    "ALTER ROLE ALL SET timezone = 'Asia/Tokyo'",
    'ALTER ROLE reader IN DATABASE kvorum SET search_path = a',
    "ALTER ROLE reader SET app.tenant = '7'",
    'ALTER ROLE reader SET default_transaction_read_only = on',
    'ALTER ROLE reader SET read_consistency = leader',
  ])
    await server.client.query(text, POSTGRES)
})

after(() => server.close())

/** Two of the nodes are followers, and two must forward to the shard of the reader. */
async function onEveryNode(check: (db: Client, url: string) => Promise<void>): Promise<void> {
  for (const { urls } of server.members)
    for (const webSocket of [false, true]) {
      const url = new URL(urls.http).origin
      const db = await connect(url, { user: 'reader', password: PASSWORD, webSocket, ...POSTGRES })
      await check(db, url).finally(() => db.close())
    }
}

async function outcomeOf(pending: Promise<readonly object[]>): Promise<string> {
  try {
    return (await pending).map((row) => Object.values(row).join('|')).join(', ')
  } catch (error) {
    return `${(error as KvorumError).details?.sqlstate ?? error}`
  }
}

/** In Tokyo, the year has begun for row 1. */
const THIS_YEAR = "SELECT id FROM doc WHERE at >= '2030-01-01'"

test('a read-only role changes nothing, however its statement is sent', () =>
  onEveryNode(async (db) => {
    for (const text of ['DELETE FROM doc', 'DELETE FROM diary', 'INSERT INTO diary VALUES (5)']) {
      const outcomes = [
        await outcomeOf(db.query(text)),
        await outcomeOf(db.query(`SHOW timezone; ${text}`)),
        await outcomeOf(db.query(`BEGIN; ${text}; COMMIT`)),
        await outcomeOf(db.batch([text])),
        await outcomeOf(db.sqlTransaction((tx) => tx.query(text))),
      ]
      assert.deepEqual(outcomes, Array(5).fill('25006'), text)
    }
    assert.equal(await outcomeOf(db.query('SELECT count(*) FROM doc')), '2')
    assert.equal(
      await outcomeOf(db.query('BEGIN READ WRITE; UPDATE diary SET id = id RETURNING id; COMMIT')),
      '4',
    )
  }))

test('queries, transactions and live queries have the stored path, zone and tenant', () =>
  onEveryNode(async (db) => {
    assert.equal(await outcomeOf(db.query(THIS_YEAR)), '1')
    assert.equal(await outcomeOf(db.sqlTransaction((tx) => tx.query(THIS_YEAR))), '1')
    const forwarded = "SELECT id, current_setting('app.tenant'), current_setting('timezone') FROM diary"
    for (const text of [
      forwarded,
      `SHOW timezone; ${forwarded}`,
      `SET app.tenant = 9; RESET ALL; ${forwarded}`,
    ])
      assert.equal(await outcomeOf(db.query(text)), '4|7|Asia/Tokyo', text)
    for (const [query, id] of [
      [sql`SELECT id FROM doc WHERE at >= '2030-01-01'`, 1],
      [sql`SELECT id FROM diary`, 4],
    ] as const)
      for await (const event of db.live<{ id: number }>(query)) {
        assert.deepEqual(event.type === 'rows' && event.rows.map((row) => row.id), [id])
        break
      }
  }))

test('what a request chooses takes precedence', () =>
  onEveryNode(async (db, url) => {
    const inPublic = { namespace: 'public' }
    assert.equal(await outcomeOf(db.query(THIS_YEAR, inPublic)), '0')
    assert.equal(await outcomeOf(db.sqlTransaction((tx) => tx.query(THIS_YEAR), inPublic)), '0')
    const consistency = "SELECT current_setting('read_consistency') FROM diary"
    assert.equal(await outcomeOf(db.query(consistency)), 'leader')
    assert.equal(await outcomeOf(db.query(consistency, { consistency: 'linearizable' })), 'linearizable')
    const response = await fetch(`${url}/v1/api/sql`, {
      method: 'POST',
      headers: {
        authorization: `Basic ${btoa(`reader:${PASSWORD}`)}`,
        'content-type': 'application/json',
        'x-kvorum-ignore-settings': 'TimeZone, work_mem',
      },
      body: JSON.stringify({ sql: "SELECT current_setting('timezone') FROM diary", ...POSTGRES }),
    })
    assert.match(await response.text(), /"rows":\[\["UTC"\]\]/)
  }))
