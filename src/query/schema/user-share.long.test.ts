/** Tests that role `user` cannot break a USER table or fill the schema for others, and can always make room. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

async function setUp() {
  const node = new SqlNode()
  await node.rows('CREATE USER TABLE t (id INT PRIMARY KEY)')
  const as = (name: string) => {
    const { principal } = new TestAccount(name, 'user')
    return (text: string) => node.rowsAs(principal, text)
  }
  return { node, ann: as('ann'), bob: as('bob') }
}

const alter = (count: number, action: (name: string) => string) =>
  `ALTER TABLE t ${Array.from({ length: count }, (_, i) => action(`c${i}`)).join(', ')}`
const addColumns = (count: number) => alter(count, (name) => `ADD ${name} INT`)
const dropColumns = (count: number) => alter(count, (name) => `DROP COLUMN ${name}`)

test('a default that does not fit its column is refused, also while the table is empty', async () => {
  const { ann, bob } = await setUp()
  const columns = ["VARCHAR(1) DEFAULT 'toolong'", 'CHAR(1) DEFAULT 12', 'SMALLINT DEFAULT 99999']
  for (const column of [
    ...columns,
    'DECIMAL(2, 1) DEFAULT 100',
    "JSON DEFAULT '{'",
    "EMBEDDING(2) DEFAULT '[1]'",
  ]) {
    await assert.rejects(ann(`ALTER TABLE t ADD COLUMN v ${column}`), column)
  }
  await bob('INSERT INTO t (id) VALUES (1)')
})

test('defaults cannot inflate the rows of others', async () => {
  const { node, ann, bob } = await setUp()
  const add = (name: string) => `ALTER TABLE t ADD ${name} TEXT DEFAULT '${'x'.repeat(600)}'`
  await ann(add('a'))
  await assert.rejects(ann(add('b')), /sqlUserDefaultBytes/)
  await node.rows(add('b'))
  await bob('ALTER TABLE t ADD c TEXT')
})

test('users fill half of the columns, and dropped columns can be added again', async () => {
  const { node, ann, bob } = await setUp()
  const half = limits.sqlColumns / 2
  await assert.rejects(ann(addColumns(half)), /sqlColumns \/ 2/)
  await node.rows(`${addColumns(limits.sqlColumns - 1)}; ${dropColumns(limits.sqlColumns - 1)}`)
  await ann(addColumns(half - 1))
  await bob('INSERT INTO t VALUES (1, 2)')
  assert.deepEqual(await bob('SELECT c0, c1 FROM t'), [[2, null]])
})

test('users fill half of the slots that dropped columns keep', async () => {
  const { node, ann } = await setUp()
  const cycle = `${addColumns(800)}; ${dropColumns(800)}`
  for (let used = 0; used < limits.sqlColumnSlots / 2; used += 800) await node.rows(cycle)
  await assert.rejects(ann(addColumns(1)), /sqlColumnSlots \/ 2/)
  await node.rows(addColumns(1))
})

test('one table of a user cannot take the schema beyond half of its bytes', async () => {
  const { ann } = await setUp()
  const create = (name: string) =>
    `CREATE USER TABLE ${name} (id INT PRIMARY KEY, a TEXT DEFAULT REPEAT('x', ${limits.sqlSchemaBytes * 0.375}))`
  await ann(create('a'))
  await assert.rejects(ann(create('b')), /half of .*sqlSchemaBytes/)
})

test('R20: the checks of a table and the actions of a statement are limited', async (t) => {
  // One statement cannot have as many checks as a table.
  t.after(lowerLimits({ sqlChecks: 400 }))
  const { node, ann } = await setUp()
  const checks = Array.from({ length: limits.sqlChecks + 1 }, (_, i) => `CONSTRAINT k${i} CHECK (id > 0)`)
  await assert.rejects(ann(`CREATE USER TABLE u (id INT PRIMARY KEY, ${checks})`), /sqlChecks/)
  await assert.rejects(node.rows(dropColumns(limits.sqlListedObjects + 1)), /sqlListedObjects/)
})

const HALF = limits.sqlSchemaBytes / 2
const FULL = /^ERROR 54000 .*sqlSchemaBytes/

async function withOwner(...statements: string[]) {
  const node = await new RoleNode().run(
    'root',
    'CREATE ROLE ann LOGIN',
    'CREATE ROLE bob',
    'GRANT CONNECT, CREATE ON DATABASE kvorum TO ann; GRANT ALL ON SCHEMA public TO ann',
  )
  await node.run('ann', ...statements)
  const used = () => node.node.executor.engine.tables.definitions.usage.sqlSchemaBytes
  const fill = (name: string, bytes: number) =>
    node.node.rows(`CREATE TABLE ${name} (id INT PRIMARY KEY, a TEXT DEFAULT REPEAT('x', ${bytes}))`)
  return { node, used, fill }
}

for (const [where, wrap] of [
  ['outside', (text: string) => [text]],
  ['inside', (text: string) => ['BEGIN', text, 'COMMIT']],
] as const) {
  test(`R20: a role whose share is full can make room ${where} a transaction`, async () => {
    const { node, fill } = await withOwner(
      'CREATE TABLE own (id serial PRIMARY KEY, a int, b int CHECK (b > 0)); CREATE INDEX i ON own (b)',
      'CREATE TABLE child (id int REFERENCES own); GRANT SELECT ON child TO bob',
      'CREATE TABLE whole (id int) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF whole DEFAULT',
      "CREATE SCHEMA app; CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT 1'",
      'INSERT INTO own (a, b) VALUES (1, 1)',
    )
    await fill('wide', HALF)
    const refused: string[] = []
    for (const text of [
      'DROP INDEX i',
      'ALTER TABLE own DROP COLUMN a',
      'ALTER TABLE own DROP CONSTRAINT own_b_check',
      'TRUNCATE own RESTART IDENTITY CASCADE',
      'REVOKE SELECT ON child FROM bob',
      'REVOKE DELETE ON own FROM ann',
      'REVOKE ALL ON FUNCTION f FROM PUBLIC',
      'REVOKE ALL ON SCHEMA app FROM PUBLIC',
      'DROP TABLE part',
      'DROP TABLE own CASCADE',
      'DROP TABLE child',
    ]) {
      await node.run('ann', ...wrap(text)).catch(() => refused.push(text))
      await node.run('ann', 'ROLLBACK')
    }
    assert.deepEqual(refused, [])
  })

  test(`R20: earlier versions of a table do not exceed the share ${where} a transaction`, async () => {
    const { node, used, fill } = await withOwner(`CREATE TABLE own (a text DEFAULT '${'x'.repeat(10_000)}')`)
    await fill('wide', HALF - 100_000)
    for (let round = 0; round < 12; round++) {
      await node.run('ann', ...wrap(`ALTER TABLE own RENAME ${round % 2 ? 'b TO a' : 'a TO b'}`))
      assert.ok(used() <= HALF)
    }
  })
}

test('R20: a role whose share is full cannot add to it, even in a transaction that began earlier', async () => {
  const { node, fill } = await withOwner(
    'CREATE SCHEMA app; CREATE TABLE own (a int CONSTRAINT c CHECK (a > 0))',
  )
  for (const text of [
    'ALTER TABLE own DROP CONSTRAINT c, ADD CONSTRAINT cc CHECK (a > 0)',
    "COMMENT ON SCHEMA app IS 'more'",
    'CREATE SCHEMA more',
    'GRANT SELECT ON own TO bob, PUBLIC',
  ]) {
    await node.run('ann', 'BEGIN', text)
    await fill('wide', HALF)
    assert.match(await node.ask('ann', 'COMMIT'), FULL, text)
    assert.match(await node.ask('ann', text), FULL, text)
    await node.run('root', 'DROP TABLE wide')
  }
})

test('earlier versions of a table do not keep root from changing it', async () => {
  const { node, fill } = await withOwner()
  await fill('wide', HALF * 0.75)
  await node.run('root', 'ALTER TABLE wide ADD b int', 'ALTER TABLE wide DROP COLUMN b')
})

test('R20: earlier versions do not take the room of the views that change with their table', async () => {
  const { node, used, fill } = await withOwner(
    `CREATE SCHEMA app; CREATE TABLE app.own (a text DEFAULT '${'x'.repeat(10_000)}')`,
    `CREATE VIEW app.long AS SELECT '${'x'.repeat(50_000)}' c`,
    'GRANT ALL ON ALL TABLES IN SCHEMA app TO bob',
  )
  await fill('wide', HALF - used() - 5_000)
  for (const privilege of ['INSERT', 'UPDATE', 'DELETE']) {
    await node.run('ann', `REVOKE ${privilege} ON ALL TABLES IN SCHEMA app FROM bob`)
    assert.ok(used() <= HALF)
  }
})

test('R20: a grant needs room for all that it adds, and a temporary table needs none', async () => {
  const { node, used, fill } = await withOwner(
    'CREATE SCHEMA app; ALTER DEFAULT PRIVILEGES GRANT SELECT ON SEQUENCES TO bob',
    ...Array.from({ length: 40 }, (_, n) => `CREATE VIEW app.v${n} AS SELECT 1`),
  )
  await node.run('root', 'GRANT TEMPORARY ON DATABASE kvorum TO ann')
  await fill('wide', HALF - used() - 700)
  assert.ok(used() < HALF)
  assert.match(await node.ask('ann', 'GRANT SELECT ON ALL TABLES IN SCHEMA app TO bob, PUBLIC'), FULL)
  await fill('more', 1_000)
  await node.run('ann', 'ALTER DEFAULT PRIVILEGES REVOKE SELECT ON SEQUENCES FROM bob')
  await node.run('ann', 'CREATE TEMPORARY TABLE mine (id int)')
  assert.match(await node.ask('ann', 'CREATE TABLE mine (id int)'), FULL)
})
