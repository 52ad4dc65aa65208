/**
 * Runs the result queries of one command at apply (sql/write-format/result-query.ts). Every replica does so, because
 * all of them must undo the command if a query fails or its result is too large (R16), and all store a small result.
 */

import type { Slice } from '../../lib/slice.ts'
import { CostLimitExceeded, type CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ComputedRow, Operator } from '../../sql/executor/pipeline/operator.ts'
import { QueryPipeline } from '../../sql/executor/pipeline/pipeline.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import type { Evaluate, Expression, StatementContext } from '../../sql/expression/expression.ts'
import { outputCost } from '../../sql/functions/costs.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { escapeBytes } from '../../sql/types/kalam-json.ts'
import { isObjectValue } from '../../sql/types/object-value.ts'
import { canGrow, growthOf } from '../../sql/types/postgres/text-growth.ts'
import { isVectorKind } from '../../sql/types/sql-type.ts'
import { extentOf, isList, type Value } from '../../sql/types/value.ts'
import { decodeResultQuery, type ResultQuery } from '../../sql/write-format/result-query.ts'
import { lengthOf, type ResultRows } from '../../sql/write-format/results-reply.ts'
import { compileGuarded } from './guarded.ts'
import type { ReturnedRow } from './returned-rows.ts'
import type { TableRows } from './table-rows.ts'

/** The cost of each value that an operator receives, and of each character or byte in it. */
interface Rate {
  readonly value: number
  readonly length: number
}

const PROJECTED: Rate = { value: 300, length: 12 }
/** Sorting compares a value about 13 times, and aggregates may convert it to JSON. */
const ARRANGED: Rate = { value: 1_200, length: 50 }
/** DISTINCT and aggregates print each number of an embedding or a vector. */
const PRINTED: Rate = { ...ARRANGED, length: outputCost('embedding') }
const QUERY_COST = 25_000
const QUERY_BYTE_COST = 100
const ROW_COST = 500

export class Results {
  /** One for each query that has run. */
  readonly all: ResultRows[] = []
  readonly #meter: CostMeter
  readonly #context: StatementContext
  #answerBytes = 0

  constructor(meter: CostMeter, context: StatementContext) {
    this.#meter = meter
    this.#context = context
  }

  /** Throws SqlFailure or CostLimitExceeded. */
  add(encoded: Buffer, table: TableRows, rows: readonly ReturnedRow[]): void {
    this.#meter.charge(QUERY_COST + QUERY_BYTE_COST * encoded.length)
    this.#meter.hold(2 * encoded.length)
    const query = decodeResultQuery(encoded)
    try {
      this.all.push(this.#run(query, table, rows))
    } catch (error) {
      // The texts of other errors differ between versions of Node, and a bug must not crash every replica.
      const isExpected = error instanceof SqlFailure || error instanceof CostLimitExceeded
      throw isExpected ? error : new SqlFailure('INTERNAL')
    }
  }

  #run({ plan, width, values }: ResultQuery, table: TableRows, rows: readonly ReturnedRow[]): ResultRows {
    const meter = this.#meter
    const memory = new QueryMemory(meter)
    const result: Value[][] = []
    const output: Operator<ComputedRow> = {
      add: ({ values: cells }) => {
        const row = cells.slice(0, width)
        memory.keep(sizeOfValues(row))
        this.#count(row, plan.items)
        result.push(row)
        return true
      },
      finish: () => true,
    }
    const isArranged = plan.grouping !== null || plan.distinct !== null || plan.order.length > 0
    const compile = (expression: Expression): Evaluate =>
      this.#compile(
        expression,
        !isArranged ? PROJECTED : isVectorKind(expression.type.kind) ? PRINTED : ARRANGED,
      )
    const frame = { values, context: this.#context }
    const input = new QueryPipeline(plan, compile).open({ frame, memory }, output)
    const row = new StoredRow(meter)
    // Each group makes its own accumulators, also those that evaluate nothing, such as COUNT(*).
    const rowCost = ROW_COST * (1 + (plan.grouping?.aggregates.length ?? 0))
    for (const { key, bytes } of rows) {
      meter.charge(rowCost)
      if (!input.add(row.set(table.shape.table, table.keyspace.row(key), bytes))) break
      memory.endRow()
    }
    input.finish(memory.slice)
    memory.endQuery()
    return result
  }

  #compile(expression: Expression, rate: Rate): Evaluate {
    const evaluate = compileGuarded(expression)
    return (row, frame) => {
      const value = evaluate(row, frame)
      this.#meter.charge(rate.value + rate.length * lengthOf(value))
      return value
    }
  }

  /** A result that no frontend could send must be refused while the command can still be undone. */
  #count(row: readonly Value[], items: readonly Expression[]): void {
    for (const [at, value] of row.entries()) {
      const { type } = items[at] as Expression
      this.#answerBytes += jsonBytes(value) + (canGrow(type) ? growthOf(value, type) : 0)
      if (this.#answerBytes > limits.queryBytes) throw tooLarge('The answer')
    }
  }
}

/** Reports the memory that a query keeps to the meter, and releases the values that it has only read. */
class QueryMemory {
  readonly #meter: CostMeter
  /** What was held before the query, and the rows of its result. */
  #keptBytes: number
  #operatorBytes = 0
  /** The time slice that operators check between rows. It never ends. */
  readonly slice: Slice = {
    shouldContinue: () => {
      this.endRow()
      return true
    },
  }

  constructor(meter: CostMeter) {
    this.#meter = meter
    this.#keptBytes = meter.heldBytes
  }

  take(bytes: number, operator: string): void {
    this.#operatorBytes += bytes
    if (this.#operatorBytes > limits.queryBytes) throw tooLarge(operator)
  }

  keep(bytes: number): void {
    this.#keptBytes += bytes
  }

  endRow(): void {
    this.#meter.release(this.#meter.heldBytes)
    this.#meter.hold(this.#keptBytes + this.#operatorBytes)
  }

  endQuery(): void {
    this.#operatorBytes = 0
    this.endRow()
  }
}

function tooLarge(what: string): SqlFailure {
  return new SqlFailure('QUERY_TOO_LARGE', [what, `${limits.queryBytes}`])
}

/** The approximate size of a value as JSON. */
function jsonBytes(value: Value): number {
  if (typeof value === 'string') return 3 + Buffer.byteLength(value) + escapeBytes(value)
  if (typeof value !== 'object' || value === null) return 12
  if (Buffer.isBuffer(value)) return 3 + 4 * value.length
  if (isList(value)) return value.reduce((sum: number, item) => sum + jsonBytes(item), 3)
  if (isObjectValue(value)) return jsonBytes(value.toString())
  return value instanceof Float32Array ? 3 + 12 * value.length : 40 + extentOf(value)
}
