/** Test of ioredis and node-redis in Sentinel mode. `npm run tool -- programs sentinel` runs more clients. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_REFUSALS } from '../processes/cluster.ts'
import { runSentinelFailover, SENTINEL_CLIENTS } from './sentinel-failover.ts'

test('clients in Sentinel mode lose no write and see no error when their node is killed', async () => {
  const clients = SENTINEL_CLIENTS.filter(({ name }) => name === 'ioredis5' || name === 'redis6')
  const results = await runSentinelFailover({ clients, fault: 'kill', rounds: 1, flags: NO_REFUSALS })
  assert.deepEqual(
    results.map(({ errors }) => errors),
    [[], []],
  )
})
