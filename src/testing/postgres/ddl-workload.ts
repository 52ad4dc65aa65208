/** Workload of schema changes: the tables `t0`, `t1`… of an application, and what its test suite sends about them. */

/** Each table has a serial key, ten columns, two indexes, and foreign keys to the first table and to an earlier one. */
export function createdTables(count: number): string[] {
  return Array.from({ length: count }, (_, at) => [
    `CREATE TABLE t${at} (id bigserial PRIMARY KEY, owner_id bigint NOT NULL REFERENCES t0,
      parent_id bigint REFERENCES t${at >> 1}, name varchar(100) NOT NULL, body text, amount numeric(10, 2) DEFAULT 0,
      is_active boolean NOT NULL DEFAULT true, settings jsonb, created_at timestamp(6) NOT NULL,
      updated_at timestamp(6) NOT NULL)`,
    `CREATE INDEX index_t${at}_on_parent_id ON t${at} (parent_id)`,
    `CREATE UNIQUE INDEX index_t${at}_on_owner_id_and_name ON t${at} (owner_id, name)`,
  ]).flat()
}

/** The queries with which frameworks list the columns of a table. */
export const COLUMN_LISTINGS = {
  Rails: (table: string) => `SELECT a.attname, format_type(a.atttypid, a.atttypmod),
      pg_get_expr(d.adbin, d.adrelid), a.attnotnull, a.atttypid, a.atttypmod,
      c.collname, col_description(a.attrelid, a.attnum) AS comment,
      attidentity AS identity, attgenerated AS attgenerated
    FROM pg_attribute a
    LEFT JOIN pg_attrdef d ON a.attrelid = d.adrelid AND a.attnum = d.adnum
    LEFT JOIN pg_type t ON a.atttypid = t.oid
    LEFT JOIN pg_collation c ON a.attcollation = c.oid AND a.attcollation <> t.typcollation
    WHERE a.attrelid = '"${table}"'::regclass AND a.attnum > 0 AND NOT a.attisdropped
    ORDER BY a.attnum`,
  Django: (table: string) => `SELECT a.attname AS column_name,
      NOT (a.attnotnull OR (t.typtype = 'd' AND t.typnotnull)) AS is_nullable,
      pg_get_expr(ad.adbin, ad.adrelid) AS column_default,
      CASE WHEN collname = 'default' THEN NULL ELSE collname END AS collation,
      a.attidentity != '' AS is_autofield, col_description(a.attrelid, a.attnum) AS column_comment
    FROM pg_attribute a
    LEFT JOIN pg_attrdef ad ON a.attrelid = ad.adrelid AND a.attnum = ad.adnum
    LEFT JOIN pg_collation co ON a.attcollation = co.oid
    JOIN pg_type t ON a.atttypid = t.oid
    JOIN pg_class c ON a.attrelid = c.oid
    JOIN pg_namespace n ON c.relnamespace = n.oid
    WHERE c.relkind IN ('f', 'm', 'p', 'r', 'v') AND c.relname = '${table}'
      AND n.nspname NOT IN ('pg_catalog', 'pg_toast') AND pg_catalog.pg_table_is_visible(c.oid)`,
  information_schema: (table: string) => `SELECT column_name, data_type, is_nullable, column_default
    FROM information_schema.columns WHERE table_schema = 'public' AND table_name = '${table}'
    ORDER BY ordinal_position`,
}

/** Rails sends this as one message, before and after it loads fixtures. */
export function triggerMessage(mode: 'DISABLE' | 'ENABLE', tables: number): string {
  return Array.from({ length: tables }, (_, at) => `ALTER TABLE "t${at}" ${mode} TRIGGER ALL`).join(';')
}

/** Creates the table `events`, and then its partitions. */
export function partitionStatements(count: number): string[] {
  const partition = (at: number): string =>
    `CREATE TABLE events_${at} PARTITION OF events FOR VALUES FROM (${at * 10}) TO (${at * 10 + 10})`
  return [
    `CREATE TABLE events (id bigint, day int, kind text NOT NULL, body jsonb, PRIMARY KEY (id, day))
      PARTITION BY RANGE (day)`,
    'CREATE INDEX ON events (kind)',
    ...Array.from({ length: count }, (_, at) => partition(at)),
  ]
}
