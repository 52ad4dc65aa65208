/**
 * Result comparison for sqllogictest: formats SQL results its way and compares them with a record's expected output.
 */

import { createHash } from 'node:crypto'
import type { SqlRecord } from './records.ts'

/** Rows as POST /v1/api/sql returns them: JSON cells and the type of each column. */
export interface AnswerRows {
  readonly types: readonly unknown[]
  readonly rows: readonly (readonly unknown[])[]
}

/** Describes how the result differs from the expected one, or returns '' if it matches. */
export function difference(record: SqlRecord, { types, rows }: AnswerRows, hasRows: boolean): string {
  const shown = rows.map((row) =>
    row.map((cell, column) => {
      const plain = plainCell(cell, types[column])
      return hasRows ? (plain === '' ? '(empty)' : plain) : printed(plain, record.types[column] ?? 'T')
    }),
  )
  if (record.sort === 'rowsort') shown.sort(compareRows)
  const values = hasRows ? shown.map((row) => row.join(' ')) : shown.flat()
  if (record.sort === 'valuesort') values.sort(compareText)
  if (isSame(record, values, hasRows)) return ''
  const expected = record.expected.slice(0, 6).join(' | ')
  return `expected ${expected}, got ${values.slice(0, 6).join(' | ')}`
}

function isSame({ expected, sort }: SqlRecord, values: readonly string[], hasRows: boolean): boolean {
  const hash = /^(\d+) values hashing to ([\da-f]{32})$/.exec(expected[0] ?? '')
  if (hash !== null) {
    const md5 = createHash('md5')
    for (const value of values) md5.update(`${value}\n`)
    return values.length === Number(hash[1]) && md5.digest('hex') === hash[2]
  }
  const expectedLines = hasRows ? expected.map((row) => row.trim().replace(/\s+/g, ' ')) : [...expected]
  if (hasRows && sort === 'rowsort') {
    expectedLines.sort(compareText)
    return [...values].sort(compareText).join('\n') === expectedLines.join('\n')
  }
  return values.join('\n') === expectedLines.join('\n')
}

function compareRows(a: readonly string[], b: readonly string[]): number {
  for (const [index, value] of a.entries()) {
    const order = compareText(value, b[index] ?? '')
    if (order !== 0) return order
  }
  return 0
}

function compareText(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b))
}

/** Formats a value as text. Dates and timestamps are numbers in JSON. */
export function plainCell(cell: unknown, type: unknown): string {
  if (cell === null) return 'NULL'
  if (typeof cell === 'number') {
    if (type === 'Date') return new Date(cell * 86_400_000).toISOString().slice(0, 10)
    if (type === 'Timestamp' || type === 'DateTime') {
      const text = new Date(cell / 1000).toISOString()
      return text.slice(0, 19).replace('T', ' ') + (text.endsWith('.000Z') ? '' : text.slice(19, -1))
    }
  }
  return typeof cell === 'object' ? JSON.stringify(cell) : String(cell)
}

/** Formats a value as SQLite's runner does for a column with this type letter. */
function printed(text: string, letter: string): string {
  if (text === 'NULL') return text
  if (letter === 'I') {
    if (text === 'true' || text === 'false') return text === 'true' ? '1' : '0'
    return /^-?\d+/.exec(text)?.[0].replace(/^-0+$/, '0') ?? '0'
  }
  if (letter === 'R') return threeDecimals(Number(text))
  return text === '' ? '(empty)' : text.replace(/[^ -~]/g, '@')
}

/** Rounds as C does: an exact half goes to the even digit. */
function threeDecimals(value: number): string {
  const exact = value.toFixed(60)
  const [whole = '', digits = ''] = exact.split('.')
  const isHalf = /^5 *0*$/.test(digits.slice(3))
  if (isHalf && Number(digits[2]) % 2 === 0) return `${whole}.${digits.slice(0, 3)}`
  return value.toFixed(3)
}
