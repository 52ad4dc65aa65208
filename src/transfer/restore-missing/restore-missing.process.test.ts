/** Tests of `kvorum restore --missing` on a running cluster: lost data returns, and newer data is unchanged. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before } from 'node:test'
import type { Argument, Connection } from '../../client/connection.ts'
import type { Reply } from '../../client/reply.ts'
import { rowsOf } from '../../testing/clients/sql-request.ts'
import { libraryCode } from '../../testing/engine/function-cases.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { openCluster, type TestCluster } from '../../testing/processes/cluster.ts'
import { runKvorum } from '../../testing/processes/kvorum.ts'
import { ENTRY, type NodeProcess } from '../../testing/processes/node-process.ts'
import { until } from '../../testing/processes/wait.ts'
import { BACKUP_LEVEL, readFixture, unpack } from '../../testing/released/fixtures.ts'
import { groupsOf } from '../testing/workbench.ts'

const HOUR_MS = 3_600_000
const LARGE = 12_000

let cluster: TestCluster
/** The backup destination, and the directory for temporary files. */
let place: string
let temporary: string
/** The original state of each database, as read by commands. */
let expected: Map<number, string>
/** The original state of the tables, by query. */
const expectedRows = new Map<string, unknown[][]>()

async function sql(node: NodeProcess, text: string): Promise<unknown[][]> {
  const { host, httpPort } = node.options
  const response = await fetch(`http://${host}:${httpPort}/v1/api/sql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ sql: text }),
  })
  const { error, results } = (await response.json()) as {
    error: unknown
    results: { rows?: unknown[][] }[]
  }
  assert.equal(error, null, text)
  return results.at(-1)?.rows ?? []
}

const CREATE = [
  "CREATE NAMESPACE shop WITH (compatibility = 'postgresql', owner = 'Ada''s')",
  `CREATE TABLE shop.kinds (
    id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, b BOOLEAN, s SMALLINT, i INT DEFAULT (1 + 2), f FLOAT,
    d DOUBLE, n DECIMAL(20, 4) CHECK (n IS NULL OR n > -100), t TEXT, v VARCHAR(12) NOT NULL DEFAULT 'it''s', j JSON,
    x BYTES, ts TIMESTAMP, dt DATETIME, da DATE, ti TIME, u UUID UNIQUE, e EMBEDDING(3))`,
  'CREATE INDEX kinds_by_text ON shop.kinds (t, i)',
  'CREATE TABLE shop.pairs (a INT, "order" TEXT, v INT, PRIMARY KEY (a, "order"))',
  'CREATE TABLE shop.log (line TEXT, n INT)',
  "CREATE USER 'ann' WITH PASSWORD 'x'",
  'CREATE USER TABLE shop.notes (id INT PRIMARY KEY, text TEXT)',
]
const FILL = [
  `INSERT INTO shop.kinds (id, b, s, i, f, d, n, t, v, j, x, ts, dt, da, ti, u, e) OVERRIDING SYSTEM VALUE VALUES
    (1, true, -32768, 2147483647, 1.5e-7, 'NaN', 12345678901234.5678, E'a\\u0000\\u001bb ''"\\n', '',
     '{"a":1.10, "b":[]}', X'00ff', '2024-02-29 12:00:00.123456', '1969-12-31 23:59:59.999999+00', '0001-01-01',
     '23:59:59.999999', '00000000-0000-0000-0000-000000000001', '[0.1, -2, 3e10]'),
    (2, NULL, NULL, NULL, 'Infinity', 1.7976931348623157e308, NULL, NULL, 'x', NULL, NULL, NULL, NULL, NULL, NULL,
     NULL, NULL),
    (9007199254740993, false, 0, -1, -0.0, 0.1, -99.9999, 'Zoë 🦊', 'x', 'null', X'', '9999-12-31 00:00:00', NULL,
     NULL, '00:00:00', '00000000-0000-0000-0000-000000000002', NULL)`,
  `INSERT INTO shop.pairs VALUES (1, 'x', 1), (1, 'y', 2), (2, 'x', 3)`,
  `INSERT INTO shop.log VALUES ('same', 1), ('same', 1), ('other', NULL)`,
  `INSERT INTO shop.notes VALUES (1, 'of root')`,
  `EXECUTE AS USER 'ann' (INSERT INTO shop.notes VALUES (1, 'of ann'), (2, 'hers, too'))`,
  `EXECUTE AS USER 'phone-7' (INSERT INTO shop.notes VALUES (1, 'of who never logs in'))`,
]
const QUERIES = [
  'SELECT name, options FROM system.namespaces ORDER BY name',
  'DESCRIBE TABLE shop.kinds',
  'SELECT * FROM shop.kinds ORDER BY id',
  'SELECT * FROM shop.pairs ORDER BY a, "order"',
  'SELECT * FROM shop.log ORDER BY line, n',
  'SELECT id, text FROM shop.notes',
  "EXECUTE AS USER 'ann' (SELECT id, text FROM shop.notes ORDER BY id)",
  "EXECUTE AS USER 'phone-7' (SELECT id, text FROM shop.notes)",
]

async function fill(node: NodeProcess): Promise<void> {
  const connection = await node.connect()
  const run = (...words: Argument[]): Promise<Reply> =>
    connection.command(words[0] as string, ...words.slice(1))
  for (let database = 0; database < 16; database++) {
    await run('SELECT', database)
    await run('SET', `text ${database}`, Buffer.from([0, 255, 13, 10, database]))
    await run('SET', 'short', 'life', 'PXAT', endMs)
    await run('HSET', 'hash', 'field', `${database}`, '', 'empty')
    await run('HPEXPIREAT', 'hash', endMs, 'FIELDS', 1, 'field')
    await run('SADD', 'numbers', 3, 1, 2)
    await run('SADD', 'words', 'b', 'a', '')
    await run('RPUSH', 'queue', 'first', '', 'first')
    await run('ZADD', 'scores', 0.1, 'low', 'inf', 'high')
    await run('XADD', 'log', '5-1', 'field', 'value')
  }
  await run('SELECT', 0)
  for (const name of ['deleted', 'replaced'])
    await run('FUNCTION', 'LOAD', libraryCode(name, { [name]: 'return 1' }))
  await run('SET', 'gone soon', 'x', 'PX', 1)
  await run('SETBIT', 'bits', 1_000, 1)
  await run('SET', 'largest', Buffer.alloc(16 * 1024 * 1024, 'x'))
  for (let at = 0; at < LARGE; at += 1_000) {
    const members = Array.from({ length: 1_000 }, (_, i) => `member ${at + i}`)
    await run('SADD', 'large set', ...members)
    await run('HSET', 'large hash', ...members.flatMap((member) => [member, `of ${member}`]))
    await run('RPUSH', 'large queue', ...members)
    await run('ZADD', 'large scores', ...members.flatMap((member, i) => [i / 8, member]))
    await Promise.all(members.map((member, i) => run('XADD', 'large log', `${at + i + 1}-0`, 'name', member)))
  }
  await run('HPEXPIREAT', 'large hash', endMs, 'FIELDS', 2, 'member 0', 'member 11999')
  await run('PEXPIREAT', 'large hash', endMs)
  for (const key of ['log', 'large log']) {
    await run('XGROUP', 'CREATE', key, 'workers', 0)
    for (const consumer of ['ann', 'bob']) {
      await run('XREADGROUP', 'GROUP', 'workers', consumer, 'COUNT', 1_200, 'STREAMS', key, '>')
    }
  }
  await run('XDEL', 'large log', '7-0', `${LARGE}-0`)
  connection.close()
  const { host, httpPort } = node.options
  const url = `http://${host}:${httpPort}/v1/kv/page?db=2&ttl=1h`
  const response = await fetch(url, { method: 'PUT', headers: { 'content-type': 'text/html' }, body: '<p>' })
  assert.equal(response.status, 201)
  pageEndMs = Date.now() + HOUR_MS
  for (const text of [...CREATE, ...FILL]) await sql(node, text)
}

/** The total over all databases: eight in each, plus those that fill() adds. */
const KEYS = 16 * 8 + 8
const endMs = Date.now() + HOUR_MS
/** An upper bound for the expiry time of the key that has a media type. */
let pageEndMs = 0

/** The command that reads a whole value, by type. */
const READERS: Readonly<Record<string, readonly string[]>> = {
  string: ['GET'],
  hash: ['HGETALL'],
  set: ['SMEMBERS'],
  list: ['LRANGE', '0', '-1'],
  zset: ['ZRANGE', '0', '-1', 'WITHSCORES'],
  stream: ['XRANGE', '-', '+'],
}

/** The full contents of a database as commands report them, with expiry times to the millisecond. */
async function stateOf(connection: Connection, database: number): Promise<string> {
  await connection.command('SELECT', database)
  const found: string[] = []
  for (let cursor = '0'; ;) {
    const page = await connection.command('SCAN', cursor, 'COUNT', 1_000)
    assert.equal(page.kind, 'array')
    const [next, keys] = page.items
    for (const key of keys?.kind === 'array' ? keys.items : []) {
      assert.equal(key.kind, 'bulk')
      const { bytes } = key
      const type = JSON.stringify(await connection.command('TYPE', bytes))
      const [read = '', ...options] = READERS[/(\w+)"\}$/.exec(type)?.[1] ?? ''] ?? []
      const value = await connection.command(read, bytes, ...options)
      const items = value.kind === 'map' ? value.pairs : value.kind === 'set' ? value.items : [value]
      const texts = items.map((item) => JSON.stringify(item)).toSorted()
      if (read === 'XRANGE') {
        texts.push(
          JSON.stringify([
            await connection.command('XINFO', 'STREAM', bytes),
            await groupsOf(connection, bytes),
          ]),
        )
      }
      const time = bytes.toString() === 'page' ? '' : await connection.command('PEXPIRETIME', bytes)
      found.push(`${bytes.toString('latin1')} ${type} ${JSON.stringify(time)} ${texts.join()}`)
    }
    cursor = next?.kind === 'bulk' ? next.bytes.toString() : '0'
    if (cursor === '0') return found.toSorted().join('\n')
  }
}

async function statesOf(node: NodeProcess): Promise<Map<number, string>> {
  const connection = await node.connect()
  const states = new Map<number, string>()
  for (let database = 0; database < 16; database++) states.set(database, await stateOf(connection, database))
  connection.close()
  return states
}

/** Removes the temporary keys of large collections, each of which must have a TTL. Returns their number. */
async function removeUnfinished(node: NodeProcess): Promise<number> {
  const connection = await node.connect()
  let count = 0
  for (let database = 0; database < 16; database++) {
    await connection.command('SELECT', database)
    const keys = await connection.command('KEYS', 'kvorum:unfinished:*')
    for (const key of keys.kind === 'array' ? keys.items : []) {
      assert.equal(key.kind, 'bulk')
      const left = await connection.command('PTTL', key.bytes)
      assert.ok(left.kind === 'integer' && Number(left.value) > 0)
      await connection.command('DEL', key.bytes)
      count++
    }
  }
  connection.close()
  return count
}

function words(...args: readonly string[]): readonly string[] {
  const urls = cluster.running.map(({ options }) => `redis://${options.host}:${options.redisPort}`)
  return ['--url', urls.join(','), ...args]
}

/** Runs the restore and returns the lines that it prints. */
async function bring(...flags: string[]): Promise<readonly string[]> {
  const { status, stdout, stderr } = await runKvorum(words('restore', place, '--missing', ...flags))
  assert.equal(status, 0, stdout + stderr)
  assert.deepEqual(readdirSync(temporary), [])
  return stdout.trimEnd().split('\n')
}

before(async () => {
  cluster = await openCluster({ size: 3 })
  place = join(cluster.folder, 'backups')
  temporary = join(cluster.folder, 'temporary')
  mkdirSync(temporary)
  process.env.TMPDIR = temporary
  await fill(cluster.node(0))
  expected = await statesOf(cluster.node(0))
  for (const text of QUERIES) expectedRows.set(text, await sql(cluster.node(0), text))
  const { status, stderr } = await runKvorum(words('backup', '--to', place))
  assert.equal(status, 0, stderr)
  // Backups of another cluster in the same destination are ignored.
  await unpack((await readFixture('backup', BACKUP_LEVEL)).files, place)
})
after(() => cluster?.close())

test('a deleted function library returns, and whatever is present stays as it is', async () => {
  const node = cluster.node(0)
  await node.command('FUNCTION', 'DELETE', 'deleted')
  await node.command('FUNCTION', 'LOAD', 'REPLACE', libraryCode('replaced', { replaced: 'return 2' }))
  assert.deepEqual(await bring(), [
    'Recreated function library deleted',
    `Keys: 0 restored, ${KEYS} already present`,
    'Rows: 0 restored, 10 already present',
  ])
  assert.deepEqual(await node.command('FCALL', 'deleted', 0), { kind: 'integer', value: 1 })
  assert.deepEqual(await node.command('FCALL', 'replaced', 0), { kind: 'integer', value: 2 })
})

test('behind a FLUSHALL keys of all types are back in all databases, newer ones as they were', async () => {
  const node = cluster.node(1)
  await node.command('FLUSHALL')
  await node.command('SET', 'large set', 'newer')
  await node.command('SET', 'new', 'key')
  const [dry] = await bring('--dry-run')
  assert.equal(dry, `Keys: ${KEYS - 1} would be restored, 1 already present`)
  const size = await node.command('DBSIZE')
  assert.deepEqual(size, { kind: 'integer', value: 2 })
  const [line] = await bring()
  assert.equal(line, `Keys: ${KEYS - 1} restored, 1 already present`)
  const states = await statesOf(node)
  for (let database = 1; database < 16; database++) assert.equal(states.get(database), expected.get(database))
  const kept = (state = ''): string[] => state.split('\n').filter((each) => !/^(large set|new) /.test(each))
  assert.deepEqual(kept(states.get(0)), kept(expected.get(0)))
  const { host, httpPort } = node.options
  const askedMs = Date.now()
  const page = await fetch(`http://${host}:${httpPort}/v1/kv/page?db=2`)
  assert.equal(page.headers.get('content-type'), 'text/html')
  const leftMs = Number(page.headers.get('x-kvorum-ttl-ms'))
  assert.ok(leftMs > HOUR_MS - 900_000 && leftMs <= pageEndMs + 5_000 - askedMs, `${leftMs} ms`)
})

test('tables that are gone are made again with all they had, and rows of others are back', async () => {
  const node = cluster.node(2)
  await sql(node, 'DROP NAMESPACE shop CASCADE')
  const lines = await bring()
  assert.deepEqual(lines.slice(0, 5), [
    'Recreated namespace shop',
    'Recreated table shop.kinds',
    'Recreated table shop.log',
    'Recreated table shop.notes',
    'Recreated table shop.pairs',
  ])
  assert.equal(lines.at(-1), 'Rows: 13 restored, 0 already present')
  for (const [text, rows] of expectedRows) assert.deepEqual(await sql(node, text), rows, text)
  await sql(node, 'DELETE FROM shop.pairs WHERE a = 1')
  await sql(node, `INSERT INTO shop.pairs VALUES (1, 'x', 100)`)
  await sql(node, 'ALTER TABLE shop.pairs DROP COLUMN v')
  assert.deepEqual(await bring('--table', 'shop.pairs'), ['Rows: 1 restored, 2 already present'])
  assert.equal((await sql(node, 'SELECT * FROM shop.pairs')).length, 3)
})

test('rows of users come back to each of them, and to nobody who was dropped', async () => {
  const node = cluster.node(2)
  await sql(node, "EXECUTE AS USER 'ann' (DELETE FROM shop.notes WHERE id = 1)")
  await sql(node, "UPDATE shop.notes SET text = 'newer' WHERE id = 1")
  assert.deepEqual(await bring('--table', 'shop.notes'), ['Rows: 1 restored, 3 already present'])
  const hers = "EXECUTE AS USER 'ann' (SELECT id, text FROM shop.notes ORDER BY id)"
  assert.deepEqual(await sql(node, hers), expectedRows.get(hers))
  assert.deepEqual(await sql(node, 'SELECT text FROM shop.notes'), [['newer']])
  await sql(node, "DROP USER ann; CREATE USER ann WITH PASSWORD 'another'")
  const { stdout, stderr } = await runKvorum(words('restore', place, '--missing', '--table', 'shop.notes'))
  assert.match(stdout, /^Rows: 0 restored, 2 already present$/m)
  assert.match(stderr, /^Skipped the rows of users who were dropped after the backup: ann\./m)
  assert.deepEqual(await sql(node, hers), [])
})

test('rows without a primary key: a changed one is not doubled, unless the table is named', async () => {
  const node = cluster.node(2)
  await sql(node, `DELETE FROM shop.log WHERE line = 'other'`)
  await sql(node, `UPDATE shop.log SET line = 'changed' WHERE line = 'same'`)
  const { stdout, stderr } = await runKvorum(words('restore', place, '--missing'))
  assert.match(stdout, /^Rows: 0 restored, 8 already present$/m)
  assert.match(stderr, /^Skipped shop\.log: it has rows but no primary key.*--table shop\.log/m)
  assert.doesNotMatch(stderr, /already has everything in this backup/)
  assert.deepEqual(await bring('--table', 'shop.log'), ['Rows: 3 restored, 0 already present'])
  await sql(node, 'ALTER TABLE shop.log ALTER COLUMN n TYPE TEXT')
  const altered = await runKvorum(words('restore', place, '--missing', '--table', 'shop.log'))
  assert.match(altered.stdout, /no primary key, and its column types have changed/)
  assert.equal(altered.status, 1)
})

test('only what is asked for; Ctrl-C leaves no files; a leader that is killed meanwhile costs nothing', async () => {
  const node = cluster.node(0)
  await node.command('FLUSHALL')
  assert.deepEqual(await bring('--match', 'text*', '--database', '3'), [
    'Keys: 1 restored, 0 already present',
  ])
  const begun = spawn(process.execPath, [ENTRY, ...words('restore', place, '--missing')])
  const count = async (): Promise<boolean> => {
    const size = await node.command('DBSIZE')
    return size.kind === 'integer' && Number(size.value) > 0
  }
  await until('the first key to be back', count)
  begun.kill('SIGINT')
  assert.deepEqual(await once(begun, 'exit'), [130, null])
  assert.deepEqual(readdirSync(temporary), [])
  const leader = await cluster.leader()
  const bringing = bring()
  await until('more keys to be back', count)
  await leader.kill()
  await bringing
  const survivor = cluster.running[0] ?? node
  assert.ok((await removeUnfinished(survivor)) <= 1, 'only the run that was interrupted leaves a part')
  const states = await statesOf(survivor)
  for (let database = 0; database < 16; database++) assert.equal(states.get(database), expected.get(database))
})

test('a key of a lease that has ended does not come back, unless it had left that lease', async () => {
  const { host, httpPort } = (await cluster.leader()).options
  const ask = (method: string, path: string, body = '{}'): Promise<Response> =>
    fetch(`http://${host}:${httpPort}/v1/${path}`, {
      method,
      headers: { 'content-type': 'application/json' },
      body,
    })
  const { id } = (await (await ask('POST', 'leases', '{"ttl":"10m"}')).json()) as { id: number }
  for (const path of [`lock:held?lease=${id}&`, `lock:left?lease=${id}&`, 'lock:left?'])
    await ask('PUT', `kv/${path}db=3`)
  assert.equal((await runKvorum(words('backup', '--to', place))).status, 0)
  for (const path of [`leases/${id}`, 'kv/lock:left?db=3']) assert.ok((await ask('DELETE', path, '')).ok)
  assert.equal((await bring('--match', 'lock:*'))[0], 'Keys: 1 restored, 0 already present, 1 expired')
  assert.equal((await fetch(`http://${host}:${httpPort}/v1/kv/lock:held?db=3`)).status, 404)
})

test('long values stop neither the comparison nor the restore of other rows', async () => {
  const node = await cluster.leader()
  const run = async (text: string): Promise<string> => `${await rowsOf(node, text, { dialect: 'postgres' })}`
  await run(`CREATE TABLE long_log (n int, b bytea, at timestamptz[], c char(3)[], v text[]);
    INSERT INTO long_log VALUES (1, convert_to(repeat('a', 2000000), 'utf8'), '{2020-01-01}', '{a}', NULL),
      (2, NULL, NULL, NULL, ARRAY[repeat('"', 9000000)]), (3, 'a', '{infinity}', '{}', '{a}')`)
  assert.equal((await runKvorum(words('backup', '--to', place))).status, 0)
  await run('DELETE FROM long_log WHERE n = 3')
  await bring('--table', 'default.long_log')
  assert.equal(await run('SELECT n FROM long_log ORDER BY n'), '1,2,3')
})
