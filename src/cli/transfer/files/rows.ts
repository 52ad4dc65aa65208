/** The row model shared by CSV, JSON Lines and Parquet: rows of named cells. */
import type { SqlType } from '../../../sql/types/sql-type.ts'
import type { RecordBatches } from '../bad-input.ts'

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

export interface RowFile {
  /** The column names of all rows, or null if each row has its own. */
  readonly names: readonly string[] | null
  /** The position of the header. */
  readonly namesAt: number
  /** The column types, if the file declares them. */
  readonly types?: readonly SqlType[]
  readonly primaryKey?: readonly string[]
  /** In a file delimited by semicolons, a point may be a thousands separator. */
  readonly hasSemicolons?: boolean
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
