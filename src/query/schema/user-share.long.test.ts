/** Tests that role `user` can add columns to a USER table, but cannot break the table for others. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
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

test('R20: the checks of a table and the actions of a statement are limited', async () => {
  const { node, ann } = await setUp()
  const checks = Array.from({ length: limits.sqlChecks + 1 }, (_, i) => `CONSTRAINT k${i} CHECK (id > 0)`)
  await assert.rejects(ann(`CREATE USER TABLE u (id INT PRIMARY KEY, ${checks})`), /sqlChecks/)
  await assert.rejects(node.rows(dropColumns(limits.sqlAlterActions + 1)), /sqlAlterActions/)
})

test('a role whose share of the schema is full can drop a table in a transaction', async () => {
  const node = new RoleNode()
  await node.run(
    'root',
    "CREATE ROLE ann LOGIN PASSWORD 'a long password'",
    'GRANT CONNECT ON DATABASE kvorum TO ann; GRANT ALL ON SCHEMA public TO ann',
  )
  await node.run('ann', 'CREATE TABLE own (id serial PRIMARY KEY)', 'BEGIN', 'ALTER TABLE own RENAME TO new')
  const { tables } = node.node.executor.engine
  for (let at = 0; tables.definitions.usage.sqlSchemaBytes < limits.sqlSchemaBytes / 2; at++)
    await node.run('root', `CREATE TABLE t${at} (a text DEFAULT '${'x'.repeat(400_000)}')`)
  assert.match(await node.ask('ann', 'COMMIT'), /sqlSchemaBytes/)
  await node.run('ann', 'BEGIN', 'DROP TABLE own', 'COMMIT')
  assert.match(await node.ask('ann', 'TABLE own'), /does not exist/)
})
