/** The cluster client of ioredis or node-redis in its documented uses: `cluster-uses.mjs CLIENT`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterNodes, until } from './server.mjs'

const [client] = process.argv.slice(2)
const library = await import(client)
/** One of each shard. */
const keys = ['{a}', '{b}', '{c}'].map((tag) => tag + client)
const INCREMENT = "return redis.call('INCR', KEYS[1])"

async function ioredis(t) {
  const open = (options) => {
    const cluster = new library.Cluster(clusterNodes, options)
    t.after(() => cluster.disconnect())
    return cluster
  }
  const [redis, reader, listener] = [{}, { scaleReads: 'slave' }, { shardedSubscribers: true }].map(open)
  const heard = []
  for (const event of ['message', 'smessage']) listener.on(event, (_channel, text) => heard.push(text))
  redis.defineCommand('increment', { numberOfKeys: 1, lua: INCREMENT })
  await listener.ping()
  await listener.subscribe(client)
  for (const key of keys) {
    await redis.pipeline().set(key, 1).incr(key).exec()
    assert.deepEqual((await redis.multi().incr(key).get(key).exec())[1], [null, '3'])
    assert.equal(await redis.increment(key), 4)
    await until('the replica', async () => (await reader.get(key)) === '4')
    await redis.rpush(`${key}:list`, 'job')
    assert.deepEqual(await redis.blpop(`${key}:list`, 0), [`${key}:list`, 'job'])
    await listener.ssubscribe(key)
    await redis.spublish(key, key)
  }
  await redis.publish(client, 'all')
  await assert.rejects(redis.mget(keys), /CROSSSLOT/)
  return { heard, found: await Promise.all(redis.nodes('master').map((node) => node.keys(`*}${client}`))) }
}

async function redis(t) {
  const open = (options) => {
    const rootNodes = clusterNodes.map((socket) => ({ socket }))
    const cluster = library.createCluster({ rootNodes, ...options })
    t.after(() => cluster.destroy())
    return cluster.connect()
  }
  const [redis, reader] = await Promise.all([{}, { useReplicas: true, RESP: 3 }].map(open))
  const heard = []
  await reader.subscribe(client, (text) => heard.push(text))
  for (const key of keys) {
    await Promise.all([redis.set(key, '1'), redis.incr(key)])
    assert.deepEqual(await redis.multi().incr(key).get(key).exec(), [3, '3'])
    assert.equal(await redis.eval(INCREMENT, { keys: [key] }), 4)
    await until('the replica', async () => (await reader.get(key)) === '4')
    await redis.rPush(`${key}:list`, 'job')
    assert.equal((await redis.blPop(`${key}:list`, 0)).element, 'job')
    await reader.sSubscribe(key, (text) => heard.push(text))
    await redis.sPublish(key, key)
  }
  await redis.publish(client, 'all')
  await assert.rejects(redis.rename(keys[0], keys[1]), /CROSSSLOT/)
  const keysAt = async (master) => (await redis.nodeClient(master)).keys(`*}${client}`)
  return { heard, found: await Promise.all(redis.masters.map(keysAt)) }
}

test(`${client}: transactions, scripts, replicas, blocking and messages on every shard`, async (t) => {
  const { heard, found } = await { ioredis, redis }[client.replace(/\d+$/, '')](t)
  assert.deepEqual(
    found.sort(),
    keys.map((key) => [key]),
  )
  await until('all messages', () => heard.length > keys.length)
  assert.deepEqual(heard.sort(), ['all', ...keys])
})
