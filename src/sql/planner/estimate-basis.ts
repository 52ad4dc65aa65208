/**
 * EstimateBasis (O2): the samples and the values on which the estimates of one plan rest. A cached plan serves another
 * execution only if the values of that one select about as many rows. The basis lives as long as the plan, so it keeps
 * neither statistics nor values.
 */

import type { Meter } from '../../protocol/cost-meter.ts'
import { SqlFailure } from '../errors/failure.ts'
import { compile } from '../expression/compile.ts'
import { type EvalFrame, type Expression, nodesOf } from '../expression/expression.ts'
import { immutableContext } from '../expression/row-context.ts'
import { functionOf } from '../functions/function-table.ts'
import type { TypeKind } from '../types/sql-type.ts'
import type { Tuple, Value } from '../types/value.ts'
import { Distribution, type EstimateSource, type TableStatistics } from './statistics.ts'

/** Computes a fraction of rows from the values of some operands. A value that is not known is null. */
export type FractionOf = (distribution: Distribution, values: readonly Value[], nowMicros: number) => number

/** An estimate for one column that depends on values of the statement. */
export interface ValueEstimate {
  readonly table: number
  readonly column: number
  /** Each is an expression over the statement's inputs, or null if it has no value before execution. */
  readonly operands: readonly (Expression | null)[]
  readonly fractionOf: FractionOf
}

interface RecordedEstimate extends Omit<ValueEstimate, 'operands'> {
  readonly operands: readonly ((frame: EvalFrame) => Value)[]
  fraction: number
}

/** If all tables of a statement have fewer rows, any plan is fast. */
const MIN_SAMPLED_ROWS = 100
/** Each execution repeats the estimates, so their number and the cost of computing their operands are limited. */
const MAX_ESTIMATES = 32
const MAX_OPERAND_NODES = 1_024
const MAX_OPERAND_COST = 500_000
/** A plan serves values that select up to this many times more or fewer rows. A few rows make no difference. */
const TOLERANCE = 3
const FEW_ROWS = 10

export class EstimateBasis {
  readonly #source: EstimateSource
  readonly #isNeeded: boolean
  /** By table, the version of the statistics that were used, or 0 if it had none. */
  readonly #versions = new Map<number, number>()
  readonly #estimates: RecordedEstimate[] = []
  #nodes = 0

  /** `tables` are the ids of all tables of the statement. */
  constructor({ rowsOf, statisticsOf = none, nowMicros = zero }: EstimateSource, tables: readonly number[]) {
    this.#source = { rowsOf, statisticsOf, nowMicros }
    this.#isNeeded = tables.some((table) => rowsOf(table) >= MIN_SAMPLED_ROWS)
  }

  rowsOf(table: number): number {
    return Math.max(1, this.#source.rowsOf(table))
  }

  statisticsOf(table: number): TableStatistics | null {
    const statistics = this.#source.statisticsOf?.(table, this.#isNeeded) ?? null
    this.#versions.set(table, statistics?.version ?? 0)
    return statistics
  }

  /** The frame in which the operands of one execution are computed. */
  frameOf(values: readonly Value[]): EvalFrame {
    const own = { isReplicated: false, nowMicros: this.#source.nowMicros?.() ?? 0 }
    return { values, context: Object.assign(immutableContext(new OperandMeter()), own) }
  }

  get isFull(): boolean {
    return this.#estimates.length >= MAX_ESTIMATES || this.#nodes > MAX_OPERAND_NODES
  }

  /** Makes an estimate, and records that the plan depends on it. */
  assume(estimate: ValueEstimate, frame: EvalFrame): number {
    const operands = estimate.operands.map((operand) => {
      this.#nodes += operand === null ? 0 : nodesOf(operand)
      return this.#nodes > MAX_OPERAND_NODES ? none : readerOf(operand)
    })
    const recorded = { ...estimate, operands, fraction: 0 }
    recorded.fraction = this.#compute(recorded, frame)
    this.#estimates.push(recorded)
    return recorded.fraction
  }

  /** Whether no table has been sampled again. */
  get isCurrent(): boolean {
    if (this.#versions.size === 0) return true
    for (const [table, version] of this.#versions)
      if ((this.#source.statisticsOf?.(table, this.#isNeeded)?.version ?? 0) !== version) return false
    return true
  }

  /** The basis must be current, and the inputs must have the types that were planned for. */
  fits(inputs: readonly Value[]): boolean {
    if (this.#estimates.length === 0) return true
    const frame = this.frameOf(inputs)
    return this.#estimates.every((estimate) => {
      const few = FEW_ROWS / this.rowsOf(estimate.table)
      const ratio = (this.#compute(estimate, frame) + few) / (estimate.fraction + few)
      return ratio < TOLERANCE && ratio > 1 / TOLERANCE
    })
  }

  #compute({ table, column, operands, fractionOf }: RecordedEstimate, frame: EvalFrame): number {
    const statistics = this.#source.statisticsOf?.(table, false)
    const own = statistics?.columns.get(column)
    if (statistics == null || own === undefined) return 1
    const values = operands.map((read) => read(frame))
    return fractionOf(new Distribution(statistics, own, this.rowsOf(table)), values, frame.context.nowMicros)
  }
}

const none = (): null => null
const zero = (): number => 0
const NO_ROW: Tuple = { at: none }

function readerOf(operand: Expression | null): (frame: EvalFrame) => Value {
  if (operand === null || !isPredictable(operand)) return none
  const evaluate = compile(operand)
  return (frame) => {
    try {
      return evaluate(NO_ROW, frame)
    } catch (error) {
      // The execution reports the error, if it gets that far.
      if (error instanceof SqlFailure) return null
      throw error
    }
  }
}

const TIMES: readonly TypeKind[] = ['timestamp', 'datetime', 'date']

/** Whether it depends only on the inputs and the time. */
function isPredictable(expression: Expression): boolean {
  if (expression.kind !== 'call') return expression.kind !== 'column'
  const { stability } = functionOf(expression.function)
  const isClock = stability === 'statement' && TIMES.includes(expression.type.kind)
  return (stability === 'always' || isClock) && expression.args.every(isPredictable)
}

/** Gives up on expensive operands, without charging the statement for them a second time. */
export class OperandMeter implements Meter {
  readonly heldBytes = 0
  #left = MAX_OPERAND_COST
  #failure: SqlFailure | null = null

  charge(units: number): void {
    this.#left -= units
    if (this.#left >= 0) return
    this.#failure ??= new SqlFailure('PLAN_TOO_COMPLEX')
    throw this.#failure
  }

  hold(bytes: number): void {
    this.charge(bytes)
  }

  release(): void {}
}
