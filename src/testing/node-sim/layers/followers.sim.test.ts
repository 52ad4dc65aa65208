/** What follows the rows of a table that gets a layer: topics, jobs, Parquet export and live queries (L7, L10). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { kinds, TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import { extendedTest } from '../../extended.ts'
import { LiveQueryMirror } from '../../live/mirror.ts'
import { JobGate } from '../../migration-sim/job-gate.ts'
import { undoAll } from '../../patch.ts'
import { exportedRows, exportFilesIn, settleFlushes } from '../export-files.ts'
import type { Machine } from '../machine.ts'
import { optionsOf } from '../small-cluster.ts'
import { lowerRowLimit } from '../transactions/row-limit.ts'
import { CHANGE, CHANGED_ROWS, LAYER_PHASES, type LayerCluster, withLayerCluster } from './layer-cluster.ts'
import { ONE_NODE, readThroughMerge } from './scenarios.ts'

/** Subscribes, or resumes at the mirror's checkpoint, and returns a function that disconnects. */
function subscribe(it: LayerCluster, machine: Machine, mirror: LiveQueryMirror, where = ''): () => void {
  const sql = `SELECT id, u, v FROM default.t ${where}`
  const request = { id: 's', connection: 'c', sql, from: mirror.checkpoint, lastRows: null, batchRows: 7 }
  const principal = it.logIn(it.owner, machine)
  mirror.resume()
  const subscription = it.cluster.ask<{ close(): void }>(machine, (node, answer) =>
    answer(node.live.open(request, { ...optionsOf(machine, node), principal }, mirror)),
  )
  it.cluster.pass(100)
  return () => subscription.close()
}

function rowsOf({ rows }: LiveQueryMirror): string {
  const sorted = [...rows.values()].sort((a, b) => Number(a[0]) - Number(b[0]))
  return sorted.map((row) => row.slice(0, 3)).join(';')
}

test('L6, L8: a layer follows the commits during its staging, and keeps its _seq values', readThroughMerge)

for (const shards of [undefined, 1]) {
  const where = shards ? ' in a shard' : ''

  for (const phase of LAYER_PHASES) {
    const declare = shards === undefined && phase !== 'committed' ? test : extendedTest
    const when = `in the phase ${phase}${where}`

    declare(`L10: a topic is cleared ${when}, and keeps only what is committed later`, () => {
      withLayerCluster({ ...ONE_NODE, shards }, (it) => {
        const client = it.reach(phase)
        it.classic('CLEAR TOPIC default.feed')
        it.settle()
        assert.deepEqual([client.wait(), it.state()], ['COMMIT', 'new'])
        assert.equal(it.messages().length, phase === 'staging' ? CHANGED_ROWS : 0)
      })
    })

    declare(`L10: a topic is dropped and made again ${when}, and gets all messages or none`, () => {
      withLayerCluster({ ...ONE_NODE, shards }, (it) => {
        const client = it.reach(phase)
        it.run('DROP TOPIC feed; CREATE TOPIC feed', null)
        it.settle()
        const outcome = phase === 'staging' ? ['ERROR 40001', 'old'] : ['COMMIT', 'new']
        assert.deepEqual([client.wait(), it.state(), it.messages()], [...outcome, []])
      })
    })

    declare(`L10: a topic gets a source ${when}, and misses no later commit`, () => {
      withLayerCluster({ ...ONE_NODE, shards }, (it) => {
        const client = it.reach(phase)
        it.run('CREATE TOPIC late; ALTER TOPIC late ADD SOURCE t ON INSERT', null)
        it.proceed()
        assert.equal(client.wait(), phase === 'staging' ? 'ERROR 40001' : 'COMMIT')
        if (phase === 'staging') assert.doesNotMatch(client.run(`BEGIN; ${CHANGE}; COMMIT`), /ERROR/)
        it.verify('new')
        assert.equal(it.messages('late').length, phase === 'staging' ? 10 : 0)
      })
    })

    declare(`L10: live queries that are members, begin or resume ${when} all catch up`, () => {
      withLayerCluster({ shards }, (it) => {
        const machine = must(it.followers[0], 'follower')
        const [member, filtered, resumed, fresh, interrupted] = Array.from(
          { length: 5 },
          () => new LiveQueryMirror(),
        ) as [LiveQueryMirror, LiveQueryMirror, LiveQueryMirror, LiveQueryMirror, LiveQueryMirror]
        subscribe(it, machine, member)
        subscribe(it, machine, filtered, "WHERE v = 'old'")
        subscribe(it, machine, resumed)()
        const before = rowsOf(member)
        it.reach(phase)
        subscribe(it, machine, resumed)
        subscribe(it, machine, fresh)
        const disconnect = subscribe(it, machine, interrupted)
        // The wait outlasts the timeout of the requests.
        it.cluster.pass(5_000)
        disconnect()
        subscribe(it, it.leader, interrupted)
        assert.deepEqual([rowsOf(member), rowsOf(resumed)], [before, before])
        it.verify('new')
        it.cluster.pass(300)
        it.run("UPDATE t SET v = 'last' WHERE id = 1")
        it.cluster.pass(100)
        const after = it.run('SELECT id, u, v FROM t ORDER BY id')
        for (const mirror of [member, resumed, fresh, interrupted])
          assert.deepEqual([mirror.error, mirror.isComplete, rowsOf(mirror)], [null, true, after])
        assert.deepEqual([member.changes.length, rowsOf(filtered)], [CHANGED_ROWS + 1, ''])
      })
    })

    declare(`L7: tombstone GC that is due ${when} leaves the table consistent`, () => {
      withLayerCluster({ ...ONE_NODE, shards }, (it) => {
        it.classic('ALTER TABLE default.t SET (DELETED_RETENTION_HOURS = 0)')
        // The transaction replaces half of these tombstones.
        it.run("INSERT INTO t SELECT n, n, 'gone' FROM generate_series(41, 60) n")
        it.run('DELETE FROM t WHERE id > 40')
        it.settle()
        const client = it.reach(phase)
        const table = must(it.machine.node?.engine.tables.definitions.table('default', 't'), 'table')
        const tombstones = (): number =>
          it.records(it.machine, TableKeyspace.of(table, it.owner ?? '').range(kinds.deleted)).length
        const before = tombstones()
        it.cluster.pass(65_000)
        assert.equal(tombstones(), phase === 'staging' ? 0 : before)
        it.verify('new')
        assert.equal(client.wait(), 'COMMIT')
        it.cluster.pass(65_000)
        assert.equal(tombstones(), 0)
        it.settle()
      })
    })

    declare(`L8: the database check finds nothing ${when}`, () => {
      withLayerCluster({ ...ONE_NODE, shards }, (it) => {
        it.reach(phase)
        assert.deepEqual(it.classic('CHECK DATABASE'), [])
      })
    })

    declare(`L8: a Parquet export ${when} has the whole transaction or nothing of it`, () =>
      withLayerCluster({ ...ONE_NODE, shards }, async (it) => {
        const { cluster, machine } = it
        const exported = async (): Promise<string> => {
          it.classic('STORAGE FLUSH TABLE default.t')
          settleFlushes(cluster, () => '')
          cluster.pass(2_000)
          const manifest = exportFilesIn(machine, 'default/t').find(
            (path) => path.includes(it.owner ?? '') && path.endsWith('manifest.json'),
          )
          const folder = `default/t/${manifest}`.replace('/manifest.json', '')
          return (await exportedRows(machine, folder, 'v')).join(';')
        }
        const stored = (): string => it.run('SELECT id, v FROM t ORDER BY id')
        assert.equal(await exported(), stored())
        it.reach(phase)
        assert.equal(await exported(), stored())
        it.verify('new')
        it.run("UPDATE t SET v = 'last' WHERE id = 1")
        assert.equal(await exported(), stored())
      }),
    )
  }

  for (const isDuplicate of [false, true]) {
    const result = isDuplicate ? ', and finds a duplicate' : ''
    test(`L7, P21: a commit${where} waits for a running backfill${result}`, (t) => {
      const jobs = new JobGate()
      // A transaction that fits one command would avoid the layer, and so the wait.
      t.after(undoAll(jobs.install(5), lowerRowLimit()))
      withLayerCluster({ ...ONE_NODE, shards }, (it) => {
        const [admin, client] = [it.connect(null), it.connect()]
        jobs.permits = 3
        admin.send('CREATE UNIQUE INDEX CONCURRENTLY ON t ((u % 100))')
        it.cluster.until('some steps', () => jobs.permits === 0)
        // The job has not reached the row with this value.
        const duplicate = "UPDATE t SET v = 'new' WHERE id <= 30; INSERT INTO t VALUES (99, 238, 'new')"
        assert.doesNotMatch(client.run(`BEGIN; ${isDuplicate ? duplicate : CHANGE}`), /ERROR/)
        client.send('COMMIT')
        it.cluster.pass(1_000)
        assert.equal(client.answer, null)
        jobs.permits = Number.POSITIVE_INFINITY
        // M8: the record that ends the backfill also ends the transactions of a shard.
        const answer = isDuplicate ? 'ERROR 23505' : shards ? 'ERROR 40001' : 'COMMIT'
        assert.deepEqual([admin.wait(), client.wait()], ['CREATE INDEX', answer])
        it.verify(answer === 'COMMIT' ? 'new' : 'old')
      })
    })
  }
}
