/** A SQL result as the text of a CSV or JSON file, one part for each row. No value is rounded. */
import type { Column } from '../../client/sql/cells.ts'
import { csvField } from '../../lib/csv-field.ts'
import {
  isFormula,
  SPREADSHEET_DELIMITERS,
  spreadsheetHeader,
  spreadsheetLine,
} from '../../lib/spreadsheet-csv.ts'
import { isNumberType } from './catalog.ts'
import { cellText } from './cell-text.ts'

/** The types besides numbers that a spreadsheet has too. */
const OTHER_VALUES: ReadonlySet<string> = new Set(['Boolean', 'Date', 'Time', 'Timestamp', 'DateTime'])
const TEXT_OF_TIME = /^(date|time|timestamp)(\(\d\))?( with(out)? time zone)?$/

export interface ResultSet {
  readonly columns: readonly Column[]
  readonly rows: readonly (readonly unknown[])[]
}

/** `spreadsheet` is CSV in which text stays text. */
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
  return { csv: csvFile, spreadsheet: spreadsheetFile, json: jsonFile }[format](result)
}

function textsOf({ columns, rows }: ResultSet): (string | null)[][] {
  return rows.map((row) => columns.map((column, at) => cellText(column, row[at])))
}

function csvFile(result: ResultSet): ResultFile {
  const lines = [result.columns.map(({ name }) => name), ...textsOf(result)]
  return {
    parts: lines.map((cells) => `${cells.map((cell) => csvField(cell, SPREADSHEET_DELIMITERS)).join(',')}\n`),
    formulas: lines.flat().filter((cell) => cell !== null && isFormula(cell)).length,
  }
}

function spreadsheetFile(result: ResultSet): ResultFile {
  const { columns } = result
  const isValue = columns.map(
    (column) =>
      isNumberType(typeNameOf(column)) ||
      OTHER_VALUES.has(column.type) ||
      TEXT_OF_TIME.test(typeNameOf(column)),
  )
  const header = spreadsheetHeader(
    columns.map(({ name }) => name),
    ',',
  )
  return {
    parts: [header, ...textsOf(result).map((cells) => spreadsheetLine(cells, isValue, ','))],
    formulas: 0,
  }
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
