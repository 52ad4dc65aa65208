/** Fixtures of the SQL features from cluster version 17 on: it writes them, reads them back and uses them. */
import assert from 'node:assert/strict'
import { RANGE_TYPES_LEVEL } from '../../engine/history/versions.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { features17 } from './features-17.ts'
import { features18 } from './features-18.ts'
import { inSchema, readFeature, type SchemaFeature, useFeature } from './schema-feature.ts'

/** `early` is in SSTables and the saved state, and `late` only in the log. Each has the schema PART_features. */
const PARTS = ['early', 'late'] as const
type Part = (typeof PARTS)[number]

const POSTGRES = { dialect: 'postgres' } as const
const EXTENSIONS = ['citext', 'pg_trgm', 'pgcrypto', 'unaccent', 'btree_gin', 'btree_gist']

function featuresIn(part: Part, level: number): [name: string, SchemaFeature][] {
  return Object.entries({ ...features17(part), ...(level >= RANGE_TYPES_LEVEL && features18(part)) })
}

/** In the `postgres` dialect. */
export function featureStatements(part: Part, level: number): readonly string[] {
  return [
    ...EXTENSIONS.map((name) => `CREATE EXTENSION IF NOT EXISTS ${name}`),
    `CREATE SCHEMA ${part}_features`,
    ...featuresIn(part, level).map(([, { create }]) => inSchema(`${part}_features`, create)),
  ]
}

export async function fillFeatures(node: NodeEndpoint, part: Part, level: number): Promise<void> {
  for (const sql of featureStatements(part, level)) await runSql(node, sql, POSTGRES)
  const database = `${part}_template`
  await runSql(node, `CREATE DATABASE ${database} OWNER ${part}_owner`, POSTGRES)
  const tables = 'CREATE TABLE a AS SELECT 1 AS n UNION ALL SELECT 1; CREATE TABLE b AS SELECT 2 AS m'
  await runSql(node, tables, { ...POSTGRES, database })
  // This leaves a schema job that a row has failed.
  const { error } = await askSql(node, 'CREATE UNIQUE INDEX CONCURRENTLY ON a (n)', { ...POSTGRES, database })
  assert.equal(error?.sqlstate, '23505')
  await runSql(node, `CREATE DATABASE ${part}_copy TEMPLATE ${database}`, POSTGRES)
}

export async function featuresOf(
  node: NodeEndpoint,
  level: number,
): Promise<Readonly<Record<string, unknown>>> {
  const found: Record<string, unknown> = {}
  for (const part of PARTS) {
    for (const [name, feature] of featuresIn(part, level))
      found[`${part} ${name}`] = await readFeature(node, `${part}_features`, feature)
    found[`${part} copy`] = await rowsOf(node, 'SELECT * FROM a, b', {
      ...POSTGRES,
      database: `${part}_copy`,
    })
  }
  return found
}

/** The definitions must act, and the temporary table of the former process must be dropped. */
export async function useFeatures(node: NodeEndpoint, level: number): Promise<void> {
  for (const part of PARTS)
    for (const [, feature] of featuresIn(part, level)) await useFeature(node, `${part}_features`, feature)
  const count = "SELECT metric_value FROM system.stats WHERE metric_name = 'temporary_tables'"
  await until('the end of the temporary tables', async () => `${await rowsOf(node, count)}` === '0')
  assert.deepEqual(await rowsOf(node, 'CHECK DATABASE'), [])
}
