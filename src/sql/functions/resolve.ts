/**
 * Overload resolution by PostgreSQL's rules. It prefers the signature with the most exact matches, then the most
 * conversions to a preferred type, then text for string literals. The order of the function table breaks any remaining
 * tie.
 */

import { isBinaryCoercible } from '../expression/coerce.ts'
import { OpenType } from '../expression/open-type.ts'
import { isCastable } from '../types/cast.ts'
import type { SqlType } from '../types/sql-type.ts'
import { type FunctionSignature, isIntegerType, type ParameterType } from './function.ts'

interface Callable {
  readonly signatures: readonly FunctionSignature[]
}

export interface ResolvedCall<Kind> {
  readonly callee: Kind
  readonly signature: FunctionSignature
}

const PREFERRED = new Set<ParameterType>(['double', 'text', 'timestamp', 'interval', 'boolean'])

/** Null when nothing fits. */
export function resolve<Kind extends Callable>(
  callees: readonly Kind[],
  types: readonly SqlType[],
): ResolvedCall<Kind> | null {
  let left = callees.flatMap((callee) =>
    callee.signatures
      .filter((signature) => fits(signature, types))
      .map((signature) => ({ callee, signature })),
  )
  const rules = [isExact, isExactOrPreferred, isTextForUnknown, isDoubleForOpen]
  for (const rule of rules) {
    if (left.length < 2) break
    const scores = left.map(({ signature }) => countOf(signature, types, rule))
    const best = Math.max(...scores)
    left = left.filter((_candidate, at) => scores[at] === best)
  }
  return left[0] ?? null
}

/** The parameter that argument `at` is passed to. */
export function parameterAt({ parameters, isVariadic }: FunctionSignature, at: number): ParameterType {
  return parameters[isVariadic ? Math.min(at, parameters.length - 1) : at] as ParameterType
}

function fits(signature: FunctionSignature, types: readonly SqlType[]): boolean {
  const { parameters, required, isVariadic } = signature
  if (types.length < required || (types.length > parameters.length && !isVariadic)) return false
  return types.every((type, at) => isAccepted(type, parameterAt(signature, at)))
}

function isAccepted(type: SqlType, parameter: ParameterType): boolean {
  if (type.kind === 'unknown' || type.kind === parameter) return true
  if (parameter === 'any' || parameter === 'shown' || parameter === 'same') return true
  if (parameter === 'whole') return isIntegerType(type)
  // UUID_V7() returns text in KalamDB, and applications pass it to text functions.
  if (type.kind === 'uuid' && parameter === 'text') return true
  const target = { kind: parameter } as SqlType
  return isBinaryCoercible(type, target) || isCastable(type, target, 'implicit')
}

/** Whether every argument has exactly the type of its parameter. */
export function isExactly(signature: FunctionSignature, types: readonly SqlType[]): boolean {
  return countOf(signature, types, isExact) === types.length
}

type Rule = (type: SqlType, parameter: ParameterType) => boolean

const isExact: Rule = (type, parameter) =>
  type.kind === parameter ||
  (parameter === 'whole' && isIntegerType(type)) ||
  (parameter === 'double' && type.kind === 'float')

const isExactOrPreferred: Rule = (type, parameter) =>
  type.kind !== 'unknown' && (isExact(type, parameter) || PREFERRED.has(parameter))

const isTextForUnknown: Rule = ({ kind }, parameter) =>
  kind === 'unknown' && (parameter === 'text' || parameter === 'shown')

/** P7: a parameter without a value may turn out to be any number. */
const isDoubleForOpen: Rule = (type, parameter) => type instanceof OpenType && parameter === 'double'

function countOf(signature: FunctionSignature, types: readonly SqlType[], rule: Rule): number {
  return types.filter((type, at) => rule(type, parameterAt(signature, at))).length
}
