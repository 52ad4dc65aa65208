/** SQL fixture for query tests: one node without a cluster, with results as plain rows. */

import { type ExecuteOptions, type Principal, ROOT } from '../../api/execute.ts'
import type { ParameterValue, ResultColumn, SqlRequest, SqlRunResult, StatementError } from '../../api/sql.ts'
import { commandRow, internalCommands } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { IndexBackfill } from '../../services/jobs/index-backfill.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import { FakeExecutor, type FakeExecutorOptions } from '../frontends/fake-executor.ts'
import { runLeaderJobs } from '../leader-jobs.ts'
import { TestAccount } from './accounts.ts'

export class RowList {
  readonly columns: readonly ResultColumn[]
  readonly rows: Value[][] = []

  constructor(columns: readonly ResultColumn[]) {
    this.columns = columns
  }

  add(row: readonly Value[]): number {
    this.rows.push([...row])
    return 64
  }
}

export class SqlNode {
  readonly executor: FakeExecutor

  constructor(options: FakeExecutorOptions = {}) {
    this.executor = new FakeExecutor(options)
  }

  /** From now on, the leader's job validates rows before a schema change is answered. */
  withBackfill(): this {
    const { executor } = this
    const execute = executor.execute.bind(executor)
    const jobs = runLeaderJobs([new IndexBackfill(executor.engine)], executor.store, {
      leaderTimeMs: Date.now,
      submit: ({ code, args }, done) =>
        execute({ spec: commandRow(code), database: 0, args }, this.options(), done),
    })
    executor.execute = (command, options, done) => {
      const { definitions } = executor.engine.tables
      execute(command, options, (result) => {
        // A schema change that has waited for a lock is wrapped.
        const isHeldChange =
          command.spec === internalCommands.held && executor.engine.tables.definitions !== definitions
        if (command.spec !== internalCommands.changeSchema && !isHeldChange) return done(result)
        jobs.tick(0)
        setImmediate(done, result)
      })
    }
    return this
  }

  /** Execution options, for root unless `options` says otherwise. */
  options(options: Partial<ExecuteOptions> = {}): ExecuteOptions {
    const account = options.principal?.account
    if (account instanceof TestAccount) account.keepIn(this.executor.store)
    return {
      session: this.executor.openSession(),
      consistency: 'linearizable',
      deadlineMs: Number.POSITIVE_INFINITY,
      principal: ROOT,
      ...options,
    }
  }

  /** Runs a request and returns its response. */
  answer(
    text: string,
    parameters: readonly ParameterValue[] = [],
    options: Partial<ExecuteOptions> = {},
    request: Partial<SqlRequest> = {},
  ): Promise<SqlRunResult> {
    const rows = (columns: readonly ResultColumn[]): RowList => new RowList(columns)
    return new Promise((resolve) =>
      this.executor.sql.run(
        { text, parameters, namespace: 'default', idempotency: null, rows, ...request },
        this.options(options),
        resolve,
      ),
    )
  }

  /** Returns the rows of the last statement, or throws its error. */
  rows(text: string, ...parameters: readonly ParameterValue[]): Promise<Value[][]> {
    return this.rowsAs(ROOT, text, ...parameters)
  }

  async rowsAs(
    principal: Principal,
    text: string,
    ...parameters: readonly ParameterValue[]
  ): Promise<Value[][]> {
    const { results, error } = await this.answer(text, parameters, { principal })
    if (error !== null) throw failureOf(error)
    const result = must(results.at(-1), 'result')
    return result.kind === 'rows' ? (result.sink as RowList).rows : []
  }

  /** Returns the text of the error, or else the message of the last statement, or the kind of its result. */
  async message(text: string, principal: Principal = ROOT): Promise<string> {
    const { results, error } = await this.answer(text, [], { principal })
    if (error !== null) return failureOf(error).message
    const result = must(results.at(-1), 'result')
    return result.kind === 'done' ? result.message : result.kind
  }

  /** The principal of an account that was created with SQL. */
  async principalOf(name: string): Promise<Principal> {
    const account = await new Promise<Principal['account']>((resolve) =>
      this.executor.accounts.find(name, this.options(), resolve),
    )
    return { name, account: must(account, name) }
  }

  table(name: string): TableDefinition {
    return must(this.executor.engine.tables.definitions.table('default', name), 'table')
  }
}

function failureOf(error: StatementError): Error {
  return error.kind === 'sql' ? error.failure : new Error(error.code)
}
