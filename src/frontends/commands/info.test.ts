/** Tests of INFO: the parts of memory, the keys of blocked clients, and ACL denials. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { eventually, fixtureFor, type RawClient } from '../../testing/frontends/frontend-fixture.ts'

const COUNTERS = {
  memtable_bytes: 5_000,
  cache_bytes: 400,
  index_bytes: 30,
  entry_cache_bytes: 2,
  pinned_bytes: 60_000,
}

async function fieldsOf(client: RawClient, section = 'memory'): Promise<Map<string, number>> {
  client.command('INFO', section)
  const text = await client.takeUntil('\r\n\r\n')
  return new Map([...text.matchAll(/^(\w+):(\d+)\r$/gm)].map(([, name = '', value]) => [name, Number(value)]))
}

test('the parts of memory are as counted, and add up to the resident memory', async (t) => {
  const executor = new FakeExecutor()
  executor.overrides = { counters: COUNTERS }
  const fixture = await fixtureFor(t, {}, executor)
  const client = await fixture.client()
  const held = { held: 0, principal: ROOT }
  fixture.frontends.frontend.gate.lines.hold(held, 7_000)
  const fields = await fieldsOf(client)
  const parts = [...fields].filter(([name]) => name.startsWith('kvorum_memory_'))
  const { kvorum_memory_program: program = 0, ...counted } = Object.fromEntries(parts)
  assert.deepEqual(counted, {
    kvorum_memory_memtables: 5_000,
    kvorum_memory_blocks: 400,
    kvorum_memory_indexes: 30,
    kvorum_memory_history: 0,
    kvorum_memory_entries: 2,
    kvorum_memory_snapshots: 60_000,
    kvorum_memory_clients: 7_000,
  })
  assert.equal(program + 72_432, fields.get('used_memory_rss'))
  // Exporters read it as a limit on the data, and warn when it is nearly reached.
  assert.equal(fields.get('maxmemory'), 0)
})

test('a part that is not resident leaves the program nothing, and no less', async (t) => {
  const executor = new FakeExecutor()
  executor.overrides = { counters: { ...COUNTERS, cache_bytes: 2 ** 50 } }
  const fixture = await fixtureFor(t, {}, executor)
  const fields = await fieldsOf(await fixture.client())
  assert.equal(fields.get('kvorum_memory_program'), 0)
})

test('a key counts once, however many clients and consumer groups wait for it', async (t) => {
  const fixture = await fixtureFor(t)
  const client = await fixture.client()
  await client.replies('XGROUP CREATE s g $ MKSTREAM', 'XGROUP CREATE s h $')
  const lines = ['BLPOP a b 0', 'BLPOP b 0', 'XREAD BLOCK 0 STREAMS s t 0 0']
  lines.push(...['g', 'h'].map((group) => `XREADGROUP GROUP ${group} c BLOCK 0 STREAMS s >`))
  for (const line of lines) (await fixture.client()).send(`${line}\r\n`)
  await eventually(() => fixture.executor.waiting.count === lines.length)
  const counts = async (): Promise<unknown[]> => {
    const fields = await fieldsOf(client, 'clients')
    return [fields.get('total_blocking_keys'), fields.get('total_blocking_keys_on_nokey')]
  }
  assert.deepEqual(await counts(), [4, 1])
  await client.replies('XADD s 1 f v')
  await eventually(() => fixture.executor.waiting.count === 2)
  assert.deepEqual(await counts(), [2, 0])
})

test('denials are counted by their reason, even if acllog-max-len keeps none of them', async (t) => {
  const fixture = await fixtureFor(t)
  const [admin, ann] = [await fixture.client(), await fixture.client()]
  await admin.replies('ACL SETUSER ann on >pw +get +publish +echo', 'CONFIG SET acllog-max-len 0')
  await ann.replies('AUTH ann wrong', 'AUTH ann pw', 'DEL a', 'DEL b', 'GET a', 'GET a', 'GET a')
  const fields = await fieldsOf(admin, 'stats')
  const counts = ['auth', 'cmd', 'key', 'channel'].map((reason) => fields.get(`acl_access_denied_${reason}`))
  assert.deepEqual(counts, [1, 2, 3, 0])
  assert.equal(await admin.replies('ACL LOG'), '*0\r\n')
  await admin.replies('CONFIG SET acllog-max-len 2')
  await ann.replies('GET a', 'GET b', 'PUBLISH c m')
  assert.match(await admin.replies('ACL LOG'), /^\*2\r\n/)
})
