/** Tests of the Redis Cluster ports (M17 to M19) on three real nodes. The error texts are those of Redis 7. */

import assert from 'node:assert/strict'
import { after, before, type TestContext, test } from 'node:test'
import { type EmbeddedServer, open } from '../../embedded/index.ts'
import { must } from '../../lib/assert.ts'
import { RespTestClient } from '../clients/resp-client.ts'
import { until } from '../processes/wait.ts'

const SHARDS = 3
/** Their slots are 3300, 3168, 7365 and 15495, so they belong to the shards 1, 1, 2 and 3. */
const [B, F, C, A] = ['b', 'f', 'c', 'a']
const CROSS_SLOT = "-CROSSSLOT Keys in request don't hash to the same slot\r\n"

let server: EmbeddedServer
const member = (node: number) => must(server.members[node], 'member')

/** Shard 0 is the Redis port. */
function portOf(node: number, shard: number): number {
  const { urls, redisCluster } = member(node)
  return redisCluster[shard - 1]?.port ?? Number(new URL(urls.redis).port)
}

async function connect(t: TestContext, node: number, shard: number) {
  const client = await RespTestClient.connect(portOf(node, shard))
  t.after(() => client.close())
  await client.text('HELLO', 3)
  const ask = (line: string): Promise<string> => client.text(...line.split(' '))
  const pushed = (): string[] =>
    client.pushes.map((push) =>
      String(push)
        .replace(/[>*$]\d+\r\n/g, '')
        .trim()
        .replaceAll('\r\n', ' '),
    )
  const hears = (text: string) => until(text, () => pushed().includes(text))
  const subscribe = (command: string, name: string) => {
    client.send(command, name)
    return until(command, () => pushed().some((push) => push.startsWith(`${command} ${name}`)))
  }
  return { client, ask, pushed, hears, subscribe }
}

async function mastersSeenBy(t: TestContext, node: number): Promise<number[]> {
  const nodes = await (await connect(t, node, 1)).ask('CLUSTER NODES')
  return [...nodes.matchAll(/:(\d+)@0 (?:myself,)?master /g)].map(([, port]) => Number(port))
}

before(async () => {
  server = await open({ nodes: 3, shards: SHARDS, redisClusterPort: 0 })
})
after(() => server.close())

test('M19: all nodes list every slot and replica, and name the same masters', async (t) => {
  await until('a master on each node', async () => {
    const views = await Promise.all([0, 1, 2].map((node) => mastersSeenBy(t, node)))
    const hosts = views[0]?.map((port, at) => port - at)
    return new Set(views.map(String)).size === 1 && new Set(hosts).size === 3
  })
  const { ask } = await connect(t, 0, 2)
  const nodes = await ask('CLUSTER NODES')
  assert.deepEqual(nodes.match(/ \d+-\d+$/gm), [' 0-5461', ' 5462-10922', ' 10923-16383'])
  assert.equal(nodes.match(/[ ,]slave /g)?.length, 6)
  const id = (await ask('CLUSTER MYID')).split('\r\n')[1]
  assert.match(nodes, new RegExp(`${id} 127.0.0.1:${portOf(0, 2)}@0 myself,`))
  const isMaster = nodes.includes('myself,master')
  assert.match(
    await ask('INFO'),
    new RegExp(`redis_mode:cluster.*role:${isMaster ? 'master' : 'slave'}.*cluster_enabled:1`, 's'),
  )
  assert.match(await ask('HELLO 3'), new RegExp(`cluster.*${isMaster ? 'master' : 'replica'}`, 's'))
  for (const [key, slot] of Object.entries({ a: 15495, 'x{a}y{b}': 15495, '{}a': 10875, '{a': 10276 }))
    assert.equal(await ask(`CLUSTER KEYSLOT ${key}`), `:${slot}\r\n`, key)
})

test('M17: any replica serves its shard, whose keys are separate from those of the Redis port', async (t) => {
  const [one, two, plain] = [await connect(t, 0, 3), await connect(t, 1, 3), await connect(t, 2, 0)]
  assert.equal(await one.ask(`SET ${A} sharded`), '+OK\r\n')
  assert.equal(await plain.ask(`SET ${A} plain`), '+OK\r\n')
  await two.ask('READONLY')
  assert.equal(await two.ask(`GET ${A}`), '$7\r\nsharded\r\n')
  assert.equal(await two.ask('RANDOMKEY'), `$1\r\n${A}\r\n`)
  assert.match(await two.ask('INFO keyspace'), /db0:keys=1,/)
  assert.equal(await one.ask('WAIT 1 0').then((reply) => Number(reply.slice(1)) >= 1), true)
  await one.ask('FLUSHALL')
  assert.equal(await plain.ask(`GET ${A}`), '$5\r\nplain\r\n')
  assert.match(
    await plain.ask('CLUSTER INFO'),
    /^-ERR This instance has cluster support disabled; .* separate keyspace/,
  )
})

test('M18: other slots are redirected, and a command or transaction has one slot', async (t) => {
  const { ask, client } = await connect(t, 0, 1)
  const moved = `-MOVED 15495 127.0.0.1:${(await mastersSeenBy(t, 0))[2]}\r\n`
  const script = (...words: string[]) => client.text('EVAL', 'return redis.call(unpack(ARGV))', 0, ...words)
  for (const line of [`GET ${A}`, `WATCH ${A}`, `BLPOP ${A} 0`, `SPUBLISH ${A} x`, `EVAL return 1 ${A}`])
    assert.equal(await ask(line), moved, line)
  assert.equal(await ask(`MGET ${B} ${F}`), CROSS_SLOT)
  for (const line of ['MULTI', `SET ${B} 1`, `SET ${F} 1`]) await ask(line)
  assert.equal(await ask('EXEC'), CROSS_SLOT)
  await ask('MULTI')
  assert.equal(await ask(`SET ${A} 1`), moved)
  assert.match(await ask('EXEC'), /^-EXECABORT/)
  assert.match(await script('SET', C, '1'), /^-ERR Script attempted to access a non local key/)
  for (const line of [
    'SELECT 1',
    `MOVE ${B} 1`,
    'SWAPDB 0 1',
    `COPY ${B} {b}2 DB 1`,
    `SORT ${B} BY w*`,
    `SORT ${B} GET #`,
  ])
    for (const reply of [await ask(line), await script(...line.split(' '))])
      assert.match(reply, /^-ERR .* in cluster mode/i, line)
  assert.equal(await ask('DBSIZE'), ':0\r\n')
})

test('M17: a shard serves blocked clients, expires keys and invalidates caches', async (t) => {
  const [waiter, writer] = [await connect(t, 0, 2), await connect(t, 1, 2)]
  const popped = waiter.ask('BLPOP {c}jobs 0')
  const observer = await connect(t, 0, 2)
  await until('a blocked client', async () =>
    (await observer.ask('INFO clients')).includes('total_blocking_keys:1'),
  )
  await writer.ask('RPUSH {c}jobs one')
  assert.match(await popped, /one\r\n$/)
  await waiter.ask('CLIENT TRACKING ON')
  await waiter.ask(`GET ${C}`)
  await writer.ask(`SET ${C} 1 PX 1`)
  await waiter.hears(`invalidate ${C}`)
  await until('the deletion', async () => !(await observer.ask('INFO keyspace')).includes('db0'))
})

test('M17: channels are common to all ports, but shard channels and notifications are not', async (t) => {
  const [own, other, plain] = [await connect(t, 0, 1), await connect(t, 0, 2), await connect(t, 0, 0)]
  const [writer, plainWriter] = [await connect(t, 0, 1), await connect(t, 1, 0)]
  assert.equal(await writer.ask('CONFIG SET notify-keyspace-events E$'), '+OK\r\n')
  for (const { subscribe } of [own, other, plain])
    for (const channel of ['news', '__keyevent@0__:set']) await subscribe('subscribe', channel)
  for (const { subscribe } of [own, plain]) await subscribe('ssubscribe', B)
  await plainWriter.ask('SET plain 1')
  await plainWriter.ask('PUBLISH news first')
  await plain.hears('message news first')
  await writer.ask(`SET ${B} 1`)
  assert.equal(await writer.ask(`SPUBLISH ${B} hello`), ':1\r\n')
  await writer.client.text('EVAL', "redis.call('PUBLISH', 'news', 'scripted')", 0)
  assert.equal(await writer.ask('PUBLISH news last'), ':3\r\n')
  const [first, ...later] = ['first', 'scripted', 'last'].map((text) => `message news ${text}`)
  for (const [subscriber, expected] of [
    [own, [first, `message __keyevent@0__:set ${B}`, `smessage ${B} hello`, ...later]],
    [other, [first, ...later]],
    [plain, ['message __keyevent@0__:set plain', first, ...later]],
  ] as const) {
    await subscriber.hears('message news last')
    assert.deepEqual(
      subscriber.pushed().filter((push) => push.includes('message')),
      expected,
    )
  }
})

test("M17: tracking's NOLOOP and a transaction's subscriptions know the client's own writes", async (t) => {
  const [own, other] = [await connect(t, 0, 1), await connect(t, 1, 1)]
  await own.ask('CLIENT TRACKING ON BCAST NOLOOP')
  await own.ask(`SET ${B} mine`)
  await other.ask(`SET ${F} theirs`)
  await own.hears(`invalidate ${F}`)
  assert.deepEqual(own.pushed(), [`invalidate ${F}`])
  for (const line of ['MULTI', 'SSUBSCRIBE {b}own', 'SPUBLISH {b}own hello']) await other.ask(line)
  assert.match(await other.ask('EXEC'), /:1\r\n:1\r\n$/)
})

test('M17: a script counts only the subscribers of its own shard channel', async (t) => {
  const [own, plain] = [await connect(t, 0, 1), await connect(t, 0, 0)]
  for (const { subscribe } of [own, plain]) await subscribe('ssubscribe', F)
  const count = () => own.client.text('EVAL', "return redis.call('SPUBLISH', 'f', 'x')", 0)
  assert.equal(await count(), ':1\r\n')
  // With a pattern, the counts are looked up on demand.
  await plain.subscribe('psubscribe', 'any')
  assert.equal(await count(), ':1\r\n')
})

test("M17: the blocked clients of all shards share the node's memory limit", async (t) => {
  /** Each counts as about 1 MiB of the 64. */
  const block = async (shard: number, key: string): Promise<string> =>
    (await connect(t, 0, shard)).client.text('BLPOP', ...new Array(16).fill(`{${key}}`.padEnd(64_000)), 0)
  const waits = Array.from({ length: 70 }, (_, n) => (n % 2 === 0 ? block(1, B) : block(2, C)))
  let refusal = ''
  void Promise.any(waits).then(
    (reply) => {
      refusal = reply
    },
    () => {},
  )
  const { ask } = await connect(t, 0, 1)
  await until(
    'all requests',
    async () => refusal !== '' || (await ask('INFO')).includes('blocked_clients:70'),
  )
  assert.match(refusal, /blocked clients have reached their memory limit/)
})

test("M17: a shard's port lists and kills only its own clients, and the Redis port all", async (t) => {
  const [one, two, plain] = [await connect(t, 2, 1), await connect(t, 2, 2), await connect(t, 2, 0)]
  for (const { ask } of [one, two]) await ask('CLIENT SETNAME worker')
  assert.equal((await one.ask('CLIENT LIST')).match(/name=worker/g)?.length, 1)
  await one.ask('CLIENT KILL TYPE normal')
  assert.equal((await plain.ask('CLIENT LIST')).match(/name=worker/g)?.length, 2)
})

test('M17: the subscribers and slow commands of all ports add up to the true numbers', async (t) => {
  const ports = await Promise.all(
    [0, 1, 2].flatMap((node) => [1, 2, 3].map((shard) => connect(t, node, shard))),
  )
  const askAll = (line: string): Promise<string> =>
    Promise.all(ports.map(({ ask }) => ask(line))).then(String)
  const total = async (line: string): Promise<number> =>
    [...(await askAll(line)).matchAll(/:(\d+)\r\n/g)].reduce((sum, [, count]) => sum + Number(count), 0)
  await until('the patterns of earlier tests to end', async () => (await total('PUBSUB NUMPAT')) === 0)
  const [one, two, plain] = [await connect(t, 0, 1), await connect(t, 0, 2), await connect(t, 0, 0)]
  for (const { subscribe } of [one, two]) await subscribe('subscribe', 'counted')
  await one.subscribe('psubscribe', 'counted*')
  assert.equal(await total('PUBSUB NUMSUB counted'), 2)
  assert.equal(await total('PUBSUB NUMPAT'), 1)
  assert.equal((await askAll('PUBSUB CHANNELS counted')).match(/counted/g)?.length, 2)
  assert.match(await plain.ask('PUBSUB NUMSUB counted'), /:2\r\n$/)

  await plain.ask('CONFIG SET slowlog-log-slower-than 0')
  await one.ask(`SET ${B} slow`)
  await plain.ask('CONFIG SET slowlog-log-slower-than 10000')
  assert.equal((await askAll('SLOWLOG GET -1')).match(/\bslow\r\n/g)?.length, 1)
  await two.ask('SLOWLOG RESET')
  assert.equal(await two.ask('SLOWLOG LEN'), ':0\r\n')
  assert.match(await plain.ask('SLOWLOG GET -1'), /\bslow\r\n/)
})

test("M17: accounts and their rules apply, and a revocation holds on a shard's port", async (t) => {
  const [root, ann] = [await connect(t, 0, 2), await connect(t, 1, 1)]
  assert.equal(
    await root.ask('ACL SETUSER ann on >tea-for-two ~b +@all -cluster|failover +cluster|slot-stats'),
    '+OK\r\n',
  )
  assert.equal(await ann.ask('AUTH ann tea-for-two'), '+OK\r\n')
  assert.equal(await ann.ask(`SET ${B} 2`), '+OK\r\n')
  for (const key of [F, A]) assert.match(await ann.ask(`GET ${key}`), /^-NOPERM/)
  await root.ask('ACL SETUSER ann -set')
  assert.match(await ann.ask(`SET ${B} 3`), /^-/)
  assert.equal(await ann.ask(`GET ${B}`), '$1\r\n2\r\n')
})

test('M18, M19: the survivors take over as masters, and without a quorum a shard is down', async (t) => {
  const { ask } = await connect(t, 0, 3)
  await ask(`SET ${A} kept`)
  await member(2).kill()
  await until('masters that are alive', async () => {
    const masters = await mastersSeenBy(t, 0)
    return masters.every((port, at) => port !== portOf(2, at + 1))
  })
  assert.equal(await ask(`GET ${A}`), '$4\r\nkept\r\n')
  assert.equal((await ask('CLUSTER NODES')).match(/slave,fail /g)?.length, SHARDS)
  await member(1).kill()
  await until('CLUSTERDOWN', async () => (await ask(`GET ${A}`)).startsWith('-CLUSTERDOWN '))
  await Promise.all([member(1).start(), member(2).start()])
  await server.ready()
  assert.equal(await (await connect(t, 2, 3)).ask(`GET ${A}`), '$4\r\nkept\r\n')
})
