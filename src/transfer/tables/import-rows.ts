/** The row import pipeline: loads CSV, JSON Lines or Parquet into a table. */

import { schemaOf } from '../../engine/write-plans/violations.ts'
import { limits } from '../../protocol/limits.ts'
import { usageError } from '../../remote/cli-error.ts'
import { printName } from '../../sql/names/print-name.ts'
import { printText } from '../../sql/printer/expression.ts'
import { dialectOf } from '../../sql/printer/object-ddl.ts'
import { databaseOf } from '../../sql/schema/namespace-names.ts'
import { BadInput, mapRecords, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import { onScratchCopy, type PlannedStatement } from '../dry-run/scratch-copy.ts'
import {
  countValues,
  ONLY_TYPES,
  TOO_LARGE_TO_TRY,
  type TrialGuard,
  trialGuardOf,
} from '../dry-run/triable-rows.ts'
import { NULL_MARK, openCsv } from '../files/csv.ts'
import type { ImportInput } from '../files/input.ts'
import { openJsonLines } from '../files/json-lines.ts'
import { type FileRow, type RowFile, spelledName } from '../files/rows.ts'
import { textOf } from '../files/text.ts'
import { type RowsTarget, targetFor, targetIn } from '../infinity.ts'
import type { ImportSink, Loader, SendResult } from '../loader.ts'
import type { ConflictRule, ImportOptions, TransferKind } from '../options.ts'
import { TransferStats, type TransferTask, unlessStopped } from '../task.ts'
import { withBulkLoads } from './bulk-load.ts'
import { inPostgresForm } from './cell-reader.ts'
import { indexOfName, isImported } from './column-names.ts'
import { copyableRows } from './copied-rows.ts'
import { createTable } from './create-table.ts'
import { ForwardReferenceSink, type StageableRecords } from './forward-references.ts'
import { rejectRepeatedKeys } from './repeated-keys.ts'
import { RowMapper, type TableRow } from './row-reader.ts'
import { readSchema } from './schema-inference.ts'
import {
  rowCountIn,
  runSql,
  type SqlRefusal,
  SqlState,
  type SqlText,
  type TransferSqlRequest,
  type TransferSqlResult,
} from './sql-requests.ts'
import {
  declaredTypeOf,
  describeTable,
  findTable,
  hasTriggersQuery,
  namesText,
  SKIPPED_BY_TRIGGER,
  type TransferTable,
  type TransferTableName,
  tableNamed,
  tableText,
} from './table.ts'
import { localTimeColumns, useStoredTimeZone } from './time-settings.ts'

/** Statements are bounded, because a node does nothing else while it applies one. */
const STATEMENT_ROWS = 1_000
const STATEMENT_VALUES = 20_000
const STATEMENT_LENGTH = 256 * 1024

/** If a table has a deferrable constraint, ON CONFLICT names its primary key, and so covers no other unique index. */
const UNCOVERED_KEYS = `SELECT relname FROM pg_index JOIN pg_class ON pg_class.oid = indexrelid
  WHERE indrelid = $1::regclass AND indisunique AND NOT indisprimary
    AND EXISTS (SELECT FROM pg_index WHERE indrelid = $1::regclass AND NOT indimmediate)`

const SELF_REFERENCES =
  'SELECT conname FROM pg_constraint WHERE conrelid = $1::regclass AND confrelid = conrelid'
const UNCHECKED =
  'foreign keys from the table to itself, or duplicates within the file other than of its first million primary keys'

export async function importRows(
  task: TransferTask,
  loader: Loader,
  input: ImportInput,
  work: TransferKind,
  options: ImportOptions,
): Promise<void> {
  const name = tableNamed(options.table ?? '')
  if (options.primaryKey !== undefined && options.create !== true)
    throw usageError('--primary-key requires --create')
  if (options.columnType !== undefined && options.create !== true)
    throw usageError('--column-type requires --create')
  const text = `${options.onConflict === 'replace' ? 'UPDATE' : ''} ${name.name}`
  const statements = (): PlannedStatement[] => [{ position: 0, text, kinds: [] }]
  const timeZone = await useStoredTimeZone(task.link, databaseOf(name.namespace))
  await onScratchCopy(task, { statements, unchecked: UNCHECKED }, (own) =>
    loadRows(own, loader, input, work, options, name, timeZone),
  )
}

async function loadRows(
  task: TransferTask,
  loader: Loader,
  input: ImportInput,
  work: TransferKind,
  options: ImportOptions,
  name: TransferTableName,
  timeZone: string,
): Promise<void> {
  const { link, tally, stop } = task
  const found = await (options.create === true
    ? findTable(link, name)
    : describeTable(link, name, 'use --create to create it from the file'))
  const existing = found && { ...found, hasTriggers: await hasTriggers(task, found) }
  const file = await unlessStopped(openRows(task, input, work, options, existing), stop)
  try {
    const silent = { ...task, tally: new TransferStats() }
    const rowsAgain = async function* (): RecordBatches<FileRow> {
      const again = await openRows(silent, input, work, options, existing)
      try {
        yield* again.rows
      } finally {
        again.close?.()
      }
    }
    const surveyed = async function* (): RecordBatches<FileRow> {
      for await (const batch of rowsAgain()) {
        if (stop.aborted) return
        task.listener.progress('Reading', input.position, input.size)
        yield batch
      }
    }
    const { table, rows, locales } = await unlessStopped(
      readSchema({ task, input, file, options }, existing ?? name, input.size > 0 ? surveyed : null),
      stop,
    )
    checkNames(file, new RowMapper(table, options.columns, locales, silent.tally), options)
    const rule = options.onConflict ?? 'error'
    if (rule === 'replace' && table.primaryKey.length === 0)
      throw usageError('--on-conflict replace requires a table with a primary key')
    const creation = existing === null ? await createTable(task, table) : ''
    const sink = new InsertSink(task, table, rule, creation, timeZone)
    const times = { timeZone, localColumns: await localTimeColumns(link, table) }
    const mapRows = (all: RecordBatches<FileRow>, stats: TransferStats): RecordBatches<TableRow> => {
      const mapper = new RowMapper(table, options.columns, locales, stats, times)
      return mapRecords(all, (row) => mapper.read(row))
    }
    const mapped = mapRows(rows, tally)
    // A trigger could give a row another key.
    const checksKeys = task.isDryRun && rule === 'error' && table.hasTriggers !== true
    const readAgain = (): RecordBatches<TableRow> => mapRows(rowsAgain(), silent.tally)
    const mayCopy = !task.isDryRun && rule === 'error' && input.size > 0
    const outer = task.isDryRun ? sink : new ForwardReferenceSink(task, loader, sink, sink.stageable())
    await loader.load(checksKeys ? rejectRepeatedKeys(mapped, table) : mapped, outer, stop, (all) =>
      mayCopy ? withBulkLoads(task, loader, all, copyableRows(table, tally, readAgain)) : all,
    )
  } finally {
    file.close?.()
  }
}

/** A cluster that is too old to answer has no triggers. */
async function hasTriggers({ link }: TransferTask, table: TransferTable): Promise<boolean> {
  const target = targetIn('postgres', table)
  const { results } = await runSql(
    link,
    { sql: hasTriggersQuery(target.table), ...dialectOf(target) },
    'read',
  )
  return (results[0]?.rows?.length ?? 0) > 0
}

async function openRows(
  { tally }: TransferTask,
  input: ImportInput,
  work: TransferKind,
  options: ImportOptions,
  table: TransferTable | null,
): Promise<RowFile> {
  if (work === 'parquet rows')
    return (await import('./parquet-reader.ts')).openParquet(input, options.columns, tally)
  const texts = textOf(input.chunks(), options.encoding)
  if (work === 'jsonl rows') return openJsonLines(texts, input)
  return openCsv(texts, options, {
    tally,
    nulls: [NULL_MARK, ...(options.null === undefined ? [] : [options.null])],
    onEmpty: (line) =>
      tally.warn('Skipped empty rows (write \\N in a cell to import a row of NULLs)', `line ${line}`),
    namesOf: (width) =>
      options.columns ??
      table?.columns.map(({ name }) => name) ??
      Array.from({ length: width }, (_, at) => spelledName('', at)),
  })
}

/** Validates the header, so that a problem is reported once instead of for every row. */
function checkNames({ names, namesAt }: RowFile, reader: RowMapper, { columns = [] }: ImportOptions): void {
  if (names === null || names.length === 0) return
  const imported = names.map(spelledName).filter((name) => isImported(name, names, columns))
  const missing = columns.find((wanted) => indexOfName(imported, wanted) < 0)
  if (missing !== undefined) throw new BadInput(`the file has no column ${quoteValue(missing)}`, '', namesAt)
  try {
    reader.layoutOf(names)
  } catch (error) {
    throw withInputPosition(error, namesAt)
  }
}

/** The row sink: writes rows with multi-row INSERTs. A dry run without a scratch copy rolls each one back. */
class InsertSink implements ImportSink<TableRow> {
  readonly recordsMax: number
  readonly #task: TransferTask
  readonly #table: TransferTable
  readonly #rule: ConflictRule
  /** The result of createTable(), or '' if the table exists. */
  readonly #creation: string | null
  /** F14: the result of UNCOVERED_KEYS. It is read when a deferrable constraint may have refused a row. */
  #uncovered: readonly string[] | null = null
  /** Otherwise rows go through `postgres`, whose ranges, defaults and triggers use the stored time zone. */
  readonly #isInUtc: boolean
  #isTried: TrialGuard | null = null

  constructor(
    task: TransferTask,
    table: TransferTable,
    rule: ConflictRule,
    creation: string | null,
    timeZone: string,
  ) {
    this.#isInUtc = timeZone === 'UTC'
    this.recordsMax = Math.min(STATEMENT_ROWS, Math.floor(STATEMENT_VALUES / table.columns.length))
    this.#task = task
    this.#table = table
    this.#rule = rule
    this.#creation = creation
  }

  /** An upsert must set the same columns in all its rows, and may not change a row twice. */
  fitting(rows: readonly TableRow[]): number {
    const { columns, primaryKey } = this.#table
    const keyIndexes = primaryKey.map((name) => columns.findIndex((column) => column.name === name))
    const first = rows[0] as TableRow
    const keys = new Set<string>()
    let length = 0
    for (const [at, { values, given }] of rows.entries()) {
      for (const index of given) length += values[index]?.length ?? 0
      if (length > STATEMENT_LENGTH) return Math.max(1, at)
      if (this.#rule !== 'replace') continue
      const key = keyIndexes.map((index) => values[index] ?? `default ${at}`).join('\0')
      if (keys.add(key).size <= at || (given !== first.given && `${given}` !== `${first.given}`)) return at
    }
    return rows.length
  }

  async send(rows: readonly TableRow[]): Promise<SendResult> {
    const { isDryRun } = this.#task
    const outcome = await (isDryRun ? this.#try(rows) : this.#write(rows))
    if (outcome?.refusal != null) {
      if (this.#rule === 'skip') {
        const skipped = await this.#skipDeferrable(rows, outcome.refusal)
        if (skipped !== null) return skipped
      }
      const { message, hint, state } = outcome.refusal
      const isDuplicate = state === SqlState.duplicate && this.#rule === 'error'
      return {
        done: 0,
        refusal: {
          message,
          state,
          remedy: isDuplicate ? 'use --on-conflict skip or --on-conflict replace' : hint,
        },
        of: 'any',
      }
    }
    const maySkip = this.#rule === 'skip' || this.#table.hasTriggers === true
    const written = (maySkip ? rowCountIn(outcome?.results.at(isDryRun ? -2 : 0)) : undefined) ?? rows.length
    this.#count(written, rows.length)
    return { done: rows.length, refusal: null }
  }

  #count(written: number, rows: number): void {
    const { tally } = this.#task
    // An upsert that has no other columns to set leaves an existing row as it is.
    const isKept = this.#rule === 'replace' && this.#table.hasTriggers !== true
    tally.written += isKept ? rows : written
    if (this.#rule === 'skip') tally.skipped += rows - written
    else if (written < rows && !isKept) tally.warn(`${SKIPPED_BY_TRIGGER} ${tableText(this.#table)}`)
  }

  stageable(): StageableRecords<TableRow> {
    const { columns } = this.#table
    const target = targetIn('postgres', this.#table)
    const names = new Map(columns.map(({ name }) => [printName(name), name]))
    return {
      groupOf: () => this,
      tableOf: () => ({
        table: target.table,
        columns: [...names.keys()],
        context: dialectOf(target),
        conflictText: (given) =>
          this.#conflictText(
            given.map((name) => names.get(name) ?? ''),
            target,
          ),
      }),
      valuesOf: ({ values }) =>
        columns.map(({ type }, at) =>
          values[at] === undefined ? undefined : inPostgresForm(values[at], type),
        ),
      onCommit: (written, count) => this.#count(written, count),
    }
  }

  /**
   * F14: ON CONFLICT cannot skip a duplicate in a deferrable constraint, so the loader has to narrow the request down
   * to that row. Returns null if the refusal stands, as it does for a duplicate that a trigger has caused elsewhere.
   */
  async #skipDeferrable(
    rows: readonly TableRow[],
    { cause, message }: SqlRefusal,
  ): Promise<SendResult | null> {
    if (cause?.name !== 'DEFERRABLE_ARBITER' && cause?.name !== 'UNIQUE_VIOLATION') return null
    if (this.#uncovered === null) {
      const target = targetIn('postgres', this.#table)
      const request = { sql: UNCOVERED_KEYS, params: [target.table], ...dialectOf(target) }
      const { results } = await runSql(this.#task.link, request, 'read')
      this.#uncovered = (results[0]?.rows ?? []).map(([name]) => `${name}`)
      if (cause.name === 'DEFERRABLE_ARBITER') return this.send(rows)
    }
    // The name of an index is unique only within its schema.
    if (rows.length > 1 || cause.schema !== schemaOf(this.#table.namespace)) return null
    if (!this.#uncovered.some((name) => message.includes(`constraint "${name}"`))) return null
    this.#task.tally.skipped++
    return { done: 1, refusal: null }
  }

  #write(rows: readonly TableRow[]): Promise<TransferSqlResult> {
    const params: SqlText[] = []
    const request = this.#insert(rows, (value) => `$${params.push(value)}`)
    return runSql(this.#task.link, { ...request, params }, 'once')
  }

  /** Returns null if the rows cannot be tried. Uses literals, since only single statements take parameters. */
  async #try(rows: readonly TableRow[]): Promise<TransferSqlResult | null> {
    const { link, tally } = this.#task
    this.#isTried ??= await trialGuardOf(this.#task, this.#table)
    const isTried = this.#isTried
    const triable = rows.filter(({ values }) => isTried(countValues(values)))
    if (triable.length === 0) return null
    const request = this.#insert(triable, (value) => (value === null ? 'NULL' : printText(value)))
    const sql = `BEGIN; ${this.#creation}${request.sql}; ROLLBACK`
    if (this.#creation === null || (this.#creation !== '' && request.dialect === 'postgres'))
      tally.warn(`${ONLY_TYPES} rows for the new table`)
    else if (Buffer.byteLength(sql) > limits.sqlDefinitionBytes)
      tally.warn(TOO_LARGE_TO_TRY, `${rows[0]?.position}`)
    else {
      const result = await runSql(link, { ...request, sql }, 'read')
      if (result.refusal === null) return triable.length === rows.length ? result : null
      return result.refusal.state === SqlState.foreignKey && (await this.#isSelfReference(result.refusal))
        ? null
        : result
    }
    return null
  }

  /** The row that such a key refers to may be in an earlier batch, which was rolled back. */
  async #isSelfReference({ message }: SqlRefusal): Promise<boolean> {
    const target = targetIn('postgres', this.#table)
    const request = { sql: SELF_REFERENCES, params: [target.table], ...dialectOf(target) }
    const { results } = await runSql(this.#task.link, request, 'read')
    return (results[0]?.rows ?? []).some(([name]) => message.includes(`${name}`))
  }

  #insert(rows: readonly TableRow[], textOf: (value: SqlText) => string): TransferSqlRequest {
    const table = this.#table
    const target = this.#isInUtc
      ? targetFor(
          table,
          table.columns.map(declaredTypeOf),
          rows.map(({ values }) => values),
        )
      : targetIn('postgres', table)
    const indexes = [...new Set([...new Set(rows.map(({ given }) => given))].flat())]
    const names = indexes.map((index) => table.columns[index]?.name ?? '')
    const tuples = rows.map(({ values }) => {
      const texts = indexes.map((index) => {
        const value = values[index]
        if (value === undefined) return 'DEFAULT'
        return textOf(
          target.dialect === 'postgres' ? inPostgresForm(value, table.columns[index]?.type) : value,
        )
      })
      return `(${texts.join(',')})`
    })
    const head = `INSERT INTO ${target.table} (${namesText(names)}) OVERRIDING SYSTEM VALUE`
    return {
      sql: `${head} VALUES ${tuples.join(',')}${this.#conflictText(names, target)}`,
      ...dialectOf(target),
    }
  }

  #conflictText(names: readonly string[], { dialect }: RowsTarget): string {
    if (this.#rule === 'error') return ''
    const { primaryKey } = this.#table
    if (this.#rule === 'skip') {
      if (dialect === 'classic' || !this.#uncovered?.length) return ' ON CONFLICT DO NOTHING'
      return primaryKey.length === 0 ? '' : ` ON CONFLICT (${namesText(primaryKey)}) DO NOTHING`
    }
    const others = names.filter((name) => !primaryKey.includes(name)).map(printName)
    const change = others.map((name) => `${name} = excluded.${name}`).join(', ')
    return ` ON CONFLICT (${namesText(primaryKey)}) DO ${change === '' ? 'NOTHING' : `UPDATE SET ${change}`}`
  }
}
