/** Tests of range reads that merge stored rows with the staged changes of the executing command. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { LEGACY_LIMITS } from '../history/limits.ts'
import { CommandAborted } from './abort.ts'
import { Rows } from './rows.ts'
import { Work } from './work.ts'

const SEED = 6
const VALUE = Buffer.from('x')

const key = fc.integer({ min: 10, max: 59 }).map(String)

function begin(store: MapStore): Rows {
  const work = new Work(new CostMeter())
  work.begin('transaction', false)
  const rows = new Rows(store, work)
  rows.begin(true)
  return rows
}

test('a range holds the first rows that live, whatever the command put or deleted', async () => {
  const changes = fc.array(fc.tuple(key, fc.boolean()), { maxLength: 60 })
  const ranges = fc.array(fc.tuple(key, key, fc.integer({ min: 1, max: 60 })), { maxLength: 6 })
  await fc.assert(
    fc.property(fc.uniqueArray(key), changes, ranges, (stored, changed, asked) => {
      const store = new MapStore()
      for (const one of stored) store.put(one, VALUE)
      const rows = begin(store)
      const living = new Set(stored)
      for (const [one, isPut] of changed) {
        rows.put(one, isPut ? VALUE : null)
        if (isPut) living.add(one)
        else living.delete(one)
      }
      for (const [from, to, limit] of asked) {
        const expected = [...living].filter((one) => one >= from && one < to).sort()
        const found = rows.range(from, to, limit, 1).map((row) => row.key)
        assert.deepEqual(found, expected.slice(0, limit))
      }
    }),
    { seed: SEED, numRuns: 500 },
  )
})

test('C13: a range reads no more than it gives, however much was put; what was deleted counts as looked at', () => {
  const store = new MapStore()
  const names = Array.from({ length: 4_000 }, (_, i) => String(10_000 + i))
  for (const name of names) store.put(name, VALUE)
  let read = 0
  const { range } = store
  store.range = (...args) => {
    const found = range.apply(store, args)
    read += found.length
    return found
  }
  const rows = begin(store)
  for (const name of names) rows.put(`${name}+`, VALUE)
  for (let i = 0; i < 100; i++) assert.equal(rows.range('1', '2', 10, 1).length, 10)
  assert.ok(read <= 1_000, `${read} rows were read`)
  for (const name of names) {
    rows.put(name, null)
    rows.put(`${name}+`, null)
  }
  const passes = Math.floor(LEGACY_LIMITS.transactionRows / names.length)
  assert.throws(() => {
    for (let i = 0; i < passes; i++) assert.equal(rows.range('1', '2', 10, 1).length, 0)
  }, CommandAborted)
})

test('a repeated row is looked up once, costs as much as any other, and follows every change', (t) => {
  const store = new MapStore()
  const meter = new CostMeter()
  const rows = new Rows(store, new Work(meter), meter)
  const command = (run: () => unknown) => {
    const before = meter.cost
    rows.begin(true)
    const value = String(run())
    rows.commit()
    return { value, cost: meter.cost - before }
  }
  const read = () => command(() => rows.getRepeated('k'))
  store.put('k', VALUE)
  const plain = command(() => rows.get('k'))
  assert.ok(plain.cost > 0)
  const lookups = t.mock.method(store, 'get')
  assert.deepEqual(read(), plain)
  command(() => rows.put('other', VALUE))
  assert.deepEqual(read(), plain)
  assert.equal(lookups.mock.callCount(), 1)

  command(() => rows.put('k', Buffer.from('put')))
  assert.equal(read().value, 'put')
  command(() => rows.putBlind(['k'], null))
  assert.equal(read().value, 'null')
  store.put('k', Buffer.from('snapshot'))
  rows.beginEntry()
  assert.equal(read().value, 'snapshot')
})
