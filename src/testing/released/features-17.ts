/**
 * The SQL features of cluster version 17: code, types, indexes, constraints, partitions and privileges. The queries
 * here must keep matching its stored fixtures.
 */
import type { SchemaFeature, SchemaFeatures } from './schema-feature.ts'

/** These need nothing outside their schema. */
export const TABLE_FEATURES_17: SchemaFeatures = {
  temporary: {
    create: `CREATE TABLE kept (n int); BEGIN; CREATE TEMP TABLE staged AS SELECT 1 AS n;
      INSERT INTO kept TABLE staged; COMMIT`,
    read: 'SELECT sum(n) FROM kept',
    write: 'BEGIN; CREATE TEMP TABLE staged AS TABLE kept; INSERT INTO kept TABLE staged; COMMIT',
    answer: '2',
  },
  materialized: {
    create: `CREATE TABLE sales (n int); INSERT INTO sales VALUES (1);
      CREATE MATERIALIZED VIEW sold AS SELECT n FROM sales; CREATE UNIQUE INDEX ON sold (n);
      REFRESH MATERIALIZED VIEW sold; CREATE MATERIALIZED VIEW unfilled AS TABLE sold WITH NO DATA;
      INSERT INTO sales VALUES (2)`,
    read: 'SELECT sum(n) FROM sold',
    write: 'REFRESH MATERIALIZED VIEW CONCURRENTLY sold',
    answer: '3',
    refused: { 55000: 'TABLE unfilled' },
  },
  merge: {
    create: `CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 1), (2, 2);
      MERGE INTO stock USING (VALUES (2), (3)) v (id) ON stock.id = v.id
        WHEN MATCHED THEN UPDATE SET n = n + 10 WHEN NOT MATCHED THEN INSERT VALUES (v.id, 0)`,
    read: 'SELECT id, n FROM stock ORDER BY id',
    write: 'MERGE INTO stock USING (VALUES (1)) v (id) ON stock.id = v.id WHEN MATCHED THEN DELETE',
    answer: '2,12;3,0',
  },
  deferrable: {
    create: `CREATE TABLE seats (id int PRIMARY KEY, seat int UNIQUE DEFERRABLE INITIALLY DEFERRED);
      INSERT INTO seats VALUES (1, 1), (2, 2)`,
    read: 'SELECT id FROM seats WHERE seat = 1',
    write: 'BEGIN; UPDATE seats SET seat = 2 WHERE id = 1; UPDATE seats SET seat = 1 WHERE id = 2; COMMIT',
    answer: '2',
    refused: { 23505: 'INSERT INTO seats VALUES (3, 1)' },
  },
  partitions: {
    create: `CREATE TABLE ranges (n int PRIMARY KEY) PARTITION BY RANGE (n);
      CREATE TABLE low PARTITION OF ranges FOR VALUES FROM (MINVALUE) TO (10);
      CREATE TABLE rest PARTITION OF ranges DEFAULT;
      CREATE TABLE lists (k text) PARTITION BY LIST (k); CREATE INDEX ON lists (k); CREATE TABLE listed (k text);
      ALTER TABLE lists ATTACH PARTITION listed FOR VALUES IN ('a', NULL); INSERT INTO ranges VALUES (1), (10)`,
    read: 'SELECT sum(n), (SELECT sum(n) FROM low), (SELECT count(*) FROM listed) FROM ranges',
    write: "INSERT INTO ranges VALUES (2), (20); INSERT INTO lists VALUES ('a'), (NULL)",
    answer: '33,3,2',
    refused: { 23514: "INSERT INTO lists VALUES ('b')" },
  },
}

const OTHER_FEATURES: SchemaFeatures = {
  constraints: {
    create: `CREATE TABLE quotas (id int, n int UNIQUE NULLS NOT DISTINCT, PRIMARY KEY (id) INCLUDE (n));
      INSERT INTO quotas VALUES (0, NULL); ALTER TABLE quotas ADD CHECK (id > 0) NOT VALID;
      CREATE SEQUENCE tickets; SELECT nextval('tickets'); ALTER SEQUENCE tickets RESTART 5;
      CREATE TABLE orphans (id int REFERENCES quotas); ALTER TABLE orphans DISABLE TRIGGER ALL`,
    read: `SELECT pg_get_constraintdef(oid), (SELECT max(id) FROM quotas) FROM pg_constraint
      WHERE conrelid = 'quotas'::regclass AND contype = 'p'`,
    write: "INSERT INTO quotas VALUES (nextval('tickets'), 1)",
    answer: 'PRIMARY KEY (id) INCLUDE (n),5',
    refused: { 23505: 'INSERT INTO quotas VALUES (1, NULL)', 23514: 'INSERT INTO quotas VALUES (-1, 2)' },
  },
  code: {
    create: `CREATE FUNCTION twice(n int = 1) RETURNS int IMMUTABLE STRICT RETURN 2 * n;
      CREATE TABLE tasks (id int PRIMARY KEY DEFAULT twice() CHECK (twice(id) < 9),
        doubled int GENERATED ALWAYS AS (twice(id)) STORED);
      CREATE INDEX ON tasks (twice(doubled)) WHERE twice(id) > 0; CREATE TABLE history (line text);
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT
        AS 'BEGIN INSERT INTO history VALUES (concat(TG_ARGV[0], NEW.doubled)); RETURN NULL; END';
      CREATE TRIGGER noted AFTER INSERT OR UPDATE OF id ON tasks FOR EACH ROW WHEN (NEW.id > 0)
        EXECUTE FUNCTION note('row');
      CREATE TRIGGER whole AFTER INSERT ON tasks EXECUTE FUNCTION note('all');
      CREATE TRIGGER paused BEFORE INSERT ON tasks FOR EACH ROW EXECUTE FUNCTION note('paused');
      ALTER TABLE tasks DISABLE TRIGGER paused;
      CREATE PROCEDURE add_task() LANGUAGE sql AS 'INSERT INTO tasks DEFAULT VALUES'; INSERT INTO tasks VALUES (1)`,
    read: 'SELECT line FROM history ORDER BY 1',
    write: 'CALL add_task()',
    answer: 'all;all;row2;row4',
    refused: { 23514: 'INSERT INTO tasks VALUES (5)' },
  },
  types: {
    create: `CREATE DOMAIN effort AS int DEFAULT 1 CHECK (VALUE > 0); CREATE TYPE pair AS (a effort, b text[]);
      CREATE TABLE kinds (e effort, b bit(3) UNIQUE, v varbit, path jsonpath, q tsquery,
        name citext UNIQUE, f regprocedure, c regconfig);
      INSERT INTO kinds VALUES (2, '101', '1', '$.a ? (@ > 1)', 'a & !b', 'Ann',
        'twice(int)', 'english');
      CREATE VIEW whole AS SELECT k, 'kinds'::regclass AS source, ('(1,{x})'::pair).b FROM kinds k`,
    read: 'SELECT k::text, source::text, b[1] FROM whole',
    write: `UPDATE kinds SET e = DEFAULT WHERE name = 'ANN' AND '{"a": 2}'::jsonb @? path`,
    answer: `(1,101,1,"$.""a""?(@ > 1)","'a' & !'b'",Ann,"twice(integer)",english),kinds,x`,
    refused: { 23514: 'UPDATE kinds SET e = 0', 23505: "INSERT INTO kinds (name) VALUES ('ann')" },
  },
  search: {
    create: `CREATE TABLE pages (id int PRIMARY KEY, title text, tags text[] DEFAULT '{a}',
        body jsonb DEFAULT '{"k": 1}',
        words tsvector GENERATED ALWAYS AS (to_tsvector('english', title)) STORED,
        hash bytea DEFAULT digest(unaccent('é'), 'sha1'));
      INSERT INTO pages VALUES (1, 'running dogs'), (2, 'running cats');
      CREATE INDEX ON pages USING gin (id, tags, body, words); CREATE INDEX ON pages USING gin (body jsonb_path_ops);
      CREATE INDEX ON pages USING gin (title gin_trgm_ops); CREATE INDEX ON pages USING gist (id, words);
      CREATE INDEX ON pages USING brin (id)`,
    read: ["tags @> '{a}'", "body ? 'k'", `body @> '{"k": 1}'`, "words @@ 'run'", "title LIKE '%cats%'"]
      .map((condition) => `SELECT sum(id) FROM pages WHERE ${condition}`)
      .join(' UNION ALL '),
    write: "DELETE FROM pages WHERE id = 1; INSERT INTO pages VALUES (4, 'it runs')",
    answer: '6;6;6;6;2',
  },
}

function privileges(part: string): SchemaFeature {
  const [owner, reader] = [`${part}_owner`, `${part}_reader`]
  return {
    create: `CREATE ROLE ${owner} CREATEDB; CREATE ROLE ${reader}; GRANT ${reader} TO ${owner} WITH ADMIN OPTION;
      ALTER ROLE ${reader} SET lock_timeout = '2s'; GRANT CONNECT ON DATABASE kvorum TO ${reader};
      GRANT USAGE ON SCHEMA ${part}_features TO ${reader};
      ALTER DEFAULT PRIVILEGES IN SCHEMA ${part}_features GRANT SELECT ON TABLES TO ${reader};
      CREATE TABLE secrets (n int); INSERT INTO secrets VALUES (1), (-1); ALTER TABLE secrets OWNER TO ${owner};
      ALTER TABLE secrets ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
      CREATE POLICY positive ON secrets TO ${reader} USING (n > 0);
      CREATE POLICY small ON secrets AS RESTRICTIVE FOR INSERT WITH CHECK (n < 9)`,
    read: `SET ROLE ${reader}; SELECT sum(n), (SELECT setconfig::text FROM pg_db_role_setting
      WHERE setrole = '${reader}'::regrole) FROM secrets`,
    write: `CREATE TABLE granted (n int); SET ROLE ${owner}; TABLE granted; INSERT INTO secrets VALUES (2)`,
    answer: '3,{lock_timeout=2s}',
    refused: { 42501: `SET ROLE ${owner}; INSERT INTO secrets VALUES (9)` },
  }
}

/** `part` makes the names of objects outside the schema unique. */
export function features17(part: string): SchemaFeatures {
  return { ...TABLE_FEATURES_17, ...OTHER_FEATURES, privileges: privileges(part) }
}
