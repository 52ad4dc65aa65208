/** Value comparison. The order is the same as that of the encoded keys (Q3). */

import { compareShapes, shapeOfList } from './array-shape.ts'
import { compareDecimals } from './decimal.ts'
import { compareIntervals } from './interval.ts'
import { isObjectValue, type ObjectValue } from './object-value.ts'
import { type Decimal, type Interval, isList, type Value } from './value.ts'

/** Compares non-NULL values of one kind; integers and doubles count as one. Negative if `a` sorts first. */
export function compareValues(a: Value, b: Value): number {
  if (typeof a === 'string') return compareTexts(a, b as string)
  if (typeof a !== 'object') {
    const other = b as number
    if (a === other) return 0
    if ((a as number) < other) return -1
    if ((a as number) > other) return 1
    return compareUnordered(a as number, other)
  }
  return compareObjects(a, b)
}

/** Common prefixes are skipped in chunks of this length, which is much faster than by character. */
const CHUNK = 256

/** By code points, which is the order of UTF-8 bytes. JavaScript's own order differs from U+E000 on. */
export function compareTexts(a: string, b: string): number {
  const length = Math.min(a.length, b.length)
  let from = 0
  while (from + CHUNK < length && a.slice(from, from + CHUNK) === b.slice(from, from + CHUNK)) from += CHUNK
  for (let i = from; i < length; i++) {
    const left = a.charCodeAt(i)
    const right = b.charCodeAt(i)
    if (left !== right) return rankOf(left) - rankOf(right)
  }
  return a.length - b.length
}

/** Surrogates sort after all other code units. */
function rankOf(unit: number): number {
  return unit < 0xd800 || unit > 0xdfff ? unit : unit + 0x10000
}

/** NaN is equal to itself and greater than all others. */
function compareUnordered(a: number, b: number): number {
  const left = Number.isNaN(a) ? 1 : 0
  return left - (Number.isNaN(b) ? 1 : 0)
}

function compareObjects(a: Value, b: Value): number {
  if (Buffer.isBuffer(a)) return a.compare(b as Buffer)
  if (a instanceof Float32Array) return compareEmbeddings(a, b as Float32Array)
  if ('units' in (a as object)) return compareDecimals(a as Decimal, b as Decimal)
  if (isList(a)) return compareLists(a, b as readonly Value[])
  if (isObjectValue(a)) return a.compare(b as ObjectValue)
  return compareIntervals(a as Interval, b as Interval)
}

/** Within an array or record, NULL equals NULL and sorts last. */
function compareLists(a: readonly Value[], b: readonly Value[]): number {
  for (let i = 0; i < a.length && i < b.length; i++) {
    const [left, right] = [a[i] as Value, b[i] as Value]
    const order =
      left === null || right === null
        ? Number(left === null) - Number(right === null)
        : compareValues(left, right)
    if (order !== 0) return order
  }
  return a.length - b.length || compareListShapes(a, b)
}

function compareListShapes(a: readonly Value[], b: readonly Value[]): number {
  const [left, right] = [shapeOfList(a), shapeOfList(b)]
  return left === right ? 0 : compareShapes(left, right)
}

function compareEmbeddings(a: Float32Array, b: Float32Array): number {
  for (let i = 0; i < a.length && i < b.length; i++) {
    const order = compareValues(a[i] as number, b[i] as number)
    if (order !== 0) return order
  }
  return a.length - b.length
}

/** Whether nothing tells the values apart, unlike 1.0 and 1.00, or '1 day' and '24 hours', which are only equal. */
export function isIdentical(a: Value, b: Value): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return Object.is(a, b)
  if (isList(a))
    return (
      isList(b) &&
      a.length === b.length &&
      compareListShapes(a, b) === 0 &&
      a.every((item, at) => isIdentical(item, b[at] as Value))
    )
  if (isObjectValue(a)) return a.isIdentical(b as ObjectValue)
  if ('units' in a && a.scale !== (b as Decimal).scale) return false
  if ('months' in a && (a.months !== (b as Interval).months || a.days !== (b as Interval).days)) return false
  return compareObjects(a, b) === 0
}
