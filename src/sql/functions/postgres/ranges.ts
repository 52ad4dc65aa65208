/** Constructors, operators, functions and aggregates of ranges and multiranges (F44). */

import { must } from '../../../lib/assert.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { shapeOfList } from '../../types/array-shape.ts'
import {
  areAdjacent,
  checkRangeCount,
  compareBounds,
  hullOf,
  includesLower,
  includesUpper,
  mergedParts,
  partAround,
  partAt,
  partsBetween,
  type RangePart,
  RangeValue,
} from '../../types/ranges/range.ts'
import { commonParts, partsContain, partsOverlap, partsWithout } from '../../types/ranges/set-operations.ts'
import { type BoundValue, RANGE_SUBTYPES, type RangeSubtype } from '../../types/ranges/subtypes.ts'
import type { Value } from '../../types/value.ts'
import type { AggregateFunction, Collector } from '../aggregate.ts'
import { define, nonStrict, type SqlFunction, signature, strict } from '../function.ts'
import { defineSet, type SetRows } from '../set-function.ts'
import type { FunctionSet } from './function-set.ts'

/** The numbers of the operators that an index can serve. An element is a value of the subtype. */
export const RANGE_OPERATOR = {
  overlaps: 7200,
  contains: 7201,
  containedBy: 7202,
  containsElement: 7203,
  elementContainedBy: 7204,
  adjacent: 7205,
  before: 7206,
  after: 7207,
  endsNoLater: 7208,
  startsNoEarlier: 7209,
} as const

const FORMS = ['anyrange', 'anymultirange']
const TESTS = FORMS.flatMap((left) => FORMS.map((right) => `${left} ${right} -> boolean`)).join()
const OPERATIONS = FORMS.map((form) => `${form} ${form} -> ${form}`).join()
/** Comparing numerics of different scales is the slowest part. */
const LINEAR = { steps: { call: 1_000, character: 30 } }
const SORTING = { steps: { call: 2_500, character: 300 } }

function linear(
  number: number,
  name: string,
  signatures: string,
  evaluate: (...args: never[]) => Value,
): SqlFunction {
  return define(number, name, signatures, strict(evaluate), LINEAR)
}

/** A test of the outermost bounds, which is false if either operand is empty. */
function position(number: number, name: string, test: (a: RangePart, b: RangePart) => boolean): SqlFunction {
  return linear(number, name, TESTS, (left: RangeValue, right: RangeValue) => {
    const [a, b] = [hullOf(left), hullOf(right)]
    return a !== null && b !== null && test(a, b)
  })
}

/** A property of the outermost bounds. */
function property(
  number: number,
  name: string,
  ifEmpty: boolean | null,
  read: (hull: RangePart) => Value,
): SqlFunction {
  const result = ifEmpty === null ? 'anyelement' : 'boolean'
  return linear(number, name, FORMS.map((form) => `${form} -> ${result}`).join(), (range: RangeValue) => {
    const hull = hullOf(range)
    return hull === null ? ifEmpty : read(hull)
  })
}

/** The result of an operation, of the same type as its operand. */
function like({ subtype, isMultirange }: RangeValue, parts: RangePart[], operation: string): RangeValue {
  if (!isMultirange && parts.length > 1) throw new SqlFailure('RANGE_WITH_GAP', [operation])
  return new RangeValue(subtype, parts, isMultirange)
}

function intersection(a: RangeValue, b: RangeValue): RangeValue {
  return like(a, commonParts(a.parts, b.parts), 'intersection')
}

function union(a: RangeValue, b: RangeValue): RangeValue {
  const parts = mergedParts([...a.parts, ...b.parts])
  return a.isMultirange || parts.length > 1 ? like(a, parts, 'union') : rangeAround(a, b)
}

function rangeAround(a: RangeValue, b = a): RangeValue {
  const [left, right] = [hullOf(a), hullOf(b)]
  const hull = left && right ? partAround(left, right) : (left ?? right)
  return new RangeValue(a.subtype, hull === null ? [] : [hull], false)
}

function containsElement({ parts }: RangeValue, element: BoundValue): boolean {
  return partsContain(parts, [partAt(element)])
}

function rangeOf(
  subtype: RangeSubtype,
  [from = null, to = null, flags = '[)']: readonly Value[],
): RangeValue {
  if (typeof flags !== 'string') throw new SqlFailure('NULL_RANGE_FLAGS')
  if (!/^[[(][\])]$/.test(flags)) throw new SqlFailure('INVALID_RANGE_FLAGS')
  return new RangeValue(subtype, partsBetween(subtype, from, to, flags[0] === '[', flags[1] === ']'), false)
}

function multirangeOf(subtype: RangeSubtype, ranges: readonly Value[]): RangeValue {
  if (shapeOfList(ranges) !== undefined)
    throw new SqlFailure('NOT_SUPPORTED', ['a multirange of a multidimensional array', ''])
  if (ranges.includes(null)) throw new SqlFailure('NULL_IN_MULTIRANGE')
  checkRangeCount(ranges.length)
  return new RangeValue(subtype, mergedParts(ranges.flatMap((range) => (range as RangeValue).parts)), true)
}

const subtypes = Object.values(RANGE_SUBTYPES)

const constructors = subtypes.flatMap((subtype, at) => {
  const [bound, range, multirange] = [subtype.type.kind, subtype.range.kind, subtype.multirange.kind]
  const ofRanges = nonStrict((ranges) =>
    ranges.length === 1 && ranges[0] === null ? null : multirangeOf(subtype, ranges),
  )
  const ofBounds = nonStrict((values) => rangeOf(subtype, values))
  return [
    define(7240 + at, range, `${bound} ${bound} [text] -> ${range}`, ofBounds, LINEAR),
    define(
      7250 + at,
      multirange,
      `${range} -> ${multirange}, [${range}*] -> ${multirange}`,
      ofRanges,
      SORTING,
    ),
  ]
})

/** The constructors as a call with VARIADIC uses them. */
export const variadicMultiranges = subtypes.map((subtype, at) => {
  const { range, multirange } = subtype
  const evaluate = strict((ranges: readonly Value[]) => multirangeOf(subtype, ranges))
  const traits = { ...SORTING, isSpecialForm: true }
  return define(7260 + at, multirange.kind, `${range.kind}[] -> ${multirange.kind}`, evaluate, traits)
})

/** It merges whenever its parts have doubled, so that it holds little more than its result. */
class RangeUnion implements Collector {
  #subtype: RangeSubtype | null = null
  #parts: RangePart[] = []
  #merged = 0
  heldBytes = 0

  add(value: Value): void {
    const { subtype, parts, memory } = value as RangeValue
    this.#subtype = subtype
    this.heldBytes += memory
    for (const part of parts) this.#parts.push(part)
    if (this.#parts.length > 2 * this.#merged + 64) this.heldBytes = must(this.result(), 'union').memory
  }

  result(): RangeValue | null {
    if (this.#subtype === null) return null
    this.#parts = mergedParts(this.#parts)
    this.#merged = this.#parts.length
    return new RangeValue(this.#subtype, this.#parts.slice(), true)
  }
}

class RangeIntersection implements Collector {
  #common: RangeValue | null = null

  add(value: Value): void {
    this.#common =
      this.#common === null ? (value as RangeValue) : intersection(this.#common, value as RangeValue)
  }

  result(): Value {
    return this.#common
  }

  get heldBytes(): number {
    return this.#common?.memory ?? 0
  }
}

/** The work for a row can grow with the state, which the cost meter does not see, so only the gateway runs them. */
function aggregate(name: string, signatures: readonly string[], start: () => Collector): AggregateFunction {
  return {
    names: [name],
    signatures: signatures.map((text) => signature(text)),
    takesNulls: false,
    dependsOnOrder: false,
    isOrderedSet: false,
    isFrozen: false,
    collectors: () => start,
  }
}

function* rangesOf([{ subtype, parts }]: readonly [RangeValue]): SetRows {
  for (const part of parts) yield [new RangeValue(subtype, [part], false)]
}

export const rangeSet: FunctionSet = {
  title: 'Ranges and multiranges',
  hides: [],
  functions: [
    linear(RANGE_OPERATOR.overlaps, '&&', TESTS, (a: RangeValue, b: RangeValue) =>
      partsOverlap(a.parts, b.parts),
    ),
    linear(RANGE_OPERATOR.contains, '@>', TESTS, (a: RangeValue, b: RangeValue) =>
      partsContain(a.parts, b.parts),
    ),
    linear(RANGE_OPERATOR.containedBy, '<@', TESTS, (a: RangeValue, b: RangeValue) =>
      partsContain(b.parts, a.parts),
    ),
    linear(
      RANGE_OPERATOR.containsElement,
      '@>',
      FORMS.map((form) => `${form} anyelement -> boolean`).join(),
      containsElement,
    ),
    linear(
      RANGE_OPERATOR.elementContainedBy,
      '<@',
      FORMS.map((form) => `anyelement ${form} -> boolean`).join(),
      (element: BoundValue, range: RangeValue) => containsElement(range, element),
    ),
    linear(RANGE_OPERATOR.adjacent, '-|-', TESTS, areAdjacent),
    position(RANGE_OPERATOR.before, '<<', (a, b) => compareBounds(a.upper, b.lower) <= 0),
    position(RANGE_OPERATOR.after, '>>', (a, b) => compareBounds(a.lower, b.upper) >= 0),
    position(RANGE_OPERATOR.endsNoLater, '&<', (a, b) => compareBounds(a.upper, b.upper) <= 0),
    position(RANGE_OPERATOR.startsNoEarlier, '&>', (a, b) => compareBounds(a.lower, b.lower) >= 0),
    // Sorting two ascending runs takes linear time.
    define(7210, '+', OPERATIONS, strict(union), { steps: { call: 2_500, character: 60 } }),
    linear(7211, '*', OPERATIONS, intersection),
    linear(7212, '-', OPERATIONS, (a: RangeValue, b: RangeValue) =>
      like(a, partsWithout(a.parts, b.parts), 'difference'),
    ),
    property(7220, 'lower', null, ({ lower }) => lower.value),
    property(7221, 'upper', null, ({ upper }) => upper.value),
    property(7222, 'isempty', true, () => false),
    property(7223, 'lower_inc', false, includesLower),
    property(7224, 'upper_inc', false, includesUpper),
    property(7225, 'lower_inf', false, ({ lower }) => lower.value === null),
    property(7226, 'upper_inf', false, ({ upper }) => upper.value === null),
    linear(7227, 'range_merge', 'anyrange anyrange -> anyrange, anymultirange -> anyrange', rangeAround),
    linear(
      7228,
      'multirange',
      'anyrange -> anymultirange',
      ({ subtype, parts }: RangeValue) => new RangeValue(subtype, parts, true),
    ),
    ...constructors,
    ...variadicMultiranges,
  ],
  aggregates: [
    aggregate(
      'range_agg',
      FORMS.map((form) => `${form} -> anymultirange`),
      () => new RangeUnion(),
    ),
    aggregate(
      'range_intersect_agg',
      FORMS.map((form) => `${form} -> ${form}`),
      () => new RangeIntersection(),
    ),
  ],
  setFunctions: [defineSet('unnest', 'anymultirange -> anyrange', rangesOf)],
}
