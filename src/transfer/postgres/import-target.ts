/**
 * ImportTarget: the database that an import from PostgreSQL fills. Until the cut-over, its schema `kvorum_import` holds
 * the plan and the position of the import (D9), so any machine can continue it, and a restore takes both back with
 * the rows.
 */

import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { DUPLICATE_STATES } from '../../remote/sql/error-cause.ts'
import { alwaysQuoted } from '../../sql/functions/quotes.ts'
import { positionText, readPosition } from '../../sql/types/kinds/lsn.ts'
import type { RetryMode } from '../cluster-link.ts'
import { runToEnd } from '../dumps/dump-sink.ts'
import { runSql, type SqlRefusal, type SqlText, type TransferSqlResult } from '../tables/sql-requests.ts'
import type { TransferTask } from '../task.ts'
import { type BatchStatement, changingExactly } from './batch-statements.ts'
import type { FollowedTable } from './net-changes.ts'
import type { SchemaDigests } from './pg-dump.ts'
import type { SourceTableVersions } from './rewritten-tables.ts'
import type { SqlTextRows } from './source-connection.ts'

const SCHEMA = 'kvorum_import'
/** It runs right after CREATE DATABASE, and marks the database as one that a later run may drop. */
export const MARK_AS_COPY = `CREATE SCHEMA ${SCHEMA}`
const UNDEFINED_DATABASE = '3D000'
const SECOND_PRIMARY_KEY = 'Multiple PRIMARY KEY'
/** Names are printed with their schema, and times as the source prints them. */
const SETTINGS = "SET search_path = ''; SET timezone = 'UTC'"

/**
 * A point in the stream. All transactions that commit before `lsn` precede it, and so do the first `count` changes of
 * the one that commits at `lsn`.
 */
export interface StreamPosition {
  readonly lsn: bigint
  readonly count: number
}

export function isAfter(one: StreamPosition, other: StreamPosition): boolean {
  return one.lsn > other.lsn || (one.lsn === other.lsn && one.count > other.count)
}

/** What the copy has found out. It is stored as JSON. */
export interface ImportPlan {
  readonly sourceId: string
  readonly slot: string
  readonly schema: SchemaDigests
  /** The result of contentIds() at the time of the copy. */
  readonly contents: SchemaDigests
  readonly versions: SourceTableVersions
  readonly tables: readonly FollowedTable[]
  /** The statements that the cut-over runs before the application may write, and those that it runs afterward. */
  readonly activation: readonly string[]
  readonly validation: readonly string[]
}

/** `empty` and `other` are databases without the import's schema. */
export type TargetState =
  | { readonly kind: 'absent' | 'empty' | 'other' | 'copying' }
  | { readonly kind: 'copied'; readonly plan: ImportPlan; readonly isCutOver: boolean }

export class ImportTarget {
  readonly database: string
  readonly #task: TransferTask

  constructor(task: TransferTask, database: string) {
    this.#task = task
    this.database = database
  }

  async state(): Promise<TargetState> {
    const result =
      await this.query(`SELECT to_regclass('${SCHEMA}.progress')::text, to_regnamespace('${SCHEMA}')::text,
      (SELECT min(relname::text) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE nspname !~ '^pg_' AND nspname <> 'information_schema')`)
    if (result.refusal?.state === UNDEFINED_DATABASE) return { kind: 'absent' }
    const [[progress, schema, relation] = []] = rowsIn(result)
    if (schema === null) return { kind: relation === null ? 'empty' : 'other' }
    if (progress === null) return { kind: 'copying' }
    const [[plan, phase] = []] = await this.rows(`SELECT plan, phase FROM ${SCHEMA}.plan, ${SCHEMA}.progress`)
    if (plan == null) return { kind: 'copying' }
    return { kind: 'copied', plan: JSON.parse(plan), isCutOver: phase === 'cut over' }
  }

  /** Ends the copy. */
  async store(plan: ImportPlan, lsn: bigint): Promise<void> {
    await this.alter(`CREATE TABLE ${SCHEMA}.plan (plan text)`)
    await this.alter(
      `CREATE TABLE ${SCHEMA}.progress (id int PRIMARY KEY, phase text, lsn text, changes bigint)`,
    )
    const sql = `BEGIN; INSERT INTO ${SCHEMA}.plan VALUES ($1);
      INSERT INTO ${SCHEMA}.progress VALUES (1, 'following', $2, 0); COMMIT`
    rowsIn(await this.#send(sql, [JSON.stringify(plan), positionText(lsn)], 'once'))
  }

  async position(): Promise<StreamPosition> {
    const [row] = await this.rows(
      `SELECT lsn, changes::text FROM ${SCHEMA}.progress WHERE phase = 'following'`,
    )
    if (row === undefined) throw new CliError(exitCodes.failed, 'Another command has made the cut-over')
    return { lsn: readPosition(row[0] as string) as bigint, count: Number(row[1]) }
  }

  /** Commits the statements with the position `to` if `from` is stored. A repeated request therefore fails. */
  async advance(
    from: StreamPosition,
    to: StreamPosition,
    statements: readonly BatchStatement[],
  ): Promise<SqlRefusal | null> {
    const guard = `UPDATE ${SCHEMA}.progress SET lsn = '${positionText(to.lsn)}', changes = ${to.count}
      WHERE id = 1 AND phase = 'following' AND lsn = '${positionText(from.lsn)}' AND changes = ${from.count}`
    const params: SqlText[] = []
    const texts = statements.map((statement) => statement((value) => `$${params.push(value)}`))
    const sql = ['BEGIN', changingExactly(1, guard), ...texts, 'COMMIT'].join(';\n')
    return (await this.#send(sql, params, 'harmless')).refusal
  }

  /** After this, no batch can commit. */
  async markCutOver(): Promise<void> {
    rowsIn(await this.#send(`UPDATE ${SCHEMA}.progress SET phase = 'cut over'`, [], 'harmless'))
  }

  async removeState(): Promise<void> {
    await this.alter(`DROP SCHEMA IF EXISTS ${SCHEMA} CASCADE`)
  }

  async drop(): Promise<void> {
    const sql = `DROP DATABASE IF EXISTS ${alwaysQuoted(this.database)} WITH (FORCE)`
    rowsIn(await runSql(this.#task.link, { sql, dialect: 'postgres' }, 'harmless'))
  }

  /** Runs a schema change that an interrupted command may already have made. */
  async alter(sql: string): Promise<void> {
    const context = { namespace: 'default', dialect: 'postgres', database: this.database } as const
    const { refusal } = await runToEnd(this.#task, sql, context)
    if (
      refusal !== null &&
      !DUPLICATE_STATES.test(refusal.state) &&
      !refusal.message.startsWith(SECOND_PRIMARY_KEY)
    )
      throw new CliError(exitCodes.failed, `${sql} has failed: ${refusal.message}`, refusal.hint)
  }

  /** The query must be safe to repeat, and return only texts. */
  query(sql: string): Promise<TransferSqlResult> {
    return this.#send(`${SETTINGS}; ${sql}`, [], 'read')
  }

  async rows(sql: string): Promise<SqlTextRows> {
    return rowsIn(await this.query(sql))
  }

  #send(sql: string, params: readonly SqlText[], retryMode: RetryMode): Promise<TransferSqlResult> {
    return runSql(this.#task.link, { sql, params, dialect: 'postgres', database: this.database }, retryMode)
  }
}

/** The rows of the last statement. Throws if the request has failed. */
export function rowsIn({ results, refusal }: TransferSqlResult): SqlTextRows {
  if (refusal !== null) throw new CliError(exitCodes.failed, refusal.message, refusal.hint)
  return (results.at(-1)?.rows ?? []) as SqlTextRows
}
