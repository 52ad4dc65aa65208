/**
 * Returning: evaluates RETURNING on the gateway, in time slices, after the write has been committed. This is needed
 * only below cluster version 10, and it is the cheaper way for a result that cannot fail.
 */

import type { ResultColumn, RowSink } from '../../api/sql.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import type { Slice } from '../../lib/slice.ts'
import { compileOutput } from '../../sql/expression/compile.ts'
import type { EvalFrame, Evaluate } from '../../sql/expression/expression.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import { withObjectNames } from '../catalogs/rows.ts'
import type { QueryExecution } from '../scans/query-task.ts'
import { withoutProvisionalSeq } from '../transactions/provisional-seq.ts'

interface CompiledReturning {
  /** Frontends cache their row formats by this list. */
  readonly columns: readonly ResultColumn[]
  readonly evaluates: readonly Evaluate[]
}

const compiled = new WeakMap<PreparedWrite, CompiledReturning>()

function compiledReturning(write: PreparedWrite): CompiledReturning {
  let known = compiled.get(write)
  if (known === undefined) {
    known = {
      columns: write.returning.map(({ shown }) => shown),
      evaluates: write.returning.map(({ expression }) => compileOutput(expression)),
    }
    compiled.set(write, known)
  }
  return known
}

export class Returning implements QueryExecution {
  /** Complete once the execution is done. */
  readonly result: {
    readonly columns: readonly ResultColumn[]
    readonly sink: RowSink
    readonly count: number
  }
  readonly #sink: Pick<RowSink, 'add'>
  readonly #table: TableDefinition
  readonly #keyspace: TableKeyspace
  readonly #evaluates: readonly Evaluate[]
  readonly #frame: EvalFrame
  readonly #rows: readonly ReturnedRow[]
  readonly #row: StoredRow
  readonly #cells: Value[] = []
  #at = 0

  constructor(write: PreparedWrite, call: StatementCall, frame: EvalFrame, rows: readonly ReturnedRow[]) {
    const { table } = write
    const { columns, evaluates } = compiledReturning(write)
    this.result = { columns, sink: call.rows(columns), count: rows.length }
    this.#sink = withoutProvisionalSeq(withObjectNames(this.result.sink, columns, call), columns, call)
    this.#table = table
    this.#keyspace = TableKeyspace.visibleTo(call.actor.owner, table)
    this.#evaluates = evaluates
    this.#frame = frame
    this.#row = new StoredRow(frame.context.meter)
    this.#rows = rows
  }

  step(slice: Slice): 'again' | 'done' {
    this.#frame.context.beginSlice?.(slice)
    while (slice.shouldContinue()) {
      const next = this.#rows[this.#at++]
      if (next === undefined) return 'done'
      this.#frame.context.beginRow?.()
      this.#row.set(this.#table, this.#keyspace.row(next.key), next.bytes)
      this.#evaluates.forEach((evaluate, i) => {
        this.#cells[i] = evaluate(this.#row, this.#frame)
      })
      const bytes = this.#sink.add(this.#cells)
      slice.weigh?.(bytes)
    }
    return 'again'
  }
}
