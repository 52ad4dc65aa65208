/** The barriers of policies and views (F28), and the ways in which a statement can reach them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RoleNode } from '../../testing/queries/role-node.ts'

function withDocuments(...texts: readonly string[]): Promise<RoleNode> {
  return new RoleNode().run(
    'root',
    "CREATE ROLE ann LOGIN PASSWORD 'a long enough password'",
    `GRANT CONNECT ON DATABASE kvorum TO ann; CREATE TABLE doc (id int PRIMARY KEY, tenant text, title text);
    INSERT INTO doc VALUES (1, 'ann', '1'), (2, 'bob', 'secret'), (3, 'ann', '3')`,
    ...texts,
  )
}

test('F24: a request of one write under policies commits with the grants of its account', async () => {
  const roles = await withDocuments(`GRANT ALL ON doc TO ann; ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
    CREATE POLICY own ON doc USING (tenant = current_user)`)
  const ann = await roles.node.principalOf('ann')
  for (const text of [
    "INSERT INTO doc VALUES (4, 'ann', '4')",
    "UPDATE doc SET title = 'new'",
    'DELETE FROM doc WHERE id < 4',
  ])
    await roles.node.rowsAs(ann, text)
  assert.equal(await roles.ask('root', 'SELECT id, title FROM doc ORDER BY id'), '2|secret, 4|new')
})

const BARRIER_VIEW = `CREATE TABLE member (name text, tenant text); INSERT INTO member VALUES ('ann', 'ann');
  CREATE VIEW own WITH (security_barrier) AS SELECT id, title FROM doc
    WHERE tenant IN (SELECT tenant FROM member WHERE name = current_user);
  GRANT SELECT ON own TO ann`

test("F28: a reader's expressions never see the rows that a security_barrier view hides", async () => {
  const roles = await withDocuments(BARRIER_VIEW)
  for (const [text, rows] of [
    ['SELECT id FROM own WHERE title::int > 1', '3'],
    ['SELECT n FROM (SELECT title::int AS n FROM own) o WHERE n = 3', '3'],
    ['SELECT id FROM own ORDER BY title::int DESC LIMIT 1', '3'],
    ['SELECT max(title::int) FROM own', '3'],
    ['SELECT b.id FROM own a JOIN own b ON b.title::int = a.id + 2', '3'],
    ['SELECT n FROM generate_series(2, 3) n WHERE EXISTS (SELECT FROM own WHERE title::int = n)', '3'],
    ['SELECT id FROM own WHERE id > 1 AND title::int > 0', '3'],
  ] as const)
    assert.equal(await roles.ask('ann', text), rows, text)
  assert.match(await roles.ask('ann', 'EXPLAIN SELECT * FROM own WHERE id = 3'), /doc where id = 3/)
})

test('F28: dumps and exports keep security_barrier, and OR REPLACE sets it again', async () => {
  const roles = await withDocuments(BARRIER_VIEW)
  const options = "SELECT reloptions FROM pg_class WHERE relname = 'own'"
  assert.equal(await roles.ask('root', options), '{security_barrier=true}')
  assert.match(await roles.ask('root', 'SELECT * FROM system.definitions'), /WITH \(security_barrier\) AS/)
  const query = 'SELECT id, title FROM doc'
  await roles.run(
    'root',
    `CREATE OR REPLACE VIEW own WITH (security_barrier = off, security_invoker) AS ${query}`,
  )
  assert.equal(await roles.ask('root', options), '{security_barrier=off,security_invoker=true}')
})

test('F22: a condition with a long call can filter any table of a join, in a policy or in WHERE', async () => {
  const matches = "to_tsvector('simple', title) @@ '3'"
  const roles = await withDocuments(`GRANT ALL ON doc TO ann; ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
    CREATE POLICY found ON doc USING (${matches})`)
  assert.equal(await roles.ask('ann', 'SELECT a.id, b.id FROM doc a, doc b'), '3|3')
  const written = `SELECT n, id FROM generate_series(1, 1) n, doc WHERE ${matches}`
  assert.equal(await roles.ask('root', written), '1|3')
})

test('F28: long policies count towards the planning limit, even in a statement on one table', async () => {
  const condition = Array.from({ length: 1_000 }, (_, n) => `id + ${n} = 1`).join(' OR ')
  const policy = (n: number): string => `CREATE POLICY p${n} ON doc USING (${condition})`
  const roles = await withDocuments(
    'GRANT ALL ON doc TO ann; ALTER TABLE doc ENABLE ROW LEVEL SECURITY',
    policy(0),
  )
  assert.equal(await roles.ask('ann', 'SELECT id FROM doc'), '1')
  for (let n = 1; n < 8; n++) await roles.run('root', policy(n))
  for (const text of ['SELECT id FROM doc', "UPDATE doc SET title = ''", 'INSERT INTO doc VALUES (0)'])
    assert.match(await roles.ask('ann', text), /^ERROR 54001 .*sqlPlanningCost/, text)
})
