/** Closures (F5): expressions of PL/pgSQL that are evaluated without a statement, because they use no table. */

import { SqlFailure } from '../../../sql/errors/failure.ts'
import { compile } from '../../../sql/expression/compile.ts'
import { type Evaluate, type Expression, nodesOf } from '../../../sql/expression/expression.ts'
import { bind } from '../../../sql/expression-binder/bind.ts'
import { resolveUnknown } from '../../../sql/expression-binder/coerce.ts'
import { domainRoutines } from '../../../sql/expression-binder/domain-check.ts'
import { hasLongCall, isVolatile } from '../../../sql/expression-binder/hoist.ts'
import { inputsOf } from '../../../sql/expression-binder/inputs.ts'
import { withKeptPadding } from '../../../sql/expression-binder/kept-padding.ts'
import { bytesOfBound } from '../../../sql/expression-binder/plan-size.ts'
import { emptyScope } from '../../../sql/expression-binder/scope.ts'
import { cheapOperationOf } from '../../../sql/functions/arithmetic.ts'
import { FUNCTION } from '../../../sql/functions/function-numbers.ts'
import type { ExpressionSyntax } from '../../../sql/parser/query-syntax.ts'
import type { ParsedStatement } from '../../../sql/parser/syntax.ts'
import { bindsAlike, isBinaryCoercible } from '../../../sql/types/compatibility.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'
import type { Value } from '../../../sql/types/value.ts'
import type { StatementCall } from '../../call.ts'
import { compileOnVariables, isUpdatable } from './in-place-updates.ts'

/** A routine starts on top of the closures that call it. A statement with a large plan starts it on an empty stack. */
const CALLER_NODES_MAX = 32
const CHEAP_NODES_MAX = 16

export interface Closure {
  /** The variables that the expression uses, and the types for which it was bound. */
  readonly slots: readonly number[]
  readonly types: SqlType[]
  /** Null if the expression must run as a statement. */
  readonly code: CompiledExpression | null
}

export interface CompiledExpression {
  readonly evaluate: Evaluate
  readonly type: SqlType
  readonly literals: readonly Value[]
  /** It may use the node's reserved ids. */
  readonly isVolatile: boolean
  /** It does not use the cost meter, which would take longer than the expression itself. */
  readonly isCheap: boolean
  readonly mayPause: boolean
  readonly bytes: number
}

/** `types` are those of all variables. A closure adopts equal types, so that the next search finds it by identity. */
export function findClosure(closures: readonly Closure[], types: readonly SqlType[]): Closure | undefined {
  for (const closure of closures) {
    const { slots, types: own } = closure
    let at = 0
    for (; at < slots.length; at++) {
      const type = types[slots[at] as number] as SqlType
      if (type === own[at]) continue
      if (!bindsAlike(type, own[at] as SqlType)) break
      own[at] = type
    }
    if (at === slots.length) return closure
  }
  return undefined
}

/**
 * `variables` stand for the statement's parameters. Returns null if the expression needs anything that only a statement
 * has. That includes an error, which a statement confirms and redacts.
 */
export function compileExpression(
  syntax: ExpressionSyntax,
  { literals }: ParsedStatement,
  variables: readonly Expression[],
  target: number | undefined,
  authorize: () => StatementCall,
): CompiledExpression | null {
  try {
    const { environment, definitions } = authorize()
    const inputs = inputsOf(literals, [], undefined, environment, definitions)
    const bound = bind(syntax, { ...emptyScope(inputs), variables, hasClock: true })
    const expression = withKeptPadding(resolveUnknown(bound), environment)
    const { routines, volatileRoutines: _volatile, ...otherUses } = inputs.uses
    if (Object.keys(otherUses).length > 0) return null
    if (routines !== undefined && inputs.bound.calls > CALLER_NODES_MAX) return null
    // The binder may relabel a column, so only `variables` have the declared types.
    const mayUpdate = variables.some(
      (one) =>
        one.kind === 'column' &&
        one.column === target &&
        isUpdatable(one.type) &&
        domainRoutines(one.type, definitions).length === 0,
    )
    const cheap = nodesOf(expression) <= CHEAP_NODES_MAX ? compileIntegerArithmetic(expression) : null
    return {
      evaluate: cheap?.evaluate ?? compileOnVariables(expression, mayUpdate ? target : undefined),
      isCheap: cheap !== null,
      type: expression.type,
      literals: inputs.values,
      isVolatile: isVolatile(expression),
      mayPause: routines !== undefined || hasLongCall(expression),
      bytes: bytesOfBound(inputs) + inputs.meter.heldBytes,
    }
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

interface IntegerOperand {
  readonly evaluate: Evaluate
  /** The column of a plain variable, which is faster to read than to evaluate; otherwise -1. */
  readonly column: number
}

/** Returns null unless the expression only adds, subtracts and multiplies integers. */
function compileIntegerArithmetic(expression: Expression): IntegerOperand | null {
  if (expression.type.kind !== 'int' && expression.type.kind !== 'bigint') return null
  if (expression.kind !== 'call')
    return { evaluate: compile(expression), column: expression.kind === 'column' ? expression.column : -1 }
  const [left = null, right = null] = expression.args.map(compileIntegerArithmetic)
  if (expression.function === FUNCTION.cast)
    return expression.args.every(({ type }) => isBinaryCoercible(type, expression.type)) ? left : null
  const operation = cheapOperationOf(expression)
  if (operation === null || left === null || right === null) return null
  const evaluate: Evaluate = (row, frame) => {
    const a = left.column === -1 ? left.evaluate(row, frame) : row.at(left.column)
    const b = right.column === -1 ? right.evaluate(row, frame) : row.at(right.column)
    return a === null || b === null ? null : operation(a, b)
  }
  return { evaluate, column: -1 }
}
