/** The keys of jsonb values, which indexes store. The script json.sql compares their order with PostgreSQL's. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readJsonb } from './jsonb.ts'

test('P4: the format of keys does not change, and equal values have one key', () => {
  const keys = {
    '00': ['[]'],
    '04': ['0', '-0.00', '0e9'],
    '0580000002313500': ['15', '15.00', '1.5e1'],
    '037ffffffe3834ff': ['-15', '-150e-1'],
    '02c3a9010200': ['"é\\u0001"', '"\\u00e9\\u0001"'],
    '0900000002620001616100080000000306070800000000': ['{"aa": [false, true, []], "b": null}'],
  }
  for (const [hex, texts] of Object.entries(keys)) {
    for (const text of texts)
      assert.equal(Buffer.from(readJsonb(text).key, 'latin1').toString('hex'), hex, text)
  }
})
