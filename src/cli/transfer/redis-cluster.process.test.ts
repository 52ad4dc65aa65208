/** Tests of the tools on the keys of Redis Cluster: import from a real one, export, the command line and HTTP. */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { after, before, describe } from 'node:test'
import { Cluster } from 'ioredis'
import { Connection } from '../../client/connection.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { openCluster, type TestCluster } from '../../testing/processes/cluster.ts'
import { until } from '../../testing/processes/wait.ts'
import {
  findRedisServer,
  type RedisServer,
  skipWithout,
  startRedisServer,
} from '../../testing/redis-server.ts'
import { LATER, withRoughExpiry } from '../../testing/redis-sources.ts'
import { errorsOf, keysIn, Workbench } from '../../transfer/testing/workbench.ts'
import { sendCommand } from '../data-commands.ts'

const SHARDS = 3
const REDIS = findRedisServer()
const IN_CLUSTER = { redisCluster: true }
const LIBRARY = "#!lua name=shop\nredis.register_function('one', function() return 1 end)"

describe('the tools on Redis Cluster keys', { skip: skipWithout(REDIS) }, () => {
  const masters: RedisServer[] = []
  let cluster: TestCluster
  let bench: Workbench
  let ports: number[]

  async function onEach<T>(
    all: readonly number[],
    use: (connection: Connection) => Promise<T>,
  ): Promise<T[]> {
    const results: T[] = []
    for (const port of all) {
      const connection = await Connection.open(`redis://127.0.0.1:${port}`)
      results.push(await use(connection).finally(() => connection.close()))
    }
    return results
  }
  const keysAt = async (all: readonly number[]) =>
    Object.assign({}, ...(await onEach(all, (each) => keysIn(each, [0]))))
  const flush = () => onEach(ports, (each) => each.command('FLUSHALL'))
  const source = () => `redis://127.0.0.1:${masters[0]?.port}`

  before(async () => {
    const first = await freePorts(SHARDS)
    ports = Array.from({ length: SHARDS }, (_, at) => first + at)
    cluster = await openCluster({ size: 1, flags: { shards: SHARDS, 'redis-cluster-port': first } })
    bench = new Workbench(cluster.folder, cluster.node(0).options.redisPort)
    for (const [from, to] of [
      [0, 8191],
      [8192, 16383],
    ] as const) {
      const [folder, bus] = [bench.path(`redis${from}`), await freePorts(1)]
      mkdirSync(folder)
      const flags = [
        '--dir',
        folder,
        '--cluster-enabled',
        'yes',
        '--cluster-port',
        `${bus}`,
        '--repl-diskless-sync-delay',
        '0',
      ]
      const master = await startRedisServer(REDIS, flags)
      await master.client.text('CLUSTER', 'ADDSLOTSRANGE', from, to)
      await master.client.text('FUNCTION', 'LOAD', LIBRARY)
      await masters[0]?.client.text('CLUSTER', 'MEET', '127.0.0.1', master.port, bus)
      masters.push(master)
    }
    for (const { client } of masters)
      await until('a Redis Cluster', async () => (await client.text('CLUSTER', 'INFO')).includes('state:ok'))
    const redis = new Cluster([source()])
    await Promise.all([
      ...Array.from({ length: 300 }, (_, at) => redis.set(`key:${at}`, at, 'PXAT', LATER)),
      redis.hset('{user1}:profile', 'name', 'Ann'),
      redis.xadd('events', '1-1', 'kind', 'login'),
      // These are written in parts, under a temporary name.
      ...['a', 'b', 'c'].map((key) => redis.rpush(key, ...Array.from({ length: 6000 }, (_, at) => at))),
    ]).finally(() => redis.disconnect())
  })
  after(async () => {
    await Promise.all(masters.map((master) => master.stop()))
    await cluster.close()
  })

  test('import reads all masters, and an export restores the same keys', async () => {
    const expected = await keysAt(masters.map(({ port }) => port))
    for (const scan of [true, false]) {
      await flush()
      const summary = await bench.import(source(), { ...IN_CLUSTER, scan })
      assert.deepEqual([errorsOf(summary), summary.written], [[], 305])
      const comparable = scan ? withRoughExpiry : (keys: unknown) => keys
      assert.deepEqual(comparable(await keysAt(ports)), comparable(expected))
    }
    assert.equal((await onEach(ports, (each) => each.command('FCALL', 'one', 0))).length, SHARDS)
    assert.equal((await bench.export('plain.jsonl')).written, 0)
    for (const name of ['keys.rdb', 'keys.jsonl']) {
      await bench.export(name, IN_CLUSTER)
      await flush()
      assert.deepEqual(errorsOf(await bench.import(bench.path(name), IN_CLUSTER)), [])
      assert.deepEqual(await keysAt(ports), expected)
    }
    assert.equal(bench.read('keys.rdb').split(LIBRARY).length, 2)
  })

  test('an import reports only real conflicts, and refuses what Redis Cluster lacks', async () => {
    await flush()
    await bench.import(bench.write('one.csv', 'key,value\nb,old\n'), IN_CLUSTER)
    const file = bench.write('four.csv', 'key,value\na,1\nb,2\nc,3\nf,4\n')
    const summary = await bench.import(file, { ...IN_CLUSTER, onConflict: 'error', maxErrors: 5 })
    assert.deepEqual([errorsOf(summary), summary.written], [['3: key "b" already exists'], 3])
    const other = bench.write('other.jsonl', '{"key":"a","value":"1","db":2}\n')
    assert.match(
      errorsOf(await bench.import(other, IN_CLUSTER)).join(),
      /database 2, which Redis Cluster lacks/,
    )
    await assert.rejects(bench.import(source(), { ...IN_CLUSTER, follow: true }), /cannot be combined/)
    const [id] = /\w{40}/.exec((await masters[0]?.client.text('CLUSTER', 'MYID')) ?? '') ?? []
    await masters[1]?.client.text('CLUSTER', 'SETSLOT', 16383, 'MIGRATING', `${id}`)
    assert.match(errorsOf(await bench.import(source(), IN_CLUSTER)).join(), /slots are being migrated/)
  })

  test('the command line follows MOVED, and HTTP reaches only the keys of the named shard', async () => {
    await sendCommand({ url: [`redis://127.0.0.1:${ports[0]}`] }, 'SET', 'a', 'moved')
    const url = (path: string) => `http://127.0.0.1:${cluster.node(0).options.httpPort}/v1/${path}`
    const statusOf = async (path: string, method = 'GET') => (await fetch(url(path), { method })).status
    assert.equal(await (await fetch(url('kv/a?db=shard3'))).text(), 'moved')
    assert.equal(await statusOf('kv/a'), 404)
    for (const method of ['GET', 'PUT', 'DELETE'])
      assert.equal(await statusOf('kv/a?db=shard1', method), 400, method)
    for (const path of ['kv/a?db=shard4', 'watch?db=shard1']) assert.equal(await statusOf(path), 400, path)
  })
})
