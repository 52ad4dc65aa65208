/**
 * INSERT … SELECT whose query must run on the gateway first. Its rows are sent with the write plan, which applies only
 * if the source table has not changed meanwhile (Q10).
 */

import type { RowSink } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import { hasLargeTransactions } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Evaluate, StatementContext } from '../../sql/expression/expression.ts'
import { evaluateHoisted } from '../../sql/expression-binder/hoist.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import { sizeOfValue } from '../../sql/types/value-codec.ts'
import { isLargeCommit, type RowLimitName, tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { InsertedRow } from '../../sql/write-format/write-plan.ts'
import { type ComputedRows, evaluateAll } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import { runSelectCallback } from '../reads/select.ts'
import { failed } from '../runtime/outcome.ts'
import type { FinderDone, InputFinder, WriteDeps } from './statement-part.ts'

/** The statement fails if the source table changes during each of this many attempts. */
const ROUNDS = 20
/** The most rows that are counted for the error of a statement with too many, whose query may be endless. */
const COUNTED_ROWS = 1_000_000

export class InsertSelectFinder implements InputFinder {
  readonly #deps: WriteDeps
  readonly #call: StatementCall
  readonly #computed: ComputedRows
  readonly #context: StatementContext
  readonly #limit: RowLimitName
  #rounds = 0

  constructor(
    deps: WriteDeps,
    call: StatementCall,
    computed: ComputedRows,
    context: StatementContext,
    limit: RowLimitName,
  ) {
    this.#limit = limit
    this.#deps = deps
    this.#call = call
    this.#computed = computed
    this.#context = context
  }

  /** May throw SqlFailure synchronously. */
  begin(done: FinderDone): void {
    const { host, reads, selects } = this.#deps
    const { table, select } = this.#computed
    if (++this.#rounds > ROUNDS) {
      return done(failed(new SqlFailure('SEARCH_OVERTAKEN', [table?.name ?? ''])))
    }
    // The last `_seq` of a state that is no newer than the one that will be read.
    const seq = host.group.state.tables.lastSeq
    const changes = this.#changes()
    const limit = this.#limit
    // A large transaction takes over, so the number of rows is of no interest.
    const counted = hasLargeTransactions(this.#call.environment) ? limits[limit] : COUNTED_ROWS
    const rows = new InsertRowSink(this.#computed, this.#context, limit, counted)
    const parsed = { ...this.#call.parsed, statement: select }
    const call = { ...this.#call, parsed, rows: () => rows.clear() }
    const { plan: prepared, inputs } = selects.get(call)
    const context = this.#context
    context.beginRow?.()
    const values = evaluateHoisted(prepared.plan.taken, { values: inputs.values, context })
    runSelectCallback(host, reads, call, prepared, { values, context }, (outcome) => {
      if (outcome.kind !== 'result') return done(outcome)
      const { count } = rows
      if (count > limits[limit]) return done(failed(tooManyRows(limit, count)))
      if (rows.bytes > limits.sqlChangedBytes) return done(failed(rows.tooManyBytes()))
      // In a table with owners, most changes are to other owners' rows, so the check is left to apply.
      const isOwners = table !== null && isOwned(table)
      if (!isOwners && call.transaction === null && this.#changes() !== changes) return this.begin(done)
      done({ kind: 'found', inputs: { rows: rows.rows, keys: [], found: { seq, changes } } })
    })
  }

  follow(done: FinderDone): void {
    this.begin(done)
  }

  #changes(): number {
    const { table } = this.#computed
    return table === null ? 0 : this.#deps.host.group.state.tables.changesOf(table.id)
  }
}

/** Collects a query's rows for insertion. Rows beyond the limit of one statement are only counted. */
class InsertRowSink implements RowSink {
  readonly isInternal = true
  readonly #columns: readonly Evaluate[]
  readonly #context: StatementContext
  readonly #limit: RowLimitName
  readonly #counted: number
  rows: InsertedRow[] = []
  count = 0
  bytes = 0

  constructor({ columns }: ComputedRows, context: StatementContext, limit: RowLimitName, counted: number) {
    this.#limit = limit
    this.#counted = counted
    this.#columns = columns
    this.#context = context
  }

  clear(): this {
    this.rows = []
    this.count = 0
    this.bytes = 0
    return this
  }

  tooManyBytes(): SqlFailure {
    return new SqlFailure('TOO_MANY_BYTES', [`${this.bytes}`, `${limits.sqlChangedBytes}`])
  }

  add(row: readonly Value[]): number {
    if (this.count === this.#counted) throw tooManyRows(this.#limit, `more than ${this.#counted}`)
    if (isLargeCommit(this.#limit, this.count + 1) && this.bytes > limits.sqlChangedBytes)
      throw this.tooManyBytes()
    if (++this.count > limits[this.#limit]) return 0
    const values = evaluateAll(this.#columns, { values: row, context: this.#context })
    this.rows.push({ form: 0, values })
    const size = values.reduce<number>((bytes, value) => bytes + sizeOfValue(value), 0)
    this.bytes += size
    return size
  }
}
