/** Schema inference for --create: uses the types that the file declares, or ones that fit all of its first rows. */
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { printName } from '../../../sql/expression/print.ts'
import { checkQuotedName } from '../../../sql/schema/names.ts'
import { castValue } from '../../../sql/types/cast.ts'
import { typeText } from '../../../sql/types/print.ts'
import type { PlainKind } from '../../../sql/types/sql-type.ts'
import { CliError, exitCodes, usageError } from '../../exit.ts'
import { BadInput, mapRecords, quoteValue, type RecordBatches } from '../bad-input.ts'
import { jsonText } from '../files/json-lines.ts'
import { type FileCell, type FileRow, isJsonCell, type RowFile } from '../files/rows.ts'
import type { ImportOptions } from '../options.ts'
import type { TransferTask } from '../task.ts'
import { type CellLocale, normalizeLiteral, TEXT_TYPE } from './cell-reader.ts'
import { AS_TEXT, columnName } from './row-reader.ts'
import { resultOf, runSql, textsOf } from './sql-requests.ts'
import {
  namesText,
  plainColumn,
  type TransferColumn,
  type TransferTable,
  type TransferTableName,
  tableText,
} from './table.ts'

/** The sample is held in memory until the table exists. */
const SAMPLE_ROWS = 100_000
const SAMPLE_LENGTH = 16 * 1024 * 1024

const CLOCK = /\d{1,2}:\d\d(?::\d\d(?:\.\d{1,6})?)?/.source
const DAY = /\d{4}-\d\d?-\d\d?/.source
/** The first match wins. A value that the type would print differently does not match: 007 and +49 are text. */
const SHAPES: readonly (readonly [PlainKind, RegExp])[] = [
  ['bigint', /^(?:0|-?[1-9]\d*)$/],
  ['double', /^-?(?:0|[1-9]\d*)(?:\.\d+(?:[eE][+-]?\d+)?|[eE][+-]\d+)$/],
  ['boolean', /^(?:true|false)$/i],
  ['date', new RegExp(`^${DAY}$`)],
  ['timestamp', new RegExp(`^${DAY}[T ]${CLOCK}$`)],
  ['datetime', new RegExp(`^${DAY}[T ]${CLOCK} ?(?:Z|UTC|[+-]\\d\\d(?::?\\d\\d)?)$`)],
  ['time', /^\d\d:\d\d:\d\d(?:\.\d{1,6})?$/],
  ['uuid', /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/],
]
/** The common type of two types, keyed by their names in alphabetical order. The fallback is TEXT. */
const WIDER: Readonly<Record<string, PlainKind>> = {
  'bigint double': 'double',
  'date timestamp': 'timestamp',
}
/** A DOUBLE distinguishes all numbers with this many digits. */
const DOUBLE_DIGITS = 15

export interface InferredTable {
  readonly table: TransferTable
  /** All rows, including the sample. */
  readonly rows: RecordBatches<FileRow>
}

export async function inferTable(
  name: TransferTableName,
  file: RowFile,
  options: ImportOptions,
): Promise<InferredTable> {
  const { sample, rows } = await sampleOf(file.rows)
  const [first] = sample
  // The file is probably being parsed wrongly, so the inferred table would be wrong too.
  if (first instanceof BadInput) throw first
  const seen = new Map<string, ObservedTypes>()
  const seenIn = (names: readonly string[]): (ObservedTypes | undefined)[] =>
    names.map((given) => {
      const column = columnName(given, options.columns)
      if (column === null) return undefined
      if (!seen.has(column))
        seen.set(checkedName(column, given, file.namesAt), { kinds: new Set(), isLong: false })
      return seen.get(column)
    })
  const names = file.names ?? []
  let last = { names, columns: seenIn(names) }
  const locale = { ...file, ...options }
  for (const row of file.types === undefined ? sample : []) {
    if (row instanceof BadInput) continue
    if (row.names !== last.names) last = { names: row.names, columns: seenIn(row.names) }
    for (const [at, column] of last.columns.entries()) {
      if (row.names[at]?.endsWith(AS_TEXT) === true) column?.kinds.add('json')
      else if (column !== undefined) observe(column, row.cells[at] ?? null, locale)
    }
  }
  const declared = (column: string) =>
    file.types?.[names.findIndex((one) => columnName(one, undefined) === column)]
  const columns = Array.from(seen, ([column, facts]) =>
    plainColumn(column, declared(column) ?? { kind: kindOf(facts) }),
  )
  if (columns.length === 0) throw new BadInput('the file has no columns to create a table from')
  const table = withKey({ ...name, columns }, options.primaryKey, file.primaryKey)
  if (file.types !== undefined) return { table, rows }
  return {
    table,
    rows: enforceInferredTypes(rows, sample.at(-1)?.position ?? 0, table, options.columns, locale),
  }
}

/** An inferred type must not change any value, but SQL would cast 007 to BIGINT and drop a DATE's time. */
function enforceInferredTypes(
  rows: RecordBatches<FileRow>,
  sampledTo: number,
  { columns }: TransferTable,
  only: ImportOptions['columns'],
  locale: CellLocale,
): RecordBatches<FileRow> {
  let last: { names: FileRow['names']; columns: (TransferColumn | undefined)[] } = { names: [], columns: [] }
  return mapRecords(rows, (row) => {
    const { position, names, cells } = row
    if (position <= sampledTo) return row
    if (names !== last.names) {
      last = {
        names,
        columns: names.map((given) => columns.find(({ name }) => name === columnName(given, only))),
      }
    }
    for (const [at, column] of last.columns.entries()) {
      if (column === undefined || column.type.kind === 'text') continue
      const seen = { kinds: new Set([column.type.kind as PlainKind]), isLong: false }
      const cell = cells[at] ?? null
      observe(seen, cell, locale)
      if (cell === null || kindOf(seen) === column.type.kind) continue
      const given = quoteValue(isJsonCell(cell) ? cell.json : cell)
      const what = `${given} does not fit ${typeText(column.type)}, the type inferred from the first rows`
      throw new BadInput(
        `column ${column.name}: ${what}`,
        'create the table yourself, with a type that fits all values',
      )
    }
    return row
  })
}

function checkedName(column: string, given: string, position: number): string {
  try {
    checkQuotedName({ text: column, at: -1 })
    return column
  } catch (error) {
    const what = `${quoteValue(given)} is not a valid column name: ${(error as Error).message}`
    throw new BadInput(what, 'rename it in the file, or exclude it with --columns', position)
  }
}

function withKey(
  table: TransferTableName & { readonly columns: readonly TransferColumn[] },
  wanted: readonly string[] | undefined,
  declared: readonly string[] | undefined,
): TransferTable {
  const isThere = (name: string): boolean => table.columns.some((column) => column.name === name)
  const plain = (names: readonly string[]): string[] =>
    names.map((name) => columnName(name, undefined) ?? name)
  const own = plain(declared ?? ['id'])
  const primaryKey =
    wanted === undefined ? (own.every(isThere) ? own : []) : plain(wanted.filter((name) => name !== ''))
  const missing = primaryKey.find((name) => !isThere(name))
  if (missing !== undefined)
    throw usageError(`The file has no column ${quoteValue(missing)} for the primary key`)
  const columns = table.columns.map((column) => ({
    ...column,
    isNullable: !primaryKey.includes(column.name),
  }))
  return { ...table, columns, primaryKey }
}

async function sampleOf(
  all: RecordBatches<FileRow>,
): Promise<{ sample: (FileRow | BadInput)[]; rows: RecordBatches<FileRow> }> {
  const batches = all[Symbol.asyncIterator]()
  const taken: (readonly (FileRow | BadInput)[])[] = []
  let [count, length] = [0, 0]
  while (count < SAMPLE_ROWS && length < SAMPLE_LENGTH) {
    const { done, value } = await batches.next()
    if (done === true) break
    taken.push(value)
    count += value.length
    for (const row of value) {
      for (const cell of row instanceof BadInput ? [] : row.cells)
        length += (isJsonCell(cell) ? cell.json : cell)?.length ?? 1
    }
  }
  async function* again(): RecordBatches<FileRow> {
    while (taken.length > 0) yield taken.shift() ?? []
    yield* { [Symbol.asyncIterator]: () => batches }
  }
  return { sample: taken.flat(), rows: again() }
}

interface ObservedTypes {
  readonly kinds: Set<PlainKind>
  /** The column has an integer too long for a DOUBLE. */
  isLong: boolean
}

function observe(seen: ObservedTypes, cell: FileCell, locale: CellLocale): void {
  if (cell === null || cell === '' || Buffer.isBuffer(cell)) return
  if (isJsonCell(cell) && /^[[{]/.test(cell.json)) return void seen.kinds.add('json')
  if (seen.kinds.has('text')) return
  try {
    const text = isJsonCell(cell) ? jsonText(cell.json) : cell
    const kind = shapeOf(text, isJsonCell(cell) ? {} : locale)
    // JSON has its own types, so a quoted number or boolean is text.
    const isQuoted =
      isJsonCell(cell) && cell.json.startsWith('"') && ['bigint', 'double', 'boolean'].includes(kind)
    seen.kinds.add(isQuoted ? 'text' : kind)
    seen.isLong ||= kind === 'bigint' && text.length > DOUBLE_DIGITS
  } catch (error) {
    if (!(error instanceof BadInput || error instanceof SqlFailure)) throw error
    seen.kinds.add('text')
  }
}

function shapeOf(given: string, locale: CellLocale): PlainKind {
  const dated = normalizeLiteral(given, { kind: 'date' }, locale)
  const text =
    /^[-\d.,' ]+$/.test(dated) && dated === given
      ? normalizeLiteral(given, { kind: 'double' }, locale)
      : dated
  const [kind = 'text'] = SHAPES.find(([, shape]) => shape.test(text)) ?? []
  if (kind === 'double' && !isExactDouble(text)) return 'text'
  castValue(text, TEXT_TYPE, { kind })
  return kind
}

/** Whether the digits round-trip through a DOUBLE, printed in shortest form or with the same precision. */
function isExactDouble(text: string): boolean {
  const digitsOf = (number: string): string => number.replace(/[eE].*|\D/g, '').replace(/^0+|0+$/g, '')
  const digits = digitsOf(text)
  if (digits.length <= DOUBLE_DIGITS) return true
  const value = Number(text)
  return [`${value}`, value.toPrecision(Math.min(digits.length, DOUBLE_DIGITS + 2))]
    .map(digitsOf)
    .includes(digits)
}

function kindOf({ kinds, isLong }: ObservedTypes): PlainKind {
  if (kinds.has('json')) return 'json'
  const [only = 'text'] = kinds
  if (kinds.size <= 1) return only
  return (isLong ? undefined : WIDER[[...kinds].sort().join(' ')]) ?? 'text'
}

/** Creates the table, and its namespace if necessary. A dry run only prints the definition. */
export async function createTable(
  { link, listener, isDryRun }: TransferTask,
  table: TransferTable,
): Promise<void> {
  const { namespace, columns, primaryKey } = table
  const parts = columns.map(({ name, type }) => `${printName(name)} ${typeText(type)}`)
  if (primaryKey.length > 0) parts.push(`PRIMARY KEY (${namesText(primaryKey)})`)
  const definition = `${tableText(table)} (${parts.join(', ')})`
  if (isDryRun) return listener.note(`Would create table ${definition}`)
  const question = 'SELECT schema_name FROM information_schema.schemata WHERE lower(schema_name) = lower($1)'
  // These statements need no idempotency key: they are safe to repeat, even after a node died during one.
  if ((await textsOf(link, question, namespace)).length === 0) {
    await resultOf(link, { sql: `CREATE SCHEMA IF NOT EXISTS ${printName(namespace)}` })
  }
  const { refusal } = await runSql(link, { sql: `CREATE TABLE IF NOT EXISTS ${definition}` }, 'read')
  if (refusal === null) return listener.note(`Created table ${definition}`)
  const remedy =
    primaryKey.length === 0
      ? 'use --primary-key COLUMN, or create the table in a new namespace'
      : refusal.hint
  throw new CliError(exitCodes.failed, `Cannot create the table: ${refusal.message}`, remedy)
}
