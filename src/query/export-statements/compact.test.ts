/** Tests of STORAGE COMPACT on simulated nodes. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Value } from '../../sql/types/value.ts'
import { exportedRows, exportFilesIn, settleFlushes } from '../../testing/node-sim/export-files.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'

describe('STORAGE COMPACT', () => {
  const cluster = new SmallCluster()
  const run = (text: string) => runSql(cluster, cluster.follower, text)
  const filesIn = (folder: string) =>
    exportFilesIn(cluster.leader, folder).filter((name) => name.endsWith('.parquet'))
  const settle = (): void => settleFlushes(cluster, (machine) => exportFilesIn(machine, 'app').join())
  const outcomeOf = (started: unknown): unknown => {
    settle()
    const [id] = /CO-[0-9a-f]{12}/.exec(String(started)) ?? []
    return (run(`SELECT job_type, status, message FROM system.jobs WHERE job_id = '${id}'`) as Value[][])[0]
  }
  const completed = (message: string) => ['compact', 'completed', `Compaction completed. ${message}`]
  const definition = "(id INT PRIMARY KEY, name TEXT) WITH (FLUSH_POLICY = 'interval:86399')"

  test('merges the files of a shared table, through a change of leader', async () => {
    run(`CREATE NAMESPACE app; CREATE TABLE items ${definition}; INSERT INTO items VALUES (0, 'gone')`)
    const started = run('STORAGE COMPACT TABLE items')
    assert.match(String(started), /^Storage compaction started for table 'app\.items'\. Job ID: CO-/)
    assert.deepEqual(outcomeOf(started), completed('Nothing to compact: the table has no Parquet files'))
    for (const id of [1, 2, 3]) {
      run(`INSERT INTO items VALUES (${id}, 'old'); FLUSH TABLE items`)
      settle()
    }
    assert.equal(filesIn('app/items').length, 3)
    run("DELETE FROM items WHERE id < 2; UPDATE items SET name = 'new' WHERE id = 3")
    const { leader } = cluster
    const merging = run('STORAGE COMPACT TABLE items')
    cluster.until(
      'the job to run',
      () => leader.node?.engine.tables.maintenance.nextFlush?.state === 'running',
    )
    leader.crash()
    cluster.startAll()
    // The two deletions that no flush had exported remain as markers, until the next compaction.
    assert.deepEqual(outcomeOf(merging), completed('Wrote 4 row(s) to 1 file(s)'))
    assert.deepEqual(outcomeOf(run('STORAGE COMPACT TABLE items')), completed('Wrote 2 row(s) to 1 file(s)'))
    const merged = filesIn('app/items')
    assert.equal(merged.length, 1)
    for (const machine of cluster.machines)
      assert.deepEqual(await exportedRows(machine, 'app/items', 'name'), [
        [2, 'old'],
        [3, 'new'],
      ])
    assert.deepEqual(outcomeOf(run('STORAGE COMPACT TABLE items')), completed('Nothing was left to write'))
    assert.deepEqual(filesIn('app/items'), merged)
  })

  test("merges each user's files, and leaves those that are compact", async () => {
    const insert = (user: string, id: number) =>
      run(`EXECUTE AS USER '${user}' (INSERT INTO notes VALUES (${id}, '${user}'))`)
    run(`CREATE USER TABLE notes ${definition}`)
    insert('bob', 1)
    for (const id of [1, 2]) {
      insert('ann', id)
      insert('eve', id)
      run('FLUSH TABLE notes')
      settle()
    }
    const ofBob = filesIn('app/notes/bob')
    insert('eve', 3)
    assert.deepEqual(outcomeOf(run('STORAGE COMPACT TABLE notes')), completed('Wrote 5 row(s) to 2 file(s)'))
    assert.deepEqual([filesIn('app/notes').length, filesIn('app/notes/bob')], [3, ofBob])
    assert.deepEqual(
      await exportedRows(cluster.follower, 'app/notes/eve', 'name'),
      [1, 2, 3].map((id) => [id, 'eve']),
    )
  })

  test('shares the queue of flushes, and skips STREAM tables', () => {
    run('CREATE STREAM TABLE events (id INT PRIMARY KEY) WITH (TTL_SECONDS = 60)')
    assert.throws(() => run('STORAGE COMPACT TABLE events'), /Cannot compact STREAM table 'app.events'/)
    const all = String(run("INSERT INTO items VALUES (4, 'x'); STORAGE COMPACT ALL IN NAMESPACE app"))
    assert.match(
      all,
      /^Storage compaction started for 2 table\(s\) in namespace 'app'\. Job IDs: \[CO-\w+, CO-\w+\]$/,
    )
    for (const text of ['STORAGE COMPACT TABLE items', 'FLUSH TABLE items'])
      assert.ok(all.includes(String(run(text)).slice(-15)), text)
    settle()
    assert.equal(filesIn('app/items').length, 1)
  })

  test('does not answer with a running job that has missed a write', async () => {
    const { leader } = cluster
    const first = run("INSERT INTO items VALUES (5, 'x'); STORAGE COMPACT TABLE items")
    cluster.until(
      'the job to run',
      () => leader.node?.engine.tables.maintenance.nextFlush?.state === 'running',
    )
    assert.notEqual(
      runSql(cluster, leader, 'DELETE FROM items WHERE id < 5; STORAGE COMPACT TABLE items'),
      first,
    )
    settle()
    assert.deepEqual(await exportedRows(leader, 'app/items', 'name'), [[5, 'x']])
  })
})
