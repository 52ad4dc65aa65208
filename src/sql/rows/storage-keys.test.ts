/** Tests that the storage keys of a table are contiguous, grouped by owner and then by kind. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keySuffix, kindAt, kinds, ownerAt, seqOfChange, TableKeyspace } from './storage-keys.ts'

const SHARED = { id: 7, kind: 'shared' } as const
const OWNED = { id: 7, kind: 'user' } as const
/** In sort order. */
const OWNERS = ['a', 'a\0', 'a\0b', 'a\x01', 'ab', 'é', '\u{10ffff}']
const ALL = [TableKeyspace.of(SHARED, ''), ...OWNERS.map((owner) => TableKeyspace.of(OWNED, owner))]

test('every place is in the range of its kind and owner, and in no other', () => {
  ALL.forEach((keyspace, at) => {
    const made = [
      [kinds.row, keyspace.row('\xff\xff')],
      [kinds.change, keyspace.change(2 ** 53 - 1)],
      [kinds.facts, keyspace.metadataKey],
      [kinds.deleted, keyspace.deleted('')],
      [kinds.file, keyspace.file(2 ** 32 - 1)],
      [kinds.index, `${keyspace.index(65_535)}\xff`],
    ] as const
    for (const [kind, storageKey] of made) {
      assert.deepEqual([kindAt(storageKey), ownerAt(storageKey)], [kind, ['', ...OWNERS][at]])
      for (const other of Object.values(kinds)) {
        ALL.forEach((others, i) => {
          const { from, to } = others.range(other)
          const isIn = storageKey >= from && storageKey < to
          assert.equal(isIn, other === kind && i === at, `${kind} of ${at} and ${other} of ${i}`)
          if (i > at) assert.ok(storageKey < from)
        })
        assert.ok(storageKey < TableKeyspace.of({ ...SHARED, id: 8 }, '').range(other).from)
      }
    }
    assert.equal(keySuffix(keyspace.row('\0\x01key')), '\0\x01key')
  })
})

test('rows that have owners have no place without one, and others none with one', () => {
  assert.throws(() => TableKeyspace.of(OWNED, ''), /user table 7/)
  assert.throws(() => TableKeyspace.of({ id: 7, kind: 'stream' }, ''), /stream table 7/)
  assert.throws(() => TableKeyspace.of(SHARED, 'a'), /shared table 7/)
})

test('changes are found by their seqs', () => {
  for (const keyspace of ALL) {
    for (const seq of [0, 1, 2 ** 24, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1]) {
      assert.equal(seqOfChange(keyspace.change(seq)), seq)
    }
    const isIn = (seq: number, after: number, upTo?: number): boolean => {
      const { from, to } = keyspace.changes(after, upTo)
      const storageKey = keyspace.change(seq)
      return storageKey >= from && storageKey < to
    }
    assert.deepEqual(
      [5, 6, 7, 8].map((seq) => isIn(seq, 5, 7)),
      [false, true, true, false],
    )
    assert.ok(isIn(2 ** 53 - 1, 5))
  }
})
