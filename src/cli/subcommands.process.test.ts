/** Tests of the client subcommands against three nodes with TLS and a password. The last tests break the cluster. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { after, before, test } from 'node:test'
import type { Argument } from '../client/connection.ts'
import { bareReply } from '../remote/format-reply.ts'
import { sqlServers } from '../remote/sql/servers.ts'
import { connectTarget, resolveAdvertised, type TargetOptions } from '../remote/target.ts'
import { extendedTest } from '../testing/extended.ts'
import { NO_REFUSALS, openCluster, type TestCluster } from '../testing/processes/cluster.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { runCli, startCli } from '../testing/processes/run-cli.ts'
import { until } from '../testing/processes/wait.ts'
import { diagnoseCluster } from './observe/doctor.ts'
import type { TopSample } from './observe/sample.ts'
import { TestCa } from './testing/certificates.ts'

const PASSWORD = 'a long/secret@word'
const TIMEOUT_MS = 60_000
const HOSTILE = 'ü\x1b[2J\u202e'
/** Makes the CLI treat its pipes as a terminal. */
const TERMINAL = {
  NODE_OPTIONS: '--import=data:text/javascript,process.stdout.isTTY=process.stderr.isTTY=true',
}

const authority = new TestCa()
let cluster: TestCluster

const urlOf = (
  { options }: NodeProcess,
  scheme = 'rediss',
  login = `:${encodeURIComponent(PASSWORD)}`,
): string => `${scheme}://${login}@127.0.0.1:${scheme === 'https' ? options.httpPort : options.redisPort}`
const targetAt = (node: NodeProcess): TargetOptions => ({
  url: [urlOf(node)],
  cacert: authority.caFile,
  timeout: TIMEOUT_MS,
})

interface Manner {
  readonly url?: string
  readonly input?: string
  readonly env?: NodeJS.ProcessEnv
}

function lineOf(
  args: readonly string[],
  { url = urlOf(cluster.running[0] as NodeProcess), input = '', env = {} }: Manner,
) {
  const options = { cwd: cluster.folder, input, env: { ...env, HOME: cluster.folder } }
  return [['-u', url, '--cacert', authority.caFile, '--timeout', `${TIMEOUT_MS}`, ...args], options] as const
}

const run = (args: readonly string[], manner: Manner = {}) => runCli(...lineOf(args, manner))

function start(args: readonly string[], manner: Manner = {}) {
  const child = startCli(...lineOf(args, manner))
  const seen = { text: '' }
  child.stdout?.setEncoding('utf8').on('data', (text) => {
    seen.text += text
  })
  after(() => child.kill('SIGKILL'))
  const shows = (pattern: RegExp) => until(`${pattern}`, (saw) => saw(seen.text) ?? pattern.test(seen.text))
  return { child, seen, shows, ended: once(child, 'close') }
}

async function ask(name: string, ...args: Argument[]): Promise<string> {
  const connection = await connectTarget(targetAt(cluster.running[0] as NodeProcess))
  return connection
    .command(name, ...args)
    .then(bareReply)
    .finally(() => connection.close())
}

async function leader(): Promise<NodeProcess> {
  const name = await until('a leader', async () => JSON.parse(await ask('KVORUM', 'STATUS')).leader || null)
  return cluster.nodes.find((node) => node.name === name) as NodeProcess
}

before(async () => {
  const nodeFlags = ['n1', 'n2', 'n3'].map((name) => authority.flags(authority.make('node', name)))
  cluster = await openCluster({
    flags: { ...NO_REFUSALS, password: PASSWORD },
    nodeFlags,
    tls: { ca: authority.ca },
  })
})

after(async () => {
  await cluster.close()
  authority.remove()
})

test('scan goes through pages, filters, and shows the bytes of any value', async () => {
  await ask('MSET', ...Array.from({ length: 2_100 }, (_, at) => [`many:${10_000 + at}`, at]).flat())
  await ask('HSET', 'many:hash7', 'a', 1)
  const many = await run(['scan', 'many:', '--pattern', '*7', '--type', 'string', '--limit', '205'])
  assert.deepEqual(
    many.stdout.trimEnd().split('\n'),
    Array.from({ length: 205 }, (_, at) => `many:${10_007 + 10 * at}`),
  )
  const ops = [
    { op: 'set', key: 'few:a', value: '{"a": 1.10}', type: 'application/json' },
    { op: 'set', key: 'few:b\n', value_base64: '/wA=' },
  ]
  assert.equal((await run(['txn'], { input: JSON.stringify({ then: ops }) })).stdout, 'SUCCESS\n\nOK\n\nOK\n')
  await ask('ACL', 'SETUSER', 'ann', 'on', '>password-of-ann', '~few:*', '+@read', '+@connection')
  const url = urlOf(cluster.node(0), 'rediss', ':password-of-ann')
  const few = await run(['--user', 'ann', 'scan', 'few:', '--values'], { url })
  assert.equal(few.stdout, 'few:a\t{"a": 1.10}\n"few:b\\n"\t"\\xff\\x00"\n', few.stderr)
})

test('txn ends with 4 when a compare fails, and names the line of what a node refuses', async () => {
  const failed = await run(['txn'], {
    input: 'ver("few:a") = "1"\nvalue("few:a") = "no"\n\ndel few:a\n\nget few:a\n',
  })
  assert.deepEqual(failed, {
    status: 4,
    stdout: 'FAILURE\n\nfew:a\n{"a": 1.10}\n',
    stderr: 'error: The comparison on line 2 failed\n',
  })
  const refused = await run(['txn'], { input: '\nput a 1\nput b 2 --ttl=soon\n' })
  assert.deepEqual([refused.status, await ask('EXISTS', 'a')], [2, '0'])
  assert.match(refused.stderr, /^error: line 3: /)
})

test('a command of Redis is raw in a pipe and typed on a terminal, where nothing is obeyed', async () => {
  await ask('HSET', 'hash', 'name', HOSTILE)
  await ask('SET', 'text', HOSTILE)
  const url = urlOf(cluster.node(1), 'https')
  assert.equal((await run(['--', 'HGETALL', 'hash'], { url })).stdout, `name\n${HOSTILE}\n`)
  assert.equal(
    (await run(['--', 'HGETALL', 'hash'], { env: TERMINAL })).stdout,
    '1) "name"\n2) "ü\\x1b[2J\\u{202e}"\n',
  )
  assert.equal((await run(['get', 'text'], { env: TERMINAL })).stdout, 'ü\\x1b[2J\\u{202e}\n')
  assert.equal(
    (await run(['get', HOSTILE], { env: TERMINAL })).stderr,
    "error: Key 'ü\\x1b[2J\\u{202e}' does not exist\n",
  )
  const wrong = await run(['--json', '--', 'INCR', 'hash'])
  assert.deepEqual([wrong.status, JSON.parse(wrong.stderr).error.code], [4, 'WRONG_TYPE'])
})

test('bench counts its requests and leaves no key, also at Ctrl-C', async () => {
  await ask('SET', 'kvorum-bench:0', 'of somebody else')
  const keys = await ask('DBSIZE')
  const done = await run(['bench', '--json', '-c', '3', '-P', '7', '--requests', '100', '--keys', '20'])
  const { reads, writes, all, errors } = JSON.parse(done.stdout)
  assert.deepEqual([reads.requests + writes.requests, errors, await ask('DBSIZE')], [100, 0, keys])
  assert.ok(all.p50_ms <= all.p99_ms && all.p99_ms <= all.max_ms)
  const endless = start(['bench', '-c', '2', '--reads', '0', '--duration', '999', '--keys', '1500'])
  await until('its keys', async () => (await ask('DBSIZE')) !== keys)
  endless.child.kill('SIGINT')
  assert.deepEqual([(await endless.ended)[0], await ask('DBSIZE')], [130, keys])
})

test('bench leaves no key behind a reader that has gone, and writes none that it may not delete', async () => {
  const keys = await ask('DBSIZE')
  const unread = start(['bench', '-c', '1', '--requests', '5', '--keys', '1500'])
  unread.child.stdout?.destroy()
  await unread.ended
  await ask('ACL', 'SETUSER', 'bob', 'on', '>password-of-bob', '~*', '+@all', '-del')
  const url = urlOf(cluster.node(0), 'rediss', 'bob:password-of-bob')
  assert.deepEqual(
    [(await run(['bench', '--requests', '5'], { url })).status, await ask('DBSIZE')],
    [5, keys],
  )
})

test('sql logs in with its own flags beside the login of a URL, and --tls holds for an http:// address', async () => {
  const sql = await run(['sql', '--user', 'bob', '--password', 'password-of-bob', '-c', 'SELECT 1'])
  assert.equal(sql.status, 0, sql.stderr)
  const url = urlOf(cluster.node(0), 'https').replace('https', 'http')
  assert.equal((await run(['--tls', 'scan', 'few:a'], { url })).stdout, 'few:a\n')
  const mistyped = await run(['sql', '-c', 'SELECT 1'], { url: `${url}00000` })
  assert.match(mistyped.stderr, /^error: Invalid server URL 'http:\/\/\*\*\*@127/)
})

test('the 127.0.0.1 that a node tells is not taken for this machine when the node was found elsewhere', async () => {
  assert.deepEqual(resolveAdvertised('127.0.0.1:8080', { host: 'db', port: 1 }), { host: 'db', port: 8080 })
  const tunnel = createServer((near) => {
    const far = connect(cluster.node(0).options.redisPort, '127.0.0.1')
    near.pipe(far).pipe(near)
    for (const socket of [near, far]) socket.on('error', () => socket.destroy())
  })
  await once(tunnel.listen(0, '127.0.0.1'), 'listening')
  const url = urlOf(cluster.node(0)).replace(/\d+$/, `${(tunnel.address() as AddressInfo).port}`)
  const { status, stderr } = await run(['txn'], { url, input: '\nput astray 1\n' }).finally(() =>
    tunnel.close(),
  )
  assert.deepEqual([status, /is forwarded/.test(stderr), await ask('EXISTS', 'astray')], [6, true, '0'])
})

test("in the node's own container its HTTP port is the one that it listens at, not the published one", async (t) => {
  const { httpAddress } = JSON.parse(await ask('KVORUM', 'STATUS'))
  const { env } = process
  process.env = { ...env, KVORUM_ADVERTISE_HTTP: httpAddress, KVORUM_HTTP_PORT: '1234' }
  t.after(() => {
    process.env = env
  })
  const found = await Promise.all(cluster.nodes.map((node) => sqlServers(targetAt(node), {})))
  assert.deepEqual(found.filter((servers) => servers[0]?.url.port === '1234').length, 1)
})

test('check passes a sound database', async () => {
  const { status, stdout } = await run(['check', '--json'])
  assert.deepEqual([status, JSON.parse(stdout)], [0, { ok: true, problems: [] }])
})

test('doctor passes a cluster that is well, and changes nothing', async () => {
  const revision = async (): Promise<number> => JSON.parse(await ask('KVORUM', 'STATUS')).revision
  const before = await revision()
  await until('all to pass', async (saw) => {
    const others = (await diagnoseCluster(targetAt(cluster.node(0)))).filter(
      ({ result }) => result !== 'pass',
    )
    // A busy machine may be slow.
    return (
      saw(others) ??
      others
        .filter(({ check }) => !/fsync|event loop/.test(check))
        .map(({ check }) => check)
        .join() === 'backups'
    )
  })
  assert.equal(await revision(), before)
})

test('through the death of their node watch has no gap or repeat, top goes on, and SUBSCRIBE ends', async () => {
  const victim = await leader()
  const url = urlOf(victim)
  await ask('SET', 'count', 0)
  const watch = start(['watch', 'count', '--initial', '--limit', '41'], { url })
  const top = start(['top', '--interval', '300'], { url, env: TERMINAL })
  const subscriber = start(['--', 'SUBSCRIBE', 'news'], { url })
  await Promise.all([watch.shows(/\t0\n/), top.shows(/3 of 3 up/), subscriber.shows(/news\n1\n/)])
  await ask('PUBLISH', 'news', 'hello')
  await subscriber.shows(/message\nnews\nhello\n/)
  for (let count = 1; count <= 40; count++) {
    if (count === 20) await victim.kill()
    await ask('INCR', 'count')
  }
  assert.deepEqual([(await watch.ended)[0], (await subscriber.ended)[0]], [0, 6])
  assert.deepEqual(
    watch.seen.text
      .trimEnd()
      .split('\n')
      .map((line) => Number(line.split('\t')[3])),
    Array.from({ length: 41 }, (_, at) => at),
  )
  await top.shows(/2 of 3 up, leader/)
  top.child.kill('SIGTERM')
  await top.ended
  assert.ok(top.seen.text.endsWith('\x1b[?25h\x1b[?1049l'))
})

extendedTest('top and doctor name the member that is down, and then that there is no majority', async () => {
  const dead = cluster.nodes.find((node) => !node.isRunning) as NodeProcess
  const sample: TopSample = JSON.parse((await run(['top', '--json', '--interval', '100'])).stdout)
  assert.deepEqual(
    sample.nodes.filter(({ memory_bytes }) => memory_bytes === null).map(({ name, role }) => [name, role]),
    [[dead.name, 'down']],
  )
  const [last, next] = cluster.running as [NodeProcess, NodeProcess]
  const isDown = async () =>
    (await diagnoseCluster(targetAt(last))).some(
      ({ result, message }) => result === 'fail' && message.startsWith(`${dead.name} is down`),
    )
  await until('the member to be missed', isDown)
  await next.kill()
  await until('the majority to be missed', async () => !JSON.parse(await ask('KVORUM', 'STATUS')).quorum)
  const { status, stdout } = await run(['doctor'])
  assert.equal(status, 7)
  assert.match(
    stdout,
    /^FAIL +leader +no quorum: 1 of 3 voters respond, but 2 are required\n +fix: Start n\d, n\d /m,
  )
  assert.match(stdout, /^FAIL +commit /m)
  assert.match(stdout, /^unchecked +disk space +could not check n\d, n\d/m)
})
