/** Golden tests of the encodings of keys, rows and values on disk and in the log. Any change is a new format. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { toByteString } from '../../lib/bytes.ts'
import { tableOf } from '../../testing/sql/tables.ts'
import { decodeTable, encodeTable } from '../schema/definition-codec.ts'
import { typeText } from '../types/print.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { writeValue } from '../types/value-codec.ts'
import { encodeHeader } from '../write-format/codec.ts'
import { encodeKey, encodeKeyPrefix } from './key-codec.ts'
import { encodeRow } from './row-codec.ts'
import { TableKeyspace } from './storage-keys.ts'

/** A type, a value, its encoding as a non-final key column, and its encoding in a write plan. */
const VALUES: readonly (readonly [SqlType, Value, string, string])[] = [
  [{ kind: 'boolean' }, true, '01', '02'],
  [{ kind: 'int' }, -2, '7ffffffffffffffe', '03feffffff'],
  [{ kind: 'bigint' }, 2n ** 62n, 'c000000000000000', '040000000000000040'],
  [{ kind: 'double' }, -1.5, '4007ffffffffffff', '05000000000000f8bf'],
  [
    { kind: 'decimal', precision: 10, scale: 2 },
    { units: -150n, scale: 2 },
    '7fffffffffffffffffffffffffffff6a',
    '08026affffffffffffffffffffffffffffff',
  ],
  [{ kind: 'text' }, 'a\0ä', '6100ffc3a40001', '06040000006100c3a4'],
  [{ kind: 'bytes' }, Buffer.of(0, 255), '00ffff0001', '070200000000ff'],
  [{ kind: 'timestamp' }, 1_772_964_000_000_000, '80064c80596b6800', '0400686b59804c0600'],
  [
    { kind: 'uuid' },
    '550e8400-e29b-41d4-a716-446655440000',
    '550e8400e29b41d4a716446655440000',
    '062400000035353065383430302d653239622d343164342d613731362d343436363535343430303030',
  ],
  [
    { kind: 'embedding', dimensions: 2 },
    Float32Array.of(0.5, -0.5),
    'bf00ff00ff00ff40ffffff0001',
    '0a020000000000003f000000bf',
  ],
]

const hex = (bytes: string): string => Buffer.from(bytes, 'latin1').toString('hex')

test('values have their bytes in keys and in programs', () => {
  for (const [type, value, inKey, inWritePlan] of VALUES) {
    const writer = new ByteWriter()
    writeValue(writer, value)
    assert.equal(hex(encodeKeyPrefix([type], [value])), inKey, typeText(type))
    assert.equal(writer.finish().toString('hex'), inWritePlan, typeText(type))
  }
})

test('a row has its place and its bytes', () => {
  const types = VALUES.map(([type]) => ({ type }))
  const table = tableOf([{ type: { kind: 'bigint' } }, ...types, { type: { kind: 'text' } }], {
    version: 258,
  })
  assert.equal(
    hex(TableKeyspace.of(table, '').row(encodeKey([{ kind: 'bigint' }], [1]))),
    '0000000700010a8000000000000001',
  )
  assert.equal(
    hex(TableKeyspace.of({ ...table, kind: 'user' }, 'a\0ä').row('key')),
    '000000076100ffc3a400010a6b6579',
  )
  const row = encodeRow(table, (id) => VALUES[id - 2]?.[1] ?? null, 2 ** 53 - 1, 3)
  assert.equal(
    hex(toByteString(row)),
    '01000201ffffffffffff1f03000000000000000401feffffffffffffff0000000000000040000000000000f8bf6affffffffffffffffffffffffffffff690000006b00000000686b59804c0600550e8400e29b41d4a71644665544000073000000730000006100c3a400ff0000003f000000bf',
  )
})

test('definitions and programs have another format only where rows have owners', () => {
  const shared = tableOf([{ type: { kind: 'int' } }])
  const { options } = shared
  const owned = {
    ...shared,
    kind: 'stream',
    options: { ...options, ttlSeconds: 258 },
    expiredSeq: 3,
  } as const
  const common = hex(toByteString(encodeTable(shared)))
  assert.match(common, /^01/)
  assert.equal(hex(toByteString(encodeTable(owned))), `02${common.slice(2)}02020100000300000000000000`)
  for (const table of [shared, owned]) assert.deepEqual(decodeTable(encodeTable(table)), table)
  const head = { isKept: true, rowsFor: 3, nowMs: 5, user: 'a', owner: '' }
  assert.equal(encodeHeader(head).toString('hex'), '01010300000005000000000000000100000061')
  assert.equal(
    encodeHeader({ ...head, owner: 'b' }).toString('hex'),
    '020103000000050000000000000001000000610100000062',
  )
})
