/** The sink of a dump: statements run one by one, and rows are written with multi-row INSERTs. */
import { setTimeout as pause } from 'node:timers/promises'
import { DUPLICATE_STATES } from '../../remote/sql/error-cause.ts'
import type { SqlApiColumn } from '../../remote/sql/response.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { parseTypeName } from '../../sql/parser/name-text.ts'
import { checkJsonb } from '../../sql/types/jsonb.ts'
import { asPostgresType, regVariant } from '../../sql/types/postgres/builtin-types.ts'
import { readPostgresText } from '../../sql/types/postgres/text-form.ts'
import { builtinNamed, mayBeHidden } from '../../sql/types/postgres/type-names.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { RecordBatches } from '../bad-input.ts'
import { countValues, type TrialGuard, trialGuard } from '../dry-run/triable-rows.ts'
import type { ImportSink, RecordRejection, SendResult } from '../loader.ts'
import { type CopyableRecords, copyField } from '../tables/bulk-load.ts'
import type { StageableRecords } from '../tables/forward-references.ts'
import { plainFormOf } from '../tables/plain-forms.ts'
import {
  rowCountIn,
  runSql,
  type SqlRefusal,
  type SqlText,
  type TransferSqlResult,
  textsOf,
  typeIn,
} from '../tables/sql-requests.ts'
import { type FileContext, requestContext, withLine } from '../tables/statement-file.ts'
import { SKIPPED_BY_TRIGGER } from '../tables/table.ts'
import { type TransferTask, unlessStopped } from '../task.ts'
import {
  type DumpRecord,
  type DumpRow,
  type DumpStatement,
  insertText,
  type RowTarget,
} from './dump-records.ts'
import { isLong } from './long-rows.ts'
import type { Rehearsal } from './rehearsal.ts'
import { type Omission, type OmittedObjects, SchemaRestorer } from './schema-restorer.ts'

/** Statements are bounded, because a node does nothing else while it applies one. */
const STATEMENT_VALUES = 20_000
const STATEMENT_LENGTH = 256 * 1024
const JOB_POLL_MS = 1_000
const CLEAN = 'drop it first, or make the dump with pg_dump --clean'

interface CheckedColumn {
  readonly name: string
  readonly type: SqlType
  readonly plainForm: RegExp | null
}

export class DumpSink implements ImportSink<DumpRecord> {
  readonly recordsMax = 1_000
  readonly #task: TransferTask
  readonly #rehearsal: Rehearsal | null
  readonly #restorer: SchemaRestorer
  readonly #omit: (omission: Omission) => boolean
  /** The target of the last row. Its columns are null if its rows are skipped. */
  #current: { readonly target: RowTarget; readonly columns: readonly CheckedColumn[] | null } | null = null
  /** Whether the rehearsal inserts a row. That takes as long as the import, so only a dry run does it. */
  #isTried: TrialGuard = () => false

  /** With a rehearsal, rows are checked against the types of their columns and the limit on keys, but not written. */
  constructor(
    task: TransferTask,
    rehearsal: Rehearsal | null,
    omit: (omission: Omission) => boolean,
    omitted: OmittedObjects,
  ) {
    this.#task = task
    this.#rehearsal = rehearsal
    this.#omit = omit
    const run = (text: string, context: FileContext): Promise<TransferSqlResult> =>
      runToEnd(task, text, context)
    this.#restorer = new SchemaRestorer(rehearsal ?? { run, query: run }, task, omit, omitted)
  }

  fitting(records: readonly DumpRecord[]): number {
    const [first] = records as [DumpRecord]
    if (!('target' in first) || first.values.length === 0) return 1
    let [values, length] = [0, 0]
    const end = records.findIndex((record) => {
      if (!('target' in record) || record.target !== first.target) return true
      values += record.values.length
      for (const value of record.values) length += value?.length ?? 0
      return values > STATEMENT_VALUES || length > STATEMENT_LENGTH
    })
    return end < 0 ? records.length : Math.max(1, end)
  }

  async send(records: readonly DumpRecord[]): Promise<SendResult> {
    const [first] = records as [DumpRecord]
    if (!('target' in first)) return this.#run(first)
    const refusal = first.target === this.#current?.target ? null : await this.#open(first)
    if (refusal !== null) return { done: 0, refusal, of: 'next' }
    const columns = this.#current?.columns ?? null
    if (columns === null) return { done: records.length, refusal: null }
    const rows = records as readonly DumpRow[]
    return this.#rehearsal === null ? this.#insert(rows) : this.#check(rows, columns)
  }

  copyable(readAgain: () => RecordBatches<DumpRecord>): CopyableRecords<DumpRecord> {
    const isPlain = ({ target, values }: DumpRow): boolean =>
      !target.skipsConflicts && values.length > 0 && !values.includes(undefined)
    return {
      groupOf: (record) => ('target' in record && isPlain(record) ? record.target : null),
      tableOf: (record) => {
        const { table, columns, context } = (record as DumpRow).target
        const isOmitted = this.#restorer.omittedAt(table, context) !== undefined
        return isOmitted ? null : { table, columns, context: requestContext(context) }
      },
      lineOf: (record) => {
        const { line, values } = record as DumpRow
        return line ?? (values as readonly SqlText[]).map(copyField).join('\t')
      },
      readAgain,
      onCommit: (rows) => {
        this.#task.tally.dump.rows += rows
      },
    }
  }

  stageable(): StageableRecords<DumpRecord> {
    return {
      groupOf: (record) => ('target' in record ? record.target : null),
      tableOf: (record) => {
        const { table, columns, context, skipsConflicts } = (record as DumpRow).target
        const conflictText = (): string => (skipsConflicts ? 'ON CONFLICT DO NOTHING' : '')
        return { table, columns, context: requestContext(context), conflictText }
      },
      valuesOf: (record) => (record as DumpRow).values,
      onCommit: (written, count, record) => this.#count(written, count, (record as DumpRow).target),
    }
  }

  async #run(statement: DumpStatement): Promise<SendResult> {
    const outcome = await this.#restorer.run(statement)
    if (outcome === 'done') this.#task.tally.written++
    if (typeof outcome === 'string') return { done: 1, refusal: null }
    const line = statement.line - statement.position + Math.max(1, outcome.line)
    const message =
      line < 1
        ? `line ${statement.line}: ${outcome.message}`
        : withLine(outcome.message, statement.position, line)
    const remedy = DUPLICATE_STATES.test(outcome.state) ? CLEAN : outcome.hint
    return { done: 0, refusal: { message, remedy }, of: 'next' }
  }

  /** A problem with the table is reported once, and not for each of its rows. */
  async #open({ target, position }: DumpRow): Promise<RecordRejection | null> {
    const { table, columns, context } = target
    this.#current = { target, columns: null }
    const omittedAt = this.#restorer.omittedAt(table, context)
    if (omittedAt !== undefined) {
      const message = `the table ${table} from line ${omittedAt} is not supported`
      this.#omit({ line: position, message, consequence: 'all of its rows are left out' })
      return null
    }
    const sql = `SELECT ${columns.join(', ') || '*'} FROM ${table} LIMIT 0`
    const { results, refusal } = await (this.#rehearsal?.query(sql, context) ??
      runSql(this.#task.link, { sql, ...requestContext(context) }, 'read'))
    if (refusal !== null)
      return { message: `no rows of ${table} can be imported: ${refusal.message}`, remedy: refusal.hint }
    const described = (results[0]?.schema ?? []).map((column) => {
      const type = checkedType(column)
      return { name: column.name, type, plainForm: plainFormOf(type) }
    })
    const rehearsal = this.#rehearsal
    if (this.#task.isDryRun && rehearsal !== null)
      this.#isTried = await trialGuard(this.#task.tally, table, (query) => rehearsal.query(query, context))
    this.#current = { target, columns: described }
    return null
  }

  async #check(rows: readonly DumpRow[], columns: readonly CheckedColumn[]): Promise<SendResult> {
    let done = 0
    let refusal: RecordRejection | null = null
    for (const row of rows) {
      refusal =
        badValueIn(row, columns) ?? (isLong(row) ? rejectionOf(await this.#rehearsal?.tryLongRow(row)) : null)
      if (refusal !== null) break
      done++
    }
    const triable = rows.slice(0, done).filter(({ values }) => this.#isTried(countValues(values)))
    const tried = triable.length > 0 ? rejectionOf(await this.#rehearsal?.tryRows(triable)) : null
    if (tried !== null) return { done: 0, refusal: tried, of: 'any' }
    this.#task.tally.dump.rows += done
    return refusal === null ? { done, refusal } : { done, refusal, of: 'next' }
  }

  async #insert(rows: readonly DumpRow[]): Promise<SendResult> {
    const { link } = this.#task
    const { target } = rows[0] as DumpRow
    const params: SqlText[] = []
    const sql = insertText(rows, (value) => `$${params.push(value)}`)
    const { results, refusal } = await runSql(
      link,
      { sql, params, ...requestContext(target.context) },
      'once',
    )
    if (refusal !== null)
      return {
        done: 0,
        refusal: { message: refusal.message, remedy: refusal.hint, state: refusal.state },
        of: 'any',
      }
    this.#count(rowCountIn(results[0]) ?? rows.length, rows.length, target)
    return { done: rows.length, refusal: null }
  }

  #count(written: number, rows: number, { table, skipsConflicts }: RowTarget): void {
    const { tally } = this.#task
    tally.dump.rows += written
    if (skipsConflicts) tally.skipped += rows - written
    else if (written < rows) tally.warn(`${SKIPPED_BY_TRIGGER} ${table}`)
  }
}

/** Only the cluster can read the values of a type that a user has defined, or of one such as regclass. */
function checkedType(column: SqlApiColumn): SqlType {
  const isArray = column.sql_type?.endsWith('[]') === true
  const isBuiltIn = /^[a-z][\w (),]*(?:\[\])?$/.test(column.sql_type ?? '')
  const type = isBuiltIn ? builtinNamed(parseTypeName(column.sql_type ?? '')) : null
  // F47: an enum named money is described like the built-in type.
  if (type === null || regVariant(type) !== null || mayBeHidden(type)) return asPostgresType(typeIn(column))
  return isArray ? { kind: 'array', element: type } : type
}

function badValueIn({ values, target }: DumpRow, columns: readonly CheckedColumn[]): RecordRejection | null {
  for (let at = 0; at < columns.length; at++) {
    const { name, type, plainForm } = columns[at] as CheckedColumn
    const value = values[at]
    if (typeof value !== 'string' || plainForm?.test(value) === true) continue
    try {
      if (type.kind === 'jsonb') checkJsonb(value)
      else readPostgresText(value, type, 'UTC')
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      return {
        message: `column ${name}: cannot import into ${target.table}: ${error.message}`,
        remedy: error.hint,
      }
    }
  }
  return null
}

function rejectionOf(refusal: SqlRefusal | null | undefined): RecordRejection | null {
  return refusal == null ? null : { message: refusal.message, remedy: refusal.hint }
}

/** An index or constraint on a large table can take longer than a request. Its job continues, and is awaited. */
export async function runToEnd(
  { link, stop }: TransferTask,
  sql: string,
  context: FileContext,
): Promise<TransferSqlResult> {
  const result = await runSql(link, { sql, ...requestContext(context) }, 'once, slowly')
  const { refusal } = result
  const job = refusal?.state === '57014' ? /job (\S+) in system\.jobs/.exec(refusal.hint)?.[1] : undefined
  if (refusal === null || job === undefined) return result
  for (;;) {
    await unlessStopped(pause(JOB_POLL_MS), stop)
    const [[status, error] = []] = await textsOf(
      link,
      'SELECT status, error_message FROM system.jobs WHERE job_id = $1',
      job,
    )
    if (status === 'completed') return { ...result, refusal: null }
    if (status !== 'running' && status !== 'queued')
      return { ...result, refusal: { ...refusal, message: error ?? refusal.message } }
  }
}
