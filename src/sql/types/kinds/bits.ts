/** The descriptors of bit and varbit. */

import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { BIT_STRING_TAG, BitString, bitsOf, readBits } from '../bit-string.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { integerOf } from '../integer.ts'
import type { PlainType, SqlType } from '../sql-type.ts'
import { checkParameter } from '../type-syntax.ts'
import type { Integer } from '../value.ts'

function declaredLength(type: SqlType): number {
  return (type as PlainType).modifiers?.[0] ?? 1
}

/** The last bits of the two's complement. */
function bitsOfInteger(value: Integer, length: number): BitString {
  const bytes = Buffer.allocUnsafe((length + 7) >> 3).fill(value < 0 ? 0xff : 0)
  let rest = BigInt(value) << BigInt(-length & 7)
  for (let at = bytes.length - 1; at >= 0 && rest !== 0n && rest !== -1n; at--, rest >>= 8n)
    bytes[at] = Number(rest & 0xffn)
  return new BitString(length, bytes)
}

function integerOfBits(bits: BitString, { kind }: SqlType): Integer {
  const width = kind === 'int' ? 32 : 64
  if (bits.length > width) throw new SqlFailure('OUT_OF_RANGE', [kind === 'int' ? 'integer' : kind])
  return integerOf(BigInt.asIntN(width, BigInt(`0b0${bits}`)))
}

const COMMON: Omit<TypeDescriptor<BitString>, 'number' | 'catalog'> = {
  row: 'tagged',
  key: 'object',
  isLong: true,
  surcharges: { print: { cost: 10, bytes: 0 } },
  object: {
    tag: BIT_STRING_TAG,
    ofKey: bitsOf,
    read(reader) {
      const length = reader.u32()
      return new BitString(length, reader.raw((length + 7) >> 3))
    },
  },
  text: String,
  readText: readBits,
  binary({ length, bytes }) {
    const form = Buffer.allocUnsafe(4 + bytes.length)
    form.set(bytes, form.writeUInt32BE(length))
    return form
  },
  readBinary(form) {
    if (form.length < 4 || form.length !== 4 + Math.ceil(form.readUInt32BE(0) / 8)) return null
    return new BitString(form.readUInt32BE(0), form.subarray(4))
  },
  modifiers({ parameters, at }, name) {
    checkParameter(`length for type ${name}`, parameters[0] as number, 1, limits.sqlBits, at)
    return parameters
  },
  cast(value, _from, to) {
    if (!(value instanceof BitString)) return bitsOfInteger(value as Integer, declaredLength(to))
    return to.kind === 'bit' || to.kind === 'varbit' ? value : integerOfBits(value, to)
  },
}

const CASTS = { varbit: 'implicit', int: 'explicit', bigint: 'explicit' } as const

export const bit: TypeDescriptor<BitString> = {
  ...COMMON,
  number: 33,
  catalog: [{ name: 'bit', oid: 1560, arrayOid: 1561, category: 'V' }],
  castsTo: CASTS,
  castsFrom: CASTS,
  fit(bits, type, isExplicit) {
    const length = declaredLength(type)
    if (bits.length === length) return bits
    if (isExplicit) return new BitString(length, bits.bytes)
    throw new SqlFailure('WRONG_BIT_LENGTH', [`${bits.length}`, `${length}`])
  },
}

export const varbit: TypeDescriptor<BitString> = {
  ...COMMON,
  number: 34,
  catalog: [
    {
      name: 'varbit',
      sqlName: 'bit varying',
      oid: 1562,
      arrayOid: 1563,
      category: 'V',
    },
  ],
  isPreferred: true,
  fit(bits, type, isExplicit) {
    const length = declaredLength(type)
    if (bits.length <= length) return bits
    if (isExplicit) return new BitString(length, bits.bytes)
    throw new SqlFailure('BITS_TOO_LONG', [`${length}`])
  },
}
