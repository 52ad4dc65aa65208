/** SQL for the console: returns the result of every statement, and every cell at full precision. */
import { toHex } from '../../client/link/bytes.ts'
import {
  type Column,
  type ColumnJson,
  columnsOf,
  exactInteger,
  infinityIn,
  parseRows,
  rowOf,
} from '../../client/sql/cells.ts'
import { contextOf, type StatementOptions } from '../../client/sql/options.ts'
import { type Json, writeJson } from '../../lib/exact-json.ts'
import { onlyReads, statementsOf } from '../text/statements.ts'
import { linkTo, trackChange } from './api.ts'

/** Matches the nodes' default request timeout. */
const TIMEOUT_MS = 60_000
const DAY_MICROS = 86_400_000_000n

export interface ConsoleSqlResult {
  readonly columns: readonly Column[]
  readonly rows: readonly (readonly unknown[])[]
  readonly message: string
}

export interface ConsoleSqlResponse {
  readonly results: readonly ConsoleSqlResult[]
  readonly tookMs: number
  /** One of the statements was an EXPLAIN. */
  readonly hasPlan: boolean
}

interface AnswerJson {
  readonly took: Json
  readonly results: readonly (Partial<ConsoleSqlResult> & { readonly schema?: readonly ColumnJson[] })[]
}

export type ConsoleDialect = NonNullable<StatementOptions['dialect']>

/** The console's own statements are in `classic`, which every node has. */
export async function runSql(
  sql: string,
  signal?: AbortSignal,
  dialect: ConsoleDialect = 'classic',
): Promise<ConsoleSqlResponse> {
  const kind = onlyReads(sql) ? 'read' : 'once'
  const request = {
    path: '/v1/api/sql',
    body: JSON.stringify({ sql, ...contextOf({ dialect }) }),
    kind,
    timeoutMs: TIMEOUT_MS,
    parse: parseRows,
  } as const
  const ask = (): Promise<AnswerJson> => linkTo().ask<AnswerJson>(request, { signal })
  const { took, results } = await (kind === 'read' ? ask() : trackChange(ask))
  return {
    tookMs: Number(writeJson(took)),
    hasPlan: statementsOf(sql).some(([keyword]) => keyword === 'explain'),
    results: results.map(({ schema = [], rows = [], message = '' }) => ({
      columns: columnsOf(schema),
      rows,
      message,
    })),
  }
}

/** Returns null for NULL. Timestamps are shown in UTC. */
export function cellText(column: Column, cell: unknown): string | null {
  if (cell === null || cell === undefined) return null
  switch (column.type) {
    case 'Timestamp':
    case 'DateTime':
      return timestampText(exactInteger(cell as Json))
    case 'Date':
    case 'Time':
      return calendarText(column.type, cell)
    case 'Array':
      return arrayText({ ...column, type: column.elementType ?? '' }, cell as unknown[])
    case 'Bytes':
      return `0x${toHex(Uint8Array.from(cell as number[]))}`
    default:
      return typeof cell === 'object' ? JSON.stringify(cell) : String(cell)
  }
}

/** Elements are quoted where PostgreSQL quotes them. */
function arrayText(element: Column, cells: readonly unknown[]): string {
  const items = cells.map((cell) => {
    const text = cellText(element, cell)
    if (text === null) return 'NULL'
    return /^(?:null)?$|[\s{},"\\]/i.test(text) ? `"${text.replace(/["\\]/g, '\\$&')}"` : text
  })
  return `{${items.join(',')}}`
}

function timestampText(micros: bigint): string {
  const infinity = infinityIn(micros, 64)
  if (infinity !== null) return infinity
  const time = ((micros % DAY_MICROS) + DAY_MICROS) % DAY_MICROS
  const date = calendarText('Date', Number((micros - time) / DAY_MICROS))
  return `${date} ${calendarText('Time', Number(time))}Z`
}

function calendarText(type: string, cell: unknown): string {
  return rowOf<{ text: string }>([{ name: 'text', type }], () => cell).text
}
