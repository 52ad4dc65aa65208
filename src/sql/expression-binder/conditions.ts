/** Predicate analysis for the planner: conjuncts, comparisons and equality of bound expressions. */

import type { Expression } from '../expression/expression.ts'
import { callsSameRoutine } from '../expression/routine-access.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { isIdentical } from '../types/compare.ts'
import { isSameType } from '../types/compatibility.ts'
import { extentOf, type Value } from '../types/value.ts'
import { condition } from './coerce.ts'
import { assumeValues, isLiteral, type StatementInputs } from './inputs.ts'

export type ComparisonOperator = '=' | '<>' | '<' | '<=' | '>' | '>=' | 'in' | 'is null'

export interface BoundComparison {
  readonly operator: ComparisonOperator
  readonly left: Expression
  /** One operand; the whole list for `in`, and none for `is null`. */
  readonly right: readonly Expression[]
}

const operators: ReadonlyMap<number, ComparisonOperator> = new Map<number, ComparisonOperator>([
  [FUNCTION.equal, '='],
  [FUNCTION.notEqual, '<>'],
  [FUNCTION.less, '<'],
  [FUNCTION.lessOrEqual, '<='],
  [FUNCTION.greater, '>'],
  [FUNCTION.greaterOrEqual, '>='],
  [FUNCTION.in, 'in'],
  [FUNCTION.isNull, 'is null'],
])

/** Splits a condition at AND. BETWEEN yields two conjuncts. */
export function conjunctsOf(condition: Expression): readonly Expression[] {
  if (condition.kind !== 'call' || condition.function !== FUNCTION.and) return [condition]
  return condition.args.flatMap(conjunctsOf)
}

/** Joins conditions with AND. Returns null if there are none. */
export function conjunction(conjuncts: readonly Expression[]): Expression | null {
  return conjuncts.length > 1 ? condition(FUNCTION.and, conjuncts) : (conjuncts[0] ?? null)
}

export function isOr(expression: Expression): boolean {
  return expression.kind === 'call' && expression.function === FUNCTION.or
}

/** Splits a condition at OR. */
export function branchesOf(expression: Expression): readonly Expression[] {
  return expression.kind === 'call' && isOr(expression) ? expression.args.flatMap(branchesOf) : [expression]
}

export function comparisonOf(condition: Expression): BoundComparison | null {
  if (condition.kind !== 'call') return null
  const operator = operators.get(condition.function)
  const [left] = condition.args
  return operator === undefined || left === undefined
    ? null
    : { operator, left, right: condition.args.slice(1) }
}

/** Cost meter units for comparing two nodes. The planner compares lists pairwise. */
const COMPARISON_COST = 40
const SYNTAX_COMPARISON_COST = 600

/** Compares inputs by their `values`, so that SELECT x % 2 matches GROUP BY x % 2. */
export function isSameExpression(
  a: Expression,
  b: Expression,
  inputs: Partial<StatementInputs> = {},
): boolean {
  const { values, meter } = inputs
  meter?.charge(COMPARISON_COST)
  if (a === b) return true
  if (a.kind !== b.kind || !isSameType(a.type, b.type)) return false
  switch (a.kind) {
    case 'value':
      return (
        b.kind === 'value' &&
        (a.index === b.index || isSameValue(values?.[a.index], values?.[b.index], inputs))
      )
    case 'constant':
      return b.kind === 'constant' && isSameValue(a.value, b.value, inputs)
    case 'column':
      return b.kind === 'column' && a.column === b.column
    case 'call':
      return (
        b.kind === 'call' &&
        a.function === b.function &&
        callsSameRoutine(a, b) &&
        a.author === b.author &&
        a.isImplied === b.isImplied &&
        (a.subquery === b.subquery || isSameSyntax(a.syntax, b.syntax, inputs)) &&
        a.args.length === b.args.length &&
        a.args.every((arg, at) => isSameExpression(arg, b.args[at] as Expression, inputs))
      )
  }
}

/** Like isSameExpression() for each pair. If literals match by value, the plan is then valid only for those values. */
export function matchByValue(
  a: readonly Expression[],
  b: readonly Expression[],
  inputs: StatementInputs,
): boolean {
  if (a.length !== b.length || !a.every((one, i) => isSameExpression(one, b[i] as Expression, inputs)))
    return false
  for (const [i, one] of a.entries()) {
    if (one !== b[i]) for (const side of [one, b[i] as Expression]) assumeValues(side, inputs)
  }
  return true
}

/** Whether two syntax trees differ only in their positions. */
function isSameSyntax(a: unknown, b: unknown, inputs: Partial<StatementInputs>): boolean {
  // In stored syntax, each table has a function that returns what the text knows of it.
  if (typeof a === 'function' && typeof b === 'function') return a === b || isSameSyntax(a(), b(), inputs)
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b
  const { types, values, meter } = inputs
  meter?.charge(SYNTAX_COMPARISON_COST)
  if (isLiteral(a) && isLiteral(b)) {
    const [first, second] = [types?.[a.index], types?.[b.index]]
    if (first === undefined || second === undefined || !isSameType(first, second)) return false
    return isSameValue(values?.[a.index], values?.[b.index], inputs)
  }
  const parts = Object.entries(a)
  return (
    parts.length === Object.keys(b).length &&
    parts.every(([key, part]) => key === 'at' || isSameSyntax(part, Reflect.get(b, key), inputs))
  )
}

/** Both values must have the same type. */
function isSameValue(
  a: Value | undefined,
  b: Value | undefined,
  { meter }: Partial<StatementInputs>,
): boolean {
  if (a === undefined || b === undefined) return false
  meter?.charge(COMPARISON_COST + Math.min(extentOf(a), extentOf(b)))
  return isIdentical(a, b)
}

export function usesOuterValue(expression: Expression): boolean {
  if (expression.kind === 'call') return expression.args.some(usesOuterValue)
  return expression.kind === 'value' && expression.isOuter === true
}
