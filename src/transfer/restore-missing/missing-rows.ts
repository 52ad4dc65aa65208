/** Restore of the rows of one table whose primary keys are absent from the running cluster. */

import { randomUUID } from 'node:crypto'
import { printName } from '../../sql/names/print-name.ts'
import { dialectOf } from '../../sql/printer/object-ddl.ts'
import { type RowsTarget, targetFor } from '../infinity.ts'
import type { RestoreTableName } from './current-tables.ts'
import { tableName } from './ddl.ts'
import type { MatchedColumn } from './matched-table.ts'
import { MissingFiles, type RowFiles } from './missing-files.ts'
import type { PostponedRows } from './restore-order.ts'
import type { RowTexts, SqlLinkResult } from './sql-link.ts'
import type { TableTask } from './tasks.ts'

/** The limits for one statement. */
const BATCH_ROWS = 500
const BATCH_VALUES = 20_000
const BATCH_LENGTH = 512 * 1024
/** The most keys that the lookup for one batch may probe: the cross product of the key columns' values. */
const BATCH_KEYS = 2_000

const ANY_CONFLICT = ' ON CONFLICT DO NOTHING'
/** Give up on a table that has accepted no row and refused this many, each sent on its own. */
const REFUSED_MAX = 100

export class MissingRows {
  readonly #task: TableTask
  readonly #postponed: PostponedRows
  readonly #table: string
  readonly #targetFor: (rows: readonly RowTexts[]) => RowsTarget
  readonly #columns: readonly string[]
  /** The indexes of the primary key columns. */
  readonly #keys: readonly number[]
  readonly #files: MissingFiles
  #accepted = 0
  #refused = 0
  #onConflict = ANY_CONFLICT

  /** `primaryKey` holds column IDs. */
  constructor(
    task: TableTask,
    table: RestoreTableName,
    primaryKey: readonly number[],
    columns: readonly MatchedColumn[],
    postponed: PostponedRows,
  ) {
    this.#postponed = postponed
    this.#task = task
    this.#files = new MissingFiles(columns, task.node)
    this.#table = tableName(table)
    const types = columns.map(({ column }) => column.type)
    this.#targetFor = (rows) => targetFor(table, types, rows)
    this.#columns = columns.map(({ name }) => printName(name))
    this.#keys = columns.flatMap(({ column: { id } }, column) => (primaryKey.includes(id) ? [column] : []))
  }

  /** `rows` must be in key order. */
  batchesOf(rows: readonly RowTexts[]): readonly (readonly RowTexts[])[] {
    const batches: RowTexts[][] = []
    let batch: RowTexts[] = []
    let length = 0
    let keys = this.#keys.map(() => new Set<string | null>())
    for (const row of rows) {
      length += row.reduce((sum, text) => sum + (text?.length ?? 0), 0)
      for (const [i, column] of this.#keys.entries()) keys[i]?.add(row[column] ?? null)
      const isFull =
        batch.length === BATCH_ROWS ||
        (batch.length + 1) * row.length > BATCH_VALUES ||
        length > BATCH_LENGTH ||
        keys.reduce((product, { size }) => product * size, 1) > BATCH_KEYS
      if (isFull && batch.length > 0) {
        batches.push(batch)
        batch = []
        length = row.reduce((sum, text) => sum + (text?.length ?? 0), 0)
        keys = this.#keys.map((column) => new Set([row[column] ?? null]))
      }
      batch.push(row)
    }
    if (batch.length > 0) batches.push(batch)
    return batches
  }

  async restore(rows: readonly RowTexts[]): Promise<void> {
    const { counts, isDryRun } = this.#task
    const absent = this.#keys.length === 0 ? rows : await this.#absentOf(rows)
    counts.present += rows.length - absent.length
    if (isDryRun) counts.brought += absent.length
    else if (absent.length > 0) await this.#write(absent)
  }

  async #absentOf(rows: readonly RowTexts[]): Promise<readonly RowTexts[]> {
    const params: string[] = []
    const conditions = this.#keys.map((column) => {
      const values = new Set(rows.map((row) => row[column] ?? ''))
      const placeholders = Array.from(values, (value) => `$${params.push(value)}`)
      return `${this.#columns[column]} IN (${placeholders.join(', ')})`
    })
    const names = this.#keys.map((column) => `CAST(${this.#columns[column]} AS TEXT)`)
    const target = this.#targetFor(rows)
    const text = `SELECT ${names.join(', ')} FROM ${target.table} WHERE ${conditions.join(' AND ')}`
    const there = new Set(
      (await this.#task.sql.rows(text, params, dialectOf(target))).map((key) => JSON.stringify(key)),
    )
    return rows.filter((row) => !there.has(JSON.stringify(this.#keys.map((column) => row[column]))))
  }

  async #write(rows: readonly RowTexts[]): Promise<void> {
    const { counts } = this.#task
    if (this.#accepted === 0 && this.#refused >= REFUSED_MAX)
      return counts.fail(
        `skipped, because the table rejected the first ${REFUSED_MAX} rows`,
        `a row of ${this.#table}`,
        rows.length,
      )
    let outcome = await this.#insert(rows)
    if (outcome.kind === 'refused' && rows.length === 1 && outcome.cause.name === 'FOREIGN_FILE')
      outcome = await this.#insert(rows, await this.#files.of(rows[0] as RowTexts))
    if (outcome.kind === 'done') {
      const inserted = outcome.results[0]?.row_count ?? 0
      this.#accepted += rows.length
      counts.brought += inserted
      counts.present += rows.length - inserted
    } else if (rows.length === 1) {
      const isOrphan = outcome.cause.name === 'ORPHAN_ROW'
      if (isOrphan && this.#postponed.add(rows.join().length, () => this.#write(rows))) return
      this.#refused++
      counts.fail(outcome.reason, `a row of ${this.#table}`)
    } else {
      // One rejected row fails the whole statement, so bisect the batch.
      const half = rows.length >> 1
      await this.#write(rows.slice(0, half))
      await this.#write(rows.slice(half))
    }
  }

  /** `upload` has the files of a single row. */
  async #insert(rows: readonly RowTexts[], upload?: RowFiles): Promise<SqlLinkResult> {
    const params: (string | null)[] = []
    const tuples = rows.map((row) => {
      const values = this.#files.current(row).map((text, at) => {
        const id = upload?.ids.get(at)
        return id === undefined ? `$${params.push(text)}` : `FILE('${id}')`
      })
      return `(${values.join(', ')})`
    })
    const target = this.#targetFor(rows)
    const head = `INSERT INTO ${target.table} (${this.#columns.join(', ')}) OVERRIDING SYSTEM VALUE VALUES `
    const returned = [...(upload?.ids.keys() ?? [])].map((at) => `CAST(${this.#columns[at]} AS TEXT)`)
    const tail = returned.length === 0 ? '' : ` RETURNING ${returned.join(', ')}`
    // The idempotency key keeps a retry from duplicating rows that have no primary key.
    const outcome = await this.#task.sql.run(
      `${head}${tuples.join(', ')}${this.#onConflict}${tail}`,
      params,
      randomUUID(),
      dialectOf(target),
      upload?.files,
    )
    if (outcome.kind === 'refused' && outcome.cause.name === 'DEFERRABLE_ARBITER') {
      // F14: such a constraint cannot skip a row, so a row that violates it counts as rejected.
      const key = this.#keys.map((column) => this.#columns[column]).join(', ')
      const narrower =
        key === '' || this.#onConflict !== ANY_CONFLICT ? '' : ` ON CONFLICT (${key}) DO NOTHING`
      this.#onConflict = narrower
      return this.#insert(rows, upload)
    }
    const refs = outcome.kind === 'done' ? outcome.results[0]?.rows?.[0] : undefined
    if (upload !== undefined && refs !== undefined) this.#files.noteUploaded(upload, refs)
    return outcome
  }
}
