/** Tests of workers of real client libraries that block for jobs on three nodes, including while the leader dies. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { Redis } from 'ioredis'
import { createClient } from 'redis'
import { RespTestClient } from '../clients/resp-client.ts'
import { extendedTest } from '../extended.ts'
import { nodeCounts } from '../load/costs.ts'
import { openCluster, type TestCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'

/** Takes the next job from a queue, or returns null on timeout. */
interface Taker {
  take(queue: string, seconds: number): Promise<string | null>
  /** Closes the connection abruptly. */
  leave(): void
}

let cluster: TestCluster
const takers: Taker[] = []

before(async () => {
  cluster = await openCluster({})
})
after(async () => {
  for (const taker of takers) taker.leave()
  await cluster.close()
})

function ioredisAt({ options }: NodeProcess): Taker & { readonly client: Redis } {
  const client = new Redis({ port: options.redisPort, host: options.host, maxRetriesPerRequest: null })
  client.on('error', () => {})
  const taker = {
    client,
    take: async (queue: string, seconds: number) => (await client.blpop(queue, seconds))?.[1] ?? null,
    leave: () => client.disconnect(),
  }
  takers.push(taker)
  return taker
}

async function nodeRedisAt({ options }: NodeProcess): Promise<Taker> {
  const client = createClient({ socket: { port: options.redisPort, host: options.host } })
  client.on('error', () => {})
  await client.connect()
  const taker = {
    take: async (queue: string, seconds: number) => (await client.blPop(queue, seconds))?.element ?? null,
    leave: () => {
      if (client.isOpen) client.destroy()
    },
  }
  takers.push(taker)
  return taker
}

const blockedAt = async (client: Redis): Promise<number> =>
  Number(/blocked_clients:(\d+)/.exec(await client.info('clients'))?.[1])

test('workers get jobs in the order in which they came, null in time, and nothing when they are gone', async () => {
  const [n1, n2] = [cluster.node(0), cluster.node(1)]
  const pusher = ioredisAt(n2).client
  const watcher = ioredisAt(n1).client
  const [first, gone, second] = [ioredisAt(n1), ioredisAt(n1), await nodeRedisAt(n1)]
  assert.equal(await first.take('order', 0.05), null)
  assert.equal(await second.take('order', 0.05), null)
  const jobs: Promise<string | null>[] = []
  for (const [i, taker] of [first, gone, second].entries()) {
    jobs.push(taker.take('order', 0).catch(() => 'gone'))
    await until('one more waits', async () => (await blockedAt(watcher)) === i + 1)
  }
  gone.leave()
  await until('one less waits', async () => (await blockedAt(watcher)) === 2)
  await pusher.rpush('order', 'a', 'b', 'c')
  assert.deepEqual(await Promise.all(jobs), ['a', 'gone', 'b'])
  assert.deepEqual(await pusher.lrange('order', 0, -1), ['c'])
})

test('C14: workers at an empty queue write nothing to the log, at whichever node', async () => {
  const ports = cluster.nodes.map(({ options }) => options.redisPort)
  const workers = await Promise.all(
    ports.flatMap((port) => Array.from({ length: 50 }, () => RespTestClient.connect(port))),
  )
  const commands = async () =>
    (await nodeCounts(cluster.nodes.map(({ options }) => options.httpPort))).commands
  const before = await commands()
  const waits = [
    ['BLPOP', 'empty', 0.05],
    ['BZPOPMIN', 'empty', 0.05],
    ['BLMOVE', 'empty', 'taken', 'LEFT', 'RIGHT', 0.05],
    ['XREAD', 'BLOCK', 50, 'STREAMS', 'empty', '$'],
  ]
  for (const words of waits) {
    const replies = await Promise.all(workers.map((worker) => worker.text(...words)))
    assert.deepEqual(new Set(replies), new Set(['*-1\r\n']))
  }
  assert.equal(await commands(), before)
  await workers[0]?.command('RPUSH', 'empty', 'job')
  assert.equal(await commands(), before + 1)
  for (const worker of workers) worker.close()
})

extendedTest('C14: 100 workers wait while the leader is killed, and each job is done once', async () => {
  const leader = await cluster.leader()
  const survivors = cluster.others(leader)
  const done: string[] = []
  let isOver = false
  const work = async (taker: Taker): Promise<void> => {
    while (!isOver) {
      const job = await taker.take('jobs', 1)
      if (job !== null) done.push(job)
    }
  }
  const nodes = Array.from({ length: 50 }, (_none, i) => survivors[i % 2] as NodeProcess)
  const all = [...nodes.map(ioredisAt), ...(await Promise.all(nodes.map(nodeRedisAt)))]
  const workers = all.map(work)
  const pusher = ioredisAt(survivors[0] as NodeProcess).client
  const pushed: string[] = []
  for (let i = 0; i < 120; i++) {
    if (i === 40) leader.signal('SIGKILL')
    const batch = ['a', 'b', 'c', 'd', 'e'].map((name) => `${i} ${name}`)
    await pusher.rpush('jobs', ...batch)
    pushed.push(...batch)
  }
  await until('all jobs are done', async () => done.length >= pushed.length)
  isOver = true
  await Promise.all(workers)
  assert.deepEqual(done.sort(), pushed.sort())
  assert.equal(await pusher.llen('jobs'), 0)
})
