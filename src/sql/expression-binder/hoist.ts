/**
 * Constant hoisting: extracts the subexpressions that are the same for all rows. They are computed once, on the node
 * that plans the statement, and sent as values. Write plans therefore contain only what Q2 allows, and equal statements
 * yield equal plans.
 */

import { evaluateOnce, inputOfCast } from '../expression/compile.ts'
import { type CallExpression, columnsOf, type EvalFrame, type Expression } from '../expression/expression.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { canCast } from '../types/postgres/cast-rules.ts'
import type { Value } from '../types/value.ts'
import { condition } from './coerce.ts'
import type { ExpressionUses } from './inputs.ts'

/** Functions that may skip arguments after the first. Those could fail, so they must not be computed early. */
const LAZY = new Set<number>([FUNCTION.case, FUNCTION.switch, FUNCTION.coalesce])

/** Each hoisted expression repeats its guards, so a long chain of constants would take quadratic work. */
const MAX_GUARDS = 100
/** All constants of a subquery repeat these, and it can have thousands. */
const MAX_SUBQUERY_GUARDS = 4

export function isLazyCall(call: CallExpression): boolean {
  return LAZY.has(call.function)
}

/** Carries the guards of OR into subqueries, as in $1 = '' OR id IN (SELECT … WHERE n = CAST($1 AS INT)). */
export interface SubqueryGuards {
  /** The conditions without which the enclosing subquery does not run. */
  readonly enclosing: readonly Expression[]
  /** Receives the same for each subquery in the expression, by its index. */
  readonly found: Map<number, readonly Expression[]>
}

/**
 * Value k of the result is taken[k] evaluated on the statement's inputs. Stable functions such as NOW() are hoisted
 * only if `withStable` is set, and volatile ones such as SNOWFLAKE_ID() never. With `isLazy`, the expression may never
 * be reached, so only its literals are hoisted.
 */
export function hoist(
  expression: Expression,
  taken: Expression[],
  withStable = false,
  isLazy = false,
  subqueries?: SubqueryGuards,
): Expression {
  return new Hoist(taken, withStable, subqueries).apply(expression, isLazy, subqueries?.enclosing)
}

/** The values that the result of hoist() refers to. */
export function evaluateHoisted(taken: readonly Expression[], frame: EvalFrame): Value[] {
  return taken.map((expression) => evaluateOnce(expression, frame))
}

class Hoist {
  readonly #taken: Expression[]
  readonly #withStable: boolean
  readonly #subqueries: SubqueryGuards | undefined
  readonly #fixed = new Map<Expression, boolean>()

  constructor(taken: Expression[], withStable: boolean, subqueries: SubqueryGuards | undefined) {
    this.#subqueries = subqueries
    this.#taken = taken
    this.#withStable = withStable
  }

  /** `guards` are column-free conditions that must hold for `expression` to be evaluated at all. */
  apply(expression: Expression, isLazy: boolean, guards: readonly Expression[] = []): Expression {
    if (expression.kind === 'column') return expression
    if (isLazy ? isLiteral(expression) : this.#isFixed(expression)) return this.#take(expression, guards)
    if (expression.kind !== 'call') return expression
    if (expression.subquery !== undefined) this.#noteSubquery(expression.subquery, guards)
    const skips = isLazyCall(expression)
    let open = guards
    const args = expression.args.map((arg, at) => {
      const applied = this.apply(arg, isLazy || (skips && at > 0), open)
      const need = this.#guardOf(expression, arg)
      // Hoisted expressions keep the array of their guards, so it must not change.
      if (need !== null && open.length < MAX_GUARDS) open = [...open, need]
      return applied
    })
    return { ...expression, args }
  }

  /** The guards of AND do not count, because the planner may run a subquery before the other conjuncts. */
  #noteSubquery(index: number, guards: readonly Expression[]): void {
    if (this.#subqueries === undefined) return
    const { enclosing, found } = this.#subqueries
    // An alias or BETWEEN can repeat a subquery, whose one plan must then serve all uses.
    found.set(index, found.has(index) ? enclosing : guards.filter(isGuardOfOr).slice(0, MAX_SUBQUERY_GUARDS))
  }

  #take(expression: Expression, guards: readonly Expression[]): Expression {
    const { type } = expression
    this.#taken.push(
      expression.kind === 'call' && guards.length > 0 ? guarded(expression, guards) : expression,
    )
    return { kind: 'value', type, index: this.#taken.length - 1 }
  }

  /**
   * The condition under which the arguments after `arg` are evaluated. In $1 = '' OR id = CAST($1 AS INT), it is that
   * $1 is not empty.
   */
  #guardOf({ function: number }: CallExpression, arg: Expression): Expression | null {
    const decisive =
      number === FUNCTION.or ? FUNCTION.isTrue : number === FUNCTION.and ? FUNCTION.isFalse : null
    if (decisive === null || !this.#isFixed(arg)) return null
    return condition(FUNCTION.not, [condition(decisive, [arg])])
  }

  #isFixed(expression: Expression): boolean {
    if (expression.kind !== 'call') return expression.kind !== 'column'
    const known = this.#fixed.get(expression)
    if (known !== undefined) return known
    const { stability } = functionOf(expression.function)
    const isStable = stability === 'always' || (stability === 'statement' && this.#withStable)
    const isFixed =
      isStable &&
      !expression.readsAccounts &&
      !expression.readsChangedPath &&
      expression.args.every((arg) => this.#isFixed(arg))
    this.#fixed.set(expression, isFixed)
    return isFixed
  }
}

function isGuardOfOr(guard: Expression): boolean {
  return ((guard as CallExpression).args[0] as CallExpression).function === FUNCTION.isTrue
}

/** Yields NULL if a guard fails: an earlier operand has then decided the result. */
function guarded(expression: Expression, guards: readonly Expression[]): Expression {
  const [first] = guards
  const need = guards.length === 1 && first !== undefined ? first : condition(FUNCTION.and, guards)
  const nothing: Expression = { kind: 'constant', type: expression.type, value: null }
  return { kind: 'call', type: expression.type, function: FUNCTION.case, args: [need, expression, nothing] }
}

/** Casts of literals are always hoisted: 'abc'::INT fails even if no row reaches it. */
export function isLiteral(expression: Expression): boolean {
  if (expression.kind !== 'call') return true
  const [arg] = expression.args
  if (arg?.kind === 'value' && arg.isVariable === true && !canCast(arg.type, expression.type, 'implicit'))
    return false
  return CASTS.has(expression.function) && (arg?.kind === 'value' || arg?.kind === 'constant')
}

export function computesWithVariable(expression: Expression): boolean {
  return hasCall(expression, ({ args }) =>
    args.some((arg) => arg.kind === 'value' && arg.isVariable === true),
  )
}

/** Q2: whether the expression may appear in a write plan unchanged. */
export function isFrozen(expression: Expression): boolean {
  return !hasCall(expression, ({ function: number }) => !functionOf(number).isFrozen)
}

/** Whether the expression calls a stable or volatile function, such as NOW() or an id generator. */
export function usesStatementContext(expression: Expression): boolean {
  return hasCall(expression, ({ function: number }) => functionOf(number).stability !== 'always')
}

/** Whether each evaluation can return a different result. */
export function isVolatile(expression: Expression): boolean {
  return hasCall(expression, ({ function: number }) => functionOf(number).stability === 'never')
}

/** F4: whether it has a subquery or another call that may wait, which only some operators can evaluate. */
export function maySuspend(expression: Expression): boolean {
  return hasCall(expression, ({ function: number }) => functionOf(number).waits)
}

/** F22: whether it should be evaluated where its row can be suspended, although it does not have to be. */
export function hasLongCall(expression: Expression): boolean {
  return hasCall(expression, ({ function: number }) => functionOf(number).isLong)
}

/**
 * F22: adds the long calls of a hoisted expression to `uses`, each after those in its arguments, and the casts of its
 * inputs. `shared` is the input of an expression that many inputs share.
 */
export function noteLongConstants(expression: Expression, uses: ExpressionUses, shared?: number): void {
  if (expression.kind !== 'call') return
  const input = inputOfCast(expression)
  if (input !== -1) {
    uses.inputCasts ??= []
    uses.inputCasts.push({ cast: expression, input: shared ?? input })
    return
  }
  for (const arg of expression.args) noteLongConstants(arg, uses, shared)
  if (!functionOf(expression.function).isLong || isVolatile(expression) || columnsOf(expression).size > 0)
    return
  uses.longConstants ??= []
  uses.longConstants.push(expression)
}

export function hasCall(expression: Expression, holds: (call: CallExpression) => boolean): boolean {
  if (expression.kind !== 'call') return false
  return holds(expression) || expression.args.some((arg) => hasCall(arg, holds))
}

/** Rewrites `expression` from the top down, replacing each node for which `other` returns an expression. */
export function rewriteExpression(
  expression: Expression,
  other: (part: Expression) => Expression | null,
): Expression {
  const found = other(expression)
  if (found !== null) return found
  if (expression.kind !== 'call') return expression
  return { ...expression, args: expression.args.map((arg) => rewriteExpression(arg, other)) }
}
