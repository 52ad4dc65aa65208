/** What CSV, JSON lines and Parquet have in common: rows of named cells. */
import type { SqlType } from '../../../sql/types/sql-type.ts'
import type { Records } from '../bad-input.ts'

/** A JSON value as it stands in its file, so that numbers keep their digits. */
export interface JsonCell {
  readonly json: string
}

export type Cell = null | string | Buffer | JsonCell

export interface Row {
  readonly place: number
  /** The same array as that of the row before, where they are the same. */
  readonly names: readonly string[]
  readonly cells: readonly Cell[]
}

export interface RowFile {
  /** Of all rows; null: each has its own. */
  readonly names: readonly string[] | null
  /** Where they stand. */
  readonly namesAt: number
  /** By column, where the file says them. */
  readonly types?: readonly SqlType[]
  readonly primaryKey?: readonly string[]
  /** Where semicolons stand between cells, a point may stand between thousands. */
  readonly hasSemicolons?: boolean
  readonly rows: Records<Row>
  readonly close?: () => void
}

export function isJsonCell(cell: Cell): cell is JsonCell {
  return typeof cell === 'object' && cell !== null && 'json' in cell
}

/** Names that differ in capitals, blanks and signs only mean the same: "First Name" is first_name. */
export function plainName(name: string): string {
  return name
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_]+/gu, ' ')
    .trim()
    .replaceAll(' ', '_')
}
