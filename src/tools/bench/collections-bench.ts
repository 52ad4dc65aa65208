/**
 * Collections benchmark (`npm run bench -- --collections`): commands on lists, sets, hashes, sorted sets and consumer
 * groups of given sizes. It interleaves runs on three nodes and on redis-server (one node, `appendfsync always`), with
 * 64 connections each. Small collections are numerous, so that the run itself does not grow any of them much.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../lib/random.ts'
import { processesOf, type ServerProcesses } from '../../testing/load/costs.ts'
import { withDurableRedis } from '../../testing/load/redis-replicas.ts'
import { command, keyOf } from '../../testing/load/requests.ts'
import { respLoad, times, within } from '../../testing/load/resp-load.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import { medians } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { type MeasuredStats, measuredWork } from './measured-load.ts'

const CONNECTIONS = 64
/** Minimum total number of members over all collections of one type. */
const ALL_MEMBERS = 100_000
const RANGE = 100
/** The initial load: number of connections, and members per command. */
const LOADERS = 8
const EACH = 500
const ROUNDS = 3

interface Operation {
  readonly name: string
  /** Builds a request for a collection of `members` members. It may name any of them. */
  request(key: string, members: number): Buffer
  readonly replies?: number
}

interface Type {
  /** The words before the key of the command that fills the collection, and the arguments for one member. */
  readonly load: readonly [string, ...string[]]
  words(n: number): readonly string[]
  readonly operations: readonly Operation[]
}

const random = new SeededRandom(1)
/** A number that no member uses yet. */
let nextUnused = 1e11

/** Adds entries with the ids 1-0, 1-1 and so on, and makes them pending. */
const ADD_PENDING = `
  redis.pcall('XGROUP', 'CREATE', KEYS[1], 'g', 0, 'MKSTREAM')
  for _, value in ipairs(ARGV) do redis.call('XADD', KEYS[1], '1-*', 'f', value) end
  return #redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', KEYS[1], '>')`

/** Members, fields, elements and values have 16 bytes. */
const TYPES: Readonly<Record<string, Type>> = {
  list: {
    load: ['RPUSH'],
    words: (n) => [keyOf(n)],
    operations: [
      { name: 'LPUSH', request: (key) => command('LPUSH', key, keyOf(nextUnused++)) },
      { name: 'RPOP', request: (key) => command('RPOP', key) },
    ],
  },
  set: {
    load: ['SADD'],
    words: (n) => [keyOf(n)],
    operations: [{ name: 'SADD', request: (key) => command('SADD', key, keyOf(nextUnused++)) }],
  },
  hash: {
    load: ['HSET'],
    words: (n) => [keyOf(n), keyOf(n)],
    operations: [
      {
        name: 'HSET',
        request: (key, members) => command('HSET', key, keyOf(random.below(members)), keyOf(nextUnused++)),
      },
    ],
  },
  zset: {
    load: ['ZADD'],
    words: (n) => [String(n), keyOf(n)],
    operations: [
      {
        name: 'ZADD',
        request: (key, members) =>
          command('ZADD', key, String(random.below(members)), keyOf(random.below(members))),
      },
      {
        name: 'ZRANGE',
        request: (key, members) => {
          const from = random.below(members - RANGE + 1)
          return command('ZRANGE', key, String(from), String(from + RANGE - 1))
        },
        replies: RANGE + 1,
      },
    ],
  },
  // Its members are pending entries. Each operation is a pair of commands.
  group: {
    load: ['EVAL', ADD_PENDING, '1'],
    words: (n) => [keyOf(n)],
    operations: [
      {
        name: 'XADD, XREADGROUP',
        request: (key) =>
          Buffer.concat([
            command('XADD', key, '1-*', 'f', keyOf(nextUnused++)),
            command('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', '1', 'STREAMS', key, '>'),
          ]),
        replies: 10,
      },
      {
        name: 'XACK, XCLAIM',
        request: (key, members) => {
          const id = `1-${random.below(members)}`
          return Buffer.concat([
            command('XACK', key, 'g', id),
            command('XCLAIM', key, 'g', 'c', '0', id, 'FORCE', 'JUSTID'),
          ])
        },
        replies: 3,
      },
    ],
  },
}

interface Server extends ServerProcesses {
  readonly name: 'Kvorum' | 'redis-server'
  readonly port: number
}

export interface CollectionsRow extends MeasuredStats {
  readonly server: Server['name']
  readonly operation: string
  readonly members: number
}

export interface CollectionsOptions {
  /** Members per collection, at least 100. */
  readonly sizes: readonly number[]
  /** Keys of TYPES. An empty list means all types. */
  readonly types: readonly string[]
  /** Duration of one run. */
  readonly ms: number
}

export async function collectionsBench(options: CollectionsOptions, print: Print): Promise<CollectionsRow[]> {
  const { sizes, types, ms } = options
  const names = types.length === 0 ? Object.keys(TYPES) : types
  assert.ok(names.every((name) => TYPES[name] !== undefined) && sizes.every((size) => size >= RANGE))
  return withServers(async (servers) => {
    const rows: CollectionsRow[] = []
    for (const members of sizes) {
      for (const name of names) {
        const type = TYPES[name] as Type
        for (const { name: server, port } of servers) {
          const seconds = await load(port, name, members)
          print(`${server}: ${name} of ${withCommas(members)}, loaded in ${seconds.toFixed(1)} s`)
        }
        rows.push(...(await measure(servers, { type, name, members, ms })))
        for (const { port } of servers) await respLoad(port, 1, { next: times(1, () => command('FLUSHALL')) })
      }
    }
    report(rows, print)
    return rows
  })
}

function withServers<T>(use: (servers: readonly Server[]) => Promise<T>): Promise<T> {
  return withDurableRedis((redis) =>
    withCluster({}, async (cluster) => {
      const leader = await cluster.leader()
      const processes = processesOf([leader, ...cluster.others(leader)])
      const ours: Server = { name: 'Kvorum', port: leader.options.redisPort, ...processes }
      return use([ours, { name: 'redis-server', ...redis }])
    }),
  )
}

/** The number of collections needed to reach ALL_MEMBERS in total. */
function countOf(members: number): number {
  return Math.max(1, Math.ceil(ALL_MEMBERS / members))
}

async function load(port: number, name: string, members: number): Promise<number> {
  const type = TYPES[name] as Type
  const sinceMs = performance.now()
  const parts = Math.ceil(members / EACH)
  const request = (n: number): Buffer => {
    const from = (n % parts) * EACH
    const numbers = Array.from({ length: Math.min(EACH, members - from) }, (_, i) => from + i)
    return command(...type.load, `${name}:${Math.floor(n / parts)}`, ...numbers.flatMap(type.words))
  }
  await respLoad(port, LOADERS, { next: times(parts * countOf(members), request) })
  return (performance.now() - sinceMs) / 1_000
}

interface Measured {
  readonly type: Type
  readonly name: string
  readonly members: number
  readonly ms: number
}

/** Interleaves the servers, after one warm-up round. */
async function measure(
  servers: readonly Server[],
  { type, name, members, ms }: Measured,
): Promise<CollectionsRow[]> {
  const samples = new Map<string, MeasuredStats[]>()
  for (let round = 0; round <= ROUNDS; round++) {
    for (const server of servers) {
      // An operation may remove at most as many members as the previous one added.
      let added = Number.POSITIVE_INFINITY
      for (const { name: operation, replies = 1, request } of type.operations) {
        const next = (): Buffer => request(`${name}:${random.below(countOf(members))}`, members)
        const timed = within(ms, next)
        let left = added
        const work = { next: () => (left-- > 0 ? timed() : null), replies, mayBeZero: true }
        const found = await measuredWork(server, server.port, CONNECTIONS, work)
        added = found.operations
        const id = `${server.name} ${operation}`
        if (round > 0) samples.set(id, [...(samples.get(id) ?? []), found])
      }
    }
  }
  return type.operations.flatMap(({ name: operation }) =>
    servers.map(({ name: server }) => ({
      server,
      operation,
      members,
      ...medians(samples.get(`${server} ${operation}`) ?? []),
    })),
  )
}

function report(rows: readonly CollectionsRow[], print: Print): void {
  const ours = rows.filter(({ server }) => server === 'Kvorum')
  const cells = ours.map((row) => {
    const redis = rows.find(
      ({ server, operation, members }) =>
        server !== 'Kvorum' && operation === row.operation && members === row.members,
    )
    const samples = [row, ...(redis === undefined ? [] : [redis])].flatMap(
      ({ perSecond, p50Ms, p99Ms, cpuUs }) => [
        `${withCommas(perSecond)}/s`,
        `${p50Ms}, ${p99Ms}`,
        String(cpuUs),
      ],
    )
    return [row.operation, withCommas(row.members), ...samples]
  })
  const head = ['p50, p99 ms', 'CPU us']
  printTable(['', 'members', 'Kvorum', ...head, 'redis-server', ...head], cells, print)
}
