/** SelectRun: one execution of a SELECT, which feeds source rows through the operators into the result. */

import type { RowSink } from '../../api/sql.ts'
import type { Row } from '../../engine/state/store.ts'
import { must } from '../../lib/assert.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { ComputedRow, type Operator } from '../../sql/executor/operator.ts'
import type { QueryPipeline } from '../../sql/executor/pipeline.ts'
import { ResultSink, type RowConsumer } from '../../sql/executor/result-sink.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { SelectPlan, TableSource } from '../../sql/planner/plan.ts'
import { DeletedRow } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { type StorageKeyRange, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { Tuple } from '../../sql/types/value.ts'
import type { PinnedState, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import type { StatementCall, StatementOutcome } from '../host.ts'
import type { QueryMemory } from './query-memory.ts'
import type { QueryExecution } from './query-task.ts'
import { RangeScan } from './range-scan.ts'
import type { SqlReadOutcome } from './reads.ts'
import { scanByAccess, scanDeleted } from './table-scan.ts'

/** A plan, ready to be executed. */
export interface PreparedSelect {
  readonly plan: SelectPlan
  readonly pipeline: QueryPipeline
}

/** Holds the result sink and the memory account of one execution. */
export class SelectRun {
  readonly call: StatementCall
  readonly frame: EvalFrame
  /** The number of rows read from the source. */
  read = 0
  readonly #prepared: PreparedSelect
  readonly #memory: QueryMemory
  #sink: RowSink | null = null
  /** The slice of the current step. */
  #slice: Slice | null = null
  #answer: ResultSink | null = null

  constructor(call: StatementCall, prepared: PreparedSelect, frame: EvalFrame, memory: QueryMemory) {
    this.call = call
    this.frame = frame
    this.#prepared = prepared
    this.#memory = memory
  }

  get plan(): SelectPlan {
    return this.#prepared.plan
  }

  /** The number of rows in the result. */
  get resultRows(): number {
    return this.#answer?.count ?? 0
  }

  /** Opens the operators. Each attempt gets new ones, so that no output of a failed attempt is returned. */
  #begin(input: 'as groups' | 'by access' | 'by key'): Operator {
    const { plan, pipeline } = this.#prepared
    const memory = this.#memory
    memory.release()
    this.read = 0
    const sink = this.call.rows(plan.columns)
    if (sink.isOver === true) throw new SqlFailure('QUERY_TOO_LARGE', ['The result', `${limits.queryBytes}`])
    const weighed: RowConsumer = {
      add: (row) => {
        const bytes = sink.add(row)
        this.#slice?.weigh?.(bytes)
        return bytes
      },
    }
    this.#sink = sink
    this.#answer = new ResultSink(weighed, plan.columns.length, memory)
    const context = { frame: this.frame, memory }
    if (input === 'as groups') return pipeline.openGroups(context, this.#answer)
    return pipeline.open(context, this.#answer, input === 'by access')
  }

  #beginRow(): void {
    this.read++
    this.frame.context.beginRow?.()
  }

  /** Answers a query that only counts rows from the table's row counter. */
  overCount(rows: number): QueryExecution {
    const groups = this.#begin('as groups')
    const counts = new ComputedRow(this.plan.grouping?.aggregates.map(() => rows))
    return this.#work(new InMemoryRows([counts], (row) => groups.add(row)), groups)
  }

  /** Runs the operators on `tuples`. `isByAccess` means that they are in the order of the plan's access path. */
  over(tuples: Iterable<Tuple>, isByAccess = false): QueryExecution {
    const rows = this.#begin(isByAccess ? 'by access' : 'by key')
    const visit = (row: Tuple): boolean => {
      this.#beginRow()
      return rows.add(row)
    }
    return this.#work(new InMemoryRows(tuples, visit), rows)
  }

  /** Runs the operators on a table's rows in a pinned state. `tableRows` is its row counter. */
  overTable(source: TableSource, tableRows: number, state: PinnedState, ready: () => void): QueryExecution {
    const { table, access, isDeleted } = source
    const rows = this.#begin('by access')
    const keyspace = TableKeyspace.visibleTo(this.call.actor.owner, table)
    const read = { table, keyspace, access, tableRows, frame: this.frame, memory: this.#memory }
    if (isDeleted) {
      const row = new DeletedRow()
      const visit: VisitBorrowedRow = ({ key, value }) => {
        this.#beginRow()
        return rows.add(row.set(table, key, value))
      }
      return this.#work(scanDeleted({ ...read, visit }, state, ready), rows)
    }
    const row = new StoredRow(this.frame.context.meter)
    const visit: VisitBorrowedRow = (record) => {
      this.#beginRow()
      return rows.add(row.read(table, record))
    }
    return this.#work(scanByAccess({ ...read, visit }, state, ready), rows)
  }

  /** Runs the operators on a system table: `first`, and then the rows in a range of a pinned state. */
  overStored(
    first: Iterable<Tuple>,
    range: StorageKeyRange,
    tupleOf: (row: Row) => Tuple,
    state: PinnedState,
    ready: () => void,
  ): QueryExecution {
    const rows = this.#begin('by key')
    const visit = (row: Tuple): boolean => {
      this.#beginRow()
      return rows.add(row)
    }
    const sources = [
      new InMemoryRows(first, visit),
      new RangeScan(state, [{ ...range, reverse: false }], (row) => visit(tupleOf(row)), ready),
    ]
    return this.#work(new Concatenation(sources), rows)
  }

  /** Reads the source, and then drains the operators. */
  #work(source: QueryExecution, rows: Operator): QueryExecution {
    let isRead = false
    return {
      step: (slice) => {
        this.#slice = slice
        this.frame.context.beginSlice?.(slice)
        if (!isRead) {
          const outcome = source.step(slice)
          if (outcome !== 'done') return outcome
          isRead = true
        }
        return rows.finish(slice) ? 'done' : 'again'
      },
    }
  }

  end(outcome: SqlReadOutcome): StatementOutcome {
    this.#memory.release()
    if (outcome.kind !== 'done') return outcome
    const { columns } = this.#prepared.plan
    const sink = must(this.#sink, 'result sink')
    return { kind: 'result', result: { kind: 'rows', columns, sink, count: this.resultRows } }
  }
}

/** Runs executions in sequence. */
class Concatenation implements QueryExecution {
  readonly #parts: QueryExecution[]

  constructor(parts: readonly QueryExecution[]) {
    this.#parts = [...parts]
  }

  step(slice: Slice): ReturnType<QueryExecution['step']> {
    for (;;) {
      const outcome = this.#parts[0]?.step(slice) ?? 'done'
      if (outcome !== 'done') return outcome
      this.#parts.shift()
      if (this.#parts.length === 0) return 'done'
    }
  }
}

/** A source of rows that are already in memory. */
class InMemoryRows implements QueryExecution {
  readonly #tuples: Iterator<Tuple>
  readonly #visit: (row: Tuple) => boolean

  constructor(tuples: Iterable<Tuple>, visit: (row: Tuple) => boolean) {
    this.#tuples = tuples[Symbol.iterator]()
    this.#visit = visit
  }

  step(slice: Slice): 'again' | 'done' {
    while (slice.shouldContinue()) {
      const { done, value } = this.#tuples.next()
      if (done === true || !this.#visit(value)) return 'done'
    }
    return 'again'
  }
}
