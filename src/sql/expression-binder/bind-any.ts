/** Binding of x op ANY (array) and x op ALL (array) in the `postgres` dialect. */

import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { uncollated } from '../expression/expression.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { arrayOf } from '../functions/postgres/arrays.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { isSameType } from '../types/compatibility.ts'
import { categoryOf, postgresCommonType, withoutModifiers } from '../types/postgres/cast-rules.ts'
import { BOOLEAN, type SqlType, UNKNOWN } from '../types/sql-type.ts'
import { isList, type Value } from '../types/value.ts'
import { compare, comparisonNumbers, negated } from './bind-comparison.ts'
import { matchedText, REGEX_OPERATOR, refuseBytes } from './bind-pattern.ts'
import { callNumber, callOperator, coerceForComparison } from './call.ts'
import { coerce, condition } from './coerce.ts'
import { derivedCollation } from './collation.ts'
import { assume, type StatementInputs } from './inputs.ts'
import { unmarked } from './locale-patterns.ts'
import type { Binder } from './scope.ts'

type Quantified = Extract<ExpressionSyntax, { readonly kind: 'quantified' }>

export function bindAny(binder: Binder, syntax: Quantified, given: Expression): Expression {
  const { operator, quantifier, at } = syntax
  const { inputs } = binder.scope
  const value = binder.bind(syntax.left)
  const list = syntax.isList ? typedAsList(binder, syntax, value.type, given) : given
  if (list.type.kind !== 'array' && list.type.kind !== 'unknown')
    throw new SqlFailure('NOT_AN_ARRAY', ['array on right side'], at)
  const isMembership = operator === (quantifier === 'any' ? '=' : '<>')
  const signed = (found: Expression): Expression => (quantifier === 'any' ? found : negated(found))
  if (isMembership && list.kind === 'call' && list.function === CONTAINER.array && list.args.length > 0)
    return signed(condition(FUNCTION.in, coerceForComparison([value, ...list.args], 'IN', at, inputs)))
  // The operator is bound for one element, which shows the types that it takes.
  const element: Expression = {
    kind: 'column',
    type: list.type.kind === 'array' ? list.type.element : UNKNOWN,
    column: -1,
    derived: derivedCollation(list),
  }
  const { test, isNegated } = bindOperator(binder, syntax, value, element)
  const [left, right] = test.args as [Expression, Expression]
  const plain = uncollated(unmarked(right))
  const cast = coerce(list, arrayOf(elementType(plain, list)), 'implicit', at, inputs)
  const items = plain === right ? cast : withOperand(right as CallExpression, cast)
  if (isMembership) {
    inputs.uses.searchesArrays = true
    const elements = expectedLength(list, inputs)
    return signed({ kind: 'call', type: BOOLEAN, function: CONTAINER.inArray, args: [left, items], elements })
  }
  const constants: Expression[] = [
    { kind: 'constant', type: { kind: 'int' }, value: test.function },
    { kind: 'constant', type: BOOLEAN, value: isNegated },
    { kind: 'constant', type: BOOLEAN, value: quantifier === 'any' },
  ]
  const number = functionOf(test.function).isFrozen ? CONTAINER.quantified : CONTAINER.quantifiedAtGateway
  return { kind: 'call', type: BOOLEAN, function: number, args: [left, items, ...constants], at }
}

/** IN gives its values the type that they share with the operand, whereas ANY may convert the operand. */
function typedAsList(
  binder: Binder,
  { right, at }: Quantified,
  sought: SqlType,
  list: Expression,
): Expression {
  if (right.kind !== 'cast' || list.type.kind !== 'array') return list
  const common = postgresCommonType([sought, list.type.element], isSameType)
  // Only numbers and strings can be read as another type without changing their meaning.
  if (common === null || isSameType(common, list.type.element) || !['N', 'S'].includes(categoryOf(common)))
    return list
  return coerce(
    binder.bind(right.operand),
    arrayOf(withoutModifiers(common)),
    'implicit',
    at,
    binder.scope.inputs,
  )
}

/** Converts all elements of an array as `call` converts one. */
function withOperand(call: CallExpression, array: Expression): Expression {
  return { ...call, type: arrayOf(call.type), args: call.args.with(0, array) }
}

/** An array that needs no cast keeps its type. */
function elementType({ type }: Expression, list: Expression): SqlType {
  return list.type.kind === 'array' && list.type.element === type ? type : withoutModifiers(type)
}

function bindOperator(
  binder: Binder,
  { operator, schema, quantifier, at }: Quantified,
  value: Expression,
  element: Expression,
): { readonly test: CallExpression; readonly isNegated: boolean } {
  const { inputs } = binder.scope
  const comparison = comparisonNumbers.get(operator)
  const [, not, like] = /^(not )?(i?like)$/.exec(operator) ?? []
  if (like !== undefined) refuseBytes(value, at, inputs)
  let test: Expression
  if (comparison !== undefined) test = compare(binder, comparison, value, element, at)
  else if (like !== undefined)
    test = callNumber(FUNCTION[like as 'like' | 'ilike'], [matchedText(value, inputs), element], at, inputs)
  else
    test = callOperator(
      operator,
      [REGEX_OPERATOR.test(operator) ? matchedText(value, inputs) : value, element],
      at,
      inputs,
      schema,
    )
  if (test.type.kind !== 'boolean') throw new SqlFailure('NOT_AN_ARRAY', ['operator to yield boolean'], at)
  const right =
    test.kind === 'call' && test.args.length === 2
      ? uncollated(unmarked(test.args[1] as Expression))
      : undefined
  if (right?.kind === 'column' || (right?.kind === 'call' && CASTS.has(right.function)))
    return { test: test as CallExpression, isNegated: not !== undefined }
  throw new SqlFailure('NOT_SUPPORTED', [`${operator} ${quantifier.toUpperCase()} on these types`, ''], at)
}

/** A plan serves all arrays up to the next of these lengths. The last is more than an access path looks up. */
const LENGTHS = [4, 16, 64, 256, 1_024, 4_096, 10_000]
const UNKNOWN_LENGTH = 16

function expectedLength(list: Expression, inputs: StatementInputs): number {
  if (list.kind === 'call' && CASTS.has(list.function))
    return expectedLength(list.args[0] as Expression, inputs)
  return list.kind === 'value' ? (assume(inputs, list.index, lengthClass) as number) : UNKNOWN_LENGTH
}

function lengthClass(value: Value): number {
  const most = LENGTHS.at(-1) as number
  const length =
    typeof value === 'string' ? value.split(',', most + 1).length : isList(value) ? value.length : 0
  return LENGTHS.find((bound) => length <= bound) ?? most + 1
}
