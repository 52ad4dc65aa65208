/** The statements that the console writes itself, with every cell of their results at full precision. */

import { KvorumError } from '../../client/link/error.ts'
import { type ColumnJson, columnsOf, parseRows } from '../../client/sql/cells.ts'
import { contextOf, type StatementOptions } from '../../client/sql/options.ts'
import { needsKey } from '../../client/sql/query.ts'
import { asConsoleQuery } from '../../protocol/console-queries.ts'
import type { BoundSql, CellValue, RunText } from '../model/catalog.ts'
import type { ResultSet } from '../model/result-file.ts'
import { onlyReads } from '../text/statements.ts'
import { linkTo, trackChange } from './api.ts'

/** Matches the nodes' default request timeout. */
export const TIMEOUT_MS = 60_000

interface AnswerJson {
  readonly results: readonly (Partial<ResultSet> & { readonly schema?: readonly ColumnJson[] })[]
}

export type ConsoleDialect = NonNullable<StatementOptions['dialect']>

interface SqlSettings {
  readonly signal?: AbortSignal | undefined
  /** The default is `classic`, which every node has. */
  readonly dialect?: ConsoleDialect
  readonly database?: string | undefined
  readonly params?: readonly CellValue[]
}

/** Runs one statement. Statistics count it only if it writes. */
export async function runSql(
  sql: string,
  { signal, dialect, database, params }: SqlSettings = {},
): Promise<ResultSet> {
  const isRead = onlyReads(sql)
  const request = {
    path: '/v1/api/sql',
    body: JSON.stringify({
      sql: isRead ? asConsoleQuery(sql) : sql,
      params,
      ...contextOf({ dialect, database }),
    }),
    timeoutMs: TIMEOUT_MS,
    parse: parseRows,
  } as const
  const ask = (kind: 'read' | 'once'): Promise<AnswerJson> =>
    linkTo().ask<AnswerJson>({ ...request, kind }, { signal })
  const write = (): Promise<AnswerJson> => trackChange(() => ask('once'))
  const writeIfAsked = (error: unknown): Promise<AnswerJson> =>
    error instanceof KvorumError && needsKey(error.details) ? write() : Promise.reject(error)
  const { results } = await (isRead ? ask('read').catch(writeIfAsked) : write()).catch(unpositioned)
  const { schema = [], rows = [] } = results[0] ?? {}
  return { columns: columnsOf(schema), rows }
}

export function runBound(
  database: string,
  { sql, params }: BoundSql,
  signal?: AbortSignal,
): Promise<ResultSet> {
  return runSql(sql, { signal, dialect: 'postgres', database, params })
}

export function textRunner(database: string, signal?: AbortSignal): RunText {
  return async (statement) => (await runBound(database, statement, signal)).rows as CellValue[][]
}

/** The user has not seen the statement, so its number and a position in it would mean nothing. */
export function unpositioned(error: unknown): never {
  if (!(error instanceof KvorumError)) throw error
  const { code, message, outcome, details } = error
  const facts = { outcome, details: { ...details, line: undefined } }
  throw new KvorumError(code, message.replace(/^Statement 1 failed: /, ''), facts)
}
