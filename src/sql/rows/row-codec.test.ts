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

  test('read integer keys from the bytes before the row, whoever owns it', () => {
    const random = new SeededRandom(4)
    const type = { kind: 'bigint' } as const
    for (const owner of ['', 'ann', 'a\0\x01b']) {
      const definition = tableOf([{ type }, { type }], {
        primaryKey: [1, 2],
        kind: owner === '' ? 'shared' : 'user',
      })
      for (let i = 0; i < 200; i++) {
        const values = [randomValue(random, type), randomValue(random, type)]
        const key = TableKeyspace.of(definition, owner).row(encodeKey([type, type], values))
        const bytes = Buffer.concat([
          Buffer.from(`...${key}`, 'latin1'),
          encodeRow(definition, () => null, 1, 1),
        ])
        const record = { key: '', keyStart: 3, bytes, start: 3 + key.length, end: bytes.length }
        const row = new StoredRow().read(definition, record)
        assert.deepEqual([row.at(1), row.at(2)], values)
      }
    }
  })

  test('do not confuse short texts that differ in one character', () => {
    const definition = tableOf([{}], { primaryKey: [] })
    const texts = [...'abcdefgh'].flatMap((_, at, all) =>
      ['x', 'é', 'Ã©'].map((other) => all.with(at, other).join('')),
    )
    const row = new StoredRow()
    for (const text of texts.flatMap((one) => new Array<string>(20).fill(one))) {
      assert.equal(
        row
          .set(
            definition,
            '',
            encodeRow(definition, () => text, 1, 1),
          )
          .at(1),
        text,
      )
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
