/** The row sink: writes rows with multi-row INSERTs. A dry run executes them and rolls back. */
import { limits } from '../../../protocol/limits.ts'
import { printName, printText } from '../../../sql/expression/print.ts'
import { usageError } from '../../exit.ts'
import type { ImportSink, SendResult } from '../loader.ts'
import type { ConflictRule } from '../options.ts'
import type { TransferTask } from '../task.ts'
import type { TableRow } from './row-reader.ts'
import { runSql, SqlState, type SqlText, type TransferSqlResult } from './sql-requests.ts'
import { namesText, type TransferTable, tableText } from './table.ts'

/** Statements are bounded, because a node does nothing else while it applies one. */
const STATEMENT_ROWS = 1_000
const STATEMENT_VALUES = 20_000
const STATEMENT_LENGTH = 256 * 1024

export class InsertSink implements ImportSink<TableRow> {
  readonly recordsMax: number
  readonly #task: TransferTask
  readonly #table: TransferTable
  readonly #rule: ConflictRule
  /** False in the dry run of --create. */
  readonly #tableExists: boolean

  constructor(task: TransferTask, table: TransferTable, rule: ConflictRule, tableExists: boolean) {
    if (rule === 'replace' && table.primaryKey.length === 0) {
      throw usageError('--on-conflict replace finds rows by their primary key, and the table has none')
    }
    this.recordsMax = Math.min(STATEMENT_ROWS, Math.floor(STATEMENT_VALUES / table.columns.length))
    this.#task = task
    this.#table = table
    this.#rule = rule
    this.#tableExists = tableExists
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
    const { tally, isDryRun } = this.#task
    const outcome = await (isDryRun ? this.#try(rows) : this.#write(rows))
    if (outcome?.refusal != null) {
      const { message, hint, state } = outcome.refusal
      const isDuplicate = state === SqlState.duplicate && this.#rule === 'error'
      return {
        done: 0,
        refusal: { message, remedy: isDuplicate ? '--on-conflict skip, or replace' : hint },
        of: 'any',
      }
    }
    const reported =
      this.#rule === 'skip' ? /(\d+) row/.exec(outcome?.results[isDryRun ? 1 : 0]?.message ?? '') : null
    const written = Number(reported?.[1] ?? rows.length)
    tally.written += written
    tally.skipped += rows.length - written
    return { done: rows.length, refusal: null }
  }

  #write(rows: readonly TableRow[]): Promise<TransferSqlResult> {
    const params: SqlText[] = []
    const sql = this.#insert(rows, (value) => `$${params.push(value)}`)
    return runSql(this.#task.link, { sql, params }, 'once')
  }

  /** Returns null if the rows cannot be tried. Uses literals, since only single statements take parameters. */
  async #try(rows: readonly TableRow[]): Promise<TransferSqlResult | null> {
    if (!this.#tableExists) return null
    const sql = `BEGIN; ${this.#insert(rows, (value) => (value === null ? 'NULL' : printText(value)))}; ROLLBACK`
    return Buffer.byteLength(sql) > limits.sqlBytes ? null : runSql(this.#task.link, { sql }, 'read')
  }

  #insert(rows: readonly TableRow[], textOf: (value: SqlText) => string): string {
    const table = this.#table
    const indexes = [...new Set([...new Set(rows.map(({ given }) => given))].flat())]
    const names = indexes.map((index) => table.columns[index]?.name ?? '')
    const tuples = rows.map(({ values }) => {
      const texts = indexes.map((index) => (values[index] === undefined ? 'DEFAULT' : textOf(values[index])))
      return `(${texts.join(',')})`
    })
    const head = `INSERT INTO ${tableText(table)} (${namesText(names)}) OVERRIDING SYSTEM VALUE`
    return `${head} VALUES ${tuples.join(',')}${this.#conflictText(names)}`
  }

  #conflictText(names: readonly string[]): string {
    if (this.#rule === 'error') return ''
    if (this.#rule === 'skip') return ' ON CONFLICT DO NOTHING'
    const { primaryKey } = this.#table
    const others = names.filter((name) => !primaryKey.includes(name)).map(printName)
    const change = others.map((name) => `${name} = excluded.${name}`).join(', ')
    return ` ON CONFLICT (${namesText(primaryKey)}) DO ${change === '' ? 'NOTHING' : `UPDATE SET ${change}`}`
  }
}
