/**
 * The detection of rewritten tables (D10). `ALTER COLUMN … TYPE … USING` changes values without streaming them, and can
 * leave the same schema. It gives the table a new file, and the column a new version of its catalog row.
 */
import type { SourceConnection } from './source-connection.ts'
import { IS_DUMPED } from './source-tables.ts'

/** By the OID of a table. */
export type SourceTableVersions = Readonly<
  Record<string, { readonly file: string; readonly columns: string }>
>

const VERSIONS = `SELECT c.oid, relfilenode,
    (SELECT md5(string_agg(xmin::text, ' ' ORDER BY attnum)) FROM pg_attribute
      WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)
  FROM pg_class c, pg_namespace n WHERE ${IS_DUMPED} AND c.relkind = 'r'`

export async function tableVersions(source: SourceConnection): Promise<SourceTableVersions> {
  return Object.fromEntries(
    (await source.rows(VERSIONS)).map(([oid, file, columns]) => [oid, { file, columns }]),
  )
}

/** Only a comparison can tell: VACUUM FULL also changes both if a column was added with a default. */
export function mayBeRewritten(
  oid: number,
  before: SourceTableVersions,
  after: SourceTableVersions,
): boolean {
  return before[oid]?.file !== after[oid]?.file && before[oid]?.columns !== after[oid]?.columns
}
