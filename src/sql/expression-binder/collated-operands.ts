/**
 * Collated operands (D18, D20): wherever values are compared, sorted, grouped or used as keys, the binder converts
 * their text parts to the type `collated`, unless bytes give the same result. comparisonOrder() makes that decision
 * for every type and every use, so operators, containers and indexes need no knowledge of collations.
 */

import { must } from '../../lib/assert.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { isNondeterministic } from '../collation/orders.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import { type CollationUse, parameterAt } from '../functions/function.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { caseFormsOf, mapsCase } from '../functions/postgres/case-forms.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { type CollationScope, defaultCollation, hasCollations } from '../schema/collations.ts'
import { collatedType, orderOfParts, textPartsOf } from '../types/collated-parts.ts'
import { type Collation, declaredCollation, elementOf, type SqlType, TEXT } from '../types/sql-type.ts'
import { derivedCollation, mergedCollation } from './collation.ts'

/**
 * The order (collated-parts.ts) in which the operands are compared. They have one type, or are arrays of that. Throws
 * SqlFailure if their collations conflict.
 */
export function comparisonOrder(
  operands: readonly Expression[],
  use: CollationUse,
  scope: CollationScope,
  at = -1,
): string {
  const type = operands[0]?.type
  const { environment } = scope
  if (type === undefined || !hasCollations(environment)) return ''
  // Replicas below version 19 can convert only text.
  if (environment.clusterVersion < RELEASE_19_LEVEL && type.kind !== 'text') return ''
  // The type of a record has the collations of its fields. Any other operand derives its own.
  const fields =
    elementOf(type).kind === 'record' ? operands.map((operand) => textPartsOf(operand.type)) : null
  const orders = textPartsOf(type).map(({ kind }, part) => {
    // As in PostgreSQL, no collation changes which citext or jsonb values are equal.
    if (use === 'equality' && kind !== 'text') return ''
    const sources = fields?.map(
      (types): Expression => ({ kind: 'constant', type: types[part] ?? TEXT, value: null }),
    )
    const collation = requiredCollation(sources ?? operands, 'string comparison', at)
    if (use === 'order') return (collation ?? defaultCollation(scope))?.order ?? ''
    return isNondeterministic(collation?.order) ? (collation as Collation).order : ''
  })
  return orderOfParts(orders)
}

function requiredCollation(args: readonly Expression[], what: string, at: number): Collation | undefined {
  const { collation } = mergedCollation(args, at)
  if (collation?.oid === 0) throw new SqlFailure('INDETERMINATE_COLLATION', [what], at)
  return collation
}

/** Converts a value for comparisons in this order. */
export function inOrder(value: Expression, order: string): Expression {
  if (order === '') return value
  const args = [value, { kind: 'constant', type: TEXT, value: order } as const]
  return { kind: 'call', type: collatedType(value.type, order), function: FUNCTION.collated, args }
}

/** Undoes inOrder() for a result. `type` is that of the value that went in. */
export function textOfCollated(result: Expression, type: SqlType): Expression {
  return { kind: 'call', type, function: FUNCTION.collatedText, args: [result] }
}

/** Converts the operands of a comparison, which have one type. Throws SqlFailure. */
export function collatedOperands(
  operands: Expression[],
  use: CollationUse,
  scope: CollationScope,
  at: number,
): Expression[] {
  const order = comparisonOrder(operands, use, scope, at)
  return order === '' ? operands : operands.map((operand) => inOrder(operand, order))
}

/** The key by which rows are sorted or grouped. Throws SqlFailure. */
export function collatedKey(key: Expression, use: CollationUse, scope: CollationScope): Expression {
  if (!hasCollations(scope.environment)) return key
  const isRow = key.kind === 'call' && key.function === CONTAINER.row && key.type.kind === 'record'
  if (isRow && use === 'order' && scope.environment.clusterVersion < RELEASE_19_LEVEL) {
    const args = key.args.map((field) => collatedKey(field, use, scope))
    const fields = args.map(({ type }, at) => ({ name: `f${at + 1}`, type }))
    return { ...key, type: { kind: 'record', fields }, args }
  }
  // PostgreSQL reports a conflict where it arises, and knows only that the column of a subquery has no collation.
  const { collation } = derivedCollation(key)
  if (collation?.oid === 0 && (key.kind !== 'column' || key.derived !== undefined))
    throw new SqlFailure('COLLATION_MISMATCH', ['implicit', collation.name])
  return inOrder(key, comparisonOrder([key], use, scope))
}

/** The built-in functions that search text, and so cannot follow a nondeterministic collation. */
const SEARCHES: readonly (readonly [RegExp, string])[] = [
  [/^like$/, 'LIKE'],
  [/^ilike$/, 'ILIKE'],
  [/^(?:!?~\*?|regexp_\w+)$/, 'regular expressions'],
  [/^(?:position|strpos|replace|split_part|starts_with|\^@|string_to_array)$/, 'substring searches'],
]

/** The call as the collation of its arguments requires it. Throws SqlFailure. */
export function underCollation(call: CallExpression, scope: CollationScope): Expression {
  const { function: number, args, at = -1 } = call
  if (!hasCollations(scope.environment)) return call
  const { name, compares } = functionOf(number)
  if (compares !== undefined) return comparingCall(call, compares, scope)
  const hasAllForms = scope.environment.clusterVersion >= RELEASE_19_LEVEL
  if (args[0]?.type.kind !== 'text') return call
  const search = SEARCHES.find(([names]) => names.test(name))?.[1]
  if (!mapsCase(number) && search === undefined) return call
  const collation = mapsCase(number)
    ? requiredCollation(args, search ?? `${name}() function`, at)
    : mergedCollation(args, at).collation
  if (search !== undefined && isNondeterministic(collation?.order))
    throw new SqlFailure('NONDETERMINISTIC_COLLATION', [search], at)
  const form = caseFormsOf(collation ?? defaultCollation(scope), hasAllForms)?.get(number)
  return form === undefined ? call : { ...call, function: form.number }
}

/** A result that has text consists of the compared values. */
function comparingCall(call: CallExpression, use: CollationUse, scope: CollationScope): Expression {
  const { function: number, args, type, at } = call
  const signature = must(functionOf(number).signatures[0], 'signature')
  const isCompared = (_arg: Expression, i: number): boolean =>
    /^(?:same|any.)/.test(parameterAt(signature, i))
  const order = comparisonOrder(args.filter(isCompared), use, scope, at)
  if (order === '') return call
  const converted = { ...call, args: args.map((arg, i) => (isCompared(arg, i) ? inOrder(arg, order) : arg)) }
  if (textPartsOf(type).length === 0) return converted
  return textOfCollated({ ...converted, type: collatedType(type, order) }, type)
}

/** Some aggregates compare their first argument and return it, and DISTINCT compares it too. Throws SqlFailure. */
export function collatedAggregate(
  name: string,
  call: Pick<Aggregate, 'type' | 'args'>,
  isDistinct: boolean,
  scope: CollationScope,
): Pick<Aggregate, 'type' | 'args'> {
  const isExtreme = ['min', 'max', 'mode', 'percentile_disc'].includes(name)
  const [first] = call.args
  if (first === undefined || (!isExtreme && !isDistinct)) return call
  const order = comparisonOrder([first], isExtreme ? 'order' : 'equality', scope)
  if (order === '') return call
  return {
    type: isExtreme ? collatedType(call.type, order) : call.type,
    args: call.args.with(0, inOrder(first, order)),
  }
}

/** Whether values of this declared type can be equal although their bytes differ. */
export function hasNondeterministicCollation(type: SqlType): boolean {
  return textPartsOf(type).some(
    (part) => part.kind === 'text' && isNondeterministic(declaredCollation(part)?.order),
  )
}
