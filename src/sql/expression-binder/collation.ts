/** Collation derivation (D18): which collation an expression has, by PostgreSQL's rules. */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { DerivedCollation, Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { printName } from '../names/print-name.ts'
import {
  COLLATION_OIDS,
  type CollationScope,
  collationNamed,
  collationOfEntry,
  databaseLocale,
  hasCollations,
  isByteCollation,
} from '../schema/collations.ts'
import { FIRST_OID } from '../schema/oids.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import {
  type Collation,
  declaredCollation,
  elementOf,
  isCollatable,
  type SqlType,
  TEXT,
  withCollation,
} from '../types/sql-type.ts'

const DEFAULT: DerivedCollation = { collation: undefined, isExplicit: false }
/** The type `name` sorts by bytes in every database. Its letters keep their case, as in earlier releases. */
const OF_NAMES: Collation = { oid: COLLATION_OIDS.C, name: 'C', order: '', isAscii: false }

/** The collation of these calls is that of their type, whatever their arguments have. */
const SELF_CONTAINED: ReadonlySet<number> = new Set([FUNCTION.subquery, CONTAINER.field])
const DOMAIN_CHECKS: ReadonlySet<number> = new Set([FUNCTION.domainCheck, FUNCTION.waitingDomainCheck])

function mayHaveCollation({ type }: Pick<Expression, 'type'>): boolean {
  return isCollatable(type) || type.kind === 'unknown' || type.kind === 'collated'
}

/** What a COLLATE clause gives a value of this type, or null if it has no effect. Throws SqlFailure. */
export function writtenCollation(
  name: QualifiedName,
  type: SqlType,
  scope: CollationScope,
): DerivedCollation | null {
  const entry = collationNamed(scope, name)
  if (entry === null) return null
  if (mayHaveCollation({ type })) return { collation: collationOfEntry(entry), isExplicit: true }
  if (isByteCollation(name.name)) return null
  throw new SqlFailure('NOT_COLLATABLE', [postgresTypeText(type)], name.at - 1)
}

/**
 * D16: below cluster version 19, COLLATE "C" in an expression or a variable does not limit case mapping in a database
 * without a locale.
 */
export function withReleasedCase(
  collation: Collation,
  { definitions, environment }: CollationScope,
): Collation {
  const isIgnored =
    environment.clusterVersion < RELEASE_19_LEVEL &&
    collation.isAscii &&
    collation.oid < FIRST_OID &&
    definitions &&
    databaseLocale(definitions, environment.database) === undefined
  return isIgnored ? { ...collation, isAscii: false } : collation
}

/** The value of `operand COLLATE name`. Throws SqlFailure. */
export function withWrittenCollation(
  operand: Expression,
  name: QualifiedName,
  scope: CollationScope,
): Expression {
  const derived = writtenCollation(name, operand.type, scope)
  if (derived === null) return operand
  const { collation } = derived
  if (!collation?.isAscii || derivedCollation(operand).collation?.isAscii) return { ...operand, derived }
  return { ...operand, derived: { ...derived, collation: withReleasedCase(collation, scope) } }
}

/**
 * A call often copies its type from one of its arguments, so only the types of the leaves count. Throws SqlFailure if
 * explicit collations conflict.
 */
export function derivedCollation(expression: Expression): DerivedCollation {
  if (!mayHaveCollation(expression)) return DEFAULT
  if (expression.derived !== undefined) return expression.derived
  const element = elementOf(expression.type)
  const isName = element.kind === 'text' && element.variant === 'name'
  const own = declaredCollation(expression.type) ?? (isName ? OF_NAMES : undefined)
  const ofType = own === undefined ? DEFAULT : { collation: own, isExplicit: false }
  if (expression.kind !== 'call' || SELF_CONTAINED.has(expression.function)) return ofType
  const { function: number, args, at } = expression
  if (own !== undefined && DOMAIN_CHECKS.has(number)) return ofType
  // The operand of CASE and the values that it is compared with are no results.
  const isResult = (_arg: Expression, i: number): boolean => (i > 0 && i % 2 === 0) || i === args.length - 1
  const merged = mergedCollation(number === FUNCTION.switch ? args.filter(isResult) : args, at)
  return merged === DEFAULT && isName ? ofType : merged
}

/** An explicit collation wins over an implicit one, and that over the default. Orders of bytes never conflict. */
export function mergedCollation(args: readonly Expression[], at = -1): DerivedCollation {
  let best = DEFAULT
  for (const arg of args) {
    const next = derivedCollation(arg)
    const stronger = strengthOf(next) - strengthOf(best)
    if (stronger > 0) best = next
    if (stronger !== 0 || next.collation?.oid === best.collation?.oid) continue
    // D16: earlier releases also accept "default" together with "C".
    if ([best, next].every(({ collation }) => !collation?.order)) continue
    const name = [best, next].map(({ collation }) => `"${collation?.name ?? 'default'}"`).join(' and ')
    if (next.isExplicit) throw new SqlFailure('COLLATION_MISMATCH', ['explicit', name], at)
    best = { collation: { oid: 0, name, order: '', isAscii: false }, isExplicit: false }
  }
  return best
}

function strengthOf({ collation, isExplicit }: DerivedCollation): number {
  if (isExplicit) return 3
  return collation === undefined ? 0 : collation.oid === 0 ? 2 : 1
}

/** `type` with the collation of a column that gets its values from `expressions`. */
export function typeWithCollation(
  type: SqlType,
  expressions: readonly Expression[],
  scope?: CollationScope,
): SqlType {
  if (!isCollatable(type) || (scope !== undefined && !hasCollations(scope.environment))) return type
  const { collation } = mergedCollation(expressions)
  const isImplied = collation === OF_NAMES && (elementOf(type) as { variant?: string }).variant === 'name'
  return withCollation(type, isImplied ? undefined : collation)
}

/** The result of an aggregate or a window function is a column, which must be told the collation of the arguments. */
export function withCollationOf(
  result: Expression,
  args: readonly Expression[],
  scope: CollationScope,
): Expression {
  if (!isCollatable(result.type) || !hasCollations(scope.environment)) return result
  const derived = mergedCollation(args)
  return derived === DEFAULT && declaredCollation(result.type) === undefined ? result : { ...result, derived }
}

/** The caches of routines recognize types by their identity. */
const callTypes = new WeakMap<SqlType, SqlType>()

/** The type of a parameter or variable in a routine whose arguments have this collation. */
export function underCallCollation(type: SqlType, collation: Collation | undefined): SqlType {
  if (collation === undefined) return type
  const last = callTypes.get(type)
  if (last !== undefined && declaredCollation(last) === collation) return last
  const own = withCollation(type, collation)
  callTypes.set(type, own)
  return own
}

/** COLLATION FOR (value). Throws SqlFailure. */
export function collationFor(value: Expression, at: number): Expression {
  if (!mayHaveCollation(value)) throw new SqlFailure('NOT_COLLATABLE', [postgresTypeText(value.type)], at)
  const { collation, isExplicit } = derivedCollation(value)
  const isUnknown = collation?.oid === 0 || (value.type.kind === 'unknown' && !isExplicit)
  return { kind: 'constant', type: TEXT, value: isUnknown ? null : printName(collation?.name ?? 'default') }
}
