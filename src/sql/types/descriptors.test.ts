/** Tests of the table of type descriptors. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { descriptors } from './descriptors.ts'
import { missingTypes } from './postgres/missing-types.ts'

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
