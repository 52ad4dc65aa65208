/**
 * Padding of pattern operands. A pattern sees the padding of CHAR(n), which other functions do not, so its operand is
 * bound as NULLIF(concat(x), ''). Definitions of releases up to cluster version 17 have only concat(x), which makes an
 * empty string of NULL. Replicas must keep evaluating those as they are stored, so the database check reports them.
 */

import type { CallExpression, Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { parseExpressionText } from '../parser/name-text.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import type { StoredExpression } from '../schema/definition-parts.ts'
import { paddedLength } from '../types/postgres/text-growth.ts'
import { TEXT } from '../types/sql-type.ts'

/** The pattern operators that replicas evaluate. The last is that of LIKE ANY. */
const PATTERNS: readonly number[] = [FUNCTION.like, FUNCTION.ilike, CONTAINER.quantified]

function textCall(number: number, first: Expression, second: string): Expression {
  const args = [first, { kind: 'constant', type: TEXT, value: second } as const]
  return { kind: 'call', type: TEXT, function: number, args }
}

/** A padded value is never empty, so only NULL becomes NULL. */
export function withPadding(text: Expression): Expression {
  if (paddedLength(text.type) === 0) return text
  return textCall(FUNCTION.nullIf, textCall(FUNCTION.concat, text, 'UTC'), '')
}

/** The x of concat(x), whose last argument is a time zone. */
function concatenated(part: Expression | undefined): Expression | undefined {
  return part?.kind === 'call' && part.function === FUNCTION.concat && part.args.length === 2
    ? part.args[0]
    : undefined
}

/** Replaces the left operand of each pattern operator for which `other` returns an expression. */
function mapOperands(part: Expression, other: (operand: Expression) => Expression | undefined): Expression {
  if (part.kind !== 'call') return part
  const args = part.args.map((arg) => mapOperands(arg, other))
  const operand = PATTERNS.includes(part.function) ? other(args[0] as Expression) : undefined
  return { ...part, args: operand === undefined ? args : args.with(0, operand) }
}

/** The operands whose NULL the stored expression takes for an empty string, unless its text asks for that. */
export function operandsWithoutNull({ expression, source }: StoredExpression): readonly Expression[] {
  const found: Expression[] = []
  mapOperands(expression, (operand) => {
    const text = concatenated(operand)
    if (text !== undefined) found.push(text)
    return undefined
  })
  return found.length === 0 || source === undefined || callsConcat(source) ? [] : found
}

function callsConcat(source: string): boolean {
  let isFound = false
  walkSyntax(parseExpressionText(source).expression, null, (node) => {
    const syntax = node as ExpressionSyntax
    isFound ||= syntax.kind === 'call' && syntax.name === 'concat' && syntax.args.length === 1
    return null
  })
  return isFound
}

/** The expression as its text would be bound today. */
export function withCurrentPadding(stored: StoredExpression): StoredExpression {
  if (operandsWithoutNull(stored).length === 0) return stored
  const expression = mapOperands(stored.expression, (operand) => {
    const text = concatenated(operand)
    return text && withPadding(text)
  })
  return { ...stored, expression }
}

/** The expression without the calls that the binder has added, for a text that is bound again. */
export function withoutPadding(stored: StoredExpression): Expression {
  const isEmpty = (part: Expression | undefined): boolean =>
    (part?.kind === 'value' ? stored.values[part.index] : part?.kind === 'constant' && part.value) === ''
  return mapOperands(withCurrentPadding(stored).expression, (operand) => {
    const { function: number, args } = operand as CallExpression
    const text = number === FUNCTION.nullIf && isEmpty(args[1]) ? concatenated(args[0]) : undefined
    return text && paddedLength(text.type) > 0 ? text : undefined
  })
}
