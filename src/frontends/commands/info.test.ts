/** Tests of INFO memory: each part matches its counter, and the parts add up to the resident memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { fixtureFor, type RawClient } from '../../testing/frontends/frontend-fixture.ts'

const COUNTERS = {
  memtable_bytes: 5_000,
  cache_bytes: 400,
  index_bytes: 30,
  entry_cache_bytes: 2,
  pinned_bytes: 60_000,
}

async function memoryOf(client: RawClient): Promise<Map<string, number>> {
  client.command('INFO', 'memory')
  const text = await client.takeUntil('\r\n\r\n')
  return new Map([...text.matchAll(/^(\w+):(\d+)\r$/gm)].map(([, name = '', value]) => [name, Number(value)]))
}

test('the parts of memory are as counted, and add up to the resident memory', async (t) => {
  const executor = new FakeExecutor()
  executor.overrides = { counters: COUNTERS }
  const fixture = await fixtureFor(t, {}, executor)
  const client = await fixture.client()
  const held = { held: 0 }
  fixture.frontends.frontend.gate.lines.hold(held, 7_000)
  const fields = await memoryOf(client)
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
  const fields = await memoryOf(await fixture.client())
  assert.equal(fields.get('kvorum_memory_program'), 0)
})
