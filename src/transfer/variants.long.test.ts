/**
 * Tests that no generated variant of a file is misread. Without flags, a variant gives the right values or a message
 * that names a flag it needs. With those flags, it gives the right values and no message.
 */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import { type Random, SeededRandom } from '../lib/random.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { flagText, type ImportOptions } from './options.ts'
import { plainColumn, type TransferTable } from './tables/table.ts'
import { type FileReading, readAsKeys, readAsRows, type TestFile } from './testing/read-file.ts'

const SEEDS = 200
const FORMATS = ['csv', 'tsv', 'jsonl'] as const
const COLUMNS = {
  id: 'bigint',
  name: 'text',
  price: 'double',
  day: 'date',
  at: 'time',
  ok: 'boolean',
} as const
const TABLE: TransferTable = {
  namespace: 't',
  name: 't',
  columns: Object.entries(COLUMNS).map(([name, kind]) => plainColumn(name, { kind })),
  primaryKey: [],
}
const TEXTS = ['Zoë Müller', 'a, b; c', 'say "hi"', '"Rolling home', 'Vinyl 12"', 'plain', 'a\\b', '{[,']
const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')

/** A way to write a value, and the flags that say so. */
type Spelling = readonly [(text: string) => string, ImportOptions?]

const grouped = (thousands: string, point: string) => (text: string) =>
  text
    .replace('.', '_')
    .replace(/(?<!_\d*)\B(?=(?:\d{3})+(?:_|$))/g, thousands)
    .replace('_', point)
const dated = (pattern: string) => (text: string) => text.replace(/(\d+)-(\d+)-(\d+)/, pattern)
const NUMBERS: readonly Spelling[] = [
  [(text) => text, { decimal: 'point' }],
  [(text) => ` ${text} `, { decimal: 'point' }],
  [(text) => text.replace('-', '\u2212'), { decimal: 'point' }],
  [(text) => Number(text).toExponential()],
  [grouped(',', '.'), { decimal: 'point' }],
  [grouped("'", '.'), { decimal: 'point' }],
  [grouped('', ','), { decimal: 'comma' }],
  [grouped('.', ','), { decimal: 'comma' }],
  [grouped('\u00a0', ','), { decimal: 'comma' }],
]
const DATES: readonly Spelling[] = [
  [(text) => text],
  [dated('$1/$2/$3')],
  [(text) => dated(`$3 ${MONTHS[Number(text.slice(5, 7)) - 1]} $1`)(text)],
  [(text) => dated(`${MONTHS[Number(text.slice(5, 7)) - 1]} $3, $1`)(text)],
  [dated('$3.$2.$1'), { dateOrder: 'dmy' }],
  [dated('$3/$2/$1'), { dateOrder: 'dmy' }],
  [dated('$2/$3/$1'), { dateOrder: 'mdy' }],
]
const TIMES: readonly Spelling[] = [
  [(text) => text],
  [(text) => text.slice(0, 5)],
  [
    (text) =>
      text.replace(/^(\d+)(.*)/, (_, hour, rest) => `${hour % 12 || 12}${rest} ${hour < 12 ? 'AM' : 'PM'}`),
  ],
]
const BOOLEANS = ['true false', 'TRUE FALSE', 'Yes No', 't f', 'Y N', 'on off'].map((pair) => pair.split(' '))

/** The choices for one file. It collects the flags that they may require. */
class FileVariant {
  readonly random: Random
  readonly format: (typeof FORMATS)[number]
  flags: ImportOptions = {}

  constructor(seed: number, format: (typeof FORMATS)[number]) {
    this.random = new SeededRandom(seed)
    this.format = format
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.random.below(choices.length)] as T
  }

  spelling(choices: readonly Spelling[]): Spelling[0] {
    const [spell, flags] = this.pick(choices)
    return this.#needs(spell, flags)
  }

  /** Writes the header and the rows. In JSON, the columns in `bare` are not strings. */
  file(table: readonly (readonly string[])[], bare: readonly number[]): TestFile {
    const lines = this.format === 'jsonl' ? this.#jsonLines(table, bare) : this.#csvLines(table)
    const end = this.pick(this.format === 'jsonl' ? ['\n', '\r\n'] : ['\n', '\r\n', '\r'])
    const text = lines.join(end) + this.pick(['', end, end + end])
    const options = { csv: {}, tsv: { delimiter: '\t' }, jsonl: { format: 'jsonl' } as const }[this.format]
    return { content: this.#encoded(text), options, chunkBytes: 6 + this.random.below(200) }
  }

  #needs<T>(value: T, flags: ImportOptions = {}): T {
    this.flags = { ...this.flags, ...flags }
    return value
  }

  #jsonLines([names = [], ...rows]: readonly (readonly string[])[], bare: readonly number[]): string[] {
    const objects = rows.map((row) =>
      Object.fromEntries(row.map((cell, at) => [names[at], bare.includes(at) ? JSON.parse(cell) : cell])),
    )
    const lines = objects.map((object) => JSON.stringify(object))
    return this.pick([lines, lines, [JSON.stringify(objects)], JSON.stringify(objects, null, 2).split('\n')])
  }

  #csvLines(table: readonly (readonly string[])[]): string[] {
    const delimiter = this.format === 'tsv' ? '\t' : this.pick([',', ';', '|', '\t'])
    const quoting = this.pick(['minimal', 'all', delimiter === '\t' ? 'none' : 'minimal'])
    if (quoting === 'none') this.#needs(null, { quotes: false })
    const quoted = (cell: string): string =>
      quoting === 'all' || (quoting === 'minimal' && (cell.includes('"') || cell.includes(delimiter)))
        ? `"${cell.replaceAll('"', '""')}"`
        : cell
    const tail = this.pick(['', '', delimiter])
    const titles = this.pick([
      [],
      [],
      [],
      ['Report', ''],
      [`Report${delimiter.repeat(2)}`],
      ['Source: x', 'By: y'],
    ])
    if (titles.length > 0) this.#needs(null, { headerLine: titles.length + 1 })
    return [...titles, ...table.map((row) => row.map(quoted).join(delimiter) + tail)]
  }

  #encoded(text: string): Buffer {
    const wide = Buffer.from(`\uFEFF${text}`, 'utf16le')
    const latin = Buffer.from(text, 'latin1')
    const chosen = this.pick([
      Buffer.from(text),
      Buffer.from(`\uFEFF${text}`),
      wide,
      Buffer.from(wide).swap16(),
      latin,
    ])
    if (chosen !== latin) return chosen
    return latin.toString('latin1') === text ? this.#needs(latin, { encoding: 'windows-1252' }) : wide
  }
}

async function check(
  seed: number,
  { flags }: FileVariant,
  file: TestFile,
  read: (file: TestFile) => Promise<FileReading<unknown>>,
  wanted: readonly unknown[],
): Promise<void> {
  const told = await read({ ...file, options: { ...file.options, ...flags } })
  assert.deepEqual([told.messages, told.records], [[], wanted], `seed ${seed}`)
  const { records, messages } = await read(file)
  if (isDeepStrictEqual(records, wanted)) return
  const names = (Object.keys(flags) as (keyof ImportOptions)[]).map((flag) =>
    flag === 'quotes' ? '--no-quotes' : flagText(flag),
  )
  const isNamed = names.some((name) => messages.join().includes(name))
  assert.ok(isNamed, `seed ${seed}: ${JSON.stringify({ names, messages, records })}`)
}

function rowsVariant(variant: FileVariant): { file: TestFile; wanted: string[][] } {
  const { random } = variant
  const two = (bound: number, first = 0): string => `${first + random.below(bound)}`.padStart(2, '0')
  const wanted = Array.from({ length: 2 + random.below(4) }, (_, at) => [
    `${at + 1}`,
    variant.pick(TEXTS),
    // If no value had a fraction, nothing would show that the point in 1.234 separates thousands.
    at === 0 ? `${random.below(9_000)}.5` : `${(random.below(4e6) - 1e6) / variant.pick([1, 100, 1_000])}`,
    `20${two(40)}-${two(12, 1)}-${two(variant.pick([12, 28]), 1)}`,
    `${two(24)}:${two(60)}:00`,
    `${at % 2 === 0}`,
  ])
  const isJson = variant.format === 'jsonl'
  const [yes, no] = isJson ? ['true', 'false'] : variant.pick(BOOLEANS)
  const number = isJson ? String : variant.spelling(NUMBERS)
  const spellings = [String, String, number, variant.spelling(DATES), variant.spelling(TIMES)]
  const rows = wanted.map((row) =>
    row.map((cell, at) => spellings[at]?.(cell) ?? `${cell === 'true' ? yes : no}`),
  )
  const names = Object.keys(COLUMNS).map(variant.pick([String, (name: string) => name.toUpperCase()]))
  return { file: variant.file([names, ...rows], [0, 2, 5]), wanted }
}

for (const format of FORMATS) {
  for (const table of [TABLE, undefined]) {
    test(`variants of ${format} are not misread into ${table ? 'an existing' : 'a new'} table`, async () => {
      for (let seed = 1; seed <= SEEDS; seed++) {
        const variant = new FileVariant(seed, format)
        const { file, wanted } = rowsVariant(variant)
        await check(seed, variant, file, (one) => readAsRows(one, table), wanted)
      }
    })
  }

  test(`variants of ${format} are not misread as keys`, async () => {
    const end = Date.parse('2031-01-31T12:00:00Z')
    const ends = ['2031-01-31T12:00:00Z', '2031-01-31 17:30:00+05:30', '2031/01/31 07:00 -0500', `${end}`]
    const read = async (file: TestFile): Promise<FileReading<unknown>> => {
      const { records, messages } = await readAsKeys(file)
      return {
        messages,
        records: records.map((one) => [one.key, 'value' in one && one.value, one.expiresAt]),
      }
    }
    for (let seed = 1; seed <= SEEDS; seed++) {
      const variant = new FileVariant(seed, format)
      const pairs = ['a', 'é', '007', 'k:1'].map((key) => [key, variant.pick([...TEXTS, '1.10'])])
      const names = variant.pick([
        ['key', 'value', 'expires_at'],
        ['Key', 'Value', 'Expires At'],
      ])
      const file = variant.file([names, ...pairs.map((pair) => [...pair, variant.pick(ends)])], [])
      await check(
        seed,
        variant,
        file,
        read,
        pairs.map((pair) => [...pair, end]),
      )
    }
  })
}
