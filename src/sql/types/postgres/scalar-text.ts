/** Input functions of PostgreSQL's numbers, strings, booleans, addresses and enums. They throw SqlFailure. */

import { SqlFailure } from '../../errors/failure.ts'
import { readDouble } from '../double.ts'
import { readInet } from '../inet.ts'
import { type IntegerKind, integerNames, integerOf, smallNatural } from '../integer.ts'
import type { EnumType, TypeVariant } from '../sql-type.ts'
import { type Integer, LONGEST_SHORT_TEXT, shortened } from '../value.ts'
import { readJsonPath } from './jsonpath/canonical.ts'

export function invalid(type: string, text: string): SqlFailure {
  return new SqlFailure('INVALID_TEXT', [type, shortened(text)])
}

const INTEGER = /^[ \t-\r]*([+-]?\d+)[ \t-\r]*$/
const BOUNDS: Readonly<Record<IntegerKind, bigint>> = {
  smallint: 1n << 15n,
  int: 1n << 31n,
  bigint: 1n << 63n,
}

export function readBetween(text: string, type: string, least: bigint, bound: bigint): Integer {
  const digits = text.length > LONGEST_SHORT_TEXT ? undefined : INTEGER.exec(text)?.[1]
  if (digits === undefined) throw invalid(type, text)
  const value = BigInt(digits)
  if (value < least || value >= bound) throw new SqlFailure('INPUT_OUT_OF_RANGE', [type, text])
  return integerOf(value)
}

export function readWhole(text: string, kind: IntegerKind): Integer {
  // Most parameters are such numbers, and BigInt is several times slower.
  const small = kind === 'smallint' ? -1 : smallNatural(text)
  if (small >= 0) return small
  return readBetween(text, integerNames[kind], -BOUNDS[kind], BOUNDS[kind])
}

/** A negative number stands for the unsigned one with the same bits. */
export function readOid(text: string): number {
  return (readBetween(text, 'oid', -BOUNDS.int, 2n * BOUNDS.int) as number) >>> 0
}

export function readFloat(text: string, kind: 'real' | 'double'): number {
  const value = readDouble(text)
  if (value === null) throw invalid(kind === 'real' ? kind : 'double precision', text)
  return kind === 'real' ? toReal(value) : value
}

/** Rounds to 32 bits. Throws if the value becomes infinite or zero by that. */
export function toReal(value: number): number {
  const real = Math.fround(value)
  if (real === 0 && value !== 0) throw new SqlFailure('FLOAT_OUT_OF_RANGE', ['underflow'])
  if (!Number.isFinite(real) && Number.isFinite(value))
    throw new SqlFailure('FLOAT_OUT_OF_RANGE', ['overflow'])
  return real
}

const TRUE = /^[ \t-\r]*(?:t|tr|tru|true|y|ye|yes|on|1)[ \t-\r]*$/i
const FALSE = /^[ \t-\r]*(?:f|fa|fal|fals|false|n|no|of|off|0)[ \t-\r]*$/i

export function readBoolean(text: string): boolean {
  if (TRUE.test(text)) return true
  if (FALSE.test(text)) return false
  throw invalid('boolean', text)
}

export function readAddress(text: string): Buffer {
  const value = readInet(text)
  if (value === null) throw invalid('inet', text)
  return value
}

/** Maps each label of an enum to its value, and back. A search would take too long for each element of an array. */
const labelMaps = new WeakMap<EnumType['labels'], ReadonlyMap<string | number, string | number>>()

function labelMap({ labels }: EnumType): ReadonlyMap<string | number, string | number> {
  const known = labelMaps.get(labels)
  if (known !== undefined) return known
  const map = new Map<string | number, string | number>()
  for (const { label, value } of labels) map.set(label, value).set(value, label)
  labelMaps.set(labels, map)
  return map
}

export function readLabel(text: string, type: EnumType): number {
  const found = labelMap(type).get(text)
  if (found === undefined) throw new SqlFailure('UNKNOWN_LABEL', [type.name, shortened(text)])
  return found as number
}

export function labelOf(value: number, type: EnumType): string {
  return String(labelMap(type).get(value) ?? value)
}

const NAME_BYTES = 63

/** A `character` is kept without its padding, so that equal values are identical. Its output function pads it. */
export function readString(text: string, variant: TypeVariant | undefined): string {
  switch (variant) {
    case 'bpchar':
      return withoutPadding(text)
    case 'jsonpath':
      return readJsonPath(text)
    case 'name':
      return clipped(text, NAME_BYTES)
    case 'char':
      if (text.charCodeAt(0) > 0x7f) throw new SqlFailure('NOT_SUPPORTED', ['a "char" outside ASCII', ''])
      return text.slice(0, 1)
    default:
      return text
  }
}

export function withoutPadding(text: string): string {
  let end = text.length
  while (text[end - 1] === ' ') end--
  return text.slice(0, end)
}

/** The whole characters that fit into `size` bytes. */
function clipped(text: string, size: number): string {
  const bytes = Buffer.from(text.slice(0, size + 1))
  if (bytes.length <= size) return text
  let end = size
  while (((bytes[end] as number) & 0xc0) === 0x80) end--
  return bytes.toString('utf8', 0, end)
}

/** The offset after `count` characters, and how many characters the text lacks to have that many. */
export function afterCharacters(
  text: string,
  count: number,
): { readonly end: number; readonly missing: number } {
  let [end, missing] = [0, count]
  for (; missing > 0 && end < text.length; missing--)
    end += (text.codePointAt(end) as number) > 0xffff ? 2 : 1
  return { end, missing }
}

export function padded(text: string, length: number): string {
  return text + ' '.repeat(afterCharacters(text, length).missing)
}
