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
import { conjunctsOf } from '../expression-binder/conditions.ts'
import { rewriteExpression, usesStatementContext } from '../expression-binder/hoist.ts'
import { assume, type StatementInputs } from '../expression-binder/inputs.ts'
import { QueryMeter } from '../expression-binder/query-meter.ts'
import { functionOf } from '../functions/function-table.ts'
import type { IndexDefinition, StoredExpression } from '../schema/definition.ts'
import { isSameType } from '../types/compatibility.ts'
import { tryJsonPath } from '../types/postgres/jsonpath/canonical.ts'
import { isJsonPath } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { writeValue } from '../types/value-codec.ts'
import { OperandMeter } from './estimate-basis.ts'
import { implies, isEquivalent, PAIRS_MAX, type PredicateMatcher } from './implication.ts'

/** Whether a part of the query that uses no column passes `test` in every execution of the plan. */
export type ValueTest = (part: Expression, test: (value: Value) => boolean) => boolean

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
    predicate === undefined || implies(conditions, predicate.expression, new Matcher(predicate.values, holds))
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
    conjuncts.some((stored) => ++pairs <= PAIRS_MAX && isEquivalent(condition, stored, matcher))
}

/** Compares parts of a query with parts of one stored expression. */
class Matcher implements PredicateMatcher {
  readonly #values: readonly Value[]
  readonly holds: ValueTest

  constructor(values: readonly Value[], holds: ValueTest) {
    this.#values = values
    this.holds = holds
  }

  isSame(query: Expression, stored: Expression): boolean {
    if (stored.kind === 'column') return query.kind === 'column' && query.column === stored.column
    if (!isSameType(query.type, stored.type)) return false
    if (stored.kind !== 'call') {
      const wanted = this.constantOf(stored) as Value
      return this.holds(query, (value) => isIndistinguishable(value, wanted))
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
    const value = isPath ? tryJsonPath(this.constantOf(arg)) : null
    return value === null ? arg : { kind: 'constant', type, value }
  }

  /** Undefined unless it is a constant. */
  constantOf(stored: Expression): Value | undefined {
    if (stored.kind === 'constant') return stored.value
    return stored.kind === 'value' ? this.#values[stored.index] : undefined
  }
}

/** Equal values, such as 1 month and 30 days, can still give different results. */
function isIndistinguishable(a: Value, b: Value): boolean {
  if (typeof a !== 'object' || typeof b !== 'object') return Object.is(a, b)
  const [first, second] = [new ByteWriter(), new ByteWriter()]
  writeValue(first, a)
  writeValue(second, b)
  return first.finish().equals(second.finish())
}
