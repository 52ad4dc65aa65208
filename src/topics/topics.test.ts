/** Tests of topics (Q20): their statements, and the messages that each way of changing a table writes. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandRow } from '../engine/commands/command-table.ts'
import { decodeMessage, type TopicMessage } from '../engine/topics/messages.ts'
import { messageRange, topicRange } from '../engine/topics/topic-keys.ts'
import { must } from '../lib/assert.ts'
import { limits } from '../protocol/limits.ts'
import { topicRetention } from '../services/jobs/topic-retention.ts'
import { runLeaderJobs } from '../testing/leader-jobs.ts'
import { until } from '../testing/live/live-node.ts'
import { LOW_ROW_LIMIT, lowerRowLimit } from '../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { TestAccount } from '../testing/queries/accounts.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

const OPERATIONS = ['INSERT', 'UPDATE', 'DELETE']

function sources(table: string, rest = ''): string {
  return OPERATIONS.map((op) => `ALTER TOPIC feed ADD SOURCE ${table} ON ${op} ${rest}`).join('; ')
}

function oidOf({ executor }: SqlNode): number {
  return must(executor.engine.tables.definitions.topic('default', 'feed'), 'topic').oid
}

/** What the store has, whatever the partition's state says. */
function stored(node: SqlNode, partition = 0): TopicMessage[] {
  const { from, to } = messageRange(oidOf(node), partition, 0, Number.MAX_SAFE_INTEGER)
  return node.executor.store.range(from, to, 1e6).map(decodeMessage)
}

function changes(node: SqlNode): string[] {
  return stored(node).map(({ op, key }) => `${op} ${key}`)
}

function payloads(node: SqlNode): string[] {
  return stored(node).map(({ payload }) => `${payload}`.replace(/,"_seq".*/, '}'))
}

async function classic(script: string): Promise<SqlNode> {
  const node = new SqlNode().withBackfill()
  await node.rows(`CREATE TOPIC feed; ${script}`)
  return node
}

/** Returns the SQLSTATE and message of the first error, or ''. */
async function run(session: LocalSession, ...statements: string[]): Promise<string> {
  for (const statement of statements) {
    const answer = await session.query(statement)
    if ('error' in answer) return `${answer.error.C} ${answer.error.M}`
  }
  return ''
}

async function postgres(...statements: string[]): Promise<LocalSession> {
  const session = new LocalSession()
  const table = 'CREATE TABLE t (id int PRIMARY KEY, v int)'
  assert.equal(await run(session, 'CREATE TOPIC feed', table, ...statements), '')
  return session
}

test("the statements answer with KalamDB's messages, and are audited", async () => {
  const node = new SqlNode()
  await node.rows('CREATE NAMESPACE app; CREATE TABLE app.t (id INT PRIMARY KEY, v INT)')
  const expect = async (statement: string, message: string | RegExp): Promise<void> => {
    const actual = await node.message(statement)
    if (typeof message === 'string') assert.equal(actual, message)
    else assert.match(actual, message)
  }
  await expect('CREATE TOPIC app.t PARTITIONS 2', "Created topic 'app.t' with 2 partition(s)")
  await expect('CREATE TOPIC app.T', "Topic 'app.t' already exists")
  await expect('CREATE TOPIC IF NOT EXISTS app.t', 'Topic app.t already exists (IF NOT EXISTS)')
  await expect('CREATE TOPIC x PARTITIONS 0', /greater than 0/)
  await expect(`CREATE TOPIC x PARTITIONS ${limits.topicPartitions + 1}`, /topicPartitions/)
  await expect('CREATE TOPIC x WITH (retention_seconds = -1)', /greater than 0 or NULL/)
  await expect('CREATE TOPIC x WITH (constructor = 1)', /Unknown topic option/)
  const add = 'ALTER TOPIC app.t ADD SOURCE t ON INSERT WHERE v >'
  await expect(`${add} 1`, "Added source app.t ON Insert to topic 'app.t'")
  await expect(`${add}    1`, "Route for app.t ON Insert already exists in topic 'app.t'")
  await expect(`${add} 2`, /another filter or payload/)
  await expect(`${add} random()`, /IMMUTABLE/)
  await expect(`${add} 1 WITH (payload = 'all')`, /Invalid payload mode/)
  await expect('ALTER TOPIC app.t ADD SOURCE system.users ON INSERT', /system.users/)
  await expect(
    'ALTER TOPIC app.t SET RETENTION WITH (retention_max_bytes = NULL)',
    "Updated retention for topic 'app.t': retention_seconds=Some(604800), retention_max_bytes=None",
  )
  const route = { table_id: 'app.t', op: 'Insert', payload_mode: 'Full', filter_expr: '(v > 1)' }
  assert.deepEqual(
    await node.rows(
      'SELECT name, partitions, retention_seconds, retention_max_bytes, routes FROM system.topics',
    ),
    [['app.t', 2, 604_800, null, JSON.stringify([{ ...route, partition_key_expr: null }])]],
  )
  await expect('ALTER TOPIC app.t CLEAR RETENTION', "Cleared retention for topic 'app.t'")
  await expect('ALTER TOPIC app.t DROP SOURCE t ON DELETE', "Topic 'app.t' has no source app.t ON Delete")
  await expect(
    'ALTER TOPIC app.t DROP SOURCE t ON INSERT',
    "Dropped source app.t ON Insert from topic 'app.t'",
  )
  await expect('CLEAR TOPIC app.t', "Cleared topic 'app.t'")
  await expect('DROP TOPIC app.t', "Dropped topic 'app.t'")
  await expect('DROP TOPIC app.t', "Topic 'app.t' does not exist")
  await expect('DROP TOPIC IF EXISTS app.t', /skipped/)
  const audited = await node.rows("SELECT DISTINCT action FROM system.audit_log WHERE action LIKE '%TOPIC'")
  assert.deepEqual(audited.flat().sort(), ['ALTER_TOPIC', 'CLEAR_TOPIC', 'CREATE_TOPIC', 'DROP_TOPIC'])
})

test('only administrators manage topics', async () => {
  const node = await classic('CREATE TABLE t (id INT PRIMARY KEY, v INT)')
  await node.rows(sources('t', 'WHERE v > 0'))
  const { principal } = new TestAccount('worker', 'service')
  for (const text of [
    'CREATE TOPIC x',
    'ALTER TOPIC feed CLEAR RETENTION',
    'CLEAR TOPIC feed',
    'DROP TOPIC feed',
    'ALTER TABLE t DROP COLUMN v CASCADE',
  ])
    assert.match(await node.message(text, principal), /Admin privileges.*TOPIC/, text)
})

test('Q20: the bytes of a payload and a key are frozen', async () => {
  const node = await classic(`
    CREATE TABLE t (b TEXT, a BIGINT, d DOUBLE, m DECIMAL(6, 2), y BYTES, j JSON, s TIMESTAMP, PRIMARY KEY (b, a));
    ${sources('t')};
    INSERT INTO t VALUES ('é"', 7, 0.1, 1.5, X'00ff', '{"k":1}', '2026-01-01 00:00:00');
    DELETE FROM t`)
  const cells = '"b":"é\\"","a":"7","d":0.1,"m":"1.50","y":[0,255],"j":"{\\"k\\":1}","s":1767225600000000'
  assert.deepEqual(
    stored(node).map(({ offset, user, key, payload }) => [offset, user, key, `${payload}`]),
    [false, true].map((isDeleted, offset) => [
      offset,
      'root',
      '{"a":"7","b":"é\\""}',
      `{${cells},"_seq":"${offset + 1}","_deleted":${isDeleted},"_table":"default:t"}`,
    ]),
  )
})

test('a source has its own operation, filter and payload', async () => {
  const node = await classic(`
    CREATE TABLE t (id INT PRIMARY KEY, v INT, w TEXT);
    ALTER TOPIC feed ADD SOURCE t ON INSERT WHERE v > 0 WITH (payload = 'key');
    ALTER TOPIC feed ADD SOURCE t ON UPDATE WITH (payload = 'diff');
    ALTER TOPIC feed ADD SOURCE t ON DELETE WHERE v IS NULL;
    INSERT INTO t VALUES (1, 1, 'a'), (2, 0, 'b'), (3, NULL, 'c');
    UPDATE t SET v = NULL, w = 'a' WHERE id = 1;
    DELETE FROM t WHERE id < 3`)
  assert.deepEqual(payloads(node), ['{"id":1}', '{"id":1,"v":null}', '{"id":1,"v":null,"w":"a"}'])
})

test('Q20: upserts, key changes, cascades and commits publish, and what is undone does not', async () => {
  const child = 'CREATE TABLE c (id text PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE)'
  const session = await postgres(child, sources('t'), sources('c'))
  let seen = 0
  const expect = async (statements: string[], published: string[], error = /^$/): Promise<void> => {
    assert.match(await run(session, ...statements), error)
    assert.deepEqual(changes(session.node).slice(seen), published, statements.join('; '))
    seen += published.length
  }
  await expect(['INSERT INTO t VALUES (1, 1)', "INSERT INTO c VALUES ('a', 1)"], ['insert 1', 'insert a'])
  await expect(
    ['INSERT INTO t VALUES (1, 2), (2, 2) ON CONFLICT (id) DO UPDATE SET v = 2'],
    ['update 1', 'insert 2'],
  )
  await expect(['INSERT INTO t VALUES (1, 2) ON CONFLICT DO NOTHING'], [])
  await expect(['UPDATE t SET id = 3 WHERE id = 1'], ['delete 1', 'insert 3', 'update a'])
  await expect(['DELETE FROM t WHERE id = 3'], ['delete 3', 'delete a'])
  await expect(["INSERT INTO c VALUES ('b', 2), ('c', 9)"], [], /^23503/)
  await expect(['BEGIN', 'INSERT INTO t VALUES (4, 4)', 'ROLLBACK'], [])
  await expect(['BEGIN', 'INSERT INTO t VALUES (4, 4), (5, 5)', 'UPDATE t SET v = 0', 'SAVEPOINT s'], [])
  await expect(
    ['DELETE FROM t', 'ROLLBACK TO s', 'DELETE FROM t WHERE id = 5', 'COMMIT'],
    ['update 2', 'insert 4'],
  )
  await expect(['TRUNCATE t CASCADE', 'INSERT INTO t SELECT 6, 6'], ['insert 6'])
  await expect(['DROP TABLE t CASCADE', "INSERT INTO c VALUES ('d', 1)"], ['insert d'])
})

test('a message names the owner of its row, and all changes of a row are in one partition', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE TOPIC feed PARTITIONS 3; CREATE USER TABLE t (id INT PRIMARY KEY, v INT); ${sources('t')};
    CREATE USER ann WITH PASSWORD 'a long password' ROLE user`)
  const values = Array.from({ length: 30 }, (_, id) => `(${id}, 0)`).join(', ')
  await node.rows(`EXECUTE AS USER 'ann' (INSERT INTO t VALUES ${values})`)
  await node.rowsAs(await node.principalOf('ann'), 'UPDATE t SET v = 1')
  const partitions = [0, 1, 2].map((partition) => stored(node, partition))
  assert.deepEqual(
    partitions.map(({ length }) => length),
    [22, 22, 16],
  )
  for (const messages of partitions) {
    const keysOf = (op: string): unknown[] => messages.filter((each) => each.op === op).map(({ key }) => key)
    assert.deepEqual(keysOf('update'), keysOf('insert'))
    assert.ok(messages.every(({ user, offset }, at) => user === 'ann' && offset === at))
  }
})

test('Q20: an error in a filter fails the statement', async () => {
  const session = await postgres(sources('t', 'WHERE 10 / v > 1'))
  assert.match(await run(session, 'INSERT INTO t VALUES (1, 1), (2, 0)'), /filter of topic 'default.feed'/)
  assert.deepEqual([await session.node.rows('SELECT id FROM t'), changes(session.node)], [[], []])
})

test('a payload that no consumer could receive fails the statement', async () => {
  const node = await classic(`CREATE TABLE t (id INT PRIMARY KEY, v TEXT); ${sources('t')}`)
  const insert = `INSERT INTO t VALUES (1, REPEAT('"', ${limits.topicPayloadBytes / 2}))`
  assert.match(await node.message(insert), /limit topicPayloadBytes/)
  assert.deepEqual(changes(node), [])
})

test('a filter follows renames and new labels, and keeps its columns and types from changing', async () => {
  const session = await postgres(
    "CREATE TYPE mood AS ENUM ('sad', 'ok')",
    'ALTER TABLE t ADD m mood',
    "ALTER TOPIC feed ADD SOURCE t ON INSERT WHERE m >= 'ok' AND v > 0",
    "ALTER TYPE mood ADD VALUE 'glad'",
    "ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'",
    'ALTER TABLE t RENAME v TO w',
    'ALTER TABLE t RENAME TO u',
    "INSERT INTO u VALUES (1, 1, 'sad'), (2, 1, 'glad'), (3, 0, 'fine')",
  )
  const routes = async (): Promise<string> => `${await session.node.rows('SELECT routes FROM system.topics')}`
  assert.deepEqual(payloads(session.node), ['{"id":2,"w":1,"m":"glad"}'])
  assert.match(await routes(), /"default.u".*m +>= +'fine' +AND +w +> 0/)
  assert.match(await run(session, 'ALTER TABLE u ALTER w TYPE bigint'), /^0A000.*filter of topic/)
  assert.match(await run(session, 'ALTER TABLE u DROP w'), /^2BP01/)
  assert.equal(await run(session, 'DROP TYPE mood CASCADE'), '')
  assert.equal(await routes(), '[]')
})

test('a topic moves and goes with its namespace', async () => {
  const session = await postgres(
    'CREATE SCHEMA a',
    'CREATE TOPIC a.x',
    'ALTER TOPIC a.x ADD SOURCE t ON INSERT',
  )
  const names = async (): Promise<string> => `${await session.node.rows('SELECT name FROM system.topics')}`
  assert.match(await run(session, 'DROP SCHEMA a'), /^2BP01/)
  assert.equal(await run(session, 'ALTER SCHEMA a RENAME TO b', 'INSERT INTO t VALUES (1, 1)'), '')
  assert.equal(await names(), 'default.feed,b.x')
  assert.equal(await run(session, 'DROP SCHEMA b CASCADE', 'INSERT INTO t VALUES (2, 1)'), '')
  assert.equal(await names(), 'default.feed')
})

test('Q20: what would change rows without messages is refused', async () => {
  const session = await postgres(sources('t'), 'INSERT INTO t VALUES (0, 0)')
  assert.match(await run(session, 'ALTER TABLE t ALTER v TYPE text'), /^0A000 a table rewrite/)
  assert.match(
    await run(session, 'BEGIN', 'DELETE FROM t', 'TRUNCATE t'),
    /^0A000 this statement after writes/,
  )
  assert.equal(await run(session, 'ROLLBACK'), '')
  assert.deepEqual(changes(session.node), ['insert 0'])
})

test('Q20: a source cannot be added under a large transaction', async (t) => {
  t.after(lowerRowLimit())
  const load = `INSERT INTO t SELECT n, n FROM generate_series(1, ${LOW_ROW_LIMIT + 1}) n`
  const add = 'ALTER TOPIC feed ADD SOURCE t ON INSERT'
  const session = await postgres('BEGIN', load, 'SAVEPOINT s')
  assert.match(await run(session, add), /^0A000/)
  const added = run(new LocalSession(session.node), add)
  await until(() => session.node.executor.engine.locks.stats.waiters === 1)
  assert.equal(await run(session, 'ROLLBACK TO s', 'COMMIT'), '')
  assert.equal(await added, '')
  assert.equal(await run(session, 'INSERT INTO t VALUES (0, 0)'), '')
  assert.deepEqual(changes(session.node), ['insert 0'])
})

test('CLEAR keeps the offsets, DROP leaves no rows, and both can be rolled back', async () => {
  const session = await postgres(sources('t'), 'INSERT INTO t VALUES (1, 1), (2, 2)')
  const { node } = session
  assert.equal(await run(session, 'BEGIN', 'CLEAR TOPIC feed', 'DROP TOPIC feed', 'ROLLBACK'), '')
  assert.equal(stored(node).length, 2)
  assert.equal(await run(session, 'BEGIN', 'CLEAR TOPIC feed', 'INSERT INTO t VALUES (3, 3)', 'COMMIT'), '')
  assert.deepEqual(
    stored(node).map(({ offset, key }) => [offset, key]),
    [[2, '3']],
  )
  const { from, to } = topicRange(oidOf(node))
  assert.equal(await run(session, 'DROP TOPIC feed', 'DELETE FROM t'), '')
  assert.deepEqual(node.executor.store.range(from, to, 1), [])
})

test('retention removes the oldest messages, by size and by age', async () => {
  const node = new SqlNode()
  const load = 'INSERT INTO t SELECT n, 0 FROM generate_series(1000, 2199) n'
  await node.rows(`CREATE TOPIC feed; CREATE TABLE t (id INT PRIMARY KEY, v INT); ${sources('t')}`)
  assert.equal(await run(new LocalSession(node), load), '')
  const { executor } = node
  const jobs = runLeaderJobs([topicRetention(executor.engine)], executor.store, {
    leaderTimeMs: () => executor.engine.stampMs,
    submit: ({ code, args }, done) =>
      executor.execute({ spec: commandRow(code), database: 0, args }, node.options(), done),
  })
  let ticks = 0
  const trimmedTo = (offset: number): Promise<void> =>
    until(() => {
      jobs.tick(5_000 * ticks++)
      return stored(node)[0]?.offset === offset
    })
  const { from, to } = messageRange(oidOf(node), 0, 1_199, 1_200)
  const size = must(executor.store.range(from, to, 1)[0], 'message').value.length
  await node.rows(
    `ALTER TOPIC feed SET RETENTION WITH (retention_max_bytes = ${100 * size}, retention_seconds = 60)`,
  )
  await trimmedTo(1_100)
  await node.rows('ALTER TOPIC feed SET RETENTION WITH (retention_max_bytes = NULL)')
  executor.pass(40_000)
  await node.rows('DELETE FROM t WHERE id = 1000')
  executor.pass(40_000)
  await trimmedTo(1_200)
})
