/** Tests of CSV: parsing is independent of encoding, dialect and chunk boundaries, and output round-trips. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { BadInput } from '../bad-input.ts'
import type { ImportOptions } from '../options.ts'
import { TransferStats } from '../task.ts'
import { csvLine, NULL_MARK, openCsv } from './csv.ts'
import { textOf } from './text.ts'

/** Returns the column names, then each row or error, preceded by its line number. */
async function read(content: string | Buffer, options: ImportOptions = {}, size = 7): Promise<unknown[]> {
  const bytes = Buffer.from(content)
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
  }
  const found: unknown[] = []
  const errorText = ({ position, message }: BadInput): string => `${position}: ${message}`
  try {
    const wishes = { tally: new TransferStats(), nulls: [NULL_MARK], namesOf: () => ['a', 'b'] }
    const { names, rows } = await openCsv(textOf(chunks(), options.encoding), options, wishes)
    found.push(names)
    for await (const batch of rows) {
      for (const row of batch)
        found.push(row instanceof BadInput ? errorText(row) : [row.position, ...row.cells])
    }
  } catch (error) {
    if (!(error instanceof BadInput)) throw error
    found.push(`final ${errorText(error)}`)
  }
  return found
}

const CLEAN = 'id,name\n1,Zoë €\n2,"a ""b"""\n3,\n4,""\n'
const ROWS = [
  ['id', 'name'],
  [2, '1', 'Zoë €'],
  [3, '2', 'a "b"'],
  [4, '3', null],
  [5, '4', ''],
]

test('a file as people save it is read as the clean one', async () => {
  const wide = Buffer.from(`\uFEFF${CLEAN}`, 'utf16le')
  const saved = [
    CLEAN,
    CLEAN.trimEnd(),
    `\uFEFF${CLEAN}`,
    wide,
    wide.subarray(2),
    Buffer.from(wide).swap16(),
    ...['\r\n', '\r', '\r\r\n'].map((end) => CLEAN.replaceAll('\n', end)),
    ...[';', '\t', '|', ', '].map((delimiter) => CLEAN.replaceAll(',', delimiter)),
    `${CLEAN}\n,\n \n`,
  ]
  for (const content of saved) assert.deepEqual(await read(content), ROWS, JSON.stringify(content))
  const ansi = Buffer.from(CLEAN.replace('€', '\x80'), 'latin1')
  assert.deepEqual(await read(ansi, { encoding: 'windows-1252' }), ROWS)
  assert.match(`${(await read(ansi)).at(-1)}`, /^final 2: .* is not valid UTF-8/)
})

test('lines are counted through titles, empty rows and line breaks in quotes', async () => {
  assert.deepEqual(await read('sep=;\nReport, 2024\n\na;b\n"x\ny";1\n\nz;2\n', { headerLine: 3 }), [
    ['a', 'b'],
    [5, 'x\ny', '1'],
    [8, 'z', '2'],
  ])
})

test('a row that cannot be read is named, and the next one is read', async () => {
  assert.deepEqual(await read('a,b\n1\n1,2,3\n"x"y,2\n5" disk,2,\n"open,2\n3,4\n'), [
    ['a', 'b'],
    '2: expected 2 cells, but found 1: "1"',
    '3: cell 3 ("3") has no column name in the header',
    '4: unexpected "y" after a closing quote',
    [5, '5" disk', '2', null],
    '6: a quote is not closed before the end of the file: "\\"open,2\\n3,4\\n\\n"',
  ])
  assert.match(`${await read('1,5;2\n', { header: false })}`, /the delimiter is ambiguous/)
})

test('the delimiter is detected in a header whose names contain line breaks', async () => {
  assert.deepEqual(await read('"a"";\rb\nc",d\n1,2\n'), [
    ['a";\rb\nc', 'd'],
    [3, '1', '2'],
  ])
})

test('a record without an end is refused at the limit', async () => {
  const content = Buffer.concat([Buffer.from('a,b\n1,2\n"'), Buffer.alloc(50 * 2 ** 20, 'x')])
  assert.equal((await read(content, {}, 2 ** 20)).at(-1), 'final 3: the record is longer than 48 MiB')
})

test('what is written is read again', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'é', '😀', ' ', ',', ';', '"', '\n', '\r', '\\N') })
  const rows = fc.array(fc.tuple(fc.option(text, { freq: 3 }), fc.option(text, { freq: 3 })))
  const property = fc.property(rows, fc.integer({ min: 6, max: 40 }), async (given, size) => {
    const content = [['a', 'b'], ...given].map((row) => csvLine(row, ',')).join('')
    const found = (await read(content, {}, size)).slice(1) as unknown[][]
    assert.deepEqual(
      found.map((row) => row.slice(1)),
      given,
    )
  })
  await fc.assert(property, { numRuns: 200 })
})
