/** Row mapping: assigns each cell of a file row to a table column and validates it. */
import { nearestWord } from '../../../lib/suggest.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { jsonText } from '../files/json-lines.ts'
import { type FileRow, isJsonCell, normalizeName } from '../files/rows.ts'
import type { TransferStats } from '../task.ts'
import { type CellLocale, readCell } from './cell-reader.ts'
import type { SqlText } from './sql-requests.ts'
import { isGenerated, type TransferColumn, type TransferTable } from './table.ts'

/** A suffix for JSON Lines member names: the string is the value's text form, whatever the column type. */
export const AS_TEXT = ':text'
/** System columns in the files of FLUSH TABLE and in KalamDB-style `SELECT *` results. */
const DELETED = '_deleted'
const SYSTEM_COLUMNS = new Set(['_seq', DELETED, '_row_id'])

export interface TableRow {
  readonly position: number
  /** Indexed by table column. Undefined means the column's default. */
  readonly values: readonly (SqlText | undefined)[]
  /** The indexes of the columns that the file provides for this row. */
  readonly given: readonly number[]
}

/** Converts a name in the file to a valid column name. Returns null if the column is ignored. */
export function columnName(name: string, only: readonly string[] | undefined): string | null {
  const plain = normalizeName(name.endsWith(AS_TEXT) ? name.slice(0, -AS_TEXT.length) : name)
  const isWanted = only === undefined || only.some((one) => normalizeName(one) === plain)
  if (name === '' || SYSTEM_COLUMNS.has(plain) || !isWanted) return null
  return plain.replace(/^_+/, '').replace(/^\d/, 'c_$&')
}

interface Layout {
  readonly names: readonly string[]
  /** For each cell, the index of its column, or -1. */
  readonly columnIndexes: readonly number[]
  readonly given: readonly number[]
  readonly deletedAt: number
}

export class RowMapper {
  readonly #table: TransferTable
  readonly #only: readonly string[] | undefined
  readonly #locale: CellLocale
  readonly #tally: TransferStats
  #layout: Layout | null = null

  constructor(
    table: TransferTable,
    only: readonly string[] | undefined,
    locale: CellLocale,
    tally: TransferStats,
  ) {
    this.#table = table
    this.#only = only
    this.#locale = locale
    this.#tally = tally
  }

  /** Throws BadInput if rows with these names do not fit the table. */
  layoutOf(names: readonly string[]): Layout {
    if (this.#layout?.names === names) return this.#layout
    const { columns } = this.#table
    const columnIndexes = names.map((name) => {
      const index = this.#columnIndexOf(name, names)
      const column = columns[index]
      if (column === undefined || !isGenerated(column)) return index
      this.#tally.warn('Ignored the values of generated columns, which the cluster computes', column.name)
      return -1
    })
    const given = columnIndexes.filter((index) => index >= 0)
    const twice = columns[given.find((index, at) => given.indexOf(index) < at) ?? -1]
    if (twice !== undefined)
      throw new BadInput(`column ${twice.name} appears more than once`, 'rename or remove one of them')
    const required = columns.find((column, index) => !given.includes(index) && isRequired(column))
    if (required !== undefined)
      throw new BadInput(
        `column ${required.name} is missing`,
        'add it to the file, because it is NOT NULL and has no default',
      )
    if (given.length === 0) throw new BadInput("the record has none of the table's columns")
    const deletedAt = columns.some(({ name }) => name === DELETED) ? -1 : names.indexOf(DELETED)
    this.#layout = { names, columnIndexes, given, deletedAt }
    return this.#layout
  }

  /** Returns null for the tombstone of a deleted row. Throws BadInput. */
  read({ position, names, cells }: FileRow): TableRow | null {
    const { columnIndexes, given, deletedAt } = this.layoutOf(names)
    const { columns } = this.#table
    const deleted = cells[deletedAt] ?? null
    if ((isJsonCell(deleted) ? deleted.json : deleted) === 'true') {
      this.#tally.warn(`Skipped rows marked ${DELETED} (an import never deletes rows)`, `${position}`)
      return null
    }
    const values = new Array<SqlText | undefined>(columns.length)
    for (const [at, index] of columnIndexes.entries()) {
      const column = columns[index]
      if (column === undefined) continue
      const cell = cells[at] ?? null
      const isText = isJsonCell(cell) && names[at]?.endsWith(AS_TEXT) === true
      const value = readCell(isText ? jsonText(cell.json) : cell, column, this.#locale)
      if (value === null && isRequired(column)) {
        throw new BadInput(
          `column ${column.name} is NOT NULL but has no value`,
          'provide a value; use "" for an empty string',
        )
      }
      values[index] = value === null && !column.isNullable ? undefined : value
    }
    return { position, values, given }
  }

  #columnIndexOf(name: string, names: readonly string[]): number {
    const { columns, namespace, name: table } = this.#table
    const exact = columns.findIndex((column) => [column.name, column.name + AS_TEXT].includes(name))
    if (exact >= 0 && (this.#only === undefined || this.#only.includes(name))) return exact
    const known = columns.map((column) => column.name.toLowerCase())
    const wanted = columnName(name, this.#only)
    const index = known.indexOf(wanted ?? '')
    if (wanted === null || index >= 0) return index
    const near = nearestWord(wanted, known)
    const isNone = near === null && !names.some((other) => known.includes(columnName(other, undefined) ?? ''))
    const remedy = isNone
      ? 'for CSV, use --no-header if this line is data, --header-line N if it is a title, or --delimiter if the names were not split'
      : `${near === null ? '' : `rename it to ${near}, or `}use --columns to choose from: ${known.join(', ')}`
    throw new BadInput(`${namespace}.${table} has no column ${quoteValue(name)}`, remedy)
  }
}

function isRequired(column: TransferColumn): boolean {
  return !column.isNullable && column.default === null
}
