/**
 * Tests of memtable key order: a range gets all its keys, and never pays for keys across the system/client boundary.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { expiryRangeUntil } from '../../engine/keyspace/expiry-index.ts'
import { recordPrefix } from '../../engine/keyspace/keys.ts'
import { patch } from '../../testing/patch.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import { Arena } from './arena.ts'
import { hashKey } from './hash.ts'
import { Memtable } from './memtable.ts'

const SYSTEM = '\0\0\0\0'
const CLIENTS = '\0\0\0\x01'
const KEYS = [
  '',
  '\0',
  SYSTEM,
  `${SYSTEM}\x01a`,
  `${SYSTEM}\xff`,
  CLIENTS,
  `${CLIENTS}\x01a`,
  '\0\0\x01',
  'a',
]

function keysOf(memtable: Memtable, from: string, to: string | null): string[] {
  return memtable.orderedRuns(from, to).flatMap((run) => Array.from(run.addresses, (_, at) => run.key(at)))
}

test('the runs for a range hold each of its keys once, wherever it begins and ends', () => {
  const memtable = new Memtable()
  for (const key of KEYS.toReversed()) memtable.put(key, hashKey(key), 1, null)
  for (const from of KEYS) {
    for (const to of [...KEYS, null]) {
      const isWithin = (key: string): boolean => key >= from && (to === null || key < to)
      const found = keysOf(memtable, from, to).filter(isWithin)
      assert.deepEqual(found.sort(), KEYS.filter(isWithin), JSON.stringify([from, to]))
    }
  }
})

test('keys that are added a few at a time between range reads stay in order', () => {
  const memtable = new Memtable()
  const keys: string[] = []
  for (let n = 0; n < 600; n++) {
    const key = `k${(n * 7919) % 601}`
    keys.push(key)
    memtable.put(key, hashKey(key), 1, null)
    if (n % 7 < 2) assert.deepEqual(keysOf(memtable, 'k', null), keys.toSorted())
  }
})

test('to look for what is due compares no keys of clients', (t) => {
  let compared = 0
  const count = (order: Arena['order']): Arena['order'] =>
    function (this: Arena, a, b) {
      compared++
      return order.call(this, a, b)
    }
  t.after(patch(Arena.prototype, 'order', count))
  const due = expiryRangeUntil(1_000)
  const comparedFor = (to: string | null): number => {
    const store = new StoreFixture({ memtableBytes: 2 ** 20 }).open()
    compared = 0
    for (let n = 0; n < 100; n++) {
      store.put(`${recordPrefix(1)}${n}`, Buffer.from('value'))
      store.range(due.from, to, 1)
    }
    return compared
  }
  assert.equal(comparedFor(due.to), 0)
  assert.ok(comparedFor(null) > 100)
})
