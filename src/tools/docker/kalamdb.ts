/**
 * KalamDB scenario: follows the guide to KalamDB's three-node cluster, command by command as its users type them,
 * against the containers of deploy/kalamdb.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { until } from '../../testing/processes/wait.ts'
import { compose } from './compose.ts'
import { docker, ROOT, run } from './docker-cli.ts'
import { runDockerBlocks } from './operations.ts'
import type { ScenarioMetrics } from './scenarios.ts'

const FOLDER = join(ROOT, 'deploy', 'kalamdb')
const CONTAINERS = ['kalamdb-node1', 'kalamdb-node2', 'kalamdb-node3']
/** One account in each of four shards. */
const OWNERS = ['ann', 'max', 'bob', 'dan']

/** Runs a line exactly as the guide has it, in the repository root or in the directory of the Compose file. */
const typed = (line: string, cwd = FOLDER): Promise<string> => run('bash', ['-c', line], { cwd })
const fromRoot = (line: string): Promise<string> => typed(line, ROOT)

const curl = (node: number, sql: string): Promise<string> =>
  typed(`curl -sS -X POST http://localhost:808${node}/v1/api/sql \\
  -H "Content-Type: application/json" \\
  -d '{"sql": "${sql}"}'`)

const healthy = (status: string): number => status.match(/● Healthy/g)?.length ?? 0

/** Only the first start is told the number of shards, which the cluster must remember. */
export async function kalamdb(shards: number): Promise<ScenarioMetrics> {
  // Both clusters use the same ports, and cluster.sh picks the other one as long as that one has data.
  await compose('down', '-v')
  const start = performance.now()
  const started =
    shards === 0
      ? fromRoot('./scripts/cluster.sh --docker start')
      : typed(`KVORUM_SHARDS=${shards} ./cluster.sh start`)
  assert.match(await started, /✓ Cluster Ready!/)
  const readyMs = Math.round(performance.now() - start)
  try {
    await managed()
    await asked()
    await inspected()
    await createOwners()
    await failing()
    await partitioned()
    for (const node of [1, 2, 3])
      assert.deepEqual(await rowsAt(node, 'SELECT DISTINCT total_groups FROM system.cluster'), [[shards + 1]])
    await removed()
  } finally {
    await typed('./cluster.sh --yes clean')
  }
  return { readyMs }
}

async function managed(): Promise<void> {
  const status = await fromRoot('./scripts/cluster.sh --docker status')
  assert.equal(healthy(status), 3)
  assert.match(status, /Node 1: http:\/\/127\.0\.0\.1:8081\n/)
  for (const name of CONTAINERS) assert.ok((await typed('./cluster.sh logs')).includes(name))
  assert.match(await fromRoot('./scripts/cluster.sh --docker logs'), /kalamdb-node3/)
  for (const node of [1, 2, 3]) assert.match(await typed(`./cluster.sh logs ${node}`), /Node is up/)
  assert.equal(await fromRoot('echo "id -u" | ./scripts/cluster.sh --docker shell 1'), '1000\n')
  assert.equal(await typed('echo hostname | ./cluster.sh shell 1 | wc -l'), '1\n')
  // This block includes ./cluster.sh test.
  assert.equal(await runDockerBlocks('docs/migration/kalamdb.md'), 1)
}

/** The guide's curl commands carry no credentials. */
async function asked(): Promise<void> {
  const isDone = /^\{"status":"success"/
  assert.match(await curl(1, 'CREATE NAMESPACE test_cluster'), isDone)
  assert.match(await curl(2, 'SELECT * FROM system.namespaces'), /"test_cluster"/)
  const table = `(id BIGINT PRIMARY KEY, name TEXT) WITH (TYPE = '\\''SHARED'\\'')`
  assert.match(await curl(3, `CREATE TABLE test_cluster.items ${table}`), isDone)
  for (const port of [8081, 8082, 8083]) {
    const line = `docker exec kalamdb-node1 kalam-cli -u http://kalamdb-node${port - 8080}:8080 -c "SELECT 1"`
    assert.match(await typed(line), /\(1 row/)
  }
}

async function inspected(): Promise<void> {
  assert.equal(await typed('echo pwd | docker exec -i kalamdb-node1 /bin/bash'), '/data\n')
  assert.match(await typed('docker exec kalamdb-node1 ls -la /data/rocksdb'), /\d\n/)
  const network = await typed('docker network inspect cluster_kalamdb-cluster')
  for (const name of CONTAINERS) assert.ok(network.includes(`"${name}"`))
  assert.match(await typed('docker logs kalamdb-node1'), /Node is up/)
  assert.match(await typed('./cluster.sh logs 1 | grep -i raft'), /raft/i)
  await typed('./cluster.sh stop')
  assert.equal((await typed('./cluster.sh status')).match(/✗ Not running/g)?.length, 3)
  await typed('RUST_LOG=info,kalamdb_raft=debug ./cluster.sh start')
  assert.match(await typed('docker exec kalamdb-node1 kvorum config check'), /^log_level +RUST_LOG +debug$/m)
}

async function rowsAt(node: number, sql: string): Promise<unknown> {
  const answer = await curl(node, sql.replaceAll("'", "'\\''"))
  assert.match(answer, /^\{"status":"success"/)
  return JSON.parse(answer).results[0].rows
}

/** The guide uses only SHARED tables, so these accounts keep rows in a USER table through its faults. */
async function createOwners(): Promise<void> {
  await rowsAt(1, 'CREATE USER TABLE test_cluster.notes (id INT PRIMARY KEY)')
  for (const owner of OWNERS) await rowsAt(1, `CREATE USER '${owner}' WITH PASSWORD 'kalamdb123'`)
}

async function insertAsOwners(id: number): Promise<void> {
  for (const owner of OWNERS)
    await rowsAt(1, `EXECUTE AS USER '${owner}' (INSERT INTO test_cluster.notes VALUES (${id}))`)
}

async function assertOwnersRows(node: number, rows: readonly number[][]): Promise<void> {
  for (const owner of OWNERS)
    assert.deepEqual(
      await rowsAt(node, `EXECUTE AS USER '${owner}' (SELECT id FROM test_cluster.notes ORDER BY id)`),
      rows,
    )
}

async function failing(): Promise<void> {
  const insert = `INSERT INTO test.data (value) VALUES ('\\''during_failure'\\'')`
  await typed('docker stop kalamdb-node2')
  assert.equal(healthy(await typed('./cluster.sh status')), 2)
  assert.match(await curl(1, insert), /CREATE /)
  await curl(1, 'CREATE NAMESPACE test')
  await curl(1, 'CREATE TABLE test.data (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), value TEXT)')
  assert.match(await curl(1, insert), /Inserted 1 row/)
  await insertAsOwners(1)
  await typed('docker start kalamdb-node2')
  await typed('sleep 5')
  assert.equal(healthy(await typed('./cluster.sh status')), 3)
  assert.match(await curl(2, 'SELECT value FROM test.data'), /"during_failure"/)
  await assertOwnersRows(2, [[1]])
}

async function partitioned(): Promise<void> {
  await typed('docker network disconnect cluster_kalamdb-cluster kalamdb-node3')
  assert.match(await curl(1, `INSERT INTO test.data (value) VALUES ('\\''cut off'\\'')`), /Inserted 1 row/)
  await insertAsOwners(2)
  await typed('docker network connect cluster_kalamdb-cluster kalamdb-node3')
  await until('node 3 to have what it missed', async () =>
    (await curl(3, 'SELECT value FROM test.data')).includes('cut off'),
  )
  await assertOwnersRows(3, [[1], [2]])
}

/** "Reset everything". */
async function removed(): Promise<void> {
  await assert.rejects(typed('echo n | ./cluster.sh clean'), /nothing was removed/)
  await typed('echo y | ./cluster.sh clean')
  assert.doesNotMatch(await docker('volume', 'ls', '--quiet'), /^kalamdb_/m)
  await typed('./cluster.sh start')
  assert.doesNotMatch(await curl(1, 'SELECT * FROM system.namespaces'), /test_cluster/)
}
