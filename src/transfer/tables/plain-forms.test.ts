/** Tests that both parsers and the checks of a cell accept each text in a plain form as it is. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FieldReader } from '../../sql/copy/copy-values.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { lostDetail, readCell, valueOfText } from './cell-reader.ts'
import { plainFormOf } from './plain-forms.ts'

function joined(...parts: readonly (readonly string[])[]): string[] {
  return parts.reduce<string[]>((texts, part) => texts.flatMap((text) => part.map((end) => text + end)), [''])
}

const upTo = (last: number): string[] => Array.from({ length: last + 1 }, (_, at) => `${at}`.padStart(2, '0'))
const nines = Array.from({ length: 22 }, (_, at) => '9'.repeat(at + 1))
const NUMBERS = joined(['', '-'], ['0', '007', ...nines], ['', '.0', '.50', '.999', `.${nines[19]}`])
const DAYS = joined(['0000-', '1000-', '2023-', '9999-'], upTo(13), ['-'], upTo(32))
const TIMES = joined(
  ['00:', '23:', '24:'],
  ['59:', '60:'],
  ['00', '59', '60'],
  ['', '.5', '.999999', '.9999999'],
)
const STAMPS = joined(['1000-01-01 ', '2024-02-28T', '9999-12-31 '], TIMES, [
  '',
  'Z',
  '+15:59',
  '-15',
  '+16',
  '-01:60',
])

const CASES: readonly (readonly [SqlType, readonly string[]])[] = [
  [{ kind: 'boolean' }, ['t', 'f', 'true', 'false', 'tf']],
  [{ kind: 'smallint' }, NUMBERS],
  [{ kind: 'int' }, NUMBERS],
  [{ kind: 'bigint' }, NUMBERS],
  [{ kind: 'double' }, NUMBERS],
  [{ kind: 'decimal', precision: 5, scale: 2 }, NUMBERS],
  [{ kind: 'numeric' }, NUMBERS],
  [{ kind: 'numeric', modifiers: [4] }, NUMBERS],
  [{ kind: 'uuid' }, ['0f8fad5b-d9cb-469f-a165-70867728950e', '0f8fad5b-d9cb-469f-a165-70867728950']],
  [{ kind: 'date' }, DAYS],
  [{ kind: 'time' }, TIMES],
  [{ kind: 'timestamp' }, STAMPS],
  [{ kind: 'datetime' }, STAMPS],
]

test('a plain form is valid, loses nothing, and means the same to COPY', () => {
  for (const [type, texts] of CASES) {
    const form = plainFormOf(type)
    const plain = texts.filter((text) => form?.test(text))
    assert.ok(plain.length > 0 && plain.length < texts.length, type.kind)
    for (const text of plain) {
      assert.equal(readCell(text, { name: 'c', type, maxLength: 0 }, {}), text)
      assert.equal(lostDetail(text, type), null, text)
      assert.deepEqual(new FieldReader(type, { timeZone: 'UTC' }).ofText(text), valueOfText(text, type), text)
    }
  }
})
