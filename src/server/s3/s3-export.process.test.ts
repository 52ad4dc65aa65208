/** Test of the Parquet export of a real cluster to a real S3 server. DuckDB reads the objects back. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SeededRandom } from '../../lib/random.ts'
import { rowsOf, runSql } from '../../testing/clients/sql-request.ts'
import { askDuckDb, skipWithoutDuckDb } from '../../testing/duckdb.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import { until } from '../../testing/processes/wait.ts'
import { S3Server, skipWithoutS3 } from '../../testing/s3-server.ts'
import { S3Client } from './s3-client.ts'
import { s3Settings } from './s3-settings.ts'

const LOCATION = 's3://lake/exports'
const timeouts = { tryMs: 10_000, allMs: 20_000 }

test('tables are exported to S3, and their files go with their user and table', {
  skip: skipWithoutS3() || skipWithoutDuckDb(),
}, async (context) => {
  const server = await S3Server.open('lake')
  context.after(() => server.close())
  const client = new S3Client(s3Settings(LOCATION, server.environment), new SeededRandom(1))
  const keysIn = async (folder: string): Promise<string[]> => {
    const prefix = `exports/cold/app/${folder}`
    return (await client.list({ prefix }, timeouts)).map(({ key }) => key.slice(prefix.length)).sort()
  }
  const read = async (path: string): Promise<Buffer> =>
    (await client.call({ method: 'GET', key: `exports/cold/app/${path}`, timeouts })).body
  const prefix = ['env', ...Object.entries(server.environment).map((pair) => pair.join('='))]
  // Two nodes are enough to race for each manifest.
  const hosts = [0, 1].map(() => ({ host: '127.0.0.1', prefix }))

  await withCluster({ size: hosts.length, flags: { 'storage-s3': LOCATION }, hosts }, async (cluster) => {
    const node = cluster.node(1)
    const runJobs = async (text: string): Promise<void> => {
      await runSql(node, text)
      await until('all jobs to complete', async (saw) => {
        const rows = await rowsOf(node, "SELECT status, message FROM system.jobs WHERE status <> 'completed'")
        saw(rows)
        return rows.length === 0
      })
    }
    /** The current rows in the files that the directory's manifest lists. */
    const exported = async (folder: string): Promise<unknown[]> => {
      const files: string[] = []
      for (const { path } of JSON.parse(String(await read(`${folder}/manifest.json`))).segments) {
        files.push(`'${join(cluster.folder, path)}'`)
        writeFileSync(join(cluster.folder, path), await read(`${folder}/${path}`))
      }
      const newest = 'QUALIFY row_number() OVER (PARTITION BY id ORDER BY _seq DESC) = 1 AND NOT _deleted'
      return askDuckDb(`SELECT text FROM read_parquet([${files}]) ${newest} ORDER BY id`).map(
        ({ text }) => text,
      )
    }

    await runSql(
      node,
      `CREATE STORAGE cold TYPE 's3' NAME 'Lake' BASE_DIRECTORY '${LOCATION}/cold/'
         SHARED_TABLES_TEMPLATE '{namespace}/{tableName}/' USER_TABLES_TEMPLATE '{namespace}/{tableName}/{userId}/';
       CREATE NAMESPACE app;
       CREATE TABLE app.items (id INT PRIMARY KEY, text TEXT) WITH (STORAGE_ID = 'cold', FLUSH_POLICY = 'rows:3');
       CREATE USER TABLE app.notes (id INT PRIMARY KEY, text TEXT) WITH (STORAGE_ID = 'cold');
       CREATE USER 'Zoë' WITH PASSWORD 'a long password'`,
    )
    const [check] = await rowsOf(cluster.node(0), 'STORAGE CHECK cold')
    assert.deepEqual(check?.slice(0, 6), ['cold', 'healthy', true, true, true, true])

    await runSql(node, "INSERT INTO app.items VALUES (1, 'a'), (2, 'b'), (3, 'c')")
    await until('the policy to flush', async () => (await keysIn('items/')).includes('manifest.json'))
    await runJobs('DELETE FROM app.items WHERE id = 2; STORAGE FLUSH TABLE app.items')
    assert.deepEqual(await exported('items'), ['a', 'c'])
    await runJobs('ALTER TABLE app.items ADD COLUMN size INT DEFAULT 5; STORAGE FLUSH TABLE app.items')
    assert.deepEqual(await keysIn('items/'), ['batch-2.parquet', 'manifest.json'])
    assert.deepEqual(await exported('items'), ['a', 'c'])

    for (const user of ['ann', 'Zoë'])
      await runSql(node, `EXECUTE AS USER '${user}' (INSERT INTO app.notes VALUES (1, '${user}'))`)
    await runJobs('STORAGE FLUSH TABLE app.notes')
    assert.deepEqual([await exported('notes/ann'), await exported('notes/%5Ao%C3%AB')], [['ann'], ['Zoë']])
    await runSql(node, "DROP USER 'Zoë' PURGE")
    await until("the user's files to go", async () =>
      (await keysIn('notes/')).every((key) => key.startsWith('ann/')),
    )
    assert.deepEqual(await exported('notes/ann'), ['ann'])

    await runJobs('DROP TABLE app.items; DROP TABLE app.notes; DROP STORAGE cold')
    await until('all files to go', async () => (await keysIn('')).length === 0)
  })
})
