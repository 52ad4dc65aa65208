/** The row import pipeline: loads CSV, JSON Lines or Parquet into a table. */
import { usageError } from '../../exit.ts'
import { BadInput, converted, placed, shown } from '../bad-input.ts'
import { NULL_MARK, openCsv } from '../files/csv.ts'
import type { Input } from '../files/input.ts'
import { openJsonLines } from '../files/json-lines.ts'
import { plainName, type RowFile } from '../files/rows.ts'
import { textOf } from '../files/text.ts'
import type { Loader } from '../loader.ts'
import type { ImportOptions, Work } from '../options.ts'
import { type Task, unlessStopped } from '../task.ts'
import { createTable, planTable } from './new-table.ts'
import { RowReader } from './row-reader.ts'
import { RowSink } from './row-sink.ts'
import { describeTable, findTable, type Table, tableNamed } from './table.ts'

export async function importRows(
  task: Task,
  loader: Loader,
  input: Input,
  work: Work,
  options: ImportOptions,
): Promise<void> {
  const { link, tally, stop } = task
  const name = tableNamed(options.table ?? '')
  if (options.primaryKey !== undefined && options.create !== true)
    throw usageError('--primary-key belongs to --create')
  const there = await (options.create === true
    ? findTable(link, name)
    : describeTable(link, name, '--create makes it from the file'))
  const file = await unlessStopped(openRows(task, input, work, options, there), stop)
  try {
    const { table, rows } =
      there === null
        ? await unlessStopped(planTable(name, file, options), stop)
        : { table: there, rows: file.rows }
    const reader = new RowReader(table, options.columns, { ...file, ...options }, tally)
    checkNames(file, reader, options)
    const sink = new RowSink(task, table, options.onConflict ?? 'error', there !== null || !task.isDryRun)
    if (there === null) await createTable(task, table)
    await loader.load(
      converted(rows, (row) => reader.read(row)),
      sink,
      stop,
    )
  } finally {
    file.close?.()
  }
}

async function openRows(
  { tally }: Task,
  input: Input,
  work: Work,
  options: ImportOptions,
  table: Table | null,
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
function checkNames({ names, namesAt }: RowFile, reader: RowReader, { columns = [] }: ImportOptions): void {
  if (names === null || names.length === 0) return
  const missing = columns.find((wanted) => !names.some((name) => plainName(name) === plainName(wanted)))
  if (missing !== undefined) throw new BadInput(`there is no column ${shown(missing)}`, '', namesAt)
  try {
    reader.layoutOf(names)
  } catch (error) {
    throw placed(error, namesAt)
  }
}
