/** Tests of range reads: a page of keys shows one state, whatever is applied while the store loads it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import type { Callback } from '../../storage/disk.ts'
import type { Pin, RowRange, Store } from '../../storage/lsm/types.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import type { OrderedSession, PendingRead } from './pending.ts'
import { ReadRunner } from './read-runner.ts'

test('R11: a page of SCAN under way while databases are swapped is of the database as it is then', () => {
  const client = new EngineClient(new MapStore({ random: new SeededRandom(1) }))
  const loads: (() => void)[] = []
  const fetch = (keys: readonly string[], ranges: readonly RowRange[], done: Callback<Pin>) => {
    loads.push(() => {
      client.store.fetch(keys, ranges)
      done(null, client.store)
    })
  }
  const store = { fetch } as unknown as Store
  const runner = new ReadRunner({
    staleMs: () => 0,
    slicedReplyBytes: 100,
    engine: client.engine,
    store,
    queue: { hasTime: () => true, push: () => {} },
    rttMs: () => NaN,
    atBoundary: (_deadlineMs, done) => done(true),
    wantTick: () => {},
  })
  client.run('SET', 'zero', '1')
  client.database = 1
  client.run('SET', 'one', '1')

  client.store.missShare = 1
  const session: OrderedSession = { id: 1, closed: false, lastWrite: 0, newestWrite: null, reads: [] }
  const replies: string[] = []
  const read: PendingRead = {
    session,
    command: { ...must(client.command('SCAN', '0'), 'SCAN'), database: 0 },
    consistency: 'linearizable',
    deadlineMs: 1_000,
    done: ({ reply }) => replies.push(String(reply)),
    after: null,
    nowMs: 0,
    rules: null,
  }
  session.reads.push(read)
  runner.serve(read)
  assert.equal(loads.length, 1)
  client.run('SWAPDB', '0', '1')
  while (loads.length > 0) loads.shift()?.()
  assert.deepEqual(replies, ['*2\r\n$1\r\n0\r\n*1\r\n$3\r\none\r\n'])
})
