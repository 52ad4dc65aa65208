/** Tests of Q11 on a real node: the most expensive queries end with a clear error while other clients are served. */
import assert from 'node:assert/strict'
import { after, before } from 'node:test'
import { replyText } from '../../client/reply.ts'
import { httpRequest } from '../clients/http-client.ts'
import { parseMetrics } from '../clients/metrics-text.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import { extendedTest as test } from '../extended.ts'
import { NO_REFUSALS, openCluster, type TestCluster } from '../processes/cluster.ts'
import { until } from '../processes/wait.ts'
import { ENDLESS, EXPENSIVE_SCHEMA, LARGE_PLANS, OVERSIZED } from '../queries/expensive-queries.ts'

const TIMEOUT_MS = 500
let cluster: TestCluster

before(async () => {
  // The second node has a short timeout, which only the endless queries must reach.
  cluster = await openCluster({
    size: 2,
    flags: NO_REFUSALS,
    nodeFlags: [{ 'sql-timeout': '3600000ms' }, { 'sql-timeout': `${TIMEOUT_MS}ms` }],
  })
  await runSql(cluster.node(0), EXPENSIVE_SCHEMA)
})
after(() => cluster.close())

test('Q11: an endless query times out', async () => {
  // A linearizable read could spend its whole timeout waiting for the other node, and would then fail with 503.
  await cluster.settled()
  for (const [name, text] of Object.entries(ENDLESS)) {
    const { error } = await askSql(cluster.node(1), text, { isStale: true })
    assert.equal(error?.sqlstate, '57014', `${name}: ${error?.message}`)
  }
})

test('Q11: other clients are served during endless queries, which stop when their clients disconnect', async () => {
  const { host, httpPort } = cluster.node(0).options
  const areRunning = (count: number): Promise<boolean> =>
    until(`${count} queries in flight`, async () => {
      const { text } = await httpRequest(httpPort, '/metrics', { host })
      return parseMetrics(text).samples.get('kvorum_commands_in_flight') === count
    })
  const clients = new AbortController()
  const requests = Object.values(ENDLESS).map((sql) => {
    const init = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ sql }),
    }
    const response = fetch(`http://${host}:${httpPort}/v1/api/sql`, { ...init, signal: clients.signal })
    return assert.rejects(response, { name: 'AbortError' })
  })
  await areRunning(requests.length)
  assert.deepEqual(await rowsOf(cluster.node(0), 'SELECT COUNT(*) FROM one a, one b'), [['1']])
  for (const count of ['1', '2', '3'])
    assert.equal(replyText(await cluster.node(0).command('INCR', 'served')), count)
  await areRunning(requests.length)
  clients.abort()
  await Promise.all([...requests, areRunning(0)])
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
