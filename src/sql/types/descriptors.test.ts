/** Tests of the table of type descriptors. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { encodeKey } from '../rows/key-codec.ts'
import { descriptors } from './descriptors.ts'
import { Citext } from './kinds/citext.ts'
import { missingTypes } from './postgres/missing-types.ts'
import { writeType } from './type-codec.ts'
import { writeValue } from './value-codec.ts'

test('F17: no two types have the same number or OID', () => {
  const all = Object.values(descriptors)
  const rows = [...all.flatMap(({ catalog }) => catalog), ...missingTypes]
  const oids = rows.flatMap(({ oid, arrayOid }) => (arrayOid === 0 ? [oid] : [oid, arrayOid]))
  for (const numbers of [all.map(({ number }) => number), oids])
    assert.deepEqual(
      numbers.filter((number, at) => numbers.indexOf(number) !== at),
      [],
    )
})

test('F17: the stored forms of citext do not change', () => {
  const [type, value, writer] = [{ kind: 'citext' } as const, new Citext('AÖ'), new ByteWriter()]
  writeType(writer, type)
  writeValue(writer, value)
  assert.equal(writer.finish().toString('hex'), '1e0e0300000041c396')
  assert.equal(encodeKey([type, type], [value, value]), 'a\xc3\xb6\0\x01a\xc3\xb6')
})
