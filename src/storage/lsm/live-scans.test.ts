/** Tests of a fetch of many ranges, as the foreign key check of a large DELETE makes one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { intercept } from '../../testing/patch.ts'
import { numberedKey, openedStore } from '../../testing/storage/store-fixture.ts'
import { LiveScan } from './live-scan.ts'
import type { Pin } from './types.ts'

const rangeOf = (i: number, limit = 1) => ({
  from: numberedKey(i),
  to: numberedKey(i + 1),
  limit,
  valueBytes: 1,
})
const rangesOf = (length: number) => Array.from({ length }, (_none, i) => rangeOf(i))

test('R2: 20,000 ranges are fetched in many event-loop iterations', () => {
  const fixture = openedStore()
  let isFetched = false
  fixture.store.fetch([], rangesOf(20_000), (error, _) => {
    isFetched = error === null
  })
  let events = 0
  for (; !isFetched; events++) assert.ok(fixture.world.step())
  assert.ok(events > 100, `${events} events`)
})

test('a read or write visits only the pinned ranges that it concerns', (t) => {
  const fixture = openedStore()
  const { store } = fixture
  fixture.wait<Pin>((done) => store.fetch([], [...rangesOf(500), rangeOf(400, 2), rangeOf(400)], done))
  const calls: string[] = []
  for (const method of ['onPut', 'covers', 'step'] as const)
    t.after(
      intercept(LiveScan.prototype, method, ({ original }, ...args) => {
        calls.push(method)
        return Reflect.apply(original, null, args)
      }),
    )
  const { from, to } = rangeOf(400)
  fixture.entry(1, { [`${from}a`]: 'a', [`${from}b`]: 'b' })
  assert.equal(
    store
      .range(from, to, 2, 1)
      .map(({ value }) => value)
      .join(),
    'a,b',
  )
  assert.deepEqual(calls, ['onPut', 'onPut', 'covers'])
})

test('R2: a range that loses its row while later ones are fetched is read again', (t) => {
  const fixture = openedStore()
  const { store } = fixture
  const { from, to } = rangeOf(0)
  fixture.entry(1, { [`${from}a`]: 'a', [`${from}b`]: 'b' })
  let steps = 0
  t.after(
    intercept(LiveScan.prototype, 'step', ({ original }, budget) => {
      if (++steps === 300) fixture.entry(2, { [`${from}a`]: null })
      return original(budget)
    }),
  )
  fixture.wait<Pin>((done) => store.fetch([], rangesOf(500), done))
  assert.equal(steps, 501)
  assert.equal(`${store.range(from, to, 1, 1)[0]?.value}`, 'b')
  assert.equal(steps, 501)
})
