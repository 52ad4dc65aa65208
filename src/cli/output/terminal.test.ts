/** Tests of terminal escaping: text is preserved, control sequences are neutralized, and fields round-trip. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { splitInline } from '../../frontends/resp/inline.ts'
import { field, terminalBytes, terminalJson, terminalText } from './terminal.ts'

const HOSTILE = 'ü日\x1b[2J\x9b\r\x07\u202e\u2066'

test('escapes, control characters and overrides are shown, letters, tabs and ends of lines stay', () => {
  assert.equal(terminalText(`${HOSTILE}\t\n`), 'ü日\\x1b[2J\\x9b\\r\\x07\\u{202e}\\u{2066}\t\n')
  assert.equal(terminalBytes(Buffer.from([0xc3, 0xbc, 0xff, 0x1b, 0xe6])), 'ü\\xff\\x1b\\xe6')
})

test('JSON for a terminal has the same value', () => {
  const value = `${HOSTILE}\u{e0001}`
  const shown = terminalJson(JSON.stringify(value))
  assert.equal(JSON.parse(shown), value)
  assert.equal(terminalText(shown), shown)
})

test('a field is plain text as it is, and all else in quotes from which the same bytes are read', () => {
  assert.equal(field(Buffer.from('{"a": 1.10} grüße')), '{"a": 1.10} grüße')
  const drawn = Array.from({ length: 200 }, () => Buffer.concat([randomBytes(12), Buffer.from([0xff])]))
  for (const bytes of [...['', '"a"', 'a\tb\\x41', HOSTILE].map((text) => Buffer.from(text)), ...drawn]) {
    const shown = field(bytes)
    assert.deepEqual(splitInline(Buffer.from(shown)), [bytes], shown)
    assert.equal(terminalText(shown), shown)
    assert.doesNotMatch(shown, /[\t\n]/)
  }
})
