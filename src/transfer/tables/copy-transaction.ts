/**
 * CopyTransaction: the COPY statements that fill one empty table, in an interactive transaction. The table becomes
 * private (P23), so replicas only store its rows. Its new id, which `relfilenode` shows, also reveals the outcome of a
 * COMMIT whose response is lost.
 */

import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { quoteLiteral } from '../../sql/functions/quotes.ts'
import { UnknownOutcome } from '../retry-policy.ts'
import { interruptedError, type TransferTask } from '../task.ts'
import { runSql, type TransferSqlRequest, type TransferSqlResult } from './sql-requests.ts'
import { hasTriggersQuery } from './table.ts'

/** All names are SQL text in `postgres`. */
export interface CopiedTable {
  readonly table: string
  /** Empty means all. */
  readonly columns: readonly string[]
  readonly context: Omit<TransferSqlRequest, 'sql'>
}

const BEGIN = 'BEGIN ISOLATION LEVEL READ COMMITTED'
const WAITERS = `SELECT 1 FROM pg_locks WHERE NOT granted
  AND relation IN (SELECT relation FROM pg_locks WHERE pid = pg_backend_pid()) LIMIT 1`

export class CopyTransaction {
  readonly #task: TransferTask
  readonly #target: CopiedTable
  readonly #oid: string
  readonly #idQuery: string
  /** The transaction's id, while it is open. */
  #open: string | undefined
  /** The table's id outside the transaction, and inside it. */
  #oldId: string | undefined
  #newId: string | undefined

  constructor(task: TransferTask, target: CopiedTable) {
    this.#task = task
    this.#target = target
    this.#oid = `${quoteLiteral(target.table)}::regclass`
    this.#idQuery = `SELECT relfilenode::text FROM pg_class WHERE oid = ${this.#oid}`
  }

  /**
   * Copies the first rows, which must be enough to make the table private. Returns false if the table, the user or the
   * server does not allow that. Keys to the table itself and deferrable ones would scan it after each COPY.
   */
  async begin(lines: string): Promise<boolean> {
    const { table } = this.#target
    const isEligible = `relfilenode <> 0 AND NOT relrowsecurity
      AND NOT EXISTS (SELECT FROM ${table}) AND NOT EXISTS (${hasTriggersQuery(table)})
      AND NOT EXISTS (SELECT FROM pg_constraint
        WHERE conrelid = ${this.#oid} AND (condeferrable OR confrelid = conrelid))`
    const query = `${this.#idQuery} AND ${isEligible}`
    if (firstValue(await this.#send(query)) === undefined) return false
    // A BEGIN whose response is lost cannot be rolled back, so it takes no lock.
    this.#open = (await this.#send(BEGIN, { transaction: 'new' }))?.transaction
    if (this.#open === undefined) return false
    this.#oldId = firstValue(await this.#send(`LOCK TABLE ${table} NOWAIT; ${query}`))
    if (this.#oldId === undefined || !(await this.copy(lines))) return false
    this.#newId = firstValue(await this.#send(this.#idQuery))
    return this.#newId !== undefined && this.#newId !== this.#oldId
  }

  /** `lines` are in the text format. After false, the transaction must be rolled back. */
  async copy(lines: string): Promise<boolean> {
    const { table, columns } = this.#target
    const sql = `COPY ${table} ${columns.length > 0 ? `(${columns})` : ''} FROM STDIN`
    return (await this.#send(sql, { params: [lines] })) !== null
  }

  /** Whether another session waits for the table, or for one that a foreign key links to it. */
  async hasWaiters(): Promise<boolean> {
    return firstValue(await this.#send(WAITERS)) !== undefined
  }

  async rollBack(): Promise<void> {
    if (this.#open !== undefined) await this.#send('ROLLBACK')
    this.#open = undefined
  }

  /** Returns false if no row is stored. Throws UnknownOutcome. */
  async commit(): Promise<boolean> {
    let reason = 'the table has changed since'
    try {
      if ((await this.#send('COMMIT')) !== null) return true
      await this.rollBack()
      // The lock is granted only after the transaction has ended, even if its node is cut off.
      const sql = `${BEGIN}; LOCK TABLE ${this.#target.table}; ${this.#idQuery}; ROLLBACK`
      const request = { sql, ...this.#target.context, transaction: 'new' }
      const result = await runSql(this.#task.link, request, 'read')
      this.#open = result.transaction
      await this.rollBack()
      const id = firstValue(result)
      if (id === this.#oldId || id === this.#newId) return id === this.#newId
      reason = result.refusal?.message ?? reason
    } catch (error) {
      reason = (error as Error).message
    }
    throw new UnknownOutcome(reason)
  }

  /** Returns null if the request has failed, or may have run twice. Throws CliError if the import must end. */
  async #send(sql: string, more?: Partial<TransferSqlRequest>): Promise<TransferSqlResult | null> {
    const { link, abort } = this.#task
    const request = { sql, ...this.#target.context, ...(this.#open && { transaction: this.#open }), ...more }
    try {
      const result = await runSql(link, request, 'harmless')
      return result.refusal === null && result.isRepeated !== true ? result : null
    } catch (error) {
      if (error instanceof CliError && error.exitCode === exitCodes.forbidden) return null
      if (!(error instanceof UnknownOutcome)) throw error
      // Nothing is stored without a COMMIT.
      throw abort.aborted ? interruptedError() : new CliError(exitCodes.noQuorum, error.message)
    }
  }
}

function firstValue(result: TransferSqlResult | null): string | undefined {
  return result?.results.find(({ rows }) => rows !== undefined)?.rows?.[0]?.[0]?.toString()
}
