/** The CSV and JSON Lines writers for rows. Importing their output yields the same rows. */
import type { CsvWriter } from '../files/csv.ts'
import type { ExportContent } from '../files/output.ts'
import { AS_TEXT } from '../files/rows.ts'
import { JSON_KINDS, NUMBER_KINDS } from './cell-reader.ts'
import type { SqlText } from './sql-requests.ts'
import type { TransferColumn } from './table.ts'
import type { ExportRows } from './table-rows.ts'

/** JSON text that would not round-trip if it were embedded in the line. */
const NOT_EMBEDDED = /[\r\n]|^\s|\s$|^null$/
/** The kinds besides numbers that a spreadsheet has too. */
const OTHER_VALUES: ReadonlySet<string> = new Set(['boolean', 'date', 'time', 'timestamp', 'datetime'])

export async function* rowsAsCsv({ columns, pages }: ExportRows, lineOf: CsvWriter): ExportContent {
  yield lineOf(columns.map(({ name }) => name))
  const isValue = columns.map(({ type: { kind } }) => NUMBER_KINDS.has(kind) || OTHER_VALUES.has(kind))
  for await (const rows of pages) yield rows.map((row) => lineOf(row, isValue)).join('')
}

export async function* rowsAsJson({ columns, pages }: ExportRows): ExportContent {
  const members = columns.map(memberOf)
  for await (const rows of pages) {
    yield rows.map((row) => `{${members.map((member, at) => member(row[at] ?? null)).join(',')}}\n`).join('')
  }
}

function memberOf({ name, type: { kind } }: TransferColumn): (text: SqlText) => string {
  const head = `${JSON.stringify(name)}:`
  return (text) => {
    if (text === null) return `${head}null`
    if (JSON_KINDS.has(kind) && NOT_EMBEDDED.test(text)) {
      return `${JSON.stringify(name + AS_TEXT)}:${JSON.stringify(text)}`
    }
    const isBare =
      JSON_KINDS.has(kind) ||
      kind === 'boolean' ||
      kind === 'embedding' ||
      (NUMBER_KINDS.has(kind) && /\d$/.test(text))
    return head + (isBare ? text : JSON.stringify(text))
  }
}
