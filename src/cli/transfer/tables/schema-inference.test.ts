/** Tests of the names and types that --create chooses, and of its hints. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ImportOptions } from '../options.ts'
import { readAsRows } from '../testing/read-file.ts'
import { plainColumn } from './table.ts'

/** The type of a column with these values, followed by the messages. */
async function inferred(values: string, options: ImportOptions = {}, delimiter = ';'): Promise<string> {
  const lines = ['v', ...values.split('|')].map((cell) => `x${delimiter}"${cell}"\n`)
  const { columns, messages } = await readAsRows({ content: lines.join(''), options })
  return [columns.replace('x TEXT, v ', ''), ...messages].join(' ')
}

test('a type is inferred from any spelling that has one reading', async () => {
  const cases = {
    BIGINT: ['1|-2| 3 ', '+5|-3', '1 234|12', '1,234,567|12'],
    DOUBLE: ['87,25|9,50', '1.234,5|1.000', '1,234.5|1,000', '.5|1e5|NaN', '1.0|2.0'],
    'DECIMAL(38, 2)': ['12345678901234567890.25|1'],
    BOOLEAN: ['yes|No', 't|f', 'TRUE'],
    DATE: ['31.01.2024|05.11.2023', '1/31/2024', '2024/1/5', '5 Mar 2024'],
    TIMESTAMP: ['2024-01-31|2024-01-31 1:45 PM', '31/01/2024 13:45'],
    DATETIME: ['2024-01-31T13:45:00Z|2024-01-31 13:45+01:00'],
    TIME: ['13:45|1:30|1:45 pm'],
    TEXT: ['tea|cup', 'Nancy|12|Ada'],
  }
  for (const [type, columns] of Object.entries(cases))
    for (const values of columns) assert.equal(await inferred(values), type, values)
})

test('a column that would lose something, or has two readings, is TEXT with a hint', async () => {
  const cases = {
    '--column-type v=': [
      '007|12',
      '+4917012345|12',
      '2E10',
      '0x1F',
      'F|F',
      'NO',
      '2024.1.5',
      '1:30',
      '1|2|Total',
    ],
    '--column-type v=TIMESTAMP': ['2024-01-31 10:00Z|2024-01-31 10:00', '2024-01-31 10:00:00.1234567'],
    '--decimal point or --decimal comma': ['1.234|5', '1,234|5'],
    '--decimal comma': ['192.168.100.200'],
    '--date-order dmy or --date-order mdy': ['01/02/2024|03/04/2024'],
    '--null NA': ['1|NA|NA|NA'],
  }
  for (const [hint, columns] of Object.entries(cases))
    for (const values of columns) assert.match(await inferred(values), new RegExp(`^TEXT .*${hint}`), values)
  assert.match(await inferred('1,2|3,4', {}, ','), /^TEXT .*"1,2" \(line 2\) is ambiguous.*--decimal comma/)
  const { messages } = await readAsRows({ content: 'a\tb\n1,5\t1.200\n' })
  assert.match(messages.join(), /^Column "b" is TEXT.*--decimal/)
})

test('--column-type sets a type', async () => {
  assert.match(await inferred('1.10|1.1'), /^DOUBLE .*1.10 and 1.1 are equal.*--column-type v=TEXT/)
  assert.equal(await inferred('1.10|1.1', { columnType: ['V=text'] }), 'TEXT')
  assert.equal(await inferred('9,50', { columnType: ['v=decimal(9,2)'] }), 'DECIMAL(9, 2)')
  for (const wrong of ['v', 'w=text', 'v=txet', 'v=int); DROP TABLE t'])
    await assert.rejects(inferred('1', { columnType: [wrong] }), /--column-type/)
})

test('names become identifiers, or are all kept if one cannot', async () => {
  const namesOf = async (header: string, options: ImportOptions = {}): Promise<string> => {
    const { columns, records } = await readAsRows({ content: `${header}\nx,y\n`, options })
    assert.deepEqual(records, [['x', 'y']])
    return columns.replaceAll(' TEXT', '')
  }
  assert.equal(await namesOf('_id,Name'), 'id, name')
  assert.equal(await namesOf('First name,prénom'), 'first_name, prenom')
  assert.equal(await namesOf('Straße,First name'), 'Straße, First name')
  assert.equal(await namesOf('Price ($),Price (€)'), 'Price ($), Price (€)')
  assert.equal(await namesOf('a,A'), 'a, A')
  assert.equal(await namesOf(',name'), 'column1, name')
  assert.equal(await namesOf(`a,${'ß'.repeat(40)}`), `a, ${'ß'.repeat(31)}`)
  assert.equal(await namesOf('Straße,ID', { columns: ['Straße', 'id'] }), 'Straße, id')
})

test('a value whose suffix or exponent would be lost stays text', async () => {
  for (const value of ['2024-01-31+01:00', '2024-01-31 +01', '2024-01-31-01', '1e-400']) {
    const { columns, records } = await readAsRows({ content: `a,b\nx,${value}\n` })
    assert.deepEqual([columns, records], ['a TEXT, b TEXT', [['x', value]]])
  }
})

test('a file that is probably split wrongly is reported', async () => {
  const messageOf = async (content: string): Promise<string> =>
    (await readAsRows({ content })).messages.join()
  assert.match(await messageOf('Report\na;b\n1;2\n'), /^1: the header has one column.*--header-line/)
  assert.match(await messageOf('1,Ada\n2,Bob\n'), /header looks like data.*--no-header/)
  assert.match(await messageOf('a,b\nx,y\na,b\n'), /repeat the header.*line 3/)
  assert.match(await messageOf('a\tb\n1\t"x\n2\ty\n3\tz"\n'), /^2: quotes join lines 2 to 4.*--no-quotes/)
  assert.match(await messageOf('a,b\n1,"x\n2,z"\n'), /^Quotes joined.*--no-quotes.*lines 2 to 3/)
  assert.equal(await messageOf('a\tb\n1\t"x\ny"\n'), '')
})

test('what an existing table drops is reported', async () => {
  const columns = [
    plainColumn('d', { kind: 'date' }),
    plainColumn('n', { kind: 'decimal', precision: 5, scale: 1 }),
  ]
  const table = { namespace: 't', name: 't', columns, primaryKey: [] }
  const content = ',d,n\n0,2024-01-31 00:00:00,1.50\n1,2024-01-31 13:45,1.55\n'
  assert.deepEqual((await readAsRows({ content }, table)).messages, [
    'Ignored the values of a column that has no name in the file',
    'Column d is DATE, which dropped the time of day: "2024-01-31 13:45"',
    'Column n is DECIMAL(5, 1), which dropped decimal places: "1.55"',
  ])
})

test('the elements of a JSON array are counted, and a truncated array is an error', async () => {
  const read = (content: string) => readAsRows({ content, options: { format: 'jsonl' }, chunkBytes: 6 })
  const { records, messages } = await read('[{"a":{\n "b": [1.10, "] \\" "]\n}},5]\n[{"a":[]}]')
  assert.deepEqual(records, [['{"b":[1.10,"] \\" "]}'], ['[]']])
  assert.match(messages.join(), /^2: "5" is not a JSON object/)
  assert.match((await read('[{"a":1},{"a":2}')).messages.join(), /^2: the JSON array is not closed/)
  assert.match((await read('[{"a":1}] x')).messages.join(), /^2: unexpected "x" after the JSON array/)
})
