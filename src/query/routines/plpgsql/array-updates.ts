/**
 * In-place updates of array variables (F5), which keep a loop that fills an array linear.
 *
 * Invariant: an array is changed only while nothing but its variable refers to it. Whatever may keep a reference calls
 * Variables.share() first, and the next update then starts with a copy.
 */

import { compile } from '../../../sql/expression/compile.ts'
import type { Evaluate, Expression } from '../../../sql/expression/expression.ts'
import { CONTAINER } from '../../../sql/functions/postgres/container-numbers.ts'
import type { Variables } from './variables.ts'

/** The row of the closure is the Variables of a call. `target` is the slot that its result is assigned to. */
export function compileOnVariables(expression: Expression, target: number | undefined): Evaluate {
  const operands = updateOperands(expression, target)
  const evaluate = operands === null ? compile(expression) : compileUpdate(target as number, operands)
  const shared = (operands ?? [expression]).flatMap(sharedArrays)
  if (shared.length === 0) return evaluate
  return (row, frame) => {
    for (const column of shared) (row as Variables).share(column)
    return evaluate(row, frame)
  }
}

/** Returns [i, v] for `a[i] := v`, [v] for `a := a || v`, and otherwise null. */
function updateOperands(expression: Expression, target: number | undefined): readonly Expression[] | null {
  if (expression.kind !== 'call') return null
  if (expression.function !== CONTAINER.withElement && expression.function !== CONTAINER.append) return null
  const [array, ...operands] = expression.args
  if (array?.kind !== 'column' || array.column !== target) return null
  // The checks of a domain need the new array before the old one is lost.
  const { type } = array
  return type.kind === 'array' && type.domain === undefined && type.variant === undefined ? operands : null
}

/** F4: the change comes after everything that can pause, so it is not repeated. */
function compileUpdate(slot: number, operands: readonly Expression[]): Evaluate {
  const element = operands.at(-1) as Expression
  const value = compile(element)
  const index = operands.length > 1 ? compile(operands[0] as Expression) : null
  return (row, frame) =>
    (row as Variables).setElement(slot, index?.(row, frame), element.type, value(row, frame))
}

/** The columns whose arrays may become part of the result, or reach a routine. */
function sharedArrays(expression: Expression): number[] {
  const { kind } = expression.type
  if (expression.kind === 'column') return kind === 'array' ? [expression.column] : []
  if (expression.kind !== 'call') return []
  const onlyReads =
    expression.function === CONTAINER.element ||
    (expression.routine === undefined && kind !== 'array' && kind !== 'record')
  return expression.args.flatMap((arg) => (onlyReads && arg.kind === 'column' ? [] : sharedArrays(arg)))
}
