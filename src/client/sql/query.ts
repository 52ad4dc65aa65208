/** Statements of SQL: one request, which takes effect once however often it has to be sent. */
import { queryOf } from '../link/bytes.ts'
import type { Link } from '../link/link.ts'
import type { ReadOptions } from '../link/settings.ts'
import { type Column, type ColumnJson, columnsOf, rowOf } from './cells.ts'
import { partsOf, type Query } from './statement.ts'

/** Of statements. */
export interface QueryOptions extends ReadOptions {
  /** Where tables are that are named without a namespace; `default` unless given. */
  readonly namespace?: string | undefined
}

/** The rows of the last statement that has any. */
export interface Rows<Row> extends Array<Row> {
  /** How many rows statements without `RETURNING` have changed; without such statements, how many these are. */
  readonly count: number
  readonly columns: readonly Column[]
}

interface ResultJson {
  readonly schema?: readonly ColumnJson[]
  readonly rows?: readonly (readonly unknown[])[]
  readonly row_count?: number
  readonly message?: string
}

/** As long as nodes let a request run, unless they are told otherwise. */
const TIMEOUT_MS = 60_000
const CHANGED = /^(Inserted|Updated|Deleted) /
/** Without a semicolon it is one statement. */
const ONLY_READS = /^\s*(select|show|describe)\b[^;]*;?\s*$/i
/** A change that is made in several steps takes no idempotency key. */
const IN_STEPS = /(^|;)\s*set\s+wide_statements\b/i

/** False when in doubt. */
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
  // Not enumerable: it is compared and printed as the list that it is.
  return Object.defineProperties(made, { count: { value: count }, columns: { value: columns } }) as Rows<Row>
}
