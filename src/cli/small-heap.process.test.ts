/** A node with the smallest heap that it accepts survives the largest commands, and a smaller heap stops its start. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { replyText } from '../client/reply.ts'
import { LEAST_HEAP_BYTES } from '../server/memory-plan.ts'
import { encodeRequest } from '../testing/clients/resp-client.ts'
import { extendedTest } from '../testing/extended.ts'
import { withCluster } from '../testing/processes/cluster.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { projectRoot } from '../testing/project-root.ts'

/** Each half of the young generation counts three times toward the limit. */
const SMALLEST = `--max-semi-space-size=32 --max-old-space-size=${LEAST_HEAP_BYTES / 2 ** 20 - 96}`

function withSmallestHeap(options: string, use: (node: NodeProcess) => Promise<void>): Promise<void> {
  const hosts = [{ host: '127.0.0.1', prefix: ['env', `NODE_OPTIONS=${SMALLEST} ${options}`] }]
  return withCluster({ size: 1, hosts, flags: { memory: '640mb' } }, async (cluster) =>
    use(await cluster.leader()),
  )
}

function mset(keys: number): Buffer {
  return encodeRequest([
    'MSET',
    ...Array.from({ length: 2 * keys }, (_none, at) => (at % 2 ? 'v' : `k${at}`)),
  ])
}

async function send({ options }: NodeProcess, request: Buffer): Promise<string> {
  const socket = connect(options.redisPort, options.host)
  socket.write(request)
  const [reply] = await Promise.race([once(socket, 'data'), once(socket, 'close')])
  socket.destroy()
  return `${reply}`
}

async function statusOf(
  { options }: NodeProcess,
  method: string,
  path: string,
  body: string,
): Promise<number> {
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(`http://${options.host}:${options.httpPort}/v1/${path}`, {
    method,
    headers,
    body,
  })
  await response.arrayBuffer()
  return response.status
}

test('a heap of 256 MiB is refused with a message', () => {
  const program = [join(projectRoot(), 'bin/kvorum.js'), 'config', 'check']
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--max-old-space-size=256', ...program])
  assert.notEqual(status, 0)
  assert.match(`${stdout}${stderr}`, /The JavaScript heap is limited to \d+ MiB, but a node needs/)
})

test('a command that the rest of the heap cannot hold is refused before the log', () => {
  const ballast =
    "if((await import('node:worker_threads')).isMainThread)globalThis.kept=Array.from({length:28},()=>Array(2**20).fill(0))"
  return withSmallestHeap(`--import=data:text/javascript,${encodeURIComponent(ballast)}`, async (node) => {
    assert.match(await send(node, mset(200_000)), /^-.*too little free memory for 400000 arguments/)
    assert.equal(await send(node, mset(10_000)), '+OK\r\n')
    assert.equal(await statusOf(node, 'POST', 'batch', `[${Array(1_000_000).fill('"ab"')}]`), 429)
  })
})

test('JSON objects whose names are numbers do not fill the heap', () =>
  withSmallestHeap('', async (node) => {
    const members = Array.from({ length: 50_000 }, (_none, at) => `"a${at}":{"1000":0}`)
    assert.equal(await statusOf(node, 'PUT', 'kv/k', '{}'), 201)
    assert.equal(await statusOf(node, 'PATCH', 'kv/k', `{${members}}`), 204)
    assert.ok(replyText(await node.command('GET', 'k')) === `{${members}}`)
  }))

extendedTest('the smallest heap survives many JSON bodies at once', () =>
  withSmallestHeap('', async (node) => {
    const body = `{"sql":"SELECT 1","params":[${Array(740_000).fill('{}')}]}`
    const posts = Array.from({ length: 8 }, () => statusOf(node, 'POST', 'api/sql', body))
    for (const status of await Promise.all(posts)) assert.ok(status === 400 || status === 429)
  }),
)

extendedTest('the smallest heap applies and replays the largest commands of several clients', () =>
  withSmallestHeap('', async (node) => {
    const tooLarge = mset(500_000)
    for (const reply of await Promise.all([1, 2, 3, 4, 5, 6].map(() => send(node, tooLarge))))
      assert.match(reply, /^-.*(more than 192 MiB|too little free memory)/)
    assert.equal(await send(node, mset(320_000)), '+OK\r\n')
    node.signal('SIGKILL')
    await node.exited()
    await node.restart()
    assert.equal(replyText(await node.command('GET', 'k0')), 'v')
  }),
)
