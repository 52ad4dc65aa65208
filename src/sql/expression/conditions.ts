/** What planners see in a bound condition. */

import { FUNCTION } from '../functions/numbers.ts'
import { compareValues } from '../types/compare.ts'
import { extentOf, type Value } from '../types/value.ts'
import { isSameType } from './coerce.ts'
import type { Expression } from './expression.ts'
import type { Inputs } from './inputs.ts'

export type ComparisonOperator = '=' | '<>' | '<' | '<=' | '>' | '>=' | 'in' | 'is null'

export interface Comparison {
  readonly operator: ComparisonOperator
  readonly left: Expression
  /** One; with `in` all of the list, with `is null` none. */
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

/** The conditions that all must hold; BETWEEN is two of them. */
export function conjunctsOf(condition: Expression): readonly Expression[] {
  if (condition.kind !== 'call' || condition.function !== FUNCTION.and) return [condition]
  return condition.args.flatMap(conjunctsOf)
}

export function comparisonOf(condition: Expression): Comparison | null {
  if (condition.kind !== 'call') return null
  const operator = operators.get(condition.function)
  const [left, ...right] = condition.args
  return operator === undefined || left === undefined ? null : { operator, left, right }
}

/** Units of the cost meter for comparing two nodes: planners compare each entry of a list with each of another. */
const COMPARISON_COST = 40

/** With the `values` of this execution, the 2 of SELECT x % 2 is the 2 of GROUP BY x % 2. */
export function isSameExpression(a: Expression, b: Expression, inputs: Partial<Inputs> = {}): boolean {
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
        a.args.length === b.args.length &&
        a.args.every((arg, at) => isSameExpression(arg, b.args[at] as Expression, inputs))
      )
  }
}

/** Both are of one type. */
function isSameValue(a: Value | undefined, b: Value | undefined, { meter }: Partial<Inputs>): boolean {
  if (a === undefined || b === undefined) return false
  meter?.charge(COMPARISON_COST + Math.min(extentOf(a), extentOf(b)))
  return a === b || (a !== null && b !== null && compareValues(a, b) === 0)
}
