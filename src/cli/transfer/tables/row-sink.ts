/** The row sink: writes rows with multi-row INSERTs. A dry run executes them and rolls back. */
import { limits } from '../../../protocol/limits.ts'
import { printName, printText } from '../../../sql/expression/print.ts'
import { usageError } from '../../exit.ts'
import type { Sent, Sink } from '../loader.ts'
import type { ConflictRule } from '../options.ts'
import type { Task } from '../task.ts'
import type { TableRow } from './row-reader.ts'
import { runSql, type SqlOutcome, SqlState, type Text } from './sql-requests.ts'
import { namesText, type Table, tableText } from './table.ts'

/** Statements are bounded, because a node does nothing else while it applies one. */
const STATEMENT_ROWS = 1_000
const STATEMENT_VALUES = 20_000
const STATEMENT_LENGTH = 256 * 1024

export class RowSink implements Sink<TableRow> {
  readonly recordsMax: number
  readonly #task: Task
  readonly #table: Table
  readonly #rule: ConflictRule
  /** False in the dry run of --create. */
  readonly #isThere: boolean

  constructor(task: Task, table: Table, rule: ConflictRule, isThere: boolean) {
    if (rule === 'replace' && table.primaryKey.length === 0) {
      throw usageError('--on-conflict replace finds rows by their primary key, and the table has none')
    }
    this.recordsMax = Math.min(STATEMENT_ROWS, Math.floor(STATEMENT_VALUES / table.columns.length))
    this.#task = task
    this.#table = table
    this.#rule = rule
    this.#isThere = isThere
  }

  /** An upsert must set the same columns in all its rows, and may not change a row twice. */
  fitting(rows: readonly TableRow[]): number {
    const { columns, primaryKey } = this.#table
    const keyPlaces = primaryKey.map((name) => columns.findIndex((column) => column.name === name))
    const first = rows[0] as TableRow
    const keys = new Set<string>()
    let length = 0
    for (const [at, { values, given }] of rows.entries()) {
      for (const place of given) length += values[place]?.length ?? 0
      if (length > STATEMENT_LENGTH) return Math.max(1, at)
      if (this.#rule !== 'replace') continue
      const key = keyPlaces.map((place) => values[place] ?? `default ${at}`).join('\0')
      if (keys.add(key).size <= at || (given !== first.given && `${given}` !== `${first.given}`)) return at
    }
    return rows.length
  }

  async send(rows: readonly TableRow[]): Promise<Sent> {
    const { tally, isDryRun } = this.#task
    const outcome = await (isDryRun ? this.#try(rows) : this.#write(rows))
    if (outcome?.refusal != null) {
      const { message, hint, state } = outcome.refusal
      const isTaken = state === SqlState.duplicate && this.#rule === 'error'
      return {
        done: 0,
        refusal: { message, remedy: isTaken ? '--on-conflict skip, or replace' : hint },
        of: 'any',
      }
    }
    const told =
      this.#rule === 'skip' ? /(\d+) row/.exec(outcome?.results[isDryRun ? 1 : 0]?.message ?? '') : null
    const written = Number(told?.[1] ?? rows.length)
    tally.written += written
    tally.skipped += rows.length - written
    return { done: rows.length, refusal: null }
  }

  #write(rows: readonly TableRow[]): Promise<SqlOutcome> {
    const params: Text[] = []
    const sql = this.#insert(rows, (value) => `$${params.push(value)}`)
    return runSql(this.#task.link, { sql, params }, 'once')
  }

  /** Returns null if the rows cannot be tried. Uses literals, since only single statements take parameters. */
  async #try(rows: readonly TableRow[]): Promise<SqlOutcome | null> {
    if (!this.#isThere) return null
    const sql = `BEGIN; ${this.#insert(rows, (value) => (value === null ? 'NULL' : printText(value)))}; ROLLBACK`
    return Buffer.byteLength(sql) > limits.sqlBytes ? null : runSql(this.#task.link, { sql }, 'read')
  }

  #insert(rows: readonly TableRow[], textOf: (value: Text) => string): string {
    const table = this.#table
    const places = [...new Set([...new Set(rows.map(({ given }) => given))].flat())]
    const names = places.map((place) => table.columns[place]?.name ?? '')
    const tuples = rows.map(({ values }) => {
      const texts = places.map((place) => (values[place] === undefined ? 'DEFAULT' : textOf(values[place])))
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
