/** Descriptors of the numbers, booleans and OIDs. */

import { SqlFailure } from '../../errors/failure.ts'
import { decimalText } from '../decimal.ts'
import type { CatalogType, TypeDescriptor } from '../descriptor.ts'
import { doubleText, realText } from '../double.ts'
import { type IntegerKind, integerOf, integerText } from '../integer.ts'
import { isNonFinite } from '../non-finite.ts'
import { fitNumeric, readNumeric } from '../numeric.ts'
import { filled, int16, int32, int64, sized } from '../postgres/binary-fields.ts'
import { readBoolean, readFloat, readOid, readWhole } from '../postgres/scalar-text.ts'
import type { PlainType, TypeVariant } from '../sql-type.ts'
import { readRegconfig, regconfigText } from '../text-search/regconfig.ts'
import { checkParameter } from '../type-syntax.ts'
import { type Decimal, type Integer, NUMERIC_DIGITS } from '../value.ts'

export const boolean: TypeDescriptor<boolean> = {
  number: 1,
  catalog: [{ name: 'bool', sqlName: 'boolean', oid: 16, arrayOid: 1000, length: 1, category: 'B' }],
  classic: { dataType: 'Boolean', names: ['boolean', 'bool'] },
  row: 'boolean',
  key: 'boolean',
  castText: String,
  parquet: 'boolean',
  isPreferred: true,
  castsTo: { int: 'explicit' },
  text: (value) => (value === true ? 't' : 'f'),
  readText: readBoolean,
  binary: (value) => Buffer.of(value ? 1 : 0),
  readBinary: sized(1, (bytes) => bytes[0] !== 0),
  classicText: String,
  json: String,
}

const INTEGER = {
  row: 'integer',
  key: 'integer',
  castsTo: { oid: 'implicit' },
  text: integerText,
  readText: (text, { kind }) => readWhole(text, kind as IntegerKind),
  json: integerText,
} satisfies Partial<TypeDescriptor<Integer>>

export const smallint: TypeDescriptor<Integer> = {
  ...INTEGER,
  number: 2,
  catalog: [{ name: 'int2', sqlName: 'smallint', oid: 21, arrayOid: 1005, length: 2, category: 'N' }],
  classic: { dataType: 'SmallInt', names: ['smallint', 'int2', 'tinyint'] },
  parquet: 'int16',
  binary: int16,
  readBinary: sized(2, (bytes) => bytes.readInt16BE()),
}

export const int: TypeDescriptor<Integer> = {
  ...INTEGER,
  number: 3,
  catalog: [{ name: 'int4', sqlName: 'integer', oid: 23, arrayOid: 1007, length: 4, category: 'N' }],
  classic: { dataType: 'Int', names: ['int', 'integer', 'int4', 'mediumint'] },
  parquet: 'int32',
  castsTo: { oid: 'implicit', boolean: 'explicit' },
  binary: int32,
  readBinary: sized(4, (bytes) => bytes.readInt32BE()),
}

export const bigint: TypeDescriptor<Integer> = {
  ...INTEGER,
  number: 4,
  catalog: [{ name: 'int8', sqlName: 'bigint', oid: 20, arrayOid: 1016, length: 8, category: 'N' }],
  classic: {
    dataType: 'BigInt',
    // The generated ids of SERIAL columns do not fit an INT.
    names: ['bigint', 'int8', 'serial', 'serial4', 'bigserial', 'serial8', 'smallserial', 'serial2'],
  },
  parquet: 'int64',
  binary: int64,
  readBinary: sized(8, (bytes) => integerOf(bytes.readBigInt64BE())),
  json: (value) => `"${integerText(value)}"`,
}

export const real: TypeDescriptor<number> = {
  number: 20,
  catalog: [{ name: 'float4', sqlName: 'real', oid: 700, arrayOid: 1021, length: 4, category: 'N' }],
  row: 'double',
  key: 'double',
  parquet: 'float',
  text: realText,
  readText: (text) => readFloat(text, 'real'),
  binary: (value) => filled(4, (bytes) => bytes.writeFloatBE(value)),
  readBinary: sized(4, (bytes) => bytes.readFloatBE()),
}

/** FLOAT is kept with the precision of a double. */
export const float: TypeDescriptor<number> = {
  number: 5,
  catalog: [],
  classic: { dataType: 'Float', names: ['float', 'real', 'float4'] },
  row: 'double',
  key: 'double',
  parquet: 'float',
  text: (value) => doubleText(value),
  readText: (text) => readFloat(text, 'double'),
  binary: (value) => filled(8, (bytes) => bytes.writeDoubleBE(value)),
  readBinary: sized(8, (bytes) => bytes.readDoubleBE()),
  json(value, _type, dialect) {
    if (Number.isFinite(value)) return String(value)
    return dialect === 'postgres' ? `"${value}"` : 'null'
  },
}

export const double: TypeDescriptor<number> = {
  ...float,
  number: 6,
  catalog: [
    { name: 'float8', sqlName: 'double precision', oid: 701, arrayOid: 1022, length: 8, category: 'N' },
  ],
  classic: { dataType: 'Double', names: ['double', 'double precision', 'float8'] },
  parquet: 'double',
  isPreferred: true,
}

const EXACT = {
  parquet: 'decimal',
  text: decimalText,
  readText: (text, _type, _timeZone, settings) => readNumeric(text, settings),
  binary: numericBytes,
  readBinary(bytes, _type, settings) {
    const text = numericText(bytes)
    return text === null ? null : readNumeric(text, settings)
  },
  json: (value) => `"${decimalText(value)}"`,
} satisfies Partial<TypeDescriptor<Decimal>>

export const decimal: TypeDescriptor<Decimal> = {
  ...EXACT,
  number: 18,
  catalog: [],
  classic: { dataType: 'Decimal', names: ['decimal', 'numeric', 'dec'] },
  row: 'decimal',
  key: 'decimal',
}

export const numeric: TypeDescriptor<Decimal, PlainType> = {
  ...EXACT,
  number: 21,
  catalog: [{ name: 'numeric', oid: 1700, arrayOid: 1231, category: 'N' }],
  row: 'tagged',
  key: 'numeric',
  storage: 'm',
  modifiers({ parameters: [precision = 0, scale = 0], at }) {
    checkParameter('NUMERIC precision', precision, 1, NUMERIC_DIGITS, at)
    checkParameter('NUMERIC scale', scale, -NUMERIC_DIGITS, NUMERIC_DIGITS, at)
    return [precision, scale]
  },
  fit: (value, { modifiers }) => fitNumeric(value, modifiers?.[0] ?? 0, modifiers?.[1] ?? 0),
}

function regType(variant: TypeVariant, ownOid: number, arrayOid: number): CatalogType {
  return { name: variant, variant, oid: ownOid, arrayOid, length: 4, category: 'N' }
}

/** In a result, a value of a reg type other than regconfig has been replaced with its name. */
export const oid: TypeDescriptor<number | string, PlainType> = {
  number: 24,
  catalog: [
    { name: 'oid', oid: 26, arrayOid: 1028, length: 4, category: 'N' },
    regType('regproc', 24, 1008),
    regType('regprocedure', 2202, 2207),
    regType('regclass', 2205, 2210),
    regType('regtype', 2206, 2211),
    regType('regconfig', 3734, 3735),
    regType('regdictionary', 3769, 3770),
    regType('regnamespace', 4089, 4090),
    regType('regrole', 4096, 4097),
  ],
  row: 'integer',
  key: 'integer',
  parquet: 'int64',
  isPreferred: true,
  castsTo: { int: 'assignment', bigint: 'assignment' },
  text: (value, { variant }) => (variant === 'regconfig' ? regconfigText(value as number) : `${value}`),
  readText: (text, { variant }) => (variant === 'regconfig' ? readRegconfig(text) : readOid(text)),
  binary(value, { variant }) {
    if (typeof value === 'number') return int32(value)
    throw new SqlFailure('NOT_SUPPORTED', [`the binary format of ${variant}`, 'cast it to oid'])
  },
  readBinary: sized(4, (bytes) => bytes.readUInt32BE()),
}

/** The sign field in the binary form of a numeric. */
const NEGATIVE = 0x4000
const SPECIAL: Readonly<Record<number, string>> = { 49152: 'NaN', 53248: 'Infinity', 61440: '-Infinity' }
/** PostgreSQL sends the scale 32 with an infinity. */
const SPECIAL_BYTES: Readonly<Record<string, string>> = {
  NaN: '00000000c0000000',
  Infinity: '00000000d0000020',
  '-Infinity': '00000000f0000020',
}

/** Digits in base 10,000, after their count, the weight of the first, the sign and the scale. */
function numericBytes(value: Decimal): Buffer {
  if (isNonFinite(value)) return Buffer.from(SPECIAL_BYTES[decimalText(value)] as string, 'hex')
  const [whole = '', fraction = ''] = decimalText(value).replace('-', '').split('.')
  const wholeGroups = Math.ceil(whole.length / 4)
  const digits =
    whole.padStart(4 * wholeGroups, '0') + fraction.padEnd(4 * Math.ceil(fraction.length / 4), '0')
  const groups = (digits.match(/.{4}/g) ?? []).map(Number)
  const first = groups.findIndex((group) => group !== 0)
  const kept = first < 0 ? [] : groups.slice(first, groups.findLastIndex((group) => group !== 0) + 1)
  const weight = first < 0 ? 0 : wholeGroups - 1 - first
  return Buffer.concat(
    [kept.length, weight, value.units < 0n ? NEGATIVE : 0, value.scale, ...kept].map(int16),
  )
}

function numericText(bytes: Buffer): string | null {
  if (bytes.length < 8 || bytes.length !== 8 + 2 * bytes.readUInt16BE()) return null
  const [weight, sign, scale] = [bytes.readInt16BE(2), bytes.readUInt16BE(4), bytes.readUInt16BE(6)]
  if (sign !== 0 && sign !== NEGATIVE) return SPECIAL[sign] ?? null
  let digits = ''
  for (let at = 8; at < bytes.length; at += 2) {
    const group = bytes.readUInt16BE(at)
    if (group > 9_999) return null
    digits += `${group}`.padStart(4, '0')
  }
  // Digits beyond the scale are dropped, as PostgreSQL does.
  const length = digits === '' ? 0 : Math.max(4 * (weight + 1) + scale, 0)
  return `${sign === NEGATIVE ? '-' : ''}${digits.slice(0, length).padEnd(length, '0') || '0'}e-${scale}`
}
