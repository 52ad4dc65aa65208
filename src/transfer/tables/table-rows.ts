/** The row source of an export, in SQL text form. A table is read in pages, and a query in one request. */
import { exactInteger } from '../../client/sql/cells.ts'
import { type Json, writeJson } from '../../lib/exact-json.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { listText } from '../../remote/sql/cells.ts'
import { printName } from '../../sql/names/print-name.ts'
import { parse } from '../../sql/parser/parse.ts'
import { storedFileIn } from '../../sql/types/file-ref.ts'
import { integerOf } from '../../sql/types/integer.ts'
import { printValue } from '../../sql/types/print.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { isInfinite } from '../infinity.ts'
import { amount } from '../summary.ts'
import type { TransferTask } from '../task.ts'
import { resultOf, runSql, type SqlText, textsOf, typeIn } from './sql-requests.ts'
import { declaredTypeOf, plainColumn, type TransferColumn, type TransferTable, tableText } from './table.ts'

/** The first page is small, because the size of the rows is not known yet. */
const FIRST_PAGE_ROWS = 100
/** Without a primary key, each page costs a full table scan. */
const PAGES = { keyed: { rows: 20_000, bytes: 2e6 }, keyless: { rows: 100_000, bytes: 8e6 } } as const
const READS = new Set(['select', 'show', 'describe'])
const TIME_KINDS = new Set(['timestamp', 'datetime', 'date', 'time'])
const FILES_WARNING =
  'Uploaded files are not exported, and rows that refer to them cannot be imported elsewhere (use kvorum backup)'

export interface ExportRows {
  readonly columns: readonly TransferColumn[]
  readonly primaryKey: readonly string[]
  readonly pages: AsyncIterable<readonly (readonly SqlText[])[]>
}

export function tableRows(task: TransferTask, table: TransferTable): ExportRows {
  return { ...table, pages: pagesOf(task, table) }
}

/**
 * Keyset pagination. With a key (a, b), it reads `a = last AND b > last` until exhausted, then `a > last`. These
 * conditions can use the primary key, unlike `(a, b) > (…)`.
 */
async function* pagesOf({ link, tally, listener }: TransferTask, table: TransferTable): ExportRows['pages'] {
  const { columns, primaryKey } = table
  const keys = primaryKey.length > 0 ? primaryKey.map(printName) : ['_seq']
  if (primaryKey.length === 0 && columns.some(({ name }) => name === '_seq')) {
    const problem = `Cannot read ${tableText(table)} in pages: it has a column named _seq, and no primary key`
    throw new CliError(exitCodes.failed, problem, 'rename the column, or use --query')
  }
  const size = primaryKey.length > 0 ? PAGES.keyed : PAGES.keyless
  const items = [...new Set([...columns.map(({ name }) => printName(name)), ...keys])]
  const keyTypes = primaryKey.flatMap((key) => columns.filter(({ name }) => name === key)).map(declaredTypeOf)
  /** CAST has limits that a stored value can exceed. From the first such row on, this process prints the cells. */
  let castsAll = true
  const isCast = (item: string): boolean => castsAll || keys.includes(item)
  const total = Number((await textsOf(link, `SELECT COUNT(*) FROM ${tableText(table)}`))[0]?.[0])
  let last: readonly SqlText[] = []
  let seen = 0
  for (let limit = FIRST_PAGE_ROWS; ;) {
    const params: SqlText[] = []
    const conditions = last.map((value, at) => {
      // `classic` cannot read an infinite time, but can look it up: it is the first or last value of its column.
      const order = value?.startsWith('-') ? 'ASC' : 'DESC'
      const operand = isInfinite(value, keyTypes[at])
        ? `(SELECT ${keys[at]} FROM ${tableText(table)} ORDER BY 1 ${order} LIMIT 1)`
        : `$${params.push(value)}`
      return `${keys[at]} ${at === last.length - 1 ? '>' : '='} ${operand}`
    })
    const where = last.length === 0 ? '' : `WHERE ${conditions.join(' AND ')}`
    const list = items.map((item, at) => `${isCast(item) ? `CAST(${item} AS TEXT)` : item} AS "${at}"`)
    const sql = `SELECT ${list} FROM ${tableText(table)} ${where} ORDER BY ${keys.join(', ')} LIMIT ${limit}`
    const { results, refusal, bytes } = await runSql(link, { sql, params }, 'read')
    if (refusal !== null) {
      if (limit === 1 && !castsAll)
        throw new CliError(exitCodes.failed, `Cannot read ${tableText(table)}: ${refusal.message}`)
      castsAll &&= limit > 1
      limit = Math.ceil(limit / 16)
      continue
    }
    const { schema = [], rows: cells = [] } = results[0] ?? {}
    const types = schema.map(typeIn)
    const rows = castsAll
      ? (cells as readonly (readonly SqlText[])[])
      : cells.map((row) => types.map((type, at) => textIn(row[at] ?? null, type)))
    tally.written += rows.length
    seen += rows.length
    if (hasUploadedFiles(columns, rows)) tally.warn(`${FILES_WARNING}: ${tableText(table)}`)
    listener.progress(`Exporting ${table.name}`, seen, total, (count) => amount(count, 'row'))
    yield items.length > columns.length ? rows.map((row) => row.slice(0, columns.length)) : rows
    if (rows.length < limit && last.length <= 1) return
    if (rows.length < limit) last = last.slice(0, -1)
    else {
      last = keys.map((key) => rows.at(-1)?.[items.indexOf(key)] ?? null)
      limit = Math.max(1, Math.min(size.rows, 16 * limit, Math.floor((limit * size.bytes) / bytes)))
    }
  }
}

export async function queryRows({ link, tally }: TransferTask, sql: string): Promise<ExportRows> {
  checkQuery(sql)
  const { schema = [], rows = [] } = await resultOf(link, { sql })
  const columns = schema.map(({ name, ...reported }, at) => {
    const isRepeated = schema.findIndex((other) => other.name === name) < at
    return plainColumn(isRepeated ? `${name}_${at + 1}` : name, typeIn(reported))
  })
  tally.written += rows.length
  if (hasUploadedFiles(columns, rows)) tally.warn(FILES_WARNING)
  async function* pages(): ExportRows['pages'] {
    for (let at = 0; at < rows.length; at += PAGES.keyed.rows) {
      const page = rows.slice(at, at + PAGES.keyed.rows)
      yield page.map((row) => columns.map(({ type }, index) => textIn(row[index] ?? null, type)))
    }
  }
  return { columns, primaryKey: [], pages: pages() }
}

function hasUploadedFiles(columns: readonly TransferColumn[], rows: readonly (readonly Json[])[]): boolean {
  const isUploaded = (cell: Json | undefined): boolean =>
    typeof cell === 'string' && storedFileIn(cell) !== null
  return columns.some(({ type }, at) => type.kind === 'file' && rows.some((row) => isUploaded(row[at])))
}

/** The query must be read-only, so that it is safe to retry. */
function checkQuery(sql: string): void {
  let kinds: readonly string[]
  try {
    kinds = parse(sql).map(({ statement }) => statement.kind)
  } catch (error) {
    throw usageError(`--query: ${(error as Error).message}`)
  }
  if (kinds.length !== 1 || !READS.has(kinds[0] ?? ''))
    throw usageError('--query requires a single SELECT statement')
}

/** The text form of a cell in a response. */
export function textIn(cell: Json, type: SqlType): SqlText {
  if (cell === null || typeof cell === 'string') return cell
  if (type.kind === 'array')
    return listText(
      cell as readonly Json[],
      (item) => textIn(item, type.element),
      type.element.kind === 'bytes',
    )
  if (type.kind === 'bytes') return printValue(Buffer.from(cell as readonly number[]), type)
  if (!TIME_KINDS.has(type.kind)) return writeJson(cell)
  return printValue(integerOf(exactInteger(cell)), type)
}
