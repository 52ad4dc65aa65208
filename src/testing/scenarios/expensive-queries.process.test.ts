/** Tests of Q11 on a real node: the most expensive queries end with a clear error while other clients are served. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { replyText } from '../../client/reply.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import { openCluster, type TestCluster } from '../processes/cluster.ts'
import { ENDLESS, EXPENSIVE_SCHEMA, LARGE_PLANS, OVERSIZED } from '../queries/expensive-queries.ts'

const TIMEOUT_MS = 300
let cluster: TestCluster

before(async () => {
  // The second node has a short timeout, which only the endless queries must reach.
  cluster = await openCluster({ size: 2, nodeFlags: [{}, { 'sql-timeout': `${TIMEOUT_MS}ms` }] })
  await runSql(cluster.node(0), EXPENSIVE_SCHEMA)
})
after(() => cluster.close())

test('Q11: an endless query times out, and other clients are served meanwhile', async () => {
  const node = cluster.node(1)
  for (const [name, text] of Object.entries(ENDLESS)) {
    let isRunning = true
    const running = askSql(node, text).finally(() => (isRunning = false))
    let served = 0
    for (; isRunning; served++) assert.equal(replyText(await node.command('EXISTS', 'key')), '0')
    assert.equal((await running).error?.sqlstate, '57014', name)
    assert.ok(served >= 3, `${served} commands ran during ${name}`)
  }
})

test('Q11: a query that is too large fails with a limit, and leaves its memory to the next one', async () => {
  const node = cluster.node(0)
  const plans = ['nested scalar subqueries', 'a cross join', 'a join of wide tables'].map(
    (name) => [name, LARGE_PLANS[name]?.(1_000) ?? ''] as const,
  )
  for (const [name, text] of [...plans, ...Object.entries(OVERSIZED)]) {
    const { error } = await askSql(node, text)
    assert.match(`${error?.sqlstate} ${error?.message}`, /^5[34]\d+ /, name)
    assert.doesNotMatch(`${error?.message}`, /queriesBytes/, name)
  }
  assert.deepEqual(await rowsOf(node, 'SELECT COUNT(*) FROM many a JOIN many b USING (k)'), [['5000']])
})
