/** The operator for set-returning functions: it repeats each row of its input for each row that its calls return. */

import { columnNumber } from '../../binder/column-numbers.ts'
import type { Evaluate } from '../../expression/expression.ts'
import { type Pauses, Suspension } from '../../expression/suspension.ts'
import { detachedText } from '../../functions/characters.ts'
import type { SetCall, SetRows } from '../../functions/set-function.ts'
import { type ExpandNode, expressionsOf } from '../../planner/plan.ts'
import { Jsonb } from '../../types/jsonb.ts'
import { extentOf, type Value } from '../../types/value.ts'
import { BatchBuilder } from './batch.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import { BatchRow, type CompiledNode, type OperatorRun, type Steps } from './operator-run.ts'

type RowIterator = Iterator<readonly Value[], void>

const NO_ROWS: readonly (readonly Value[])[] = []
const OPERATOR = 'A set-returning function'
/** What one column of a row weighs in a time slice. */
const COLUMN_BYTES = 64
/** The steps that weigh as much as one byte. */
const BYTE_STEPS = 15

export function compileExpand(node: ExpandNode, needed: Needed, compile: CompileNode): CompiledNode {
  const { calls, ordinality } = node
  const input = compile(node.input, withColumnsOf(expressionsOf(node), needed))
  const layout = new Layout(input.columns)
  const closures = calls.map(({ args }) => args.map(layout.compile))
  const kept = layout.keep(needed)
  const columns = [
    ...kept.columns,
    ...calls.flatMap(({ relation, columns: own }) => own.map((_column, i) => columnNumber(relation, i))),
    ...(ordinality === null ? [] : [ordinality]),
  ]

  function* run(operator: OperatorRun): Steps {
    const out = new BatchBuilder(columns.length, operator.wanted)
    const row = new BatchRow(operator)
    const evaluate = (call: readonly Evaluate[]): Value[] => call.map((arg) => arg(row, operator.frame))
    let running: RunningCalls | null = null

    const step = (): boolean => {
      if (running === null) {
        running = new RunningCalls(calls, closures.map(evaluate), operator)
        if (running.routines.length > 0) throw new Suspension(running.runRoutines())
      }
      const state = running.advance()
      if (state === 'done') {
        running = null
        return ++row.index < row.count
      }
      if (state === 'partial') return true
      const { values, returned } = running
      for (let i = 0; i < values.length; i++) out.set(kept.columns.length + i, values[i] as Value)
      if (ordinality !== null) out.set(columns.length - 1, returned)
      out.copy(0, row.columns, kept.positions, row.index)
      out.endRow()
      return true
    }

    for (const batch of operator.open(input, operator.wanted)) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      row.columns = batch.columns
      row.index = 0
      row.count = batch.count
      yield* operator.drive(out, step)
    }
  }

  return { node, columns, run }
}

/** The calls for one row of the input. Those that have ended give NULLs until all have. */
class RunningCalls {
  /** The columns of all calls in the current row. */
  readonly values: Value[] = []
  returned = 0
  /** The routines among the calls that have not run yet. */
  readonly routines: { readonly at: number; readonly work: Pauses<SetRows> }[] = []
  readonly #calls: readonly SetCall[]
  readonly #iterators: RowIterator[]
  readonly #operator: OperatorRun
  readonly #argumentBytes: number
  #keptBytes = 0
  /** The next call to advance, its first column, and whether an earlier call had a value for the current row. */
  #call = 0
  #column = 0
  #hasRow = false

  constructor(calls: readonly SetCall[], args: readonly (readonly Value[])[], operator: OperatorRun) {
    let bytes = 0
    for (const values of args) for (const value of values) bytes += extentOf(value)
    operator.take(bytes, OPERATOR)
    this.#argumentBytes = bytes
    this.#calls = calls
    const spend = (steps: number): void => operator.execution.slice.weigh?.(steps / BYTE_STEPS)
    const keep = (more: number): void => {
      operator.take(more, OPERATOR)
      this.#keptBytes += more
    }
    this.#iterators = calls.map((call, at) => {
      const { isStrict, rows, run } = call.callee
      const values = args[at] as readonly Value[]
      if (isStrict && values.includes(null)) return NO_ROWS.values()
      if (run === undefined) return rows(values, call, spend, operator.frame.context, keep)[Symbol.iterator]()
      this.routines.push({ at, work: run(operator.execution, values, keep) })
      return NO_ROWS.values()
    })
    this.#operator = operator
  }

  *runRoutines(): Pauses {
    for (const { at, work } of this.routines.splice(0)) this.#iterators[at] = (yield* work)[Symbol.iterator]()
  }

  /** Advances only one call, because each may have to scan a whole argument for its next row. */
  advance(): 'partial' | 'row' | 'done' {
    const width = (this.#calls[this.#call] as SetCall).columns.length
    this.#operator.execution.slice.weigh?.(this.#argumentBytes + COLUMN_BYTES * (width - 1))
    const { value: found } = (this.#iterators[this.#call] as RowIterator).next()
    for (let i = 0; i < width; i++) this.values[this.#column++] = detached(found?.[i] ?? null)
    this.#hasRow ||= found !== undefined
    if (++this.#call < this.#calls.length) return 'partial'
    if (!this.#hasRow) {
      this.#operator.take(-this.#argumentBytes - this.#keptBytes, OPERATOR)
      return 'done'
    }
    this.#call = 0
    this.#column = 0
    this.#hasRow = false
    this.returned++
    return 'row'
  }
}

/** A part of a string would keep the whole argument in memory, where no operator counts it. */
function detached(value: Value): Value {
  if (value instanceof Jsonb) return new Jsonb(detachedText(value.text))
  return typeof value === 'string' ? detachedText(value) : value
}
