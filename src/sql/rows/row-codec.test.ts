/** Tests that rows read back as they were written, under every later schema version. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { COLUMN_TYPES, pick, randomValue } from '../../testing/sql/random-values.ts'
import { columnOf, tableOf } from '../../testing/sql/tables.ts'
import {
  type ColumnDefinition,
  DELETED_COLUMN,
  SEQ_COLUMN,
  type TableDefinition,
} from '../schema/definition.ts'
import { castValue } from '../types/cast.ts'
import type { Value } from '../types/value.ts'
import { isSameInKeys, isWidening } from '../types/widening.ts'
import { encodeKey } from './key-codec.ts'
import { keyTypesOf } from './layout.ts'
import { encodeRow, StoredRow } from './row-codec.ts'
import { TableKeyspace } from './storage-keys.ts'

describe('stored rows', () => {
  test('give back every value, also after columns were added, dropped and changed', () => {
    const random = new SeededRandom(3)
    for (let i = 0; i < 300; i++) {
      let definition = tableOf(
        Array.from({ length: 1 + random.below(12) }, () => ({ type: pick(random, COLUMN_TYPES) })),
      )
      const values = new Map<number, Value>()
      for (const { id, type } of definition.columns) {
        values.set(id, id > 1 && random.below(4) === 0 ? null : randomValue(random, type))
      }
      const storageKey = TableKeyspace.of(definition, '').row(
        encodeKey(keyTypesOf(definition), [values.get(1) as Value]),
      )
      const bytes = encodeRow(definition, (id) => values.get(id) as Value, 2 ** 53 - 1, 5)
      const row = new StoredRow()
      for (let version = 1; version < 5; version++) {
        row.set(definition, storageKey, bytes)
        assert.deepEqual([row.seq, row.born, row.at(SEQ_COLUMN)], [2 ** 53 - 1, 5, 2 ** 53 - 1])
        assert.equal(row.at(DELETED_COLUMN), false)
        for (const { id, droppedIn } of definition.columns) {
          const wanted = values.get(id) as Value
          if (typeof wanted === 'string' && droppedIn === 0) {
            const other = `${wanted.slice(0, -1)}?`
            assert.equal(row.hasText(id, wanted, Buffer.from(wanted)), true)
            assert.equal(row.hasText(id, other, Buffer.from(other)), wanted.endsWith('?'))
          }
          if (droppedIn === 0) assert.deepEqual(row.at(id), id === 1 && Object.is(wanted, -0) ? 0 : wanted)
        }
        definition = changed(definition, version + 1)
      }

      /** Drops one column, widens others and adds one. */
      function changed(before: TableDefinition, version: number): TableDefinition {
        const type = pick(random, COLUMN_TYPES)
        const id = before.columns.length + 1
        const added = columnOf(id, { type, addedIn: version, initial: randomValue(random, type) })
        values.set(added.id, added.initial)
        const gone = 2 + random.below(before.columns.length)
        const columns = before.columns.map((each) => {
          if (each.droppedIn !== 0) return each
          return each.id === gone ? { ...each, droppedIn: version } : widened(each, version)
        })
        return { ...before, version, columns: [...columns, added] }
      }

      function widened(column: ColumnDefinition, version: number): ColumnDefinition {
        const type = pick(random, COLUMN_TYPES)
        if (!isWidening(column.type, type) || (column.id === 1 && !isSameInKeys(column.type, type)))
          return column
        values.set(column.id, castValue(values.get(column.id) as Value, column.type, type))
        const earlier = [...column.earlier, { type: column.type, before: version }]
        return { ...column, type, earlier, initial: castValue(column.initial, column.type, type) }
      }
    }
  })

  test('of a table without a primary key have a number as their key', () => {
    const definition = tableOf([{}], { primaryKey: [] })
    const storageKey = TableKeyspace.of(definition, '').row(encodeKey(keyTypesOf(definition), [42]))
    const bytes = encodeRow(definition, () => 'a', 1, 1)
    const row = new StoredRow().set(definition, storageKey, bytes)
    const copy = row.copy()
    row.set(definition, TableKeyspace.of(definition, '').row('12345678'), bytes.fill(0xff, 4))
    assert.deepEqual([copy.key, copy.at(1), copy.seq], [[42], 'a', 1])
    assert.ok(copy.size > bytes.length)
  })
})
