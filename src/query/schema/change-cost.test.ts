/** Tests that a schema change, and a catalog query about its table, do no work for the other tables. */

import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { Schema } from '../../sql/schema/schema.ts'
import {
  COLUMN_LISTINGS,
  createdTables,
  partitionStatements,
  triggerMessage,
} from '../../testing/postgres/ddl-workload.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'

async function textOf(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  assert.ok('rows' in answer, `${text}: ${JSON.stringify(answer)}`)
  return answer.rows.join(';')
}

async function sessionWith(tables: number): Promise<LocalSession> {
  const session = new LocalSession()
  for (const text of createdTables(tables)) await textOf(session, text)
  return session
}

/** The number of definitions that the statements get from a schema in lists. */
async function listedBy(session: LocalSession, statements: readonly string[]): Promise<number> {
  const lists = [
    mock.getter(Schema.prototype, 'tables'),
    mock.getter(Schema.prototype, 'objects'),
    mock.method(Schema.prototype, 'membersOf'),
  ]
  const differences = mock.method(Schema.prototype, 'replacedSince')
  try {
    for (const text of statements) await textOf(session, text)
    return [
      ...lists.flatMap(({ mock }) => mock.calls.flatMap(({ result }) => result as unknown)),
      ...differences.mock.calls.flatMap(({ result }) => result?.added),
    ].length
  } finally {
    mock.restoreAll()
  }
}

const migration = (round: number): string[] => [
  ...Object.values(COLUMN_LISTINGS).flatMap((listing, at) => [
    `ALTER TABLE t9 ADD added_${round}_${at} text`,
    listing('t9'),
  ]),
  ...(['DISABLE', 'ENABLE'] as const).map((mode) => `BEGIN; ${triggerMessage(mode, 3)}; COMMIT`),
  ...partitionStatements(3),
  'DROP TABLE events',
  'CREATE TABLE extra (id serial PRIMARY KEY, other bigint REFERENCES t9)',
  'CREATE INDEX ON extra (other)',
  'DROP TABLE extra',
]

test('a migration lists as many definitions in a large schema as in a small one', async () => {
  const counts = []
  for (const tables of [10, 20]) {
    const session = await sessionWith(tables)
    // The first use of a reverse index builds it.
    await listedBy(session, migration(0))
    counts.push(await listedBy(session, migration(1)))
  }
  assert.equal(counts[1], counts[0])
})

test('lookups agree with scans in transactions, with temporary tables and for other roles', async () => {
  const root = await sessionWith(3)
  for (const text of ['CREATE ROLE ann LOGIN', 'GRANT SELECT ON t1 TO ann']) await textOf(root, text)
  const ann = new LocalSession(root.node, { principal: await root.node.principalOf('ann') })
  const lookups = [
    ['relname', 'pg_class', 'relname', "'t1', 't2', 'renamed', 't1_pkey', 'pg_class'"],
    ['conrelid, conname', 'pg_constraint', 'conname', "'positive', 't1_pkey'"],
    ['oid, typname', 'pg_type', 'typname', "'int4', '_text', 'trigger', '_t1', 'renamed'"],
    ['oid, typname', 'pg_type', 'oid', "'23', '1009', '2279'"],
    ['table_schema, column_name', 'information_schema.columns', 'table_name', "'t1', 'renamed'"],
  ]
  for (const change of [
    'ALTER TABLE t1 ADD n int DEFAULT 1 CONSTRAINT positive CHECK (n > 0)',
    'BEGIN; ALTER TABLE t2 RENAME TO renamed',
    'SAVEPOINT s; ALTER TABLE t1 DROP n',
    'ROLLBACK TO s',
    'ROLLBACK',
    'CREATE TEMPORARY TABLE t1 (id int PRIMARY KEY, m int DEFAULT 2 CONSTRAINT positive CHECK (m > 0))',
    'DROP TABLE t1',
  ]) {
    await textOf(root, change)
    for (const session of [root, ann]) {
      for (const [columns, catalog, key, values] of lookups) {
        const rowsBy = (operand: string): Promise<string> =>
          textOf(
            session,
            `SELECT ${columns} FROM ${catalog} WHERE ${operand} IN (${values}) ORDER BY ${columns}`,
          )
        assert.equal(await rowsBy(`${key}`), await rowsBy(`${key} || ''`), `${change}: ${catalog}`)
      }
      assert.equal(await textOf(session, 'SELECT count(DISTINCT oid) = count(*) FROM pg_attrdef'), 't')
    }
  }
})

test('defaults have distinct OIDs although their tables are numbered together', async () => {
  const session = new LocalSession()
  await textOf(session, 'CREATE TABLE first (a int DEFAULT 1, b int DEFAULT 2)')
  const { tables } = session.node.executor.engine
  const first = Number(await textOf(session, "SELECT 'first'::regclass::oid"))
  tables.takeOids(first + 509 - tables.definitions.nextOid)
  tables.commit()
  await textOf(session, 'CREATE TABLE second (a int DEFAULT 1, b int DEFAULT 2)')
  const facts = 'SELECT max(adrelid::int8) - min(adrelid::int8), count(DISTINCT oid) FROM pg_attrdef'
  assert.equal(await textOf(session, facts), '509,4')
})
