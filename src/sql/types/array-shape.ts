/**
 * Array shapes (P4). An array with several dimensions is the flat list of its elements, with the last subscript varying
 * fastest, and has the property `shape`. Code that only reads the elements therefore needs no special case. Code that
 * copies an array must keep the shape, with mapList() or withShape().
 */

import { ARRAY_DIMENSIONS_LEVEL } from '../../engine/history/versions.ts'
import { SqlFailure } from '../errors/failure.ts'

/** The length of each dimension. */
export type ArrayShape = readonly number[]

export const MOST_DIMENSIONS = 6

/** Undefined unless the array has several dimensions. It is then not empty. */
export function shapeOfList(items: readonly unknown[]): ArrayShape | undefined {
  return (items as { readonly shape?: ArrayShape }).shape
}

/** An empty array has no dimensions. */
export function dimensionsOf(items: readonly unknown[]): ArrayShape {
  return shapeOfList(items) ?? (items.length === 0 ? [] : [items.length])
}

/** Changes `items`, which must be a new list. */
export function withShape<Item>(items: Item[], shape: ArrayShape | undefined): Item[] {
  return shape === undefined || shape.length < 2 || items.length === 0
    ? items
    : Object.assign(items, { shape })
}

/** Like map(), but it keeps the shape. */
export function mapList<Item, Result>(
  items: readonly Item[],
  convert: (item: Item, at: number) => Result,
): Result[] {
  return withShape(items.map(convert), shapeOfList(items))
}

export function countOfShape(shape: ArrayShape): number {
  return shape.reduce((count, length) => count * length, 1)
}

/** The order of arrays that have the same elements. */
export function compareShapes(a: ArrayShape = [], b: ArrayShape = []): number {
  if (a.length !== b.length) return a.length - b.length
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return (a[at] as number) - (b[at] as number)
  return 0
}

/** Joins the texts of the elements into nested lists. `join` makes one list, and `depth` is 0 for the outermost. */
export function nestedText(
  texts: readonly string[],
  shape: ArrayShape | undefined,
  join: (parts: readonly string[], depth: number) => string,
): string {
  let parts = texts
  for (let depth = (shape?.length ?? 0) - 1; depth > 0; depth--) {
    const [inner, length] = [parts, shape?.[depth] as number]
    parts = Array.from({ length: inner.length / length }, (_none, at) =>
      join(inner.slice(at * length, (at + 1) * length), depth),
    )
  }
  return join(parts, 0)
}

/** Makes one array of subarrays, which must have the same dimensions. Throws SqlFailure. */
export function stacked<Item>(parts: readonly (readonly Item[])[]): Item[] {
  const shape = dimensionsOf(parts[0] ?? [])
  const items: Item[] = []
  for (const part of parts) {
    if (compareShapes(dimensionsOf(part), shape) !== 0)
      throw subscriptFailure('multidimensional arrays must have array expressions with matching dimensions')
    for (const item of part) items.push(item)
  }
  checkDimensionCount(shape.length + 1)
  return withShape(items, [parts.length, ...shape])
}

export function checkDimensionCount(count: number, at = -1): void {
  if (count > MOST_DIMENSIONS)
    throw new SqlFailure('TOO_MANY_DIMENSIONS', [`${count}`, `${MOST_DIMENSIONS}`], at)
}

export function subscriptFailure(reason = 'wrong number of array subscripts'): SqlFailure {
  return new SqlFailure('ARRAY_SUBSCRIPT', [reason])
}

/** For a function that takes only arrays with one dimension. */
export function checkFlat(items: readonly unknown[], reason?: string): void {
  if (shapeOfList(items) !== undefined) throw subscriptFailure(reason)
}

/** Where an array is about to get several dimensions. */
export interface ShapeSource {
  readonly clusterVersion?: number | undefined
  readonly isReplicated?: boolean | undefined
}

/**
 * Whatever can create the first such array must call this. An index expression has no cluster version, because its
 * results must never change, so it always refuses. Log entries depend on the values of the error.
 */
export function checkShapesAllowed({ clusterVersion, isReplicated }: ShapeSource = {}, at = -1): void {
  if (clusterVersion === undefined ? isReplicated : clusterVersion < ARRAY_DIMENSIONS_LEVEL)
    throw new SqlFailure('NOT_SUPPORTED', ['a multidimensional array', 'use jsonb for nested lists'], at)
}
