/** Triggers on the routes and at the limits that PostgreSQL lacks. trigger-firing.sql has the other cases. */

import assert from 'node:assert/strict'
import { after, type TestContext, test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { extendedTest } from '../../../testing/extended.ts'
import { lowerLimits, lowerRowLimit } from '../../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession, RecordedOutput } from '../../../testing/postgres/local-session.ts'
import { COPY_DONE, copyData, exchange, query } from '../../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../../testing/postgres/port-fixture.ts'
import { fieldsOf, type WireClient } from '../../../testing/postgres/wire-client.ts'
import { TestAccount } from '../../../testing/queries/accounts.ts'
import { SpilledList } from '../../transaction/state/transaction-file.ts'

after(lowerRowLimit())

const MANY = 3 * limits.sqlChangedRows
const TABLES = 'CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE log (what text, n int)'

/** The function has the name of the trigger. */
function trigger(name: string, when: string, body: string): string {
  return `CREATE OR REPLACE FUNCTION ${name}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; RETURN NEW; END $$;
    CREATE OR REPLACE TRIGGER ${name} ${when} EXECUTE FUNCTION ${name}()`
}

/** Logs each call with the number of rows that it sees in t. */
function logging(name: string, when: string): string {
  return trigger(name, when, `INSERT INTO log SELECT '${name}', count(*) FROM t`)
}

const LOGGED = 'SELECT what, count(*), min(n), max(n) FROM log GROUP BY 1 ORDER BY 1'
const ON_INSERT = [
  logging('a', 'BEFORE INSERT ON t'),
  trigger('b', 'BEFORE INSERT ON t FOR EACH ROW', 'IF NEW.id = 0 THEN RETURN NULL; END IF; NEW.n := 7'),
  logging('c', 'AFTER INSERT ON t FOR EACH ROW'),
  logging('d', 'AFTER INSERT ON t'),
]
const loggedInsert = (rows: number): string => `a,1,0,0;c,${rows},${rows},${rows};d,1,${rows},${rows}`

/** The rows of the last result, or the SQLSTATE of the first error. */
async function run(
  session: Pick<LocalSession, 'query'>,
  ...statements: string[]
): Promise<string | undefined> {
  let rows = ''
  for (const text of statements) {
    const answer = await session.query(text)
    if ('error' in answer) return answer.error.C
    rows = answer.rows.join(';')
  }
  return rows
}

async function sessionWith(...setup: string[]): Promise<LocalSession> {
  const session = new LocalSession()
  assert.equal(await run(session, TABLES, ...setup), '')
  return session
}

async function commandsOf(session: LocalSession, text: string): Promise<string> {
  const { executor } = session.node
  executor.isRecording = true
  executor.seen.length = 0
  assert.equal(await run(session, text), '')
  const names = executor.seen.map(({ command }) =>
    command.spec.name.replace('internal|', '').replace('held', 'commit'),
  )
  return names.filter((name) => /lock|commit|changerows/.test(name)).join(' ')
}

test('F7: a large statement fires each trigger once, and its AFTER triggers see all its rows', async () => {
  const session = await sessionWith(...ON_INSERT, trigger('e', 'BEFORE INSERT ON t', "RAISE NOTICE 'once'"))
  const connection = await session.connection()
  const output = new RecordedOutput(connection)
  connection.query(`INSERT INTO t SELECT generate_series(0, ${MANY})`, output)
  assert.equal(await output.ended, null)
  assert.deepEqual([output.tags, output.notices.length], [[`INSERT 0 ${MANY}`], 1])
  assert.equal(await run(session, LOGGED), loggedInsert(MANY))
  const sibling = 'INSERT INTO t VALUES (-NEW.id)'
  const nested = [trigger('f', 'BEFORE UPDATE ON t FOR EACH ROW', sibling), 'UPDATE t SET n = 1']
  assert.equal(await run(session, 'BEGIN', ...nested, 'SELECT count(*) FROM t'), `${2 * MANY}`)
  await run(session, 'ROLLBACK')
  assert.equal(
    await run(session, trigger('f', 'AFTER UPDATE ON t FOR EACH ROW', sibling), 'UPDATE t SET n = 1'),
    '',
  )
  assert.equal(await run(session, 'SELECT n, count(*) FROM t GROUP BY 1 ORDER BY 1'), `1,${MANY};7,${MANY}`)
})

test('F7: AFTER triggers continue when a large statement has checked its postponed keys', async () => {
  for (const key of ['FOREIGN KEY (n) REFERENCES t', 'UNIQUE (n) DEFERRABLE']) {
    const session = await sessionWith(
      `ALTER TABLE t ADD ${key}`,
      // This takes several time slices, so the statement must be woken afterward.
      trigger('b', 'AFTER INSERT ON t', 'FOR i IN 1..200000 LOOP NULL; END LOOP'),
      logging('a', 'AFTER INSERT ON t FOR EACH ROW'),
    )
    const insert = `INSERT INTO t SELECT n, n FROM generate_series(1, ${MANY}) n`
    assert.equal(await run(session, insert, LOGGED), `a,${MANY},${MANY},${MANY}`, key)
  }
})

test('F5: a transaction of small writes with triggers can become large', async () => {
  const count = 'UPDATE log SET n = n + 1'
  const inserts = Array.from({ length: MANY }, (_none, id) => `INSERT INTO t VALUES (${id})`)
  for (const [when, body] of [
    ['AFTER', count],
    ['AFTER', "INSERT INTO log VALUES ('a', 1), ('a', 0)"],
    ['BEFORE', count],
  ] as const) {
    const session = await sessionWith(
      "INSERT INTO log VALUES ('a', 0)",
      trigger('a', `${when} INSERT ON t FOR EACH ROW`, body),
    )
    assert.equal(await run(session, 'BEGIN', ...inserts, 'COMMIT', 'SELECT sum(n) FROM log'), `${MANY}`, body)
  }
})

test('F3: a batch shrinks if its triggers write too many rows', async () => {
  const rows = limits.sqlChangedRows / 2
  const session = await sessionWith(
    'INSERT INTO t VALUES (0); INSERT INTO log VALUES (NULL)',
    trigger(
      'a',
      'AFTER INSERT OR UPDATE ON t FOR EACH ROW',
      `INSERT INTO log (n) SELECT generate_series(1, ${rows})`,
    ),
    "SET wide_statements = 'batches'",
  )
  const writes = [`INSERT INTO t SELECT generate_series(1, ${MANY})`, 'UPDATE t SET n = 1 WHERE id > 0']
  assert.equal(await run(session, ...writes, 'SELECT count(n) FROM log'), `${2 * MANY * rows}`)
})

test('P23: SET CONSTRAINTS in a trigger leaves a large statement its checks', async () => {
  for (const mode of ['DEFERRED', 'IMMEDIATE']) {
    const session = await sessionWith(
      'ALTER TABLE t ADD FOREIGN KEY (n) REFERENCES t',
      trigger('a', `BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.id = ${MANY})`, `SET CONSTRAINTS ALL ${mode}`),
    )
    const insert = (parent: number): string =>
      `INSERT INTO t SELECT id, CASE id WHEN 1 THEN ${parent} END FROM generate_series(1, ${MANY}) id`
    assert.equal(await run(session, insert(-1)), '23503', mode)
    assert.equal(await run(session, insert(MANY)), '', mode)
  }
})

test('P12: a trigger cannot move a new row past the check of a NOT VALID key', async () => {
  const session = await sessionWith(
    'INSERT INTO t VALUES (8, -1)',
    'ALTER TABLE t ADD FOREIGN KEY (n) REFERENCES t NOT VALID',
    trigger('a', 'BEFORE INSERT ON t FOR EACH ROW', 'UPDATE t SET id = 100 WHERE id = 1'),
  )
  assert.equal(await run(session, 'INSERT INTO t VALUES (1, -1), (2, NULL)'), '23503')
  const move = 'UPDATE t SET id = id + 1'
  assert.equal(await run(session, 'BEGIN', move, move, 'COMMIT'), '')
  assert.equal(await run(session, 'INSERT INTO t VALUES (1, 10), (2, NULL)'), '')

  const insert = (from: number, rows: number): string =>
    `INSERT INTO t SELECT ${from} + generate_series(1, ${rows})`
  const stageAndMove = `${insert(1_000, limits.sqlChangedRows - 2)}; UPDATE t SET id = 101 WHERE id = 3`
  const staging = trigger('a', 'BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.id = 4)', stageAndMove)
  assert.equal(await run(session, 'DELETE FROM t', staging, 'BEGIN', insert(10_000, MANY)), '')
  assert.equal(await run(session, 'INSERT INTO t VALUES (3, -1), (4, NULL)'), '23503')
})

test('F8: a large cascade fires for each child, and a trigger cannot leave an orphan', async () => {
  const session = await sessionWith(
    `INSERT INTO t SELECT generate_series(1, ${MANY})`,
    'CREATE TABLE child (parent int REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE)',
    'INSERT INTO child SELECT id FROM t, generate_series(1, 2)',
    logging('a', 'AFTER DELETE ON child FOR EACH ROW'),
    trigger(
      'undo',
      'BEFORE UPDATE OR DELETE ON child FOR EACH ROW',
      "IF TG_OP = 'UPDATE' THEN RETURN OLD; END IF",
    ),
  )
  for (const text of ['DELETE FROM t WHERE id = 1', 'UPDATE t SET id = 0 WHERE id = 1', 'DELETE FROM t'])
    assert.equal(await run(session, text), '23503', text)
  assert.equal(await run(session, 'DROP TRIGGER undo ON child', 'DELETE FROM t', LOGGED), `a,${2 * MANY},0,0`)
})

test('F8: the error of an action shows no row of a table that the writer may not read', async () => {
  const root = await sessionWith('INSERT INTO t VALUES (1)')
  await root.node.rows(
    "CREATE TABLE secret (id INT PRIMARY KEY, parent INT NOT NULL) WITH (ACCESS_LEVEL = 'DBA')",
  )
  await run(
    root,
    'ALTER TABLE secret ADD FOREIGN KEY (parent) REFERENCES t ON DELETE SET NULL',
    'INSERT INTO secret VALUES (42, 1)',
    trigger('a', 'AFTER UPDATE ON secret FOR EACH ROW', 'NULL'),
  )
  const service = new LocalSession(root.node, { principal: new TestAccount('app', 'service').principal })
  assert.equal(await run(service, 'DELETE FROM t'), '23000')
})

test('F26: a routine in WHEN has no privilege that the author of the trigger lacks', async () => {
  const root = await sessionWith(
    'CREATE FUNCTION peek() RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN RETURN EXISTS (TABLE secret); END $$',
  )
  await root.node.rows("CREATE TABLE secret (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'DBA')")
  const service = new LocalSession(root.node, { principal: new TestAccount('app', 'service').principal })
  assert.equal(await run(service, logging('a', 'AFTER INSERT ON t WHEN (peek())')), '')
  assert.equal(await run(root, 'SELECT peek()'), 'f')
  assert.equal(await run(root, 'INSERT INTO t VALUES (1)'), '42501')
})

test('F3: requests in classic fire triggers, also in transactions and for TRUNCATE', async () => {
  const session = await sessionWith(...ON_INSERT, logging('e', 'BEFORE TRUNCATE ON t'))
  await session.node.rows('INSERT INTO t (id) VALUES (0), (1)')
  assert.deepEqual(await session.node.rows('SELECT id, n FROM t'), [[1, 7]])
  await session.node.rows('BEGIN; INSERT INTO t (id) VALUES (2); UPDATE t SET n = 1; COMMIT')
  await session.node.rows('TRUNCATE t')
  assert.equal(await run(session, LOGGED), 'a,2,0,1;c,2,1,2;d,2,1,2;e,1,2,2')
})

test('F2: a transaction whose snapshot is older than a trigger does not miss it', async () => {
  const admin = await sessionWith('INSERT INTO t VALUES (1)')
  const old = new LocalSession(admin.node, { processId: 2 })
  for (const [at, text] of ['UPDATE t SET n = 1 WHERE id = 1', 'UPDATE t SET n = (SELECT 1)'].entries()) {
    await run(old, 'ROLLBACK', 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'TABLE log')
    await run(admin, logging(`a${at}`, 'AFTER UPDATE ON t FOR EACH ROW'))
    assert.equal(await run(old, text), '40001')
  }
})

test('F2: a local run does not use a timestamp trigger that was replaced after its snapshot', async () => {
  const admin = await sessionWith(
    'INSERT INTO t VALUES (1)',
    trigger('a', 'BEFORE UPDATE ON t FOR EACH ROW', 'NEW.n := 1'),
  )
  const old = new LocalSession(admin.node, { processId: 2 })
  await run(old, 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'TABLE log')
  await run(
    admin,
    "CREATE OR REPLACE FUNCTION a() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := 2; RETURN NEW; END'",
  )
  assert.equal(await run(old, 'UPDATE t SET n = 0 WHERE id = 1 RETURNING n'), '2')
})

test('F9: only a trigger that cannot change a result leaves an update one command', async () => {
  const session = await sessionWith('ALTER TABLE t ADD updated timestamptz', 'INSERT INTO t VALUES (1, 1)')
  for (const [body, assignment, commands] of [
    ['NEW.updated := now()', 'n = n + 1', 'changerows'],
    ['NEW.updated = CURRENT_TIMESTAMP', "updated = '2001-01-01'", 'changerows'],
    ["NEW.updated = timezone('utc', now())", 'updated = now()', 'changerows'],
    ['NEW.n := OLD.n + 1', 'n = 0', 'changerows'],
    ['NEW.n := OLD.n + 1', 'n = n * 2', 'lock commit'],
    ['NEW.n := NEW.n + 1', 'n = 0', 'lock commit'],
    ['NEW.updated := clock_timestamp()', 'n = 0', 'lock commit'],
    [`NEW.updated := ${' '.repeat(10_000)}now()`, 'n = 0', 'lock commit'],
  ] as const) {
    assert.equal(await run(session, trigger('a', 'BEFORE UPDATE ON t FOR EACH ROW', body)), '')
    assert.equal(await commandsOf(session, `UPDATE t SET ${assignment} WHERE id = 1`), commands, body)
  }
  await run(session, trigger('a', 'BEFORE UPDATE ON t FOR EACH ROW', 'NEW.n := 1 / 0'))
  assert.equal(await run(session, 'UPDATE t SET n = 0 WHERE id = 2'), '')
})

test('F7: rows share their lock command unless a BEFORE trigger may use tables', async () => {
  const session = await sessionWith(trigger('a', 'BEFORE INSERT ON t FOR EACH ROW', 'NEW.n := abs(NEW.id)'))
  assert.equal(await commandsOf(session, 'INSERT INTO t VALUES (1), (2), (3)'), 'lock lock commit')
})

async function copyClient(t: TestContext): Promise<WireClient> {
  const client = await (await postgresFixtureFor(t)).root()
  assert.equal(await run(client, TABLES, ...ON_INSERT), '')
  return client
}

function copy(first: number, last: number): Buffer[] {
  const lines = Array.from({ length: last - first + 1 }, (_none, at) => `${first + at}\n`)
  return [query('COPY t (id) FROM STDIN'), copyData(lines.join('')), COPY_DONE]
}

test('F3: a COPY of any size is one statement to its triggers, and an error names its line', async (t) => {
  const client = await copyClient(t)
  assert.equal(await exchange(client, ...copy(1, 0)), 'G C(COPY 0) Z')
  assert.equal(await run(client, LOGGED), 'a,1,0,0;d,1,0,0')
  for (const rows of [3, MANY]) {
    await run(client, 'TRUNCATE t, log')
    assert.equal(await exchange(client, ...copy(0, rows)), `G C(COPY ${rows}) Z`)
    assert.equal(await run(client, LOGGED), loggedInsert(rows))
    client.socket.write(Buffer.concat(copy(-rows, 1)))
    const errors = (await client.untilReady())
      .filter(({ type }) => type === 'E')
      .map(({ body }) => fieldsOf(body))
    assert.deepEqual(
      errors.map(({ C, W }) => [C, W]),
      [['23505', `COPY t, line ${rows + 2}`]],
    )
    assert.equal(await run(client, 'SELECT count(*), min(n) FROM t'), `${rows},7`)
  }
})

test('F3: in batches, the row triggers of each batch commit with it', async (t) => {
  const client = await copyClient(t)
  await run(client, "SET wide_statements = 'batches'")
  assert.equal(await exchange(client, ...copy(0, MANY)), `G C(COPY ${MANY}) Z`)
  assert.equal(await run(client, "SELECT count(*), min(n) < max(n) FROM log WHERE what = 'c'"), `${MANY},t`)
  await run(
    client,
    'DROP TRIGGER a ON t; DROP TRIGGER c ON t; DROP TRIGGER d ON t',
    trigger('e', 'AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW', "INSERT INTO log VALUES ('e', 1)"),
    trigger('f', `BEFORE DELETE ON t FOR EACH ROW WHEN (OLD.id = ${MANY})`, "RAISE 'kept'"),
    'TRUNCATE log',
  )
  assert.equal(await exchange(client, query('INSERT INTO t SELECT -id FROM t')), `C(INSERT 0 ${MANY}) Z`)
  assert.equal(await exchange(client, query('UPDATE t SET n = n + 1 WHERE id > 0')), `C(UPDATE ${MANY}) Z`)
  assert.equal(
    await run(client, 'SELECT sum(n), (SELECT count(*) FROM log) FROM t'),
    `${15 * MANY},${2 * MANY}`,
  )
  assert.equal(await run(client, 'TRUNCATE log', 'DELETE FROM t'), '57014')
  const accounted = 'SELECT count(*) > 0, count(*) + (SELECT count(*) FROM t) FROM log'
  assert.equal(await run(client, accounted), `t,${2 * MANY}`)
})

const AUDIT = 'INSERT INTO audit (n) VALUES (NEW.n)'
const BUMP = 'UPDATE t SET n = n + 1 WHERE id = 1'
const AUDITED = 'SELECT t.n, audit.id, audit.n FROM t LEFT JOIN audit ON true ORDER BY 2'
const auditing = (body: string): string => trigger('a', 'AFTER UPDATE ON t FOR EACH ROW', body)

function audited(body = AUDIT): Promise<LocalSession> {
  const table = 'CREATE TABLE audit (id serial PRIMARY KEY, n int UNIQUE)'
  return sessionWith(table, 'INSERT INTO t VALUES (1, 0)', auditing(body))
}

test('F6: a final insert travels in the commit, and fails like any other', async () => {
  const session = await audited(`IF TG_OP = 'UPDATE' THEN ${AUDIT}; END IF`)
  assert.equal(await commandsOf(session, BUMP), 'lock commit')
  assert.equal(await run(session, 'SELECT lastval()'), '1')
  const connection = await session.connection()
  const output = new RecordedOutput(connection)
  connection.query('UPDATE t SET n = 1 WHERE id = 1', output)
  assert.match(JSON.stringify(await output.ended), /23505.*function a\(\)/s)
  assert.equal(await run(session, BUMP, 'BEGIN', BUMP, 'ROLLBACK', AUDITED), '2,1,1;2,3,2')
  assert.equal(await run(session, auditing(`${AUDIT}; RETURN NULL`)), '')
  assert.equal(await commandsOf(session, BUMP), 'lock commit')
})

test('F6: an insert does not commit if anything can fail after it', async () => {
  const session = await audited()
  assert.equal(await run(session, `${BUMP}; SELECT 1 / 0`), '22012')
  for (const setup of [
    auditing(`${AUDIT}; RAISE 'no'`),
    auditing(`${AUDIT}; RETURN 1 / (NEW.n - 1)`),
    auditing(`FOR i IN 1..2 LOOP ${AUDIT}; END LOOP`),
    `${auditing(AUDIT)}; CREATE TRIGGER b AFTER UPDATE ON t FOR EACH ROW EXECUTE FUNCTION a()`,
    trigger('b', 'AFTER UPDATE ON t', "RAISE 'no'"),
  ]) {
    assert.equal(await run(session, setup), '')
    assert.notEqual(await run(session, BUMP), '', setup)
    assert.equal(await run(session, AUDITED), '0,,', setup)
  }
})

test('F6: a final insert that meets a lock waits, and sees what its holder has done', async () => {
  const session = await audited()
  const other = new LocalSession(session.node)
  assert.equal(await run(other, 'BEGIN', 'LOCK TABLE audit'), '')
  const waiting = run(session, BUMP, AUDITED)
  while ((await run(other, 'SELECT count(*) FROM pg_locks WHERE NOT granted')) === '0');
  assert.equal(await run(other, 'SAVEPOINT s', 'SELECT FROM t FOR UPDATE NOWAIT'), '55P03')
  const seven = trigger('b', 'BEFORE INSERT ON audit FOR EACH ROW', 'NEW.n := 7')
  assert.equal(await run(other, 'ROLLBACK TO s', seven, 'COMMIT'), '')
  assert.equal(await waiting, '1,1,7')
})

extendedTest('F8: a write takes the actions of all foreign keys that can reference a table', async () => {
  const session = await sessionWith('INSERT INTO t VALUES (1, 0)')
  const keysPerTable = 125
  const columns = Array.from(
    { length: keysPerTable },
    (_none, at) => `c${at} int REFERENCES t ON DELETE CASCADE`,
  )
  for (let table = 0; table < limits.sqlReferences / keysPerTable; table++)
    assert.equal(await run(session, `CREATE TABLE child${table} (${columns.join(', ')})`), '')
  assert.equal(await run(session, logging('a', 'AFTER DELETE ON child0'), 'DELETE FROM t', LOGGED), 'a,1,0,0')
})

test('F40: transition tables and deferred events spill, and a savepoint restores the events', async (t) => {
  const session = await sessionWith(
    trigger(
      'a',
      'AFTER UPDATE ON t REFERENCING OLD TABLE o NEW TABLE n',
      "INSERT INTO log SELECT 'a', sum(n.n - o.n) FROM o JOIN n USING (id)",
    ),
    trigger(
      'b',
      'AFTER UPDATE ON t DEFERRABLE INITIALLY DEFERRED FOR EACH ROW',
      "IF NEW.id % 10 = 0 THEN INSERT INTO log VALUES ('b', NEW.n); END IF",
    ).replace('OR REPLACE TRIGGER', 'CONSTRAINT TRIGGER'),
    `INSERT INTO t SELECT n, 0 FROM generate_series(1, ${MANY}) n`,
  )
  t.after(lowerLimits({ sqlWriteSetBytes: 4_000 }))
  let reads = 0
  const { read } = SpilledList.prototype
  t.mock.method(SpilledList.prototype, 'read', function (this: SpilledList, part: number) {
    reads++
    return read.call(this, part)
  })
  const update = 'UPDATE t SET n = n + 2'
  assert.equal(
    await run(
      session,
      'BEGIN',
      update,
      'SAVEPOINT s',
      'SET CONSTRAINTS b IMMEDIATE',
      'ROLLBACK TO s',
      LOGGED,
    ),
    `a,1,${2 * MANY},${2 * MANY}`,
  )
  assert.equal(
    await run(session, 'COMMIT', LOGGED),
    `a,1,${2 * MANY},${2 * MANY};b,${Math.floor(MANY / 10)},2,2`,
  )
  assert.ok(reads > 0)
  assert.equal(session.node.executor.hosts.meta.transactionMemory.bytes, 0)
})

test('F40: a request fires its deferred triggers, and no final insert commits before them', async () => {
  const session = await sessionWith(
    trigger('a', 'AFTER INSERT ON t INITIALLY DEFERRED FOR EACH ROW', 'PERFORM 1 / NEW.n').replace(
      'OR REPLACE TRIGGER',
      'CONSTRAINT TRIGGER',
    ),
    trigger('b', 'AFTER INSERT ON t FOR EACH ROW', "INSERT INTO log VALUES ('b', NEW.n)"),
  )
  assert.equal(await run(session, 'INSERT INTO t VALUES (1, 0)'), '22012')
  for (const text of ['INSERT INTO t VALUES (1, 0)', 'BEGIN; INSERT INTO t VALUES (1, 0); COMMIT'])
    await assert.rejects(session.node.rows(text), /ivision by zero/)
  assert.equal(await run(session, 'INSERT INTO t VALUES (1, 1)', LOGGED), 'b,1,1,1')
})

test('F40: a role reads transition tables without privileges, but no table of the same name', async () => {
  const session = await sessionWith(
    'CREATE TABLE secret (id int); INSERT INTO secret VALUES (42); CREATE ROLE writer',
    'GRANT CONNECT ON DATABASE kvorum TO writer',
    'GRANT INSERT ON t, log TO writer; CREATE TABLE commands (command text); GRANT INSERT ON commands TO writer',
    trigger(
      'a',
      'AFTER INSERT ON t REFERENCING NEW TABLE secret',
      "INSERT INTO log SELECT 'a', id FROM secret",
    ),
    trigger(
      'b',
      'AFTER INSERT ON commands REFERENCING NEW TABLE secret',
      'EXECUTE (SELECT command FROM secret)',
    ),
    'SET ROLE writer',
  )
  const command = (text: string): ReturnType<typeof run> =>
    run(session, `INSERT INTO commands VALUES ('${text}')`)
  assert.equal(await command('SELECT * FROM secret'), '')
  assert.equal(await command('SELECT * FROM public.secret'), '42501')
  assert.equal(await command('DELETE FROM secret'), '0A000')
  assert.equal(await run(session, 'INSERT INTO t VALUES (7, 0)', 'RESET ROLE', LOGGED), 'a,1,7,7')
})
