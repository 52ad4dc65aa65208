/** The result of one statement in the SQL editor, which grows while the statement runs. */
import type { Column } from '../../client/sql/cells.ts'
import type { ServerReport } from './postgres-messages.ts'
import type { ResultSet } from './result-file.ts'

/** The memory for the rows and notices of one run. Beyond it they are only counted. */
export const RUN_BYTES = 64 * 1024 * 1024
const CELL_BYTES = 32
const KEPT_NOTICES = 200
const ARRAY_TOKEN = /[{}]|"[^"\\]*(?:\\.[^"\\]*)*"|[^{},"]+/gs

export class EditorResult implements ResultSet {
  readonly sql: string
  readonly isPlan: boolean
  columns: readonly Column[] = []
  /** The first of `rowCount` rows. */
  readonly rows: (readonly unknown[])[] = []
  rowCount = 0
  readonly notices: ServerReport[] = []
  noticeCount = 0
  /** The command tag, or the message of `classic`. */
  tag = ''
  error: ServerReport | null = null
  /** Null while it runs. */
  tookMs: number | null = null
  readonly #budget: { bytes: number }

  /** All results of a run share `budget`. */
  constructor(sql: string, isPlan: boolean, budget: { bytes: number }) {
    this.sql = sql
    this.isPlan = isPlan
    this.#budget = budget
  }

  addRow(bytes: number, read: () => readonly unknown[]): void {
    const isNext = this.rowCount++ === this.rows.length
    if (isNext && this.#take(bytes + CELL_BYTES * (this.columns.length + 1))) this.rows.push(read())
  }

  addNotice(bytes: number, notice: ServerReport): void {
    if (this.noticeCount++ < KEPT_NOTICES && this.#take(bytes)) this.notices.push(notice)
  }

  #take(bytes: number): boolean {
    const fits = bytes <= this.#budget.bytes
    if (fits) this.#budget.bytes -= bytes
    return fits
  }
}

/** A column whose cells are in PostgreSQL's text form. */
export function textColumn(name: string, sqlType: string): Column {
  const kindOf = (type: string): string =>
    type === 'boolean' ? 'Boolean' : /^jsonb?$/.test(type) ? 'Json' : 'Text'
  return sqlType.endsWith('[]')
    ? { name, sqlType, type: 'Text', elementType: kindOf(sqlType.slice(0, -2)) }
    : { name, sqlType, type: kindOf(sqlType) }
}

/** Decodes booleans and arrays, which a JSON file does not have as strings. */
export function cellOfText({ type, elementType }: Column, text: string | null): unknown {
  if (type === 'Boolean') return text === null ? null : text === 't'
  // An array that starts with its bounds would lose them.
  if (elementType === undefined || !text?.startsWith('{')) return text
  const open: unknown[][] = [[]]
  for (const [token] of text.matchAll(ARRAY_TOKEN)) {
    if (token === '{') open.push([])
    else if (token === '}') open.at(-2)?.push(open.pop())
    else {
      const item = token.startsWith('"') ? token.slice(1, -1).replace(/\\(.)/gs, '$1') : token
      open.at(-1)?.push(cellOfText({ name: '', type: elementType }, token === 'NULL' ? null : item))
    }
  }
  return open[0]?.[0]
}
