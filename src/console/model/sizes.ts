/** What takes disk space, from system.sizes, under the names that psql shows. */

import { locateNamespace, type RunText, shownDatabase } from './catalog.ts'

/** The namespace `default` is the schema `public`, unless another namespace has that name. */
const SIZES = `SELECT kind, database_name, namespace_id, name, table_name, bytes::text,
    EXISTS (SELECT FROM pg_catalog.pg_namespace WHERE nspname = 'default')::text
  FROM system.sizes s ORDER BY s.bytes DESC NULLS LAST, 3, 4`

export interface SizeRow {
  readonly kind: string
  /** Null if it belongs to the cluster. */
  readonly database: string | null
  readonly name: string
  /** The table of an index. */
  readonly table: string | null
  /** Null if it depends on a shard that does not answer. */
  readonly bytes: number | null
}

export async function readSizes(run: RunText): Promise<SizeRow[]> {
  const rows = await run({ sql: SIZES, params: [] })
  return rows.map(([kind, owner, namespace, name, table = null, bytes = null, hasPublic]) => {
    const database = owner ? shownDatabase(owner) : null
    const home = namespace && locateNamespace(namespace, [`${database}`], hasPublic === 'true')
    const shown = home ? `${home.schema}.${name}` : `${name}`
    return { kind: `${kind}`, database, name: shown, table, bytes: bytes === null ? null : Number(bytes) }
  })
}
