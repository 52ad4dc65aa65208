/** Tests that a derived index equals a search of its schema, and costs as much as two schemas differ. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { type Definitions, isTable, type TableDefinition } from './definition.ts'
import { oidsOfTable } from './oids.ts'
import { precedesByName, reverseIndex } from './reverse-index.ts'

const STEPS = [
  'CREATE TABLE b (x int, y int)',
  'CREATE TABLE "A" (x serial PRIMARY KEY)',
  'CREATE SCHEMA early',
  'CREATE TABLE early.z (x int, y int UNIQUE)',
  'CREATE TABLE a (x int CHECK (x > 0))',
  'CREATE TEMPORARY TABLE c (y int)',
  'ALTER TABLE b RENAME x TO w',
  'ALTER TABLE "A" RENAME TO d',
  'TRUNCATE early.z',
  'ALTER TABLE a DROP CONSTRAINT a_x_check',
  'ALTER TABLE b SET SCHEMA early',
  'DROP TABLE d',
  'DISCARD TEMP',
]

async function schemasAfter(steps: readonly string[]): Promise<Definitions[]> {
  const session = new LocalSession()
  const schemas = []
  for (const step of steps) {
    assert.ok('tag' in (await session.query(step)), step)
    schemas.push(session.node.executor.engine.tables.definitions)
  }
  return schemas
}

const columnNames = ({ columns }: TableDefinition): string[] => columns.map(({ name }) => name)

test('an index is right whichever schema was used before it, and stays so', async () => {
  const schemas = [...(await schemasAfter(STEPS)), ...(await schemasAfter(STEPS.slice(1, 5)))]
  for (let stride = 1; stride < schemas.length; stride++) {
    const withColumn = reverseIndex(isTable, columnNames, precedesByName)
    for (let step = 0; step < 2 * schemas.length; step++) {
      const schema = schemas[(step * stride) % schemas.length] as Definitions
      for (const name of ['w', 'x', 'y']) {
        const expected = schema.tables.filter((table) => columnNames(table).includes(name))
        assert.deepEqual(withColumn(schema, name), expected)
      }
    }
  }
})

test('the index of the next schema visits only the changed definitions', async () => {
  const visited: string[] = []
  const named = reverseIndex(isTable, ({ name }) => [visited[visited.push(name) - 1] as string])
  for (const schema of await schemasAfter(STEPS.slice(0, 7))) {
    visited.length = 0
    named(schema, 'a')
  }
  assert.deepEqual(visited, ['b', 'b'])
})

test('an OID leads to the current version of its table, until its part is dropped', async () => {
  const schemas = await schemasAfter(STEPS)
  const oids = new Set(schemas.flatMap(({ tables }) => tables.flatMap(oidsOfTable)))
  for (const schema of schemas)
    for (const oid of oids)
      assert.equal(
        schema.tableByOid(oid),
        schema.tables.find((table) => oidsOfTable(table).includes(oid)) ?? null,
      )
})
