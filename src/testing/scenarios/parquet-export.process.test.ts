/** Tests of FLUSH TABLE on a real cluster: DuckDB reads the Parquet files from per-node and shared directories. */
import assert from 'node:assert/strict'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import { askDuckDb, skipWithoutDuckDb } from '../duckdb.ts'
import { extendedTest } from '../extended.ts'
import { type TestCluster, withCluster } from '../processes/cluster.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'

async function fill(cluster: TestCluster): Promise<void> {
  const rows = Array.from({ length: 200 }, (_, i) => `(${i}, 'item ${i}', ${i}.25)`)
  const table = 'CREATE TABLE app.items (id BIGINT PRIMARY KEY, name TEXT, price DECIMAL(10,2))'
  await runSql(cluster.node(0), `CREATE NAMESPACE app; ${table}`)
  await runSql(cluster.node(1), `INSERT INTO app.items (id, name, price) VALUES ${rows.join()}`)
}

/** Starts a flush on one node, waits on another until the job is done, and returns its id. */
async function flush(cluster: TestCluster, table = 'app.items'): Promise<string> {
  const { message = '' } = await runSql(cluster.node(2), `STORAGE FLUSH TABLE ${table}`)
  const [id] = /FL-[0-9a-f]{12}$/.exec(message) ?? []
  assert.ok(id !== undefined, message)
  await until('the job to be completed', async (saw) => {
    const rows = await rowsOf(
      cluster.node(0),
      `SELECT status, message FROM system.jobs WHERE job_id = '${id}'`,
    )
    saw(rows)
    return rows[0]?.[0] === 'completed'
  })
  return id
}

/** The current rows in the files of one directory, queried as docs/guides/sql.md shows. */
function newestIn(storage: string): string {
  const newest = 'QUALIFY row_number() OVER (PARTITION BY id ORDER BY _seq DESC) = 1 AND NOT _deleted'
  return `FROM read_parquet('${storage}/app/items/batch-*.parquet', union_by_name = true) ${newest}`
}

function shownByDuckDb(storage: string): unknown[] {
  const columns = 'id::VARCHAR AS id, name, price::VARCHAR AS price'
  const rows = askDuckDb(`SELECT ${columns} ${newestIn(storage)} ORDER BY _seq`)
  return rows.map(({ id, name, price }) => [id, name, price])
}

function textOf(cell: unknown): string | null {
  return cell === null ? null : String(cell)
}

test('DuckDB reads a flushed table from the folder of every node', {
  skip: skipWithoutDuckDb(),
}, async () => {
  await withCluster({}, async (cluster) => {
    await fill(cluster)
    await flush(cluster)
    await runSql(
      cluster.node(0),
      "DELETE FROM app.items WHERE id < 50; UPDATE app.items SET name = 'new' WHERE id = 60",
    )
    await flush(cluster)
    const rows = await rowsOf(cluster.node(1), 'SELECT id, name, price FROM app.items ORDER BY _seq')
    assert.equal(rows.length, 150)
    for (const { options } of cluster.nodes) {
      const storage = join(options.data, 'storage')
      assert.deepEqual(shownByDuckDb(storage), rows)
      const folder = join(storage, 'app', 'items')
      assert.deepEqual(readdirSync(folder).sort(), ['batch-0.parquet', 'batch-1.parquet', 'manifest.json'])
      assert.equal(statSync(folder).mode & 0o777, 0o700)
      assert.equal(statSync(join(folder, 'batch-0.parquet')).mode & 0o777, 0o600)
    }
    // The files have the table's current columns, for rows of any age.
    for (const [alter, names] of [
      ["ADD COLUMN size INT; INSERT INTO app.items VALUES (1000, 'late', 1, 7)", 'id, name, price, size'],
      ['ADD COLUMN state INT DEFAULT 5', 'id, name, price, size, state'],
      ['RENAME COLUMN name TO title', 'id, title, price, size, state'],
      ['DROP COLUMN price; ALTER TABLE app.items ADD COLUMN price TEXT', 'id, title, price, size, state'],
      ['ALTER COLUMN size TYPE BIGINT', 'id, title, price, size, state'],
      ['DROP COLUMN state', 'id, title, price, size'],
    ] as const) {
      await runSql(cluster.node(1), `ALTER TABLE app.items ${alter}`)
      await flush(cluster)
      const own = await rowsOf(cluster.node(0), `SELECT ${names} FROM app.items ORDER BY id`)
      const columns = names.split(', ')
      const expected = own.map((row) => Object.fromEntries(row.map((cell, i) => [columns[i], textOf(cell)])))
      for (const { options } of cluster.nodes) {
        const files = newestIn(join(options.data, 'storage'))
        const query = `SELECT COLUMNS(* EXCLUDE (_seq, _deleted))::VARCHAR ${files} ORDER BY id::BIGINT`
        assert.deepEqual(askDuckDb(query), expected, alter)
      }
    }
  })
})

extendedTest(
  'DuckDB finds the rows of each user in a folder of his own',
  { skip: skipWithoutDuckDb() },
  async () => {
    await withCluster({}, async (cluster) => {
      const table = 'CREATE USER TABLE app.notes (id BIGINT PRIMARY KEY, text TEXT)'
      await runSql(cluster.node(0), `CREATE NAMESPACE app; ${table}`)
      const folders = { ann: 'ann', 'Carl-Größe': '%43arl-%47r%C3%B6%C3%9Fe' }
      for (const user of Object.keys(folders)) {
        const rows = `(1, '${user}'), (2, 'second')`
        await runSql(cluster.node(1), `EXECUTE AS USER '${user}' (INSERT INTO app.notes VALUES ${rows})`)
      }
      await flush(cluster, 'app.notes')
      await runSql(cluster.node(0), "EXECUTE AS USER 'ann' (DELETE FROM app.notes WHERE id = 2)")
      await flush(cluster, 'app.notes')
      const newest = 'QUALIFY row_number() OVER (PARTITION BY id ORDER BY _seq DESC) = 1 AND NOT _deleted'
      for (const { options } of cluster.nodes) {
        const storage = join(options.data, 'storage', 'app', 'notes')
        assert.deepEqual(readdirSync(storage).sort(), Object.values(folders).sort())
        for (const [user, folder] of Object.entries(folders)) {
          const files = `read_parquet('${storage}/${folder}/batch-*.parquet')`
          const found = askDuckDb(`SELECT id::INT AS id, text FROM ${files} ${newest} ORDER BY id`)
          const second = user === 'ann' ? [] : [{ id: 2, text: 'second' }]
          assert.deepEqual(found, [{ id: 1, text: user }, ...second])
        }
      }
    })
  },
)

extendedTest('a flush that any node begins is one job, which every node has in the end', async () => {
  await withCluster({}, async (cluster) => {
    await fill(cluster)
    const names = cluster.nodes.map(({ name }) => [name, 'completed'])
    // A node that stalls briefly gets its files later, and is not listed among those that had them.
    await until('a flush that all nodes took part in', async (saw) => {
      const id = await flush(cluster)
      for (const node of cluster.nodes) {
        const query = `SELECT node_id, status FROM system.job_nodes WHERE job_id = '${id}' ORDER BY node_id`
        const found = await rowsOf(node, query)
        saw(found)
        if (found.length < names.length) {
          await runSql(node, "UPDATE app.items SET name = name || '+' WHERE id = 1")
          return false
        }
        assert.deepEqual(found, names)
        assert.deepEqual(await rowsOf(node, 'SELECT COUNT(*) FROM app.items'), [['200']])
      }
      return true
    })
  })
})

extendedTest(
  'nodes that share a storage root write each file once',
  { skip: skipWithoutDuckDb() },
  async () => {
    await withTemporaryFolder('storage', async (root) => {
      await withCluster({ flags: { 'storage-root': root } }, async (cluster) => {
        await fill(cluster)
        await flush(cluster)
        const rows = await rowsOf(cluster.node(1), 'SELECT id, name, price FROM app.items ORDER BY _seq')
        assert.deepEqual(shownByDuckDb(root), rows)
        await runSql(cluster.node(1), 'DROP TABLE app.items')
        await until('the files to go', () => readdirSync(join(root, 'app', 'items')).length === 0)
      })
      await withCluster({ size: 1, flags: { 'storage-root': root } }, async (cluster) => {
        await fill({ node: () => cluster.node(0) } as unknown as TestCluster)
        await runSql(cluster.node(0), 'FLUSH TABLE app.items')
        await until('the foreign root to be refused', async () => {
          const rows = await rowsOf(cluster.node(0), 'SELECT error_message FROM system.jobs')
          return /belongs to cluster .* move that folder away/.test(String(rows[0]?.[0]))
        })
      })
    })
  },
)
