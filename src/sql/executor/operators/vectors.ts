/** Vectorized expressions: arithmetic that is evaluated for a whole batch, one operation at a time. */

import type { EvalFrame, Expression } from '../../expression/expression.ts'
import { cheapOperationOf } from '../../functions/arithmetic.ts'
import { numericOperationOf } from '../../functions/postgres/numerics.ts'
import type { Value } from '../../types/value.ts'
import type { Batch, Column } from './batch.ts'
import type { Layout } from './layout.ts'

/** It may throw for an operand that the row-by-row closure would have skipped, and its errors have no position. */
export type EvaluateBatch = (batch: Batch, frame: EvalFrame) => Column

/** Returns null if the expression has anything but columns, values, +, - and *. */
export function compileVector(expression: Expression, layout: Layout): EvaluateBatch | null {
  if (expression.kind === 'column') {
    const position = layout.positionOf(expression.column)
    return ({ columns }) => columns[position] as Column
  }
  if (expression.kind === 'value') {
    return ({ count }, { values }) => new Array<Value>(count).fill(values[expression.index] as Value)
  }
  const operation =
    expression.kind === 'call' ? (cheapOperationOf(expression) ?? numericOperationOf(expression)) : null
  if (expression.kind !== 'call' || operation === null) return null
  const [first, second] = expression.args.map((arg) => compileVector(arg, layout))
  if (!first || !second) return null
  return (batch, frame) => {
    const left = first(batch, frame)
    const right = second(batch, frame)
    const results = new Array<Value>(batch.count)
    for (let i = 0; i < results.length; i++) {
      const a = left[i] as Value
      const b = right[i] as Value
      results[i] = a === null || b === null ? null : operation(a, b)
    }
    return results
  }
}
