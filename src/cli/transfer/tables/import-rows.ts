/** The row import pipeline: loads CSV, JSON Lines or Parquet into a table. */
import { usageError } from '../../exit.ts'
import { BadInput, mapRecords, quoteValue, withInputPosition } from '../bad-input.ts'
import { NULL_MARK, openCsv } from '../files/csv.ts'
import type { ImportInput } from '../files/input.ts'
import { openJsonLines } from '../files/json-lines.ts'
import { normalizeName, type RowFile } from '../files/rows.ts'
import { textOf } from '../files/text.ts'
import type { Loader } from '../loader.ts'
import type { ImportOptions, TransferKind } from '../options.ts'
import { type TransferTask, unlessStopped } from '../task.ts'
import { RowMapper } from './row-reader.ts'
import { InsertSink } from './row-sink.ts'
import { createTable, inferTable } from './schema-inference.ts'
import { describeTable, findTable, type TransferTable, tableNamed } from './table.ts'

export async function importRows(
  task: TransferTask,
  loader: Loader,
  input: ImportInput,
  work: TransferKind,
  options: ImportOptions,
): Promise<void> {
  const { link, tally, stop } = task
  const name = tableNamed(options.table ?? '')
  if (options.primaryKey !== undefined && options.create !== true)
    throw usageError('--primary-key belongs to --create')
  const existing = await (options.create === true
    ? findTable(link, name)
    : describeTable(link, name, '--create makes it from the file'))
  const file = await unlessStopped(openRows(task, input, work, options, existing), stop)
  try {
    const { table, rows } =
      existing === null
        ? await unlessStopped(inferTable(name, file, options), stop)
        : { table: existing, rows: file.rows }
    const reader = new RowMapper(table, options.columns, { ...file, ...options }, tally)
    checkNames(file, reader, options)
    const sink = new InsertSink(
      task,
      table,
      options.onConflict ?? 'error',
      existing !== null || !task.isDryRun,
    )
    if (existing === null) await createTable(task, table)
    await loader.load(
      mapRecords(rows, (row) => reader.read(row)),
      sink,
      stop,
    )
  } finally {
    file.close?.()
  }
}

async function openRows(
  { tally }: TransferTask,
  input: ImportInput,
  work: TransferKind,
  options: ImportOptions,
  table: TransferTable | null,
): Promise<RowFile> {
  if (work === 'parquet rows')
    return (await import('./parquet-reader.ts')).openParquet(input, options.columns)
  const texts = textOf(input.chunks(), options.encoding)
  if (work === 'jsonl rows') return openJsonLines(texts)
  return openCsv(texts, options, {
    nulls: [NULL_MARK, ...(options.null === undefined ? [] : [options.null])],
    onEmpty: (line) =>
      tally.warn('Rows without any value are passed over (\\N in a cell keeps one)', `line ${line}`),
    namesOf: (width) =>
      options.columns ??
      table?.columns.map(({ name }) => name) ??
      Array.from({ length: width }, (_, at) => `column${at + 1}`),
  })
}

/** Validates the header, so that a problem is reported once instead of for every row. */
function checkNames({ names, namesAt }: RowFile, reader: RowMapper, { columns = [] }: ImportOptions): void {
  if (names === null || names.length === 0) return
  const missing = columns.find(
    (wanted) => !names.some((name) => normalizeName(name) === normalizeName(wanted)),
  )
  if (missing !== undefined) throw new BadInput(`there is no column ${quoteValue(missing)}`, '', namesAt)
  try {
    reader.layoutOf(names)
  } catch (error) {
    throw withInputPosition(error, namesAt)
  }
}
