/**
 * The SQL features of cluster version 18: more types, collations, constraints, views, triggers and publications. The
 * queries here must keep matching its stored fixtures.
 */
import type { SchemaFeature, SchemaFeatures } from './schema-feature.ts'

function extensions(...names: readonly string[]): string {
  return names.map((name) => `CREATE EXTENSION IF NOT EXISTS ${name} SCHEMA public`).join('; ')
}

/** These need nothing outside their schema, except for the extensions that they install. */
export const TABLE_FEATURES_18: SchemaFeatures = {
  scalars: {
    create: `CREATE TABLE devices (net cidr PRIMARY KEY, mac macaddr UNIQUE, long macaddr8 UNIQUE, wakes timetz UNIQUE,
        price money UNIQUE, spot point, about xml, portal refcursor, tx xid8, at pg_lsn);
      INSERT INTO devices VALUES ('10.1/16', '08:00:2b:01:02:03', '08:00:2b:01:02:03:04:05', '00:00:01-05:30',
        '-1.5', '(1.5,-2)', '<a/>', 'c', '7', '16/B374D848')`,
    read: `SELECT concat_ws(' ', net, mac, long, wakes, price, spot, about, portal, tx, at) FROM devices
      WHERE mac = '08:00:2b:01:02:03'`,
    write: "UPDATE devices SET price = price * 2 WHERE net = '10.1/16'",
    answer:
      '10.1.0.0/16 08:00:2b:01:02:03 08:00:2b:01:02:03:04:05 00:00:01-05:30 -$3.00 (1.5,-2) <a/> c 7 16/B374D848',
    refused: { 23505: "INSERT INTO devices (net, wakes) VALUES ('10/8', '00:00:01-05:30')" },
  },
  'special values': {
    create: `CREATE TABLE extremes (n numeric PRIMARY KEY, span interval UNIQUE, days interval day);
      INSERT INTO extremes VALUES ('NaN', 'infinity', '1 day 2 hours'), ('-Infinity', '-infinity', NULL)`,
    read: "SELECT concat_ws(' ', n, span, days) FROM extremes ORDER BY n",
    write: "INSERT INTO extremes VALUES ('Infinity', '1 hour', '2 days 3 hours')",
    answer: '-Infinity -infinity;Infinity 01:00:00 2 days;NaN infinity 1 day',
    refused: { 23505: "INSERT INTO extremes VALUES ('NaN')" },
  },
  composites: {
    create: `CREATE DOMAIN side AS int CHECK (VALUE > 0); CREATE TYPE box2 AS (width side, label text);
      CREATE TABLE parcels (id int PRIMARY KEY, size box2, sizes box2[], sides side[], grid int[][]);
      INSERT INTO parcels VALUES (1, '(1,a)', '{"(2,b)"}', '{3}', '{{1,2},{3,4}}')`,
    read: "SELECT concat_ws(' ', size, sizes, sides, grid) FROM parcels",
    write: 'UPDATE parcels SET size.width = 5, grid[2][1] = 9',
    answer: '(5,a) {"(2,b)"} {3} {{1,2},{9,4}}',
    refused: { 23514: "UPDATE parcels SET sides = '{0}'" },
  },
  ranges: {
    create: `${extensions('btree_gist')};
      CREATE TABLE bookings (room int, during int4range, free datemultirange UNIQUE,
        EXCLUDE USING gist (room WITH =, during WITH &&));
      CREATE INDEX ON bookings USING spgist (during);
      INSERT INTO bookings VALUES (1, '[1,5)', '{[2020-01-01,)}'), (1, '(,0)', '{}'), (2, 'empty', NULL)`,
    read: "SELECT concat_ws(' ', during, free) FROM bookings WHERE during && '[4,6)' ORDER BY during",
    write: "INSERT INTO bookings VALUES (1, '[5,9]')",
    answer: '[1,5) {[2020-01-01,)};[5,10)',
    refused: { '23P01': "INSERT INTO bookings VALUES (1, '[4,5)')" },
  },
  hstore: {
    create: `${extensions('hstore', 'ltree', '"uuid-ossp"')};
      CREATE TABLE nodes (path ltree PRIMARY KEY, facts hstore, pattern lquery DEFAULT 'a.*',
        words ltxtquery DEFAULT 'a',
        id uuid DEFAULT uuid_generate_v5(uuid_ns_dns(), 'a'));
      CREATE INDEX ON nodes USING gin (facts); CREATE INDEX ON nodes USING gist (path);
      INSERT INTO nodes VALUES ('a.b', 'k=>1, n=>NULL'), ('c', 'k=>2')`,
    read: `SELECT concat_ws(' ', path, facts, left(id::text, 8)) FROM nodes
      WHERE facts ? 'k' AND path <@ 'a' AND path ~ pattern AND path @ words ORDER BY path`,
    write: "INSERT INTO nodes VALUES ('a.c', 'k=>3')",
    answer: 'a.b "k"=>"1", "n"=>NULL 4f3f2898;a.c "k"=>"3" 4f3f2898',
  },
  halfvec: {
    create: `${extensions('vector')}; CREATE TABLE halves (id int PRIMARY KEY, v halfvec(2));
      CREATE INDEX ON halves USING ivfflat (v halfvec_l2_ops) WITH (lists = 3);
      INSERT INTO halves VALUES (1, '[0.1,0]'), (2, '[9,9]')`,
    read: "SELECT v FROM halves ORDER BY v <-> '[0,0]' LIMIT 2",
    write: "INSERT INTO halves VALUES (3, '[1,1]')",
    answer: '[0.099975586,0];[1,1]',
  },
  collations: {
    create: `CREATE COLLATION folded (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
      CREATE TABLE names (swedish text COLLATE "sv-x-icu" PRIMARY KEY, login text COLLATE folded UNIQUE);
      CREATE INDEX ON names (swedish COLLATE "de-x-icu"); INSERT INTO names VALUES ('z', 'Ann'), ('ä', 'Bob')`,
    read: `SELECT string_agg(swedish, '' ORDER BY swedish), string_agg(swedish, '' ORDER BY swedish COLLATE "de-x-icu")
      FROM names`,
    write: "INSERT INTO names VALUES ('B', 'Cy'); UPDATE names SET swedish = 'a' WHERE login = 'ANN'",
    answer: 'aBä,aäB',
    refused: { 23505: "INSERT INTO names VALUES ('x', 'bob')" },
  },
  'hash partitions': {
    create: `CREATE TABLE hashed (n int, k text, PRIMARY KEY (n, k)) PARTITION BY HASH (n, k);
      CREATE TABLE even PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 0);
      CREATE TABLE odd PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 1);
      INSERT INTO hashed SELECT n, 'k' FROM generate_series(1, 6) n`,
    read: 'SELECT sum(n), (SELECT sum(n) FROM odd) FROM hashed',
    write: "INSERT INTO hashed SELECT n, 'k' FROM generate_series(1, 9) n ON CONFLICT DO NOTHING",
    answer: '45,14',
  },
  views: {
    create: `CREATE TABLE loans (id int PRIMARY KEY, days int); INSERT INTO loans VALUES (1, 1);
      CREATE VIEW short_loans WITH (security_barrier = on) AS SELECT * FROM loans WHERE days < 9 WITH CHECK OPTION;
      ALTER VIEW short_loans ALTER days SET DEFAULT 3; CREATE VIEW last_loan AS SELECT max(id) AS id FROM loans;
      CREATE FUNCTION lend() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN INSERT INTO short_loans (id) VALUES (NEW.id); RETURN NEW; END';
      CREATE TRIGGER lend INSTEAD OF INSERT ON last_loan FOR EACH ROW EXECUTE FUNCTION lend()`,
    read: 'SELECT id, days FROM short_loans ORDER BY id',
    write: 'INSERT INTO last_loan VALUES (2)',
    answer: '1,1;2,3',
    refused: { 44000: 'UPDATE short_loans SET days = 9' },
  },
  triggers: {
    create: `CREATE TABLE shifts (n int) PARTITION BY LIST (n); CREATE TABLE any_shift PARTITION OF shifts DEFAULT;
      CREATE TABLE totals (n int);
      CREATE FUNCTION add_up() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN INSERT INTO totals SELECT sum(n) FROM added; RETURN NULL; END';
      CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''negative''; END';
      CREATE TRIGGER add_up AFTER INSERT ON shifts REFERENCING NEW TABLE AS added EXECUTE FUNCTION add_up();
      CREATE CONSTRAINT TRIGGER reject AFTER INSERT ON shifts INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.n < 0)
        EXECUTE FUNCTION reject();
      INSERT INTO shifts VALUES (1), (2)`,
    read: 'SELECT n FROM totals ORDER BY n',
    write: 'INSERT INTO shifts VALUES (3), (4)',
    answer: '3;7',
    refused: { P0001: 'INSERT INTO shifts VALUES (-1)' },
  },
  aggregates: {
    create: `CREATE FUNCTION joined(text[]) RETURNS text RETURN array_to_string($1, '+');
      CREATE AGGREGATE chained(text) (SFUNC = array_append, STYPE = text[], INITCOND = '{all}', FINALFUNC = joined);
      CREATE TABLE links (k text); INSERT INTO links VALUES ('b');
      CREATE VIEW whole_chain AS SELECT chained(k ORDER BY k) FROM links`,
    read: 'TABLE whole_chain',
    write: "INSERT INTO links VALUES ('a')",
    answer: 'all+a+b',
  },
  // The index comes after the rows, which therefore get trailers.
  trailers: {
    create: `${extensions('unaccent')}; CREATE TEXT SEARCH CONFIGURATION plain (COPY = english);
      ALTER TEXT SEARCH CONFIGURATION plain ALTER MAPPING FOR word WITH unaccent, simple;
      CREATE TABLE menus (id int PRIMARY KEY, body text); INSERT INTO menus VALUES (1, 'café'), (2, 'thé');
      CREATE INDEX ON menus USING gin (to_tsvector('plain', body))`,
    read: "SELECT sum(id) FROM menus WHERE to_tsvector('plain', body) @@ 'cafe'",
    write: "UPDATE menus SET body = 'un café' WHERE id = 2; INSERT INTO menus VALUES (4, 'Café')",
    answer: '7',
  },
  'newer SQL': {
    create: `CREATE UNLOGGED TABLE papers (id int PRIMARY KEY WITH (fillfactor = 80),
        body text CHECK (body IS JSON OBJECT),
        next int GENERATED ALWAYS AS (id + 1) VIRTUAL, at timestamptz DEFAULT clock_timestamp()) WITH (fillfactor = 70);
      ALTER TABLE papers ALTER body SET STORAGE EXTERNAL; INSERT INTO papers VALUES (1, '{"a": 1}');
      CREATE VIEW abstracts AS SELECT next, JSON_VALUE(body::jsonb, '$.a' RETURNING int) AS a FROM papers`,
    read: `SELECT sum(next), sum(a), (SELECT reloptions::text FROM pg_class WHERE oid = 'papers'::regclass)
      FROM abstracts`,
    write: `INSERT INTO papers VALUES (2, '{"a": 7}')`,
    answer: '5,8,{fillfactor=70}',
    refused: { 23514: "INSERT INTO papers VALUES (3, '[]')" },
  },
  // A later transaction must get a higher id than every stored one.
  'transaction ids': {
    create: `CREATE TABLE versions (id int PRIMARY KEY, tx xid8 DEFAULT pg_current_xact_id());
      INSERT INTO versions VALUES (2)`,
    read: 'SELECT id, xmin = tx::xid FROM versions ORDER BY tx',
    write: 'INSERT INTO versions VALUES (1)',
    answer: '2,true;1,true',
  },
}

function columnGrants(part: string): SchemaFeature {
  const [clerk, auditor] = [`${part}_clerk`, `${part}_auditor`]
  return {
    create: `CREATE ROLE ${clerk}; CREATE ROLE ${auditor} IN ROLE pg_read_all_data;
      GRANT CONNECT ON DATABASE kvorum TO ${clerk}, ${auditor};
      ALTER ROLE ALL SET app.${part} = 'on'; GRANT USAGE ON SCHEMA ${part}_features TO ${clerk};
      CREATE TABLE salaries (id int PRIMARY KEY, n int, secret int); INSERT INTO salaries VALUES (1, 1, 1), (2, 20, 2);
      GRANT SELECT (id, n), UPDATE (n) ON salaries TO ${clerk}; ALTER TABLE salaries ENABLE ROW LEVEL SECURITY;
      CREATE POLICY low ON salaries USING (n < 9);
      SET ROLE ${clerk}; UPDATE salaries SET n = 2 WHERE id = 1; RESET ROLE`,
    read: `SET ROLE ${auditor}; SELECT n, secret, (SELECT 'app.${part}=on' = ANY (setconfig) FROM pg_db_role_setting
      WHERE setrole = 0 AND setdatabase = 0) FROM salaries`,
    write: `SET ROLE ${clerk}; UPDATE salaries SET n = n + 1`,
    answer: '3,1,true',
    refused: { 42501: `SET ROLE ${clerk}; SELECT secret FROM salaries` },
  }
}

/** `part` makes the names of objects outside the schema unique. */
export function features18(part: string): SchemaFeatures {
  return { ...TABLE_FEATURES_18, 'column grants': columnGrants(part) }
}
