/** Tests that the entry cache frees an evicted entry immediately, although it removes the slot only later. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { EntryKind, encodeEntry } from '../../protocol/entry.ts'
import { collectGarbage } from '../../testing/garbage.ts'
import { CacheMeter, EntryCache } from './entry-cache.ts'

test('an entry that is forgotten does not stay in memory', async () => {
  const cache = new EntryCache(new CacheMeter())
  const refs = [1, 2, 3].map((index) => {
    const entry = encodeEntry(0, 1, index, EntryKind.commands, [])
    cache.push(entry)
    return new WeakRef(entry)
  })
  cache.dropFirst()
  await setImmediate()
  collectGarbage()
  assert.deepEqual(
    refs.map((ref) => ref.deref()?.index),
    [undefined, 2, 3],
  )
  assert.equal(cache.first, 2)
})
