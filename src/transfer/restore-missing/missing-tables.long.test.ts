/** Tests of restoring tables into a running node over HTTP: renames, interruptions and retried requests. */

import assert from 'node:assert/strict'
import { afterEach, beforeEach, test } from 'node:test'
import {
  ACCOUNTS_RANGE,
  type Account,
  accountKey,
  decodeAccount,
  nameAt,
} from '../../engine/accounts/account.ts'
import { duePurgesRange } from '../../engine/accounts/user-purge.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { CHUNK_BYTES, chunksOfFile } from '../../engine/files/file-records.ts'
import { OwnerRecords, ownerOfRecord, readCounts } from '../../engine/tables/maintenance/owner-records.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { parseFileRef } from '../../sql/types/file-ref.ts'
import { printValue } from '../../sql/types/print.ts'
import { type FrontendFixture, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { FIXTURE_CODE, FIXTURE_CODE_ANSWER, FIXTURE_CODE_USE } from '../../testing/postgres/fixture-code.ts'
import { FIXTURE_GRANTS, FIXTURE_PRIVILEGES, FIXTURE_ROLES } from '../../testing/postgres/fixture-roles.ts'
import {
  FIXTURE_DEFINITIONS,
  fillFixtureSchema,
  fixtureContents,
  type RunFixtureSql,
} from '../../testing/postgres/fixture-schema.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { type RowList, SqlNode } from '../../testing/queries/sql-node.ts'
import type { ClusterLink } from '../cluster-link.ts'
import { tablesOf } from './copy-missing.ts'
import { RestoreCounts } from './counts.ts'
import { httpLink } from './http-link.ts'
import { MissingTables } from './missing-tables.ts'
import { MissingUsers } from './missing-users.ts'
import type { OfflineNode } from './offline-node.ts'
import { RedisLink } from './redis-link.ts'
import { SqlLink } from './sql-link.ts'

const ROWS = 1_200
const values = Array.from({ length: ROWS }, (_, i) => `(${i}, 'line ${i % 7}')`).join(', ')
const STATEMENTS = [
  "CREATE NAMESPACE shop WITH (compatibility = 'postgresql')",
  'CREATE TABLE shop.items (id INT PRIMARY KEY, name TEXT, price INT UNIQUE)',
  'CREATE INDEX by_name ON shop.items (name)',
  'CREATE INDEX by_both ON shop.items (price, name)',
  "INSERT INTO shop.items VALUES (1, 'a', 10), (2, 'b', 20), (3, 'c', 30)",
  'CREATE TABLE shop.log (n INT, line TEXT)',
  'CREATE INDEX by_line ON shop.log (line)',
  `INSERT INTO shop.log VALUES ${values}`,
]

let backup: SqlNode
let running: SqlNode
let fixture: FrontendFixture
let http: ClusterLink
let sql: Pick<SqlLink, 'run' | 'rows'>
let redis: RedisLink

beforeEach(async () => {
  backup = new SqlNode()
  running = new SqlNode()
  // Both nodes create the tables at the same timestamps, so they count as the same tables.
  for (const node of [backup, running]) for (const text of STATEMENTS) await node.rows(text)
  fixture = await openFixture({}, running.executor)
  http = httpLink({ url: [`http://127.0.0.1:${fixture.frontends.httpPort}`] })
  sql = new SqlLink(http)
  redis = new RedisLink({ url: [`redis://127.0.0.1:${fixture.frontends.redisPort}`] })
})

afterEach(async () => {
  http.close()
  await redis.close()
  await fixture.close()
})

/** Presents the backup as if it were read from a data directory. */
function nodeOf({ executor }: SqlNode, hasOwnOids = true): OfflineNode {
  const { tables, wallTime } = executor.engine
  const node: Omit<
    OfflineNode,
    'shards' | 'shard' | 'clusterKeys' | 'lost' | 'keyspace' | 'command' | 'keys' | 'leased' | 'close'
  > = {
    definitions: tables.definitions,
    hasOwnOids,
    storages: tables.maintenance.storages,
    rowsOf: ({ id }) => tables.rowsOf(id),
    counterOf: (sequence) => tables.sequences.counterOf(sequence),
    createdAt: ({ createdMs }) => printValue(wallTime.pastToWall(createdMs) * 1_000, { kind: 'timestamp' }),
    rows: async (table, owner, _from, _page, read) => {
      const { from, to } = TableKeyspace.of(table, owner).range(kinds.row)
      const all = executor.store.range(from, to, ROWS)
      return { rows: all.map(({ key, value }) => read(new StoredRow().set(table, key, value))), next: null }
    },
    chunks: async ({ id }) => {
      const { from, to } = chunksOfFile(id)
      return executor.store.range(from, to, ROWS).map(({ value }) => Buffer.from(value))
    },
    owners: async ({ id }) => {
      const { from, to } = new OwnerRecords(id).range('counts')
      const all = executor.store.range(from, to, ROWS)
      return all.map(({ key, value }) => ({ owner: ownerOfRecord(key), rows: readCounts(value).rows }))
    },
    accounts: async (visit) => {
      const all = executor.store.range(ACCOUNTS_RANGE.from, ACCOUNTS_RANGE.to, ROWS)
      for (const { key, value } of all) await visit(decodeAccount(nameAt(key), value))
    },
    account: async (name) => {
      const row = executor.store.get(accountKey(name))
      return row === null ? null : decodeAccount(name, row)
    },
  }
  return node as OfflineNode
}

async function bring(
  only?: string,
  node = nodeOf(backup),
): Promise<{ made: string[]; notes: string[]; counts: RestoreCounts }> {
  const found = { made: [], notes: [], counts: new RestoreCounts() }
  const common = { ...found, node, sql: sql as SqlLink, isDryRun: false }
  const users = new MissingUsers({ ...common, redis })
  await users.run()
  const tables = await MissingTables.open(
    { ...common, users, onProgress: () => {} },
    await users.definitions(),
  )
  await tables.run(
    node.definitions.tables.filter(({ name }) => name === (only ?? name)),
    only !== undefined,
  )
  return found
}

/** Tables with their rows and indexes. */
async function contentsOf(node: SqlNode): Promise<unknown> {
  const { tables } = node.executor.engine.tables.definitions
  const found = tables.map(async ({ namespace, name, indexes }) => {
    const rows = await node.rows(`SELECT * FROM ${namespace}.${name}`)
    return [name, indexes.map((index) => index.name).toSorted(), rows.map((row) => row.join()).toSorted()]
  })
  return Promise.all(found)
}

test('rows of a table that was renamed since come back into it', async () => {
  await running.rows('ALTER TABLE shop.items RENAME TO wares')
  await running.rows('DELETE FROM shop.wares WHERE id < 3')
  const { made, counts } = await bring()
  assert.deepEqual([made, counts.brought, counts.failed], [[], 2, 0])
  assert.deepEqual(await running.rows('SELECT id FROM shop.wares ORDER BY id'), [[1], [2], [3]])
})

test('a renamed table is also found if the backup had no OIDs, and the cluster has assigned others', async () => {
  await backup.rows('CREATE TABLE shop.first (id INT PRIMARY KEY, code INT UNIQUE)')
  await running.rows('CREATE TABLE shop.first (id INT PRIMARY KEY)')
  for (const node of [backup, running]) await node.rows('CREATE TABLE shop.second (id INT PRIMARY KEY)')
  await backup.rows('INSERT INTO shop.second VALUES (1)')
  await running.rows('ALTER TABLE shop.second RENAME TO renamed')
  assert.deepEqual((await bring('second', nodeOf(backup, false))).made, [])
  assert.deepEqual(await running.rows('SELECT id FROM shop.renamed'), [[1]])
})

test('F7: restored rows fire no trigger', async () => {
  for (const node of [backup, running]) await node.rows('CREATE USER TABLE shop.notes (id INT PRIMARY KEY)')
  await backup.rows('INSERT INTO shop.notes VALUES (1)')
  const session = new LocalSession(running)
  await session.query(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'fired'; END $$;
    CREATE TRIGGER refuse BEFORE INSERT ON shop.items FOR EACH ROW EXECUTE FUNCTION refuse();
    CREATE TRIGGER refuse AFTER INSERT ON shop.notes EXECUTE FUNCTION refuse();
    DELETE FROM shop.items`)
  const { counts } = await bring()
  assert.deepEqual([counts.brought, counts.failed], [4, 0])
  assert.deepEqual(await contentsOf(running), await contentsOf(backup))
  await assert.rejects(running.rows('INSERT INTO shop.items (id) VALUES (4)'), /fired/)
})

test('the files of a dropped table are uploaded again, and rows that shared one still do', async () => {
  await backup.rows('CREATE USER TABLE shop.docs (id INT PRIMARY KEY, a FILE, b FILE)')
  await backup.rows('INSERT INTO shop.docs (id) VALUES (1), (2), (3)')
  const bytes = Buffer.alloc(CHUNK_BYTES + 1, 'abc')
  const upload = backup.executor.fileStore.upload()
  const writer = upload.add({ part: 'f', name: 'größe "1".txt', mime: 'text/plain' })
  await new Promise((resolve) => writer.write(bytes, () => writer.end(resolve)))
  await backup.answer(
    'UPDATE shop.docs SET a = FILE("f"), b = FILE("f") WHERE id < 3',
    [],
    {},
    { files: upload.files },
  )
  upload.close()
  const { counts } = await bring()
  assert.deepEqual([counts.brought, counts.failed], [3, 0])
  const cells = (await running.rows('SELECT a, b FROM shop.docs ORDER BY id')).flat()
  assert.deepEqual(cells, [cells[0], cells[0], cells[0], cells[0], null, null])
  const ref = parseFileRef(cells[0] as string)
  assert.deepEqual(ref, { ...upload.files.get('f'), id: ref.id })
  assert.ok(Buffer.concat(await nodeOf(running).chunks(ref)).equals(bytes))
})

test('a table without a primary key whose run was interrupted is whole behind the next one', async () => {
  await running.rows('DROP TABLE shop.log')
  const whole = sql
  let inserts = 0
  const run: SqlLink['run'] = (text, ...more) => {
    if (text.startsWith('INSERT') && ++inserts > 1) throw new Error('interrupted')
    return whole.run(text, ...more)
  }
  sql = { run, rows: (...query) => whole.rows(...query) }
  await assert.rejects(bring(), /interrupted/)
  sql = whole
  const { made, notes, counts } = await bring()
  assert.deepEqual([made, notes, counts.brought], [['table shop.log'], [], ROWS])
  assert.deepEqual(await contentsOf(running), await contentsOf(backup))
})

test('when nodes end before the last statement of each request, or before its answer, all is made once', async () => {
  await running.rows('DROP TABLE shop.log')
  await running.rows('DROP TABLE shop.items')
  const once = sql
  const run: SqlLink['run'] = async (text, ...more) => {
    await once.run(text.split('; ').slice(0, -1).join('; ') || text, ...more)
    const outcome = await once.run(text, ...more)
    return outcome.kind === 'done' ? outcome : { ...outcome, isRepeated: true }
  }
  sql = { run, rows: (...query) => once.rows(...query) }
  const { notes, counts } = await bring()
  assert.deepEqual([notes, counts.failed], [[], 0])
  assert.deepEqual(await contentsOf(running), await contentsOf(backup))
})

test('an object that cannot be recreated is a failure even though no row is lost', async () => {
  assert.equal((await bring()).counts.hasFailures, false)
  await backup.rows('CREATE TABLE shop.empty (id INT PRIMARY KEY)')
  await running.rows('ALTER TABLE shop.items RENAME TO empty')
  const { counts } = await bring()
  assert.deepEqual([counts.failed, counts.hasFailures], [0, true])
})

test('an index whose name another table has now is left out and named', async () => {
  await running.rows('DROP TABLE shop.items')
  await running.rows('CREATE TABLE shop.other (n INT)')
  await running.rows('CREATE INDEX by_name ON shop.other (n)')
  const { made, notes, counts } = await bring()
  assert.deepEqual([made, counts.brought], [['table shop.items'], 3])
  assert.match(
    notes.join(),
    /^Recreated table shop\.items without one of its indexes: .*by_name.*already exists/,
  )
})

test('who is absent is made again with all but a password, and has his rows', async () => {
  await backup.rows(`CREATE USER dan PASSWORD 'x' ROLE service EMAIL 'dan@x' LOCKOUT OFF;
    CREATE USER TABLE shop.own (id INT PRIMARY KEY);
    EXECUTE AS USER 'dan' (INSERT INTO shop.own VALUES (7)); INSERT INTO shop.own VALUES (8)`)
  await new Promise((resolve) => {
    const rules = (before: Account | null) => ({ account: { ...(before as Account), acl: '~cart:* +get' } })
    backup.executor.accounts.change('dan', rules, backup.options(), resolve)
  })
  const { made, notes, counts } = await bring()
  assert.deepEqual([made, counts.brought, counts.failed], [['user dan', 'table shop.own'], 2, 0])
  assert.match(notes.join(), /^These users were restored without a password and cannot log in: dan\./)
  const users = "SELECT role, email, deleted_at, lockout FROM system.users WHERE user_id = 'dan'"
  assert.deepEqual(await running.rows(users), [['service', 'dan@x', null, false]])
  const row = running.executor.store.get(accountKey('dan')) ?? Buffer.alloc(0)
  assert.match(decodeAccount('dan', row).acl, /~cart:\* .*\+get$/)
  assert.deepEqual(await running.rows("EXECUTE AS USER 'dan' (SELECT id FROM shop.own)"), [[7]])
  assert.deepEqual(await running.rows('SELECT id FROM shop.own'), [[8]])
  assert.deepEqual((await bring()).made, [])
})

test('whoever was given an erased name gets none of the rows that it had before', async () => {
  for (const node of [backup, running]) {
    await node.rows(`CREATE USER dan PASSWORD 'x'; CREATE USER TABLE shop.own (id INT PRIMARY KEY);
      EXECUTE AS USER 'dan' (INSERT INTO shop.own VALUES (7)); INSERT INTO shop.own VALUES (8)`)
  }
  await running.rows('DELETE FROM shop.own WHERE id = 8; DROP USER dan PURGE')
  const { store, engine } = running.executor
  const { from, to } = duePurgesRange(engine.stampMs)
  for (const { key } of store.range(from, to, 1)) {
    const command = { spec: internalCommands.purgeUser, database: 0, args: [Buffer.from(key, 'latin1')] }
    await new Promise((resolve) => running.executor.execute(command, running.options(), resolve))
  }
  assert.equal(store.get(accountKey('dan')), null)
  await running.rows("CREATE USER dan PASSWORD 'another'")
  const { notes, counts } = await bring()
  assert.deepEqual([counts.brought, counts.failed], [1, 0])
  assert.match(notes.at(-1) ?? '', /^Skipped the rows of users who were dropped after the backup: dan\./)
  assert.deepEqual(await running.rows("EXECUTE AS USER 'dan' (SELECT id FROM shop.own)"), [])
})

const runOn =
  (node: SqlNode): RunFixtureSql =>
  async (text, choice) => {
    const { results, error } = await node.answer(text, [], {}, choice)
    if (error !== null) throw error.kind === 'sql' ? error.failure : new Error(error.code)
    const last = results.at(-1)
    return last?.kind === 'rows' ? (last.sink as RowList).rows : null
  }

test('P3: the objects of postgres are recreated with their names, comments and counters', async () => {
  await backup.rows('DROP TABLE shop.log')
  await running.rows('DROP TABLE shop.log')
  await runOn(running)('DROP SCHEMA public CASCADE', { dialect: 'postgres' })
  await fillFixtureSchema(runOn(backup))
  const { notes, counts } = await bring()
  assert.deepEqual([notes, counts.failed], [[], 0])
  assert.deepEqual(await running.rows(FIXTURE_DEFINITIONS), await backup.rows(FIXTURE_DEFINITIONS))
  // The values of an enum are numbered again, so only their text is equal.
  const asText: (node: SqlNode) => RunFixtureSql = (node) => (text, choice) =>
    runOn(node)(text.startsWith('SELECT *') ? `SELECT t::text FROM (${text}) t` : text, choice)
  assert.deepEqual(await fixtureContents(asText(running)), await fixtureContents(asText(backup)))
  assert.deepEqual((await bring()).made, [])
})

test('F1: routines and types are recreated, and triggers after the rows of their tables', async () => {
  const postgres = { dialect: 'postgres' } as const
  for (const node of [backup, running]) await runOn(node)(`DROP TABLE shop.log; ${FIXTURE_CODE}`, postgres)
  // One overload of days() stays.
  await runOn(running)(
    'DROP TYPE code.ranked CASCADE; DROP TABLE code.tasks, code.tags CASCADE; DROP FUNCTION code.note; DROP DOMAIN code.effort',
    postgres,
  )
  const { notes, counts } = await bring()
  assert.deepEqual([notes, counts.failed], [[], 0])
  assert.deepEqual(await running.rows(FIXTURE_DEFINITIONS), await backup.rows(FIXTURE_DEFINITIONS))
  assert.deepEqual((await bring()).made, [])
  assert.deepEqual(await runOn(running)(FIXTURE_CODE_USE, postgres), [[FIXTURE_CODE_ANSWER]])
})

test('F24: roles, owners and grants are recreated, and a login role gets no account role', async () => {
  const inStore = { dialect: 'postgres', database: 'store' } as const
  for (const text of [
    ...FIXTURE_ROLES,
    'CREATE ROLE ann LOGIN CREATEDB IN ROLE readers',
    'ALTER TABLE shop.items OWNER TO app',
    'GRANT SELECT ON shop.items TO ann',
  ])
    await runOn(backup)(text, { dialect: 'postgres' })
  await runOn(backup)(FIXTURE_GRANTS, inStore)
  await running.rows('DROP TABLE shop.items')
  const { notes, counts } = await bring()
  assert.deepEqual([notes.filter((note) => !/password|shop.log/.test(note)), counts.failed], [[], 0])
  for (const choice of [inStore, { dialect: 'postgres' } as const]) {
    const privileges = (node: SqlNode) => runOn(node)(`${FIXTURE_PRIVILEGES} ORDER BY 1`, choice)
    assert.deepEqual(await privileges(running), await privileges(backup))
  }
  assert.equal((await nodeOf(running).account('ann'))?.hasOnlyGrants, true)
  assert.doesNotMatch(`${(await bring()).made}`, /privileges|role app/)
})

test('F28: policies and triggers that CASCADE dropped from other tables return with what they need', async () => {
  const postgres = { dialect: 'postgres' } as const
  const schema = `CREATE TABLE banned (id int PRIMARY KEY);
    CREATE FUNCTION allowed(n int) RETURNS bool IMMUTABLE RETURN n > 0;
    CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
    CREATE TABLE doc (id int PRIMARY KEY CHECK (allowed(id)));
    ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
    CREATE POLICY anyone ON doc USING (true);
    CREATE POLICY obsolete ON doc USING (id = 1);
    CREATE POLICY unbanned ON doc AS RESTRICTIVE USING (id NOT IN (SELECT id FROM banned));
    CREATE POLICY valid ON doc AS RESTRICTIVE USING (allowed(id));
    CREATE TRIGGER keep BEFORE UPDATE ON doc FOR EACH ROW EXECUTE FUNCTION keep()`
  for (const node of [backup, running]) await runOn(node)(schema, postgres)
  await runOn(running)(
    `DROP POLICY obsolete ON doc; DROP TABLE banned CASCADE; DROP FUNCTION allowed, keep CASCADE;
    ALTER TABLE doc RENAME TO paper`,
    postgres,
  )
  const code = async (): Promise<string> => {
    const names = 'SELECT polname FROM pg_policy UNION SELECT tgname FROM pg_trigger ORDER BY 1'
    return `${await runOn(running)(names, postgres)}`
  }
  await bring('banned')
  assert.equal(await code(), 'anyone,unbanned')
  // The next run must finish the work of one that was interrupted.
  await runOn(running)('DROP POLICY unbanned ON paper', postgres)
  const { notes, counts } = await bring()
  assert.deepEqual([await code(), counts.failed], ['anyone,keep,unbanned,valid', 0])
  assert.match(`${notes}`, /default\.paper .*allowed.* check/)
  assert.deepEqual((await bring()).made, [])
})

test('F28: a table gets its policies if the run that recreated it was interrupted', async () => {
  const postgres = { dialect: 'postgres' } as const
  const table = 'CREATE TABLE doc (id int PRIMARY KEY); ALTER TABLE doc ENABLE ROW LEVEL SECURITY'
  await runOn(backup)(`${table}; CREATE POLICY anyone ON doc USING (true); CREATE SEQUENCE s`, postgres)
  await runOn(running)(`CREATE SEQUENCE s; ${table}`, postgres)
  await bring()
  assert.equal(`${await runOn(running)('SELECT polname FROM pg_policy', postgres)}`, 'anyone')
})

for (const isInBackup of [true, false])
  test(`F24: ${isInBackup ? 'old' : 'new'} default privileges never open a routine or view`, async () => {
    const postgres = { dialect: 'postgres' } as const
    const defaults = `CREATE ROLE guest; ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO guest;
      ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest`
    await runOn(backup)(
      `CREATE FUNCTION price() RETURNS int SECURITY DEFINER RETURN (SELECT max(price) FROM shop.items);
      CREATE TYPE shop.unit AS ENUM ('kg'); SET search_path = shop;
      CREATE VIEW public.prices AS SELECT price, 'kg'::unit FROM items -- the last line is a comment`,
      postgres,
    )
    for (const node of isInBackup ? [backup, running] : [running]) await runOn(node)(defaults, postgres)
    const open = `SELECT proname FROM pg_proc
      WHERE proname = 'price' AND has_function_privilege('guest', oid, 'EXECUTE')
      UNION SELECT relname FROM pg_class WHERE relname = 'prices' AND has_table_privilege('guest', oid, 'SELECT')`
    const seen = new Set<string>()
    const link = sql
    sql = {
      rows: (...all) => link.rows(...all),
      run: async (...all) => {
        const outcome = await link.run(...all)
        seen.add(`${await runOn(running)(open, postgres)}`)
        return outcome
      },
    }
    const { made } = await bring()
    assert.match(`${made}`, /routine default\.price\(\),view default\.prices/)
    assert.deepEqual([...seen], [''])
  })

test('F24: a recreated table gives nothing to a new user with the name of an old one', async () => {
  const postgres = { dialect: 'postgres' } as const
  for (const node of [backup, running])
    for (const text of ['CREATE ROLE ann LOGIN', 'GRANT SELECT ON shop.items TO ann'])
      await runOn(node)(text, postgres)
  for (const text of ['DROP TABLE shop.items', 'DROP ROLE ann', 'CREATE ROLE ann LOGIN'])
    await runOn(running)(text, postgres)
  await bring()
  const grants = "SELECT relacl::text FROM pg_class WHERE relname = 'items'"
  assert.match(`${await runOn(running)(grants, postgres)}`, /ann \(dropped \d+\)\W+=r/)
})

test('P6: a counter that is behind the restored rows is advanced, and one that is ahead stays', async () => {
  const postgres = { dialect: 'postgres' } as const
  for (const node of [backup, running]) {
    for (const name of ['behind', 'ahead'])
      await runOn(node)(
        `CREATE TABLE ${name} (id serial PRIMARY KEY, n int); INSERT INTO ${name} (n) VALUES (1), (2)`,
        postgres,
      )
  }
  await runOn(running)(
    "DELETE FROM behind; SELECT setval('behind_id_seq', 1, false), setval('ahead_id_seq', 50)",
    postgres,
  )
  await bring()
  const next = await runOn(running)("SELECT nextval('behind_id_seq'), nextval('ahead_id_seq')", postgres)
  assert.deepEqual(next, [[3, 51]])
})

test('tables that one transaction has created are not mistaken for each other', async () => {
  for (const node of [backup, running]) {
    await node.rows(`BEGIN; CREATE TABLE shop.a (id INT PRIMARY KEY); CREATE TABLE shop.b (id INT PRIMARY KEY);
      INSERT INTO shop.a VALUES (1), (2); INSERT INTO shop.b VALUES (3); COMMIT`)
  }
  await running.rows('DROP TABLE shop.b; DELETE FROM shop.a WHERE id = 2; ALTER TABLE shop.a RENAME TO b')
  const { made, counts } = await bring()
  assert.deepEqual([made, counts.failed], [[], 1])
  assert.deepEqual(await running.rows('SELECT id FROM shop.b ORDER BY id'), [[1], [2]])
})

test('P12: rows come back after their parents, and a dropped table with its foreign keys', async () => {
  for (const node of [backup, running]) {
    for (const text of [
      'CREATE TABLE shop.zones (id INT PRIMARY KEY, up INT REFERENCES shop.zones)',
      `CREATE TABLE shop.bins (id INT PRIMARY KEY, zone INT REFERENCES shop.zones ON DELETE CASCADE,
        item INT REFERENCES shop.items (price) ON DELETE SET NULL)`,
      `INSERT INTO shop.zones VALUES ${Array.from({ length: 600 }, (_, i) => `(${i}, ${i < 2 ? 599 - i : null})`)}`,
      'INSERT INTO shop.bins VALUES (1, 0, 10)',
    ])
      await node.rows(text)
  }
  running.withBackfill()
  await running.rows('DELETE FROM shop.zones; DROP TABLE shop.items CASCADE')
  const { made, counts } = await bring()
  assert.deepEqual(
    [made, counts.failed],
    [['table shop.items', 'foreign key bins_item_fkey of shop.bins'], 0],
  )
  assert.deepEqual(await contentsOf(running), await contentsOf(backup))
  const keys =
    "SELECT statements FROM system.definitions WHERE object_type = 'foreign key' ORDER BY object_name"
  assert.deepEqual(await running.rows(keys), await backup.rows(keys))
})

test('P3: the rows of a dropped namespace public are not restored into default', async () => {
  for (const node of [backup, running])
    await node.rows(`CREATE NAMESPACE public; CREATE TABLE t (n INT PRIMARY KEY);
      CREATE TABLE public.t (n INT PRIMARY KEY); INSERT INTO public.t VALUES (1)`)
  await running.rows('DROP NAMESPACE public CASCADE')
  await bring()
  assert.deepEqual(await running.rows('SELECT n FROM t'), [])
  assert.deepEqual(await running.rows('SELECT n FROM public.t'), [[1]])
})

test('P3: --table public.t selects the table that has this name in the backup', async () => {
  const selected = () => tablesOf(backup.executor.engine.tables.definitions, 'public.t')[0]?.namespace
  await backup.rows('CREATE TABLE t (n INT PRIMARY KEY)')
  assert.equal(selected(), 'default')
  await backup.rows(`ALTER NAMESPACE "default" SET OPTIONS (public_alias = 'off');
    CREATE NAMESPACE public; CREATE TABLE public.t (n INT PRIMARY KEY)`)
  assert.equal(selected(), 'public')
})

test('P3: the alias public is restored, with a table that has no key', async () => {
  await backup.rows(`CREATE TABLE t (n INT PRIMARY KEY); CREATE SCHEMA public;
    CREATE TABLE public.k (n INT); INSERT INTO public.k VALUES (1)`)
  await bring()
  assert.deepEqual(await running.rows('SELECT * FROM public.k'), [[1]])
})

test('a NOT VALID check comes back after the rows that violate it', async () => {
  await new LocalSession(backup).query(`CREATE TABLE t (id int, n int, PRIMARY KEY (id) INCLUDE (n));
    INSERT INTO t VALUES (1, 0); ALTER TABLE t ADD CHECK (n > 0) NOT VALID`)
  assert.deepEqual((await bring()).made, ['table default.t', 'check t_n_check of default.t'])
  assert.deepEqual(await running.rows('SELECT n FROM t'), [[0]])
  assert.deepEqual(running.table('t').primaryKeyIncluded, [2])
  assert.deepEqual((await bring()).made, [])
})
