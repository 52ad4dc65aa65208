/** PostgreSQL's binary form of values, which clients may choose for each parameter and result column. */

import { SqlFailure } from '../../errors/failure.ts'
import { decimalText } from '../decimal.ts'
import { integerOf } from '../integer.ts'
import type { ArrayType, RowType, SqlType } from '../sql-type.ts'
import { DAY, isFiniteDate, isFiniteTimestamp } from '../times.ts'
import type { Decimal, Integer, Interval, Value } from '../value.ts'
import { anonymousInput, checkElements } from './array-text.ts'
import { asPostgresType, declaredOid, oidOfType, postgresTypeText } from './builtin-types.ts'
import { textOfUtf8 } from './bytes-input.ts'
import { postgresText, readPostgresText } from './text-form.ts'
import { checkedDate, timestampAt } from './time-values.ts'
import { readVectorBytes, vectorBytes } from './vector.ts'

/** PostgreSQL counts from 2000-01-01. */
const EPOCH_DAYS = 10_957
const EPOCH_MICROS = BigInt(EPOCH_DAYS * DAY)
const JSONB_VERSION = 1
/** The sign field of a numeric. */
const NEGATIVE = 0x4000
const SPECIAL: Readonly<Record<number, string>> = { 49152: 'NaN', 53248: 'Infinity', 61440: '-Infinity' }
/** The address families of inet. */
const IPV4 = 2
const IPV6 = 3

function filled(size: number, write: (bytes: Buffer) => unknown): Buffer {
  const bytes = Buffer.allocUnsafe(size)
  write(bytes)
  return bytes
}

function int16(value: number): Buffer {
  return filled(2, (bytes) => bytes.writeUInt16BE(value & 0xffff))
}

function int32(value: number): Buffer {
  return filled(4, (bytes) => bytes.writeUInt32BE(value >>> 0))
}

function int64(value: Integer): Buffer {
  return filled(8, (bytes) => bytes.writeBigInt64BE(BigInt(value)))
}

/** `value` must not be NULL. */
export function postgresBinary(value: Value, type: SqlType): Buffer {
  if (type.kind === 'text' && type.variant === 'jsonpath') return postgresBinary(value, { kind: 'jsonb' })
  switch (type.kind) {
    case 'boolean':
      return Buffer.of(value === true ? 1 : 0)
    case 'smallint':
      return int16(value as number)
    case 'int':
      return int32(value as number)
    case 'oid':
      if (typeof value === 'number') return int32(value)
      throw new SqlFailure('NOT_SUPPORTED', [
        `the binary format of ${postgresTypeText(type)}`,
        'cast it to oid',
      ])
    case 'bigint':
    case 'time':
      return int64(value as Integer)
    case 'real':
      return filled(4, (bytes) => bytes.writeFloatBE(value as number))
    case 'float':
    case 'double':
      return filled(8, (bytes) => bytes.writeDoubleBE(value as number))
    case 'decimal':
    case 'numeric':
      return numericBytes(value as Decimal)
    case 'bytes':
      return value as Buffer
    case 'date':
      return int32((value as number) - (isFiniteDate(value as number) ? EPOCH_DAYS : 0))
    case 'timestamp':
    case 'datetime':
      return int64(BigInt(value as Integer) - (isFiniteTimestamp(value as Integer) ? EPOCH_MICROS : 0n))
    case 'interval': {
      const { micros, days, months } = value as Interval
      return Buffer.concat([int64(micros), int32(days), int32(months)])
    }
    case 'uuid':
      return Buffer.from((value as string).replaceAll('-', ''), 'hex')
    case 'jsonb':
      return Buffer.from(`${String.fromCharCode(JSONB_VERSION)}${postgresText(value, type, 'UTC')}`)
    case 'inet':
      return inetBytes(postgresText(value, type, 'UTC'))
    case 'embedding':
      return arrayBytes(Array.from(value as Float32Array), asPostgresType(type) as ArrayType)
    case 'vector':
      return vectorBytes(value as Float32Array)
    case 'array':
      return arrayBytes(value as readonly Value[], type)
    case 'record':
      return recordBytes(value as readonly Value[], type)
    default:
      return value === '' && 'variant' in type && type.variant === 'char'
        ? Buffer.of(0)
        : Buffer.from(postgresText(value, type, 'UTC'))
  }
}

/** Digits in base 10,000, after their count, the weight of the first, the sign and the scale. */
function numericBytes(value: Decimal): Buffer {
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

function inetBytes(text: string): Buffer {
  const [address = '', bits] = text.split('/')
  const bytesOf = (part: string): number[] =>
    part
      .split(':')
      .filter(Boolean)
      .flatMap((group) =>
        group.includes('.') ? group.split('.').map(Number) : [...int16(Number.parseInt(group, 16))],
      )
  const [head = [], tail = []] = address.split('::').map(bytesOf)
  const size = address.includes(':') ? 16 : 4
  const gap = new Array<number>(size - head.length - tail.length).fill(0)
  return Buffer.of(size === 4 ? IPV4 : IPV6, Number(bits ?? 8 * size), 0, size, ...head, ...gap, ...tail)
}

function itemBytes(value: Value, type: SqlType): Buffer[] {
  if (value === null) return [int32(-1)]
  const bytes = postgresBinary(value, type)
  return [int32(bytes.length), bytes]
}

function arrayBytes(items: readonly Value[], { element, variant }: ArrayType): Buffer {
  const dimension =
    items.length === 0 && variant === undefined ? [] : [items.length, variant === undefined ? 1 : 0]
  const header = [dimension.length / 2, items.includes(null) ? 1 : 0, oidOfType(element), ...dimension]
  return Buffer.concat([...header.map(int32), ...items.flatMap((item) => itemBytes(item, element))])
}

function recordBytes(values: readonly Value[], { fields }: RowType): Buffer {
  const parts = fields.flatMap(({ type }, at) => [
    int32(declaredOid(type)),
    ...itemBytes(values[at] ?? null, type),
  ])
  return Buffer.concat([int32(fields.length), ...parts])
}

/** Throws SqlFailure if `bytes` are not a value of the type. The result does not share their memory. */
export function readPostgresBinary(bytes: Buffer, given: SqlType): Value {
  const type = asPostgresType(given)
  const sized = (size: number): Buffer => (bytes.length === size ? bytes : invalid(type))
  const ofText = (text: string): Value => readPostgresText(text, given, 'UTC')
  if (type.kind === 'jsonb' || (type.kind === 'text' && type.variant === 'jsonpath'))
    return bytes[0] === JSONB_VERSION ? ofText(textOfUtf8(bytes.subarray(1))) : invalid(type)
  switch (type.kind) {
    case 'boolean':
      return sized(1)[0] !== 0
    case 'smallint':
      return sized(2).readInt16BE()
    case 'int':
      return sized(4).readInt32BE()
    case 'oid':
      return sized(4).readUInt32BE()
    case 'bigint':
      return integerOf(sized(8).readBigInt64BE())
    case 'real':
      return sized(4).readFloatBE()
    case 'double':
      return sized(8).readDoubleBE()
    case 'numeric':
      return ofText(numericText(bytes) ?? invalid(type))
    case 'bytes':
      return Buffer.from(bytes)
    case 'date':
      return dateOfBinary(sized(4).readInt32BE())
    case 'time': {
      const micros = Number(sized(8).readBigInt64BE())
      return micros >= 0 && micros <= DAY ? micros : invalid(type)
    }
    case 'timestamp':
    case 'datetime':
      return timestampOfBinary(sized(8).readBigInt64BE())
    case 'interval':
      return {
        months: sized(16).readInt32BE(12),
        days: bytes.readInt32BE(8),
        micros: integerOf(bytes.readBigInt64BE()),
      }
    case 'uuid':
      return ofText(sized(16).toString('hex'))
    case 'inet':
      return ofText(inetText(bytes) ?? invalid(type))
    case 'vector':
      return readVectorBytes(bytes) ?? invalid(type)
    case 'array': {
      const items = splitBinaryArray(bytes, type).map(
        (item) => item && readPostgresBinary(item, type.element),
      )
      return given.kind === 'embedding' ? ofText(postgresText(items, type, 'UTC')) : items
    }
    case 'record':
      return readBinaryRecord(bytes, type)
    default:
      return 'variant' in type && type.variant === 'char' && sized(1)[0] === 0
        ? ''
        : ofText(textOfUtf8(bytes))
  }
}

function readBinaryRecord(bytes: Buffer, record: RowType): Value {
  if (record.named === undefined) throw anonymousInput()
  if (bytes.length < 4 || bytes.readInt32BE() !== record.fields.length) invalid(record)
  let at = 4
  const values = record.fields.map(({ type }) => {
    if (at + 8 > bytes.length) invalid(record)
    const [oid, length] = [bytes.readUInt32BE(at), bytes.readInt32BE(at + 4)]
    at += 8 + Math.max(length, 0)
    if (length < -1 || at > bytes.length || (oid !== declaredOid(type) && oid !== oidOfType(type)))
      invalid(record)
    return length === -1 ? null : readPostgresBinary(bytes.subarray(at - length, at), type)
  })
  return at === bytes.length ? values : invalid(record)
}

function invalid(type: SqlType): never {
  throw new SqlFailure('INVALID_BINARY', [postgresTypeText(type)])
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

function inetText(bytes: Buffer): string | null {
  const [family, bits, , size] = bytes
  const address = bytes.subarray(4)
  if (address.length !== size) return null
  if (family === IPV4 && size === 4) return `${address.join('.')}/${bits}`
  return family === IPV6 && size === 16
    ? `${address.toString('hex').match(/.{4}/g)?.join(':')}/${bits}`
    : null
}

/** Views of the elements. */
export function splitBinaryArray(bytes: Buffer, type: ArrayType): (Buffer | null)[] {
  let at = 0
  const next = (): number => {
    at += 4
    return at <= bytes.length ? bytes.readInt32BE(at - 4) : invalid(type)
  }
  const [dimensions, , oid] = [next(), next(), next() >>> 0]
  if (dimensions > 1) throw new SqlFailure('NOT_SUPPORTED', ['a multidimensional array', 'use jsonb'])
  if (oid !== oidOfType(type.element))
    throw new SqlFailure('WRONG_ELEMENT_TYPE', [`${oid}`, postgresTypeText(type.element)])
  const [count, first] = dimensions === 0 ? [0, 1] : [next(), next()]
  if (dimensions < 0 || count < 0) invalid(type)
  if (count > 0 && first !== (type.variant === undefined ? 1 : 0))
    throw new SqlFailure('NOT_SUPPORTED', ['an array whose first index is not 1', ''])
  checkElements(count)
  const items: (Buffer | null)[] = []
  while (items.length < count) {
    const length = next()
    if (length < -1 || at + length > bytes.length) invalid(type)
    items.push(length === -1 ? null : bytes.subarray(at, at + length))
    at += Math.max(length, 0)
  }
  return at === bytes.length ? items : invalid(type)
}

function dateOfBinary(days: number): number {
  return isFiniteDate(days) ? checkedDate(days + EPOCH_DAYS) : days
}

function timestampOfBinary(micros: bigint): Integer {
  return isFiniteTimestamp(micros) ? timestampAt(EPOCH_DAYS, micros) : micros
}
