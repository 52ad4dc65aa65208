/** Tests what the release of cluster version 18 has stored while some keys and expressions ignored their collations. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import { withCluster } from '../processes/cluster.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'
import { releasedEntry } from './released-build.ts'

/** The last release with those errors. */
const RELEASE = { commit: '983c82fd2', engineLevel: 18 }
const SHOP = { dialect: 'postgres', database: 'shop' } as const

const WRITTEN = `
  CREATE EXTENSION citext; CREATE EXTENSION btree_gist;
  CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
  CREATE TABLE client (name text PRIMARY KEY) PARTITION BY RANGE (name);
  CREATE TABLE early PARTITION OF client FOR VALUES FROM (MINVALUE) TO ('N');
  CREATE TABLE late PARTITION OF client FOR VALUES FROM ('N') TO ('e');
  INSERT INTO client VALUES ('Adams'), ('de Wit'), ('Young');
  CREATE TABLE region (name text) PARTITION BY LIST (name);
  CREATE TABLE north PARTITION OF region FOR VALUES IN ('a', 'Z');
  INSERT INTO region VALUES ('a'), ('Z');
  CREATE TABLE booking (room text COLLATE caseless, nights int4range,
    CONSTRAINT free EXCLUDE USING gist (room WITH =, nights WITH &&));
  INSERT INTO booking VALUES ('Garden', '[1,5)'), ('GARDEN', '[3,7)');
  CREATE TABLE post (
    id int PRIMARY KEY, title text, login text COLLATE caseless UNIQUE, mail citext UNIQUE, data jsonb,
    tags varchar(9)[] COLLATE caseless CONSTRAINT same_tags UNIQUE,
    path text[] CONSTRAINT low CHECK (path < '{a}') CONSTRAINT short CHECK (cardinality(path) < 9),
    loud text GENERATED ALWAYS AS (upper(title)) STORED,
    is_low boolean GENERATED ALWAYS AS (path < '{a}' AND title ~ '.') STORED);
  CREATE INDEX by_tag ON post USING gin (tags);
  CREATE INDEX by_path ON post (path);
  CREATE INDEX by_data ON post (data);
  CREATE INDEX by_title ON post (title, mail);
  CREATE UNIQUE INDEX by_upper ON post (upper(title));
  INSERT INTO post VALUES (1, 'Straße', 'kit', 'émile', '"Zoe"', '{News}', '{Zoe}'),
    (2, 'b', 'ann', 'Zoe', '"ann"', '{NEWS}', '{B}');
  REINDEX TABLE post`

/** What each problem names, and the statements that its remedy describes. */
const REMEDIES: readonly (readonly [problem: RegExp, statements: string])[] = [
  [
    /client .* the partition key,/,
    `CREATE TABLE copy (LIKE client INCLUDING ALL) PARTITION BY RANGE (name);
    CREATE TABLE whole PARTITION OF copy DEFAULT;
    INSERT INTO copy SELECT * FROM client; DROP TABLE client; ALTER TABLE copy RENAME TO client`,
  ],
  [
    /booking .* free,/,
    `DELETE FROM booking WHERE lower(nights) = 3; ALTER TABLE booking DROP CONSTRAINT free;
    ALTER TABLE booking ADD CONSTRAINT free EXCLUDE USING gist (room WITH =, nights WITH &&)`,
  ],
  [/post .* by_tag,/, 'DROP INDEX by_tag; CREATE INDEX by_tag ON post USING gin (tags)'],
  // A change that keeps the values must still rebuild an index that gets other keys.
  [
    /post .* same_tags,/,
    'UPDATE post SET tags = ARRAY[id] WHERE id > 1; ALTER TABLE post ALTER tags TYPE varchar(20)[] COLLATE caseless',
  ],
  [/post .* constraint low,/, 'ALTER TABLE post DROP CONSTRAINT low'],
  [/post .* generated column loud,/, 'ALTER TABLE post DROP loud'],
  [/post .* generated column is_low,/, 'ALTER TABLE post DROP is_low'],
  [/post .* by_upper,/, 'DROP INDEX by_upper; CREATE UNIQUE INDEX by_upper ON post (upper(title))'],
]

test('D18: all rows of bytewise partitions and indexes are found, and the check names those', async (t) => {
  const entry = await releasedEntry(RELEASE)
  if (entry === null) return t.skip('the released commit is not in the history')
  await withTemporaryFolder('collations', async (data) => {
    await withCluster({ size: 1, entry, dataFolders: [data] }, async (cluster) => {
      await runSql(cluster.node(0), "CREATE DATABASE shop LOCALE_PROVIDER icu ICU_LOCALE 'de'", {
        dialect: 'postgres',
      })
      for (const statement of WRITTEN.split(';')) await runSql(cluster.node(0), statement, SHOP)
    })
    await withCluster({ size: 1, dataFolders: [data] }, async (cluster) => {
      const node = cluster.node(0)
      const column = async (text: string) => (await rowsOf(node, text, SHOP)).map((row) => row.join(' '))
      const stateOf = async (text: string) => (await askSql(node, text, SHOP)).error?.sqlstate
      await until('the new cluster version', async () => (await column("SELECT upper('ß')"))[0] === 'SS')

      await runSql(node, "CREATE TABLE last PARTITION OF client FOR VALUES FROM ('e') TO (MAXVALUE)", SHOP)
      await runSql(node, "INSERT INTO client VALUES ('baker'), ('eve')", SHOP)
      await runSql(node, "INSERT INTO post (id, title, path) VALUES (3, 'Maße', '{Y}')", SHOP)
      for (const [query, rows] of [
        ['SELECT name FROM late ORDER BY name', ['baker', 'de Wit', 'Young']],
        ["SELECT name FROM client WHERE name < 'N' ORDER BY name", ['Adams', 'baker', 'de Wit', 'eve']],
        ["SELECT name FROM client WHERE name = 'de Wit' OR name > 'f'  ORDER BY name", ['de Wit', 'Young']],
        ["SELECT pg_get_partkeydef('client'::regclass)", ['RANGE (name COLLATE "C")']],
        ["SELECT name FROM region WHERE name > 'b'", ['Z']],
        ["SELECT count(*)::int FROM booking WHERE room = 'garden' AND nights && '[4,5)'", ['2']],
        ["SELECT id FROM post WHERE tags @> '{news}' ORDER BY id", ['1', '2']],
        ["SELECT id FROM post WHERE tags = '{news}' ORDER BY id", ['1', '2']],
        ["SELECT id FROM post WHERE login = 'KIT' AND mail = 'ÉMILE'", ['1']],
        ["SELECT id FROM post WHERE mail < 'f'", ['1']],
        ["SELECT id FROM post WHERE path > '{c}' ORDER BY path", ['3', '1']],
        [`SELECT id FROM post WHERE data < '"b"'`, ['2']],
        ["SELECT id FROM post WHERE upper(title) = 'STRASSE'", ['1']],
        ['SELECT loud, is_low FROM post WHERE id = 3', ['MAßE true']],
      ] as const)
        assert.deepEqual(await column(query), rows, query)
      assert.equal(await stateOf("INSERT INTO post (id, path) VALUES (4, '{b}')"), '23514')
      const upsert = "INSERT INTO post (id, title) VALUES (4, 'straße') ON CONFLICT (upper(title)) DO NOTHING"
      assert.equal((await runSql(node, upsert, SHOP)).row_count, 0)

      const found = await column('CHECK DATABASE')
      for (const [problem] of REMEDIES)
        assert.equal(
          found.filter((text) => problem.test(text)).length,
          1,
          `${problem} in ${found.join('\n')}`,
        )
      assert.equal(found.length, REMEDIES.length, found.join('\n'))
      for (const [, statements] of REMEDIES) await runSql(node, statements, SHOP)
      assert.deepEqual(await column('CHECK DATABASE'), [])
      assert.equal(await stateOf("INSERT INTO booking VALUES ('garden', '[4,9)')"), '23P01')
      assert.equal(await stateOf("INSERT INTO post (id, tags) VALUES (5, '{news}')"), '23505')
      assert.equal(await stateOf("INSERT INTO post (id, title) VALUES (5, 'strasse')"), '23505')
    })
  })
})
