/** Tests of which KV commands go through the log: those that write, and those whose reply must be stored. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KvRequest } from '../../protocol/kv.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { kvDelete, kvGet, kvIdempotency, kvPut, kvRequest, runKv } from '../../testing/engine/kv-requests.ts'
import { internalCommands } from '../commands/command-table.ts'
import { kvCommand } from './kv-command.ts'

test('only what neither changes anything nor has an idempotency key is a read', () => {
  const idempotency = kvIdempotency('once')
  const cases: readonly (readonly [Partial<KvRequest>, keyof typeof internalCommands])[] = [
    [{ then: [kvGet('k')] }, 'kvRead'],
    [{ then: [kvGet('k')], otherwise: [kvDelete('k')] }, 'kv'],
    [{ then: [kvGet('k')], otherwise: [kvPut('k', 'v')] }, 'kvPut'],
    [{ then: [kvGet('k')], idempotency }, 'kv'],
    [{ then: [kvPut('k', 'v')], idempotency }, 'kvPut'],
  ]
  for (const [parts, name] of cases) {
    assert.equal(kvCommand(0, kvRequest(parts)).spec, internalCommands[name], JSON.stringify(parts))
  }
})

test('R13: a read with an idempotency key gives its first answer again', () => {
  const client = new EngineClient()
  client.run('SET', 'k', 'first')
  const request = { then: [kvGet('k')], idempotency: kvIdempotency('once') }
  const first = runKv(client, request)
  client.run('SET', 'k', 'second')
  assert.deepEqual(runKv(client, request), { ...first, replayed: true })
  assert.equal(runKv(client, { then: [kvGet('k')] }).results[0]?.item?.value?.toString(), 'second')
})
