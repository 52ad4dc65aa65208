/** Row mapping: assigns each cell of a file row to a table column and validates it. */
import { nearestWord } from '../../lib/suggest.ts'
import { typeText } from '../../sql/types/print.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { jsonText } from '../files/json-lines.ts'
import {
  AS_TEXT,
  type CellLocale,
  type FileRow,
  isJsonCell,
  spelledName,
  UNNAMED_IGNORED,
} from '../files/rows.ts'
import type { TransferStats } from '../task.ts'
import { HAS_NUL, hasNul, INTEGER_KINDS, lostDetail, NUMBER_KINDS } from './cell-reader.ts'
import { DELETED, indexOfName, isImported, isSystemColumn, plainName } from './column-names.ts'
import { CopyCellReader, IN_UTC } from './copy-forms.ts'
import { plainFormOf } from './plain-forms.ts'
import type { SqlText } from './sql-requests.ts'
import { isGenerated, type TransferColumn, type TransferTable } from './table.ts'

/** The locale of a column, given its name in the file. */
export type ColumnLocales = (name: string) => CellLocale

const NAMES_KEPT = 10_000

export interface TableRow {
  readonly position: number
  /** Indexed by table column. Undefined means the column's default. */
  readonly values: readonly (SqlText | undefined)[]
  /** The indexes of the columns that the file provides for this row. */
  readonly given: readonly number[]
}

interface Layout {
  readonly names: readonly string[]
  /** For each cell, the index of its column, or -1. */
  readonly columnIndexes: readonly number[]
  readonly locales: readonly CellLocale[]
  /** For each cell, the form in which it needs neither a conversion nor further checks. */
  readonly plainForms: readonly (RegExp | null)[]
  readonly given: readonly number[]
  readonly deletedAt: number
}

export class RowMapper {
  readonly #table: TransferTable
  readonly #only: readonly string[] | undefined
  readonly #localeOf: ColumnLocales
  readonly #tally: TransferStats
  readonly #cells: CopyCellReader
  readonly #plainForms: readonly (RegExp | null)[]
  /** The objects of a JSON file may each have other names, so a name is matched only once. */
  readonly #indexes = new Map<string, number>()
  #layout: Layout | null = null

  constructor(
    table: TransferTable,
    only: readonly string[] | undefined,
    localeOf: ColumnLocales,
    tally: TransferStats,
    times = IN_UTC,
  ) {
    this.#table = table
    this.#only = only
    this.#localeOf = localeOf
    this.#tally = tally
    this.#cells = new CopyCellReader(tally, times)
    this.#plainForms = table.columns.map(({ type }) =>
      type.kind === 'datetime' && times.timeZone !== 'UTC' ? null : plainFormOf(type),
    )
  }

  /** Throws BadInput if rows with these names do not fit the table. */
  layoutOf(names: readonly string[]): Layout {
    if (this.#layout?.names === names) return this.#layout
    const { columns } = this.#table
    const columnIndexes = names.map((name, at) => {
      const index = this.#indexes.get(name) ?? this.#columnIndexOf(names, at)
      if (name !== '' && index >= 0 && this.#indexes.size < NAMES_KEPT) this.#indexes.set(name, index)
      const column = columns[index]
      if (column === undefined || !isGenerated(column)) return index
      this.#tally.warn('Ignored the values of generated columns, which the cluster computes', column.name)
      return -1
    })
    const given = columnIndexes.filter((index) => index >= 0)
    const twice = columns[given.find((index, at) => given.indexOf(index) < at) ?? -1]
    if (twice !== undefined)
      throw new BadInput(`column ${twice.name} appears more than once`, 'rename or remove one of them')
    const required = columns.find((column, index) => !given.includes(index) && this.#isRequired(column))
    if (required !== undefined)
      throw new BadInput(
        `column ${required.name} is missing`,
        'add it to the file, because it is NOT NULL and has no default',
      )
    if (given.length === 0) throw new BadInput("the record has none of the table's columns")
    const isData = columns.some(({ name }) => name === DELETED) || this.#only?.includes(DELETED) === true
    const deletedAt = isData ? -1 : names.indexOf(DELETED)
    const locales = names.map((name, at) => this.#localeOf(spelledName(name, at)))
    const plainForms = columnIndexes.map((index, at) => {
      const { decimal, delimiter } = locales[at] ?? {}
      const { kind = 'text' } = columns[index]?.type ?? {}
      const mayGroupByPoint = decimal === 'comma' || (decimal === undefined && delimiter === ';')
      return mayGroupByPoint && NUMBER_KINDS.has(kind) && !INTEGER_KINDS.has(kind)
        ? null
        : (this.#plainForms[index] ?? null)
    })
    this.#layout = { names, columnIndexes, locales, plainForms, given, deletedAt }
    return this.#layout
  }

  /** Returns null for the tombstone of a deleted row. Throws BadInput. */
  read({ position, names, cells }: FileRow): TableRow | null {
    const { columnIndexes, locales, plainForms, given, deletedAt } = this.layoutOf(names)
    const { columns } = this.#table
    const deleted = cells[deletedAt] ?? null
    if ((isJsonCell(deleted) ? deleted.json : deleted) === 'true') {
      this.#tally.warn(`Skipped rows marked ${DELETED} (an import never deletes rows)`, `${position}`)
      return null
    }
    const values = new Array<SqlText | undefined>(columns.length)
    for (let at = 0; at < columnIndexes.length; at++) {
      const index = columnIndexes[at] as number
      const column = columns[index]
      const cell = cells[at] ?? null
      if (column === undefined) {
        if (names[at] === '' && cell && this.#only === undefined) this.#tally.warn(UNNAMED_IGNORED)
        continue
      }
      if (typeof cell === 'string' && plainForms[at]?.test(cell) === true && cell !== locales[at]?.null) {
        values[index] = cell
        continue
      }
      const isText = isJsonCell(cell) && names[at]?.endsWith(AS_TEXT) === true
      const value = this.#cells.read(isText ? jsonText(cell.json) : cell, column, locales[at] ?? {})
      const lost = value === null ? null : lostDetail(value, column.type)
      if (lost !== null)
        this.#tally.warn(
          `Column ${column.name} is ${typeText(column.type)}, which dropped ${lost}`,
          quoteValue(value ?? ''),
        )
      if (value !== null && hasNul(value, column.type))
        this.#tally.warn(`Column ${column.name} ${HAS_NUL}`, quoteValue(value))
      if (value !== null && cell === locales[at]?.null)
        this.#tally.warn(
          `Kept ${quoteValue(value)} as text where it is quoted, despite --null`,
          `column ${column.name}`,
        )
      if (value === null && this.#isRequired(column)) {
        throw new BadInput(
          `column ${column.name} is NOT NULL but has no value`,
          'provide a value; use "" for an empty string',
        )
      }
      values[index] = value === null && !column.isNullable ? undefined : value
    }
    return { position, values, given }
  }

  #isRequired(column: TransferColumn): boolean {
    return !column.isNullable && column.default === null && this.#table.hasTriggers !== true
  }

  #columnIndexOf(names: readonly string[], at: number): number {
    const { columns, namespace, name: table } = this.#table
    const known = columns.map((column) => column.name)
    const given = names[at] as string
    const name = known.includes(given) ? given : spelledName(given, at)
    if (known.includes(name) && (this.#only?.includes(name) ?? true)) return known.indexOf(name)
    if (this.#only === undefined && isSystemColumn(name))
      this.#tally.warn(`Ignored the system column ${name} (if it holds data, name it in --columns)`)
    if (!isImported(name, names, this.#only)) return -1
    const index = indexOfName(known, name)
    if (index >= 0 || given === '') return index
    const near = nearestWord(plainName(name), known)
    const isNone = near === null && names.every((other) => indexOfName(known, other) < 0)
    const remedy = isNone
      ? 'for CSV, use --no-header if this line is data, --header-line N if it is a title, or --delimiter if the names were not split'
      : `${near === null ? '' : `rename it to ${near}, or `}use --columns to choose from: ${known.join(', ')}`
    throw new BadInput(`${namespace}.${table} has no column ${quoteValue(name)}`, remedy)
  }
}
