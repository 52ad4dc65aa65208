/** Tests of Q11: however a query ends, it releases its memory and its snapshot. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { ENDLESS, EXPENSIVE_SCHEMA, list, OVERSIZED } from '../../testing/queries/expensive-queries.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { SqlMemoryPool } from '../runtime/query-memory.ts'

/** `held` returns the bytes of query memory and the number of pins that are in use. */
async function watchedNode(t: TestContext): Promise<{ node: SqlNode; held: () => [number, number] }> {
  const node = new SqlNode({ clock: realClock })
  await node.rows(EXPENSIVE_SCHEMA)
  const opened = t.mock.method(SqlMemoryPool.prototype, 'open')
  const { store } = node.executor
  const pin = store.pin.bind(store)
  const pins = new Set<object>()
  store.pin = () => {
    const state = pin()
    const release = state.release.bind(state)
    pins.add(state)
    state.release = () => {
      pins.delete(state)
      release()
    }
    return state
  }
  return {
    node,
    held: () => [(must(opened.mock.calls[0], 'query').this as SqlMemoryPool).bytes, pins.size],
  }
}

test('Q11: a query whose client disconnects stops and releases everything', async (t) => {
  const { node, held } = await watchedNode(t)
  for (const [name, text] of Object.entries(ENDLESS)) {
    const session = { id: 0, closed: false, lastWrite: 0 }
    const running = node.answer(text, [], { session })
    for (let i = 0; i < 5; i++) assert.deepEqual(await node.rows('SELECT k FROM one WHERE k = 1'), [[1]])
    session.closed = true
    const { error } = await running
    assert.equal(error?.kind === 'sql' && error.failure.code, 'QUERY_TIMEOUT', name)
    assert.deepEqual(held(), [0, 0], name)
  }
})

test('Q11: a query that fails or stops early releases everything', async (t) => {
  const { node, held } = await watchedNode(t)
  const join = 'FROM many a JOIN many b ON a.k = b.n'
  for (const [text, outcome] of [
    [`SELECT 1 / (b.k - 4000) ${join}`, /division by zero/],
    [`SELECT (SELECT b.k ${join} WHERE a.k = one.k) FROM one`, /more than one row/],
    [`WITH c AS (SELECT b.k ${join}) SELECT * FROM c, c d LIMIT 1`, /^rows$/],
    [`SELECT EXISTS (SELECT DISTINCT b.k ${join})`, /^rows$/],
    [`EXPLAIN ANALYZE SELECT 1 ${join} LIMIT 1`, /^rows$/],
    [OVERSIZED['long values in one group'] as string, /limit queryBytes/],
  ] as const) {
    assert.match(await node.message(text), outcome, text)
    assert.deepEqual(held(), [0, 0], text)
  }
})

test('Q11: a point read whose keys are too large fails, and releases its plan', async (t) => {
  const { node, held } = await watchedNode(t)
  await node.rows('CREATE TABLE pairs (a TEXT, b INT, PRIMARY KEY (a, b))')
  // A query with RANDOM() first waits for ids, so nothing up the stack would catch its error.
  for (const item of ['b', 'RANDOM()']) {
    const text = `SELECT ${item} FROM pairs WHERE a = $1 AND b IN (${list(5_000, String)})`
    await assert.rejects(node.rows(text, 'x'.repeat(1_000_000)), { code: 'MEMORY_LIMIT' }, item)
    assert.deepEqual(held(), [0, 0], item)
  }
})
