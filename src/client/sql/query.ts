/** SQL queries (F3): one request, which takes effect once however often it is retried. */
import { REFUSE_MILLISECONDS } from '../../protocol/milliseconds.ts'
import { queryOf } from '../link/bytes.ts'
import { KvorumError } from '../link/error.ts'
import type { RequestKind } from '../link/failover.ts'
import type { Link, LinkRequest } from '../link/link.ts'
import type { ReadOptions } from '../link/settings.ts'
import { type Column, type ColumnJson, columnsOf, parseRows, rowOf } from './cells.ts'
import { uploadOf } from './files.ts'
import { contextOf, type StatementOptions } from './options.ts'
import { partsOf, type Query } from './statement.ts'

/** Options for a SQL query. */
export interface QueryOptions extends ReadOptions, StatementOptions {}

/** The rows of the last statement that returns a result set. */
export interface Rows<Row> extends Array<Row> {
  /** The number of rows changed by statements without `RETURNING`; if there are none, the number of rows returned. */
  readonly count: number
  readonly columns: readonly Column[]
}

/** The results of a batch: one for each statement, in order. A row of unspecified type is a record. */
export type BatchRows<RowTypes extends readonly unknown[]> = {
  [At in keyof RowTypes]: Rows<unknown extends RowTypes[At] ? Record<string, unknown> : RowTypes[At]>
}

export interface ResultJson {
  readonly schema?: readonly ColumnJson[]
  readonly rows?: readonly (readonly unknown[])[]
  readonly row_count?: number
  readonly message?: string
}

/** Matches the nodes' default request timeout. */
const TIMEOUT_MS = 60_000
const WRITE_NEEDS_KEY = 2181
const CHANGED = /^(Inserted|Updated|Deleted) /
/** Matches a single read-only statement: there is no semicolon, except at the end. */
const ONLY_READS = /^[\s(]*(select|with|values|table|show|describe|check)\b[^;]*(;\s*)?$/i
/** In PostgreSQL, a statement that starts with WITH can also write. */
const WRITES_AFTER_WITH = /^[\s(]*with\b.*\b(insert|update|delete|merge)\b/is
/** A second setval() could set a sequence back. */
const SETS_SEQUENCE = /\bsetval\s*\(/i
/** A change that is applied in several steps cannot have an idempotency key. */
const IN_STEPS = /(^|;)\s*set\s+wide_statements\b/i

/** Returns false when in doubt. */
export function onlyReads(text: string): boolean {
  return ONLY_READS.test(text) && !WRITES_AFTER_WITH.test(text) && !SETS_SEQUENCE.test(text)
}

/** Whether a request that seemed only to read has failed, without effect, because one of its functions writes. */
export function needsKey(error: { readonly cause?: unknown } | null | undefined): boolean {
  return (error?.cause as { readonly number?: unknown } | undefined)?.number === WRITE_NEEDS_KEY
}

export async function query<Row>(link: Link, given: Query, options: QueryOptions): Promise<Rows<Row>> {
  const upload = uploadOf(given, options)
  if (upload !== undefined) {
    const request = {
      ...requestOf('', 'once', options),
      body: upload.form,
      timeoutMs: TIMEOUT_MS + upload.sendMs,
    }
    return rowsOf(
      (await askSql<{ results: readonly ResultJson[] }>(link, request, options, upload.hasMilliseconds))
        .results,
      options.bigint,
    )
  }
  const { text, params, hasMilliseconds } = partsOf(given, options.dialect)
  const kind = onlyReads(text) ? 'read' : IN_STEPS.test(text) ? 'risky' : 'once'
  return rowsOf(await send(link, membersOf(text, params), kind, options, hasMilliseconds), options.bigint)
}

export function membersOf(text: string, params: string): string {
  return `"sql":${JSON.stringify(text)},"params":${params}`
}

export async function batch(
  link: Link,
  given: readonly Query[],
  options: QueryOptions,
): Promise<Rows<unknown>[]> {
  const items = itemsOf(given, options)
  if (items.length === 0) return []
  const statements = items.map(({ text, params }) => `{${membersOf(text, params)}}`)
  const kind = items.every(({ text }) => onlyReads(text)) ? 'read' : 'once'
  const results = await send(
    link,
    `"statements":[${statements.join(',')}]`,
    kind,
    options,
    items.some(({ hasMilliseconds }) => hasMilliseconds),
  )
  return results.map((result) => rowsOf([result], options.bigint))
}

export function itemsOf(given: readonly Query[], options: QueryOptions): ReturnType<typeof partsOf>[] {
  if (!Array.isArray(given)) throw new TypeError('batch() takes an array of statements')
  return Array.from(given, (item, index) => itemOf(item, index, options))
}

function itemOf(item: Query, index: number, { dialect }: QueryOptions): ReturnType<typeof partsOf> {
  if (typeof item === 'string' || typeof item?.text === 'string') return partsOf(item, dialect)
  throw new TypeError(
    `Item ${index} of the batch is not a statement. Use the sql tag that kvorum exports: db.sql runs its statement at once`,
  )
}

async function send(
  link: Link,
  members: string,
  kind: RequestKind,
  options: QueryOptions,
  hasMilliseconds = false,
): Promise<readonly ResultJson[]> {
  const request = requestOf(members, kind, options)
  try {
    return (await askSql<{ results: readonly ResultJson[] }>(link, request, options, hasMilliseconds)).results
  } catch (error) {
    if (kind !== 'read' || !(error instanceof KvorumError) || !needsKey(error.details)) throw error
    return send(link, members, 'once', options, hasMilliseconds)
  }
}

/** With `hasMilliseconds`, the node refuses such a number as a timestamp. Version 18 is asked again without it. */
export function askSql<Answer>(
  link: Link,
  request: LinkRequest,
  options: QueryOptions,
  hasMilliseconds = false,
): Promise<Answer> {
  if (!hasMilliseconds) return link.ask(request, options)
  const path = `${request.path}&${REFUSE_MILLISECONDS}=true`
  return link.ask<Answer>({ ...request, path }, options).catch((error: unknown) => {
    if (
      !(error instanceof KvorumError) ||
      !error.message.includes(REFUSE_MILLISECONDS) ||
      error.details?.sqlstate
    )
      throw error
    return link.ask(request, options)
  })
}

/** `members` are the JSON members of the body that hold the statements. */
export function requestOf(members: string, kind: RequestKind, options: QueryOptions): LinkRequest {
  const { consistency } = options
  const context = JSON.stringify(contextOf(options)).slice(1, -1)
  return {
    path: `/v1/api/sql?${queryOf({ consistency })}`,
    body: `{${members}${context === '' ? '' : ','}${context}}`,
    kind,
    timeoutMs: TIMEOUT_MS,
    parse: parseRows,
  }
}

export function rowsOf<Row>(results: readonly ResultJson[], bigint: QueryOptions['bigint']): Rows<Row> {
  const { schema = [], rows = [] } = results.findLast((result) => result.schema?.length) ?? {}
  const columns = withUniqueNames(columnsOf(schema))
  const changes = results.filter(({ message = '' }) => CHANGED.test(message))
  const count =
    changes.length === 0 ? rows.length : changes.reduce((sum, one) => sum + (one.row_count ?? 0), 0)
  const made = rows.map((cells) => rowOf<Row>(columns, (_name, at) => cells[at], bigint))
  // Not enumerable, so that the result compares and prints as a plain array.
  return Object.defineProperties(made, { count: { value: count }, columns: { value: columns } }) as Rows<Row>
}

/**
 * A row is an object, so repeated names would lose values. The last column keeps the name, as in node-postgres, and the
 * earlier ones are numbered: id_1, id_2, id.
 */
function withUniqueNames(columns: Column[]): Column[] {
  const last = new Map(columns.map(({ name }, at) => [name, at]))
  const numbers = new Map<string, number>()
  return columns.map((column, at) => {
    const { name } = column
    if (last.get(name) === at) return column
    let number = (numbers.get(name) ?? 0) + 1
    while (last.has(`${name}_${number}`)) number++
    numbers.set(name, number)
    return { ...column, name: `${name}_${number}` }
  })
}
