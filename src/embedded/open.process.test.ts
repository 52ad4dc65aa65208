/** Tests of open(), with this process as the host. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, type TestContext, test } from 'node:test'
import { Redis } from 'ioredis'
import { createCa, makeCertificate } from '../cli/cert/files.ts'
import { extendedTest } from '../testing/extended.ts'
import { freePorts } from '../testing/free-ports.ts'
import { runOrThrow } from '../testing/processes/executables.ts'
import { until } from '../testing/processes/wait.ts'
import { testDirectory } from '../testing/test-directory.ts'
import { type EmbeddedLogRecord, type EmbeddedServer, type OpenOptions, open } from './index.ts'
import { EMBEDDED_PORTS } from './layout.ts'
import { reservePorts } from './ports.ts'

const root = testDirectory()
const temporary = testDirectory()
process.env.TMPDIR = temporary

const servers: EmbeddedServer[] = []

/** The client's timeout only decides when a test on a busy machine has failed. */
async function opened(options: OpenOptions = {}): Promise<EmbeddedServer> {
  const server = await open({ ...options, client: { timeoutMs: 60_000, ...options.client } })
  servers.push(server)
  return server
}

afterEach(async () => {
  await Promise.all(servers.splice(0).map((server) => server.close()))
  assert.deepEqual(readdirSync(temporary), [], 'temporary directories')
  assert.equal(readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8'), '', 'child processes')
})

function redisAt(t: TestContext, url: string): Redis {
  const redis = new Redis(url, { retryStrategy: () => null })
  t.after(() => redis.disconnect())
  return redis
}

test('a node serves its client, ioredis and fetch, with a password that its process does not show', async (t) => {
  const password = 'p@ss: /wörd#'
  const records: EmbeddedLogRecord[] = []
  const node = await opened({ password, maxClients: 77, log: (record) => records.push(record) })
  await node.client.set('a', 1)
  const redis = redisAt(t, node.urls.redis)
  assert.equal(await redis.get('a'), '1')
  assert.deepEqual(await redis.config('GET', 'maxclients'), ['maxclients', '77'])
  assert.equal((await fetch(`${node.urls.http}/v1/kv/a`)).status, 401)
  const authorization = `Basic ${Buffer.from(`default:${password}`).toString('base64')}`
  assert.equal(await (await fetch(`${node.urls.http}/v1/kv/a`, { headers: { authorization } })).text(), '1')
  const [member] = node.members
  assert.equal(await node.leader(), member)
  for (const file of ['cmdline', 'environ'])
    assert.doesNotMatch(readFileSync(`/proc/${member.pid}/${file}`, 'utf8'), /p@ss/)
  assert.ok(records.some(({ event }) => event === 'became_leader'))
  assert.deepEqual(
    records.filter(({ event }) => event === 'config_warning'),
    [],
  )
  assert.ok(member.data.startsWith(temporary) && existsSync(member.data))

  await Promise.all([node.close(), node[Symbol.asyncDispose]()])
  assert.equal(member.pid, null)
  await assert.rejects(node.client.get('a'), { code: 'CLOSED' })
  await assert.rejects(member.start(), { code: 'CLOSED' })
})

test('nodes that open at once are separate, and the ports of a stopped one stay reserved', async () => {
  const nodes = await Promise.all([0, 1, 2, 3].map(() => opened()))
  for (const node of nodes) assert.equal(await node.client.command(['INCR', 'n']), 1)
  const [member] = (nodes[0] as EmbeddedServer).members
  await member.stop()
  const port = Number(new URL(member.urls.redis).port)
  const other = await reservePorts(EMBEDDED_PORTS, (port - 1 - EMBEDDED_PORTS.lowest) / EMBEDDED_PORTS.size)
  await other.release()
  assert.notEqual(other.first, port)
})

extendedTest(
  'members stop, crash and come back at their addresses, and only an unrequested exit is an event',
  async (t) => {
    const cluster = await opened({ nodes: 3 })
    const exits: string[] = []
    cluster.on('exit', ({ member, signal, reason }) => exits.push(`${member.name} ${signal} ${reason}`))
    await cluster.client.set('a', 1)
    const first = await cluster.leader()
    await first.kill()
    assert.equal(first.pid, null)
    assert.notEqual(await cluster.leader(), first)
    await cluster.client.set('a', 2)
    await Promise.all([first.start(), first.start()])
    assert.equal(await redisAt(t, first.urls.redis).get('a'), '2')

    const frozen = await cluster.leader()
    process.kill(frozen.pid as number, 'SIGSTOP')
    assert.notEqual(await cluster.leader(), frozen)
    process.kill(frozen.pid as number, 'SIGKILL')
    await until('the event', () => exits.length > 0)

    for (const member of cluster.members) await member.stop()
    await assert.rejects(cluster.ready(), { message: 'No node is running' })
    for (const member of cluster.members) await member.start()
    await cluster.ready()
    assert.equal(await cluster.client.get('a'), 2)
    await cluster.close()
    assert.deepEqual(exits, [`${frozen.name} SIGKILL The process was killed by SIGKILL`])
  },
)

test('port 0 is free and stays the same, and the last of start() and stop() wins', async () => {
  for (const options of [{ httpPort: 0 }, { addr: '127.0.0.1:0' }]) {
    const node = await opened(options)
    const [member] = node.members
    await member.restart()
    assert.equal((await fetch(`${node.urls.http}/readyz`)).status, 200)
    await member.stop()
    await Promise.all([assert.rejects(member.start(), { code: 'START_FAILED' }), member.kill()])
    assert.equal(member.pid, null)
  }
})

test('close() during start() rejects it as closed', async () => {
  const node = await opened()
  const [member] = node.members
  await member.kill()
  await Promise.all([assert.rejects(member.start(), { code: 'CLOSED' }), node.close()])
})

test('a node that cannot write its log (R6) gives the host an event with its reason, and can restart', async () => {
  const node = await opened()
  const [member] = node.members
  await node.client.set('a', 1)
  await runOrThrow('prlimit', [`--pid=${member.pid}`, '--fsize=1'])
  const exited = once(node, 'exit')
  const lost = node.client.set('b', 2)
  const [exit] = await exited
  assert.equal(exit.code, 1)
  assert.match(exit.reason, /EFBIG/)
  await member.start()
  await lost
  assert.deepEqual([await node.client.get('a'), await node.client.get('b')], [1, 2])
})

for (const nodes of [1, 3]) {
  extendedTest(
    `the data of ${nodes} nodes is kept, opens only once at a time, and opens again at other ports`,
    async () => {
      const data = join(root, `kept${nodes}`)
      const first = await opened({ nodes, data })
      await first.client.set('a', 1)
      await assert.rejects(open({ nodes, data }), {
        code: 'START_FAILED',
        message: /kept.* is in use by process \d+/,
      })
      await assert.rejects(open({ nodes: 4 - nodes, data }), {
        message: new RegExp(`created with nodes: ${nodes},`),
      })
      assert.equal(await first.client.get('a'), 1)
      await first.close()
      const peerPort = await freePorts(nodes)
      assert.equal(await (await opened({ nodes, data, peerPort })).client.get('a'), 1)
    },
  )
}

test('a failed open gives the reason and leaves nothing behind', async () => {
  const fails = (options: object, message: RegExp): Promise<void> =>
    assert.rejects(open(options), { message })
  await fails({ pasword: 'x' }, /^Unknown flag --pasword \(did you mean --password\?\)$/)
  await fails({ nodes: 2, maxClients: 0 }, /^Invalid value '0' for --max-clients: expected an integer from 1/)
  await fails({ host: '0.0.0.0' }, /^Refusing to listen on 0.0.0.0 without --password/)
  await fails({ execPath: join(root, 'absent') }, /^Cannot run Node.js as .*ENOENT/)
  await fails({ password: null }, /^Invalid option password/)
  await fails({ data: false }, /^Invalid option data/)
  await fails({ nodes: 10 }, /^Invalid option nodes/)
  await fails({ nodes: 3, nodeId: 'a' }, /^The option nodes cannot be combined with nodeId$/)
  await fails({ timeoutMs: 1 }, /^The node has not opened its ports after 1 ms$/)
  await assert.rejects(open({ password: 'a', client: { password: 'b' } }), { code: 'WRONG_PASSWORD' })
  const range = { lowest: await freePorts(3), blocks: 1, size: 1 }
  const taken = await reservePorts({ ...range, lowest: range.lowest + 1 }, 0)
  await fails(
    { nodes: 2, httpPort: range.lowest },
    /^Cannot listen on .* \(--http-port\): the port is in use/,
  )
  await taken.release()
})

test('a named configuration file replaces the defaults, and options override it', async () => {
  const [config, data, port] = [join(root, 'node.toml'), join(root, 'configured'), await freePorts(4)]
  writeFileSync(config, `data = '${data}'\npassword = 'filed'\nhttp_port = ${port}\nredis_port = 1\n`)
  const node = await opened({ config, redisPort: port + 1, postgresPort: port + 2, sentinelPort: port + 3 })
  assert.deepEqual(node.members[0].sentinel, { host: '127.0.0.1', port: port + 3 })
  await node.client.set('a', 1)
  assert.deepEqual(node.urls, {
    http: `http://127.0.0.1:${port}`,
    redis: `redis://:filed@127.0.0.1:${port + 1}`,
    postgres: `postgres://root:filed@127.0.0.1:${port + 2}/postgres`,
  })
  await node.close()
  assert.ok(existsSync(join(data, 'IDENTITY')))
})

test('a member of a listed cluster opens before the others run', async () => {
  const port = await freePorts(2)
  const cluster = [`a=127.0.0.1:${port}`, `b=127.0.0.1:${port + 1}`]
  const a = await opened({ nodeId: 'a', cluster, peerPort: port })
  const b = await opened({ nodeId: 'b', cluster, peerPort: port + 1 })
  await Promise.all([a.ready(), b.ready()])
  await a.client.set('k', 1)
  assert.equal(await b.client.get('k'), 1)
  const answers = await Promise.all(
    [a, b].map((node) =>
      node.leader().then(
        () => 'leads',
        ({ code }) => code,
      ),
    ),
  )
  assert.deepEqual(answers.sort(), ['NOT_LEADER', 'leads'])
})

test('with TLS, the client trusts the node under any name and presents its certificate', async () => {
  const folder = join(root, 'tls')
  const ca = createCa(folder, 1)
  const { cert, key } = makeCertificate({
    use: 'node',
    name: 'node1',
    hosts: ['db.test'],
    days: 1,
    folder,
    renew: false,
  })
  const node = await opened({
    tlsCert: cert,
    tlsKey: key,
    tlsCa: ca.cert,
    tlsClients: 'required',
    password: 'x',
  })
  assert.match(`${node.urls.redis} ${node.urls.http}`, /^rediss:.* https:/)
  await node.client.set('a', Uint8Array.of(255))
  await node.client.set('b', { ok: true })
  assert.deepEqual(await node.client.get('b'), { ok: true })
  assert.deepEqual(await node.client.sql`SELECT 'x' AS one`, [{ one: 'x' }])
})

test('M1: a node with shards keeps them and their rows when it is opened without the option', async () => {
  const data = join(root, 'sharded')
  const first = await opened({ data, shards: 2 })
  await first.client.sql`CREATE USER TABLE notes (id INT PRIMARY KEY)`
  await first.client.sql`INSERT INTO notes VALUES (7)`
  await first.close()
  assert.deepEqual(readdirSync(join(data, 'shards')), ['1', '2'])
  const { client } = await opened({ data })
  assert.deepEqual([...(await client.sql`SELECT id FROM notes`)], [{ id: 7 }])
})
