/** Tests of the live store's restarts, notifications and lifetime, against scripted nodes. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { REFUSE_MILLISECONDS } from '../../protocol/milliseconds.ts'
import { ScriptedLive } from '../../testing/clients/scripted-live.ts'
import { until } from '../../testing/processes/wait.ts'

const TOO_OLD = { type: 'error', code: 'RESUME_TOO_OLD' }

function observe(t: TestContext, nodes: ScriptedLive) {
  const store = nodes.client.liveStore('TABLE t')
  const seen: string[] = []
  t.after(
    store.subscribe(({ rows, isLoading }) =>
      seen.push(isLoading ? 'loading' : `${rows.map(({ id }) => id)}`),
    ),
  )
  return { store, seen, shows: (ids: string) => until(ids, () => seen.at(-1) === ids) }
}

test('a node of the previous release is asked without the option that it does not know', async (t) => {
  const nodes = new ScriptedLive()
  const detail = `a parameter is "${REFUSE_MILLISECONDS}"; wanted from, restart, sql`
  nodes.respond = ({ searchParams }) =>
    searchParams.has(REFUSE_MILLISECONDS)
      ? Response.json({ code: 'BAD_REQUEST', detail }, { status: 400 })
      : undefined
  const store = nodes.client.liveStore({ text: 'SELECT * FROM t WHERE n < $1', params: [1_700_000_000_000] })
  t.after(store.subscribe(() => {}))
  const stream = await nodes.stream(0)
  assert.equal(stream.url.searchParams.get('restart'), 'true')
  stream.start(1)
  await until('the row', () => store.getSnapshot().rows.length === 1)
})

test('a restart stays at its node, never shows no rows, and keeps those that have not changed', async (t) => {
  const retries: unknown[] = []
  const nodes = new ScriptedLive({ onRetry: (error) => retries.push(error) })
  const { store, seen, shows } = observe(t, nodes)
  const first = await nodes.stream(0)
  first.start(1, 2, 3)
  await shows('1,2,3')
  const { rows, columns } = store.getSnapshot()
  first.send(TOO_OLD)
  const second = await nodes.stream(1)
  assert.equal(second.url.href, 'http://a:8080/v1/live?sql=TABLE%20t&restart=true')
  second.start(1, 3)
  await shows('1,3')
  assert.equal(store.getSnapshot().rows[1], rows[2])
  assert.equal(store.getSnapshot().columns, columns)
  assert.deepEqual([seen, retries], [['loading', '1,2,3', '1,3'], []])
})

test('a reconnection resumes, and changes that arrive together cause one notification', async (t) => {
  const nodes = new ScriptedLive()
  const { seen, shows } = observe(t, nodes)
  const first = await nodes.stream(0)
  first.start(1)
  await shows('1')
  first.close()
  const second = await nodes.stream(1)
  assert.equal(second.url.searchParams.get('from'), '1')
  for (const id of [2, 3, 4]) second.insert(id)
  await shows('1,2,3,4')
  assert.deepEqual(seen, ['loading', '1', '1,2,3,4'])
})

test('a query that keeps failing after its first messages is retried with backoff', async (t) => {
  const nodes = new ScriptedLive()
  const lines = [{ type: 'subscription_ack', schema: [] }, TOO_OLD].map((one) => `${JSON.stringify(one)}\n`)
  let requests = 0
  nodes.respond = () => (++requests <= 6 ? new Response(lines.join('')) : undefined)
  const random = t.mock.method(Math, 'random', () => 0.5)
  observe(t, nodes)
  await nodes.stream(0)
  // Only a pause draws a random number. There is none until the third failure.
  assert.equal(random.mock.callCount(), 4)
})

test('subscribers share one query, which ends with the last of them and can start again', async () => {
  const nodes = new ScriptedLive()
  const { subscribe, getSnapshot } = nodes.client.liveStore('TABLE t')
  const listener = () => {}
  const [one, two] = [subscribe(listener), subscribe(listener)]
  const stream = await nodes.stream(0)
  one()
  stream.start(1)
  await until('the row', () => getSnapshot().rows.length === 1)
  stream.insert(2)
  two()
  await until('the end', () => stream.signal.aborted)
  assert.deepEqual([getSnapshot().isLoading, getSnapshot().rows, nodes.streams.length], [true, [], 1])
  const three = subscribe(listener)
  ;(await nodes.stream(1)).start(5)
  await until('the other row', () => getSnapshot().rows[0]?.id === 5)
  three()
})
