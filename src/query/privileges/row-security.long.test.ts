/** Row-level security, beyond what postgres/scripts/row-security.sql compares with PostgreSQL. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchemaDdl } from '../../sql/printer/object-ddl.ts'
import { until } from '../../testing/live/live-node.ts'
import { LiveQueryMirror } from '../../testing/live/mirror.ts'
import { LocalSession, RecordedOutput } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { FileCluster } from '../../testing/queries/file-cluster.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'

/** The rows as text, or the SQLSTATE with the detail. */
async function answer(session: LocalSession, text: string): Promise<string> {
  const found = await session.query(text)
  return 'error' in found ? `${found.error.C} ${found.error.D ?? ''}`.trim() : found.rows.join(' ')
}

async function run(session: LocalSession, text: string): Promise<void> {
  const found = await session.query(text)
  assert.ok(!('error' in found), JSON.stringify(found))
}

const POLICY = `CREATE POLICY own ON doc USING (tenant = current_user); ALTER TABLE doc ENABLE ROW LEVEL SECURITY`

async function tenants(policy = POLICY) {
  const root = new LocalSession()
  const { node } = root
  await run(root, "CREATE USER ann PASSWORD 'a long enough password'")
  await run(
    root,
    `CREATE ROLE bob; GRANT CONNECT ON DATABASE kvorum TO ann, bob; GRANT ALL ON SCHEMA public TO ann, bob;
    CREATE TABLE doc (id int PRIMARY KEY, tenant text, title text UNIQUE); CREATE INDEX by_tenant ON doc (tenant);
    INSERT INTO doc VALUES (1, 'ann', 'a'), (2, 'bob', 'b'); GRANT ALL ON doc TO ann, bob; ${policy}`,
  )
  const principal = await node.principalOf('ann')
  return { node, root, principal, ann: new LocalSession(node, { principal }) }
}

test('F28: policies bind the classic dialect, and a transaction that is sent as one request', async () => {
  const { node, principal } = await tenants()
  const ids = 'SELECT id FROM doc'
  assert.deepEqual(await node.rows(ids), [[1], [2]])
  assert.deepEqual(await node.rowsAs(principal, ids), [[1]])
  assert.deepEqual(await node.rowsAs(new TestAccount('worker', 'service').principal, ids), [[1], [2]])
  assert.deepEqual(await node.rowsAs(principal, 'SELECT COUNT(*) FROM doc'), [[1]])
  const { results } = await node.answer(`BEGIN; ${ids} WHERE id = 2; ${ids}; COMMIT`, [], { principal })
  assert.deepEqual(
    results.flatMap((result) => (result.kind === 'rows' ? result.count : [])),
    [0, 1],
  )
  await node.rowsAs(principal, "BEGIN; UPDATE doc SET title = 'x' WHERE id = 2; DELETE FROM doc; COMMIT")
  assert.deepEqual(await node.rows('SELECT title FROM doc'), [['b']])
  assert.match(
    await node.message("INSERT INTO doc VALUES (3, 'bob', 'c')", principal),
    /row-level security policy/,
  )
  assert.match(await node.message("INSERT INTO doc VALUES (3, 'ann', 'b')", principal), /value '\(hidden\)'/)
  assert.match(await node.message(`${ids} WHERE _deleted = true`, principal), /deleted rows is not supported/)
})

test('F28: a write in batches checks its rows too', async () => {
  const { root, ann } = await tenants()
  await run(ann, "SET wide_statements = 'batches'")
  assert.equal(await answer(ann, "INSERT INTO doc SELECT n, 'bob' FROM generate_series(3, 4) n"), '42501')
  await run(ann, "UPDATE doc SET title = 'x'")
  assert.equal(await answer(root, 'SELECT title FROM doc ORDER BY id'), 'x b')
})

test('F28: a tenant reads by key or index, and learns no statistics', async () => {
  const { root, ann } = await tenants()
  await run(root, "INSERT INTO doc SELECT n, 't' || n % 50 FROM generate_series(3, 300) n; ANALYZE doc")
  for (const where of ['true', 'length(title) = 1'])
    assert.match(await answer(ann, `EXPLAIN SELECT * FROM doc WHERE ${where}`), /by_tenant/)
  for (const id of ['1', '(SELECT 1)']) {
    const plan = await answer(ann, `EXPLAIN SELECT * FROM doc WHERE id = ${id} AND length(title) = 1`)
    assert.doesNotMatch(plan, /by_tenant|\d rows?/)
    assert.match(plan, /doc where id = /)
  }
  assert.match(await answer(ann, 'EXPLAIN ANALYZE SELECT * FROM doc'), /^0A000/)
  const statistics = "SELECT count(*) > 0, pg_table_size('doc') > 0 FROM pg_stats WHERE tablename = 'doc'"
  assert.deepEqual([await answer(root, statistics), await answer(ann, statistics)], ['t,t', 'f,'])
})

test('F2: a snapshot cannot outlast a change of policies', async () => {
  const { root, ann } = await tenants('')
  await run(ann, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM doc')
  await run(root, POLICY)
  assert.equal(await answer(ann, 'SELECT * FROM doc'), '40001')
})

test('F28: a row that changes its tenant while a write waits for it is left alone', async () => {
  const { root, ann } = await tenants()
  await run(root, "BEGIN; UPDATE doc SET tenant = 'bob' WHERE id = 1")
  const waiting = answer(ann, 'DELETE FROM doc RETURNING id')
  while ((await answer(root, 'SELECT count(*) FROM pg_locks WHERE NOT granted')) === '0')
    await new Promise(setImmediate)
  await run(root, 'COMMIT')
  assert.equal(await waiting, '')
})

test('F26: code does not read through its caller what policies hide from its author', async () => {
  const { root, ann } = await tenants()
  await run(
    root,
    `SET ROLE bob; CREATE FUNCTION titles() RETURNS SETOF text LANGUAGE sql AS 'SELECT title FROM public.doc';
    CREATE TABLE bait (n int); INSERT INTO bait VALUES (1); GRANT SELECT ON bait TO ann;
    CREATE POLICY peek ON bait USING (EXISTS (SELECT FROM doc)); ALTER TABLE bait ENABLE ROW LEVEL SECURITY`,
  )
  assert.equal(await answer(root, 'SELECT titles()'), 'b')
  assert.equal(
    await answer(root, "ALTER POLICY peek ON bait USING (set_config('a.b', '', false) = '')"),
    '0A000',
  )
  await run(root, 'RESET ROLE')
  for (const session of [root, ann]) assert.equal(await answer(session, 'SELECT titles()'), '42501')
  assert.equal(await answer(ann, 'SELECT * FROM bait'), '42501')
  await run(root, 'ALTER TABLE doc DISABLE ROW LEVEL SECURITY')
  assert.equal(await answer(ann, 'SELECT * FROM bait'), '1')
  await run(root, 'REVOKE SELECT ON doc FROM bob')
  assert.equal(await answer(ann, 'SELECT * FROM bait'), '42501')
})

test('F29: an error shows no row of a table that the role cannot read, also in a cascade', async () => {
  const { root, ann } = await tenants('')
  await run(
    root,
    `CREATE TABLE note (doc int NOT NULL REFERENCES doc ON DELETE SET NULL, body text);
    INSERT INTO note VALUES (1, 'secret')`,
  )
  assert.equal(await answer(ann, 'DELETE FROM doc'), '23502')
  await run(root, 'GRANT SELECT ON note TO ann')
  assert.equal(await answer(ann, 'DELETE FROM doc'), '23502 Failing row contains (null, secret).')
})

test('F29: the error of a partition constraint has no detail for a role that cannot read the table', async () => {
  const { root, ann } = await tenants('')
  await run(
    root,
    `CREATE TABLE log (n int) PARTITION BY LIST (n); CREATE TABLE one PARTITION OF log FOR VALUES IN (1);
    GRANT INSERT ON one TO ann`,
  )
  assert.equal(await answer(ann, 'INSERT INTO one VALUES (2)'), '23514')
})

test('F29: COPY FROM is refused, and a live query ends when policies begin to apply', async () => {
  const { node, root, ann, principal } = await tenants('')
  const mirror = new LiveQueryMirror()
  const request = {
    id: 's',
    connection: 'c',
    sql: 'SELECT * FROM doc',
    from: null,
    lastRows: null,
    batchRows: 10,
  }
  node.executor.live.open(request, node.options({ principal }), mirror)
  await until(() => mirror.isComplete)
  await run(root, `${POLICY}; INSERT INTO doc VALUES (3, 'bob')`)
  await until(() => mirror.error !== null)
  assert.deepEqual([mirror.error?.code, mirror.changes], ['RESUME_TOO_OLD', []])
  const connection = await ann.connection()
  const copy = { receive: () => assert.fail('it asks for rows'), resume() {}, send() {} }
  const output = Object.assign(new RecordedOutput(connection), { copy })
  connection.query('COPY doc FROM STDIN', output)
  assert.equal((await output.ended)?.message, 'COPY FROM not supported with row-level security')
})

test('F29: files are refused under policies', () => {
  const cluster = new FileCluster()
  cluster.rows("CREATE USER ann PASSWORD 'a long enough password'")
  cluster.rows('CREATE TABLE docs (id INT PRIMARY KEY, a FILE); ALTER TABLE docs SET ACCESS LEVEL PUBLIC')
  cluster.send('INSERT INTO docs VALUES (1, FILE("a"))', { a: 'text' })
  const ref = cluster.ref('SELECT a FROM docs')
  const download = (): string => {
    cluster.logIn('ann')
    return cluster.download('docs', ref)
  }
  assert.equal(download(), 'text')
  cluster.logIn('')
  cluster.dialect = 'postgres'
  cluster.rows('ALTER TABLE docs ENABLE ROW LEVEL SECURITY')
  assert.equal(download(), 'REFUSED_UNDER_POLICIES')
  assert.deepEqual(cluster.rows('SELECT id FROM docs'), [])
})

test('F28: an export and a copy of a database keep the policies', async () => {
  const { node, root } =
    await tenants(`${POLICY}; CREATE TABLE staff (name text); GRANT SELECT ON staff TO bob;
    CREATE POLICY listed ON doc AS RESTRICTIVE FOR SELECT TO bob USING (doc.tenant IN (SELECT name FROM staff))`)
  const policies =
    'SELECT pg_policies.*, rowsecurity FROM pg_policies JOIN pg_tables USING (tablename) ORDER BY policyname'
  const before = await answer(root, policies)
  const all = [...new SchemaDdl(node.executor.engine.tables.definitions).objects()]
  await run(
    root,
    'DROP POLICY own ON doc; DROP POLICY listed ON doc; ALTER TABLE doc DISABLE ROW LEVEL SECURITY',
  )
  for (const text of all.find(({ kind }) => kind === 'row security')?.statements ?? []) await run(root, text)
  assert.equal(await answer(root, policies), before)
  await run(root, 'CREATE DATABASE twin TEMPLATE kvorum')
  const twin = new LocalSession(node, { database: 'twin' })
  assert.equal(await answer(twin, policies), before)
  await run(twin, "GRANT CONNECT ON DATABASE twin TO bob; INSERT INTO staff VALUES ('bob')")
  const ids = 'SET ROLE bob; SELECT id FROM doc'
  assert.deepEqual([await answer(twin, ids), await answer(root, ids)], ['2', ''])
})

test('F26: a dump keeps the author of a policy', async () => {
  const { node, root } = await tenants('')
  await run(
    root,
    'SET ROLE bob; CREATE TABLE bait (n int); CREATE POLICY peek ON bait USING (n > 0); RESET ROLE',
  )
  const author = () => node.table('bait').rowSecurity?.policies[0]?.using?.author
  const bob = author()
  const all = [...new SchemaDdl(node.executor.engine.tables.definitions).objects()]
  const exported = all.find(({ kind }) => kind === 'row security')?.statements.join(';') ?? ''
  const dumped = await answer(
    root,
    "SELECT set_config('search_path', '', false); SELECT qual FROM pg_policies",
  )
  for (const text of [exported, `CREATE POLICY peek ON public.bait USING (${dumped})`]) {
    await run(root, 'DROP POLICY peek ON public.bait')
    await run(root, text)
    assert.equal(author(), bob)
  }
})

test('F10: a composite or row type cannot change in a way that breaks a policy', async () => {
  for (const [create, alter, using] of [
    ['CREATE TYPE pair AS (a int, b int)', 'ALTER TYPE pair ALTER ATTRIBUTE b TYPE', ''],
    ['CREATE TABLE pair (a int, b int)', 'ALTER TABLE pair ALTER b TYPE', 'USING NULL'],
  ] as const) {
    const roles = await new RoleNode().run(
      'root',
      `${create}; CREATE TABLE t (v text)`,
      'CREATE POLICY own ON t USING (v::pair = ROW(1, 2)::pair)',
    )
    assert.match(await roles.ask('root', `${alter} date ${using}`), /^ERROR 0A000 .* policy/, alter)
    await roles.run('root', `${alter} bigint`)
  }
})
