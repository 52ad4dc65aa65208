/** Selectivity: the fraction of rows that a condition is expected to keep. There are no statistics, only defaults. */

import type { Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'

const EQUAL = 0.05
const INEQUALITY = 0.33
const PATTERN = 0.1
const OTHERS = 0.5

export function selectivityOf(condition: Expression): number {
  if (condition.kind !== 'call') return OTHERS
  const { args } = condition
  switch (condition.function) {
    case FUNCTION.and:
      return args.reduce((all, arg) => all * selectivityOf(arg), 1)
    case FUNCTION.or:
      return 1 - args.reduce((none, arg) => none * (1 - selectivityOf(arg)), 1)
    case FUNCTION.not:
      return 1 - selectivityOf(args[0] as Expression)
    case FUNCTION.equal:
      return EQUAL
    case FUNCTION.notEqual:
      return 1 - EQUAL
    case FUNCTION.in:
      return Math.min(OTHERS, EQUAL * (args.length - 1))
    case FUNCTION.less:
    case FUNCTION.lessOrEqual:
    case FUNCTION.greater:
    case FUNCTION.greaterOrEqual:
      return INEQUALITY
    case FUNCTION.like:
    case FUNCTION.ilike:
    case FUNCTION.isNull:
      return PATTERN
    default:
      return OTHERS
  }
}
