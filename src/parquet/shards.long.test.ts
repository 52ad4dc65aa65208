/** Tests of Parquet export and user exports in a simulated sharded cluster. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unzipSync } from 'fflate'
import { groupOfJob, jobNumber } from '../engine/tables/maintenance/definitions.ts'
import { limits } from '../protocol/limits.ts'
import { exportedRows, exportFilesIn } from '../testing/node-sim/export-files.ts'
import { ANN, BOB, nameInShard, TaskCluster } from '../testing/queries/task-cluster.ts'
import { SimBucket } from '../testing/sim/bucket.ts'
import { ARCHIVES_FOLDER } from './paths.ts'

const NOTES = 'default/notes'
/** A single node cannot hide the loss of a file by fetching it again. */
const ONE_NODE = { names: ['n1'] }

/** A directory has a manifest.json too. */
function untilFiles({ nodes }: TaskCluster, folder: string, count: number): void {
  const isReached = (): boolean =>
    nodes.machines.every((machine) => exportFilesIn(machine, folder).length === count)
  nodes.until(`${count} file(s) in ${folder}`, nodes.world.polled(isReached))
}

test('M12: a flush, a compaction and a cleanup each end after the last shard', async () => {
  const cluster = new TaskCluster()
  const syncState = () => String(cluster.rows('SELECT sync_state FROM system.manifest'))
  const first = cluster.start('FLUSH TABLE notes')
  assert.equal(cluster.outcomeOf(first), 'completed: Wrote 2 row(s) to 2 file(s)')
  assert.match(cluster.message('FLUSH TABLE notes'), /skipped: no pending writes/)
  cluster.sendAs(BOB, "INSERT INTO notes VALUES (2, 'second')")
  untilFiles(cluster, NOTES, 4)
  assert.notEqual(syncState(), 'in_sync')
  cluster.rows('FLUSH TABLE notes')
  cluster.sendAs(BOB, "INSERT INTO notes VALUES (3, 'third')")
  const second = cluster.start('FLUSH TABLE notes')
  cluster.restartFromCheckpoints()
  assert.match(cluster.outcomeOf(second), /^completed/)
  assert.equal((await exportedRows(cluster.nodes.leaderOf(2), `${NOTES}/${BOB}`, 'text')).length, 3)
  assert.equal(
    cluster.outcomeOf(cluster.start('STORAGE COMPACT TABLE notes')),
    'completed: Compaction completed. Wrote 3 row(s) to 1 file(s)',
  )
  untilFiles(cluster, NOTES, 4)
  assert.deepEqual(cluster.rows('SHOW STATS FOR TABLE notes')[0]?.slice(3, 5), [4, 2])

  const resume = cluster.stall(2)
  cluster.send('DROP TABLE notes')
  const cleanup = String(cluster.rows("SELECT job_id FROM system.jobs WHERE status = 'running'"))
  untilFiles(cluster, NOTES, 2)
  resume()
  assert.equal(cluster.outcomeOf(cleanup), 'completed: Removed the files of the table')
  untilFiles(cluster, NOTES, 0)
})

test("M16: a shard removes only its own owners' files and archives, even if their names are hashed", () => {
  const cluster = new TaskCluster(ONE_NODE)
  for (const shard of [1, 2]) cluster.addUser(nameInShard('L'.repeat(80), shard))
  cluster.rows('FLUSH TABLE notes')
  const exports = [ANN, BOB].map((user) => {
    cluster.logIn(user)
    return { user, id: cluster.start('EXPORT USER DATA') }
  })
  assert.deepEqual(
    exports.map(({ id }) => groupOfJob(jobNumber(id), 2)),
    [1, 2],
  )
  cluster.settle()
  cluster.restartFromCheckpoints()
  cluster.nodes.until('reconciliation', () =>
    [0, 1, 2].every((group) => cluster.gateway.node?.exports[group]?.isReconciled(`${NOTES}/{userId}`)),
  )
  assert.equal(exportFilesIn(cluster.gateway, NOTES).length, 8)
  for (const { user, id } of exports) {
    cluster.logIn(user)
    assert.deepEqual(
      cluster.rows('SHOW EXPORT').map((row) => row.slice(0, 2)),
      [[id, 'completed']],
    )
    const archive = unzipSync(Buffer.from(cluster.read(cluster.openExport(user, id)), 'latin1'))
    assert.deepEqual(Object.keys(archive), [`${NOTES}/batch-0.parquet`])
  }
  cluster.logIn('')
  cluster.rows(`DROP USER ${BOB} PURGE`)
  untilFiles(cluster, NOTES, 6)
  untilFiles(cluster, ARCHIVES_FOLDER, 1)
  cluster.rows('TRUNCATE notes')
  untilFiles(cluster, NOTES, 0)
})

test('flush policies run in each shard, and all use the directory that the first one got', () => {
  const cluster = new TaskCluster(ONE_NODE)
  cluster.rows("CREATE USER TABLE old (id INT PRIMARY KEY) WITH (FLUSH_POLICY = 'rows:1')")
  cluster.sendAs(ANN, 'INSERT INTO old VALUES (1)')
  untilFiles(cluster, 'default/old', 2)
  cluster.rows('ALTER TABLE old RENAME TO renamed')
  cluster.sendAs(BOB, 'INSERT INTO renamed VALUES (1)')
  untilFiles(cluster, 'default/old', 4)
})

test("M12: a flush to a bucket ends with a shard's failure, or when either of its jobs is killed", () => {
  const bucket = new SimBucket()
  const cluster = new TaskCluster({
    ...ONE_NODE,
    objects: ({ process }, name) => bucket.connect(process, name, 's3://lake'),
  })
  cluster.rows(`CREATE STORAGE cold TYPE 's3' BUCKET 'lake/cold' REGION 'us-west-2';
    CREATE USER TABLE far (id INT PRIMARY KEY) WITH (STORAGE_ID = 'cold')`)
  cluster.sendAs(BOB, 'INSERT INTO far VALUES (1)')
  bucket.fault = (request) => (request.includes(' put ') ? 'fail' : null)
  assert.match(cluster.outcomeOf(cluster.start('FLUSH TABLE far')), /^failed: In shard 2: /)
  for (const [group, outcome] of [
    [0, 'Killed by root'],
    [2, 'In shard 2: Killed by root'],
  ]) {
    bucket.fault = (request) => (request.includes(' put ') ? 'hold' : null)
    const id = cluster.start('FLUSH TABLE far')
    cluster.nodes.until('the upload', () => bucket.held.length > 0)
    const running = cluster.rows("SELECT job_id FROM system.jobs WHERE status = 'running'").map(String)
    cluster.rows(`KILL JOB '${running.find((each) => groupOfJob(jobNumber(each), 2) === group)}'`)
    assert.equal(cluster.outcomeOf(id), `cancelled: ${outcome}`)
    bucket.heal()
  }
  cluster.sendAs(ANN, 'INSERT INTO far VALUES (1)')
  assert.equal(cluster.outcomeOf(cluster.start('FLUSH TABLE far')), 'completed: Wrote 2 row(s) to 2 file(s)')
  assert.equal(bucket.namesIn('cold/default/far').length, 4)
})

test('a SHARED table avoids a directory that a shard would clear as that of a former owner', () => {
  const cluster = new TaskCluster(ONE_NODE)
  cluster.outcomeOf(cluster.start('FLUSH TABLE notes'))
  cluster.rows(`DROP TABLE notes; CREATE NAMESPACE notes; CREATE STORAGE nested TYPE 'filesystem' PATH 'default';
    CREATE TABLE notes.${ANN} (id INT PRIMARY KEY) WITH (STORAGE_ID = 'nested'); INSERT INTO notes.${ANN} VALUES (1)`)
  cluster.outcomeOf(cluster.start(`FLUSH TABLE notes.${ANN}`))
  assert.deepEqual(exportFilesIn(cluster.gateway, `${NOTES}/${ANN}`), [
    '2/batch-0.parquet',
    '2/manifest.json',
  ])
})

test('M12: a shard reports more jobs than its history holds', (t) => {
  const { sqlJobs } = limits
  Object.assign(limits, { sqlJobs: 5 })
  t.after(() => Object.assign(limits, { sqlJobs }))
  const cluster = new TaskCluster({ ...ONE_NODE, params: { shards: 1 } })
  const creates = Array.from({ length: 10 }, (_, at) => `CREATE USER TABLE t${at} (id INT PRIMARY KEY)`)
  cluster.rows(`BEGIN; ${creates.join(';')}; COMMIT`)
  cluster.rows('STORAGE COMPACT ALL IN default')
  cluster.settle()
  assert.deepEqual(cluster.rows('SELECT DISTINCT status FROM system.jobs'), [['completed']])
})

test("a shard does not take another's files for those of a former table with a similar template", () => {
  const cluster = new TaskCluster(ONE_NODE)
  const suffix = nameInShard(ANN, 2).slice(ANN.length)
  cluster.sendAs(ANN, 'DELETE FROM notes')
  for (const id of [2, 3, 4, 5]) {
    cluster.sendAs(BOB, `INSERT INTO notes (id) VALUES (${id})`)
    cluster.outcomeOf(cluster.start('FLUSH TABLE notes'))
  }
  cluster.rows(`DROP TABLE notes;
    CREATE STORAGE other TYPE 'filesystem' PATH 'default' USER_TABLES_TEMPLATE '{tableName}/{userId}${suffix}';
    CREATE USER TABLE notes (id INT PRIMARY KEY) WITH (STORAGE_ID = 'other')`)
  cluster.sendAs(ANN, 'INSERT INTO notes VALUES (1)')
  cluster.outcomeOf(cluster.start('FLUSH TABLE notes'))
  cluster.restartFromCheckpoints()
  cluster.nodes.until(
    'reconciliation',
    () => cluster.gateway.node?.exports[2]?.isReconciled(`${NOTES}/{userId}`) === true,
  )
  assert.equal(exportFilesIn(cluster.gateway, NOTES).filter((path) => path.endsWith('.parquet')).length, 1)
})
