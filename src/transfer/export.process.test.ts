/** Tests that what leaves the cluster is whole: one snapshot, with every setting and value. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { httpRequest } from '../testing/clients/http-client.ts'
import { FORM_HEADERS, formOf } from '../testing/clients/multipart-form.ts'
import { rowsOf } from '../testing/clients/sql-request.ts'
import { runWithInput } from '../testing/processes/executables.ts'
import { runKvorumOrThrow, urlOf } from '../testing/processes/kvorum.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { postgresPortOf, withSharedCluster } from '../testing/processes/shared-cluster.ts'
import { errorsOf, Workbench } from './testing/workbench.ts'

type Sql = (text: string, database?: string) => Promise<string>

function withNode(use: (sql: Sql, files: Workbench, node: NodeProcess) => Promise<void>): Promise<void> {
  return withSharedCluster(1, (cluster) => {
    const node = cluster.node(0)
    const sql: Sql = async (text, database = 'kvorum') =>
      `${await rowsOf(node, text, { dialect: 'postgres', database })}`
    return use(sql, new Workbench(cluster.folder, node.options.redisPort), node)
  })
}

test('the pages and tables of an export show one moment, whatever their keys are', () =>
  withNode(async (sql, files) => {
    await sql(`CREATE TABLE a (id int PRIMARY KEY, n int); CREATE TABLE b (LIKE a);
      INSERT INTO a SELECT g, 1000 FROM generate_series(1, 500) g; INSERT INTO b SELECT * FROM a;
      CREATE TABLE c (day date, id int, PRIMARY KEY (day, id));
      INSERT INTO c SELECT day::date, g
        FROM unnest('{-infinity,2020-01-01,infinity}'::text[]) day, generate_series(1, 2000) g`)
    let isDone = false
    const transfers = (async () => {
      while (!isDone)
        await sql(`BEGIN; UPDATE a SET n = n - 2 WHERE id = 1; UPDATE a SET n = n + 1 WHERE id = 500;
          UPDATE b SET n = n + 1 WHERE id = 500; COMMIT`)
    })()
    await files.export('moment.sql').finally(() => (isDone = true))
    await transfers
    await sql('DROP TABLE a, b, c')
    assert.deepEqual(errorsOf(await files.import(files.path('moment.sql'))), [])
    assert.equal(await sql('SELECT sum(n), count(*) FROM (TABLE a UNION ALL TABLE b) t'), '1000000,1000')
    assert.equal(await sql('SELECT count(*) FROM c'), '6000')
  }))

test('an export keeps the settings of all roles, and does not bring back a dropped public', () =>
  withNode(async (sql, files) => {
    await sql('CREATE DATABASE shop')
    await sql('CREATE SCHEMA own; CREATE TABLE own.t (id int PRIMARY KEY); DROP SCHEMA public', 'shop')
    await sql("DROP SCHEMA public; ALTER ROLE ALL SET timezone = 'Asia/Tokyo'")
    await files.export('settings.sql')
    await files.export('table.sql', { table: 'shop.own.t' })
    assert.doesNotMatch(files.read('table.sql'), /DROP SCHEMA|ROLE ALL/)
    for (const text of ['DROP DATABASE shop', 'CREATE SCHEMA public', 'ALTER ROLE ALL RESET ALL'])
      await sql(text)
    assert.deepEqual(errorsOf(await files.import(files.path('settings.sql'))), [])
    for (const database of ['kvorum', 'shop'])
      assert.equal(await sql("SELECT count(*) FROM pg_namespace WHERE nspname = 'public'", database), '0')
    assert.equal(await sql('SHOW timezone'), 'Asia/Tokyo')
    await sql('ALTER ROLE ALL RESET ALL')
  }))

test("NaN and the infinities are NULL only in KalamDB's JSON", () =>
  withNode(async (_sql, files, node) => {
    const query = "SELECT CAST('NaN' AS DOUBLE) a, CAST('inf' AS FLOAT) b, CAST('-inf' AS DOUBLE) c"
    await files.export('query.csv', { query })
    assert.match(files.read('query.csv'), /NaN,Infinity,-Infinity/)
    for (const format of ['table', 'csv', 'json'])
      assert.match(
        await runKvorumOrThrow('-u', urlOf(node), 'sql', '--format', format, query),
        /NaN\W+Infinity\W+-Infinity/,
      )
    assert.deepEqual(await rowsOf(node, query), [[null, null, null]])
  }))

test('pg_dump refuses to leave out the contents of files, however it reads the rows', () =>
  withNode(async (_sql, _files, node) => {
    await rowsOf(node, 'CREATE TABLE docs (id INT PRIMARY KEY, doc FILE)')
    const body = formOf(
      ['sql', 'INSERT INTO docs VALUES (1, FILE("a"))'],
      ['file:a', 'text', 'a.txt', 'text/plain'],
    )
    await httpRequest(node.options.httpPort, '/v1/api/sql', { method: 'POST', headers: FORM_HEADERS, body })
    const url = `postgres://root@127.0.0.1:${postgresPortOf(node)}/kvorum`
    for (const flags of [[], ['--inserts']]) {
      const { status, output } = await runWithInput('pg_dump', [...flags, url])
      assert.equal(status, 1, output)
      assert.match(output, /docs.*would lack the contents of its files/)
    }
    assert.equal((await runWithInput('pg_dump', ['--exclude-table-data=docs', url])).status, 0)
    await rowsOf(node, 'UPDATE docs SET doc = NULL')
    assert.equal((await runWithInput('pg_dump', [url])).status, 0)
  }))

test('values that are too long for CAST are exported, and so are the rows after them', () =>
  withNode(async (sql, files) => {
    await sql(`CREATE TABLE t (day date PRIMARY KEY, b bytea, list int[], at timestamptz[], n float8, j json);
      INSERT INTO t SELECT date '2020-01-01' + g, convert_to(repeat('a', 1200000 * (g % 2)), 'utf8'),
        array_fill(g, ARRAY[40000 * (g / 2)]), '{infinity,2020-01-01 10:00+02}', 'NaN', '{"a":  1.10}'
        FROM generate_series(0, 2) g`)
    const contents = (): Promise<string> =>
      sql('SELECT day, md5(b), cardinality(list), list[1], at::text, n, j FROM t ORDER BY day')
    const before = await contents()
    await files.export('long.sql')
    await sql('DROP TABLE t')
    assert.deepEqual(errorsOf(await files.import(files.path('long.sql'))), [])
    assert.equal(await contents(), before)
    await sql('DROP TABLE t')
  }))
