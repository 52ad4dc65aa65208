/**
 * In-place updates of variables (F5), which keep a loop that builds an array or a text linear. An update happens after
 * everything in its expression that can pause, so it is not repeated (F4).
 *
 * Invariant: an array is changed only while nothing but its variable refers to it. Whatever may keep a reference calls
 * share() first, and the next update then starts with a copy.
 */

import { compile } from '../../../sql/expression/compile.ts'
import type { Evaluate, Expression } from '../../../sql/expression/expression.ts'
import { functionOf } from '../../../sql/functions/function-table.ts'
import { CONTAINER } from '../../../sql/functions/postgres/container-numbers.ts'
import { isBinaryCoercible } from '../../../sql/types/compatibility.ts'
import { type SqlType, TEXT, UNKNOWN } from '../../../sql/types/sql-type.ts'
import type { Tuple, Value } from '../../../sql/types/value.ts'

/** An update returns the new value, which the caller then assigns to the variable. */
export interface UpdatableVariables extends Tuple {
  share(column: number): void
  /** Without an index, the element is appended. */
  setElement(slot: number, index: Value | undefined, from: SqlType, given: Value): Value
  appendText(slot: number, suffix: Value): Value
}

/** A domain or a maximum length must check the whole new value before the old one is lost. */
export function isUpdatable(type: SqlType): boolean {
  return (
    type.domain === undefined &&
    (type.kind === 'array' || (type.kind === 'text' && isBinaryCoercible(TEXT, type)))
  )
}

/** The row of the closure must be UpdatableVariables. `target` is the updatable variable that gets its result. */
export function compileOnVariables(expression: Expression, target = -1): Evaluate {
  const suffix = expression.kind === 'call' ? appendedText(expression, target) : null
  if (suffix !== null) {
    const text = compileOperand(suffix)
    return (row, frame) => (row as UpdatableVariables).appendText(target, text(row, frame))
  }
  const [element, subscript] = elementOperands(expression, target).toReversed()
  if (element === undefined) return compileOperand(expression)
  const value = compileOperand(element)
  const index = subscript && compileOperand(subscript)
  return (row, frame) =>
    (row as UpdatableVariables).setElement(target, index?.(row, frame), element.type, value(row, frame))
}

function compileOperand(expression: Expression): Evaluate {
  const evaluate = compile(withUnchargedSubscripts(expression))
  const shared = sharedArrays(expression)
  if (shared.length === 0) return evaluate
  return (row, frame) => {
    for (const column of shared) (row as UpdatableVariables).share(column)
    return evaluate(row, frame)
  }
}

/** Returns `'' || a || b` for `s := s || a || b`, and otherwise null. */
function appendedText(expression: Expression, target: number): Expression | null {
  const { type } = expression
  if (type.kind !== 'text') return null
  if (expression.kind === 'column')
    return expression.column === target ? { kind: 'constant', type, value: '' } : null
  if (expression.kind !== 'call' || functionOf(expression.function).name !== '||') return null
  const first = appendedText(expression.args[0] as Expression, target)
  return first && { ...expression, args: expression.args.with(0, first) }
}

/** Returns [i, v] for `a[i] := v`, [v] for `a := a || v`, and otherwise nothing. */
function elementOperands(expression: Expression, target: number): readonly Expression[] {
  if (expression.kind !== 'call') return []
  if (expression.function !== CONTAINER.withElement && expression.function !== CONTAINER.append) return []
  const [array, ...operands] = expression.args
  return isArrayColumn(array) && array.column === target && operands.length <= 2 ? operands : []
}

/** Whether it is an array that starts at 1. */
function isArrayColumn(array: Expression | undefined): array is Extract<Expression, { kind: 'column' }> {
  return array?.kind === 'column' && array.type.kind === 'array' && array.type.variant === undefined
}

/** The compiler measures each argument of an array type, which would make `a[i]` take linear time. */
function withUnchargedSubscripts(expression: Expression): Expression {
  if (expression.kind !== 'call') return expression
  const args = expression.args.map((arg) =>
    expression.function === CONTAINER.element && isArrayColumn(arg)
      ? { ...arg, type: UNKNOWN }
      : withUnchargedSubscripts(arg),
  )
  return { ...expression, args }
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
