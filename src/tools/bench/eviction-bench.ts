/**
 * Eviction benchmark (`npm run bench -- --eviction`), on three nodes. Its parts are:
 *
 *   lru    a cache-aside load on ten times as many keys as fit, through all nodes, against Redis with as many keys
 *   lfu    the same with allkeys-lfu
 *   rate   SET of new keys at the limit, interleaved with the same load on a cluster that has no limit
 *   disk   the size of a data directory while a hundred times the limit is written
 */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { RespTestClient } from '../../testing/clients/resp-client.ts'
import { keyOf, RandomValues, scatteredKeyOf, setRequest } from '../../testing/load/requests.ts'
import { respLoad, times, within } from '../../testing/load/resp-load.ts'
import { type TestCluster, withCluster } from '../../testing/processes/cluster.ts'
import { cpuUs } from '../../testing/processes/statistics.ts'
import { findRedisServer, startRedisServer } from '../../testing/redis-server.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

const MiB = 1024 * 1024
/** What a key of requests.ts counts as. */
const KEY_SIZE = 64 + 16 + 128
const SKEW = 0.99
const IN_FLIGHT = 192
const CONNECTIONS = 256
const LARGE_VALUES = 32

export interface EvictionBenchOptions {
  readonly rounds: number
  /** 1 for a full run. */
  readonly share: number
  readonly parts: readonly string[] | undefined
}

const values = new RandomValues()

export async function evictionBench(
  { rounds, share, parts }: EvictionBenchOptions,
  print: Print,
): Promise<object[]> {
  const rows: object[] = []
  for (const part of ['lru', 'lfu'])
    if (parts?.includes(part) ?? true)
      rows.push(...(await hitRates(`allkeys-${part}`, 20_000 * share, print)))
  if (parts?.includes('rate') ?? true) rows.push(...(await setRates(rounds, share, print)))
  if (parts?.includes('disk') ?? true) rows.push(...(await diskSizes((share < 1 ? 4 : 10) * MiB, print)))
  return rows
}

async function expectOk(client: RespTestClient, ...words: (string | number)[]): Promise<void> {
  const reply = await client.text(...words)
  if (reply !== '+OK\r\n') throw new Error(`${words.join(' ')} was answered with ${reply}`)
}

async function setLimit(cluster: TestCluster, bytes: number, policy = 'allkeys-lru'): Promise<number> {
  const port = (await cluster.leader()).options.redisPort
  const client = await RespTestClient.connect(port)
  await expectOk(client, 'FLUSHALL')
  await expectOk(client, 'CONFIG', 'SET', 'maxmemory', bytes, 'maxmemory-policy', policy)
  client.close()
  return port
}

/** Draws ranks from a Zipf distribution. */
function zipf(count: number): () => number {
  const random = new SeededRandom(1)
  let sum = 0
  const sums = Float64Array.from({ length: count }, (_, rank) => {
    sum += (rank + 1) ** -SKEW
    return sum
  })
  return () => {
    const drawn = random.float() * sum
    let [low, high] = [0, count - 1]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((sums[middle] as number) < drawn) low = middle + 1
      else high = middle
    }
    return low
  }
}

interface CacheLoad {
  readonly keys: number
  readonly nameOf: (rank: number) => string
  /** Redis' clock for LRU has steps of a second, so it gets the requests no faster than Kvorum did. */
  readonly leastMs?: number
  /** Is told the number of keys now and then. */
  readonly onSize?: (keys: number) => Promise<void>
}

/** Reads, and writes what is missing. The first half of the requests warms the cache up. */
async function cacheAside(
  clients: readonly RespTestClient[],
  { keys, nameOf, leastMs = 0, onSize }: CacheLoad,
) {
  const [draw, requests, sinceMs] = [zipf(10 * keys), 20 * keys, performance.now()]
  const sizes: number[] = []
  let [sent, hits] = [0, 0]
  const work = async (client: RespTestClient): Promise<void> => {
    while (sent < requests) {
      const [number, rank] = [sent++, draw()]
      const earlyMs = sinceMs + (leastMs * number) / requests - performance.now()
      if (earlyMs > 1) await new Promise((resolve) => setTimeout(resolve, earlyMs))
      const isMeasured = 2 * number >= requests
      if ((await client.command('GET', nameOf(rank))).length > 128) hits += isMeasured ? 1 : 0
      else await client.command('SET', nameOf(rank), values.of(rank))
      if (number % 500 !== 0) continue
      const size = Number((await client.text('DBSIZE')).slice(1))
      if (isMeasured) sizes.push(size)
      if (4 * number > requests) await onSize?.(size)
    }
  }
  await Promise.all(
    Array.from({ length: IN_FLIGHT }, (_, i) => work(must(clients[i % clients.length], 'client'))),
  )
  const meanKeys = Math.round(sizes.reduce((a, b) => a + b, 0) / sizes.length)
  return { hitRate: (200 * hits) / requests, keys: meanKeys, ms: performance.now() - sinceMs }
}

/** Redis' limit also covers its buffers, so it is adjusted until the server holds that many keys. */
async function redisHitRate(policy: string, load: CacheLoad, keys: number) {
  const redis = await startRedisServer(findRedisServer())
  try {
    const { client } = redis
    await expectOk(client, 'CONFIG', 'SET', 'maxmemory-policy', policy)
    await Promise.all(
      Array.from({ length: keys }, (_, n) => client.command('SET', keyOf(1e11 + n), values.of(n))),
    )
    const used = must(/used_memory:(\d+)/.exec(await client.text('INFO', 'memory'))?.[1], 'used_memory')
    await expectOk(client, 'FLUSHALL')
    let limit = Number(used)
    const onSize = (size: number): Promise<void> => {
      limit += ((keys - size) * KEY_SIZE) / 4
      return expectOk(client, 'CONFIG', 'SET', 'maxmemory', limit)
    }
    await onSize(keys)
    return await cacheAside([client], { ...load, onSize })
  } finally {
    await redis.stop()
  }
}

async function hitRates(policy: string, keys: number, print: Print): Promise<object[]> {
  const rows = []
  // In the order of popularity, neighboring keys are equally hot, which is the worst case for sampling runs of them.
  for (const [order, nameOf] of Object.entries({ scattered: scatteredKeyOf, 'by popularity': keyOf })) {
    const kvorum = await withCluster({}, async (cluster) => {
      await setLimit(cluster, keys * KEY_SIZE, policy)
      const clients = await Promise.all(
        cluster.nodes.map(({ options }) => RespTestClient.connect(options.redisPort)),
      )
      return cacheAside(clients, { keys, nameOf }).finally(() => {
        for (const client of clients) client.close()
      })
    })
    const redis = await redisHitRate(policy, { keys, nameOf, leastMs: kvorum.ms }, kvorum.keys)
    rows.push({ policy, order, kvorum, redis })
  }
  const cells = rows.map(({ policy, order, kvorum, redis }) => [
    `${policy}, keys ${order}`,
    ...[kvorum, redis].flatMap(({ hitRate, keys }) => [`${hitRate.toFixed(1)}%`, withCommas(keys)]),
  ])
  printTable(
    [`Zipf ${SKEW} on ${withCommas(10 * keys)} keys`, 'Kvorum', 'its keys', 'Redis', 'its keys'],
    cells,
    print,
  )
  return rows
}

function setRates(rounds: number, share: number, print: Print): Promise<object[]> {
  const keys = 100_000 * Math.max(share, 0.5)
  return withCluster({}, (unlimited) =>
    withCluster({}, async (limited) => {
      const targets = [
        { name: 'no limit', cluster: unlimited, port: await setLimit(unlimited, 0), written: 0 },
        {
          name: `allkeys-lru at ${withCommas(keys)} keys`,
          cluster: limited,
          port: await setLimit(limited, keys * KEY_SIZE),
          written: 0,
        },
      ]
      const newKeys = (target: { written: number }) => () =>
        setRequest(scatteredKeyOf(target.written), values.of(target.written++))
      for (const target of targets)
        await respLoad(target.port, 16, { next: times(1.2 * keys, newKeys(target)), pipeline: 32 })
      const results = await interleave(rounds, targets, async (target) => {
        const pids = target.cluster.nodes.map(({ pid }) => pid)
        const beforeUs = cpuUs(pids)
        const next = within(share < 1 ? 1_500 : 3_000, newKeys(target))
        const { perSecond, p99Ms, operations } = await respLoad(target.port, CONNECTIONS, { next })
        return { perSecond, p99Ms, cpuUs: (cpuUs(pids) - beforeUs) / operations }
      })
      const rows = results.map(([{ name }, stats]) => ({ name, ...stats }))
      const cells = rows.map(({ name, perSecond, p99Ms, cpuUs }) => [
        name,
        `${withCommas(perSecond)}/s`,
        `${p99Ms}`,
        cpuUs.toFixed(1),
        (perSecond / must(rows[0], 'baseline').perSecond).toFixed(2),
      ])
      printTable(
        [`SET of new keys, ${CONNECTIONS} connections`, 'rate', 'p99 ms', 'CPU us', 'relative rate'],
        cells,
        print,
      )
      return rows
    }),
  )
}

function diskSizes(limit: number, print: Print): Promise<object[]> {
  return withCluster({}, async (cluster) => {
    const port = await setLimit(cluster, limit)
    const { data } = cluster.node(0).options
    const megabytesOf = (pattern: RegExp): number =>
      readdirSync(data, { recursive: true, encoding: 'utf8' })
        .filter((path) => pattern.test(path))
        .reduce(
          (sum, path) => sum + (statSync(join(data, path), { throwIfNoEntry: false })?.size ?? 0) / MiB,
          0,
        )
    const rows = []
    let written = 0
    const request = (): Buffer => {
      const parts = Array.from({ length: LARGE_VALUES }, (_, i) => values.of(LARGE_VALUES * written + i))
      return setRequest(scatteredKeyOf(written++), Buffer.concat(parts))
    }
    for (let multiple = 10; multiple <= 100; multiple += 10) {
      await respLoad(port, 16, { next: times((10 * limit) / (128 * LARGE_VALUES), request), pipeline: 16 })
      rows.push({ multiple, sstableMb: megabytesOf(/\.tbl$/), totalMb: megabytesOf(/./) })
    }
    const cells = rows.map(({ multiple, sstableMb, totalMb }) => [
      `${multiple} times`,
      sstableMb.toFixed(0),
      totalMb.toFixed(0),
    ])
    printTable(
      [`Written, with a limit of ${limit / MiB} MiB`, 'SSTables, MiB', 'with the log, MiB'],
      cells,
      print,
    )
    return rows
  })
}
