/** SQL on a cluster with shards. Whatever is not refused must answer as it does without them. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SqlRequest } from '../../api/sql.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { groupOfOwner } from '../../protocol/shards.ts'
import type { RaftGroup } from '../../replica/raft-group.ts'
import { nextVersion } from '../../sql/schema/definition.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { intercept } from '../../testing/patch.ts'
import { type ClusterSqlClient, clientOf } from '../../testing/queries/cluster-client.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { replaced } from '../schema/change-schema.ts'
import { type HomeAnchor, Transaction } from '../transaction/state/transaction.ts'

const SHARDS = 2
const CROSS_GROUP = /^ERROR 0A000 USER table 'default\.\w+' is in a shard/
const POSTGRES = { dialect: 'postgres' } as const
const SETUP = [
  "CREATE USER ann WITH PASSWORD 'a-long-password' ROLE service",
  "CREATE USER bob WITH PASSWORD 'a-long-password' ROLE service",
  'CREATE USER TABLE notes (id int PRIMARY KEY, tag int, body text)',
  'CREATE USER TABLE counted (id serial PRIMARY KEY, n int)',
  'CREATE TABLE tags (id int PRIMARY KEY, name text)',
  "INSERT INTO tags VALUES (1, 'red'), (2, 'blue')",
]
const JOIN = 'SELECT n.id, name FROM notes n JOIN tags t ON t.id = tag ORDER BY 1'

function start(shards = SHARDS, names = ['n1']) {
  const cluster = new SmallCluster({ params: { shards }, names })
  const root = clientOf(cluster)
  for (const text of SETUP) succeed(root, text)
  return { cluster, root, ann: clientOf(cluster, 'ann', names.length - 1), bob: clientOf(cluster, 'bob') }
}

function succeed(client: ClusterSqlClient, ...texts: readonly string[]): void {
  for (const text of texts) assert.doesNotMatch(client.query(text), /^ERROR/, text)
}

function keyed(key: string): Partial<SqlRequest> {
  return { ...POSTGRES, idempotency: { key: Buffer.from(key), fingerprint: Buffer.alloc(32) } }
}

function groupOf({ machine }: ClusterSqlClient, id: number) {
  const { meta, shards } = must(machine.node, 'node').groups
  return must([meta, ...shards][id], 'group')
}

const EVERYWHERE = [
  "INSERT INTO notes VALUES (1, 1, current_user), (2, 2, 'b') RETURNING *",
  'SELECT * FROM notes WHERE id = 1',
  "UPDATE notes SET body = body || '!' WHERE tag > 0",
  JOIN,
  'SELECT (SELECT count(*) FROM tags), count(*) FROM tagged',
  'INSERT INTO notes SELECT id + 10, id, name FROM tags',
  'INSERT INTO notes SELECT max(id) + 1 FROM notes',
  'UPDATE notes SET body = name FROM tags t WHERE t.id = tag AND notes.id = 2',
  'INSERT INTO tags SELECT id + 100, body FROM notes',
  'DELETE FROM tags WHERE id - 100 IN (SELECT id FROM notes) RETURNING name',
  'INSERT INTO counted (n) VALUES (1), (2) RETURNING id',
  'UPDATE counted SET id = DEFAULT WHERE n = 1 RETURNING id',
  "INSERT INTO notes VALUES (1000 + nextval('counted_id_seq'))",
  "SELECT nextval('counted_id_seq') FROM notes WHERE id = 1",
  'BEGIN; INSERT INTO notes VALUES (20); DELETE FROM notes WHERE id = 11; COMMIT',
  'BEGIN; INSERT INTO notes VALUES (21); INSERT INTO counted (n) VALUES (3); COMMIT',
  'BEGIN; DELETE FROM notes; SELECT count(*) FROM notes; ROLLBACK; UPDATE tags SET name = name WHERE id = 0',
  'DO $$ BEGIN FOR i IN 30..32 LOOP INSERT INTO notes VALUES (i); END LOOP; END $$',
  "SELECT count(*) FROM notes, pg_class WHERE relname = 'notes'",
  "INSERT INTO notes SELECT 60 FROM pg_class WHERE relname = 'notes'",
  'SELECT count(*) FROM notes, pg_roles WHERE rolname = current_user',
  'SELECT id FROM notes WHERE id < 3 ORDER BY 1 FOR UPDATE',
  "INSERT INTO events VALUES (1, '[1,0]'), (2, '[0,1]')",
  'SELECT name FROM events JOIN tags USING (id) ORDER BY 1',
  'SELECT * FROM counted ORDER BY 1',
  'SELECT * FROM notes ORDER BY 1',
]
const ON_CONNECTION = [
  'BEGIN',
  'SAVEPOINT early',
  "SELECT nextval('counted_id_seq'), count(*) FROM tags",
  'LOCK TABLE notes IN ROW EXCLUSIVE MODE',
  'INSERT INTO notes VALUES (40, 1)',
  'SET CONSTRAINTS ALL IMMEDIATE',
  'SELECT count(*) FROM tags',
  `DECLARE c CURSOR FOR ${JOIN}`,
  'FETCH ALL c',
  'ROLLBACK TO early',
  'COPY counted (n) FROM STDIN',
  'PREPARE p AS INSERT INTO notes VALUES ($1)',
  'EXECUTE p(41)',
  'COMMIT',
  'BEGIN',
  "UPDATE tags SET name = 'green' WHERE id = 1",
  JOIN,
  'SELECT id FROM notes WHERE id = 41',
  'COMMIT',
  'BEGIN ISOLATION LEVEL SERIALIZABLE',
  'SELECT 1',
  'UPDATE notes SET tag = 2 WHERE tag IS NULL',
  "SELECT relname FROM pg_class WHERE relname = 'notes'",
  'COMMIT',
  "SET wide_statements = 'batches'",
  'COPY notes (id) FROM STDIN',
  'CREATE TABLE copied AS SELECT id FROM notes',
  'SELECT count(*), (SELECT sum(id) FROM counted) FROM copied',
]
const AS_ROOT = [
  "EXECUTE AS USER 'ann' (INSERT INTO counted (n) VALUES (9) RETURNING id)",
  "EXECUTE AS USER 'bob' (SELECT id FROM notes ORDER BY 1)",
  "EXECUTE AS USER 'bob' (SELECT id FROM events ORDER BY COSINE_DISTANCE(v, '[0,1]') LIMIT 1)",
  'SELECT count(*) FROM notes',
  "SELECT metric_value FROM system.stats WHERE metric_name = 'total_rows'",
]

test('M14: statements on every route answer as they do without shards, and rows are only in their home', () => {
  const [plain, sharded] = [0, SHARDS].map((shards) => {
    const { cluster, root, ann, bob } = start(shards, ['n1', 'n2', 'n3'])
    succeed(root, `CREATE VIEW tagged AS ${JOIN}`)
    const answers = [
      root.request(
        'CREATE STREAM TABLE events (id INT PRIMARY KEY, v EMBEDDING(2)) WITH (TTL_SECONDS = 600)',
      ),
      ...EVERYWHERE.map((text, at) => `${text}: ${bob.request(text, keyed(`${at}`))}`),
      ...[...EVERYWHERE, ...ON_CONNECTION].map((text) => `${text}: ${ann.query(text, '50\n51\n')}`),
    ]
    cluster.pass(200)
    return { root, answers: [...answers, ...AS_ROOT.map((text) => `${text}: ${root.request(text)}`)] }
  })
  const { root, answers } = must(sharded, 'cluster')
  assert.deepEqual(answers, plain?.answers)
  assert.deepEqual(
    answers.filter((answer) => answer.includes('ERROR')),
    [],
  )
  const hasRows = (name: string): boolean[] =>
    [0, 1, 2].map((id) => {
      const { tables } = groupOf(root, id).state
      return tables.rowsOf(must(tables.definitions.table('default', name), name).id) > 0
    })
  assert.deepEqual(
    [hasRows('notes'), hasRows('tags')],
    [
      [false, true, true],
      [true, false, false],
    ],
  )
})

test('O16: a shard takes a large commit, in a transaction and outside of one', (t) => {
  t.after(lowerLimits({ sqlChangedRows: 10, sqlCommitRows: 40, sqlHolderLocks: 40 }))
  const { root, ann } = start()
  for (const client of [root, ann]) {
    succeed(
      client,
      'BEGIN',
      'INSERT INTO notes SELECT generate_series(1, 40)',
      'COMMIT',
      'UPDATE notes SET id = id + 1',
      'INSERT INTO notes VALUES (1)',
    )
    succeed(client, 'DELETE FROM notes', 'INSERT INTO notes SELECT generate_series(1, 41)')
  }
})

test('M14: what needs two homes is refused without an effect, and the error names both objects', () => {
  const { root } = start()
  const [user, shared] = ['INSERT INTO notes VALUES (1)', 'INSERT INTO tags VALUES (3)']
  const cases = [
    [`${user}; ${shared}`, /SHARED table 'default.tags'.*separate/],
    [`${shared}; ${user}`, /SHARED table 'default.tags'.*separate/],
    [`WITH w AS (${user}) ${shared}`, /'default.tags'/],
    [`DO $$ BEGIN ${user}; ${shared}; END $$`, /'default.tags'/],
    [`${user}; SELECT * FROM tags FOR SHARE`, /'default.tags'/],
    ['LOCK TABLE notes, tags', /'default.tags'/],
    [`${user}; CREATE TABLE fresh (id int)`, /a schema change/],
    [`CREATE TABLE fresh (id int); ${user}`, /a schema change/],
    ['TRUNCATE notes; SELECT * FROM notes', /a schema change/],
    [`${user}; SELECT pg_advisory_lock(1)`, /an advisory lock/],
    [`SELECT pg_advisory_xact_lock(1); ${user}`, /an advisory lock/],
  ] as const
  for (const [text, other] of cases) {
    for (const answer of [
      root.query(`BEGIN; ${text}; COMMIT`),
      root.request(`BEGIN; ${text}; COMMIT`, POSTGRES),
    ]) {
      assert.match(answer, CROSS_GROUP, `${text}: ${answer}`)
      assert.match(answer, other)
    }
    succeed(root, 'ROLLBACK')
  }
  const counts = ['notes', 'tags', 'pg_locks', "pg_class WHERE relname = 'fresh'"]
  assert.equal(root.query(`SELECT ${counts.map((from) => `(SELECT count(*) FROM ${from})`)}`), '0|2|0|0')
})

test('M14: a routine cannot move the transaction of its statement to another group', () => {
  const { root, ann } = start()
  succeed(
    root,
    "CREATE FUNCTION note() RETURNS int LANGUAGE sql AS 'INSERT INTO counted (n) VALUES (1) RETURNING n'",
    `CREATE FUNCTION tag() RETURNS trigger LANGUAGE plpgsql AS
      'BEGIN DELETE FROM tags WHERE id = 2; RETURN NEW; END'`,
    'CREATE TRIGGER a BEFORE UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION tag()',
    'CREATE TRIGGER b AFTER DELETE ON notes FOR EACH ROW EXECUTE FUNCTION tag()',
  )
  succeed(ann, 'INSERT INTO notes VALUES (1)')
  const accepted = [
    'UPDATE notes SET tag = 1',
    'DELETE FROM notes WHERE id = 1',
    'UPDATE tags SET name = note()',
    'SELECT note() FROM tags FOR UPDATE',
    'SELECT note(), pg_advisory_lock(1)',
  ].filter((text) => !CROSS_GROUP.test(ann.query(text)))
  assert.deepEqual(accepted, [])
  assert.equal(ann.query('SELECT count(*) - (SELECT count(*) FROM counted) FROM tags'), '2')
})

test('M14: a statement needs only the groups of its tables', () => {
  const { ann, bob } = start()
  for (const id of [0, groupOfOwner('bob', SHARDS)])
    groupOf(ann, id).execute = (_command, _options, done) =>
      done({ reply: errorCodeReply('NO_QUORUM'), error: 'NO_QUORUM' })
  assert.equal(ann.request('INSERT INTO notes VALUES (1)', keyed('a')), 'OK 1')
  succeed(ann, 'BEGIN', 'UPDATE notes SET tag = 1', 'SELECT * FROM notes a, notes b', 'COMMIT')
  for (const answer of [ann.query(JOIN), bob.query('SELECT * FROM notes')]) assert.match(answer, /^ERROR/)
})

test('M14: a stale read does not use an index that its replica of the shard lacks', () => {
  const { cluster } = start(SHARDS, ['n1', 'n2', 'n3'])
  const shard = groupOfOwner('ann', SHARDS)
  const leader = cluster.machines.indexOf(cluster.leaderOf(shard))
  const reader = clientOf(cluster, 'ann', (leader + 1) % 3)
  const read = (): string =>
    reader.request('SELECT id FROM notes WHERE tag = 7', {}, { consistency: 'stale' })
  succeed(reader, 'INSERT INTO notes SELECT n, n FROM generate_series(1, 300) n')
  const replica = groupOf(reader, shard) as RaftGroup
  const { onFrame } = replica
  replica.onFrame = () => {}
  assert.equal(read(), '7')
  succeed(clientOf(cluster, 'root', leader), 'CREATE INDEX ON notes (tag)')
  succeed(reader, 'SELECT * FROM tags')
  assert.match(read(), /^ERROR/)
  replica.onFrame = onFrame
  assert.equal(read(), '7')
})

test('M15: a retained snapshot covers one group', () => {
  const { cluster, ann } = start()
  succeed(ann, 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT * FROM notes')
  succeed(clientOf(cluster, 'ann'), 'INSERT INTO notes VALUES (1, 1)')
  assert.equal(ann.query('SELECT count(*) FROM notes'), '0')
  assert.match(ann.query('SELECT * FROM tags'), CROSS_GROUP)
  // This is what pg_dump does.
  succeed(
    ann,
    'ROLLBACK',
    'BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY',
    'SELECT count(*) FROM pg_class',
  )
  succeed(ann, 'LOCK TABLE notes, tags IN ACCESS SHARE MODE', 'SELECT * FROM tags')
  assert.match(ann.query('SELECT * FROM notes WHERE id = 1'), CROSS_GROUP)
  assert.match(ann.request(`BEGIN; ${JOIN}; COMMIT`), /READ COMMITTED/)
})

test('M15: a query sees every SHARED row that was written before a USER row that it sees', () => {
  const { cluster, ann } = start()
  const writer = clientOf(cluster, 'ann')
  const waiting: (() => void)[] = []
  for (const group of [groupOf(ann, 0), groupOf(ann, groupOfOwner('ann', SHARDS))]) {
    const snapshot = group.snapshot.bind(group)
    group.snapshot = (options, done) => void waiting.push(() => snapshot(options, done))
  }
  const answer = ann.start(JOIN.replace('JOIN', 'LEFT JOIN'))
  for (const id of [3, 4]) {
    cluster.until('the query asks for a snapshot', () => waiting.length > 0)
    succeed(writer, `INSERT INTO tags VALUES (${id}, 'new')`, `INSERT INTO notes VALUES (${id}, ${id})`)
    ann.machine.sim.process.schedule(0, 'snapshot', must(waiting.pop(), 'snapshot'))
  }
  assert.equal(answer(), '3|new')
})

test('M8: a schema change fails the transactions of a shard with 40001, and their connections continue', () => {
  const { cluster, root, ann, bob } = start()
  const waiter = clientOf(cluster, 'ann')
  succeed(ann, 'INSERT INTO notes VALUES (1, 0)', 'BEGIN', 'UPDATE notes SET tag = 5', 'SAVEPOINT s')
  succeed(bob, 'BEGIN', 'INSERT INTO notes VALUES (1)')
  const update = waiter.start('UPDATE notes SET tag = tag + 1 WHERE id = 1 RETURNING tag')
  const { locks } = groupOf(ann, groupOfOwner('ann', SHARDS)).state
  cluster.until('the update waits', () => locks.holders().some(({ waiting }) => waiting !== null))
  assert.equal(root.query('SELECT count(*) FROM pg_locks WHERE NOT granted'), '1')
  succeed(root, 'ALTER TABLE notes ADD extra int')
  assert.equal(update(), '1')
  for (const answer of [ann.query('SELECT * FROM notes'), ann.query('ROLLBACK TO s'), bob.query('COMMIT')])
    assert.match(answer, /^ERROR 40001/)
  succeed(ann, 'ROLLBACK', 'BEGIN', 'DELETE FROM notes', 'COMMIT')
  succeed(bob, 'INSERT INTO notes VALUES (1)')
  assert.ok([ann, bob, waiter].every(({ isTerminated }) => !isTerminated))
})

test('M16: a session with an advisory lock can read its shard, but not write there', () => {
  const { ann } = start()
  succeed(ann, 'INSERT INTO notes VALUES (1)', 'SELECT pg_advisory_lock(id) FROM notes')
  assert.match(ann.query('DELETE FROM notes'), /an advisory lock/)
  assert.equal(ann.query('SELECT pg_advisory_unlock(id) FROM notes'), 't')
  assert.equal(ann.query('DELETE FROM notes'), 'DELETE 1')
})

test("M16: a shard's transaction draws after a transaction that alters the sequence, and keeps its row locks", () => {
  const { cluster, root, ann } = start()
  succeed(root, 'BEGIN', 'ALTER SEQUENCE counted_id_seq RESTART 70')
  succeed(ann, 'BEGIN', 'INSERT INTO notes VALUES (1)')
  const insert = ann.start('INSERT INTO counted (n) VALUES (1) RETURNING id')
  const { locks } = groupOf(ann, 0).state
  cluster.until('the draw waits', () => locks.holders().some(({ waiting }) => waiting !== null))
  succeed(root, 'COMMIT')
  assert.equal(insert(), '70')
  assert.equal(locks.holders().length, 0)
  assert.match(clientOf(cluster, 'ann').query('SET lock_timeout = 50; INSERT INTO notes VALUES (1)'), /55P03/)
  succeed(ann, 'COMMIT')
})

test('M16: a keyed step has one answer, even if its table has since gone or moved to the other group', () => {
  const { root } = start()
  const requests = [
    'INSERT INTO counted (n) VALUES (1) RETURNING id',
    "EXECUTE AS USER 'ann' (INSERT INTO counted VALUES (7) RETURNING id)",
    "EXECUTE AS USER 'bob' (INSERT INTO counted VALUES (7) RETURNING id)",
    'INSERT INTO tags VALUES (3); INSERT INTO later VALUES (1)',
    'INSERT INTO notes VALUES (1); DROP TABLE notes; CREATE TABLE notes (id int)',
  ]
  const send = (): string[] => requests.map((text, at) => root.request(text, keyed(`${at}`)))
  const first = send()
  assert.deepEqual(first.slice(0, 3), ['1', '7', '7'])
  assert.deepEqual(send(), first)
  succeed(root, 'DROP TABLE counted', 'CREATE USER TABLE later (id int PRIMARY KEY)')
  assert.deepEqual(send(), first)
  assert.equal(root.query('SELECT id FROM notes UNION ALL SELECT id FROM later'), '')
})

test("M16: a minimum revision refers to the meta group, and a shard's messages reach topics and listeners", () => {
  const { cluster, root, ann } = start()
  for (let n = 0; n < 20; n++) cluster.run(root.machine, ['set', 'key', `${n}`])
  const listener = clientOf(cluster, 'ann')
  succeed(listener, 'LISTEN news')
  succeed(root, 'CREATE TOPIC changes', 'ALTER TOPIC changes ADD SOURCE notes ON INSERT')
  succeed(ann, "BEGIN; NOTIFY news, 'hello'; INSERT INTO notes VALUES (1, 1); COMMIT")
  const options = { consistency: 'stale', minRevision: groupOf(ann, 0).state.revision } as const
  assert.ok(options.minRevision > groupOf(ann, groupOfOwner('ann', SHARDS)).state.revision)
  assert.equal(ann.request(JOIN, {}, options), '1|red')
  assert.equal(ann.request('INSERT INTO counted (n) VALUES (1)', {}, options), 'OK 1')
  cluster.until('the notification arrives', () => listener.connection.takeNotification()?.payload === 'hello')
  assert.match(root.request('CONSUME FROM changes FROM EARLIEST'), /\|ann\|insert$/i)
})

test('M16: a write that needs the other group refuses to return a provisional _seq', () => {
  const { ann } = start()
  const drawing = 'INSERT INTO counted (n) VALUES (1) RETURNING'
  for (const text of [
    `${drawing} _seq`,
    `BEGIN; ${drawing} _seq AS version; DELETE FROM notes; COMMIT`,
    'INSERT INTO notes (id) SELECT id FROM tags RETURNING _seq + 0',
  ]) {
    for (const answer of [ann.query(text), ann.request(text)])
      assert.match(answer, /^ERROR 0A000 RETURNING _seq/)
    succeed(ann, 'ROLLBACK')
  }
  assert.equal(ann.request(`${drawing} *`), '1|1||false')
  assert.equal(ann.query('UPDATE counted SET id = DEFAULT WHERE _seq > 0 RETURNING id'), '2')
})

test('M16: LOCK TABLE refuses the modes that would have to block other shards', () => {
  const { root } = start()
  succeed(root, 'CREATE VIEW own AS SELECT id FROM notes')
  for (const target of ['notes', 'own IN SHARE MODE', 'notes IN SHARE UPDATE EXCLUSIVE MODE'])
    assert.match(root.query(`ROLLBACK; BEGIN; LOCK TABLE ${target}`), /^ERROR 0A000 LOCK TABLE/)
  succeed(root, 'ROLLBACK; BEGIN; LOCK TABLE tags')
})

test("P13: an ordinary user's new column does not end the open transaction of another account", () => {
  const { cluster, root, ann, bob } = start()
  succeed(root, "CREATE USER eve WITH PASSWORD 'a-long-password'")
  const eve = clientOf(cluster, 'eve')
  for (const writer of [ann, bob]) {
    succeed(writer, 'BEGIN', 'INSERT INTO notes VALUES (1)')
    assert.match(eve.query('ALTER TABLE notes ADD extra int'), /^ERROR 55P03/)
    succeed(writer, 'COMMIT')
  }
  succeed(eve, 'ALTER TABLE notes ADD extra int')
})

test('M11: replicas refuse a change that was planned for an empty sharded table', () => {
  const { cluster, root } = start()
  const meta = groupOf(root, 0)
  const table = must(meta.state.tables.definitions.table('default', 'notes'), 'table')
  const replies = [true, false].map((isEmpty) => {
    const tables = [{ ...replaced(table, nextVersion(table)), isEmpty }]
    const command = {
      code: internalCommands.changeSchema.code,
      args: [encodeSchemaChange({ namespaces: [], tables })],
    }
    return cluster.ask(root.machine, (_node, done) => meta.submit(command, ({ reply }) => done(`${reply}`)))
  })
  assert.deepEqual(replies, [':0\r\n', ':1\r\n'])
})

test('M14: a read that is routed to the wrong group fails, instead of finding no rows', (t) => {
  const { ann } = start()
  const bugs: string[] = []
  const { fixHome } = Transaction.prototype
  t.mock.method(
    Transaction.prototype,
    'fixHome',
    function (this: Transaction, _home: ReadDeps, anchor: HomeAnchor) {
      for (const host of this.host.hosts.all)
        t.mock.method(host, 'onBug', ({ message }: Error) => bugs.push(message))
      fixHome.call(this, { host: this.host, reads: this.reads }, anchor)
    },
  )
  assert.match(ann.query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM notes'), /^ERROR XX000/)
  assert.deepEqual(bugs, ['A table was read outside its group'])
})

function subscribe(
  cluster: SmallCluster,
  client: ClusterSqlClient,
  table: string,
  from: number | null = null,
) {
  const feed = { events: [] as string[], seq: 0 }
  const request = {
    id: table,
    connection: 'c',
    sql: `SELECT id FROM ${table}`,
    from,
    lastRows: null,
    batchRows: 10,
  }
  feed.seq = cluster.ask<number>(client.machine, (node, settled) =>
    node.live.open(request, client.options(), {
      hasRoom: true,
      opened() {},
      batch: (rows) => feed.events.push(...rows.map(([id]) => `row ${id}`)),
      change: ({ kind, key }) => feed.events.push(`${kind} ${key}`),
      settled,
      ended: (code) => {
        feed.events.push(code)
        settled(0)
      },
    }),
  )
  return feed
}

test("M16: a live query follows its rows' group, resumes on another node, and ends by KILL or revocation", () => {
  const { cluster, root, ann, bob } = start(SHARDS, ['n1', 'n2', 'n3'])
  succeed(ann, 'INSERT INTO notes VALUES (1)')
  const own = subscribe(cluster, ann, 'notes')
  const feeds = [own, subscribe(cluster, ann, 'tags'), subscribe(cluster, bob, 'notes')]
  succeed(root, 'ALTER TABLE notes ADD extra int')
  succeed(bob, 'INSERT INTO notes VALUES (9)', 'DELETE FROM tags WHERE id = 1')
  succeed(ann, 'INSERT INTO notes VALUES (2)', 'DELETE FROM notes WHERE id = 1')
  feeds.push(subscribe(cluster, clientOf(cluster, 'ann', 1), 'notes', own.seq))
  succeed(root, `KILL LIVE QUERY '${root.request('SELECT live_id FROM system.live')}'`, 'DROP USER ann')
  cluster.until('all have ended', () => cluster.machines.every(({ node }) => node?.live.count === 0))
  assert.deepEqual(
    feeds.map(({ events }) => events.join(', ')),
    [
      'row 1, insert 2, delete 1, UNAUTHORIZED',
      'row 1, row 2, delete 1, UNAUTHORIZED',
      'insert 9, KILLED',
      'insert 2, delete 1, UNAUTHORIZED',
    ],
  )
})

test('Q14: a live query does not resume on a table that has replaced one of the other group', () => {
  const { cluster, root, ann } = start()
  for (const kind of ['USER', 'SHARED']) {
    cluster.pass(100)
    succeed(ann, 'INSERT INTO tags VALUES (7)')
    const { seq } = subscribe(cluster, ann, 'tags')
    cluster.pass(100)
    succeed(root, 'DROP TABLE tags', `CREATE ${kind} TABLE tags (id int PRIMARY KEY)`)
    succeed(ann, 'INSERT INTO tags VALUES (8)')
    assert.deepEqual(subscribe(cluster, ann, 'tags', seq).events, ['RESUME_TOO_OLD'], kind)
  }
})

test('M16: a cursor that gives back sequence values after its commit leaves no lock in a shard', () => {
  const { cluster, root, ann } = start(SHARDS, ['n1', 'n2', 'n3'])
  succeed(
    ann,
    'INSERT INTO notes VALUES (1)',
    'BEGIN',
    "DECLARE c CURSOR FOR SELECT nextval('counted_id_seq') FROM generate_series(1, 9000)",
    'FETCH 2 c',
  )
  cluster.pass(200)
  succeed(ann, 'COMMIT; SELECT * FROM notes FOR UPDATE')
  cluster.pass(200)
  assert.equal(root.query('SELECT count(*) FROM pg_locks'), root.query('SELECT 0'))
})

test("P11: among the owner's other writes, a large request in a shard ends after a few attempts", (t) => {
  const { cluster, ann } = start()
  succeed(ann, `INSERT INTO notes (id, tag) VALUES ${Array.from({ length: 60 }, (_, id) => `(${id}, 0)`)}`)
  t.after(lowerLimits({ sqlChangedRows: 20, sqlCommitRows: 40 }))
  const rivals = Array.from({ length: 10 }, () => clientOf(cluster, 'ann'))
  for (const rival of rivals) succeed(rival, 'SELECT 1')
  let attempts = 0
  t.after(
    intercept(Transaction.prototype, 'useSnapshot', ({ original }, ...args) => {
      original(...args)
      rivals[attempts++]?.start('UPDATE notes SET tag = tag - 1 WHERE id = 0')
    }),
  )
  assert.doesNotMatch(ann.request('UPDATE notes SET tag = tag + 1 WHERE id + 0 > 0', POSTGRES), /^ERROR/)
  assert.ok(attempts > 1 && attempts <= 4, `${attempts} attempts`)
})
