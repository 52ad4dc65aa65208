/**
 * Staging tables: a table without a primary key is filled under a temporary name and renamed when complete. What an
 * interrupted run leaves behind is dropped, and never mistaken for the real table.
 */
import { createHash, randomBytes } from 'node:crypto'
import { printName } from '../../sql/expression/print.ts'
import { type KnownTable, nameOf, type RestoreTableName } from './current-tables.ts'
import { tableName } from './ddl.ts'
import type { SqlLink } from './sql-link.ts'

const DIGITS = 12

export class StagingTables {
  readonly #sql: SqlLink
  readonly #running: readonly KnownTable[]

  /** `running`: all tables of the cluster. */
  constructor(sql: SqlLink, running: readonly KnownTable[]) {
    this.#sql = sql
    this.#running = running
  }

  /** Drops leftovers and returns an unused name for the staging table of `table`. */
  async begin(table: RestoreTableName): Promise<RestoreTableName> {
    const { namespace } = table
    const digest = createHash('sha256').update(nameOf(table)).digest('hex').slice(0, DIGITS)
    const prefix = `kvorum_unfinished_${digest}_`
    const left = this.#running.filter((one) => nameOf(one).startsWith(nameOf({ namespace, name: prefix })))
    for (const one of left) await this.#sql.rows(`DROP TABLE IF EXISTS ${tableName(one)}`)
    return { namespace, name: `${prefix}${randomBytes(DIGITS / 2).toString('hex')}` }
  }

  /** Renames the staging table. Returns null, or the reason why that failed. */
  async finish(unfinished: RestoreTableName, { name }: RestoreTableName): Promise<string | null> {
    const outcome = await this.#sql.run(`ALTER TABLE ${tableName(unfinished)} RENAME TO ${printName(name)}`)
    // An earlier unanswered attempt may have renamed it.
    const isDone = outcome.kind === 'done' || (outcome.isRepeated && /not found/i.test(outcome.reason))
    return isDone ? null : outcome.reason
  }
}
