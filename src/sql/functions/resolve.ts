/**
 * Overload resolution by PostgreSQL's rules. It prefers the signature with the most exact matches, then the most
 * conversions to a preferred type, then text for string literals. The order of the function table breaks any remaining
 * tie.
 */

import { isWithin } from '../expression/coerce.ts'
import { isCastable } from '../types/cast.ts'
import type { SqlType } from '../types/sql-type.ts'
import { isWhole, type Parameter, type Signature } from './function.ts'

interface Callable {
  readonly signatures: readonly Signature[]
}

export interface Resolved<Kind> {
  readonly callee: Kind
  readonly signature: Signature
}

const PREFERRED = new Set<Parameter>(['double', 'text', 'timestamp', 'interval', 'boolean'])

/** Null when nothing fits. */
export function resolve<Kind extends Callable>(
  callees: readonly Kind[],
  types: readonly SqlType[],
): Resolved<Kind> | null {
  let left = callees.flatMap((callee) =>
    callee.signatures
      .filter((signature) => fits(signature, types))
      .map((signature) => ({ callee, signature })),
  )
  const rules = [isExact, isExactOrPreferred, isTextForUnknown]
  for (const rule of rules) {
    if (left.length < 2) break
    const scores = left.map(({ signature }) => countOf(signature, types, rule))
    const best = Math.max(...scores)
    left = left.filter((_candidate, at) => scores[at] === best)
  }
  return left[0] ?? null
}

/** The parameter that argument `at` is passed to. */
export function parameterAt({ parameters, isVariadic }: Signature, at: number): Parameter {
  return parameters[isVariadic ? Math.min(at, parameters.length - 1) : at] as Parameter
}

function fits(signature: Signature, types: readonly SqlType[]): boolean {
  const { parameters, required, isVariadic } = signature
  if (types.length < required || (types.length > parameters.length && !isVariadic)) return false
  return types.every((type, at) => isTaken(type, parameterAt(signature, at)))
}

function isTaken(type: SqlType, parameter: Parameter): boolean {
  if (type.kind === 'unknown' || type.kind === parameter) return true
  if (parameter === 'any' || parameter === 'shown' || parameter === 'same') return true
  if (parameter === 'whole') return isWhole(type)
  // UUID_V7() returns text in KalamDB, and applications pass it to text functions.
  if (type.kind === 'uuid' && parameter === 'text') return true
  const wanted = { kind: parameter } as SqlType
  return isWithin(type, wanted) || isCastable(type, wanted, 'implicit')
}

/** Whether every argument has exactly the type of its parameter. */
export function isExactly(signature: Signature, types: readonly SqlType[]): boolean {
  return countOf(signature, types, isExact) === types.length
}

type Rule = (type: SqlType, parameter: Parameter) => boolean

const isExact: Rule = (type, parameter) =>
  type.kind === parameter ||
  (parameter === 'whole' && isWhole(type)) ||
  (parameter === 'double' && type.kind === 'float')

const isExactOrPreferred: Rule = (type, parameter) =>
  type.kind !== 'unknown' && (isExact(type, parameter) || PREFERRED.has(parameter))

const isTextForUnknown: Rule = ({ kind }, parameter) =>
  kind === 'unknown' && (parameter === 'text' || parameter === 'shown')

function countOf(signature: Signature, types: readonly SqlType[], rule: Rule): number {
  return types.filter((type, at) => rule(type, parameterAt(signature, at))).length
}
