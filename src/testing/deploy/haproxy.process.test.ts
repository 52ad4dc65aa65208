/** Tests of deploy/haproxy in front of a real cluster. npm run tool -- deploy runs the long version. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { connect } from '../../client/web.ts'
import { httpRequest } from '../clients/http-client.ts'
import { patternOf } from '../clients/multipart-form.ts'
import { extendedTest as test } from '../extended.ts'
import { freePorts } from '../free-ports.ts'
import { type TestCluster, withCluster } from '../processes/cluster.ts'
import { lacksExecutables, runWithInput } from '../processes/executables.ts'
import { until } from '../processes/wait.ts'
import { failover } from './failover.ts'
import { Haproxy, withLongCheckTimeout } from './haproxy.ts'
import { DEPLOY_DIRECTORY } from './prometheus.ts'
import { ProxiedWatches } from './watches.ts'

const reason = lacksExecutables('haproxy')

test('haproxy accepts the shipped configuration', async (t) => {
  if (reason !== null) return t.skip(reason)
  const file = join(DEPLOY_DIRECTORY, 'haproxy', 'haproxy.cfg')
  const { status, output } = await runWithInput('haproxy', ['-c', '-f', file])
  assert.equal(status, 0, output)
  assert.ok(!/warning/i.test(output), output)
  return undefined
})

/** The nodes accept inline commands, like those of deploy/docker, each with a different reply format. */
const forms = [{ inline: 'plain' }, { inline: 'json' }, { inline: 'resp' }]

test('haproxy knows the leader, follows it to another node, and watches go on behind it', async (t) => {
  if (reason !== null) return t.skip(reason)
  await withCluster({ nodeFlags: forms }, (cluster) =>
    Haproxy.with(cluster.nodes, (haproxy) => followLeader(cluster, haproxy), withLongCheckTimeout),
  )
  return undefined
})

async function followLeader(cluster: TestCluster, haproxy: Haproxy): Promise<void> {
  const { http, httpLeader } = haproxy.ports
  const leader = await haproxy.settled(() => cluster.leader(), cluster.nodes)
  await answers(httpLeader, '/readyz/leader', 'leader\n')
  await until('a key to be written', async () => {
    const { status } = await httpRequest(http, '/v1/kv/greeting', { method: 'PUT', body: 'hello' })
    return status === 200 || status === 201
  })
  await answers(http, '/v1/kv/greeting', 'hello')
  await passesFiles(http)
  const watches = await ProxiedWatches.open(http, 'watched')
  try {
    for (const key of ['watched-1', 'watched-2']) await watches.write(key)
    await leader.kill()
    for (const key of ['watched-3', 'watched-4']) await watches.write(key)
    await watches.verify()
  } finally {
    watches.close()
  }
  const survivors = cluster.others(leader)
  await haproxy.settled(() => cluster.leader(survivors, leader), survivors)
  await answers(httpLeader, '/readyz/leader', 'leader\n')
  await answers(httpLeader, '/v1/kv/greeting', 'hello')
}

/** The file is far larger than the proxy's buffers. */
async function passesFiles(port: number): Promise<void> {
  const db = await connect(`127.0.0.1:${port}`, { timeoutMs: 100_000 })
  const content = patternOf(4 * 1024 * 1024)
  await db.sql`CREATE TABLE docs (id INT PRIMARY KEY, att FILE)`
  const [row] = await db.sql<{
    att: string
  }>`INSERT INTO docs VALUES (1, ${new Blob([content])}) RETURNING att`
  assert.ok(content.equals(Buffer.from(await (await db.download('docs', row?.att ?? '')).arrayBuffer())))
  await db.close()
}

/** A request in flight when a node is lost gets 502 or 503, so it is retried. */
async function answers(port: number, path: string, expected: string): Promise<void> {
  const text = await until(`an answer of ${path}`, async () => {
    const answer = await httpRequest(port, path)
    return answer.status === 200 ? answer.text : null
  })
  assert.equal(text, expected)
}

test('without a node an EventSource is told to come again, and others that there is none', async (t) => {
  if (reason !== null) return t.skip(reason)
  const first = await freePorts(6)
  const nowhere = [0, 2, 4].map((i) => ({
    options: { host: '127.0.0.1', redisPort: first + i, httpPort: first + i + 1 },
  }))
  await Haproxy.with(nowhere, async (haproxy) => {
    await until('HAProxy to see no node', async () => (await haproxy.servers()).every(({ isUp }) => !isUp))
    const ask = async (path: string, accept: string): Promise<[number, string | null]> => {
      const url = `http://127.0.0.1:${haproxy.ports.http}${path}`
      const { status, headers } = await fetch(url, { headers: { accept } })
      return [status, headers.get('content-type')]
    }
    assert.deepEqual(await ask('/v1/watch?prefix=a', 'text/event-stream'), [200, 'text/event-stream'])
    assert.deepEqual(await ask('/v1/watch?prefix=a', 'application/x-ndjson'), [503, 'text/html'])
    assert.deepEqual(await ask('/v1/kv/a', 'text/event-stream'), [503, 'text/html'])
  })
  return undefined
})

test('an unmodified client goes on through haproxy when the leader is killed', async (t) => {
  if (reason !== null) return t.skip(reason)
  const report = await failover(
    { signal: 'SIGKILL', via: 'redisLeader', rounds: 1, clients: 2 },
    withLongCheckTimeout,
  )
  assert.equal(report.gapMs.count, 1)
  assert.ok(report.acknowledged > 0)
  return undefined
})
