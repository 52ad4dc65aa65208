/**
 * INSERT … SELECT whose query must run on the gateway first. Its rows are sent with the write plan, which applies only
 * if the source table has not changed meanwhile (Q10).
 */

import type { RowSink } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Evaluate, Moment } from '../../sql/expression/expression.ts'
import { valuesOf } from '../../sql/expression/hoist.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { sizeOfValue } from '../../sql/types/codec.ts'
import type { Value } from '../../sql/types/value.ts'
import { type ComputedRows, evaluateAll } from '../../sql/write-plan/plan.ts'
import type { InsertedRow } from '../../sql/write-plan/program.ts'
import type { StatementCall } from '../host.ts'
import { runSelect } from '../reads/select.ts'
import { type Finder, type FinderDone, failed, type Tools } from './part.ts'

/** The statement fails if the source table changes during each of this many attempts. */
const ROUNDS = 20

export class ComputedFinder implements Finder {
  readonly #tools: Tools
  readonly #call: StatementCall
  readonly #computed: ComputedRows
  readonly #moment: Moment
  #rounds = 0

  constructor(tools: Tools, call: StatementCall, computed: ComputedRows, moment: Moment) {
    this.#tools = tools
    this.#call = call
    this.#computed = computed
    this.#moment = moment
  }

  /** May throw SqlFailure synchronously. */
  begin(done: FinderDone): void {
    const { host, reads, selects } = this.#tools
    const { table, select } = this.#computed
    if (++this.#rounds > ROUNDS) {
      return done(failed(new SqlFailure('SEARCH_OVERTAKEN', [table?.name ?? ''])))
    }
    // The last `_seq` of a state that is no newer than the one that will be read.
    const seq = host.group.state.tables.lastSeq
    const changes = this.#changes()
    const rows = new GatheredRows(this.#computed, this.#moment)
    const parsed = { ...this.#call.parsed, statement: select }
    const call = { ...this.#call, parsed, rows: () => rows.clear() }
    const { plan: prepared, inputs } = selects.get(call)
    const moment = this.#moment
    moment.beginRow?.()
    const values = valuesOf(prepared.plan.taken, { values: inputs.values, moment })
    runSelect(host, reads, call, prepared, { values, moment }, (outcome) => {
      if (outcome.kind !== 'result') return done(outcome)
      const { count } = rows
      if (count > limits.sqlChangedRows) {
        return done(failed(new SqlFailure('TOO_MANY_ROWS', [`${count}`, `${limits.sqlChangedRows}`])))
      }
      if (rows.bytes > limits.sqlChangedBytes) {
        return done(failed(new SqlFailure('TOO_MANY_BYTES', [`${rows.bytes}`, `${limits.sqlChangedBytes}`])))
      }
      // In a table with owners, most changes are to other owners' rows, so the check is left to apply.
      const isOwners = table !== null && isOwned(table)
      if (!isOwners && this.#changes() !== changes) return this.begin(done)
      done({ kind: 'found', inputs: { rows: rows.rows, keys: [], found: { seq, changes } } })
    })
  }

  follow(done: FinderDone): void {
    this.begin(done)
  }

  #changes(): number {
    const { table } = this.#computed
    return table === null ? 0 : this.#tools.host.group.state.tables.changesOf(table.id)
  }
}

/** Collects a query's rows for insertion. Rows beyond the limit of one statement are only counted. */
class GatheredRows implements RowSink {
  readonly #columns: readonly Evaluate[]
  readonly #moment: Moment
  rows: InsertedRow[] = []
  count = 0
  bytes = 0

  constructor({ columns }: ComputedRows, moment: Moment) {
    this.#columns = columns
    this.#moment = moment
  }

  clear(): this {
    this.rows = []
    this.count = 0
    this.bytes = 0
    return this
  }

  add(row: readonly Value[]): number {
    if (++this.count > limits.sqlChangedRows) return 0
    const values = evaluateAll(this.#columns, { values: row, moment: this.#moment })
    this.rows.push({ form: 0, values })
    const size = values.reduce<number>((bytes, value) => bytes + sizeOfValue(value), 0)
    this.bytes += size
    return size
  }
}
