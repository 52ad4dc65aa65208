/** Tests of O1: when a node samples its tables, and how much memory the statistics take. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { clientOf } from '../../testing/queries/cluster-client.ts'
import { CountingSession } from '../../testing/queries/counting-session.ts'
import { StatisticsCache } from './statistics-cache.ts'

test('O1: statistics follow loads, updates, new indexes, TRUNCATE and a restart, without ANALYZE', () => {
  const cluster = new SmallCluster()
  const at = cluster.machines.indexOf(cluster.leader)
  let client = clientOf(cluster, 'root', at)
  const run = (text: string): void => assert.doesNotMatch(client.query(text), /^ERROR/)
  const load = (from: number, to: number, v: number): void =>
    run(`INSERT INTO t SELECT g, ${v} FROM generate_series(${from}, ${to}) g`)
  const commonAfter = (query = 'SELECT count(*) FROM t WHERE v = 1'): string => {
    run(query)
    cluster.pass(200)
    return client.query(
      "SELECT string_agg(most_common_vals::text, ' ') || '' FROM pg_stats HAVING count(*) > 0",
    )
  }
  run('CREATE TABLE t (id int PRIMARY KEY, v int)')
  load(1, 100, 1)
  assert.doesNotMatch(commonAfter('SELECT * FROM t WHERE id = 1'), /{/)
  assert.equal(commonAfter(), '{1}')
  run('UPDATE t SET v = 2')
  assert.equal(commonAfter(), '{1}', 'A busy table waits for its turn')
  cluster.pass(5_000)
  assert.equal(commonAfter(), '{2}')
  assert.match(client.query('EXPLAIN SELECT * FROM t WHERE v = 2'), /^Filter[^,]*, about 100 rows/)
  load(101, 1_200, 3)
  assert.equal(commonAfter(), '{3,2}')
  run('TRUNCATE t')
  load(1, 100, 4)
  assert.equal(commonAfter('DELETE FROM t WHERE v = 1 AND id > 5'), '{4}')
  run('CREATE INDEX ON t ((v + 1))')
  assert.equal(commonAfter(), '{4} {5}')
  client.machine.kill()
  cluster.startAll()
  client = clientOf(cluster, 'root', at)
  assert.equal(commonAfter(), '{4} {5}')
})

test('O1: when memory is short, all tables keep statistics with less detail', async () => {
  const session = new CountingSession()
  const cache = new StatisticsCache({ ...session.node.executor.hosts.meta, clientBytes: 12 * 20_000 })
  const ids: number[] = []
  for (let i = 0; i < 10; i++) {
    await session.run(`CREATE TABLE t${i} AS SELECT md5(least(g, 100)::text) FROM generate_series(1, 198) g`)
    const { id } = session.node.table(`t${i}`)
    await new Promise<void>((resolve) => cache.analyze(id, resolve))
    ids.push(id)
  }
  assert.ok(cache.bytes <= 20_000)
  for (const id of ids) {
    const { frequencies, distinct, histogram } = must(cache.of(id, false)?.columns.get(1), 'statistics')
    assert.deepEqual([frequencies, distinct, histogram.length > 4], [[0.5], 100, true])
  }
})

test('O1: an expensive index expression gets a smaller sample, or none', async () => {
  const rows = await new CountingSession().run(
    'CREATE TABLE t AS SELECT g::text AS s FROM generate_series(100, 399) g',
    "CREATE INDEX costly ON t (md5(repeat(s, 200000))) WHERE s = ''",
    "CREATE INDEX thinned ON t (md5(repeat(left(s, 1), 20000))) WHERE s = ''",
    'ANALYZE',
    'SELECT tablename, n_distinct FROM pg_stats ORDER BY 1',
  )
  assert.deepEqual(rows, [
    ['t', '-1'],
    ['thinned', '3'],
  ])
})
