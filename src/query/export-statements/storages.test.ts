/** Tests of the STORAGE statements on simulated nodes. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Value } from '../../sql/types/value.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'

const ROOT = '/data/storage'

describe('storages', () => {
  const cluster = new SmallCluster()
  const run = (text: string, machine = cluster.follower): readonly Value[][] | string =>
    runSql(cluster, machine, text)

  test('are made, changed and dropped, each once', () => {
    assert.equal(
      run("CREATE STORAGE Cold TYPE 'filesystem' PATH './cold/files'"),
      "Storage 'cold' created successfully",
    )
    assert.throws(() => run("CREATE STORAGE cold TYPE 'filesystem' PATH 'x'"), { code: 'STORAGE_EXISTS' })
    assert.equal(run("CREATE STORAGE IF NOT EXISTS cold PATH 'x'"), "Storage 'cold' created successfully")
    assert.equal(run("ALTER STORAGE cold SET NAME 'Cold files'"), "Storage 'cold' altered successfully")
    assert.equal(run('DROP STORAGE cold'), "Storage 'cold' dropped successfully")
    assert.equal(run('DROP STORAGE IF EXISTS cold'), "Storage 'cold' does not exist")
    assert.throws(() => run('DROP STORAGE cold'), { code: 'STORAGE_NOT_FOUND' })
    assert.throws(() => run('DROP STORAGE local'), { code: 'INVALID_STORAGE' })
    assert.equal(
      String(run("SELECT action FROM system.audit_log WHERE target = 'cold' ORDER BY action")),
      'ALTER_STORAGE,CREATE_STORAGE,DROP_STORAGE',
    )
  })

  test('lie below the root, whatever is named', () => {
    for (const path of [
      '..',
      'a/../../b',
      '/etc',
      '/data',
      `${ROOT}/../x`,
      'a//b',
      './../a',
      'a\\..\\b',
      'a b',
      '-/..',
    ]) {
      assert.throws(
        () => run(`CREATE STORAGE s TYPE 'filesystem' PATH '${path}'`),
        { code: 'INVALID_STORAGE' },
        path,
      )
    }
    assert.throws(() => run("CREATE STORAGE s TYPE 's3' BUCKET 'b'"), /started with --storage-s3/)
    assert.throws(
      () => run("CREATE STORAGE s PATH 'a' SHARED_TABLES_TEMPLATE '../{tableName}'"),
      /SHARED_TABLES_TEMPLATE/,
    )
    assert.equal(run(`CREATE STORAGE s PATH '${ROOT}/inside/'`), "Storage 's' created successfully")
    run('DROP STORAGE s')
  })

  test('are tried by the asked node', () => {
    const [row] = run('STORAGE CHECK local') as Value[][]
    assert.deepEqual(row?.slice(0, 6), ['local', 'healthy', true, true, true, true])
    assert.throws(() => run('STORAGE CHECK none'), /Storage 'none' not found/)
  })

  test('hold the tables that name them, in folders as their templates say', () => {
    const create = 'CREATE TABLE items (id BIGINT PRIMARY KEY) WITH (STORAGE_ID'
    run(
      "CREATE NAMESPACE app; CREATE STORAGE cold PATH 'cold' SHARED_TABLES_TEMPLATE 'all/{tableName}-of-{namespace}'",
    )
    assert.throws(() => run(`${create} = 'none')`), { code: 'UNKNOWN_STORAGE' })
    run(`${create} = 'cold')`)
    assert.throws(() => run('DROP STORAGE cold'), /Cannot drop storage 'cold': 1 table\(s\) still using it/)
    run('INSERT INTO items (id) VALUES (1); FLUSH TABLE items')
    const path = `${ROOT}/cold/all/items-of-app/batch-0.parquet`
    cluster.until('the file at its place', () =>
      cluster.machines.every(({ sim }) => sim.disk.folders.paths().includes(path)),
    )
    run('DROP TABLE items; DROP STORAGE cold')
  })

  test('are shown with their jobs and manifests', () => {
    run(
      'CREATE TABLE shown (id BIGINT PRIMARY KEY); INSERT INTO shown (id) VALUES (1), (2); FLUSH TABLE shown',
    )
    const state = 'SELECT sync_state FROM system.manifest'
    cluster.until('the flush', () => run(state)[0]?.[0] === 'in_sync')
    const [local] = run('SHOW STORAGES') as Value[][]
    assert.deepEqual([local?.[0], local?.[3], local?.[4]], ['local', 'filesystem', ROOT])
    const [job] = run(
      "SELECT job_type, status, message FROM system.jobs WHERE parameters LIKE '%shown%'",
    ) as Value[][]
    assert.deepEqual(job, ['flush', 'completed', 'Wrote 2 row(s) to 1 file(s)'])
    const nodes = run(
      "SELECT node_id, status FROM system.job_nodes WHERE status = 'completed' ORDER BY created_at DESC, node_id LIMIT 3",
    )
    assert.deepEqual(nodes, [
      ['n1', 'completed'],
      ['n2', 'completed'],
      ['n3', 'completed'],
    ])
    const [manifest] = run('SELECT source_path, manifest_json FROM system.manifest') as Value[][]
    assert.equal(manifest?.[0], `${ROOT}/app/shown/manifest.json`)
    assert.equal(JSON.parse(String(manifest?.[1])).segments.length, 1)
  })
})
