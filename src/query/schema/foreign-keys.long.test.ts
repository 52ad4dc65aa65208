/** Tests of foreign keys that dialect scripts cannot express: concurrent sessions, privileges and hidden indexes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** Runs the statements one by one. Returns the rows of the last, or the first SQLSTATE. */
async function run(session: LocalSession, ...statements: readonly string[]): Promise<string> {
  let rows = ''
  for (const text of statements) {
    const answer = await session.query(text)
    if ('error' in answer) return `${answer.error.C}`
    rows = answer.rows.join(' ')
  }
  return rows
}

async function family(action = '', node?: SqlNode): Promise<LocalSession> {
  const session = new LocalSession(node)
  const created = await run(
    session,
    'CREATE TABLE p (id int PRIMARY KEY, u int UNIQUE, note text)',
    `CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p ${action}, u int REFERENCES p (u))`,
    'INSERT INTO p VALUES (1, 10), (2, 20), (3, 30)',
    'INSERT INTO c VALUES (1, 1)',
  )
  assert.equal(created, '')
  return session
}

test('P25: a violation names its constraint, table and values', async () => {
  const session = await family()
  const inserted = 'insert or update on table "c" violates foreign key constraint'
  for (const [text, expected] of Object.entries({
    'INSERT INTO c VALUES (2, 9)': {
      n: 'c_p_fkey',
      M: `${inserted} "c_p_fkey"`,
      D: 'Key (p)=(9) is not present in table "p".',
    },
    'DELETE FROM p': {
      n: 'c_p_fkey',
      M: 'update or delete on table "p" violates foreign key constraint "c_p_fkey" on table "c"',
      D: 'Key (id)=(1) is still referenced from table "c".',
    },
    'ALTER TABLE c ADD FOREIGN KEY (p) REFERENCES p (u)': {
      n: 'c_p_fkey1',
      M: `${inserted} "c_p_fkey1"`,
      D: 'Key (p)=(1) is not present in table "p".',
    },
  }))
    assert.deepEqual(await session.query(text), { error: { C: '23503', s: 'public', t: 'c', ...expected } })
})

const CASCADE = 'ON DELETE CASCADE'
/** The key's options, an open transaction, a statement that waits for it, and its outcome after COMMIT and ROLLBACK. */
const RACES = [
  ['', 'INSERT INTO c VALUES (2, 2)', 'DELETE FROM p WHERE id = 2', '23503', ''],
  ['', 'INSERT INTO c VALUES (2, NULL, 20)', 'UPDATE p SET u = 21 WHERE id = 2', '23503', ''],
  ['', 'DELETE FROM p WHERE id = 2', 'INSERT INTO c VALUES (2, 2)', '23503', ''],
  ['', 'UPDATE p SET u = 21 WHERE id = 2', 'UPDATE c SET u = 20', '23503', ''],
  ['', 'DELETE FROM c', 'DELETE FROM p WHERE id = 1', '', '23503'],
  ['', 'UPDATE c SET id = 5', 'DELETE FROM p WHERE id = 1', '23503', '23503'],
  ['INITIALLY DEFERRED', 'DELETE FROM p WHERE id = 2', 'INSERT INTO c VALUES (2, 2)', '23503', ''],
  [CASCADE, 'INSERT INTO c VALUES (2, 2)', 'DELETE FROM p WHERE id = 2', '', ''],
  [CASCADE, 'UPDATE c SET p = 2', 'DELETE FROM p WHERE id = 1', '', ''],
  [CASCADE, 'DELETE FROM p WHERE id = 1', 'UPDATE c SET p = 2', '', ''],
] as const
const ORPHANS = 'SELECT id FROM c WHERE p NOT IN (SELECT id FROM p) OR u NOT IN (SELECT u FROM p)'

test('P13: a change waits for a transaction on the other side of a key', async () => {
  for (const [action, open, text, ...outcomes] of RACES) {
    for (const [at, end] of ['COMMIT', 'ROLLBACK'].entries()) {
      for (const isBlock of [false, true]) {
        const context = `${action}: ${open}; ${text}; ${end}`
        const first = await family(action)
        const second = new LocalSession(first.node)
        assert.equal(await run(first, 'BEGIN', open), '', context)
        const outcome = isBlock ? run(second, 'BEGIN', text, 'COMMIT') : run(second, text)
        const watcher = new LocalSession(first.node)
        let isOver = false
        void outcome.then(() => (isOver = true))
        while (!isOver && (await run(watcher, 'SELECT 1 FROM pg_locks WHERE NOT granted')) === '')
          await new Promise(setImmediate)
        assert.ok(!isOver, context)
        assert.equal(await run(first, end), '', context)
        assert.equal(await outcome, outcomes[at], context)
        assert.equal(await run(first, ORPHANS), '', context)
      }
    }
  }
})

test('P13: a reference blocks neither other references nor changes of other columns', async () => {
  const first = await family('INITIALLY DEFERRED')
  const second = new LocalSession(first.node)
  assert.equal(await run(first, 'BEGIN', 'INSERT INTO c VALUES (2, 2, 30)', 'INSERT INTO p VALUES (4)'), '')
  assert.equal(await run(second, "UPDATE p SET note = 'x'", 'INSERT INTO c VALUES (3, 3, 30)'), '')
  assert.equal(await run(second, 'INSERT INTO c VALUES (4, 4)'), '23503')
  assert.equal(await run(second, 'DELETE FROM p WHERE id = 2'), '')
  assert.equal(await run(first, 'COMMIT'), '23503')
})

test('P12: a hidden index exists exactly while no declared one serves, and is never listed', async () => {
  const session = await family(CASCADE)
  const { node } = session
  const hidden = (): string =>
    `${node.table('c').indexes.flatMap((index) => (index.isHidden ? index.columns : []))}`
  assert.deepEqual(await node.rows('SHOW INDEXES FROM c'), [])
  assert.equal(await run(session, "SELECT indexname FROM pg_indexes WHERE tablename = 'c'"), 'c_pkey')
  for (const [text, columns] of [
    ['CREATE INDEX i ON c (p, u)', '3'],
    ['CREATE INDEX partial ON c (u) WHERE u > 0', '3'],
    ['DROP INDEX i', '3,2'],
    ['ALTER TABLE c DROP CONSTRAINT c_u_fkey', '2'],
    ['CREATE INDEX i ON c (p)', ''],
    ['DROP INDEX i', '2'],
  ] as const) {
    assert.equal(await run(session, text), '')
    assert.equal(hidden(), columns, text)
  }
  assert.equal(await run(session, 'DELETE FROM p', 'SELECT count(*) FROM c'), '0')
})

test('P12: until its index is ready, a key scans a small table, and a write waits for a large one', async () => {
  const session = await family(CASCADE, new SqlNode({ clock: realClock }))
  await run(
    session,
    'TRUNCATE c',
    'CREATE INDEX i ON c (p, u)',
    'INSERT INTO c VALUES (-1, 1), (-2, 2)',
    'DROP INDEX i',
  )
  assert.equal(await run(session, 'DELETE FROM p WHERE id = 1', 'SELECT id FROM c'), '-2')
  await run(session, `INSERT INTO c SELECT n, 3 FROM generate_series(1, 2000) n`)
  const late = await session.node.answer('DELETE FROM p WHERE id = 2', [], { deadlineMs: 0 })
  assert.equal(late.error?.kind === 'sql' && late.error.failure.code, 'KEY_NOT_READY')
  const waiting = run(session, 'BEGIN', 'DELETE FROM p WHERE id = 2', 'COMMIT', 'SELECT min(id) FROM c')
  const other = new LocalSession(session.node.withBackfill())
  while ((await run(other, 'SELECT 1 FROM pg_locks')) === '') await new Promise(setImmediate)
  assert.equal(await run(other, 'CREATE TABLE starts_the_job ()'), '')
  assert.equal(await waiting, '1')
})

test('Q12: a key gives a user no power over other tables, and shows no hidden rows', async () => {
  const node = new SqlNode()
  for (const text of [
    "CREATE USER ann WITH PASSWORD 'long enough, 123' ROLE user",
    "CREATE USER app WITH PASSWORD 'long enough, 123' ROLE service",
    'CREATE USER TABLE notes (id INT PRIMARY KEY)',
    "CREATE TABLE p (id INT PRIMARY KEY) WITH (access_level = 'public')",
    "CREATE TABLE secrets (id INT PRIMARY KEY, p INT NOT NULL REFERENCES p ON DELETE SET NULL) WITH (access_level = 'dba')",
    'INSERT INTO p VALUES (1); INSERT INTO secrets VALUES (4711, 1)',
  ])
    await node.rows(text)
  const [ann, app] = [await node.principalOf('ann'), await node.principalOf('app')]
  for (const [principal, text, message] of [
    [ann, 'CREATE USER TABLE t (id INT PRIMARY KEY REFERENCES notes)', /reference table 'default.notes'/],
    [ann, 'ALTER TABLE notes ADD up INT REFERENCES notes', /alter table 'default.notes'/],
    [ann, 'CREATE USER TABLE t (id INT PRIMARY KEY, up INT REFERENCES t)', /created/],
    [app, 'CREATE TABLE u (id INT PRIMARY KEY REFERENCES secrets)', /read shared table/],
    [
      app,
      'CREATE TABLE u (id INT PRIMARY KEY REFERENCES notes)',
      /SHARED table "u" cannot reference USER table/,
    ],
    [
      app,
      'DELETE FROM p',
      /^a foreign key action violates a constraint of a table that only administrators may read$/,
    ],
  ] as const)
    assert.match(await node.message(text, principal), message)
})
