/** What PostgreSQL's catalogs show to whom. postgres/scripts/catalogs.sql compares their contents with PostgreSQL's. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  CATALOG_KEYS,
  INFORMATION_SCHEMA_COLUMNS,
  PG_CATALOG_COLUMNS,
} from '../../sql/schema/catalog-columns.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'

const CATALOGS = [
  ...Object.keys(PG_CATALOG_COLUMNS),
  ...Object.keys(INFORMATION_SCHEMA_COLUMNS).map((name) => `information_schema.${name}`),
]

async function rowsOf(session: LocalSession, text: string) {
  const answer = await session.query(text)
  assert.ok('rows' in answer, `${text}: ${JSON.stringify(answer)}`)
  return answer.rows
}

async function everything(session: LocalSession): Promise<string> {
  const rows = []
  for (const name of CATALOGS) rows.push(await rowsOf(session, `SELECT * FROM ${name}`))
  return JSON.stringify(rows)
}

async function withSecrets() {
  const root = new LocalSession()
  for (const statement of [
    "CREATE USER ann WITH PASSWORD 'a-long-password' ROLE user",
    "CREATE USER secret_user WITH PASSWORD 'a-long-password' ROLE user",
    'CREATE DATABASE other',
    'CREATE SCHEMA secret_schema',
    "CREATE TABLE secret (secret_id serial PRIMARY KEY, a text DEFAULT 'secret' CHECK (a <> 'secret!')) WITH (access_level = 'private')",
    "COMMENT ON TABLE secret IS 'secret'",
    'CREATE VIEW secret_view AS SELECT a FROM secret',
    'CREATE USER TABLE shown (id integer PRIMARY KEY)',
  ])
    await rowsOf(root, statement)
  return root
}

test('P25, Q12: the catalogs and their functions show a user only what that user may read', async () => {
  const root = await withSecrets()
  const ann = new LocalSession(root.node, { principal: await root.node.principalOf('ann') })
  assert.match(await everything(root), /secret_user.*secret_view/s)
  const seen = await everything(ann)
  assert.match(seen, /shown_pkey/)
  assert.doesNotMatch(seen, /secret/)
  const probes = `SELECT n::regclass, n::regtype, n::regnamespace, obj_description(n), pg_get_indexdef(n),
    pg_get_viewdef(n), pg_get_constraintdef(n), pg_get_expr('{default ' || n || ' 2}', n)
    FROM generate_series(16384, 16420) AS n`
  assert.match(JSON.stringify(await rowsOf(root, probes)), /secret!/)
  assert.doesNotMatch(JSON.stringify(await rowsOf(ann, probes)), /secret/)
  assert.deepEqual(await ann.query("SELECT 'secret'::regclass"), await ann.query("SELECT 'absent'::regclass"))
  for (const text of [
    'SELECT NULL::secret',
    "SELECT 'secret'::regtype",
    'DO $$ DECLARE r secret; BEGIN END $$',
    'PREPARE p (secret) AS SELECT 1',
  ]) {
    const absent = JSON.stringify(await ann.query(text.replace('secret', 'absent')))
    assert.equal(JSON.stringify(await ann.query(text)), absent.replace('absent', 'secret'))
  }
  const serial = (table: string) => ann.query(`SELECT pg_get_serial_sequence('${table}', 'secret_id')`)
  assert.deepEqual(await serial('secret'), await serial('absent'))
  const oid = (await rowsOf(root, "SELECT 'secret_secret_id_seq'::regclass::oid"))[0]?.[0]
  assert.doesNotMatch(JSON.stringify(await ann.query(`SELECT currval(${oid})`)), /secret/)
})

test('Q12: a foreign key and a row count reveal nothing about hidden tables and rows', async () => {
  const root = await withSecrets()
  await rowsOf(root, "CREATE TABLE child (id integer REFERENCES secret) WITH (access_level = 'public')")
  await rowsOf(root, 'INSERT INTO shown VALUES (1)')
  const ann = new LocalSession(root.node, { principal: await root.node.principalOf('ann') })
  const keys = "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'child'::regclass"
  assert.match(JSON.stringify(await rowsOf(root, keys)), /REFERENCES secret/)
  assert.deepEqual(await rowsOf(ann, keys), [])
  assert.deepEqual(await rowsOf(ann, "SELECT relname FROM pg_class WHERE relname = 'secret'"), [])
  const counts = "SELECT n_live_tup, pg_table_size(relid) FROM pg_stat_user_tables WHERE relname = 'shown'"
  assert.deepEqual([await rowsOf(root, counts), await rowsOf(ann, counts)], [[['1', '8192']], [[null, null]]])
  const tuples = "SELECT reltuples FROM pg_class WHERE relname = 'shown'"
  assert.deepEqual([await rowsOf(root, tuples), await rowsOf(ann, tuples)], [[['1']], [['-1']]])
  const privileges = `SELECT has_table_privilege('child', 'SELECT'), has_table_privilege('child', 'INSERT'),
    has_table_privilege('shown', 'INSERT'), has_table_privilege('shown', 'TRUNCATE')`
  assert.deepEqual(await rowsOf(ann, privileges), [['t', 'f', 't', 'f']])
})

test('P10: a lookup by any key finds the rows that a scan finds', async () => {
  const session = await withSecrets()
  for (const statement of [
    "CREATE TYPE mood AS ENUM ('ok')",
    'CREATE TABLE secret_schema.secret (id integer PRIMARY KEY REFERENCES secret, m mood UNIQUE)',
    "COMMENT ON SCHEMA secret_schema IS 'secret'",
    "COMMENT ON CONSTRAINT secret_a_check ON secret IS 'secret'",
  ])
    await rowsOf(session, statement)
  const isBuiltIn = (key: string): boolean =>
    !/secret|shown|mood|not_null/.test(key) && !(Number(key) >= 16_384)
  for (const [catalog, keys] of Object.entries(CATALOG_KEYS)) {
    const table = catalog.startsWith('pg_') ? catalog : `information_schema.${catalog}`
    for (const key of keys.split(' ')) {
      const differences = `SELECT k FROM (SELECT ${key} AS k, count(*) AS n FROM ${table} GROUP BY 1) AS scanned
        WHERE n <> (SELECT count(*) FROM (SELECT FROM ${table} WHERE ${key} = k LIMIT 100000) AS found)`
      assert.match(JSON.stringify(await rowsOf(session, `EXPLAIN ${differences}`)), /using index/)
      assert.deepEqual(await rowsOf(session, differences), [], `${table}.${key}`)
      // Those lookups have used the rows that the scan cached. Another search path has none yet.
      const scanned = await rowsOf(session, `SELECT ${key}, count(*) FROM ${table} GROUP BY 1`)
      for (const [at, [value, count]] of scanned.entries()) {
        const lookup = `SET search_path = p${at}; SELECT count(*) FROM ${table} WHERE ${key} = '${value}'`
        if (!isBuiltIn(`${value}`)) assert.deepEqual(await rowsOf(session, lookup), [[count]], lookup)
      }
      await rowsOf(session, 'RESET search_path')
    }
  }
})

test('P10: a query about one table reads no more rows when there are more tables', async () => {
  const session = new LocalSession()
  const text = `EXPLAIN ANALYZE SELECT a.attname, c.column_default, t.typname FROM pg_class r
    JOIN pg_attribute a ON a.attrelid = r.oid LEFT JOIN pg_type t ON t.oid = a.atttypid
    LEFT JOIN information_schema.columns c ON c.table_name = r.relname AND c.column_name = a.attname
    WHERE r.relname = 't0'`
  const read: (string | undefined)[] = []
  for (let n = 0; n < 3; n++) {
    await rowsOf(session, `CREATE TABLE t${n} (id serial PRIMARY KEY, name text)`)
    read.push(/read (\d+) rows/.exec(JSON.stringify(await rowsOf(session, text)))?.[1])
  }
  assert.ok(read[0] !== undefined && read.every((count) => count === read[0]), `${read}`)
})

test('P10: the joins of ORMs over catalogs read rows in proportion to their results', async () => {
  const session = new LocalSession()
  for (let n = 0; n < 20; n++)
    await rowsOf(session, `CREATE TABLE t${n} (id serial PRIMARY KEY, p int REFERENCES t0)`)
  for (const text of [
    `FROM information_schema.columns LEFT JOIN pg_attribute a ON attname = column_name
      AND attrelid = (SELECT oid FROM pg_class WHERE relname = table_name) WHERE table_name = 't7'`,
    `FROM pg_class s JOIN pg_depend d ON objid = s.oid AND classid = 'pg_class'::regclass
      JOIN pg_class t ON t.oid = refobjid WHERE s.relkind = 'S' AND t.relname = 't7'`,
    `FROM pg_constraint c JOIN pg_class t ON t.oid = conrelid JOIN pg_namespace n ON n.oid = connamespace
      WHERE contype = 'f' AND nspname = 'public' AND relname = 't7'`,
  ]) {
    const plan = (await rowsOf(session, `EXPLAIN ANALYZE SELECT * ${text}`)).join('\n')
    assert.match(plan, /Returned [12] rows?, read 1?\d rows/)
  }
})

test('P10: a default is printed for the current search path', async () => {
  const session = new LocalSession()
  await rowsOf(session, 'CREATE SCHEMA app; CREATE TABLE app.t (id serial)')
  const printed = (path: string) =>
    rowsOf(session, `SET search_path = ${path}; SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef`)
  assert.deepEqual(await printed('app'), [["nextval('t_id_seq'::regclass)"]])
  assert.deepEqual(await printed('public'), [["nextval('app.t_id_seq'::regclass)"]])
})

test('P21: the catalogs show the uncommitted schema changes of their own transaction only', async () => {
  const own = new LocalSession()
  const other = new LocalSession(own.node)
  await rowsOf(own, 'CREATE TABLE t (n integer)')
  await rowsOf(own, 'INSERT INTO t VALUES (1)')
  const indexes = 'SELECT pg_get_indexdef(indexrelid, 0, true), indisvalid FROM pg_index'
  const created = [['CREATE INDEX t_n_idx ON t USING btree (n)', 't']]
  await rowsOf(own, 'BEGIN')
  await rowsOf(own, 'CREATE INDEX ON t (n)')
  assert.deepEqual([await rowsOf(own, indexes), await rowsOf(other, indexes)], [created, []])
  await rowsOf(own, 'COMMIT')
  assert.deepEqual(await rowsOf(other, indexes), created)
})

test('Q11: a definition whose text would be huge is shown as it was written', async () => {
  const session = new LocalSession()
  // PostgreSQL repeats the left side for each item.
  const nested = `${'('.repeat(6)}b${` IN (${Array(100).fill('b').join(', ')}))`.repeat(6)}`
  await rowsOf(session, `CREATE TABLE t (b boolean CHECK ${nested})`)
  const text = (await rowsOf(session, 'SELECT pg_get_constraintdef(oid) FROM pg_constraint'))[0]?.[0] ?? ''
  assert.equal(text.replaceAll(' ', ''), `CHECK${nested.replaceAll(' ', '')}`)
})

test('Q12: pg_sequences shows the last value only to those who may read all rows of its table', async () => {
  const root = await withSecrets()
  await rowsOf(root, "CREATE TABLE open (id serial PRIMARY KEY) WITH (access_level = 'public')")
  await rowsOf(root, 'CREATE USER TABLE own (id serial PRIMARY KEY)')
  await rowsOf(root, 'INSERT INTO open DEFAULT VALUES; INSERT INTO own DEFAULT VALUES')
  const ann = new LocalSession(root.node, { principal: await root.node.principalOf('ann') })
  const text = "SELECT last_value FROM pg_sequences WHERE sequencename LIKE 'o%' ORDER BY sequencename"
  assert.deepEqual(await rowsOf(root, text), [['1'], ['1']])
  assert.deepEqual(await rowsOf(ann, text), [['1'], [null]])
})

test('Q12: the sequence and the primary key of a table are protected like the table', async () => {
  const root = new LocalSession()
  await rowsOf(root, "CREATE USER app WITH PASSWORD 'a-long-password' ROLE service")
  await rowsOf(root, "CREATE TABLE top (id serial PRIMARY KEY) WITH (access_level = 'dba')")
  await rowsOf(root, 'CREATE TABLE open (id serial PRIMARY KEY)')
  const app = new LocalSession(root.node, { principal: await root.node.principalOf('app') })
  for (const text of [
    'SELECT * FROM #_id_seq',
    "SELECT setval('#_id_seq', 5)",
    'ALTER SEQUENCE #_id_seq MAXVALUE 9',
    'ALTER TABLE #_id_seq RENAME TO #_renamed',
    'CREATE SEQUENCE #_other OWNED BY #.id',
    'ALTER INDEX #_pkey RENAME TO #_key',
  ]) {
    const answer = await app.query(text.replaceAll('#', 'top'))
    assert.equal('error' in answer && answer.error.C, '42501', text)
    await rowsOf(app, text.replaceAll('#', 'open'))
  }
})

test('R20: a user cannot pad the rows of other users with a long CHAR default', async () => {
  const { node } = await withSecrets()
  const ann = new LocalSession(node, { principal: await node.principalOf('ann') })
  await rowsOf(ann, "ALTER TABLE shown ADD short char(10) DEFAULT 'a'")
  const answer = await ann.query("ALTER TABLE shown ADD long char(1000000) DEFAULT 'a'")
  assert.match(JSON.stringify(answer), /bytes in the column defaults/)
})

test('P3: the catalogs show only the objects of the current database', async () => {
  const { node } = await withSecrets()
  // As in PostgreSQL, these cover all databases.
  await rowsOf(new LocalSession(node), 'SELECT pg_stat_statements_reset()')
  assert.doesNotMatch(
    await everything(new LocalSession(node, { database: 'other' })),
    /secret(?!_user)|shown/,
  )
})

test('P26: what is not supported is refused by name', async () => {
  const session = new LocalSession()
  await rowsOf(session, 'CREATE TABLE t (id integer PRIMARY KEY, tags text[])')
  for (const [text, name] of [
    ['CREATE EVENT TRIGGER x ON ddl_command_end EXECUTE FUNCTION f()', /trigger/i],
    ['CREATE INDEX ON t USING bloom (id)', /bloom/i],
    ['CREATE TABLE r (area circle)', /circle/],
    ["SELECT 'a'::box", /box/],
    ['CREATE TABLE p (id integer) PARTITION BY HASH ((id + 1))', /partition/i],
  ] as const) {
    const answer = await session.query(text)
    assert.ok('error' in answer && answer.error.C === '0A000', `${text}: ${JSON.stringify(answer)}`)
    assert.match(answer.error.M ?? '', name)
  }
})

test('an account is a member of its own role only, and cannot count the connections of others', async () => {
  const { node } = await withSecrets()
  const ann = new LocalSession(node, { principal: await node.principalOf('ann') })
  const text = `SET ROLE ann; SELECT current_setting('role'), pg_has_role('ann', 'MEMBER'),
    pg_has_role('root', 'MEMBER'), max(numbackends) FROM pg_stat_database`
  assert.deepEqual(await rowsOf(ann, text), [['ann', 't', 'f', null]])
  assert.match(JSON.stringify(await ann.query('SET ROLE root')), /42501/)
})

test('only a session with a socket has addresses, a port and a connection limit', async () => {
  const socket = {
    client: '[::1]:40000',
    server: '[::ffff:127.0.0.1]:5433',
    maxConnections: () => 7,
    dataDirectory: '',
  }
  const session = new LocalSession(undefined, { socket })
  const text = `SELECT inet_client_addr(), inet_client_port(), inet_server_addr(), inet_server_port(),
    string_agg(setting, ' ' ORDER BY name) FROM pg_settings WHERE name IN ('max_connections', 'port')`
  assert.deepEqual(await rowsOf(session, text), [['::1', '40000', '127.0.0.1', '5433', '7 5433']])
  assert.deepEqual(await rowsOf(new LocalSession(session.node), text), [[null, null, null, null, null]])
})

test('a probe does not find a type that is refused', async () => {
  const text = "SELECT to_regtype('box'), to_regtype('line[]'), to_regtype('bit'), 'box'::regtype"
  assert.deepEqual(await rowsOf(new LocalSession(), text), [[null, null, 'bit', 'box']])
})
