/** The operators, functions and aggregates of bit strings. */

import { SqlFailure } from '../../errors/failure.ts'
import { BitString, bitsOf } from '../../types/bit-string.ts'
import type { Value } from '../../types/value.ts'
import type { AggregateFunction } from '../aggregate.ts'
import { aggregateFunctions, defineAggregate } from '../aggregates.ts'
import { finderOf } from '../characters.ts'
import { Folded } from '../collectors.ts'
import { define, type SqlFunction, strict } from '../function.ts'
import type { FunctionSet } from './function-set.ts'

type BitOperator = (a: BitString, b: BitString) => BitString

function bitwise(verb: string, join: (a: number, b: number) => number): BitOperator {
  return (a, b) => {
    if (a.length !== b.length) throw new SqlFailure('DIFFERENT_BIT_LENGTHS', [verb])
    return new BitString(
      a.length,
      a.bytes.map((byte, at) => join(byte, b.bytes[at] as number)),
    )
  }
}

const and = bitwise('AND', (a, b) => a & b)
const or = bitwise('OR', (a, b) => a | b)
const xor = bitwise('XOR', (a, b) => a ^ b)

function inverted({ length, bytes }: BitString): BitString {
  return new BitString(
    length,
    bytes.map((byte) => ~byte),
  )
}

function shiftedLeft(bits: BitString, distance: number): BitString {
  const zeros = '0'.repeat(Math.min(Math.abs(distance), bits.length))
  return bitsOf(
    distance < 0 ? `${zeros}${bits}`.slice(0, bits.length) : `${bits}${zeros}`.slice(zeros.length),
  )
}

function substring(bits: BitString, from: number, count = Number.POSITIVE_INFINITY): BitString {
  if (count < 0) throw new SqlFailure('NEGATIVE_LENGTH')
  return bitsOf(String(bits).substring(from - 1, from - 1 + count))
}

function overlay(bits: BitString, other: BitString, from: number, count = other.length): BitString {
  if (from <= 0) throw new SqlFailure('NEGATIVE_LENGTH')
  if (from + count >= 2 ** 31) throw new SqlFailure('OUT_OF_RANGE', ['integer'])
  const digits = String(bits)
  return bitsOf(`${digits.slice(0, from - 1)}${other}${digits.substring(from - 1 + count)}`)
}

function position(part: BitString, bits: BitString): number {
  return bits.length === 0 ? 0 : finderOf(String(part))(String(bits), 0) + 1
}

function getBit(bits: BitString, at: number): number {
  if (at >= 0 && at < bits.length) return bits.bit(at)
  throw new SqlFailure('BIT_INDEX_OUT_OF_RANGE', [`${at}`, `${bits.length - 1}`])
}

function setBit(bits: BitString, at: number, bit: number): BitString {
  if (getBit(bits, at) === bit) return bits
  if (bit !== 0 && bit !== 1) throw new SqlFailure('INVALID_ARGUMENT', ['new bit must be 0 or 1'])
  return overlay(bits, bitsOf(`${bit}`), at + 1)
}

function countOnes(bytes: Buffer): number {
  let count = 0
  for (let at = 0; at < bytes.length; at++)
    for (let byte = bytes[at] as number; byte > 0; byte &= byte - 1) count++
  return count
}

function bitFunction(
  number: number,
  name: string,
  signature: string,
  evaluate: (...args: never[]) => Value,
): SqlFunction {
  return define(number, name, signature, strict(evaluate), { steps: { call: 2_000, character: 15 } })
}

/** The overload for integers must be repeated, because the aggregates of a set replace the classic ones. */
function aggregates(name: string, join: BitOperator): AggregateFunction[] {
  return [
    ...aggregateFunctions.filter(({ names }) => names.includes(name)),
    defineAggregate(name, 'bit -> bit', () => () => new Folded(join)),
  ]
}

export const bitSet: FunctionSet = {
  title: 'Bit strings',
  hides: [],
  functions: [
    bitFunction(4200, '&', 'bit bit -> bit', and),
    bitFunction(4201, '|', 'bit bit -> bit', or),
    bitFunction(4202, '#', 'bit bit -> bit', xor),
    bitFunction(4203, '~', 'bit -> bit', inverted),
    bitFunction(4204, '<<', 'bit int -> bit', shiftedLeft),
    bitFunction(4205, '>>', 'bit int -> bit', (bits: BitString, by: number) => shiftedLeft(bits, -by)),
    bitFunction(4206, '||', 'varbit varbit -> varbit', (a: BitString, b: BitString) => bitsOf(`${a}${b}`)),
    bitFunction(4207, 'length', 'bit -> int', ({ length }: BitString) => length),
    bitFunction(4208, 'bit_length', 'bit -> int', ({ length }: BitString) => length),
    bitFunction(4209, 'octet_length', 'bit -> int', ({ bytes }: BitString) => bytes.length),
    bitFunction(4210, 'substring', 'bit int [int] -> bit', substring),
    bitFunction(4211, 'overlay', 'bit bit int [int] -> bit', overlay),
    bitFunction(4212, 'position', 'bit bit -> int', position),
    bitFunction(4213, 'get_bit', 'bit int -> int', getBit),
    bitFunction(4214, 'set_bit', 'bit int int -> bit', setBit),
    bitFunction(4215, 'bit_count', 'bit -> bigint', ({ bytes }: BitString) => countOnes(bytes)),
    define(4216, 'bit_count', 'bytes -> bigint', strict(countOnes), {
      isFrozen: false,
      steps: { character: 15 },
    }),
  ],
  aggregates: [...aggregates('bit_and', and), ...aggregates('bit_or', or), ...aggregates('bit_xor', xor)],
}
