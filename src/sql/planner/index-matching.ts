/**
 * Index matching: whether an expression of a query is the key of an expression index, and whether a query's conditions
 * imply the predicate of a partial index. The answer may be a wrong "no", but never a wrong "yes".
 */

import { ByteWriter } from '../../lib/byte-writer.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { SqlFailure } from '../errors/failure.ts'
import { evaluateOnce } from '../expression/compile.ts'
import { type CallExpression, type Expression, nodesOf } from '../expression/expression.ts'
import { callsSameRoutine } from '../expression/routine-access.ts'
import { immutableContext } from '../expression/row-context.ts'
import { type ComparisonOperator, comparisonOf, conjunctsOf, isOr } from '../expression-binder/conditions.ts'
import { rewriteExpression, usesStatementContext } from '../expression-binder/hoist.ts'
import { assume, type StatementInputs } from '../expression-binder/inputs.ts'
import { QueryMeter } from '../expression-binder/query-meter.ts'
import { isIntegerType } from '../functions/function.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import type { IndexDefinition, StoredExpression } from '../schema/definition.ts'
import { compareValues } from '../types/compare.ts'
import { isSameType } from '../types/compatibility.ts'
import { tryJsonPath } from '../types/postgres/jsonpath/canonical.ts'
import { isJsonPath, type SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { writeValue } from '../types/value-codec.ts'
import { OperandMeter } from './estimate-basis.ts'

/** Whether a part of the query that uses no column passes `test` in every execution of the plan. */
export type ValueTest = (part: Expression, test: (value: Value) => boolean) => boolean

/** Conditions times conjuncts of a predicate. Planning cannot pause. */
const PAIRS_MAX = 1_000
/** The key at position n of an index stands in the rewritten query as the column with this number plus n. */
const FIRST_KEY_COLUMN = 60_000
/** Probes run whenever the plan is used. */
const MAX_PROBES = 1_000
const MAX_PROBED_NODES = 40

/** For a plan that is used once, with these values. */
export function testOfValues(values: readonly Value[]): ValueTest {
  return (part, test) => {
    if (part.kind === 'constant') return test(part.value)
    return part.kind === 'value' && test(values[part.index] ?? null)
  }
}

/** For a cached plan, which then depends on the answer. `taken` are its hoisted expressions. */
export function testOfInputs(inputs: StatementInputs, taken: readonly Expression[] | null): ValueTest {
  return (part, test) => {
    if (part.kind === 'constant') return test(part.value)
    // A call in a hoisted condition refers to slots, not to inputs.
    if (part.kind === 'call' && taken !== null) return false
    if (part.kind === 'value' && part.isOuter === true) return false
    const source = part.kind === 'value' && taken !== null ? taken[part.index] : part
    if (source === undefined || nodesOf(source) > MAX_PROBED_NODES || !isComputable(source)) return false
    // Only the inference of ON CONFLICT, which has nothing hoisted, must not give up.
    const isOptional = taken !== null
    if (
      usesStatementContext(source) ||
      (isOptional && source.kind === 'call' && inputs.assumptions.length > MAX_PROBES)
    )
      return false
    return assume(inputs, 0, probeOf(source, test, isOptional ? OperandMeter : QueryMeter)) === true
  }
}

/** Whether it needs neither a row nor the gateway's context. */
function isComputable(part: Expression): boolean {
  if (part.kind !== 'call') return part.kind !== 'column'
  return (part.args.length === 1 || functionOf(part.function).isFrozen) && part.args.every(isComputable)
}

function probeOf(
  source: Expression,
  test: (value: Value) => boolean,
  ProbeMeter: new () => Meter,
): (value: Value, values: readonly Value[]) => boolean {
  if (source.kind === 'value') return (_value, values) => test(values[source.index] as Value)
  return (_value, values) => {
    try {
      return test(evaluateOnce(source, { values, context: immutableContext(new ProbeMeter()) }))
    } catch (error) {
      if (error instanceof SqlFailure) return false
      throw error
    }
  }
}

/** The column ids of the keys, with a stand-in for each expression. */
export function keyColumns({ columns }: Pick<IndexDefinition, 'columns'>): readonly number[] {
  return columns.includes(0) ? columns.map((id, at) => id || FIRST_KEY_COLUMN + at) : columns
}

/** Replaces each key expression of the index by its stand-in. */
export function withKeyColumns(
  expression: Expression,
  { keys = [] }: Pick<IndexDefinition, 'keys'>,
  holds: ValueTest,
): Expression {
  return rewriteExpression(expression, (part) => {
    if (part.kind !== 'call') return part
    const at = keys.findIndex((key) => key.expression !== undefined && isStored(part, key.expression, holds))
    return at < 0 ? null : { kind: 'column', type: part.type, column: FIRST_KEY_COLUMN + at }
  })
}

export function isStored(
  query: Expression,
  { expression, values }: StoredExpression,
  holds: ValueTest,
): boolean {
  return new Matcher(values, holds).isSame(query, expression)
}

/** Whether every row that satisfies all `conditions` is in the index. */
export function coversRows(
  { predicate }: IndexDefinition,
  conditions: readonly Expression[],
  holds: ValueTest,
): boolean {
  return (
    predicate === undefined || new Matcher(predicate.values, holds).implies(conditions, predicate.expression)
  )
}

/** Returns a test of whether a condition is one of the predicate's conjuncts, and so holds for every entry. */
export function isInPredicate(
  { expression, values }: StoredExpression,
  holds: ValueTest,
): (condition: Expression) => boolean {
  const matcher = new Matcher(values, holds)
  const conjuncts = conjunctsOf(expression)
  let pairs = 0
  return (condition) =>
    pairs < PAIRS_MAX &&
    conjuncts.some((stored) => ++pairs <= PAIRS_MAX && matcher.isEquivalent(condition, stored))
}

const SATISFIES: Readonly<Partial<Record<ComparisonOperator, (order: number) => boolean>>> = {
  '=': (order) => order === 0,
  in: (order) => order === 0,
  '<>': (order) => order !== 0,
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
}

/** Compares parts of a query with parts of one stored expression. */
class Matcher {
  readonly #values: readonly Value[]
  readonly #holds: ValueTest
  #pairs = 0

  constructor(values: readonly Value[], holds: ValueTest) {
    this.#values = values
    this.#holds = holds
  }

  isSame(query: Expression, stored: Expression): boolean {
    if (stored.kind === 'column') return query.kind === 'column' && query.column === stored.column
    if (!isSameType(query.type, stored.type)) return false
    if (stored.kind !== 'call') {
      const wanted = this.#valueOf(stored) as Value
      return this.#holds(query, (value) => isIndistinguishable(value, wanted))
    }
    return (
      query.kind === 'call' &&
      query.function === stored.function &&
      callsSameRoutine(query, stored) &&
      query.args.length === stored.args.length &&
      query.args.every((arg, at) => this.isSame(arg, this.#argumentOf(stored, at, arg)))
    )
  }

  /** Older definitions hold a JSON path as the text that was written. */
  #argumentOf(stored: CallExpression, at: number, { type }: Expression): Expression {
    const arg = stored.args[at] as Expression
    const isPath = isJsonPath(type) && functionOf(stored.function).name.startsWith('jsonb_path_')
    const value = isPath ? tryJsonPath(this.#valueOf(arg)) : null
    return value === null ? arg : { kind: 'constant', type, value }
  }

  /** Whether two conditions select the same rows. */
  isEquivalent(query: Expression, stored: Expression): boolean {
    const [given, wanted] = [truthOf(query), truthOf(stored)]
    return this.isSame(given.operand, wanted.operand) && this.isSame(given.truth, wanted.truth)
  }

  implies(conditions: readonly Expression[], predicate: Expression): boolean {
    return conjunctsOf(predicate).every(
      (wanted) =>
        conditions.some((given) => ++this.#pairs <= PAIRS_MAX && this.#follows(wanted, given)) ||
        (wanted.kind === 'call' &&
          isOr(wanted) &&
          wanted.args.some((branch) => this.implies(conditions, branch))),
    )
  }

  #follows(wanted: Expression, given: Expression): boolean {
    if (this.isEquivalent(given, wanted)) return true
    const known = comparisonOf(given)
    if (known === null || known.operator === 'is null') return false
    const isNegated = wanted.kind === 'call' && wanted.function === FUNCTION.not
    const needed = comparisonOf(isNegated ? (wanted.args[0] as Expression) : wanted)
    if (
      needed === null ||
      isNegated !== (needed.operator === 'is null') ||
      !this.isSame(known.left, needed.left)
    )
      return false
    // No comparison is true for NULL.
    if (isNegated) return true
    const limits = needed.right.map((limit) => this.#valueOf(limit))
    const satisfies =
      SATISFIES[
        known.operator === '=' || known.operator === 'in'
          ? needed.operator
          : boundFor(known.operator, needed.operator)
      ]
    if (satisfies === undefined || limits.some((limit) => limit === undefined || limit === null)) return false
    return known.right.every(
      (part) =>
        needed.right.every(({ type }) => isComparedAlike(type, part.type)) &&
        ++this.#pairs <= PAIRS_MAX &&
        this.#holds(
          part,
          (value) =>
            value !== null &&
            limits.some((limit) => satisfies(compareValues(value, limit as NonNullable<Value>))),
        ),
    )
  }

  #valueOf(stored: Expression): Value | undefined {
    if (stored.kind === 'constant') return stored.value
    return stored.kind === 'value' ? this.#values[stored.index] : undefined
  }
}

/** Drivers declare a parameter as varchar, or by the size of its value, where the predicate has text or an int. */
function isComparedAlike(a: SqlType, b: SqlType): boolean {
  const isPlainText = (type: SqlType): boolean =>
    type.kind === 'text' && (type.variant ?? 'varchar') === 'varchar'
  return isSameType(a, b) || [a, b].every(isIntegerType) || [a, b].every(isPlainText)
}

/** How a must compare with b, so that x `known` a implies x `needed` b. 'is null' means that it never does. */
function boundFor(known: ComparisonOperator, needed: ComparisonOperator): ComparisonOperator {
  if (known === '<>' || needed === '<>' || known[0] !== needed[0]) return 'is null'
  const isStrict = known.length === 1
  return isStrict ? (`${known}=` as ComparisonOperator) : needed
}

/** Reads a condition as operand = truth, so that NOT x, x IS FALSE and x = false are alike. */
function truthOf(condition: Expression): { readonly operand: Expression; readonly truth: Expression } {
  const constant = (value: boolean): Expression => ({ kind: 'constant', type: condition.type, value })
  const [operand, truth] = condition.kind === 'call' ? condition.args : []
  if (condition.kind === 'call' && operand !== undefined) {
    const number = condition.function
    if (number === FUNCTION.equal && truth?.type.kind === 'boolean') return { operand, truth }
    if (number === FUNCTION.isTrue) return { operand, truth: constant(true) }
    if (number === FUNCTION.isFalse || number === FUNCTION.not) return { operand, truth: constant(false) }
  }
  return { operand: condition, truth: constant(true) }
}

/** Equal values, such as 1 month and 30 days, can still give different results. */
function isIndistinguishable(a: Value, b: Value): boolean {
  if (typeof a !== 'object' || typeof b !== 'object') return Object.is(a, b)
  const [first, second] = [new ByteWriter(), new ByteWriter()]
  writeValue(first, a)
  writeValue(second, b)
  return first.finish().equals(second.finish())
}
