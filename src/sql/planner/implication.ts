/**
 * Predicate implication: whether the conditions of a statement prove the predicate of a partial index, by the rules of
 * PostgreSQL. The answer may be a wrong "no", but never a wrong "yes".
 */

import { columnsOf, type Expression } from '../expression/expression.ts'
import { comparisonOf } from '../expression-binder/conditions.ts'
import { isIntegerType } from '../functions/function.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { compareValues } from '../types/compare.ts'
import { isSameType } from '../types/compatibility.ts'
import type { SqlType } from '../types/sql-type.ts'
import { isList, type Value } from '../types/value.ts'

/** The comparisons of a condition with a part of a predicate that one proof may try. Planning cannot pause. */
export const PAIRS_MAX = 1_000

/** Relates the parts of a statement to those of one stored predicate. */
export interface PredicateMatcher {
  isSame(query: Expression, stored: Expression): boolean
  constantOf(stored: Expression): Value | undefined
  /** Whether a part of the statement that uses no column passes the test in every execution. */
  holds(part: Expression, test: (value: Value) => boolean): boolean
}

/** A condition that is known or required to be true, or else false. */
interface Claim {
  readonly condition: Expression
  readonly isTrue: boolean
}

/** The outcomes of a comparison, as bits. An operator is the set of those for which it is true. */
const [LESS, EQUAL, GREATER] = [1, 2, 4]
const ANY_ORDER = LESS | EQUAL | GREATER
const OUTCOMES = {
  '<': LESS,
  '<=': LESS | EQUAL,
  '=': EQUAL,
  '<>': LESS | GREATER,
  '>=': GREATER | EQUAL,
  '>': GREATER,
  in: EQUAL,
} as const

/** `left` has one of these outcomes with all of `right`, or for EQUAL with any. */
interface Ordering {
  readonly left: Expression
  readonly outcomes: number
  readonly right: readonly Expression[]
  /** The only item of `right` is an array, which stands for its elements. */
  readonly isArray: boolean
}

export function implies(
  conditions: readonly Expression[],
  predicate: Expression,
  matcher: PredicateMatcher,
): boolean {
  const given = conditions.map((condition) => claimOf(condition, true))
  return new Proof(matcher).fromAll(given, claimOf(predicate, true))
}

/** Whether two conditions select the same rows. */
export function isEquivalent(query: Expression, stored: Expression, matcher: PredicateMatcher): boolean {
  return isSameClaim(claimOf(query, true), claimOf(stored, true), matcher)
}

function claimOf(condition: Expression, isTrue: boolean): Claim {
  if (condition.kind !== 'call') return { condition, isTrue }
  const { function: number, args } = condition
  if (number === FUNCTION.not) return claimOf(args[0] as Expression, !isTrue)
  // The negations of IS TRUE and IS FALSE also hold for NULL.
  const isTest = isTrue && (number === FUNCTION.isTrue || number === FUNCTION.isFalse)
  return isTest ? claimOf(args[0] as Expression, number === FUNCTION.isTrue) : { condition, isTrue }
}

function isSameClaim(given: Claim, wanted: Claim, matcher: PredicateMatcher): boolean {
  if (given.isTrue === wanted.isTrue && matcher.isSame(given.condition, wanted.condition)) return true
  const [known, needed] = [truthTestOf(given), truthTestOf(wanted)]
  const truth = matcher.constantOf(needed.right[0] as Expression)
  if (typeof truth === 'boolean' && matcher.isSame(known.left, needed.left)) {
    const expected = truth === (known.outcomes === needed.outcomes)
    return matcher.holds(known.right[0] as Expression, (value) => value === expected)
  }
  return hasSameOperands(orderingOf(given), orderingOf(wanted), matcher, (a, b) => a === b)
}

/** Reads a claim as a comparison with a truth value, so that NOT x, x = false and x <> true are alike. */
function truthTestOf(claim: Claim): Ordering {
  const ordering = orderingOf(claim)
  const { outcomes, right } = ordering
  const isTruthTest =
    (outcomes === EQUAL || outcomes === (LESS | GREATER)) &&
    right.length === 1 &&
    right[0]?.type.kind === 'boolean'
  return isTruthTest ? ordering : asWhole(claim)
}

function asWhole({ condition, isTrue }: Claim): Ordering {
  const truth: Expression = { kind: 'constant', type: condition.type, value: isTrue }
  return { left: condition, outcomes: EQUAL, right: [truth], isArray: false }
}

/** Whether both compare the same two operands, in either order, with outcomes that fit. */
function hasSameOperands(
  known: Ordering,
  needed: Ordering,
  matcher: PredicateMatcher,
  fits: (known: number, needed: number) => boolean,
): boolean {
  if (known.isArray || needed.isArray || known.right.length !== 1 || needed.right.length !== 1) return false
  return [known, mirrored(known)].some(
    ({ left, outcomes, right }) =>
      fits(outcomes, needed.outcomes) &&
      matcher.isSame(left, needed.left) &&
      matcher.isSame(right[0] as Expression, needed.right[0] as Expression),
  )
}

function isSubset(outcomes: number, others: number): boolean {
  return (outcomes & ~others) === 0
}

/** An operand without columns comes last. */
function orderingOf({ condition, isTrue }: Claim): Ordering {
  const signed = (outcomes: number): number => (isTrue ? outcomes : ANY_ORDER - outcomes)
  if (condition.kind === 'call' && condition.function === CONTAINER.inArray) {
    const [left, array] = condition.args as [Expression, Expression]
    return { left, outcomes: signed(EQUAL), right: [array], isArray: true }
  }
  const comparison = comparisonOf(condition)
  if (comparison === null || comparison.operator === 'is null') return asWhole({ condition, isTrue })
  const { left, operator, right } = comparison
  const ordering = { left, outcomes: signed(OUTCOMES[operator]), right, isArray: false }
  return right.length === 1 && columnsOf(left).size === 0 ? mirrored(ordering) : ordering
}

function mirrored({ left, outcomes, right }: Ordering): Ordering {
  const swapped = (outcomes & EQUAL) | (outcomes & LESS ? GREATER : 0) | (outcomes & GREATER ? LESS : 0)
  return { left: right[0] as Expression, outcomes: swapped, right: [left], isArray: false }
}

/** The operands of AND or OR, of which all or any are claimed. Null for another condition. */
function operandsOf({
  condition,
  isTrue,
}: Claim): { readonly areAll: boolean; readonly claims: Claim[] } | null {
  if (
    condition.kind !== 'call' ||
    (condition.function !== FUNCTION.and && condition.function !== FUNCTION.or)
  )
    return null
  const claims = condition.args.slice(0, PAIRS_MAX + 1).map((arg) => claimOf(arg, isTrue))
  return claims.length > PAIRS_MAX
    ? null
    : { areAll: isTrue === (condition.function === FUNCTION.and), claims }
}

/** The same for a list, which is an OR of equalities. */
function itemsOf({ condition, isTrue }: Claim): ReturnType<typeof operandsOf> {
  if (condition.kind !== 'call' || condition.function !== FUNCTION.in || condition.args.length > PAIRS_MAX)
    return null
  const [left, ...items] = condition.args as [Expression, ...Expression[]]
  const equality = (item: Expression): Expression => ({
    ...condition,
    function: FUNCTION.equal,
    args: [left, item],
  })
  return { areAll: !isTrue, claims: items.map((item) => ({ condition: equality(item), isTrue })) }
}

class Proof {
  readonly #matcher: PredicateMatcher
  #pairs = 0

  constructor(matcher: PredicateMatcher) {
    this.#matcher = matcher
  }

  fromAll(given: readonly Claim[], wanted: Claim): boolean {
    const needed = operandsOf(wanted)
    if (needed?.areAll) return needed.claims.every((each) => this.fromAll(given, each))
    if (given.some((each) => this.#fromOne(each, wanted))) return true
    // Different conditions may prove different parts of a branch, or exclude different items of a list.
    const parts =
      given.length > 1 && this.#pairs < PAIRS_MAX
        ? (needed ?? (wanted.isTrue ? null : itemsOf(this.#asList(wanted))))
        : null
    return parts?.claims[parts.areAll ? 'every' : 'some']((each) => this.fromAll(given, each)) === true
  }

  #fromOne(given: Claim, wanted: Claim): boolean {
    if (++this.#pairs > PAIRS_MAX) return false
    if (isSameClaim(given, wanted, this.#matcher)) return true
    const needed = operandsOf(wanted)
    const known = operandsOf(given) ?? (needed === null || !given.isTrue ? null : itemsOf(given))
    if (known?.areAll) return this.fromAll(known.claims, wanted)
    if (known !== null) return known.claims.every((each) => this.fromAll([each], wanted))
    if (needed !== null) return needed.claims.some((each) => this.fromAll([given], each))
    const { condition, isTrue } = wanted
    if (condition.kind === 'call' && condition.function === FUNCTION.isNull)
      return !isTrue && this.#excludesNull(given, condition.args[0] as Expression)
    return this.#follows(orderingOf(given), orderingOf(wanted))
  }

  /** Turns the array of a predicate into a list. */
  #asList(wanted: Claim): Claim {
    const { condition } = wanted
    if (condition.kind !== 'call' || condition.function !== CONTAINER.inArray) return wanted
    const [operand, array] = condition.args as [Expression, Expression]
    const [values = null, { type }] = [this.#matcher.constantOf(array), array]
    if (type.kind !== 'array' || !isList(values) || values.length > PAIRS_MAX) return wanted
    const items = values.map((value): Expression => ({ kind: 'constant', type: type.element, value }))
    return { ...wanted, condition: { ...condition, function: FUNCTION.in, args: [operand, ...items] } }
  }

  #excludesNull({ condition, isTrue }: Claim, stored: Expression): boolean {
    const isNullWith = (part: Expression): boolean =>
      this.#matcher.isSame(part, stored) || strictOperands(part).some(isNullWith)
    if (condition.kind !== 'call') return isNullWith(condition)
    const [operand, array] = condition.args as [Expression, Expression]
    if (condition.function === FUNCTION.isNull) return !isTrue && isNullWith(operand)
    if (condition.function !== CONTAINER.inArray) return isNullWith(condition)
    // A comparison with an empty array is false even for NULL.
    return (
      isNullWith(operand) &&
      (isTrue || this.#matcher.holds(array, (value) => isList(value) && value.length > 0))
    )
  }

  #follows(known: Ordering, needed: Ordering): boolean {
    const matcher = this.#matcher
    const limits = needed.right.map((limit) => matcher.constantOf(limit))
    if (limits.includes(undefined)) return hasSameOperands(known, needed, matcher, isSubset)
    const values = (needed.isArray ? limits[0] : limits) as Value
    if (!isList(values) || !values.every(isComparable) || !matcher.isSame(known.left, needed.left))
      return false
    const typeOf = ({ isArray }: Ordering, { type }: Expression): SqlType =>
      isArray && type.kind === 'array' ? type.element : type
    const isAlike = (part: Expression): boolean =>
      needed.right.every((limit) => isComparedAlike(typeOf(needed, limit), typeOf(known, part)))
    if (values.length === 0 || known.right.length > PAIRS_MAX || !known.right.every(isAlike)) return false
    const [given, wanted] = [known.outcomes, needed.outcomes]
    const proves = (value: Value, limit: Value): boolean =>
      isComparable(value) &&
      isSubset(outcomesAt(given, compareValues(value, limit as NonNullable<Value>)), wanted)
    // The tests of a cached plan run at each use, so those of long arrays give up.
    const holds = (part: Expression, each: 'every' | 'some', test: (value: Value) => boolean): boolean =>
      ++this.#pairs <= PAIRS_MAX &&
      matcher.holds(part, (value) =>
        known.isArray
          ? isList(value) && value.length * values.length <= PAIRS_MAX && value[each](test)
          : test(value),
      )
    const ofLimits = wanted === EQUAL ? 'some' : 'every'
    if (given === EQUAL)
      return known.right.every((part) =>
        holds(part, 'every', (value) => values[ofLimits]((limit) => proves(value, limit))),
      )
    return values[ofLimits]((limit) =>
      known.right.some((part) => holds(part, 'some', (value) => proves(value, limit))),
    )
  }
}

/** A comparison of rows or arrays can be NULL although neither is. */
function isComparable(value: Value): value is NonNullable<Value> {
  return value !== null && !isList(value)
}

/** How x can compare with b, given its `outcomes` with a, and the order of a and b. */
function outcomesAt(outcomes: number, order: number): number {
  if (order === 0) return outcomes
  const [side, otherSide] = order < 0 ? [LESS, GREATER] : [GREATER, LESS]
  return outcomes & otherSide ? ANY_ORDER : side
}

const STRICT_NAMES = /^(?:[-+*/%]|~\*?|!~\*?|->>?|@>|<@|&&|\?|i?like|lower|upper|length|btrim|abs|collated)$/

/** The operands that make the call NULL if they are. Rows are left out, because IS NULL looks at their fields. */
function strictOperands(part: Expression): readonly Expression[] {
  if (part.kind !== 'call' || part.args.some(({ type }) => type.kind === 'record')) return []
  const { function: number, args } = part
  const operator = comparisonOf(part)?.operator
  if (operator === 'in' || CASTS.has(number)) return args.slice(0, 1)
  if (operator !== undefined) return operator === 'is null' ? [] : args
  return part.routine === undefined && STRICT_NAMES.test(functionOf(number).name) ? args : []
}

/** Drivers declare a parameter as varchar, or by the size of its value, where the predicate has text or an int. */
function isComparedAlike(a: SqlType, b: SqlType): boolean {
  const isPlainText = (type: SqlType): boolean =>
    type.kind === 'text' && (type.variant ?? 'varchar') === 'varchar'
  const isNumeric = ({ kind }: SqlType): boolean => kind === 'numeric'
  return isSameType(a, b) || [isIntegerType, isPlainText, isNumeric].some((test) => test(a) && test(b))
}
