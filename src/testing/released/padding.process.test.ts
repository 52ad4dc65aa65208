/** Tests what the release of cluster version 17 has stored while patterns took a NULL char(n) for an empty string. */
import assert from 'node:assert/strict'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import { extendedTest as test } from '../extended.ts'
import { withCluster } from '../processes/cluster.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { RELEASE_17, releasedEntry } from './released-build.ts'

const POSTGRES = { dialect: 'postgres' } as const

const WRITTEN = `
  CREATE DOMAIN code AS char(3) CONSTRAINT starts CHECK (VALUE LIKE 'a%');
  CREATE TABLE item (
    id int PRIMARY KEY, code char(3), n int,
    frozen boolean GENERATED ALWAYS AS (code LIKE 'a%') STORED,
    gateway boolean GENERATED ALWAYS AS (code ~ '^a') STORED);
  CREATE UNIQUE INDEX partial ON item (n) WHERE code NOT LIKE 'a%';
  CREATE INDEX keyed ON item ((code ILIKE ANY (ARRAY['a%'])));
  CREATE INDEX hidden ON item ((code ~ '^a'));
  INSERT INTO item VALUES (1, 'ab', 1), (2, NULL, 2), (3, 'x', 3);
  CREATE TABLE source (id int PRIMARY KEY, code char(3));
  CREATE TOPIC items;
  ALTER TOPIC items ADD SOURCE source ON INSERT WHERE code NOT LIKE 'a%';
  CREATE TABLE checked (
    a char(2) CONSTRAINT liked CHECK (a LIKE 'D_'),
    b char(2) CHECK (b ~ '^[A-Z]{2}$'),
    c char(2) CHECK (concat(c) NOT LIKE 'x%'),
    d char(2) NOT NULL DEFAULT 'DE' CHECK (d LIKE 'D_'));
  CREATE TABLE retyped (code char(2) CONSTRAINT short CHECK (code LIKE 'D_'));
  ALTER TABLE retyped ALTER code TYPE text`

/** What each problem names, and the statements that its remedy describes. */
const REMEDIES: readonly (readonly [problem: RegExp, statements: string])[] = [
  [
    /^outdated_expression default.item .* generated column frozen,.* Drop the column/,
    "ALTER TABLE item DROP frozen; ALTER TABLE item ADD frozen boolean GENERATED ALWAYS AS (code LIKE 'a%') STORED",
  ],
  [
    /^outdated_expression default.item .* index partial,.* drop the index/,
    "DROP INDEX partial; CREATE UNIQUE INDEX partial ON item (n) WHERE code NOT LIKE 'a%'",
  ],
  [
    /^outdated_expression default.item .* index keyed,/,
    "DROP INDEX keyed; CREATE INDEX keyed ON item ((code ILIKE ANY (ARRAY['a%'])))",
  ],
  [/^outdated_value default.item .* index hidden: 1, such as \(id\)=\(2\).* REINDEX/, 'REINDEX INDEX hidden'],
  [
    /^outdated_value default.item .* column gateway: 1,.* SET gateway = DEFAULT/,
    'UPDATE item SET gateway = DEFAULT',
  ],
  [
    /^outdated_expression default.source .* INSERT filter of the topic items,/,
    `ALTER TOPIC items DROP SOURCE source ON INSERT;
    ALTER TOPIC items ADD SOURCE source ON INSERT WHERE code NOT LIKE 'a%'`,
  ],
  [
    /^outdated_expression default.checked .* constraint liked,/,
    "ALTER TABLE checked DROP CONSTRAINT liked, ADD CONSTRAINT liked CHECK (a LIKE 'D_')",
  ],
  [
    /^outdated_expression default.retyped .* constraint short,/,
    "ALTER TABLE retyped DROP CONSTRAINT short, ADD CONSTRAINT short CHECK (code LIKE 'D_')",
  ],
  [
    /^outdated_expression default.code .* constraint starts of the domain,/,
    "ALTER DOMAIN code DROP CONSTRAINT starts; ALTER DOMAIN code ADD CONSTRAINT starts CHECK (VALUE LIKE 'a%')",
  ],
]

test('the check names what a release has stored with a NULL char(n) as empty, and its remedies work', async (t) => {
  const entry = await releasedEntry(RELEASE_17)
  if (entry === null) return t.skip('the released commit is not in the history')
  await withTemporaryFolder('padding', async (data) => {
    await withCluster({ size: 1, entry, dataFolders: [data] }, async (cluster) => {
      await runSql(cluster.node(0), WRITTEN, POSTGRES)
    })
    await withCluster({ size: 1, dataFolders: [data] }, async (cluster) => {
      const node = cluster.node(0)
      const rows = (text: string) => rowsOf(node, text, POSTGRES)
      const problems = async () => (await rows('CHECK DATABASE')).map((row) => row.join(' '))
      const found = await problems()
      for (const [problem] of REMEDIES)
        assert.equal(
          found.filter((text) => problem.test(text)).length,
          1,
          `${problem} in ${found.join('\n')}`,
        )
      assert.equal(found.length, REMEDIES.length, found.join('\n'))

      // Until then, queries do not trust the frozen indexes, and an upsert still finds its arbiter.
      assert.deepEqual(await rows("SELECT id FROM item WHERE code NOT LIKE 'a%' AND n > 0"), [[3]])
      const upsert = "INSERT INTO item VALUES (4, 'y', 3) ON CONFLICT (n) WHERE code NOT LIKE 'a%' DO NOTHING"
      assert.equal((await runSql(node, upsert, POSTGRES)).row_count, 0)
      await runSql(node, "INSERT INTO checked (a, b) VALUES ('DE', NULL)", POSTGRES)
      const nulls = 'INSERT INTO checked DEFAULT VALUES; INSERT INTO retyped VALUES (NULL); SELECT NULL::code'
      assert.equal((await askSql(node, nulls, POSTGRES)).error?.sqlstate, '23514')

      for (const [, statements] of REMEDIES) await runSql(node, statements, POSTGRES)
      assert.deepEqual(await problems(), [])
      await runSql(node, `${nulls}; INSERT INTO item (id, n) VALUES (5, 2)`, POSTGRES)
      assert.deepEqual(
        await rows("SELECT id, frozen, gateway FROM item WHERE (code ~ '^a') IS NULL ORDER BY id"),
        [
          [2, null, null],
          [5, null, null],
        ],
      )
    })
  })
})
