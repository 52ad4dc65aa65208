/** Tests of the names and types that --create chooses, and of its hints. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { ImportOptions } from '../options.ts'
import { readAsRows } from '../testing/read-file.ts'
import { plainColumn, type TransferTable } from './table.ts'

function tableOf(types: Readonly<Record<string, SqlType>>): TransferTable {
  const columns = Object.entries(types).map(([name, type]) => plainColumn(name, type))
  return { namespace: 't', name: 't', columns, primaryKey: [] }
}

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
    TEXT: ['tea|cup', 'Nancy|12|Ada', 'F|M', '1.2.24|1.3.10', '40-50-60'],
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
      '555|12E3',
      '0x1F',
      'F|F',
      'NO',
      '2024.1.5',
      '1:30',
      '1|2|Total',
    ],
    '--column-type v=TIMESTAMP': ['2024-01-31 10:00:00.1234567'],
    '--column-type v=DATETIME': ['2024-01-31 10:00Z|2024-01-31 10:00'],
    'would lose fractions of a microsecond as DATETIME': ['2024-01-31T10:00:00.123456789Z'],
    'would lose the time zone as TIME': ['12:00+02'],
    '--first-year 1970 .*and --date-order dmy$': ['31/01/24|05/11/23', '31.01.24 13:45|NA'],
    '--first-year 1970 .*and --date-order dmy or --date-order mdy': ['1/2/24'],
    '--first-year 1970 .for 1970 to 2069.$': ['31-Jan-24'],
    'write them as': ['2024-01-31 10:00 CET', 'Wed, 31 Jan 2024 10:00:00 GMT', '2024-01-31 10:00:00,123'],
    '--decimal point or --decimal comma': ['1.234|5', '1,234|5'],
    '--decimal point': ['170 123 456|171 234 567', '100,200,300|101,102'],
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

test('--first-year gives years with two digits their century', async () => {
  const content = 'a,b\n31/01/49,1-Feb-00 13:45\n01/02/50,1 Feb 1900\n'
  assert.deepEqual((await readAsRows({ content, options: { firstYear: 1950 } })).records, [
    ['2049-01-31', '2000-02-01 13:45:00'],
    ['1950-02-01', '1900-02-01 00:00:00'],
  ])
  const table = tableOf({ a: { kind: 'date' }, b: { kind: 'text' } })
  assert.match(`${(await readAsRows({ content }, table)).messages}`, /^3: .*--date-order dmy/)
  const { messages } = await readAsRows({ content: 'a,b\n31/01/49,\n' }, table)
  assert.match(`${messages[0]}`, /^2: .*--first-year 1970 .*--date-order dmy/)
})

test("numbers that may be a spreadsheet's dates get a hint", async () => {
  const { columns, messages } = await readAsRows({ content: 'Due date,salary\n45322,45322\n' })
  assert.equal(columns, 'due_date BIGINT, salary BIGINT')
  assert.match(messages.join('\n'), /^Column "due_date" is BIGINT.*format them as dates.*$/)
})

test('--null applies to quoted cells, except in text', async () => {
  const content = '"n","country"\n"1","DE"\n"NA","NA"\n'
  const { columns, records, messages } = await readAsRows({ content, options: { null: 'NA' } })
  assert.deepEqual([columns, records[1]], ['n BIGINT, country TEXT', [null, 'NA']])
  assert.match(messages.join(), /^Kept "NA" as text.*column country$/)
})

test('a system column is ignored with a warning, unless --columns names it', async () => {
  const content = 'seq,_seq,_deleted\n1,7,true\n2,8,false\n'
  const { columns, records, messages } = await readAsRows({ content })
  assert.deepEqual([columns, records.at(-1)], ['seq BIGINT', ['2']])
  assert.match(messages.join(), /column _seq .*--columns.*column _deleted .*Skipped rows marked _deleted/)
  const named = await readAsRows({ content, options: { columns: ['_seq', '_deleted'] } })
  assert.deepEqual(
    [named.columns, named.records[0], named.messages],
    ['seq BIGINT, deleted BOOLEAN', ['7', 'true'], []],
  )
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
  assert.match(await messageOf('Report\na;b\n1;2\n'), /^The header has one column.*--header-line.*line 1$/)
  const { messages } = await readAsRows({ content: 'a;b\n1;2\n3;4\n', options: { delimiter: '\t' } })
  assert.match(messages.join(), /^1: the header has one column.*--delimiter/)
  assert.match(await messageOf('1,Ada\n2,Bob\n'), /header looks like data.*--no-header/)
  assert.match(await messageOf('a,b\nx,y\na,b\n'), /repeat the header.*line 3/)
  assert.match(await messageOf('a\tb\n1\t"x\n2\ty\n3\tz"\n'), /^2: quotes join lines 2 to 4.*--no-quotes/)
  assert.match(await messageOf('a,b\n1,"x\n2,z"\n'), /^Quotes joined.*--no-quotes.*lines 2 to 3/)
  assert.equal(await messageOf('a\tb\n1\t"x\ny"\n'), '')
})

test('what an existing table drops is reported', async () => {
  const table = tableOf({
    d: { kind: 'date' },
    n: { kind: 'decimal', precision: 5, scale: 1 },
    m: { kind: 'numeric', modifiers: [50, 1] },
    t: { kind: 'time' },
  })
  const content = `,d,n,m,t
0,2024-01-31 00:00:00,1.50,1.50,1:45 pm
1,2024-01-31 13:45,1.55,1.55,13:45+02
2,,,,2024-01-31 13:45`
  assert.deepEqual((await readAsRows({ content }, table)).messages, [
    'Ignored the values of a column that has no name in the file',
    'Column d is DATE, which dropped the time of day: "2024-01-31 13:45"',
    'Column n is DECIMAL(5, 1), which dropped decimal places: "1.55"',
    'Column m is NUMERIC, which dropped decimal places: "1.55"',
    'Column t is TIME, which dropped the time zone: "13:45+02"',
    'Column t is TIME, which dropped the date: "2024-01-31 13:45"',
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

test('a JSON file that holds its table in one object is reported', async () => {
  const messageOf = async (content: string): Promise<string> =>
    (await readAsRows({ content, options: { format: 'jsonl' } })).messages.join()
  for (const content of ['{"count":2,"data":[{"a":1},{"a":2}]}', '{"a":{"0":1,"1":2},"b":{"0":3,"1":4}}'])
    assert.match(await messageOf(content), /^The file is one JSON object/)
  for (const content of ['{"id":1,"a":{}}', '[{"a":{}}]', '{"a":{}}\n{"a":{}}'])
    assert.equal(await messageOf(content), '')
})

test('a primary key with decimal points is BIGINT if it can be, and is reported', async () => {
  const cases: [content: string, options: ImportOptions, columns: string][] = [
    ['id,v\n1.0,1.0\n2.0,2.0\n', {}, 'id BIGINT, v DOUBLE'],
    ['id,v\n9007199254740993.0,1\n', {}, 'id BIGINT, v BIGINT'],
    ['{"id": 1.0}\n{"id": 2}\n', { format: 'jsonl' }, 'id BIGINT'],
    ['id;v\n1,0;1,0\n', { primaryKey: ['v'] }, 'id DOUBLE, v BIGINT'],
    ['id,v\n1.0,1\n1.5,2\n', {}, 'id DOUBLE, v BIGINT'],
  ]
  for (const [content, options, expected] of cases) {
    const { columns, messages } = await readAsRows({ content, options })
    assert.equal(columns, expected)
    assert.match(messages.join('\n'), /^Column .* primary key, .* --column-type \w+=TEXT$/)
  }
})

test('such a key stays DOUBLE if a fraction may follow the sample', async () => {
  const content = `id,v\n${`1.0,${'x'.repeat(500_000)}\n`.repeat(40)}2.5,x\n`
  const { records, messages } = await readAsRows({ content, chunkBytes: 1_000_000 })
  assert.equal(records.at(-1)?.[0], '2.5')
  assert.match(messages.join('\n'), /^Column "id" is a DOUBLE primary key, .* --column-type id=BIGINT/)
})

test('--create reports what an existing table keeps it from choosing', async () => {
  const table = tableOf({ n: { kind: 'text' }, name: { kind: 'text' } })
  const { messages } = await readAsRows(
    { content: 'n,name\n1,a\n', options: { create: true, primaryKey: ['n'] } },
    table,
  )
  assert.match(messages.join('\n'), /^Ignored --primary-key.*\nColumn "n" stays TEXT, .* BIGINT\)$/)
})

test('NUL characters are kept, with a warning', async () => {
  const content = `${JSON.stringify({ a: 'x\0', b: ['\0'], c: ['\\u0000'] })}\n`
  const { records, messages } = await readAsRows({ content, options: { format: 'jsonl' } })
  assert.equal(records[0]?.[0], 'x\0')
  assert.match(messages.join('\n'), /^Column a has NUL .*pg_dump.*\nColumn b has NUL .*$/)
})

test('no form of a date escapes --date-order or --first-year', async () => {
  const date = { kind: 'date' } as const
  const read = async (type: SqlType, cell: string, options: ImportOptions): Promise<string> => {
    const { records, messages } = await readAsRows(
      { content: `v\n"${cell}"\n`, options },
      tableOf({ v: type }),
    )
    return `${records}${messages}`
  }
  const dates = { kind: 'array', element: date } as const
  assert.equal(await read(dates, '{01/02/2024,2024-01-02}', { dateOrder: 'dmy' }), '{2024-02-01,2024-01-02}')
  assert.match(await read(dates, '{01/02/2024}', {}), /^2: column v: .*day or the month first/)
  assert.match(
    await read(dates, '{1-Feb-2024,01/02/2024}', { dateOrder: 'dmy' }),
    /^{2024-02-01,2024-02-01}$/,
  )
  assert.match(await read(dates, '{02/13/2024}', { dateOrder: 'dmy' }), /^2: column v: .*--date-order/)
  assert.equal(await read(dates, '{infinity,NULL}', {}), '{infinity,NULL}')
  for (const cell of ['Feb 1, 45', '01/Feb/45', '450201', 'Feb 1, 45 20:45']) {
    assert.match(await read(date, cell, { firstYear: 1930 }), /^2: column v: .*is not a valid/, cell)
    assert.match(await read(date, cell, { firstYear: 1950 }), /^2045-02-01/, cell)
  }
  for (const cell of ['2045-Feb-01', '20450201', '1.2.2045', 'J2468013'])
    assert.match(await read(date, cell, { firstYear: 1930, dateOrder: 'dmy' }), /^2045-0[12]-/, cell)
})
