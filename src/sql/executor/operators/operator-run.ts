/**
 * Running operators (P8). An operator is a generator that pulls batches from its inputs and yields its own. It can
 * pause anywhere by yielding 'again', when the time slice is over, or 'waiting', when it waits for the disk.
 *
 * Invariants:
 * - A pause is passed on at once, before any other work. A wake-up could otherwise come before the query waits for it.
 * - Rows that precede an error are yielded before it is thrown, so a LIMIT that ends early does not see the error.
 * - The memory that an operator took is released when it ends, fails or is closed.
 * - A long value is counted for as long as it is reachable while another operator runs. A plan has thousands of
 *   operators, so even one forgotten value in each would exhaust the heap.
 */

import type { Slice } from '../../../lib/slice.ts'
import type { EvalFrame, Evaluate } from '../../expression/expression.ts'
import {
  type PauseReason,
  type Pauses,
  RowCalls,
  Suspension,
  type Waiter,
} from '../../expression/suspension.ts'
import type { AccessPath } from '../../planner/access-path.ts'
import type { PlanNode } from '../../planner/plan.ts'
import type { IndexDefinition } from '../../schema/definition.ts'
import type { Tuple, Value } from '../../types/value.ts'
import type { AccessRange } from '../key-ranges.ts'
import type { MemoryAccount, RunContext } from '../pipeline/operator.ts'
import type { SpillSpace } from '../spill/spill-space.ts'
import { type Batch, type BatchBuilder, type Column, emptyBatch, ROW_BY_ROW } from './batch.ts'
import type { DistanceFilter } from './distance-filter.ts'
import { filtersBelow, type KeyFilter } from './key-filter.ts'
import type { MissedRows, RowSources, SearchCounts } from './row-source.ts'
import type { RowWriter } from './row-writer.ts'

export type { PauseReason, Pauses }
export type Steps<Result = void> = Generator<Batch | PauseReason, Result, void>
export type Input = Iterable<Batch | PauseReason>

/** A plan node with its expressions compiled, once for all executions. */
export interface CompiledNode {
  readonly node: PlanNode | null
  /** The numbers of the columns in its batches. */
  readonly columns: readonly number[]
  /** It may have effects, which a row that its consumer never asks for must not cause. */
  readonly isRowByRow?: boolean
  readonly run: (operator: OperatorRun) => Steps
}

/** How a join or a sort narrows an input. Only a scan can be given an access path and ranges. */
export interface InputOptions {
  /** Replaces that of the node. */
  readonly access?: AccessPath | undefined
  /** OFFSET discards this many rows, so their values do not matter. */
  readonly skipped?: number | undefined
  readonly ranges?: readonly AccessRange[]
  readonly filters?: readonly KeyFilter[]
  readonly nearest?: DistanceFilter | undefined
  /** Replaces the budget that the input would inherit. */
  readonly budget?: ScanBudget | null
}

/**
 * O4: what the scans below a restart may still spend, in units of the cost model. Subqueries and WITH queries do not
 * inherit it, because they cannot be abandoned halfway.
 */
export interface ScanBudget {
  left: number
  /** A scan has paused because nothing is left, and expects to be closed. */
  isExhausted: boolean
  /** The budget of an enclosing restart, which pays for the same scans. */
  readonly outer: ScanBudget | null
}

export type RunSubquery = (execution: Execution, args: readonly Value[]) => Pauses<Value>

/** What EXPLAIN ANALYZE shows of a node. `read` counts the rows of a scan before its filter. */
export interface NodeCounts {
  runs: number
  rows: number
  read: number
  /** The entries of GIN indexes that a scan has read or searched for. */
  entries?: number
  /** D34: what a scan has read of a vector index. */
  searched?: SearchCounts
  /** What it has written to the temporary file. */
  spilledBytes?: number
  /** The index on which a scan has continued, or null for the primary key. */
  switchedTo?: IndexDefinition | null
}

/** The state of one execution of a plan. */
export interface Execution extends Waiter {
  /** Operators write the slots of outer columns. */
  readonly frame: EvalFrame & { readonly values: Value[] }
  /** For what operators keep. */
  readonly memory: MemoryAccount
  /** For the batches that are on their way between operators. */
  readonly batchMemory: MemoryAccount
  /** For the stored data that open scans keep reachable. */
  readonly scanMemory?: MemoryAccount | undefined
  /** Without it, whatever does not fit in memory fails. */
  readonly spill?: SpillSpace | undefined
  readonly sources: RowSources
  /** For a plan that locks or writes rows. */
  readonly writer?: RowWriter | undefined
  /** P15: it evaluates changed rows again, so some of its tables have other rows than in the statement's execution. */
  readonly isRecheck?: boolean
  /** D34: the exact plan of an abandoned search leaves out these rows. */
  readonly missed?: MissedRows
  readonly subqueries: ReadonlyMap<number, RunSubquery>
  /** What outlives one run of an operator, by the part of the plan that it belongs to. */
  readonly state: Map<unknown, unknown>
  readonly counts: Map<PlanNode, NodeCounts> | null
  slice: Slice
}

/** The execution's state under `key`, which is created when it is first needed. */
export function stateOf<State>({ state }: Execution, key: unknown, create: () => State): State {
  if (!state.has(key)) state.set(key, create())
  return state.get(key) as State
}

const NO_FILTERS: readonly KeyFilter[] = []
/** These operators change nothing until they have evaluated all expressions of a row. */
const REPEATABLE = new Set<PlanNode['kind'] | undefined>([
  'values',
  'scan',
  'filter',
  'project',
  'expand',
  'join',
  'write',
])
const CELL_BYTES = 8
const AGAIN = { done: false, value: 'again' } as const

/** One run of an operator: the context that it works in, and the iterator that its consumer pulls. */
export class OperatorRun implements IterableIterator<Batch | PauseReason>, RunContext, MemoryAccount {
  readonly execution: Execution
  readonly frame: Execution['frame']
  /** How many rows the consumer expects to need. It is only a hint. */
  readonly wanted: number
  /** Set only below a join, a sort or a restart. */
  readonly scanned: InputOptions | undefined
  readonly counts: NodeCounts | null = null
  readonly #node: PlanNode | null
  readonly #steps: Steps
  #isPaused = true
  #bytes = 0
  /** The batch that the consumer is working on. */
  #batch: Batch | null = null
  #batchBytes = 0
  #inputBytes = 0
  #calls: RowCalls | null = null
  #cleanups: (() => void)[] | null = null

  constructor(execution: Execution, compiled: CompiledNode, wanted: number, scanned?: InputOptions) {
    this.execution = execution
    this.frame = execution.frame
    this.wanted = compiled.isRowByRow === true ? ROW_BY_ROW : wanted
    this.scanned = scanned
    this.#node = compiled.node
    if (execution.counts !== null && compiled.node !== null) {
      this.counts = execution.counts.get(compiled.node) ?? { runs: 0, rows: 0, read: 0 }
      execution.counts.set(compiled.node, this.counts)
      this.counts.runs++
    }
    this.#steps = compiled.run(this)
  }

  get memory(): MemoryAccount {
    return this
  }

  /** The calls of the current step. */
  get calls(): RowCalls {
    this.#calls ??= new RowCalls(this.execution, REPEATABLE.has(this.#node?.kind))
    return this.#calls
  }

  get filters(): readonly KeyFilter[] {
    return this.scanned?.filters ?? NO_FILTERS
  }

  take(bytes: number, operator: string): void {
    this.execution.memory.take(bytes, operator)
    this.#bytes += bytes
  }

  /** Registers what to call when the operator ends, fails or is closed. */
  onEnd(cleanup: () => void): void {
    this.#cleanups ??= []
    this.#cleanups.push(cleanup)
  }

  spend(cost: number): void {
    for (let budget = this.scanned?.budget; budget; budget = budget.outer) budget.left -= cost
  }

  /** Counts stored data that a scan keeps reachable. The largest amount stays counted until the scan ends. */
  holdInput(bytes: number): void {
    if (bytes <= this.#inputBytes) return
    this.execution.scanMemory?.take(bytes - this.#inputBytes, 'A scan')
    this.#inputBytes = bytes
  }

  open(
    input: CompiledNode,
    wanted = Number.POSITIVE_INFINITY,
    options?: InputOptions,
    execution = this.execution,
  ): OperatorRun {
    const budget = this.scanned?.budget
    const scanned = budget ? { budget, ...options } : options
    if (this.filters.length === 0) return new OperatorRun(execution, input, wanted, scanned)
    const filters = [...(scanned?.filters ?? []), ...filtersBelow(this.#node, input.node, this.filters)]
    return new OperatorRun(execution, input, wanted, { ...scanned, filters })
  }

  [Symbol.iterator](): this {
    return this
  }

  next(): IteratorResult<Batch | PauseReason, void> {
    // After a pause the slice is not checked on the way down, so that a deep plan always makes progress.
    if (!this.#isPaused && !this.execution.slice.shouldContinue()) {
      this.#isPaused = true
      return AGAIN
    }
    this.#holdBatch(null)
    let result: IteratorResult<Batch | PauseReason, void>
    try {
      result = this.#steps.next()
    } catch (error) {
      this.#release()
      throw error
    }
    this.#isPaused = typeof result.value === 'string'
    if (result.done === true) this.#release()
    else if (typeof result.value !== 'string') {
      this.#holdBatch(result.value)
      if (this.counts !== null) this.counts.rows += result.value.count
    }
    return result
  }

  return(): IteratorResult<Batch | PauseReason, void> {
    const result = this.#steps.return()
    this.#holdBatch(null)
    this.#release()
    return result
  }

  #release(): void {
    this.take(-this.#bytes, '')
    this.execution.scanMemory?.take(-this.#inputBytes, '')
    this.#inputBytes = 0
    if (this.#cleanups !== null) for (const cleanup of this.#cleanups.splice(0)) cleanup()
  }

  #holdBatch(batch: Batch | null): void {
    if (this.#batch !== null) emptyBatch(this.#batch)
    this.#batch = batch
    const bytes = batch === null ? 0 : batch.bytes + CELL_BYTES * batch.count * batch.columns.length
    if (bytes === this.#batchBytes) return
    this.execution.batchMemory.take(bytes - this.#batchBytes, 'A batch of rows')
    this.execution.slice.weigh?.(bytes)
    this.#batchBytes = bytes
  }

  /**
   * Calls `step` until it returns false, and yields what it adds to `out`. A step evaluates expressions for one row. If
   * one of them may wait (F4), the step must change nothing before that is evaluated, because it may be repeated.
   */
  drive(out: null, step: () => boolean): Pauses
  drive(out: BatchBuilder | null, step: () => boolean): Steps
  *drive(out: BatchBuilder | null, step: () => boolean): Steps {
    for (;;) {
      const stop = this.#advance(out, step)
      if (stop instanceof Suspension) {
        yield* stop.rest
        continue
      }
      if (out !== null && out.count > 0) yield out.take()
      else if (stop === 'again') yield 'again'
      if (stop === 'done') return
      if (stop !== 'again') throw stop
    }
  }

  /** The inner loop is outside the generator, where it is optimized better. */
  #advance(out: BatchBuilder | null, step: () => boolean): unknown {
    const { slice } = this.execution
    const { context } = this.frame
    try {
      while (slice.shouldContinue()) {
        context.beginRow?.()
        const hasMore = step()
        this.#calls?.endRow()
        if (!hasMore) return 'done'
        if (out?.isFull === true) break
      }
      return 'again'
    } catch (error) {
      if (!(error instanceof Suspension)) this.#calls?.endRow()
      return error
    }
  }
}

/** One row of a batch, as expressions see it. Columns are numbered by their positions in the batch. */
export class BatchRow implements Tuple {
  columns: readonly Column[] = []
  index = 0
  /** The number of rows in the batch. */
  count = 0
  readonly #operator: OperatorRun

  constructor(operator: OperatorRun) {
    this.#operator = operator
  }

  /** Moves to the first row of a batch. */
  begin({ columns, count }: Batch): void {
    this.columns = columns
    this.index = 0
    this.count = count
  }

  at(position: number): Value {
    return (this.columns[position] as Column)[this.index] as Value
  }

  get calls(): RowCalls {
    return this.#operator.calls
  }
}

/** Calls `visit` as a step of drive() for each row of `input`, until it returns false. */
export function eachRow(
  operator: OperatorRun,
  input: Input,
  out: null,
  visit: (row: BatchRow) => boolean,
): Pauses
export function eachRow(
  operator: OperatorRun,
  input: Input,
  out: BatchBuilder,
  visit: (row: BatchRow) => boolean,
): Steps
export function* eachRow(
  operator: OperatorRun,
  input: Input,
  out: BatchBuilder | null,
  visit: (row: BatchRow) => boolean,
): Steps {
  const row = new BatchRow(operator)
  let goesOn = true
  const step = (): boolean => {
    goesOn = visit(row)
    return goesOn && ++row.index < row.count
  }
  for (const batch of input) {
    if (typeof batch === 'string') {
      yield batch
      continue
    }
    row.begin(batch)
    yield* operator.drive(out, step)
    if (!goesOn) return
  }
}

/** Evaluates expressions that may wait, for one row. */
export function* evaluateAll(
  operator: OperatorRun,
  items: readonly Evaluate[],
  row = new BatchRow(operator),
): Pauses<Value[]> {
  let values: Value[] = []
  yield* operator.drive(null, () => {
    values = items.map((item) => item(row, operator.frame))
    return false
  })
  return values
}
