/** Tests that the user of a shared cluster sees nothing of earlier users, and that no node outlives its worker. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { type TestContext, test } from 'node:test'
import { replyText } from '../../client/reply.ts'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import { extendedTest } from '../extended.ts'
import { WireClient } from '../postgres/wire-client.ts'
import { testDirectory } from '../test-directory.ts'
import type { TestCluster } from './cluster.ts'
import { runExecutable } from './executables.ts'
import { postgresPortOf, withSharedCluster } from './shared-cluster.ts'
import { until } from './wait.ts'

const ROOT = join(import.meta.dirname, '..', '..', '..')
const POSTGRES = { dialect: 'postgres' } as const
const LIBRARY = "#!lua name=shop\nredis.register_function('one', function() return 1 end)"
/** Each statement fails if its object exists. */
const OBJECTS = `CREATE ROLE readers; CREATE USER ann WITH PASSWORD 'tea-for-two-2'; CREATE SCHEMA app;
  CREATE TABLE t (id serial PRIMARY KEY); CREATE TABLE app.t (id int PRIMARY KEY); INSERT INTO t DEFAULT VALUES;
  CREATE TYPE mood AS ENUM ('ok'); CREATE EXTENSION citext; GRANT SELECT ON t TO readers, ann;
  ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO readers; CREATE FUNCTION one() RETURNS int RETURN 1`

const pidsOf = async ({ nodes }: TestCluster): Promise<number[]> => nodes.map(({ pid }) => pid)

/** A zombie has exited, and only waits for a parent to notice. */
function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return !existsSync('/proc') || !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  } catch {
    return false
  }
}

/** Asserts that the cluster has nothing of an earlier call, and leaves something of every kind in it. */
async function checkAndFill(t: TestContext, cluster: TestCluster): Promise<number[]> {
  const [first, last] = [cluster.node(0), cluster.node(cluster.nodes.length - 1)]
  const text = async (name: string, ...args: string[]) => replyText(await last.command(name, ...args))
  assert.deepEqual(readdirSync(cluster.folder), [])
  writeFileSync(join(cluster.folder, 'file'), '')

  assert.equal(await text('PUBLISH', 'news', 'x'), '0')
  const subscriber = await last.connect()
  t.after(() => subscriber.close())
  await subscriber.command('SELECT', 5)
  assert.equal(replyText(await subscriber.command('INCR', 'count')), '1')
  subscriber.send(['SUBSCRIBE', 'news']).catch(() => {})
  await until('the subscription', async () => (await text('PUBLISH', 'news', 'x')) === '1')

  await assert.rejects(text('EVALSHA', 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db', '0'), /NOSCRIPT/)
  assert.equal(await text('SCRIPT', 'LOAD', 'return 1'), 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db')
  await last.command('FUNCTION', 'LOAD', LIBRARY)
  for (const name of ['slowlog-max-len', 'set-max-intset-entries']) {
    const before = await last.command('CONFIG', 'GET', name)
    await last.command('CONFIG', 'SET', name, 7)
    assert.notDeepEqual(await last.command('CONFIG', 'GET', name), before)
  }

  assert.deepEqual(await rowsOf(first, 'SELECT username FROM system.users'), [['root']])
  await last.command('ACL', 'SETUSER', 'worker', 'on')
  await runSql(first, OBJECTS, POSTGRES)
  await runSql(first, 'CREATE DATABASE shop OWNER ann', POSTGRES)
  await runSql(first, 'CREATE TOPIC changes; ALTER TOPIC changes ADD SOURCE app.t ON INSERT')
  await runSql(first, 'CREATE NAMESPACE public')
  const address = { host: '127.0.0.1', port: postgresPortOf(last) }
  const session = await WireClient.open(address, { user: 'root', database: 'kvorum' })
  t.after(() => session.close())
  const answer = await session.query('BEGIN; LOCK TABLE t; SELECT id, pg_try_advisory_lock(1) FROM t')
  assert.deepEqual('rows' in answer ? answer.rows : answer, [['1', 't']])
  return pidsOf(cluster)
}

for (const size of [1, 3] as const) {
  test(`the second user of a cluster of ${size} gets the same nodes, and sees nothing of the first`, async (t) => {
    const use = () => withSharedCluster(size, (cluster) => checkAndFill(t, cluster))
    assert.deepEqual(await use(), await use())
  })
}

test('two users at the same time get different nodes', () =>
  withSharedCluster(1, async (outer) => {
    assert.notDeepEqual(await withSharedCluster(1, pidsOf), await pidsOf(outer))
  }))

const SPOILERS: Readonly<Record<string, (cluster: TestCluster) => Promise<unknown>>> = {
  'a killed node': (cluster) => cluster.node(0).kill(),
  'a restarted node': async (cluster) => {
    await cluster.node(0).kill()
    await cluster.node(0).restart()
  },
  'a change that the reset does not undo': (cluster) =>
    runSql(cluster.node(0), "ALTER ROLE ALL SET timezone TO 'Asia/Tokyo'", POSTGRES),
  'an error': () => Promise.reject(new Error('injected')),
}

for (const [name, spoil] of Object.entries(SPOILERS)) {
  test(`${name} leads to a new cluster`, async () => {
    let spoiled = ''
    await withSharedCluster(1, (cluster) => {
      spoiled = cluster.node(0).options.data
      return spoil(cluster)
    }).catch((error) => assert.equal(error.message, 'injected'))
    await withSharedCluster(1, async (cluster) => {
      assert.notEqual(cluster.node(0).options.data, spoiled)
      assert.equal(replyText(await cluster.node(0).command('PING')), 'PONG')
    })
    assert.equal(existsSync(spoiled), false)
  })
}

const RUN_WORKER = `
  import { runJob } from './scripts/test-jobs.mjs'
  const [first, ...rest] = process.argv.slice(1)
  await runJob(first, { next: () => rest.shift() ?? null })`
const USES_NODE = `
  import { withSharedCluster } from '${new URL('./shared-cluster.ts', import.meta.url)}'
  test('uses a node', () => withSharedCluster(1, async ({ nodes: [node] }) => {
    console.log('node', node.pid, node.options.data)
  }))`

/** Runs test files in a worker, and returns the nodes that they used. */
async function nodesOfWorker(...sources: string[]): Promise<{ pid: number; data: string }[]> {
  const directory = testDirectory()
  const files = sources.map((source, at) => {
    const path = join(directory, `file${at}.mjs`)
    writeFileSync(path, `import { test } from 'node:test'\n${source}`)
    return relative(ROOT, path)
  })
  const args = ['--input-type=module', '--eval', RUN_WORKER, ...files]
  const { stdout } = await runExecutable(process.execPath, args, { cwd: ROOT })
  return [...stdout.matchAll(/^node (\d+) (.+)$/gm)].map(([, pid, data = '']) => ({ pid: Number(pid), data }))
}

test('the files of a worker share a node, which is removed when the worker ends', async () => {
  const [first = assert.fail(), second] = await nodesOfWorker(USES_NODE, USES_NODE)
  assert.deepEqual(second, first)
  assert.deepEqual([isAlive(first.pid), existsSync(first.data)], [false, false])
})

for (const signal of ['SIGINT', 'SIGKILL']) {
  test(`an idle node does not outlive a worker that gets ${signal}`, async () => {
    const ends = `test('ends', () => new Promise(() => {
      setInterval(() => {}, 1000)
      process.kill(process.pid, '${signal}')
    }))`
    const [{ pid, data } = assert.fail()] = await nodesOfWorker(USES_NODE, ends)
    await until('the node to exit', () => !isAlive(pid))
    rmSync(dirname(data), { recursive: true, force: true })
  })
}

extendedTest('a cluster that nobody asks for is stopped', async () => {
  const pids = await withSharedCluster(1, pidsOf)
  assert.ok(pids.every(isAlive))
  await until('the idle node to exit', () => !pids.some(isAlive))
})
