/** Tests of how the client joins lock queues, against real frontends whose responses the tests delay or lose. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { until } from '../../testing/processes/wait.ts'
import { connect } from '../web.ts'

type Send = () => Promise<Response>

const ttlMs = 3_600_000

/** A client whose requests to /v1/locks pass through `state.onJoin`. */
async function open(t: TestContext) {
  const fixture = await fixtureFor(t)
  const state = { onJoin: (send: Send, _signal: AbortSignal) => send(), paths: [] as string[] }
  const client = await connect(`127.0.0.1:${fixture.frontends.httpPort}`, {
    fetch: (url, init) => {
      const { pathname } = new URL(url)
      state.paths.push(pathname.replace(/\d+$/, 'ID'))
      // A request that has left cannot be called back.
      const send = () => fetch(url, { ...init, signal: null })
      return pathname === '/v1/locks' ? state.onJoin(send, init.signal as AbortSignal) : send()
    },
  })
  t.after(() => client.close())
  state.paths.length = 0
  const waiters = async (): Promise<number> =>
    (await fixture.http('/v1/kv?prefix=job')).json<{ items: unknown[] }>().items.length
  return { client, state, waiters }
}

test('a free lock takes one request and its release another, and the key is reused only after that', async (t) => {
  const { client, state } = await open(t)
  const first = await client.lock('job', { ttlMs })
  await first.release()
  const second = await client.lock('job', { ttlMs })
  assert.deepEqual(state.paths, ['/v1/locks', '/v1/leases/ID', '/v1/locks'])
  assert.deepEqual([second.held.key, second.token > first.token], [first.held.key, true])
  assert.deepEqual([first.signal.reason.code, second.signal.aborted], ['LEASE_GONE', false])
  // Releasing the first again must not free the key of the second.
  await first.release()
  assert.equal(await client.tryLock('job', { ttlMs }), undefined)
  assert(!state.paths.includes('/v1/leases'))
  const holds = async ({ held }: typeof first) => (await client.transaction().if(held).commit()).succeeded
  assert.deepEqual([await holds(first), await holds(second)], [false, true])
})

test('a key that was detached from its lease keeps the lock, even against the client that created it', async (t) => {
  const { client } = await open(t)
  const lock = await client.lock('job', { ttlMs })
  await client.set(lock.held.key, 'detached')
  await lock.release()
  assert.equal(await client.tryLock('job', { ttlMs }), undefined)
  await client.delete(lock.held.key)
  assert.notEqual(await client.tryLock('job', { ttlMs }), undefined)
})

for (const code of ['ABORTED', 'CLOSED']) {
  test(`a call that ends with ${code} while its response is on the way leaves the queue first`, async (t) => {
    const { client, state, waiters } = await open(t)
    const giveUp = new AbortController()
    state.onJoin = async (send) => {
      const response = await send()
      if (code === 'ABORTED') giveUp.abort()
      else client.close()
      return response
    }
    await assert.rejects(client.lock('job', { ttlMs, signal: giveUp.signal }), { code })
    assert.equal(await waiters(), 0)
  })
}

test('a write that is applied only after its call was aborted is withdrawn', async (t) => {
  const { client, state, waiters } = await open(t)
  const giveUp = new AbortController()
  let late: Send = () => assert.fail('nothing was sent')
  state.onJoin = (send, signal) => {
    late = send
    giveUp.abort()
    return new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
  }
  await assert.rejects(client.lock('job', { ttlMs, signal: giveUp.signal }), { code: 'ABORTED' })
  await until('a second look for the key', () => state.paths.filter((path) => path === '/v1/txn').length >= 2)
  assert.equal(((await (await late()).json()) as { alone: boolean }).alone, true)
  await until('the withdrawal', async () => (await waiters()) === 0)
})

test('a lost response is replayed, and one that never arrives is withdrawn', async (t) => {
  const { client, state, waiters } = await open(t)
  let losses = 1
  state.onJoin = async (send) => {
    const response = await send()
    return losses-- > 0 ? new Response('', { status: losses > 0 ? 500 : 502 }) : response
  }
  const lock = await client.tryLock('job', { ttlMs })
  assert.deepEqual([lock !== undefined, await waiters()], [true, 1])
  await lock?.release()
  losses = 2
  await assert.rejects(client.lock('job', { ttlMs }), { code: 'BAD_ANSWER', outcome: 'unknown' })
  await until('the withdrawal', async () => (await waiters()) === 0)
})
