/** A SQL feature as a test case: statements that create it, read it, and use it in a later write. */
import assert from 'node:assert/strict'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'

const POSTGRES = { dialect: 'postgres' } as const

export interface SchemaFeature {
  readonly create: string
  readonly read: string
  /** A write that needs the stored definitions. It can run once. */
  readonly write: string
  /** The result of `read` after that write. */
  readonly answer: string
  /** Statements that must fail, by SQLSTATE. */
  readonly refused?: Readonly<Record<string, string>>
}

export type SchemaFeatures = Readonly<Record<string, SchemaFeature>>

export function inSchema(schema: string, sql: string): string {
  return `SET search_path = ${schema}, public; ${sql}`
}

export async function readFeature(
  node: NodeEndpoint,
  schema: string,
  { read }: SchemaFeature,
): Promise<string> {
  return (await rowsOf(node, inSchema(schema, read), POSTGRES)).join(';')
}

export async function useFeature(node: NodeEndpoint, schema: string, feature: SchemaFeature): Promise<void> {
  await runSql(node, inSchema(schema, feature.write), POSTGRES)
  for (const [sqlstate, sql] of Object.entries(feature.refused ?? {}))
    assert.equal((await askSql(node, inSchema(schema, sql), POSTGRES)).error?.sqlstate, sqlstate, sql)
  assert.equal(await readFeature(node, schema, feature), feature.answer)
}
