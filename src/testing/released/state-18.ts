/**
 * Fixtures of the state that cluster version 18 keeps beside its tables: replication slots, the cache limit, indexes
 * that leader jobs build, accounts of OIDC providers, and stored answers with drawn values. A part is complete before
 * the next begins, and the checks here must keep matching the stored fixtures.
 */
import assert from 'node:assert/strict'
import type { Argument } from '../../client/connection.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import { WireClient } from '../postgres/wire-client.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { plain } from './contents.ts'

/** `early` is in SSTables and the saved state, and `late` only in the log. Each has the database PART_state. */
const PARTS = ['early', 'late'] as const
type Part = (typeof PARTS)[number]

/** Enough for a bulk build and a companion index, and under writer-main.ts for a layer. */
const ROWS = 1_010
/** Enough for a training under writer-main.ts. */
const VECTORS = 2_010
const NEAREST = "SELECT id FROM points ORDER BY v <-> '[7,3]' LIMIT 1"
const COLLATED = "SELECT word FROM words WHERE word > 'z' ORDER BY word LIMIT 1"

/** No other fixture uses this Redis database. Its limit has room for five of the values. */
const CACHE = { database: 4, valueBytes: 2_000, keys: 5, bytes: 11_000 }

/** Returns the rows of the last statement. It uses the PostgreSQL port, because HTTP refuses the functions of slots. */
async function run(port: number, part: Part, sql: string): Promise<string> {
  const client = await WireClient.open(
    { host: '127.0.0.1', port },
    { user: 'root', database: `${part}_state` },
  )
  const answer = await client.query(sql).finally(() => client.close())
  assert.ok(!('error' in answer), `${sql}: ${JSON.stringify(answer)}`)
  return answer.rows.join(';')
}

export async function fillState(node: NodeEndpoint, port: number, part: Part): Promise<void> {
  await runSql(node, `CREATE DATABASE ${part}_state LOCALE_PROVIDER icu ICU_LOCALE 'sv-SE'`, {
    dialect: 'postgres',
  })
  if (part === 'early') await fillTrainedIndex(port)
  await fillCompanion(port, part)
  await fillSlot(port, part)
  await fillCache(node, part)
  await runSql(node, providerUser(`${part}_guest`, part))
  await run(port, part, 'CREATE SEQUENCE drawn')
  assert.equal(await drawOnce(node, part), '1')
}

/** A restore invalidates the slots. */
export async function useState(node: NodeEndpoint, port: number, isRestored: boolean): Promise<void> {
  await useTrainedIndex(port)
  await fillCache(node, 'used')
  for (const part of PARTS) {
    await useCompanion(port, part)
    await (isRestored ? assertSlotLost : useSlot)(port, part)
    assert.match(`${(await askSql(node, providerUser('twin', part))).error?.message}`, /another account has/)
    assert.equal(await drawOnce(node, part), '1')
  }
}

async function fillTrainedIndex(port: number): Promise<void> {
  const create = `CREATE EXTENSION vector;
    CREATE TABLE points (id int PRIMARY KEY, v vector(2));
    INSERT INTO points SELECT n, ARRAY[n % 100, n / 100]::vector FROM generate_series(1, ${VECTORS}) n;
    CREATE INDEX ON points USING hnsw (v vector_l2_ops)`
  await run(port, 'early', create)
  await until('the trained index', () => isSearched(port))
}

async function isSearched(port: number): Promise<boolean> {
  return /cells: /.test(await run(port, 'early', `SET enable_seqscan = off; EXPLAIN ${NEAREST}`))
}

async function useTrainedIndex(port: number): Promise<void> {
  assert.ok(await isSearched(port))
  const search = `SET enable_seqscan = off; ${NEAREST}`
  assert.equal(await run(port, 'early', search), '307')
  assert.equal(await run(port, 'early', `UPDATE points SET id = 0 WHERE id = 307; ${search}`), '0')
}

async function fillCompanion(port: number, part: Part): Promise<void> {
  const statements = [
    "CREATE TABLE words (word text); INSERT INTO words VALUES ('ä'), ('Ö')",
    `BEGIN; INSERT INTO words SELECT n FROM generate_series(1, ${ROWS}) n; COMMIT`,
    'CREATE UNIQUE INDEX CONCURRENTLY ON words (word)',
  ]
  for (const sql of statements) await run(port, part, sql)
  await until('the companion index', async () => {
    await run(port, part, COLLATED)
    return hasCompanion(port, part)
  })
}

async function hasCompanion(port: number, part: Part): Promise<boolean> {
  return !/Sort/.test(await run(port, part, `EXPLAIN ${COLLATED}`))
}

async function useCompanion(port: number, part: Part): Promise<void> {
  assert.ok(await hasCompanion(port, part))
  assert.equal(await run(port, part, COLLATED), 'ä')
  assert.equal(await run(port, part, `INSERT INTO words VALUES ('å'); ${COLLATED}`), 'å')
}

/** The slot has confirmed the first row, and the table has changed since its entries were logged. */
async function fillSlot(port: number, part: Part): Promise<void> {
  for (const sql of [
    'CREATE TABLE news (id int PRIMARY KEY, body text); CREATE PUBLICATION everything FOR TABLE news',
    `SELECT pg_create_logical_replication_slot('${part}', 'pgoutput')`,
    "INSERT INTO news VALUES (1, 'confirmed')",
    consume(part),
    "INSERT INTO news VALUES (2, 'first')",
    "BEGIN; UPDATE news SET body = 'second' WHERE id = 2; DELETE FROM news WHERE id = 1; COMMIT",
    "SELECT pg_logical_emit_message(true, 'prefix', 'third')",
    'TRUNCATE news',
    'ALTER TABLE news DROP body',
  ])
    await run(port, part, sql)
}

/** Returns the type of each message of `pgoutput`, and the word of fillSlot() that it contains. */
function consume(slot: string): string {
  return `SELECT chr(get_byte(data, 0)) || coalesce(substring(encode(data, 'escape') FROM 'first|second|third'), '')
    FROM pg_logical_slot_get_binary_changes('${slot}', NULL, NULL,
      'proto_version', '1', 'publication_names', 'everything', 'messages', 'true')`
}

async function useSlot(port: number, part: Part): Promise<void> {
  await run(port, part, 'INSERT INTO news VALUES (3)')
  assert.equal(await run(port, part, consume(part)), 'B;R;Ifirst;C;B;Usecond;D;C;B;Mthird;C;B;R;T;C;B;R;I;C')
}

async function assertSlotLost(port: number, part: Part): Promise<void> {
  const status = `SELECT wal_status FROM pg_replication_slots WHERE slot_name = '${part}'`
  await until('the loss of the slot', async () => (await run(port, part, status)) === 'lost')
}

/** Only the first part sets the limit. Each overfills the cache, which must shrink to the same number of keys. */
async function fillCache(node: NodeEndpoint, part: Part | 'used'): Promise<void> {
  const connection = await node.connect()
  const send = async (...words: [string, ...Argument[]]): Promise<unknown> =>
    plain(await connection.command(...words))
  await send('SELECT', CACHE.database)
  if (part !== 'early') assert.equal(await send('DBSIZE'), CACHE.keys)
  for (let i = 0; i < 2 * CACHE.keys; i++) await send('SET', `${part}:${i}`, 'v'.repeat(CACHE.valueBytes))
  if (part === 'early') {
    const settings = ['maxmemory-databases', CACHE.database, 'maxmemory-policy', 'allkeys-lfu']
    await send('CONFIG', 'SET', 'maxmemory', CACHE.bytes, ...settings)
  }
  await until('the evictions', async () => (await send('DBSIZE')) === CACHE.keys)
  connection.close()
}

function providerUser(name: string, subject: string): string {
  return `CREATE USER ${name} WITH OIDC '${JSON.stringify({ issuer: 'https://id.example.com', subject })}'`
}

/** Every call after the first is a retry. */
async function drawOnce(node: NodeEndpoint, part: Part): Promise<string> {
  const options = { dialect: 'postgres', database: `${part}_state`, idempotencyKey: `draw-${part}` } as const
  return `${await rowsOf(node, "SELECT nextval('drawn')", options)}`
}
