/**
 * Overload resolution in the `postgres` dialect, by the rules in the chapter "Type Conversion" of PostgreSQL's manual.
 * The order of the function table breaks a tie between signatures, because the dialect's own precede the classic ones.
 */

import type { SqlEnvironment } from '../../environment.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { Definitions } from '../../schema/definition.ts'
import { installedExtension } from '../../schema/extensions.ts'
import { isSameType } from '../../types/compatibility.ts'
import { asPostgresType, postgresTypeText } from '../../types/postgres/builtin-types.ts'
import {
  canCast,
  categoryOf,
  isPreferred,
  postgresCommonType,
  withoutModifiers,
} from '../../types/postgres/cast-rules.ts'
import { subtypeOf } from '../../types/ranges/subtypes.ts'
import { boundTypeOf, hasKind, isPgvectorKind, type SqlType } from '../../types/sql-type.ts'
import {
  declaredType,
  type FunctionSignature,
  isIntegerType,
  type ParameterType,
  parameterAt,
} from '../function.ts'

const INT: SqlType = { kind: 'int' }
const TEXT: SqlType = { kind: 'text' }

/** The parameters of a routine can have types that no word stands for. */
export type OverloadParameter = ParameterType | SqlType

export interface Overload extends Pick<FunctionSignature, 'required' | 'isVariadic'> {
  readonly parameters: readonly OverloadParameter[]
}

/** The polymorphic parameters of one family share an element type. */
const FAMILIES: Readonly<Partial<Record<ParameterType, 'identical' | 'compatible'>>> = {
  anyelement: 'identical',
  anynonarray: 'identical',
  anyenum: 'identical',
  anyarray: 'identical',
  anyrange: 'identical',
  anymultirange: 'identical',
  anycompatiblerange: 'compatible',
  anycompatiblemultirange: 'compatible',
  anycompatible: 'compatible',
  anycompatiblearray: 'compatible',
  anycompatiblenonarray: 'compatible',
}

function familyOf(parameter: OverloadParameter): string | undefined {
  return typeof parameter === 'string' ? FAMILIES[parameter] : undefined
}

/** The types to which a call casts its arguments, or null if they do not fit. One that stays unknown is undecided. */
export function targetTypes(signature: Overload, types: readonly SqlType[]): readonly SqlType[] | null {
  const { parameters, required, isVariadic } = signature
  if (types.length < required || (types.length > parameters.length && !isVariadic)) return null
  const identical = elementOf('identical', signature, types)
  const compatible = elementOf('compatible', signature, types)
  if (identical === null || compatible === null) return null
  const targets: SqlType[] = []
  for (const [at, type] of types.entries()) {
    const parameter = parameterAt(signature, at)
    const target = isRangeParameter(parameter)
      ? rangeTarget(parameter, signature, types)
      : targetOf(parameter, type, familyOf(parameter) === 'identical' ? identical : compatible)
    if (target === null || !canCast(type, target, parameter === 'shown' ? 'explicit' : 'implicit'))
      return null
    targets.push(target)
  }
  return targets
}

function isRangeParameter(parameter: OverloadParameter): parameter is ParameterType & `any${string}range` {
  return typeof parameter === 'string' && parameter.startsWith('any') && parameter.endsWith('range')
}

/** Only a range or multirange among the arguments decides the type, and its subtype must be that of the family. */
function rangeTarget(
  parameter: ParameterType,
  signature: Overload,
  types: readonly SqlType[],
): SqlType | null {
  const family = familyOf(parameter) ?? ''
  const given = types.find((type, at) => {
    const other = parameterAt(signature, at)
    return type.kind !== 'unknown' && isRangeParameter(other) && familyOf(other) === family
  })
  const subtype = given && subtypeOf(given)
  if (subtype === undefined || elementOf(family, signature, types)?.kind !== subtype.type.kind) return null
  return parameter.endsWith('multirange') ? subtype.multirange : subtype.range
}

function elementOf(family: string, signature: Overload, types: readonly SqlType[]): SqlType | null {
  const elements: SqlType[] = []
  for (const [at, given] of types.entries()) {
    const parameter = parameterAt(signature, at)
    if (familyOf(parameter) !== family || given.kind === 'unknown') continue
    const type = asPostgresType(given)
    if (isRangeParameter(parameter)) elements.push(boundTypeOf(type))
    else if (parameter !== 'anyarray' && parameter !== 'anycompatiblearray') elements.push(type)
    else if (type.kind === 'array') elements.push(type.element)
    else return null
  }
  if (family === 'identical' && elements.length === 0) return { kind: 'unknown' }
  const common = postgresCommonType(elements, isSameType)
  if (common === null) return null
  // A literal may not fit the modifiers of the other arguments, so the result must not claim them.
  if (family === 'compatible')
    return types.some(({ kind }) => kind === 'unknown') ? withoutModifiers(common) : common
  return elements.every((type) => isSameType(withoutModifiers(type), withoutModifiers(common)))
    ? common
    : null
}

function targetOf(parameter: OverloadParameter, type: SqlType, element: SqlType): SqlType | null {
  if (typeof parameter !== 'string') return parameter
  const isUnknown = type.kind === 'unknown'
  switch (parameter) {
    case 'any':
    case 'same':
      return type
    case 'shown':
      return TEXT
    case 'whole':
      return isIntegerType(type) ? type : isUnknown ? INT : null
    // These classic types have no counterpart. Their values go to the overloads for numeric and double precision.
    case 'decimal':
    case 'float':
      return null
    case 'record':
    case 'embedding':
      return type.kind === parameter ? type : null
    case 'bpchar':
      // The length determines the padding.
      return type.kind === 'text' && type.variant === 'bpchar' ? type : declaredType(parameter)
    case 'anyenum':
      return element.kind === 'enum' ? element : null
    case 'anynonarray':
    case 'anycompatiblenonarray':
      return element.kind === 'array' ? null : element
    case 'anyelement':
    case 'anycompatible':
      return isUnknown ? withoutModifiers(element) : element
    case 'anyarray':
    case 'anycompatiblearray':
      if (element.kind === 'unknown' || element.kind === 'array')
        return element.kind === 'array' ? null : element
      if (parameter === 'anyarray' && type.kind === 'array') return type
      return { kind: 'array', element: isUnknown ? withoutModifiers(element) : element }
    default:
      return declaredType(parameter)
  }
}

interface Candidate {
  readonly signature: Overload
}

/** The candidates that fit equally well, in their order. */
export function bestCandidates<Kind extends Candidate>(
  all: readonly Kind[],
  given: readonly SqlType[],
): readonly Kind[] | 'ambiguous' {
  const types = given.map((type) => withoutModifiers(asPostgresType(type)))
  let found = all.filter(({ signature }) => targetTypes(signature, given) !== null)
  for (const rule of [isExact, isExactOrPreferred])
    found = withMost(
      found,
      (signature) => types.filter((type, at) => rule(type, parameterAt(signature, at))).length,
    )
  if (found.length <= 1 || !types.some(({ kind }) => kind === 'unknown')) return found
  return byUnknownCategories(found, types) ?? byKnownType(found, types) ?? 'ambiguous'
}

function withMost<Kind extends Candidate>(
  all: readonly Kind[],
  score: (signature: Overload) => number,
): Kind[] {
  const scores = all.map(({ signature }) => score(signature))
  const most = Math.max(...scores)
  return all.filter((_candidate, at) => scores[at] === most)
}

/** The type that stands for a parameter when candidates are ranked. Null if it is polymorphic. */
function rankedType(parameter: OverloadParameter): SqlType | null {
  if (typeof parameter !== 'string') return parameter
  if (parameter === 'whole') return INT
  return /^(?:any|same|shown|record|embedding)/.test(parameter) ? null : declaredType(parameter)
}

function isExact(type: SqlType, parameter: OverloadParameter): boolean {
  const declared = rankedType(parameter)
  return parameter === 'whole'
    ? isIntegerType(type)
    : (type.kind === parameter && declared === null) || (declared !== null && isSameType(type, declared))
}

function isExactOrPreferred(type: SqlType, parameter: OverloadParameter): boolean {
  const declared = rankedType(parameter)
  return (
    isExact(type, parameter) ||
    (declared !== null && isPreferred(declared) && categoryOf(declared) === categoryOf(type))
  )
}

/** An unknown argument is a string if any candidate takes one. Otherwise all must agree on its category. */
function byUnknownCategories<Kind extends Candidate>(
  all: readonly Kind[],
  types: readonly SqlType[],
): readonly Kind[] | null {
  let found = all
  for (const [at, { kind }] of types.entries()) {
    if (kind !== 'unknown') continue
    const declared = (signature: Overload): SqlType | null => {
      const parameter = parameterAt(signature, at)
      return parameter === 'shown' ? TEXT : rankedType(parameter)
    }
    const category = (signature: Overload): string => categoryOf(declared(signature) ?? { kind: 'void' })
    // The overloads that take a path as text are not PostgreSQL's.
    found = withMost(found, (signature) => Number(parameterAt(signature, at) === 'jsonpath'))
    found = withMost(found, (signature) => Number(category(signature) === 'S'))
    if (new Set(found.map(({ signature }) => category(signature))).size > 1) return null
    found = withMost(found, (signature) => Number(isPreferred(declared(signature) ?? INT)))
  }
  return (found.length > 1 ? byKnownType(found, types) : null) ?? found
}

/** If all other arguments have one type, the unknown ones are assumed to have it too. */
function byKnownType<Kind extends Candidate>(
  all: readonly Kind[],
  types: readonly SqlType[],
): readonly Kind[] | null {
  const [known, ...others] = types.filter(({ kind }) => kind !== 'unknown')
  if (known === undefined || !others.every((type) => isSameType(type, known))) return null
  const assumed = types.map(() => known)
  const found = all.filter(({ signature }) => targetTypes(signature, assumed) !== null)
  return found.length > 0 ? found : null
}

/** Where a call is bound, which determines the extensions that it sees. */
interface CallSite {
  readonly definitions: Definitions | null
  readonly environment: SqlEnvironment
}

export interface Callable {
  readonly names?: readonly string[]
  readonly signatures: readonly FunctionSignature[]
}

export interface ResolvedCall<Kind> {
  readonly callee: Kind
  readonly signature: FunctionSignature
}

const LATER_KINDS: ReadonlySet<string | undefined> = new Set([
  'tsvector',
  'tsquery',
  'bit',
  'varbit',
  'xid',
  'cidr',
  'macaddr',
  'macaddr8',
  'money',
  'point',
  'timetz',
])

/** The overloads for these types must not make a call ambiguous that an earlier release accepted. */
function isLaterKind(kind: ParameterType | undefined): boolean {
  return LATER_KINDS.has(kind)
}

/** By the first callee. Ranking the overloads of + takes ten times as long as the rest of binding it. */
const resolutions = new WeakMap<Callable, Map<string, Resolution>>()
const RESOLUTIONS_MAX = 64
const MEMO_ARGUMENTS = 4

interface Resolution {
  readonly callees: readonly Callable[]
  readonly found: ResolvedCall<Callable> | null
}

export function resolveInPostgres<Kind extends Callable>(
  callees: readonly Kind[],
  types: readonly SqlType[],
  inputs?: CallSite,
): ResolvedCall<Kind> | null {
  const [first] = callees
  // The text of an enum or a composite type can be long.
  if (
    first === undefined ||
    types.length > MEMO_ARGUMENTS ||
    types.some((type) => hasKind(type, 'enum') || hasKind(type, 'record'))
  )
    return rank(callees, types, inputs)
  const known = resolutions.getOrInsertComputed(first, () => new Map())
  const key = `${hasVectors(inputs)}${JSON.stringify(types)}`
  const earlier = known.get(key)
  if (
    earlier?.callees.length === callees.length &&
    callees.every((callee, at) => callee === earlier.callees[at])
  )
    return earlier.found as ResolvedCall<Kind> | null
  const found = rank(callees, types, inputs)
  if (known.size >= RESOLUTIONS_MAX) known.clear()
  known.set(key, { callees, found })
  return found
}

function rank<Kind extends Callable>(
  callees: readonly Kind[],
  types: readonly SqlType[],
  inputs?: CallSite,
): ResolvedCall<Kind> | null {
  const earlier = callees.filter(({ signatures }) => !isLaterKind(signatures[0]?.parameters[0]))
  if (earlier.length < callees.length && !types.some(({ kind }) => isLaterKind(kind))) {
    const found = rank(earlier, types, inputs)
    if (found !== null) return found
  }
  const listed = callees.flatMap((callee) => callee.signatures.map((signature) => ({ callee, signature })))
  // A literal fits both types of vectors, and must stay the `vector` that it is in earlier releases.
  const singles = listed.filter(({ signature }) => signature.parameters[0] !== 'halfvec')
  const all = singles.length === 0 || types.some(({ kind }) => kind === 'halfvec') ? listed : singles
  const others = all.filter(({ signature }) => !isPgvectorKind(signature.parameters[0]))
  // The extension must not change what a call without a vector means, such as || or l2_distance() of embeddings.
  const takesVectors =
    types.some(({ kind }) => isPgvectorKind(kind)) || (others.length === 0 && hasVectors(inputs))
  const candidates = takesVectors ? all : others
  const found = bestCandidates(candidates, types)
  if (found !== 'ambiguous') return found[0] ?? null
  const name = callees[0]?.names?.[0] ?? ''
  const shown = types.map(postgresTypeText)
  const call = /^\w/.test(name)
    ? `function ${name}(${shown.join(', ')})`
    : `operator ${shown.join(` ${name} `)}`
  throw new SqlFailure('AMBIGUOUS_CALL', [call])
}

function hasVectors(inputs: CallSite | undefined): boolean {
  return (
    inputs?.definitions != null &&
    installedExtension(inputs.definitions, inputs.environment.database, 'vector') !== null
  )
}
