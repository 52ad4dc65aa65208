/** The tables of the source, as its catalogs describe them. */
import type { SourceConnection } from './source-connection.ts'

/** The relations that pg_dump includes. It needs `pg_class c` and `pg_namespace n`. */
export const IS_DUMPED = `n.oid = c.relnamespace AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`

export interface PostgresColumn {
  readonly name: string
  readonly typeOid: number
  readonly typeModifier: number
  /** The letter of `pg_attribute.attgenerated`, or ''. */
  readonly generated: string
}

/** A table that holds rows. The names of tables are SQL text with their schema. */
export interface SourceTable {
  readonly oid: number
  readonly name: string
  /** The topmost table that it is a partition of. */
  readonly root: string | null
  readonly isLogged: boolean
  readonly isOwned: boolean
  /** Whether its replica identity is FULL. */
  readonly isFull: boolean
  readonly hasPrimaryKey: boolean
  /** The columns of the index that identifies a row in the stream, if there is one. */
  readonly key: readonly string[] | null
  readonly columns: readonly PostgresColumn[]
}

const TABLES = `SELECT json_build_object(
  'oid', c.oid::bigint, 'name', c.oid::regclass::text, 'root', pg_partition_root(c.oid)::text,
  'isLogged', c.relpersistence = 'p', 'isOwned', pg_has_role(c.relowner, 'USAGE'), 'isFull', c.relreplident = 'f',
  'hasPrimaryKey', EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary),
  'key', (SELECT json_agg(attname ORDER BY attnum) FROM pg_index JOIN pg_attribute ON attrelid = indrelid
    WHERE indrelid = c.oid AND indisvalid AND indimmediate AND attnum = ANY (indkey[0:indnkeyatts - 1])
      AND CASE c.relreplident WHEN 'i' THEN indisreplident WHEN 'n' THEN false ELSE indisprimary END),
  'columns', (SELECT coalesce(json_agg(json_build_object('name', attname, 'typeOid', atttypid::bigint,
      'typeModifier', atttypmod, 'generated', attgenerated) ORDER BY attnum), '[]')
    FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped))
  FROM pg_class c, pg_namespace n WHERE ${IS_DUMPED} AND c.relkind = 'r' ORDER BY n.nspname, c.relname`

export async function sourceTables(source: SourceConnection): Promise<SourceTable[]> {
  return (await source.rows(TABLES)).map(([json]) => {
    const table = JSON.parse(json as string) as SourceTable
    // Most versions do not send generated columns.
    const isUsable = !table.columns.some(
      ({ name, generated }) => generated !== '' && table.key?.includes(name),
    )
    return isUsable ? table : { ...table, key: null }
  })
}

const CONTENT_IDS = `(SELECT prrelid::regclass::text, r.oid::text || ARRAY(
      SELECT attnum FROM pg_attribute WHERE attrelid = prrelid AND attnum > 0 AND NOT attisdropped ORDER BY 1)::text
    FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE pubname = $1 ORDER BY 1)
  UNION ALL (SELECT 'large objects', '' FROM pg_largeobject_metadata LIMIT 1)`

/**
 * Identifies what the stream follows. A table or a column that is dropped and created again has the same definition,
 * but other contents, and the stream does not report that. Nor does it report the first large object.
 */
export async function contentIds(source: SourceConnection, slot: string): Promise<Record<string, string>> {
  return Object.fromEntries(await source.rows(CONTENT_IDS, slot))
}
