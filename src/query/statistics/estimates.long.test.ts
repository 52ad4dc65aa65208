/** Tests of O1 and O2: what ANALYZE finds, who sees it, and the estimates and plan variants that follow. */

import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { CountingSession } from '../../testing/queries/counting-session.ts'

const session = new CountingSession()

before(() =>
  session.run(
    `CREATE TABLE t (id int PRIMARY KEY, tenant int, author int, name varchar(20), flag boolean, gone int,
      price numeric, at timestamptz, tags int[], day date)`,
    'CREATE INDEX ON t (tenant); CREATE INDEX ON t (author); CREATE INDEX t_rest ON t ((id % 2)) WHERE flag',
    `INSERT INTO t SELECT g, CASE WHEN g % 2 = 0 THEN 1 ELSE g % 1000 END, g % 41, 'n' || g, g % 40 = 0,
      nullif(g % 4, 0), g / 10.0, now() - (4500 - g) * interval '1 hour', ARRAY[g], date '2020-01-01' + g
      FROM generate_series(1, 4000) g`,
    'CREATE TABLE tenants (id int PRIMARY KEY); INSERT INTO tenants SELECT generate_series(1, 1000)',
    'VACUUM ANALYZE',
  ),
)

async function assertEstimate(query: string): Promise<void> {
  const plan = (await session.run(`EXPLAIN ANALYZE ${query}`)).join('\n')
  const [, about, actually] = /about (\d+) rows?, actually (\d+)/.exec(plan) ?? []
  const ratio = (Number(about) + 5) / (Number(actually) + 5)
  assert.ok(ratio > 0.7 && ratio < 1.4, `${query}\n${plan}`)
}

test('O2: conditions are estimated for their values', async () => {
  for (const condition of [
    'tenant = 1',
    'tenant = 7',
    '1 = 1 AND 1 = tenant',
    'tenant IN (1, 3, 5)',
    "tenant = ANY ('{3,5,7}')",
    "tenant = ANY ('{1,5,7}')",
    'flag',
    'NOT flag',
    'gone IS NULL',
    'gone <> 1',
    'gone = 9',
    'author < 4 AND (author < 2 OR author IN (2, 3))',
    "at < statement_timestamp() AND at < 'infinity'",
    'gone NOT IN (1, 2)',
    'flag OR author = 3',
    'id % 2 = 1',
    'id BETWEEN 1000 AND 1030',
    'id BETWEEN 1000 AND 3000',
    'id > 9000',
    '20 > price',
    "name::text LIKE 'n1%'",
    "at > now() - interval '600 hours'",
    'at < current_date',
    "day < date '2020-01-01' + interval '3 months'",
  ])
    await assertEstimate(`SELECT * FROM t WHERE ${condition}`)
})

test('O2: joins and groups are estimated from distinct counts', async () => {
  await assertEstimate('SELECT author FROM t GROUP BY author')
  await assertEstimate('SELECT 1 FROM t a JOIN t b ON a.author = b.author WHERE a.id < 20')
  await assertEstimate('SELECT 1 FROM t JOIN tenants n ON n.id = t.tenant WHERE n.id = 1')
  await assertEstimate('SELECT 1 FROM tenants n WHERE EXISTS (SELECT 1 FROM t WHERE author = n.id)')
})

test('O2: a prepared statement has one plan for large tenants, and one for small ones', async () => {
  await session.run('PREPARE page (int) AS SELECT * FROM t WHERE tenant = $1 AND author = 5')
  for (const tenant of [1, 7, 1, 9])
    await session.assertReads(`EXECUTE page (${tenant})`, tenant === 1 ? 200 : 10)
  // The estimate shows for which value a plan was made.
  const estimates = []
  for (const id of [3_900, 1_000, 3_880, 1_200])
    estimates.push(
      /about (\d+)/.exec(`${await session.run(`EXPLAIN SELECT name FROM t WHERE id > ${id}`)}`)?.[1],
    )
  assert.notEqual(estimates[0], estimates[1])
  assert.deepEqual(estimates.slice(2), estimates.slice(0, 2))
})

test('O2: an operand that fails or is costly only lacks an estimate', async () => {
  for (const condition of [
    "'' = '' OR tenant = ''::text::int",
    "name < repeat('z', 3000000)",
    "tags <> '{}'",
  ])
    assert.deepEqual(await session.run(`SELECT count(*) FROM t WHERE ${condition}`), [['4000']])
})

test('O2: rows that are newer than the sample are expected in recent times', async () => {
  await session.run(
    "INSERT INTO t (id, at) SELECT -g, now() - g * interval '1 hour' FROM generate_series(1, 500) g",
  )
  await assertEstimate("SELECT id FROM t WHERE at > now() - interval '200 hours'")
  await assertEstimate("SELECT id FROM t WHERE at > now() - interval '3 hours'")
})

test('O1: pg_stats omits long values, and shows only what the account may read', async () => {
  const root = new CountingSession()
  for (const [name, options] of Object.entries({
    open: "access_level = 'public'",
    secret: "access_level = 'dba'",
    own: "type = 'user'",
  }))
    await root.run(
      `CREATE TABLE ${name} (id int PRIMARY KEY, v text) WITH (${options})`,
      `INSERT INTO ${name} VALUES (1, 'a'), (2, 'a'), (3, NULL), (4, repeat('x', 9000))`,
    )
  await root.run('CREATE INDEX doubled ON secret ((2 * id))')
  const user = new LocalSession(root.node, { principal: new TestAccount('ann', 'user').principal })
  const tables = 'SELECT DISTINCT tablename FROM pg_stats ORDER BY 1'
  await user.query('ANALYZE')
  assert.deepEqual(await root.run('VACUUM', tables), [])
  assert.deepEqual(await root.run('ANALYZE', tables), [['doubled'], ['open'], ['secret']])
  const seen =
    await user.query(`SELECT tablename, attname, null_frac, n_distinct, most_common_vals, most_common_freqs,
    histogram_bounds FROM pg_stats`)
  assert.deepEqual('rows' in seen && seen.rows, [
    ['open', 'id', '0', '-1', null, null, '{1,2,3,4}'],
    ['open', 'v', '0.25', '-0.5', '{a}', '{0.5}', null],
  ])
})

test('O1: statistics of a column with another type do no harm', async () => {
  const { node } = new CountingSession()
  await node.rows('CREATE TABLE c (id INT PRIMARY KEY, v INT); INSERT INTO c VALUES (1, 5), (2, 5), (3, 6)')
  await new LocalSession(node).query('ANALYZE c')
  await node.rows('ALTER TABLE c MODIFY COLUMN v TEXT')
  assert.deepEqual(await node.rows("SELECT id FROM c WHERE v > '5' OR v = 'x' OR v LIKE '6%'"), [[3]])
})

test('O1: ANALYZE and VACUUM do not reveal whether a hidden relation exists', async () => {
  const root = new CountingSession()
  await root.run('CREATE TABLE secret (id serial PRIMARY KEY); CREATE VIEW hidden AS TABLE secret')
  const user = new LocalSession(root.node, { principal: new TestAccount('ann', 'user').principal })
  for (const command of ['ANALYZE', 'VACUUM'])
    for (const names of ['secret', 'hidden', 'secret_id_seq', 'secret, missing'])
      assert.deepEqual(await user.query(`${command} ${names}`), await user.query(`${command} missing`))
})
