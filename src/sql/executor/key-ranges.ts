/** Key ranges: the ranges that an access path (sql/planner/access-path.ts) scans, given the values of one execution. */

import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { EvalFrame, Expression } from '../expression/expression.ts'
import { likePrefix } from '../functions/like.ts'
import type { AccessPath } from '../planner/access-path.ts'
import type { RangeBound } from '../planner/constraints.ts'
import { directed, encodeDirected } from '../rows/directed-key.ts'
import { encodeIndexTextPrefix, encodeKey, encodeKeyPrefix, encodeTextPrefix } from '../rows/key-codec.ts'
import { columnOf } from '../rows/layout.ts'
import { endOfPrefix } from '../rows/storage-keys.ts'
import type { IndexDefinition, TableDefinition } from '../schema/definition.ts'
import { indexTypes } from '../schema/index-keys.ts'
import type { SqlType } from '../types/sql-type.ts'
import { extentOf, type Value } from '../types/value.ts'

/** Half-open. */
export interface AccessRange {
  readonly from: ByteString
  /** Null means no upper bound. */
  readonly to: ByteString | null
}

/** In an index key a marker byte precedes each column, so that NULLs sort before or after all values. */
const PRESENT = '\x01'
const NULLS = '\x02'

/** Whether each range is one whole primary key. */
export function isPointLookup(table: TableDefinition, { index, points }: AccessPath): boolean {
  return index === null && points.length === table.primaryKey.length && points.length > 0
}

/** Returns the ranges in key order, without duplicates. Index ranges omit the leading index number. */
export function keyRanges(
  table: TableDefinition,
  access: AccessPath,
  frame: EvalFrame,
): readonly AccessRange[] {
  const { index, points, low, high } = access
  if (table.kind === 'system') {
    // A catalog is not stored, so its key is just the text of an OID or a name.
    const [keys = []] = pointValues(points, [], frame, constantOf)
    return keys.map((key) => ({ from: `${key}`, to: null }))
  }
  const coder = coderOf(table, index)
  const ends = index?.keys?.[points.length]?.isDescending === true ? { low: high, high: low } : access
  const ranges: AccessRange[] = []
  for (const values of combinations(pointValues(points, coder.types, frame, constantOf))) {
    chargeKey(frame, low === null && high === null ? values : [...values, ...boundValues(access, frame)])
    const range = rangeForPoints(values, ends, coder, frame)
    if (range !== null) ranges.push(range)
  }
  if (ranges.length === 1) return ranges
  return ranges
    .sort((a, b) => (a.from < b.from ? -1 : a.from > b.from ? 1 : 0))
    .filter(({ from }, at) => at === 0 || from !== ranges[at - 1]?.from)
}

function boundValues({ low, high }: AccessPath, frame: EvalFrame): Value[] {
  return [low, high].filter((bound) => bound !== null).map(({ value }) => constantOf(value, frame))
}

/** For each character or byte. One long value can be part of thousands of keys. */
const KEY_COST = 40
const KEY_BYTES = 4

/** Charges for encoding, sorting and keeping a lookup key. */
export function chargeKey({ context: { meter } }: EvalFrame, values: readonly Value[]): void {
  let size = 0
  for (const value of values) size += 16 + extentOf(value)
  meter?.charge(KEY_COST * size)
  meter?.hold(KEY_BYTES * size)
}

/** The memory of one combination of values. */
const COMBINATION_BYTES = 128

/**
 * The values of each key column, without NULLs, which equal nothing. Where the column is not an array, an array stands
 * for its elements. The planner only guesses their number, so the combinations are charged before they are built.
 */
export function pointValues(
  columns: AccessPath['points'],
  types: readonly SqlType[],
  frame: EvalFrame,
  evaluate: (point: Expression, frame: EvalFrame) => Value,
): readonly (readonly Value[])[] {
  let combined = 1
  let hasArray = false
  return columns.map((points, column) => {
    const values: Value[] = []
    for (let at = 0; at < points.length; at++) {
      const point = points[at] as Expression
      if (point.type.kind !== 'array' || types[column]?.kind === 'array') values.push(evaluate(point, frame))
      else if (point !== points[at - 1]) {
        const items = (evaluate(point, frame) ?? []) as readonly Value[]
        frame.context.meter?.hold(COMBINATION_BYTES * items.length)
        for (const item of items) values.push(item)
        hasArray = true
      }
    }
    combined *= values.length
    if (hasArray && column > 0) frame.context.meter?.hold(COMBINATION_BYTES * combined)
    return values.includes(null) ? values.filter((value) => value !== null) : values
  })
}

function constantOf(expression: Expression, { values }: EvalFrame): Value {
  if (expression.kind === 'constant') return expression.value
  return expression.kind === 'value' ? (values[expression.index] as Value) : null
}

function combinations(points: readonly (readonly Value[])[]): readonly (readonly Value[])[] {
  if (points.every(({ length }) => length === 1)) return [points.map((values) => values[0] as Value)]
  let all: (readonly Value[])[] = [[]]
  for (const values of points) {
    const longer: Value[][] = []
    for (const start of all) for (const value of values) longer.push([...start, value])
    all = longer
  }
  return all
}

/** Encodes the leading columns of a key. */
interface KeyEncoder {
  readonly types: readonly SqlType[]
  /** Returns null if no key can start with these values. */
  readonly encode: (values: readonly Value[]) => ByteString | null
  /** The prefix of all keys that start with `values`, followed by a string that starts with `text`. */
  readonly textPrefix: (values: readonly Value[], text: string) => ByteString
  /** The lowest key above all keys whose first `count` columns encode to `start`. */
  readonly after: (start: ByteString, count: number) => ByteString | null
  /** The bounds of the next column's values. */
  readonly lowest: ByteString
  readonly highest: ByteString | null
}

/** The encoders of primary keys, which every point read needs. */
const keyCoders = new WeakMap<TableDefinition, KeyEncoder>()

function coderOf(table: TableDefinition, index: IndexDefinition | null): KeyEncoder {
  if (index !== null) return indexCoder(indexTypes(table, index), index)
  let coder = keyCoders.get(table)
  if (coder === undefined) {
    coder = keyCoder(table.primaryKey.map((column) => columnOf(table, column).type))
    keyCoders.set(table, coder)
  }
  return coder
}

function keyCoder(types: readonly SqlType[]): KeyEncoder {
  return {
    types,
    encode: (values) => {
      if (values.length < types.length) return encodeKeyPrefix(types.slice(0, values.length), values)
      try {
        return encodeKey(types, values)
      } catch (error) {
        if (error instanceof SqlFailure) return null
        throw error
      }
    },
    textPrefix: (values, text) =>
      encodeKeyPrefix(types.slice(0, values.length), values) +
      encodeTextPrefix(text, values.length === types.length - 1),
    // A complete key can be a prefix of longer keys, which must not be included.
    after: (start, count) => (count === types.length ? `${start}\0` : endOfPrefix(start)),
    lowest: '',
    highest: null,
  }
}

function indexCoder(types: readonly SqlType[], { keys }: IndexDefinition): KeyEncoder {
  return {
    types,
    encode: (values) => encodeDirected(types, keys, values),
    textPrefix: (values, text) =>
      encodeDirected(types, keys, values) + directed(encodeIndexTextPrefix(text), keys?.[values.length]),
    after: endOfPrefix,
    lowest: PRESENT,
    highest: NULLS,
  }
}

function rangeForPoints(
  points: readonly Value[],
  { low, high }: Pick<AccessPath, 'low' | 'high'>,
  coder: KeyEncoder,
  frame: EvalFrame,
): AccessRange | null {
  const start = coder.encode(points)
  if (start === null) return null
  let from: ByteString | null = start
  let to = points.length === 0 ? null : coder.after(start, points.length)
  if (low === null && high === null) return { from, to }
  from += coder.lowest
  if (coder.highest !== null) to = start + coder.highest
  const edge = (bound: RangeBound, isAfter: boolean, otherwise: ByteString | null): ByteString | null => {
    if (bound.isPattern) {
      const textPrefix = coder.textPrefix(points, likePrefix(constantOf(bound.value, frame)))
      return isAfter ? endOfPrefix(textPrefix) : textPrefix
    }
    // If the bound is too long for a key, this end of the range stays open and the filter decides.
    const found = coder.encode([...points, constantOf(bound.value, frame)])
    if (found === null) return otherwise
    return isAfter ? coder.after(found, points.length + 1) : found
  }
  if ([low, high].some((bound) => bound !== null && constantOf(bound.value, frame) === null)) return null
  if (low !== null) from = edge(low, !low.isIncluded, from)
  if (high !== null) to = edge(high, high.isIncluded, to)
  return from === null ? null : { from, to }
}
