/**
 * redis_exporter with `-check-streams`: its metrics of streams, groups and consumers from the server that REDIS_URL
 * names must equal those from redis-server after the same commands.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { until, url } from './server.mjs'

const REDIS = fileURLToPath(new URL('../../../.tmp/redis-7.4/bin/redis-server', import.meta.url))
const COMMANDS = `${Array.from({ length: 250 }, (_, at) => `XADD orders:new ${at + 1}-0 n ${at}`).join('\n')}
XGROUP CREATE orders:new billing 0
XGROUP CREATE orders:new shipping $
XGROUP CREATECONSUMER orders:new shipping idle
XREADGROUP GROUP billing ann COUNT 30 STREAMS orders:new >
XREADGROUP GROUP billing bob COUNT 12 STREAMS orders:new >
XACK orders:new billing 1-0 2-0 31-0
XAUTOCLAIM orders:new billing eve 0 0 COUNT 5
XGROUP CREATE orders:empty billing $ MKSTREAM
SELECT 3
XADD orders:old 1-0 a 1
XADD orders:old 2-0 a 2
XADD orders:old 3-0 a 3
XGROUP CREATE orders:old audit 0
XREADGROUP GROUP audit ann COUNT 1 STREAMS orders:old >
XDEL orders:old 2-0
`

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  await once(server.close(), 'close')
  return port
}

function start(context, command, args) {
  const child = spawn(command, args, { stdio: 'ignore' })
  context.after(() => child.kill('SIGKILL'))
}

/** Idle times need only be plausible. So does the size of Redis' radix tree, which Kvorum estimates. */
async function streamMetrics(context, server) {
  const address = `127.0.0.1:${await freePort()}`
  const streams = ['-check-streams', 'orders:*,db3=orders:*']
  start(context, 'prometheus-redis-exporter', [
    '-redis.addr',
    server,
    '-web.listen-address',
    address,
    ...streams,
  ])
  const scrape = async () => (await fetch(`http://${address}/metrics`)).text()
  await until('the server to be up', async () => /^redis_up 1$/m.test(await scrape().catch(() => '')))
  execFileSync('redis-cli', ['-u', server], { input: COMMANDS })
  return (await scrape())
    .split('\n')
    .filter((line) => /^redis_(stream_|up |exporter_last_scrape_error)/.test(line))
    .map((line) => line.replace(/(idle_seconds.*) [1-5]?\d(\.\d+)?$/, '$1 under a minute'))
    .map((line) => line.replace(/(radix_tree_nodes.*) [1-9]$/, '$1 a few'))
}

test('the metrics of streams equal those of redis-server', async (context) => {
  const port = await freePort()
  start(context, REDIS, ['--port', `${port}`, '--bind', '127.0.0.1', '--save', ''])
  const expected = await streamMetrics(context, `redis://127.0.0.1:${port}`)
  assert.match(expected.join('\n'), /consumer_messages_pending\{consumer="eve".* 5$/m)
  assert.deepEqual(await streamMetrics(context, url), expected)
  context.diagnostic(`${expected.length} samples`)
})
