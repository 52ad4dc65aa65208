/** Statements and their results as the node tells them: every result, and every cell with all its digits. */
import { toHex } from '../../client/link/bytes.ts'
import { type Column, type ColumnJson, columnsOf, rowOf } from '../../client/sql/cells.ts'
import { onlyReads } from '../text/statements.ts'
import { changing, linkTo } from './api.ts'

/** As long as nodes let a request run, unless they are told otherwise. */
const TIMEOUT_MS = 60_000

export interface Result {
  readonly columns: readonly Column[]
  readonly rows: readonly (readonly unknown[])[]
  readonly message: string
}

export interface Answer {
  readonly results: readonly Result[]
  readonly tookMs: number
}

interface AnswerJson {
  readonly took: number
  readonly results: readonly (Partial<Result> & { readonly schema?: readonly ColumnJson[] })[]
}

export async function runSql(sql: string, signal?: AbortSignal): Promise<Answer> {
  const kind = onlyReads(sql) ? 'read' : 'once'
  const request = { path: '/v1/api/sql', body: JSON.stringify({ sql }), kind, timeoutMs: TIMEOUT_MS } as const
  const ask = (): Promise<AnswerJson> => linkTo().ask(request, { signal })
  const { took, results } = await (kind === 'read' ? ask() : changing(ask))
  return {
    tookMs: took,
    results: results.map(({ schema = [], rows = [], message = '' }) => ({
      columns: columnsOf(schema),
      rows,
      message,
    })),
  }
}

/** Null stands for NULL. Moments are in UTC. */
export function cellText(column: Column, cell: unknown): string | null {
  if (cell === null || cell === undefined) return null
  switch (column.type) {
    case 'Timestamp':
    case 'DateTime':
      return momentText(Number(cell))
    case 'Date':
    case 'Time':
      return rowOf<Record<string, string>>([column], () => cell)[column.name] as string
    case 'Bytes':
      return `0x${toHex(Uint8Array.from(cell as number[]))}`
    default:
      return typeof cell === 'object' ? JSON.stringify(cell) : String(cell)
  }
}

function momentText(micros: number): string {
  const seconds = Math.floor(micros / 1e6)
  const fraction = `.${String(micros - seconds * 1e6).padStart(6, '0')}`.replace(/\.?0*$/, '')
  return new Date(seconds * 1_000).toISOString().replace('T', ' ').replace('.000Z', `${fraction}Z`)
}
