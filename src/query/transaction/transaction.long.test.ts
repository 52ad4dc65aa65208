/** Write sets: what a transaction reads of its own changes, what it commits, and its limits. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { SeededChoices } from '../../testing/random-choice.ts'

async function rows(session: LocalSession, sql: string) {
  const answer = await session.query(sql)
  assert.ok('rows' in answer, `${sql}: ${JSON.stringify(answer)}`)
  return answer.rows
}

async function errorCode(session: LocalSession, sql: string) {
  const answer = await session.query(sql)
  return 'error' in answer ? answer.error.C : null
}

async function twoSessions(...setup: string[]) {
  const a = new LocalSession()
  for (const sql of setup) await rows(a, sql)
  return [a, new LocalSession(a.node, { processId: 2 })] as const
}

for (const key of ['PRIMARY KEY', 'UNIQUE']) {
  test(`P11: a transaction reads and commits what autocommit would have stored (${key})`, async () => {
    const setup = [
      `CREATE TABLE t (id int ${key}, g int, v text)`,
      'CREATE INDEX ON t (g)',
      "INSERT INTO t SELECT n * 2, n % 50, 'stored' FROM generate_series(1, 1500) n",
    ]
    const [[inside, other], [outside]] = [await twoSessions(...setup), await twoSessions(...setup)]
    const before = await rows(other, 'SELECT * FROM t')
    const random = new SeededChoices(1)
    await rows(inside, 'BEGIN')
    for (let step = 0; step < 150; step++) {
      const [id, g] = [random.below(3100), random.below(50)]
      const sql = random.pick([
        `INSERT INTO t SELECT n, ${g}, 'new' FROM generate_series(${id}, ${id + 40}) n ON CONFLICT DO NOTHING`,
        `UPDATE t SET g = ${g}, v = 'moved' WHERE id BETWEEN ${id} AND ${id + 30} RETURNING id`,
        `UPDATE t SET id = id + ${10_000 * (step + 1)} WHERE g = ${g} AND id < ${id} RETURNING id`,
        `DELETE FROM t WHERE id BETWEEN ${id} AND ${id + 60} RETURNING v`,
        'SELECT * FROM t',
        'SELECT count(*) FROM t',
        `SELECT * FROM t WHERE id < ${id} ORDER BY id DESC LIMIT 70`,
        `SELECT * FROM t WHERE g IN (${g}, ${g + 2}, ${g + 5})`,
        `SELECT g FROM t WHERE g <= ${g} ORDER BY g DESC LIMIT 100`,
        `SELECT a.id, b.v FROM t a JOIN t b ON b.id = a.id + 1 WHERE a.g = ${g} ORDER BY 1`,
      ])
      assert.deepEqual(await inside.query(sql), await outside.query(sql), sql)
    }
    assert.deepEqual(await rows(other, 'SELECT * FROM t'), before)
    await rows(inside, 'COMMIT')
    for (const sql of ['SELECT * FROM t', 'SELECT count(*) FROM t', 'SELECT * FROM t WHERE g = 7'])
      assert.deepEqual(await rows(other, sql), await rows(outside, sql))
  })
}

test('P11: generated keys stay the same across attempts, and the commit assigns `_seq`', async () => {
  const [a, b] = await twoSessions(
    'CREATE TABLE t (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), n serial UNIQUE)',
  )
  await rows(a, 'BEGIN')
  const inserted = await rows(a, 'INSERT INTO t DEFAULT VALUES RETURNING id, n')
  assert.deepEqual(await rows(a, 'UPDATE t SET n = n RETURNING _seq'), [[null]])
  assert.deepEqual(await rows(a, 'UPDATE t SET n = s.n FROM t s RETURNING t._seq'), [[null]])
  assert.deepEqual(await rows(a, 'SELECT _seq FROM t'), [[null]])
  await rows(b, 'INSERT INTO t DEFAULT VALUES')
  await rows(a, 'COMMIT')
  await rows(b, 'INSERT INTO t DEFAULT VALUES')
  assert.deepEqual(await rows(b, 'SELECT id, n FROM t WHERE n = 1'), inserted)
  assert.deepEqual(await rows(b, 'SELECT n FROM t ORDER BY _seq'), [['2'], ['1'], ['3']])
})

async function userOf(node: SqlNode): Promise<LocalSession> {
  await node.rows("CREATE USER ann WITH PASSWORD 'secret-1'")
  return new LocalSession(node, { principal: await node.principalOf('ann') })
}

test('Q8: the statement that makes a write set too large fails, and a savepoint keeps the rest', async (t) => {
  t.after(lowerLimits({ sqlChangedRows: 50, sqlCommitRows: 200 }))
  const a = await userOf(new SqlNode())
  await a.node.rows('CREATE USER TABLE t (id INT PRIMARY KEY, v TEXT)')
  await rows(a, 'BEGIN')
  await rows(a, `INSERT INTO t SELECT generate_series(1, ${limits.sqlCommitRows})`)
  await rows(a, 'SAVEPOINT s')
  assert.equal(await errorCode(a, 'INSERT INTO t VALUES (0)'), '54000')
  await rows(a, 'ROLLBACK TO s')
  await rows(a, "UPDATE t SET v = repeat('x', 1000000) WHERE id <= 10")
  assert.equal(
    await errorCode(a, "UPDATE t SET v = repeat('x', 1000000) WHERE id BETWEEN 11 AND 20"),
    '54000',
  )
  await rows(a, 'ROLLBACK TO s')
  await rows(a, 'COMMIT')
  assert.deepEqual(await rows(a, 'SELECT count(*), count(v) FROM t'), [[`${limits.sqlCommitRows}`, '0']])
})

for (const [role, expected] of [
  ['user', [undefined, '53', '25']],
  ['root', [undefined]],
] as const)
  test(`Q11, L1: the versions that savepoints keep count as memory, or spill (${role})`, async () => {
    const a = role === 'user' ? await userOf(new SqlNode()) : new LocalSession()
    await a.node.rows('CREATE USER TABLE t (id INT PRIMARY KEY, v TEXT)')
    await rows(a, "INSERT INTO t VALUES (1, '')")
    const rewrite = "UPDATE t SET v = repeat('x', 8000000)"
    await rows(a, 'BEGIN')
    for (let round = 0; round < 10; round++) await rows(a, `SAVEPOINT s; ${rewrite}; RELEASE s`)
    const codes = []
    for (let round = 0; round < 10; round++) codes.push(await errorCode(a, `SAVEPOINT s; ${rewrite}`))
    assert.deepEqual(
      [...new Set(codes)].map((code) => code?.slice(0, 2)),
      expected,
    )
    await rows(a, 'ROLLBACK')
  })

test('P17: a serializable commit fails only for changes in what it has read', async () => {
  const [a, b] = await twoSessions(
    'CREATE TABLE t (id int PRIMARY KEY, g int)',
    'CREATE INDEX ON t (g)',
    'CREATE TABLE log (n int)',
    'INSERT INTO t SELECT n, n FROM generate_series(1, 1000) n',
  )
  const outcome = async (read: string, write: string) => {
    await rows(a, 'BEGIN ISOLATION LEVEL SERIALIZABLE')
    await rows(a, read)
    await rows(a, 'INSERT INTO log VALUES (1)')
    await rows(b, write)
    return errorCode(a, 'COMMIT')
  }
  assert.equal(await outcome('SELECT * FROM t WHERE id = 1', 'UPDATE t SET g = 0 WHERE id = 2'), null)
  assert.equal(await outcome('SELECT * FROM t WHERE id = 0', 'INSERT INTO t VALUES (0, 0)'), '40001')
  assert.equal(await outcome('SELECT * FROM t WHERE g = 5', 'UPDATE t SET g = 7 WHERE id = 6'), null)
  assert.equal(await outcome('SELECT * FROM t WHERE g = 5', 'UPDATE t SET g = 5 WHERE id = 6'), '40001')
  assert.equal(await outcome('SELECT * FROM t WHERE g = 5', 'UPDATE t SET g = 9 WHERE id = 6'), '40001')
  assert.equal(await outcome('SELECT * FROM t WHERE g = 5', 'DELETE FROM t WHERE id = 5'), '40001')
  assert.equal(
    await outcome('SELECT * FROM t WHERE id = 1', 'INSERT INTO t SELECT generate_series(2001, 4500)'),
    '40001',
  )
  assert.equal(await outcome('SELECT * FROM t WHERE id = 1', 'TRUNCATE t'), '40001')
  assert.deepEqual(await rows(b, 'SELECT count(*) FROM log'), [['2']])
})

test('P17: serializable transactions of two large tenants do not conflict', async () => {
  const [a, b] = await twoSessions(
    'CREATE TABLE t (id int PRIMARY KEY, tenant int, made int, n int); CREATE TABLE log (n int)',
    'CREATE INDEX ON t (tenant); CREATE INDEX ON t (made)',
    'INSERT INTO t SELECT g, CASE WHEN g <= 2000 THEN 1 ELSE 2 END, g, 0 FROM generate_series(1, 2300) g',
    'ANALYZE',
  )
  for (const text of [
    'SELECT sum(n) FROM t WHERE tenant = 1',
    'SELECT sum(n) FROM t WHERE tenant = 1 AND made > 0',
    'SELECT min(made), max(made) FROM t WHERE tenant = 1',
    'SELECT n FROM t WHERE tenant = 1 ORDER BY id LIMIT 1',
    'SELECT n FROM t WHERE tenant = 1 ORDER BY made DESC LIMIT 5',
    'SELECT n FROM t WHERE tenant = 1 ORDER BY made DESC, n LIMIT 5',
    'UPDATE t SET n = 1 WHERE tenant = 1 AND n = 5',
  ]) {
    // This caches the plan for read committed.
    await rows(a, text)
    for (const step of ['BEGIN ISOLATION LEVEL SERIALIZABLE', text, 'INSERT INTO log VALUES (1)'])
      await rows(a, step)
    await rows(b, 'UPDATE t SET n = n + 1 WHERE id = 2300')
    assert.equal(await errorCode(a, 'COMMIT'), null, text)
  }
})

for (const text of [
  "SELECT sum(n) FROM tasks WHERE tenant = 0 AND state = 'open'",
  'SELECT sum(n) FROM tasks WHERE tenant = 0 AND made > 1980',
  'SELECT sum(n) FROM projects p JOIN tasks t ON t.project = p.id WHERE p.tenant = 0',
  'SELECT n FROM projects p JOIN tasks t ON t.project = p.id WHERE p.tenant = 0 ORDER BY made DESC LIMIT 5',
  'UPDATE tasks SET n = 1 WHERE project IN (SELECT id FROM projects WHERE tenant = 0)',
]) {
  test(`P17: the largest of many tenants conflicts with no other in ${text}`, async () => {
    const [a, b] = await twoSessions(
      'CREATE TABLE projects (id int PRIMARY KEY, tenant int); CREATE INDEX ON projects (tenant)',
      'CREATE TABLE tasks (id int PRIMARY KEY, tenant int, project int, state text, made int, n int)',
      ...['tenant', 'project', 'state', 'made'].map((column) => `CREATE INDEX ON tasks (${column})`),
      'INSERT INTO projects SELECT g, greatest(0, g - 9) FROM generate_series(0, 199) g',
      `INSERT INTO tasks SELECT g, greatest(0, g % 200 - 9), g % 200, CASE WHEN g > 1950 THEN 'open' ELSE 'done' END, g
        FROM generate_series(0, 1999) g`,
      'CREATE TABLE log (n int); ANALYZE',
    )
    for (const step of ['BEGIN ISOLATION LEVEL SERIALIZABLE', text, 'INSERT INTO log VALUES (1)'])
      await rows(a, step)
    await rows(b, 'UPDATE tasks SET n = 1 WHERE id = 1999')
    assert.equal(await errorCode(a, 'COMMIT'), null)
  })
}

test('P17: a duplicate that a serializable snapshot lacks is a serialization failure', async () => {
  for (const duplicate of ['(1, 2)', '(2, 1)']) {
    const [a, b] = await twoSessions('CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE)')
    const getOrCreate = `BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT * FROM t`
    await rows(a, getOrCreate)
    await rows(b, 'INSERT INTO t VALUES (1, 1)')
    assert.equal(await errorCode(a, `INSERT INTO t VALUES ${duplicate}`), '40001')
    await rows(a, `ROLLBACK; ${getOrCreate}`)
    assert.equal(await errorCode(a, `INSERT INTO t VALUES ${duplicate}`), '23505')
  }
})

test('P17: a key that was deleted since the snapshot cannot be inserted while the snapshot has its row', async () => {
  const [a, b] = await twoSessions(
    'CREATE TABLE t (id int PRIMARY KEY)',
    'INSERT INTO t VALUES (1), (2), (3)',
  )
  await rows(b, 'DELETE FROM t WHERE id = 1')
  await rows(a, 'BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM t WHERE id = 2')
  await rows(b, 'INSERT INTO t VALUES (4)')
  await rows(b, 'DELETE FROM t WHERE id IN (3, 4)')
  await rows(a, 'INSERT INTO t VALUES (1), (2), (4)')
  assert.equal(await errorCode(a, 'INSERT INTO t VALUES (3)'), '40001')
})

test('P11: reads by key see own rows, committed rows and both together', async () => {
  const [a, b] = await twoSessions(
    'CREATE TABLE t (id int PRIMARY KEY, v text)',
    "INSERT INTO t SELECT n, 'old' FROM generate_series(1, 4) n",
  )
  await rows(a, "BEGIN; UPDATE t SET v = 'own' WHERE id = 1; DELETE FROM t WHERE id = 2")
  await rows(a, "SAVEPOINT s; INSERT INTO t VALUES (5, 'new')")
  await rows(b, "UPDATE t SET v = 'other' WHERE id = 3")
  const read = async (rest: string) => (await rows(a, `SELECT v FROM t WHERE id ${rest}`)).flat()
  assert.deepEqual(await read('= 1'), ['own'])
  assert.deepEqual(await read('= 2'), [])
  assert.deepEqual(await read('= 3'), ['other'])
  assert.deepEqual(await read('IN (1, 2, 5) ORDER BY id DESC'), ['new', 'own'])
  assert.deepEqual(await read('IN (1, 2, 3, 6) ORDER BY id'), ['own', 'other'])
  assert.deepEqual(await read('BETWEEN 2 AND 5 ORDER BY id'), ['other', 'old', 'new'])
  await rows(a, 'ROLLBACK TO s')
  assert.deepEqual(await read('= 5'), [])
})

test('P17: the snapshot of an abandoned statement does not replace that of its transaction', async () => {
  const [a, b] = await twoSessions('CREATE TABLE t (id int PRIMARY KEY)')
  const { group } = a.node.executor
  const { snapshot } = group
  let late = () => {}
  await rows(a, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT s')
  group.snapshot = (...args) => {
    group.snapshot = snapshot
    late = () => snapshot(...args)
    void a.connection().then((connection) => connection.cancel())
  }
  assert.equal(await errorCode(a, 'DECLARE c CURSOR FOR TABLE t'), '57014')
  await rows(a, 'ROLLBACK TO s')
  assert.deepEqual(await rows(a, 'SELECT count(*) FROM t'), [['0']])
  await rows(b, 'INSERT INTO t VALUES (1)')
  late()
  assert.deepEqual(await rows(a, 'SELECT count(*) FROM t'), [['0']])
  await rows(a, 'COMMIT')
})
