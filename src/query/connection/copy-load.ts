/**
 * CopyLoad: writes the rows of a COPY FROM. Short input is one INSERT. Longer input is loaded into an empty table,
 * written in batches, or committed in batches if the session asks for that. No lock is taken before it is known which
 * applies, because two large statements that both held a shared lock on the table would deadlock.
 */

import { StatementFailure } from '../../api/command-error.ts'
import { type CompiledInsert, compiledTemplate } from '../../engine/write-plans/compiled.ts'
import { NewRow } from '../../engine/write-plans/new-row.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { insertRunsCode } from '../../sql/binder/fired-triggers.ts'
import { writableTable } from '../../sql/binder/written-table.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { NO_ROW } from '../../sql/expression/compile.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { inputsOf } from '../../sql/expression-binder/inputs.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { reportOfFailure } from '../../sql/printer/error-report.ts'
import { maskOf } from '../../sql/privileges/securable.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import { isSameType } from '../../sql/types/compatibility.ts'
import type { Value } from '../../sql/types/value.ts'
import { planCopy } from '../../sql/write-plan/plan-insert.ts'
import { evaluateAll } from '../../sql/write-plan/prepared-write.ts'
import { authorizeNamedUse } from '../authorization.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { enterHome } from '../home/enter-home.ts'
import { checkPolicies, refuseUnderPolicies } from '../privileges/row-security.ts'
import { type Routine, RoutineError, type RoutineRun } from '../routines/routine-run.ts'
import { refuseRestart } from '../runtime/attempt-loop.ts'
import { Restart, thrownError } from '../runtime/outcome.ts'
import { reportOfWrite } from '../runtime/reports.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { holderOf } from '../session/session-holder.ts'
import { fitsInBatches, mayBeLarge } from '../transaction/obstacles.ts'
import { inTransaction } from '../transaction/scope.ts'
import { TableAppender } from '../transaction/table-appender.ts'
import { type TransactionWork, workOf } from '../transaction/work.ts'
import { releaseLocks, succeed } from '../waits.ts'
import { CommittedBatches } from '../write/batches.ts'
import { beginLoad, continuesLoad, mayBeginLoad } from '../write/load.ts'
import { runWritePlanLocally } from '../write/local-write.ts'
import { runOnTables } from '../write/statement-runs.ts'
import { PlannedWrite, runWithTriggers, type TriggeredPlan } from '../write/triggers/planned-write.ts'
import { triggerWaiter } from '../write/triggers/trigger-waiter.ts'
import { escalate } from '../write/writer.ts'
import type { ConnectionStatement } from './connection-state.ts'
import type { CopyBatch, CopyInput, CopyTarget } from './copy-input.ts'

/** The text of a value can be longer than the value: that of bytea is twice as long. */
const INPUT_BYTES = 2 * limits.sqlChangedBytes
/** O16: within this much memory, a large commit may have more values than an INSERT can list. */
const BUFFERED_BYTES = limits.queryBytes / 2

export interface LoadedTable extends CopyTarget {
  /** Its name in the statement, which each step resolves and authorizes again. */
  readonly written: QualifiedName
  readonly isTemporary: boolean
  readonly columns: readonly ColumnDefinition[]
  readonly commitsBatches: boolean
  /** The most rows that are read before the first is written. */
  readonly bufferedRows: number
}

type LoadStep<Result = void> = (call: StatementCall, table: TableDefinition) => Pauses<Result>

export class CopyLoad {
  readonly #run: RoutineRun
  readonly #statement: ConnectionStatement
  readonly #target: LoadedTable
  readonly #input: CopyInput
  /** Null if the rows belong to a transaction. */
  readonly #committed: CommittedBatches | null
  readonly #appender = new TableAppender()
  /** The batches that were read before the first write. */
  readonly #buffered: CopyBatch[] = []
  /** All rows share one NOW(). */
  #nowMs: number | null = null
  /** The number of stored rows, if triggers may have skipped some. */
  #count: number | null = null
  /** The group of the table. */
  #home: ReadDeps

  constructor(run: RoutineRun, statement: ConnectionStatement, target: LoadedTable, input: CopyInput) {
    this.#run = run
    this.#home = run
    this.#statement = statement
    this.#target = target
    this.#input = input
    this.#committed = target.commitsBatches ? new CommittedBatches() : null
  }

  /** Returns the number of rows that were stored. Throws RoutineError. */
  *load(): Routine<number> {
    try {
      const excess = yield* this.#readFirstBatches()
      if (excess !== null && this.#committed !== null)
        yield* this.#eachBatch((batch) => this.#perform(this.#commit(batch.rows), batch.lines))
      else if (excess !== null || !(yield* this.#insertAtOnce())) yield* this.#writeLarge(excess)
      return this.#committed?.rows ?? this.#count ?? this.#input.rows
    } catch (thrown) {
      throw this.#withCommittedRows(this.#run.errorOf(thrown))
    } finally {
      this.#input.close()
    }
  }

  /** Reads until the input ends, or returns the limit of one write that it exceeds. */
  *#readFirstBatches(): Routine<SqlFailure | null> {
    const exceeded = (limit: number, unit: string, name: string): SqlFailure =>
      new SqlFailure('COPY_TOO_LARGE', [`${limit}`, unit, name])
    const { bufferedRows, columns } = this.#target
    for (let rows = 0, bytes = 0; ;) {
      const batch = yield* this.#input.next()
      if (batch === null) return null
      this.#buffered.push(batch)
      rows += batch.rows.length
      bytes += batch.inputBytes
      if (rows > bufferedRows) return exceeded(bufferedRows, 'rows', 'sqlCommitRows')
      if (bytes > INPUT_BYTES) return exceeded(INPUT_BYTES, 'bytes', 'twice sqlChangedBytes')
      const hasRoom = bufferedRows > limits.sqlChangedRows && this.#input.heldBytes <= BUFFERED_BYTES
      if (rows * columns.length > limits.sqlTokens && !hasRoom)
        return exceeded(limits.sqlTokens, 'values', 'sqlTokens')
    }
  }

  /** Returns false if the write has turned out to be too long, and has left no change and no lock. */
  *#insertAtOnce(): Routine<boolean> {
    const rows = this.#buffered.flatMap((batch) => batch.rows)
    const lines = this.#buffered.flatMap((batch) => batch.lines)
    if (this.#committed !== null) {
      yield* this.#perform(this.#commit(rows), lines)
      return true
    }
    return yield* this.#perform((call, table) => this.#insert(call, table, rows), lines)
  }

  *#insert(call: StatementCall, table: TableDefinition, rows: readonly Value[][]): Pauses<boolean> {
    const hasTriggers = insertRunsCode(table)
    if (!hasTriggers && rows.length === 0) return true
    if (!hasTriggers && rows.length > limits.sqlChangedRows) return false
    const plan = this.#planOf(call, table, rows)
    const deps = this.#workOf(call)
    const holder = holderOf(deps.host, call.session)
    const { lastCommand } = holder
    try {
      if (hasTriggers)
        this.#count = yield* inTransaction(deps, call, table, (own) => runWithTriggers(own, plan))
      else yield* inTransaction(deps, call, table, (own) => runWritePlanLocally(own, plan, false))
      return true
    } catch (thrown) {
      const error = thrownError(thrown)
      if (
        !error ||
        !fitsInBatches(error, mayBeLarge(call, table)) ||
        call.executor.restartRoutines() !== null
      )
        throw thrown
      yield* releaseLocks(holder, lastCommand)
      return false
    }
  }

  /** `excess` is the limit of one commit that the input exceeds, if it does. */
  *#writeLarge(excess: SqlFailure | null): Routine {
    if (yield* this.#perform((call, table) => beginLarge(this.#workOf(call), table, excess)))
      return yield* this.#eachBatch(({ rows, lines }) => this.#perform(this.#stage(rows), lines))
    const { call } = this.#workOf(this.#run.executor.callOf(this.#statement))
    yield* this.#writeInBatches(call, this.#tableOf(call), excess !== null)
  }

  #stage(rows: readonly Value[][]): LoadStep<unknown> {
    return (call, table) => {
      const { template, inputs } = this.#planOf(call, table, rows)
      const [form = []] = (compiledTemplate(template) as CompiledInsert).forms
      return this.#appender.append(this.#workOf(call), table, inputs.rows, (shape, { values }, context) =>
        NewRow.inserted(shape, form, NO_ROW, { values, context }),
      )
    }
  }

  /** F7: all batches are one statement to the triggers. */
  *#writeInBatches(call: TransactionCall, table: TableDefinition, locksTable: boolean): Routine {
    const waiter = yield* triggerWaiter(call)
    const write = new PlannedWrite(call, waiter, table, this.#planOf(call, table, []).template)
    write.beginLarge(locksTable)
    let lines: readonly number[] = []
    try {
      yield* write.begin()
      yield* this.#eachBatch((batch) => {
        lines = batch.lines
        return write.write(this.#planOf(call, table, batch.rows).inputs)
      })
      this.#count = yield* write.end()
    } catch (thrown) {
      // No line of the input is to blame for a schema change.
      const refusal = refuseRestart(thrown, 'CONCURRENT_UPDATE', ['schema change'])
      if (refusal !== thrown) throw refusal
      throw this.#atLine(new RoutineError(write.locate(this.#run.errorOf(thrown).error), false), lines)
    } finally {
      write.close()
    }
  }

  #commit(rows: readonly Value[][]): LoadStep {
    return (call, table) =>
      must(this.#committed, 'batches').insert(this.#home, call, this.#planOf(call, table, rows))
  }

  *#eachBatch(write: (batch: CopyBatch) => Routine<unknown>): Routine {
    for (;;) {
      const batch = this.#buffered.shift() ?? (yield* this.#input.next())
      if (batch === null) return
      yield* write(batch)
      this.#input.release(batch)
    }
  }

  /** `lines` are those of the rows that the step writes. */
  *#perform<Result>(step: LoadStep<Result>, lines: readonly number[] = []): Routine<Result> {
    try {
      return yield* this.#run.withCall(this.#statement, (call) => this.#inHome(call, step))
    } catch (thrown) {
      throw this.#atLine(this.#run.errorOf(thrown), lines, lines.length === 1 ? 0 : undefined)
    }
  }

  *#inHome<Result>(call: StatementCall, step: LoadStep<Result>): Pauses<Result> {
    const { transaction, session, options } = call
    if (this.#run.host.hosts.hasShards) {
      const relations = [{ relation: this.#tableOf(call), use: 'write to', at: -1 } as const]
      this.#home = yield* enterHome(this.#run, call, { relations })
    }
    if (transaction?.isStarted === false) {
      yield* succeed((done) => transaction.start(session.isolation, options, done))
      throw new Restart('transaction')
    }
    return yield* step(call, this.#tableOf(call))
  }

  #atLine(thrown: RoutineError, lines: readonly number[], row?: number): RoutineError {
    const line = lines[row ?? (thrown.error.kind === 'sql' ? thrown.error.failure.row : -1)]
    return line === undefined ? thrown : this.#run.errorOf(thrown, `COPY ${this.#target.name}, line ${line}`)
  }

  /** Until it is locked, the table can change under the rows that were decoded for it. Throws SqlFailure. */
  #tableOf(call: StatementCall): TableDefinition {
    const name = this.#target.written
    const columns = this.#target.columns.map(({ id }) => id)
    authorizeNamedUse(call.actor, call, { name, use: 'write to', privileges: maskOf('insert'), columns })
    const table = writableTable('insert', name, { ...call, inputs: inputsFor(call), rowsOf: () => 0 })
    refuseCopyUnderPolicies(call, table)
    const types = new Map(liveColumns(table).map(({ id, type }) => [id, type]))
    const isSame = ({ id, type }: ColumnDefinition): boolean => {
      const now = types.get(id)
      return now !== undefined && isSameType(now, type)
    }
    if ((table.oid ?? 0) === this.#target.oid && this.#target.columns.every(isSame)) return table
    throw new SqlFailure('CONCURRENT_UPDATE', ['schema change'])
  }

  /** Throws SqlFailure. */
  #planOf(call: StatementCall, table: TableDefinition, given: readonly Value[][]): TriggeredPlan {
    const context = new GatewayContext(this.#run.host, call)
    const { template, defaults } = planCopy(table, this.#target.columns, inputsFor(call))
    const rows = given.map((values) => ({
      form: 0,
      values: defaults.length === 0 ? values : values.concat(evaluateAll(defaults, { values: [], context })),
    }))
    this.#nowMs ??= context.nowMs
    return { table, nowMs: this.#nowMs, template, inputs: { values: [], rows, keys: [], found: null } }
  }

  #workOf(call: StatementCall): TransactionWork {
    return workOf({ ...call, transaction: must(call.transaction, 'transaction') })
  }

  #withCommittedRows(error: RoutineError): RoutineError {
    const committed = this.#committed
    const { report } = error
    if (committed?.isInDoubt === true) {
      const message = committed.endedBy(report.message)?.message ?? report.message
      return new RoutineError(error.error, false, reportOfWrite({ ...report, message }, 'unknown'))
    }
    const failure = committed?.endedBy(report.message) ?? null
    if (failure === null) return error
    return new RoutineError(error.error, false, {
      ...report,
      ...reportOfFailure(failure),
      severity: report.severity,
    })
  }
}

/** Takes the locks while the statement can still be planned again. Returns true if the rows are to be appended. */
function* beginLarge(
  run: TransactionWork,
  table: TableDefinition,
  excess: SqlFailure | null,
): Pauses<boolean> {
  const { call } = run
  if (excess !== null && !mayBeLarge(call, table)) throw new StatementFailure(excess)
  call.transaction.mayUseLayer ||= mayBeLarge(call)
  if (continuesLoad(run, table) || (yield* beginLoad(run, table))) return true
  if (excess !== null) yield* escalate(call, table, 'insert')
  yield* runOnTables(call, 0, (tables) => tables.open(table.id, table.version).lockTable())
  return false
}

/** Up to the size of a commit, the rows are locked one by one. A load and committed batches need not know that. */
export function bufferedRowsOf(call: StatementCall, table: TableDefinition): number {
  const { transaction } = call
  if (transaction === null) return limits.sqlChangedRows
  const run = workOf({ ...call, transaction })
  if (continuesLoad(run, table)) return 0
  return mayBeginLoad(run, table) ? limits.sqlChangedRows : limits.sqlCommitRows
}

/** Throws SqlFailure. */
export function refuseCopyUnderPolicies(call: StatementCall, table: TableDefinition): void {
  checkPolicies(call, { relations: [{ relation: table, use: 'write to', at: -1 }] })
  refuseUnderPolicies(call, table, 'COPY FROM', 'Use INSERT statements instead.')
}

function inputsFor({ environment, definitions }: StatementCall): ReturnType<typeof inputsOf> {
  return inputsOf([], [], undefined, environment, definitions)
}
