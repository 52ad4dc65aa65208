/** Tests of text file decoding: every encoding yields the same text or an error that names the encoding. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { decodeText, encodeLike, secretIn } from './text-file.ts'

const TEXT = 'pässwörd € 日本\r\nsecond line\n'
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

describe('decodeText', () => {
  test('reads UTF-8 and UTF-16 by their byte order marks, and drops those', () => {
    const marked = `\uFEFF${TEXT}`
    for (const bytes of [Buffer.from(TEXT), Buffer.from(marked), utf16(marked), utf16(marked).swap16()]) {
      assert.equal(decodeText(bytes), TEXT)
      assert.deepEqual(Buffer.from(encodeLike(bytes, TEXT)), bytes, 'and writes them as they were')
    }
    assert.equal(decodeText(Buffer.alloc(0)), '')
  })

  test('names what is no UTF-8, with its line, and shows nothing of it', () => {
    const latin = Buffer.from('one\ntwo\npassw\xf6rd', 'latin1')
    assert.throws(() => decodeText(latin), /^Error: line 3 is not UTF-8: .*Latin-1 or Windows-1252.*iconv/)
    const problems: string[] = []
    assert.equal(
      decodeText(latin, (problem) => problems.push(problem)),
      'one\ntwo\npassw\uFFFDrd',
    )
    assert.match(problems.join(), /^line 3 is not UTF-8/)
    for (const bytes of [utf16('hunter2\n'), utf16('hunter2\n').swap16()]) {
      assert.throws(() => decodeText(bytes), /UTF-16 without a byte order mark/)
    }
    for (const end of [0x50, 0xff]) {
      assert.throws(() => decodeText(Buffer.from([0x50, 0x4b, 3, 0, 0, 0, 0, 0, 0, end])), /not a text file/)
    }
    assert.throws(
      () => decodeText(Buffer.from([0xff, 0xfe, 0x61])),
      /starts with a UTF-16 byte order mark but is not valid/,
    )
  })
})

test('a secret is what stands before the line ends; blanks belong to it', () => {
  for (const end of ['', '\n', '\r\n', '\r', '\n\n', '\n  \n'])
    assert.equal(secretIn(Buffer.from(`s e ${end}`)), 's e ')
})
