/** The result printer: a table for people, CSV or raw JSON for scripts. Errors go to stderr. */

import { cellText, isNumeric } from '../../remote/sql/cells.ts'
import {
  outcomeOf,
  type SqlApiColumn,
  type SqlApiError,
  type SqlApiResult,
} from '../../remote/sql/response.ts'
import type { SqlChunk } from '../../remote/sql/statements.ts'
import { textWidth, visibleLines, visibleText } from '../../remote/text-width.ts'
import { note, OUTCOME_TEXTS, print } from '../exit.ts'
import type { OutputFormat } from './formats.ts'
import { formatGrid } from './grid.ts'
import { formatPlan } from './plan-lines.ts'
import type { SessionResponse } from './session.ts'

export class ResultPrinter {
  format: OutputFormat
  /** Expanded display: one line per column. */
  isExpanded = false
  /** Also print the user and the elapsed time. */
  readonly #isDetailed: boolean

  constructor(format: OutputFormat, isDetailed: boolean) {
    this.format = format
    this.#isDetailed = isDetailed
  }

  /** Returns false if the request failed. `columns` limits the columns, except in JSON; empty means all. */
  show({ text, answer }: SessionResponse, chunk: SqlChunk, columns: readonly string[] = []): boolean {
    const { error = null, took } = answer
    const results = answer.results.map((result) => withColumns(result, columns))
    if (this.format === 'json') printData(text)
    else if (this.format === 'csv') for (const result of results) showCsv(result)
    else this.#showTables(results, took, /\bexplain\b/i.test(chunk.text))
    if (error !== null) note(describeError(error, chunk))
    return error === null
  }

  #showTables(results: readonly SqlApiResult[], took: number, hasPlan: boolean): void {
    for (const result of results) this.#showTable(result, hasPlan)
    const [user] = results.map((result) => result.as_user)
    if (this.#isDetailed && user !== undefined) print(`\nAs: ${user}\nTook: ${took.toFixed(3)} ms`)
  }

  #showTable({ schema, rows = [], row_count: count, message = '' }: SqlApiResult, hasPlan: boolean): void {
    if (schema === undefined) {
      print(visibleText(message))
      if (this.#isDetailed) print(`Query OK, ${count} rows affected`)
    } else {
      const columns = schema.map((column) => ({ name: column.name, isNumeric: isNumeric(column) }))
      const cells = rows.map((row) => row.map((cell, at) => cellText(cell, schema[at]?.data_type ?? null)))
      const width = process.stdout.isTTY ? process.stdout.columns : Number.POSITIVE_INFINITY
      if (hasPlan && columns.length === 1 && /^(?:plan|QUERY PLAN)$/.test(columns[0]?.name ?? ''))
        print(
          formatPlan(
            cells.flatMap((cell) => String(cell).split('\n')),
            width,
          ),
        )
      else if (columns.length > 0) print(formatGrid(columns, cells, width, this.isExpanded))
      print(`(${count} ${count === 1 ? 'row' : 'rows'})`)
    }
  }
}

function withColumns(result: SqlApiResult, names: readonly string[]): SqlApiResult {
  const { schema = [], rows = [] } = result
  const indexes = schema.flatMap(({ name }, at) => (names.includes(name) ? [at] : []))
  if (indexes.length === 0) return result
  return {
    ...result,
    schema: indexes.map((at) => schema[at] as SqlApiColumn),
    rows: rows.map((row) => indexes.map((at) => row[at] ?? null)),
  }
}

/** Prints data unchanged to a pipe, but escapes control characters on a terminal. */
function printData(text: string): void {
  print(process.stdout.isTTY ? visibleLines(text) : text)
}

/** RFC 4180. NULL is an empty field, and an empty string is quoted. */
function showCsv({ schema, rows = [] }: SqlApiResult): void {
  if (schema === undefined) return
  printData(schema.map(({ name }) => csvField(name)).join(','))
  for (const row of rows) {
    printData(row.map((cell, at) => csvField(cellText(cell, schema[at]?.data_type ?? null))).join(','))
  }
}

function csvField(text: string | null): string {
  if (text === null) return ''
  return text === '' || /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

/** Formats an error with its source line and a caret under the position. */
function describeError(error: SqlApiError, chunk: SqlChunk): string {
  const { code, message, hint, context, line, column } = error
  const lines = [`ERROR ${code}: ${visibleText(message)}`]
  const source = line === undefined ? undefined : chunk.text.split(/\r\n|\r|\n/)[line - 1]
  if (line !== undefined && column !== undefined && source !== undefined) {
    const { before, after } = excerptAround(source, column - 1)
    const head = `LINE ${chunk.line + line - 1}: `
    lines.push(`${head}${before}${after}`, `${' '.repeat(head.length + textWidth(before))}^`)
  }
  if (hint !== undefined) lines.push(`HINT: ${visibleText(hint)}`)
  for (const routine of context?.split('\n') ?? []) lines.push(`CONTEXT: ${visibleText(routine)}`)
  const outcome = outcomeOf(error, chunk.text)
  if (outcome !== 'none') lines.push(`OUTCOME: ${OUTCOME_TEXTS[outcome]}`)
  return lines.join('\n')
}

/** The part of a long line around `at`, which counts characters. */
function excerptAround(source: string, at: number): { readonly before: string; readonly after: string } {
  const characters = [...source]
  const from = at <= SHOWN_BEFORE ? 0 : at - SHOWN_BEFORE
  const to = from + SHOWN
  const before = visibleText(characters.slice(from, at).join(''))
  const after = visibleText(characters.slice(at, to).join(''))
  return { before: from > 0 ? `…${before}` : before, after: to < characters.length ? `${after}…` : after }
}

const SHOWN = 70
const SHOWN_BEFORE = 45
