/** Schema inference for --create: uses the types that are declared, or ones that fit all of the file's first rows. */

import { usageError } from '../../remote/cli-error.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { parseTypeName } from '../../sql/parser/name-text.ts'
import { classicType } from '../../sql/types/classic-type.ts'
import { typeText } from '../../sql/types/print.ts'
import { BadInput, mapRecords, quoteValue, type RecordBatches } from '../bad-input.ts'
import { DELIMITERS } from '../files/csv-parser.ts'
import type { ImportInput } from '../files/input.ts'
import {
  AS_TEXT,
  type CellLocale,
  type FileRow,
  isJsonCell,
  type RowFile,
  spelledName,
} from '../files/rows.ts'
import type { ImportOptions } from '../options.ts'
import type { TransferStats, TransferTask } from '../task.ts'
import { indexOfName, isImported, newColumnNames, plainName } from './column-names.ts'
import { dateOrdersIn, hasDates } from './date-order.ts'
import type { ColumnLocales } from './row-reader.ts'
import {
  plainColumn,
  type TransferColumn,
  type TransferTable,
  type TransferTableName,
  tableText,
} from './table.ts'
import {
  asKeyType,
  detectLocale,
  fitsInferred,
  inferType,
  isBlank,
  type SampledCell,
} from './type-inference.ts'

/** The sample is held in memory until the table exists. */
const SAMPLE_ROWS = 100_000
const SAMPLE_LENGTH = 16 * 1024 * 1024
/** PostgreSQL's limit. More names than this in a JSON file are data, not columns. */
const COLUMNS_MAX = 1_600
const DOCUMENT_WARNING =
  "The file is one JSON object, so it is one row (for records in a member, import jq -c '.NAME[]' FILE; in pandas, write orient='records')"

export interface InferenceSource {
  readonly task: Pick<TransferTask, 'tally' | 'listener'>
  readonly input: Pick<ImportInput, 'isArray'>
  readonly file: RowFile
  readonly options: ImportOptions
}

export interface InferredSchema {
  readonly table: TransferTable
  /** All rows, including the sample. */
  readonly rows: RecordBatches<FileRow>
  readonly locales: ColumnLocales
}

/** A column of the file, with its values in the sample. */
interface SampledColumn {
  readonly name: string
  /** The index in the header. */
  readonly at: number
  readonly cells: SampledCell[]
  isUnnamed: boolean
  /** Some value is in a member with the suffix AS_TEXT. */
  isJson: boolean
}

function localeOf({ delimiter }: RowFile, options: ImportOptions): CellLocale {
  const { decimal, dateOrder, firstYear, null: nullText } = options
  return {
    ...(delimiter && { delimiter }),
    ...(decimal && { decimal }),
    ...(dateOrder && { dateOrder }),
    ...(firstYear && { firstYear }),
    ...(nullText && { null: nullText }),
  }
}

/**
 * The table, and how the file writes its values. `again` reads the file once more for the order of its dates. The first
 * rows must show that in a pipe, and in a Parquet file, whose dates are rarely text.
 */
export async function readSchema(
  source: InferenceSource,
  target: TransferTableName | TransferTable,
  again: (() => RecordBatches<FileRow>) | null,
): Promise<InferredSchema> {
  const { file, options } = source
  const schema =
    'columns' in target && options.create !== true
      ? { table: target, rows: file.rows, locales: () => localeOf(file, options) }
      : await inferSchema(source, target)
  const isTyped = file.types?.every(({ kind }) => kind !== 'text') === true
  if (options.dateOrder !== undefined || isTyped || !schema.table.columns.some(hasDates)) return schema
  const { columns } = schema.table
  const { sample, rows } =
    again === null || file.types ? await sampleOf(schema.rows) : { sample: null, rows: schema.rows }
  const orders = await dateOrdersIn(sample ? [sample] : (again?.() ?? []), columns, options)
  for (const [name, order] of orders)
    if (schema.locales(name).dateOrder === undefined)
      source.task.listener.note(`Reading column ${quoteValue(name)} as with --date-order ${order}`)
  const known = columns.map(({ name }) => name)
  const locales: ColumnLocales = (name) => {
    const dateOrder = orders.size > 0 && orders.get(known[indexOfName(known, name)] ?? '')
    return dateOrder ? { ...schema.locales(name), dateOrder } : schema.locales(name)
  }
  return { table: schema.table, rows, locales }
}

/** For a table that exists, only the locales are inferred, so that a resumed import reads as the first one did. */
export async function inferSchema(
  source: InferenceSource,
  target: TransferTableName | TransferTable,
): Promise<InferredSchema> {
  const { task, file, options } = source
  const { sample, rows, isWholeFile } = await sampleOf(file.rows)
  const sampled = columnsIn(file, sample, options)
  const common = localeOf(file, options)
  const detected = detectLocales(sampled, common, task)
  const locales: ColumnLocales = (name) => detected.get(name) ?? common
  if ('columns' in target) {
    reportReuse(source, target, sampled, locales)
    return { table: target, rows, locales }
  }
  // The file is probably being parsed wrongly, so the inferred table would be wrong too.
  if (sample[0] instanceof BadInput) throw sample[0]
  checkHeaderLine(file, sample, task.tally)
  if (sampled.length === 0) throw new BadInput('the file has no columns to create a table from')
  if (file.names === null && !source.input.isArray && sample.length === 1 && isDocument(sample[0] as FileRow))
    task.tally.warn(DOCUMENT_WARNING)
  const columns = columnsFor(source, sampled, locales, isWholeFile)
  const table = withKey(
    { ...target, columns: columns.map(({ column }) => column) },
    options.primaryKey,
    file.primaryKey,
  )
  const inferred = new Map(
    columns.filter(({ isInferred }) => isInferred).map(({ name, column }) => [name, column]),
  )
  return { table, rows: enforceTypes(rows, sample.at(-1)?.position ?? 0, inferred, locales), locales }
}

/** Comments or a title of several lines make the real header the first line that does not fit, with its rows. */
function checkHeaderLine(
  { names, namesAt, delimiter }: RowFile,
  sample: readonly (FileRow | BadInput)[],
  tally: TransferStats,
): void {
  if (delimiter === undefined) return
  const bad = sample.filter((row) => row instanceof BadInput)
  const { position = 0, message = '' } = bad[0] ?? {}
  const isComment = /^#(?:\s|#)/.test(names?.[0] ?? '')
  const fitting = sample.length - bad.length
  if (bad.length > (isComment ? 1 : fitting) && sample[fitting] === bad[0])
    throw new BadInput(
      `lines ${namesAt} to ${position - 1} look like comments or a title, because no later line fits them (${message})`,
      `use --header-line ${position} if that line names the columns`,
      namesAt,
    )
  if (isComment)
    tally.warn('The header looks like a comment (use --header-line N if it is)', `line ${namesAt}`)
}

/** The table may be left from an import that failed, with the types that the faulty file led to. */
function reportReuse(
  { task: { listener, tally }, file, options }: InferenceSource,
  table: TransferTable,
  sampled: readonly SampledColumn[],
  locales: ColumnLocales,
): void {
  listener.note(`Table ${tableText(table)} already exists, and keeps its columns and rows`)
  const known = table.columns.map(({ name }) => name)
  const key = keyNames(options.primaryKey, table.primaryKey).map(
    (name) => known[indexOfName(known, name)] ?? name,
  )
  if (`${key}` !== `${table.primaryKey}`)
    tally.warn('Ignored --primary-key, because the table exists (drop it to choose another key)')
  if (options.columnType !== undefined)
    tally.warn('Ignored --column-type, because the table exists (drop it to choose other types)')
  for (const { name, at, cells } of sampled) {
    const column = table.columns[indexOfName(known, name)]
    if (column?.type.kind !== 'text' && column?.type.kind !== 'double') continue
    const type = file.types?.[at] ?? inferType(name, cells, locales(name), 'line').type
    if (type.kind === 'text' || type.kind === column.type.kind) continue
    tally.warn(
      `Column ${quoteValue(column.name)} stays ${typeText(column.type)}, because the table exists (drop it to get ${typeText(type)})`,
    )
  }
}

function columnsIn(
  file: RowFile,
  sample: readonly (FileRow | BadInput)[],
  options: ImportOptions,
): SampledColumn[] {
  const found = new Map<string, SampledColumn>()
  const byPlainName = new Map<string, SampledColumn>()
  const columnsOf = (names: readonly string[]): (SampledColumn | null)[] => {
    const spelled = names.map(spelledName)
    return spelled.map((name, at) => {
      // The objects of a JSON file may spell a name differently. Within one object, such names are different columns.
      const similar = found.get(name) ?? byPlainName.get(plainName(name))
      const isSame = similar !== undefined && (similar.name === name || !spelled.includes(similar.name))
      if (!isSame && !isImported(name, spelled, options.columns)) return null
      const column = isSame ? similar : { name, at, cells: [], isUnnamed: true, isJson: false }
      found.set(column.name, column)
      if (!isSame) byPlainName.set(plainName(name), column)
      if (found.size > COLUMNS_MAX)
        throw new BadInput(`the file has more than ${COLUMNS_MAX} columns`, 'choose some with --columns')
      column.isUnnamed &&= names[at] === ''
      column.isJson ||= file.names === null && names[at]?.endsWith(AS_TEXT) === true
      return column
    })
  }
  let names = file.names ?? []
  let columns = columnsOf(names)
  for (const row of file.types === undefined ? sample : []) {
    if (row instanceof BadInput) continue
    if (row.names !== names) [names, columns] = [row.names, columnsOf(row.names)]
    for (const [at, cell] of row.cells.entries()) {
      if (!isBlank(cell, options)) columns[at]?.cells.push({ position: row.position, cell })
    }
  }
  return [...found.values()].filter(({ isUnnamed, cells }) => !isUnnamed || cells.length > 0)
}

function detectLocales(
  sampled: readonly SampledColumn[],
  common: CellLocale,
  { listener }: InferenceSource['task'],
): Map<string, CellLocale> {
  const locales = new Map<string, CellLocale>()
  const hasCommas = sampled.some(({ cells }) => detectLocale(cells, common).decimal === 'comma')
  // Next to a column with decimal commas, 1.234 is as ambiguous as in a file with semicolons.
  const base = hasCommas ? { ...common, delimiter: ';' } : common
  for (const { name, cells } of sampled) {
    const { decimal, dateOrder } = detectLocale(cells, base)
    locales.set(name, { ...base, ...(decimal && { decimal }), ...(dateOrder && { dateOrder }) })
    const flag = decimal === undefined ? dateOrder && `--date-order ${dateOrder}` : `--decimal ${decimal}`
    if (flag !== undefined) listener.note(`Reading column ${quoteValue(name)} as with ${flag}`)
  }
  return locales
}

function columnsFor(
  { task: { tally }, input, file, options }: InferenceSource,
  sampled: readonly SampledColumn[],
  locales: ColumnLocales,
  isWholeFile: boolean,
): { name: string; column: TransferColumn; isInferred: boolean }[] {
  const given = sampled.map(({ name }) => name)
  const names = newColumnNames(given, options.columns)
  const chosen = chosenTypes(given, options.columnType ?? [])
  const key = keyNames(options.primaryKey, file.primaryKey).map((name) => indexOfName(names, name))
  if (chosen.size === 0) checkIsSplit(sampled, file, tally)
  return sampled.map(({ name, at, cells, isJson }, index) => {
    const columnName = names[index] as string
    if (columnName.length < name.length && name.startsWith(columnName))
      tally.warn('Shortened column names to 63 bytes', quoteValue(name))
    const declared = file.types?.[at] ?? (isJson ? { kind: 'json' } : undefined)
    const fixed = chosen.get(index) ?? (declared && { type: declared, maxLength: 0 })
    if (fixed)
      return { name, column: { ...plainColumn(columnName, fixed.type), ...fixed }, isInferred: false }
    const inferred = inferType(columnName, cells, locales(name), input.isArray ? 'row' : 'line')
    const { type, hint } = key.includes(index)
      ? asKeyType(inferred, columnName, cells, locales(name), isWholeFile)
      : inferred
    if (hint !== '') tally.warn(`Column ${quoteValue(columnName)} ${hint}`)
    if (file.names !== null && type.kind !== 'text' && fitsInferred(name, type, locales(name)))
      tally.warn('The header looks like data (use --no-header if it is)', quoteValue(name))
    return { name, column: plainColumn(columnName, type), isInferred: type.kind !== 'text' }
  })
}

/** Parses the values of --column-type, and returns them by column index. */
function chosenTypes(
  names: readonly string[],
  choices: readonly string[],
): Map<number, Pick<TransferColumn, 'type' | 'maxLength'>> {
  const example = '--column-type zip=TEXT'
  return new Map(
    choices.map((choice) => {
      const [, name, text] = /^(.+)=(.+)$/s.exec(choice) ?? []
      if (name === undefined || text === undefined)
        throw usageError(`--column-type requires COLUMN=TYPE, not ${quoteValue(choice)}`, example)
      const index = indexOfName(names, name.trim())
      if (index < 0) throw usageError(`The file has no column ${quoteValue(name)} for --column-type`)
      try {
        const syntax = parseTypeName(text)
        const type = classicType(syntax)
        return [index, { type, maxLength: type.kind === 'text' ? (syntax.parameters[0] ?? 0) : 0 }]
      } catch (error) {
        if (!(error instanceof SqlFailure)) throw error
        throw usageError(`--column-type ${quoteValue(choice)}: ${error.message}`, example)
      }
    }),
  )
}

/**
 * A title above the header, or the wrong delimiter, makes a CSV file look like one column of text. It may be one,
 * unless its header contains the other delimiter too.
 */
function checkIsSplit(
  sampled: readonly SampledColumn[],
  { names, namesAt, delimiter }: RowFile,
  tally: TransferStats,
): void {
  const [{ name, cells }] = sampled as [SampledColumn]
  if (names?.length !== 1 || delimiter === undefined || cells.length < 2) return
  const other = DELIMITERS.find((one) => {
    const count = cells.filter(({ cell }) => `${cell}`.includes(one)).length
    return one !== delimiter && 2 * count > cells.length
  })
  if (other === undefined) return
  const what = `header has one column, but most lines contain ${quoteValue(other)}`
  const remedy =
    'use --header-line N if this line is a title, --delimiter to split the lines, or --column-type COLUMN=TEXT to keep them whole'
  if (name.includes(other)) throw new BadInput(`the ${what}`, remedy, namesAt)
  tally.warn(`The ${what} (${remedy})`, `line ${namesAt}`)
}

/** Whether a JSON object may hold a whole table: as an array of records, or as an object for each column. */
function isDocument({ cells }: FileRow): boolean {
  const texts = cells.map((cell) => (isJsonCell(cell) ? cell.json : ''))
  return texts.some((text) => /^\[\s*\{/.test(text)) || texts.every((text) => text.startsWith('{'))
}

/** The rows after the sample must fit the inferred types as exactly as the sample does. */
function enforceTypes(
  rows: RecordBatches<FileRow>,
  sampledTo: number,
  inferred: ReadonlyMap<string, TransferColumn>,
  locales: ColumnLocales,
): RecordBatches<FileRow> {
  return mapRecords(rows, (row) => {
    if (row.position <= sampledTo) return row
    for (const [at, given] of row.names.entries()) {
      const name = spelledName(given, at)
      const column = inferred.get(name)
      const cell = row.cells[at] ?? null
      if (column === undefined || cell === null || fitsInferred(cell, column.type, locales(name))) continue
      const value = quoteValue(isJsonCell(cell) ? cell.json : cell)
      throw new BadInput(
        `column ${column.name}: ${value} does not fit ${typeText(column.type)}, the type inferred from the first rows`,
        'drop the table, and use --column-type with a type that fits all values',
      )
    }
    return row
  })
}

function keyNames(
  wanted: readonly string[] | undefined,
  declared: readonly string[] | undefined,
): readonly string[] {
  return wanted?.filter((name) => name !== '') ?? declared ?? ['id']
}

function withKey(
  table: TransferTableName & { readonly columns: readonly TransferColumn[] },
  wanted: readonly string[] | undefined,
  declared: readonly string[] | undefined,
): TransferTable {
  const known = table.columns.map(({ name }) => name)
  const names = keyNames(wanted, declared)
  const missing = names.find((name) => indexOfName(known, name) < 0)
  if (missing !== undefined && wanted !== undefined)
    throw usageError(`The file has no column ${quoteValue(missing)} for the primary key`)
  const primaryKey =
    missing === undefined ? names.map((name) => known[indexOfName(known, name)] as string) : []
  const columns = table.columns.map((column) => ({
    ...column,
    isNullable: !primaryKey.includes(column.name),
  }))
  return { ...table, columns, primaryKey }
}

async function sampleOf(
  all: RecordBatches<FileRow>,
): Promise<{ sample: (FileRow | BadInput)[]; rows: RecordBatches<FileRow>; isWholeFile: boolean }> {
  const batches = all[Symbol.asyncIterator]()
  const taken: (readonly (FileRow | BadInput)[])[] = []
  let [count, length] = [0, 0]
  const hasRoom = (): boolean => count < SAMPLE_ROWS && length < SAMPLE_LENGTH
  while (hasRoom()) {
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
  return { sample: taken.flat(), rows: again(), isWholeFile: hasRoom() }
}
