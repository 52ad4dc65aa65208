/** Tests of SQL that a node forwards to its shard (M26) while the cluster is upgraded from version 17. */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { askSql, runSql } from '../clients/sql-request.ts'
import { extendedTest as test } from '../extended.ts'
import { withCluster } from '../processes/cluster.ts'
import { runKvorumOrThrow, urlOf } from '../processes/kvorum.ts'
import { ENTRY } from '../processes/node-process.ts'
import { RELEASE_17, releasedEntry } from './released-build.ts'

test('R13: a released node gets no step of a retry whose settings were too long to be stored', async (t) => {
  const entry = await releasedEntry(RELEASE_17)
  if (entry === null) return t.skip('the released commit is not in the history')
  await withCluster({ entry, flags: { shards: 1, replicas: 1 } }, async (cluster) => {
    await runKvorumOrThrow('shards', 'wait', '--url', urlOf(cluster.node(0)))
    const { shards } = JSON.parse(
      await runKvorumOrThrow('shards', 'status', '--json', '--url', urlOf(cluster.node(0))),
    )
    const holder = shards[0].replicas[0].node
    const far = must(
      cluster.nodes.find(({ name }) => name !== holder),
      'node without the shard',
    )
    far.signal('SIGTERM')
    await far.exited()
    far.entry = ENTRY
    await far.restart()
    await runSql(far, 'CREATE USER TABLE notes (id INT PRIMARY KEY)')
    // The system table makes the node forward single steps. The last one times out while `notes` is empty.
    const request = `SELECT 1 FROM system.users LIMIT 0;
      BEGIN; SET app.tag = '${'x'.repeat(5_000)}'; COMMIT;
      SET statement_timeout = 1000;
      SELECT current_setting('app.tag', true), pg_sleep(CASE count(*) WHEN 0 THEN 60 ELSE 0 END) FROM notes`
    const send = () => askSql(far, request, { dialect: 'postgres', idempotencyKey: 'k' })
    assert.equal((await send()).error?.sqlstate, '57014')
    await runSql(far, 'INSERT INTO notes VALUES (1)')
    const { status, error, results } = await send()
    assert.equal(status, 503, JSON.stringify(error ?? results.at(-1)))
  })
})
