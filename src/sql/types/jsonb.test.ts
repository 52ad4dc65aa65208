/** The keys of jsonb values, which indexes store. The script json.sql compares their order with PostgreSQL's. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { jsonString } from './json-tree.ts'
import { checkJsonb, readJsonb } from './jsonb.ts'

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

test('members are sorted by length and then by bytes, however many there are', () => {
  const keys = ['a', 'z', 'aa', 'é', 'abc', 'b"c', 'éa', 'abcd', 'abce', '😀']
  const objectOf = (names: string[]): string =>
    `{${names.map((name) => `${JSON.stringify(name)}: 1`).join(', ')}}`
  for (let count = 0; count <= keys.length; count++)
    assert.equal(readJsonb(objectOf(keys.slice(0, count).reverse())).text, objectOf(keys.slice(0, count)))
})

test('keys are ordered without their escapes, and the last of equal ones wins', () => {
  const many = Array.from({ length: 40 }, (_none, at) => `"${9 - (at % 10)}":${at}`)
  const kept = Array.from({ length: 10 }, (_none, at) => `"${at}": ${39 - at}`)
  assert.equal(readJsonb(`{${many}}`).text, `{${kept.join(', ')}}`)
  assert.equal(
    readJsonb(' {"b":{"y":[],"x":{}},"\\u0061":[1,2],"\\n":-0.0,"a":[1e2,{"d":1,"c":-0.5}]}\n').text,
    '{"\\n": 0.0, "a": [100, {"c": -0.5, "d": 1}], "b": {"x": {}, "y": []}}',
  )
})

test('jsonString() escapes each code unit as JSON.stringify() does', () => {
  for (let unit = 0; unit <= 0xffff; unit++) {
    const text = String.fromCharCode(unit)
    assert.equal(jsonString(text), JSON.stringify(text))
  }
})

test('checkJsonb() refuses valid JSON that is no jsonb', () => {
  for (const text of ['{', '"\\u0000"', '[1e2000]', '9'.repeat(1_001)])
    assert.throws(() => checkJsonb(text), text)
  for (const text of ['{"a": "\\u00e9"}', '[1e20]', '9'.repeat(999)]) checkJsonb(text)
})
