/** A SQL result as the text of a CSV or JSON file, one part for each row. No value is rounded. */
import type { Column } from '../../client/sql/cells.ts'
import { escapeFormula, isFormula } from '../../lib/spreadsheet-formula.ts'
import { isNumberType } from './catalog.ts'
import { cellText } from './cell-text.ts'

export interface ResultSet {
  readonly columns: readonly Column[]
  readonly rows: readonly (readonly unknown[])[]
}

/** `spreadsheet` is CSV with a byte order mark, in which no text can run as a formula. */
export type ResultFormat = 'csv' | 'spreadsheet' | 'json'

export interface ResultFile {
  readonly parts: readonly string[]
  /** The cells that a spreadsheet would run as formulas. */
  readonly formulas: number
}

export function typeNameOf({ type, sqlType }: Column): string {
  return sqlType ?? type.toLowerCase()
}

export function resultFile(result: ResultSet, format: ResultFormat): ResultFile {
  return format === 'json' ? jsonFile(result) : csvFile(result, format === 'spreadsheet')
}

/** As in PostgreSQL, NULL is an empty field and empty text is `""`. */
function csvFile({ columns, rows }: ResultSet, isForSpreadsheet: boolean): ResultFile {
  let formulas = 0
  const field = (value: string | null): string => {
    if (value === null) return ''
    const text = isForSpreadsheet ? escapeFormula(value) : value
    if (isFormula(text)) formulas++
    // A spreadsheet may also split at a semicolon or a tab, and run what follows.
    return /^$|^\\\.$|^\s|\s$|[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
  }
  const line = (values: readonly (string | null)[]): string => `${values.map(field).join(',')}\n`
  const header = (isForSpreadsheet ? '\ufeff' : '') + line(columns.map(({ name }) => name))
  const lines = rows.map((row) => line(columns.map((column, at) => cellText(column, row[at]))))
  return { parts: [header, ...lines], formulas }
}

function jsonFile({ columns, rows }: ResultSet): ResultFile {
  const names = distinctNames(columns).map((name) => JSON.stringify(name))
  const objects = rows.map((row, number) => {
    const members = columns.map((column, at) => `${names[at]}: ${jsonOf(column, row[at])}`)
    return `${number === 0 ? '' : ','}\n  {${members.join(', ')}}`
  })
  return { parts: ['[', ...objects, '\n]\n'], formulas: 0 }
}

/** A reader would keep only one of two members with the same name. */
function distinctNames(columns: readonly Column[]): string[] {
  const taken = new Set(columns.map(({ name }) => name))
  return columns.map(({ name }, at) => {
    if (columns.findIndex((column) => column.name === name) === at) return name
    let number = 2
    while (taken.has(`${name}_${number}`)) number++
    taken.add(`${name}_${number}`)
    return `${name}_${number}`
  })
}

/** Numbers keep all their digits, as in PostgreSQL's to_json(). */
function jsonOf(column: Column, cell: unknown): string {
  if (Array.isArray(cell) && column.type !== 'Bytes') {
    const type = column.elementType ?? 'Double'
    const element = { name: '', type, sqlType: column.sqlType?.replace(/\[\]$/, '') ?? type.toLowerCase() }
    return `[${cell.map((item) => jsonOf(element, item)).join(', ')}]`
  }
  const text = cellText(column, cell)
  if (text === null) return 'null'
  const isNumber = isNumberType(typeNameOf(column)) && /^-?\d/.test(text)
  return isNumber || column.type === 'Json' || column.type === 'Boolean' ? text : JSON.stringify(text)
}
