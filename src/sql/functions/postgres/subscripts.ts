/** Subscripts and slices of arrays: reading and assigning. An array can grow only if it has one dimension. */

import { SqlFailure } from '../../errors/failure.ts'
import {
  type ArrayShape,
  checkFlat,
  countOfShape,
  dimensionsOf,
  shapeOfList,
  subscriptFailure,
  withShape,
} from '../../types/array-shape.ts'
import { checkElements, otherLowerBound } from '../../types/postgres/array-text.ts'
import { putElement, type Value } from '../../types/value.ts'

type Items = readonly Value[]
/** The offsets of the first element of a slice in one dimension, and of the one after its last. */
type OffsetRange = readonly [start: number, end: number]

const OUT_OF_RANGE = 'array subscript out of range'

/** Returns -1 unless the array has an element with these subscripts. */
function offsetOf(shape: ArrayShape, subscripts: readonly number[]): number {
  if (shape.length !== subscripts.length) return -1
  let offset = 0
  for (const [at, length] of shape.entries()) {
    const subscript = subscripts[at] as number
    if (subscript < 1 || subscript > length) return -1
    offset = offset * length + subscript - 1
  }
  return offset
}

/** Visits the offsets of the elements of a slice, in order. It has a range for each dimension. */
function visitSlice(
  shape: ArrayShape,
  ranges: readonly OffsetRange[],
  visit: (offset: number) => void,
): void {
  const descend = (depth: number, outer: number): void => {
    const [start, end] = ranges[depth] as OffsetRange
    for (let at = start; at < end; at++) {
      const offset = outer * (shape[depth] as number) + at
      if (depth === shape.length - 1) visit(offset)
      else descend(depth + 1, offset)
    }
  }
  descend(0, 0)
}

function lengthsOf(ranges: readonly OffsetRange[]): ArrayShape {
  return ranges.map(([start, end]) => end - start)
}

export function elementAt(items: Items, subscripts: readonly number[]): Value {
  return items[offsetOf(dimensionsOf(items), subscripts)] ?? null
}

/** `bounds` are the first and last subscript of each leading dimension, and `lower` is the array's lower bound. */
export function sliceOf(lower: number, items: Items, ...bounds: readonly number[]): Items {
  const shape = dimensionsOf(items)
  if (items.length === 0 || bounds.length > 2 * shape.length) return []
  const ranges = shape.map((length, at): OffsetRange => {
    const [from = lower, to = length] = bounds.slice(2 * at)
    return [Math.max(from - lower, 0), Math.min(to - lower + 1, length)]
  })
  if (ranges.some(([start, end]) => end <= start)) return []
  if (shape.length === 1) return items.slice(...(ranges[0] as OffsetRange))
  const slice: Value[] = []
  visitSlice(shape, ranges, (offset) => slice.push(items[offset] as Value))
  return withShape(slice, lengthsOf(ranges))
}

function checkSubscripts(subscripts: Items): asserts subscripts is readonly number[] {
  if (subscripts.includes(null)) throw new SqlFailure('NULL_NOT_ALLOWED', ['array subscript in assignment'])
}

/** The offset of the element that a single subscript assigns. Throws SqlFailure. */
export function assignedOffset(items: Items, index: Value): number {
  checkSubscripts([index])
  checkFlat(items)
  const at = (index as number) - 1
  if (at < 0 || (at > 0 && items.length === 0)) throw otherLowerBound()
  checkElements(at + 1)
  return at
}

/** The arguments are the array, its subscripts and the new element. */
export function withElement(args: Items): Items {
  const [before, subscripts, value] = [(args[0] ?? []) as Items, args.slice(1, -1), args.at(-1) ?? null]
  const items = [...before]
  if (subscripts.length === 1) {
    putElement(items, assignedOffset(before, subscripts[0] as Value), value)
    return items
  }
  checkSubscripts(subscripts)
  if (items.length === 0) {
    if (subscripts.some((subscript) => subscript !== 1)) throw otherLowerBound()
    return withShape([value], subscripts)
  }
  const shape = dimensionsOf(before)
  const offset = offsetOf(shape, subscripts)
  if (offset === -1) throw subscriptFailure(shape.length === subscripts.length ? OUT_OF_RANGE : undefined)
  items[offset] = value
  return withShape(items, shape)
}

/**
 * After the array and the new elements, each leading dimension has four arguments: its two bounds, and whether each was
 * written. An omitted bound is that of the array. Assigning NULL changes nothing.
 */
export function withSlice([given = null, source = null, ...bounds]: Items): Value {
  checkSubscripts(bounds as Items)
  if (source === null) return given ?? []
  const [items, values] = [given ?? [], source] as [Items, Items]
  const count = bounds.length / 4
  if (items.length === 0 && bounds.includes(false))
    throw subscriptFailure('array slice subscript must provide both boundaries')
  const shape = items.length === 0 ? new Array<number>(count).fill(0) : dimensionsOf(items)
  if (count > shape.length) throw subscriptFailure()
  const ranges = shape.map((length, at): OffsetRange => {
    const [from = 1, to = length, hasFrom, hasTo] = bounds.slice(4 * at) as readonly number[]
    const [start, end] = [hasFrom ? from - 1 : 0, hasTo ? to : length]
    // Only an empty array can be given a slice without elements.
    if (end < start || (end === start && items.length > 0))
      throw subscriptFailure('upper bound cannot be less than lower bound')
    if (shapeOfList(items) !== undefined && (start < 0 || end > length)) throw subscriptFailure(OUT_OF_RANGE)
    return [start, end]
  })
  const needed = countOfShape(lengthsOf(ranges))
  if (needed === 0) return []
  if (values.length < needed) throw subscriptFailure('source array too small')
  if (ranges.some(([start]) => start < 0 || (start > 0 && items.length === 0))) throw otherLowerBound()
  if (items.length === 0) return withShape(values.slice(0, needed), lengthsOf(ranges))
  if (shape.length === 1) checkElements((ranges[0] as OffsetRange)[1])
  const changed = [...items]
  let next = 0
  visitSlice(shape, ranges, (offset) => putElement(changed, offset, values[next++] as Value))
  return withShape(changed, shape)
}
