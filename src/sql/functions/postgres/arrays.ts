/** Functions of the `postgres` dialect: arrays. */

import { must } from '../../../lib/assert.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { setKeyOf } from '../../executor/pipeline/hash-key.ts'
import { retainValue } from '../../executor/pipeline/retained-values.ts'
import {
  type ArrayShape,
  checkDimensionCount,
  checkFlat,
  checkShapesAllowed,
  compareShapes,
  countOfShape,
  dimensionsOf,
  type ShapeSource,
  shapeOfList,
  subscriptFailure,
  withShape,
} from '../../types/array-shape.ts'
import { compareValues } from '../../types/compare.ts'
import { CollatedText } from '../../types/kinds/collated.ts'
import {
  arrayOfArrays,
  checkElements,
  mapElements,
  otherLowerBound,
} from '../../types/postgres/array-text.ts'
import { asPostgresType } from '../../types/postgres/builtin-types.ts'
import { returnedType } from '../../types/postgres/cast-rules.ts'
import { postgresText } from '../../types/postgres/text-form.ts'
import { growthOf } from '../../types/postgres/text-growth.ts'
import type { ArrayType, SqlType } from '../../types/sql-type.ts'
import { ELEMENT_EXTENT, extentOf, type Value } from '../../types/value.ts'
import { sizeOfValue } from '../../types/value-codec.ts'
import type { AggregateFunction, Collector } from '../aggregate.ts'
import { checkLength } from '../characters.ts'
import { type CompileCall, define, nonStrict, type SqlFunction, signature, strict } from '../function.ts'
import { defineSet, type SetFunction, type SetRows } from '../set-function.ts'
import { fieldsOfText } from '../split-text.ts'
import {
  containerForms,
  HASHING,
  keysOf,
  lowerBoundOf,
  type ValueList,
  withLowerBound,
} from './container-forms.ts'
import { CONTAINER } from './container-numbers.ts'
import type { FunctionSet } from './function-set.ts'
import { seriesFunctions } from './series.ts'
import { sliceOf } from './subscripts.ts'

/** As in IS NOT DISTINCT FROM, NULL equals NULL. */
function isSame(a: Value, b: Value): boolean {
  return a === null || b === null ? a === b : compareValues(a, b) === 0
}

/** Returns the test of whether `items` has an element, for about `count` elements. */
function searchOf(items: ValueList, count: number): (item: Value) => boolean {
  // The key of a collated text takes many times as long as a comparison.
  if (Math.min(items.length, count) <= FEW_ELEMENTS && items[0] instanceof CollatedText)
    return (item) => item !== null && items.some((other) => isSame(item, other))
  const keys = keysOf(items)
  return (item) => item !== null && keys.has(setKeyOf(item))
}

const FEW_ELEMENTS = 2

function contains(whole: ValueList, part: ValueList): boolean {
  return part.every(searchOf(whole, part.length))
}

function overlaps(a: ValueList, b: ValueList): boolean {
  return a.some(searchOf(b, a.length))
}

/** Compiles a function of one dimension of an array. An empty array has none. */
function ofDimension(evaluate: (lower: number, length: number) => Value): CompileCall {
  return withLowerBound((lower, items, dimension: number) => {
    const length = dimensionsOf(items)[dimension - 1]
    return length === undefined ? null : evaluate(lower, length)
  })
}

/** PostgreSQL does not support these either. */
function refuseShaped(items: ValueList, what: string): ValueList {
  if (shapeOfList(items) === undefined) return items
  throw new SqlFailure('NOT_SUPPORTED', [`${what} multidimensional arrays`, ''])
}

const SEARCHING = 'searching for elements in'

/** Compiles a function that returns NULL for a NULL array, but accepts NULL for its other arguments. */
function ofArray(evaluate: (items: ValueList, rest: ValueList, lower: number) => Value): CompileCall {
  return nonStrict(([items, ...rest], call) =>
    items === null ? null : evaluate(items as ValueList, rest, lowerBoundOf(must(call.args[0], 'array'))),
  )
}

function position(items: ValueList, [sought = null, start]: ValueList, lower: number): Value {
  if (refuseShaped(items, SEARCHING).length === 0 || (sought === null && !items.includes(null))) return null
  if (start === null) throw new SqlFailure('NULL_NOT_ALLOWED', ['initial position'])
  const from = start === undefined ? 0 : (start as number) - lower
  const at = items.findIndex((item, i) => i >= from && isSame(item, sought))
  return at === -1 ? null : at + lower
}

function fill([value = null, lengths, given]: ValueList, source: ShapeSource): ValueList {
  const lowers = given === undefined ? [] : given
  for (const list of [lengths, lowers]) checkFlat((list ?? []) as ValueList)
  if (
    lengths === null ||
    lowers === null ||
    [...(lengths as ValueList), ...(lowers as ValueList)].includes(null)
  )
    throw new SqlFailure('NULL_NOT_ALLOWED', ['a dimension or lower bound'])
  const [shape, firsts] = [lengths, lowers] as [ArrayShape, ArrayShape]
  if (shape.length > 1) {
    checkShapesAllowed(source)
    checkDimensionCount(shape.length)
    if (given !== undefined && firsts.length !== shape.length) throw subscriptFailure()
  }
  if (
    given !== undefined &&
    (firsts.length !== Math.max(shape.length, 1) || firsts.some((first) => first !== 1))
  )
    throw otherLowerBound()
  const length = shape.length === 0 ? 0 : countOfShape(shape)
  checkElements(shape.some((each) => each < 0) ? Number.POSITIVE_INFINITY : length)
  checkLength(length * (ELEMENT_EXTENT + extentOf(value)))
  return withShape(new Array<Value>(length).fill(value), [...shape])
}

function trim(items: ValueList, count: number): ValueList {
  const [length = 0] = dimensionsOf(items)
  if (count >= 0 && count <= length) return sliceOf(1, items, 1, length - count)
  throw subscriptFailure(`number of elements to trim must be between 0 and ${length}`)
}

/** A NULL element is left out, unless there is a text for it. The binder has printed those that need a time zone. */
const join = nonStrict(([items, separator, nullText = null], call) => {
  if (items === null || separator === null) return null
  const { element } = must(call.args[0], 'array').type as ArrayType
  const texts: string[] = []
  let length = 0
  for (const item of items as ValueList) {
    const text = item === null ? (nullText as string | null) : postgresText(item, element, 'UTC')
    if (text === null) continue
    length += text.length + (separator as string).length
    checkLength(length)
    texts.push(text)
  }
  return texts.join(separator as string)
})

const split = nonStrict((args) => {
  if (args[0] === null) return null
  const items: Value[] = []
  for (const field of fieldsOfText(...(args as Parameters<typeof fieldsOfText>)))
    checkElements(items.push(field))
  return items
})

/** The array that gets one more element. Throws SqlFailure. */
export function extensible(given: Value | undefined): ValueList {
  const items = (given ?? []) as ValueList
  if (shapeOfList(items) !== undefined) throw new SqlFailure('ONE_DIMENSION_REQUIRED')
  return items
}

/** An array with one dimension less than the other becomes one subarray of the result. */
function concatenated(a: ValueList, b: ValueList): ValueList {
  if (a.length === 0 || b.length === 0) return a.length === 0 ? b : a
  const items = a.concat(b)
  if (shapeOfList(a) === undefined && shapeOfList(b) === undefined) return items
  const shapes = [dimensionsOf(a), dimensionsOf(b)] as const
  const inner = shapes[shapes[0].length < shapes[1].length ? 1 : 0].slice(1)
  if (shapes.some((shape) => compareShapes(shape.slice(-inner.length), inner) !== 0))
    throw subscriptFailure('cannot concatenate incompatible arrays')
  return withShape(items, [items.length / countOfShape(inner), ...inner])
}

const append = nonStrict(([items, item = null]) => extensible(items).concat([item]))
const prepend = nonStrict(([item = null, items]) => [item].concat(extensible(items)))
const concatenate = nonStrict(([a = null, b = null]) =>
  a === null || b === null ? (a ?? b) : concatenated(a as ValueList, b as ValueList),
)

const PAIR = 'anyarray anyarray -> boolean'
const SEARCH = 'anycompatiblearray anycompatible'
const hashing = { compares: 'equality', steps: { call: 500, ...HASHING } } as const
const comparing = { compares: 'equality', steps: { call: 300, character: 6 } } as const

const functions: readonly SqlFunction[] = [
  define(1220, '@>', PAIR, strict(contains), hashing),
  define(
    1221,
    '<@',
    PAIR,
    strict((a: ValueList, b: ValueList) => contains(b, a)),
    hashing,
  ),
  define(1222, '&&', PAIR, strict(overlaps), hashing),
  define(1223, '||,array_cat', 'anycompatiblearray anycompatiblearray -> anycompatiblearray', concatenate),
  define(CONTAINER.append, '||,array_append', `${SEARCH} -> anycompatiblearray`, append),
  define(1225, '||,array_prepend', 'anycompatible anycompatiblearray -> anycompatiblearray', prepend),
  define(
    1226,
    'array_length',
    'anyarray int -> int',
    ofDimension((_lower, length) => length),
  ),
  define(
    1227,
    'array_lower',
    'anyarray int -> int',
    ofDimension((lower) => lower),
  ),
  define(
    1228,
    'array_upper',
    'anyarray int -> int',
    ofDimension((lower, length) => lower + length - 1),
  ),
  define(
    1229,
    'array_ndims',
    'anyarray -> int',
    strict((items: ValueList) => dimensionsOf(items).length || null),
  ),
  define(
    1230,
    'array_dims',
    'anyarray -> text',
    withLowerBound(
      (lower, items) =>
        dimensionsOf(items)
          .map((length) => `[${lower}:${lower + length - 1}]`)
          .join('') || null,
    ),
  ),
  define(
    1231,
    'cardinality',
    'anyarray -> int',
    strict((items: ValueList) => items.length),
  ),
  define(
    1232,
    'array_remove',
    `${SEARCH} -> anycompatiblearray`,
    ofArray((items, [sought = null]) =>
      refuseShaped(items, 'removing elements from').filter((item) => !isSame(item, sought)),
    ),
    comparing,
  ),
  define(
    1233,
    'array_replace',
    `${SEARCH} anycompatible -> anycompatiblearray`,
    ofArray((items, [sought = null, other = null]) =>
      mapElements(items, (item) => (isSame(item, sought) ? other : item)),
    ),
    comparing,
  ),
  define(1234, 'array_position', `${SEARCH} [int] -> int`, ofArray(position), comparing),
  define(
    1235,
    'array_positions',
    `${SEARCH} -> int[]`,
    ofArray((items, [sought = null], lower) =>
      refuseShaped(items, SEARCHING).flatMap((item, at) => (isSame(item, sought) ? at + lower : [])),
    ),
    comparing,
  ),
  define(
    1236,
    'array_fill',
    'anyelement int[] -> anyarray, anyelement int[] int[] -> anyarray',
    (_call, args) => (row, frame) =>
      fill(
        args.map((arg) => arg(row, frame)),
        frame.context,
      ),
  ),
  define(1237, 'trim_array', 'anyarray int -> anyarray', strict(trim)),
  define(1238, 'array_to_string', 'anyarray text [text] -> text', join, {
    steps: { call: 500, character: 40 },
  }),
  define(1239, 'string_to_array', 'text text [text] -> text[]', split, {
    steps: { call: 500, character: 60 },
  }),
]

/** Collects an array, and refuses one that is too long. */
export class Elements implements Collector {
  #items: Value[] = []
  readonly #type: SqlType
  #extent = 0
  heldBytes = 0

  constructor({ element }: ArrayType) {
    this.#type = element
  }

  add(value: Value): void {
    this.#extent += ELEMENT_EXTENT + extentOf(value) + growthOf(value, this.#type)
    // The first push() would reserve room for 17 elements in each group.
    if (this.#items.length === 0) this.#items = [retainValue(value)]
    else checkElements(this.#items.push(retainValue(value)))
    checkLength(this.#extent)
    this.heldBytes += 8 + sizeOfValue(value)
  }

  /** A window asks for the result and then adds more rows. */
  result(): Value[] | null {
    return this.#items.length === 0 ? null : this.#items.slice()
  }
}

/** Collects arrays into one that has another dimension. */
class Subarrays implements Collector {
  readonly #elements: Elements
  #shape: ArrayShape | undefined

  constructor(type: ArrayType) {
    this.#elements = new Elements(type)
  }

  get heldBytes(): number {
    return this.#elements.heldBytes
  }

  add(value: Value): void {
    if (value === null) throw new SqlFailure('NULL_NOT_ALLOWED', ['an accumulated array'])
    const shape = dimensionsOf(value as ValueList)
    if (shape.length === 0) throw subscriptFailure('cannot accumulate empty arrays')
    checkDimensionCount(shape.length + 1)
    this.#shape ??= shape
    if (compareShapes(shape, this.#shape) !== 0)
      throw subscriptFailure('cannot accumulate arrays of different dimensionality')
    for (const item of value as ValueList) this.#elements.add(item)
  }

  result(): Value[] | null {
    const [items, shape = []] = [this.#elements.result(), this.#shape]
    return items && withShape(items, [items.length / countOfShape(shape), ...shape])
  }
}

export function arrayOf(given: SqlType): ArrayType {
  const element = asPostgresType(given)
  if (element.kind === 'array') throw arrayOfArrays()
  return { kind: 'array', element }
}

/** Whether the values of this type become subarrays when they are put into an array, rather than its elements. */
export function isSubarray(type: SqlType): type is ArrayType {
  return type.kind === 'array' && type.variant === undefined && type.domain === undefined
}

/** The type of an array that is made of values of this type. */
export function arrayOfItems(type: SqlType): ArrayType {
  return isSubarray(type) ? type : arrayOf(type)
}

/** Only a domain and CHAR(n) keep their modifiers. That of CHAR(n) stands for its padding. */
function aggregatedType(type: SqlType): SqlType {
  return isSubarray(type) ? returnedType(type) : arrayOf(returnedType(asPostgresType(type)))
}

const arrayAggregate: AggregateFunction = {
  names: ['array_agg'],
  signatures: [signature('any -> anyarray', ([type]) => aggregatedType(must(type, 'argument')))],
  takesNulls: true,
  dependsOnOrder: true,
  isOrderedSet: false,
  collectors: (call) => {
    const Collected = call.args[0]?.type.kind === 'array' ? Subarrays : Elements
    return () => new Collected(call.type as ArrayType)
  },
}

const INT: SqlType = { kind: 'int' }

const setFunctions: readonly SetFunction[] = [
  ...seriesFunctions,
  defineSet('unnest', 'anyarray -> anyelement', function* ([items]: readonly [ValueList]): SetRows {
    for (const item of items) yield [item]
  }),
  defineSet(
    'generate_subscripts',
    'anyarray int [boolean] -> int',
    function* ([items, dimension, isReverse]: readonly [ValueList, number, boolean?], call): SetRows {
      const lower = lowerBoundOf(must(call.args[0], 'array'))
      const length = dimensionsOf(items)[dimension - 1] ?? 0
      for (let at = 0; at < length; at++) yield [lower + (isReverse ? length - 1 - at : at)]
    },
  ),
  defineSet(
    '_pg_expandarray',
    [
      signature('anyarray -> record', ([type]) => ({
        kind: 'record',
        fields: [
          { name: 'x', type: (type as ArrayType).element },
          { name: 'n', type: INT },
        ],
      })),
    ],
    function* ([items]: readonly [ValueList]): SetRows {
      for (const [at, item] of refuseShaped(items, 'expanding').entries()) yield [item, at + 1]
    },
    { columns: ['x', 'n'] },
  ),
]

export const arraySet: FunctionSet = {
  title: 'Arrays',
  functions: [...containerForms, ...functions],
  hides: [],
  aggregates: [arrayAggregate],
  setFunctions,
}
