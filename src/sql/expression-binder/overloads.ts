/**
 * Overload resolution by PostgreSQL's rules. It prefers the signature with the most exact matches, then the most
 * conversions to a preferred type, then text for string literals. The order of the function table breaks any remaining
 * tie.
 */

import {
  type FunctionSignature,
  isIntegerType,
  type ParameterType,
  parameterAt,
} from '../functions/function.ts'
import { type Callable, type ResolvedCall, resolveInPostgres } from '../functions/postgres/resolve.ts'
import { isCastable } from '../types/cast.ts'
import { isBinaryCoercible } from '../types/compatibility.ts'
import type { SqlType } from '../types/sql-type.ts'
import { dialectFor } from './coerce.ts'
import type { StatementInputs } from './inputs.ts'
import { OpenType } from './open-type.ts'

const PREFERRED = new Set<ParameterType>(['double', 'text', 'timestamp', 'interval', 'boolean'])

/** Null when nothing fits. Without `inputs`, the dialect is classic. */
export function resolve<Kind extends Callable>(
  callees: readonly Kind[],
  types: readonly SqlType[],
  inputs?: StatementInputs,
): ResolvedCall<Kind> | null {
  if (dialectFor(types, inputs) === 'postgres') return resolveInPostgres(callees, types, inputs)
  let best: ResolvedCall<Kind> | null = null
  for (const callee of callees) {
    for (const signature of callee.signatures) {
      if (fits(signature, types) && (best === null || isBetter(signature, best.signature, types)))
        best = { callee, signature }
    }
  }
  return best
}

function isBetter(a: FunctionSignature, b: FunctionSignature, types: readonly SqlType[]): boolean {
  for (const rule of RULES) {
    const lead = countOf(a, types, rule) - countOf(b, types, rule)
    if (lead !== 0) return lead > 0
  }
  return false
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

const RULES = [isExact, isExactOrPreferred, isTextForUnknown, isDoubleForOpen]

function countOf(signature: FunctionSignature, types: readonly SqlType[], rule: Rule): number {
  let count = 0
  for (let at = 0; at < types.length; at++)
    if (rule(types[at] as SqlType, parameterAt(signature, at))) count++
  return count
}
