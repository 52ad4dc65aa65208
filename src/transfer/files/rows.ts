/** The row model shared by CSV, JSON Lines and Parquet: rows of named cells. */
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { RecordBatches } from '../bad-input.ts'
import type { ImportOptions } from '../options.ts'

/** A JSON value as source text, so that numbers keep all their digits. */
export interface JsonCell {
  readonly json: string
}

export type FileCell = null | string | Buffer | JsonCell

export interface FileRow {
  readonly position: number
  /** The same array object as in the previous row if the names are equal. */
  readonly names: readonly string[]
  readonly cells: readonly FileCell[]
}

/** How a file writes numbers, dates and NULL. */
export type CellLocale = Pick<ImportOptions, 'decimal' | 'dateOrder' | 'firstYear' | 'delimiter' | 'null'>

export interface RowFile {
  /** The column names of all rows, or null if each row has its own. */
  readonly names: readonly string[] | null
  /** The position of the header. */
  readonly namesAt: number
  /** The column types, if the file declares them. */
  readonly types?: readonly SqlType[]
  readonly primaryKey?: readonly string[]
  /** The delimiter of a CSV file. It is a clue to the decimal separator. */
  readonly delimiter?: string
  readonly rows: RecordBatches<FileRow>
  readonly close?: () => void
}

export function isJsonCell(cell: FileCell): cell is JsonCell {
  return typeof cell === 'object' && cell !== null && 'json' in cell
}

/** Normalizes case, spaces and punctuation: "First Name" becomes first_name. */
export function normalizeName(name: string): string {
  return name
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_]+/gu, ' ')
    .trim()
    .replaceAll(' ', '_')
}

/** A suffix for JSON Lines member names: the string is the value's text form, whatever the column type. */
export const AS_TEXT = ':text'
export const UNNAMED_IGNORED = 'Ignored the values of a column that has no name in the file'

/** The name that a file gives to the column at index `at`. An unnamed one is called by its position. */
export function spelledName(name: string, at: number): string {
  if (name === '') return `column${at + 1}`
  return name.endsWith(AS_TEXT) ? name.slice(0, -AS_TEXT.length) : name
}
