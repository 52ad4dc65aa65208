/** Round-trip tests of change records and tombstones. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tableOf } from '../../testing/sql/tables.ts'
import { DELETED_COLUMN, SEQ_COLUMN } from '../schema/definition.ts'
import { DeletedRow, encodeChange, encodeTombstone, readChange, readTombstone } from './changes.ts'
import { encodeKey } from './key-codec.ts'
import { keyTypesOf } from './layout.ts'
import { TableKeyspace } from './storage-keys.ts'

test('a change names its key', () => {
  assert.deepEqual(readChange(encodeChange(true, '\0\xffk')), { isDeletion: true, key: '\0\xffk' })
  assert.deepEqual(readChange(encodeChange(false, '')), { isDeletion: false, key: '' })
})

test('a deleted row shows its key and when it was deleted', () => {
  const table = tableOf([{ type: { kind: 'text' } }, { type: { kind: 'int' } }, {}], { primaryKey: [2, 1] })
  const bytes = encodeTombstone(2 ** 53 - 1, 9)
  assert.deepEqual(readTombstone(bytes), { seq: 2 ** 53 - 1, born: 9 })
  const row = new DeletedRow().set(
    table,
    TableKeyspace.of(table, '').deleted(encodeKey(keyTypesOf(table), [5, 'a'])),
    bytes,
  )
  assert.deepEqual(
    [1, 2, 3, SEQ_COLUMN, DELETED_COLUMN].map((id) => row.at(id)),
    ['a', 5, null, 2 ** 53 - 1, true],
  )
})
