/** Sequence definitions (P6): how options make and change them. */

import { SqlFailure } from '../errors/failure.ts'
import type { SequenceCounter } from '../expression/sequence-access.ts'
import { namedType, type TypeScope } from '../expression-binder/named-type.ts'
import type { SequenceOptions } from '../parser/object-syntax.ts'
import type { SequenceDefinition } from '../schema/objects.ts'
import type { SqlType, TypeKind } from '../types/sql-type.ts'

const BITS: Readonly<Partial<Record<TypeKind, bigint>>> = { smallint: 16n, int: 32n, bigint: 64n }

/** The options, with their type resolved. */
export type TypedSequenceOptions = Omit<SequenceOptions, 'type'> & { readonly type?: SqlType | undefined }

export function withResolvedType(options: SequenceOptions, scope: TypeScope): TypedSequenceOptions {
  return { ...options, type: options.type && namedType(options.type, scope) }
}

export function newSequence(
  names: Pick<SequenceDefinition, 'oid' | 'namespace' | 'name'>,
  {
    type = { kind: 'bigint' },
    increment = 1n,
    cache = 1n,
    isCycle = false,
    ...options
  }: TypedSequenceOptions,
): SequenceDefinition {
  const limits = defaultLimits(type, increment)
  const [min, max] = [options.min ?? limits.min, options.max ?? limits.max]
  const start = options.start ?? (increment > 0n ? min : max)
  const first = options.restart ?? start
  const numbers = { start, increment, min, max, cache, first, restarts: 0 }
  return checked(
    { ...names, kind: 'sequence', dialect: 'postgres', type, isCyclic: isCycle, ...numbers },
    first,
  )
}

/** `counter` is the current one, which must stay within the limits. */
export function alteredSequence(
  old: SequenceDefinition,
  options: TypedSequenceOptions,
  counter: SequenceCounter,
): SequenceDefinition {
  const { type = old.type, increment = old.increment, start = old.start, cache = old.cache } = options
  const limitOf = (end: 'min' | 'max'): bigint => {
    const given = options[end]
    if (given !== undefined) return given ?? defaultLimits(type, increment)[end]
    // A limit that was that of the old type follows the type.
    return old[end] === rangeOf(old.type)[end] ? rangeOf(type)[end] : old[end]
  }
  const numbers = { increment, start, cache, min: limitOf('min'), max: limitOf('max') }
  const altered = { ...old, type, isCyclic: options.isCycle ?? old.isCyclic, ...numbers }
  if (options.restart === undefined) return checked(altered, counter.value)
  return checked(restarted(altered, options.restart ?? start), options.restart ?? start)
}

export function restarted(sequence: SequenceDefinition, first = sequence.start): SequenceDefinition {
  return { ...sequence, first, restarts: sequence.restarts + 1 }
}

function rangeOf({ kind }: SqlType): { readonly min: bigint; readonly max: bigint } {
  const bits = BITS[kind] ?? refuse('sequence type must be smallint, integer, or bigint')
  return { min: -(1n << (bits - 1n)), max: (1n << (bits - 1n)) - 1n }
}

function defaultLimits(type: SqlType, increment: bigint): { readonly min: bigint; readonly max: bigint } {
  return increment > 0n ? { ...rangeOf(type), min: 1n } : { ...rangeOf(type), max: -1n }
}

function checked(sequence: SequenceDefinition, current: bigint): SequenceDefinition {
  const { type, increment, min, max, start, cache } = sequence
  const range = rangeOf(type)
  if (increment === 0n) refuse('INCREMENT must not be zero')
  if (max > range.max) refuse(`MAXVALUE (${max}) is out of range for the sequence's data type`)
  if (min < range.min) refuse(`MINVALUE (${min}) is out of range for the sequence's data type`)
  if (min >= max) refuse(`MINVALUE (${min}) must be less than MAXVALUE (${max})`)
  for (const [what, value] of Object.entries({ START: start, RESTART: current })) {
    if (value < min) refuse(`${what} value (${value}) cannot be less than MINVALUE (${min})`)
    if (value > max) refuse(`${what} value (${value}) cannot be greater than MAXVALUE (${max})`)
  }
  if (cache <= 0n) refuse(`CACHE (${cache}) must be greater than zero`)
  return sequence
}

function refuse(message: string): never {
  throw new SqlFailure('INVALID_OPTION', [message])
}
