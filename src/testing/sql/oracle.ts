/**
 * PostgreSQL oracle: runs the same statements on PostgreSQL (PGlite) and on a Kvorum node, and compares the results.
 */

import type { PGlite, Results } from '@electric-sql/pglite'
import type { Dialect } from '../../sql/environment.ts'
import { printText } from '../../sql/printer/expression.ts'
import { printValue } from '../../sql/types/print.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import { LocalSession } from '../postgres/local-session.ts'
import { RowList, SqlNode } from '../queries/sql-node.ts'
import { openPglite } from './pglite.ts'

/** Rows as text, or the SQLSTATE of an error. */
export type OracleResult =
  | { readonly kind: 'rows'; readonly rows: readonly (readonly (string | null)[])[] }
  | { readonly kind: 'error'; readonly state: string; readonly message: string }

/** Types that PGlite would convert to JavaScript values. Their text form is more precise. */
const SHOWN_TYPES = [
  16, 17, 20, 21, 23, 25, 114, 700, 701, 705, 1043, 1082, 1083, 1114, 1184, 1186, 1700, 3802,
]
const asText = (text: string) => text
const parsers = Object.fromEntries(SHOWN_TYPES.map((type) => [type, asText]))
const DOUBLES = [700, 701]

export class PostgresOracle {
  readonly #theirs: PGlite
  #ours = new SqlNode()

  private constructor(theirs: PGlite) {
    this.#theirs = theirs
  }

  static async open(): Promise<PostgresOracle> {
    return new PostgresOracle(await openPglite())
  }

  close(): Promise<void> {
    return this.#theirs.close()
  }

  /** Resets both databases to an empty schema `o`, which is also the default for unqualified names. */
  async reset(): Promise<void> {
    await this.#theirs.exec('DROP SCHEMA IF EXISTS o CASCADE; CREATE SCHEMA o; SET search_path = o')
    this.#ours = new SqlNode()
    await this.#ours.rows('CREATE SCHEMA o')
  }

  get node(): SqlNode {
    return this.#ours
  }

  async theirs(text: string, parameters: string[] = []): Promise<OracleResult> {
    try {
      return resultOfTheirs(await this.#theirs.query(text, parameters, { rowMode: 'array', parsers }))
    } catch (error) {
      const { code = '', message } = error as Error & { code?: string }
      return { kind: 'error', state: code, message }
    }
  }

  /** Like theirs() for each statement, but faster: they are sent in one message, and one by one only if that fails. */
  async allTheirs(texts: readonly string[]): Promise<OracleResult[]> {
    try {
      return (await this.#theirs.exec(texts.join(';'), { rowMode: 'array', parsers })).map(resultOfTheirs)
    } catch {
      const results: OracleResult[] = []
      for (const text of texts) results.push(await this.theirs(text))
      return results
    }
  }

  /** Runs a query in the `postgres` dialect, with parameters whose types are inferred. */
  async oursPrepared(text: string, parameters: readonly string[]): Promise<OracleResult> {
    const session = new LocalSession(this.#ours)
    const answer = await session.query(
      `SET search_path = o; PREPARE p AS ${text}; EXECUTE p (${parameters.map(printText)})`,
    )
    const connection = await session.connection()
    connection.close()
    if ('error' in answer)
      return { kind: 'error', state: answer.error.C ?? '', message: answer.error.M ?? '' }
    const fields = (answer.columns ?? []).map(({ name, oid }) => ({ name, dataTypeID: oid }))
    return resultOfTheirs({ rows: [...answer.rows], fields })
  }

  async ours(text: string, dialect: Dialect = 'classic'): Promise<OracleResult> {
    const { results, error } = await this.#ours.answer(text, [], {}, { namespace: 'o', dialect })
    if (error !== null) {
      const state = error.kind === 'sql' ? error.failure.form.state : error.code
      return { kind: 'error', state, message: error.kind === 'sql' ? error.failure.message : error.detail }
    }
    const result = results.at(-1)
    const found = result?.kind === 'rows' ? result : result?.kind === 'changed' ? result.returned : null
    if (found === null || found === undefined) return { kind: 'rows', rows: [] }
    return resultOfOurs(found.columns, found.sink instanceof RowList ? found.sink.rows : [])
  }
}

function resultOfTheirs({ rows, fields }: Results<unknown>): OracleResult {
  const isDouble = fields.map(({ dataTypeID }) => DOUBLES.includes(dataTypeID))
  return {
    kind: 'rows',
    rows: (rows as (string | null)[][]).map((row) =>
      row.map((cell, at) => (cell !== null && isDouble[at] ? `${Number(cell)}` : cell)),
    ),
  }
}

export function resultOfOurs(
  columns: readonly { readonly type: SqlType }[],
  rows: readonly (readonly Value[])[],
): OracleResult {
  return {
    kind: 'rows',
    rows: rows.map((row) =>
      row.map((value, at) => {
        const type = columns[at]?.type
        if (value === null || type === undefined) return null
        const text = printValue(value, type)
        if (type.kind === 'boolean') return text === 'true' ? 't' : 'f'
        return type.kind === 'double' || type.kind === 'float' ? `${Number(text)}` : text
      }),
    ),
  }
}

/** Returns '' if both returned the same rows or failed with the same class of error. */
export function disagreement(theirs: OracleResult, ours: OracleResult, isOrdered: boolean): string {
  const shown = (result: OracleResult): string => {
    if (result.kind === 'error') return `error ${result.state.slice(0, 2)}`
    const rows = result.rows.map((row) => JSON.stringify(row))
    return (isOrdered ? rows : rows.sort()).join(' ')
  }
  const [expected, found] = [shown(theirs), shown(ours)]
  if (expected === found) return ''
  const describe = (result: OracleResult, text: string) =>
    result.kind === 'error' ? `${result.state} ${result.message}` : text
  return `PostgreSQL: ${describe(theirs, expected)}\n      here: ${describe(ours, found)}`
}
