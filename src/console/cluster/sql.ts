/** SQL for the console: returns the result of every statement, and every cell at full precision. */
import { toHex } from '../../client/link/bytes.ts'
import { Link } from '../../client/link/link.ts'
import { type Column, type ColumnJson, columnsOf, rowOf } from '../../client/sql/cells.ts'
import { onlyReads, statementsOf } from '../text/statements.ts'
import { linkTo, trackChange } from './api.ts'

/** Matches the nodes' default request timeout. */
const TIMEOUT_MS = 60_000
const TEXT_OR_LONG_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|(?<=[[,])-?\d{16,}(?=[,\]])/g
const MICROS = 1_000_000n

/** Quotes long numbers before parsing: JSON.parse() rounds microsecond timestamps from the year 2255 on. */
const link = new Link({
  ...linkTo().settings,
  async fetch(url, init) {
    const response = await linkTo().fetch(url, init)
    if (!response.ok) return response
    const json = await response.text()
    return new Response(json.replace(TEXT_OR_LONG_NUMBER, (one) => (one[0] === '"' ? one : `"${one}"`)))
  },
})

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
  readonly took: number
  readonly results: readonly (Partial<ConsoleSqlResult> & { readonly schema?: readonly ColumnJson[] })[]
}

export async function runSql(sql: string, signal?: AbortSignal): Promise<ConsoleSqlResponse> {
  const kind = onlyReads(sql) ? 'read' : 'once'
  const request = { path: '/v1/api/sql', body: JSON.stringify({ sql }), kind, timeoutMs: TIMEOUT_MS } as const
  const ask = (): Promise<AnswerJson> => link.ask<AnswerJson>(request, { signal })
  const { took, results } = await (kind === 'read' ? ask() : trackChange(ask))
  return {
    tookMs: took,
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
      return timestampText(cell as number | string)
    case 'Date':
    case 'Time':
      return rowOf<Record<string, string>>([column], () => cell)[column.name] as string
    case 'Bytes':
      return `0x${toHex(Uint8Array.from(cell as number[]))}`
    default:
      return typeof cell === 'object' ? JSON.stringify(cell) : String(cell)
  }
}

function timestampText(cell: number | string): string {
  // Live queries deliver timestamps as numbers, which may already be rounded.
  const about = typeof cell === 'number' && !Number.isSafeInteger(cell) ? '≈ ' : ''
  const micros = ((BigInt(cell) % MICROS) + MICROS) % MICROS
  const whole = new Date(Number((BigInt(cell) - micros) / 1_000n))
  if (Number.isNaN(whole.getTime())) return String(cell)
  const fraction = `.${String(micros).padStart(6, '0')}`.replace(/\.?0*$/, '')
  return about + whole.toISOString().replace('T', ' ').replace('.000Z', `${fraction}Z`)
}
