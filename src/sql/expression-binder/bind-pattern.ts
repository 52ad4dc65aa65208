/** Binding of pattern matching: LIKE, ILIKE, SIMILAR TO and the regular expression operators. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { negativeForm } from './bind-comparison.ts'
import { callNumber, callOperator } from './call.ts'
import { isArrayParameter, type StatementInputs } from './inputs.ts'
import { asPrinted } from './kept-padding.ts'
import { withPadding } from './padding.ts'
import type { Binder } from './scope.ts'

export function bindLike(
  binder: Binder,
  syntax: Extract<ExpressionSyntax, { readonly kind: 'like' }>,
): Expression {
  const { operator, isNegated, at } = syntax
  const { inputs } = binder.scope
  const text = matchedText(binder.bind(syntax.operand), inputs)
  const pattern = [syntax.pattern, ...(syntax.escape === null ? [] : [syntax.escape])].map((part) =>
    binder.bind(part),
  )
  // Its JSON text would be one pattern, so NOT LIKE would match every row.
  if (isArrayParameter(pattern[0] as Expression, inputs))
    throw new SqlFailure('ARRAY_AS_PATTERN', [operator.toUpperCase()], at)
  if (operator === 'similar') {
    const regex = callOperator('similar_to_escape', pattern, at, inputs)
    return callOperator(isNegated ? '!~' : '~', [text, regex], at, inputs)
  }
  refuseBytes(text, at, inputs)
  const isRewritten = inputs.environment.dialect === 'postgres' && pattern.length > 1
  const args = isRewritten ? [callOperator('like_escape', pattern, at, inputs)] : pattern
  const found = callNumber(FUNCTION[operator], [text, ...args], at, inputs)
  return isNegated ? negativeForm(found, binder) : found
}

export const REGEX_OPERATOR = /^!?~\*?$/

/** The left operand of a pattern operator. */
export function matchedText(text: Expression, inputs: StatementInputs): Expression {
  return inputs.environment.dialect === 'postgres' ? withPadding(asPrinted(text, inputs.environment)) : text
}

/** Throws SqlFailure for the operand of LIKE or ILIKE that only PostgreSQL accepts. */
export function refuseBytes({ type }: Expression, at: number, inputs: StatementInputs): void {
  if (inputs.environment.dialect === 'postgres' && type.kind === 'bytes')
    throw new SqlFailure('NOT_SUPPORTED', ['LIKE on bytea', 'use position() or substring()'], at)
}
