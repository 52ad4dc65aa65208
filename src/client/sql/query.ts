/** SQL queries: one request, which takes effect once however often it is retried. */
import { queryOf } from '../link/bytes.ts'
import type { Link } from '../link/link.ts'
import type { ReadOptions } from '../link/settings.ts'
import { type Column, type ColumnJson, columnsOf, rowOf } from './cells.ts'
import { partsOf, type Query } from './statement.ts'

/** Options for a SQL query. */
export interface QueryOptions extends ReadOptions {
  /** The namespace of unqualified table names. Default `default`. */
  readonly namespace?: string | undefined
}

/** The rows of the last statement that returns a result set. */
export interface Rows<Row> extends Array<Row> {
  /** The number of rows changed by statements without `RETURNING`; if there are none, the number of rows returned. */
  readonly count: number
  readonly columns: readonly Column[]
}

interface ResultJson {
  readonly schema?: readonly ColumnJson[]
  readonly rows?: readonly (readonly unknown[])[]
  readonly row_count?: number
  readonly message?: string
}

/** Matches the nodes' default request timeout. */
const TIMEOUT_MS = 60_000
const CHANGED = /^(Inserted|Updated|Deleted) /
/** Matches a single read-only statement: there is no semicolon, except at the end. */
const ONLY_READS = /^\s*(select|show|describe)\b[^;]*;?\s*$/i
/** A change that is applied in several steps cannot have an idempotency key. */
const IN_STEPS = /(^|;)\s*set\s+wide_statements\b/i

/** Returns false when in doubt. */
export function onlyReads(text: string): boolean {
  return ONLY_READS.test(text)
}

export async function query<Row>(link: Link, given: Query, options: QueryOptions = {}): Promise<Rows<Row>> {
  const { text, params } = partsOf(given)
  const members = JSON.stringify({ sql: text, namespace_id: options.namespace }).slice(0, -1)
  const request = {
    path: `/v1/api/sql?${queryOf({ consistency: options.consistency })}`,
    body: `${members},"params":${params}}`,
    kind: onlyReads(text) ? 'read' : IN_STEPS.test(text) ? 'risky' : 'once',
    timeoutMs: TIMEOUT_MS,
  } as const
  const { results } = await link.ask<{ results: readonly ResultJson[] }>(request, options)
  const { schema = [], rows = [] } = results.findLast((result) => result.schema?.length) ?? {}
  const columns = columnsOf(schema)
  const changes = results.filter(({ message = '' }) => CHANGED.test(message))
  const count =
    changes.length === 0 ? rows.length : changes.reduce((sum, one) => sum + (one.row_count ?? 0), 0)
  const made = rows.map((cells) => rowOf<Row>(columns, (_name, at) => cells[at]))
  // Not enumerable, so that the result compares and prints as a plain array.
  return Object.defineProperties(made, { count: { value: count }, columns: { value: columns } }) as Rows<Row>
}
