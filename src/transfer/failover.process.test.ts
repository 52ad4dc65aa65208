/** Tests that imports and exports survive the death of their node or the leader, without loss or duplicates. */
import assert from 'node:assert/strict'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before } from 'node:test'
import { replyText } from '../client/reply.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { NO_REFUSALS, openCluster, type TestCluster } from '../testing/processes/cluster.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'

import { findRedisServer, skipWithout, startRedisServer } from '../testing/redis-server.ts'
import { runExport } from './export.ts'
import { runImport } from './import.ts'
import { importText } from './summary.ts'
import { errorsOf, follow, testContext, Workbench } from './testing/workbench.ts'

let cluster: TestCluster
let bench: Workbench

before(async () => {
  cluster = await openCluster({ flags: NO_REFUSALS })
  bench = new Workbench(cluster.folder, cluster.node(0).options.redisPort)
})
after(() => cluster.close())

const urlOf = ({ options }: NodeProcess): string => `http://127.0.0.1:${options.httpPort}`
const numbers = (length: number): number[] => Array.from({ length }, (_, number) => number)
const ask = async (name: string, ...args: string[]): Promise<string | null> =>
  replyText(await cluster.node(0).command(name, ...args))

/**
 * Runs `use` with a proxy to the leader listed before the other nodes. The leader applies the second request that
 * matches `pattern`, and is killed before the response is delivered. It is restarted afterwards.
 */
async function withLostLeader<T>(
  pattern: RegExp,
  use: (target: { url: string[] }) => Promise<T>,
): Promise<T> {
  const leader = await cluster.leader()
  let found = 0
  const way = createServer(async (incoming, outgoing) => {
    const body = Buffer.concat(await incoming.toArray())
    const isFatal = pattern.test(`${incoming.url} ${body}`) && ++found === 2
    const { method, headers } = incoming
    const forwarded = request(
      `${urlOf(leader)}${incoming.url}`,
      { method, headers, agent: false },
      (answer) => {
        if (isFatal) void leader.kill().then(() => outgoing.destroy())
        else answer.pipe(outgoing.writeHead(answer.statusCode ?? 0, answer.headers))
        answer.on('error', () => outgoing.destroy())
      },
    )
    forwarded.on('error', () => outgoing.destroy()).end(body)
  })
  await new Promise<void>((resolve) => way.listen(0, '127.0.0.1', resolve))
  try {
    const first = `http://127.0.0.1:${(way.address() as AddressInfo).port}`
    const result = await use({ url: [first, ...cluster.others(leader).map(urlOf)] })
    assert.ok(!leader.isRunning, 'the leader was killed')
    leader.start()
    await cluster.ready()
    return result
  } finally {
    way.close()
  }
}

test('rows without a key come once', async () => {
  await bench.sql('CREATE SCHEMA t; CREATE TABLE t.log (n INT)')
  const path = bench.write('log.csv', `n\n${numbers(3_500).join('\n')}`)
  const summary = await withLostLeader(/INSERT/, (target) =>
    runImport(path, { table: 't.log' }, target, testContext()),
  )
  assert.deepEqual([errorsOf(summary), summary.written], [[], 3_500])
  assert.deepEqual(await bench.sql('SELECT COUNT(*), COUNT(DISTINCT n) FROM t.log'), [['3500', '3500']])
})

test('a bulk load whose node dies is repeated, and stores each row once', async () => {
  await bench.sql('CREATE SCHEMA b; CREATE TABLE b.log (n INT, note TEXT)')
  const lines = numbers(24_000).map((number) => `${number},${'x'.repeat(100)}\n`)
  const path = bench.write('bulk.csv', `n,note\n${lines.join('')}`)
  const summary = await withLostLeader(/COPY/, (target) =>
    runImport(path, { table: 'b.log' }, target, testContext()),
  )
  assert.deepEqual([errorsOf(summary), summary.written], [[], 24_000])
  assert.deepEqual(await bench.sql('SELECT COUNT(*), COUNT(DISTINCT n) FROM b.log'), [['24000', '24000']])
})

test('a statement of the schema whose answer is lost is run once', async () => {
  const path = bench.write(
    'schema.sql',
    'CREATE SCHEMA s;\nCREATE TABLE s.a (n INT);\nALTER TABLE s.a ADD m INT;\n',
  )
  let isLost = false
  const way = createServer(async (incoming, outgoing) => {
    const body = Buffer.concat(await incoming.toArray())
    const headers = {
      'content-type': 'application/json',
      'idempotency-key': `${incoming.headers['idempotency-key']}`,
    }
    const answer = await fetch(`${urlOf(cluster.node(0))}${incoming.url}`, { method: 'POST', headers, body })
    const text = await answer.text()
    isLost = !isLost
    if (isLost) outgoing.destroy()
    else outgoing.writeHead(answer.status).end(text)
  })
  await new Promise<void>((resolve) => way.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(way.address() as AddressInfo).port}`
  const summary = await runImport(path, {}, { url: [url, url] }, testContext()).finally(() => way.close())
  assert.deepEqual([errorsOf(summary), summary.warnings, summary.written], [[], [], 3])
})

test('a request that is given up is told as unknown, with its lines', async () => {
  const abort = new AbortController()
  const answers = ['{"result":["1800000000","0"]}', '{"result":"OK"}']
  const node = createServer((_incoming, outgoing) => {
    if (answers.length === 0) abort.abort()
    else outgoing.end(answers.shift())
  })
  await new Promise<void>((resolve) => node.listen(0, '127.0.0.1', resolve))
  const target = { url: [`http://127.0.0.1:${(node.address() as AddressInfo).port}`] }
  const path = bench.write('open.csv', `key,value\n${'k,v\n'.repeat(5_000)}`)
  const summary = await runImport(path, {}, target, { ...testContext(), abort: abort.signal })
  node.close()
  assert.deepEqual([summary.written, summary.exit_status], [2_000, 8])
  assert.match(
    importText(summary),
    /before line 2002 was imported\. Records from there to line 4001 may or may not have been/,
  )
})

const redis = findRedisServer()

test('changes of a Redis that is followed are applied once', { skip: skipWithout(redis) }, async () => {
  const source = await startRedisServer(redis, ['--dir', cluster.folder, '--repl-diskless-sync-delay', '0'])
  try {
    const summary = await withLostLeader(/INCR/, async (target) => {
      const following = await follow(`redis://127.0.0.1:${source.port}`, target)
      await source.client.command('EVAL', "for n = 1, 1500 do redis.call('INCR', 'count') end", '0')
      for (const _ of numbers(1_500)) await source.client.command('INCR', 'count')
      return following.stop()
    })
    assert.deepEqual([errorsOf(summary), summary.changes, await ask('GET', 'count')], [[], 3_000, '3000'])
  } finally {
    await source.stop()
  }
})

test('an export goes on behind its last key, and says that this is a later moment', async () => {
  const keys = numbers(5_100).map((number) => `k${100_000 + number}`)
  await bench.import(bench.write('keys.csv', `key,value\nz,1\n${keys.map((key) => `${key},v\n`).join('')}`))
  const { warnings } = await withLostLeader(/^\/v1\/kv/, (target) =>
    runExport(bench.path('keys.jsonl'), { match: 'k*' }, target, testContext()),
  )
  assert.match(warnings.join(), /read from a newer one/)
  assert.ok(bench.read('keys.jsonl') === keys.map((key) => `{"key":"${key}","value":"v"}\n`).join(''))
})

test('an export of a table starts again from a new snapshot', async () => {
  await bench.import(bench.write('rows.csv', `id\n${numbers(500).join('\n')}\n`), {
    table: 'exported',
    create: true,
  })
  const { written } = await withLostLeader(/CAST\(id AS TEXT/, (target) =>
    runExport(bench.path('out.csv'), { table: 'exported' }, target, testContext()),
  )
  assert.deepEqual([written, bench.read('out.csv')], [500, bench.read('rows.csv')])
})
