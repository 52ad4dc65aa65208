/**
 * INSERT … SELECT whose query must run on the gateway first. Its rows are sent with the write plan, which applies only
 * if the source table has not changed meanwhile (Q10).
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { RowSink } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import { hasLargeTransactions } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Evaluate, StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { evaluateHoisted } from '../../sql/expression-binder/hoist.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import { sizeOfValue } from '../../sql/types/value-codec.ts'
import { isLargeCommit, type RowLimitName, tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { InsertedRow } from '../../sql/write-format/write-plan.ts'
import { type ComputedRows, evaluateAll } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import { runSelect } from '../reads/select.ts'
import type { FoundInputs, InputFinder, WriteDeps } from './statement-part.ts'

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

  *begin(): Pauses<FoundInputs> {
    const { table } = this.#computed
    // In a table with owners, most changes are to other owners' rows, so the check is left to apply.
    const isCheckedHere = !(table !== null && isOwned(table)) && this.#call.transaction === null
    while (++this.#rounds <= ROUNDS) {
      // The last `_seq` of a state that is no newer than the one that will be read.
      const found = { seq: this.#deps.host.group.state.tables.lastSeq, changes: this.#changes() }
      const rows = yield* this.#select()
      if (!isCheckedHere || this.#changes() === found.changes) return { rows, keys: [], found }
    }
    throw new StatementFailure(new SqlFailure('SEARCH_OVERTAKEN', [table?.name ?? '']))
  }

  follow(): Pauses<FoundInputs> {
    return this.begin()
  }

  *#select(): Pauses<InsertedRow[]> {
    const { host, reads, selects } = this.#deps
    const limit = this.#limit
    const context = this.#context
    // A large transaction takes over, so the number of rows is of no interest.
    const counted = hasLargeTransactions(this.#call.environment) ? limits[limit] : COUNTED_ROWS
    const sink = new InsertRowSink(this.#computed, context, limit, counted)
    const parsed = { ...this.#call.parsed, statement: this.#computed.select }
    const call = { ...this.#call, parsed, rows: () => sink.clear() }
    const { plan: prepared, inputs } = selects.get(call)
    context.beginRow?.()
    const values = evaluateHoisted(prepared.plan.taken, { values: inputs.values, context })
    yield* runSelect(host, reads, call, prepared, { values, context })
    if (sink.count > limits[limit]) throw new StatementFailure(tooManyRows(limit, sink.count))
    if (sink.bytes > limits.sqlChangedBytes) throw new StatementFailure(sink.tooManyBytes())
    return sink.rows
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
