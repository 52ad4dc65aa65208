/**
 * Distance filters: a top-N sort by the distance to one vector tells the scan how near a row must be to matter.
 * The scan estimates the distance from the stored bytes, and decodes only the few rows that may be that near. A filter
 * is only a hint: it allows for rounding, and every row that passes gets its distance from the function itself.
 */

import { indexOf } from '../../binder/column-numbers.ts'
import type { Expression } from '../../expression/expression.ts'
import { isVolatile } from '../../expression-binder/hoist.ts'
import { type DistanceEstimate, negated } from '../../functions/distance-estimates.ts'
import { functionOf } from '../../functions/function-table.ts'
import type { SortNode } from '../../planner/plan.ts'
import type { StoredRow } from '../../rows/row-codec.ts'
import { VECTOR_DIMENSIONS_MAX } from '../../types/postgres/vector.ts'
import type { Value } from '../../types/value.ts'

/** Relative to an estimate's scale. Results may be rounded to single precision, whose error is 6e-8. */
const TOLERANCE = 1e-5
/** Outside these squared norms, single precision can overflow or underflow, which no estimate follows. */
const [LEAST_SQUARE, MOST_SQUARE] = [1e-20, 1e20]

/** The first key of a sort: `distance(column, query)`, or `minuend - distance(column, query)`. */
export interface DistanceKey {
  readonly estimate: DistanceEstimate
  /** The id of the column in the scanned table. */
  readonly column: number
  readonly query: Expression
  readonly minuend: Expression | null
  readonly isDescending: boolean
}

/** Null unless the sort reads one table, and nothing would miss the rows that a filter drops. */
export function distanceKeyOf({ input, keys: [first] }: SortNode): DistanceKey | null {
  if (first === undefined || input.kind !== 'project' || input.input.kind !== 'scan') return null
  if (input.items.some(({ expression }) => isVolatile(expression))) return null
  const key = input.items.find(({ column }) => column === first.expression.column)?.expression
  if (key?.kind !== 'call') return null
  const isDifference = functionOf(key.function).name === '-' && key.args.length === 2
  const [minuend = null, call] = isDifference ? key.args : [null, key]
  if (call?.kind !== 'call' || (minuend !== null && !isFixed(minuend))) return null
  const { estimate } = functionOf(call.function)
  // Every distance is symmetric.
  const column = call.args.find((arg) => arg.kind === 'column')
  const query = call.args.find(isFixed)
  if (estimate === undefined || column === undefined || query === undefined) return null
  return { estimate, column: indexOf(column.column), query, minuend, isDescending: first.isDescending }
}

/** Whether it has one value in a run of the sort. A subquery without arguments runs once for the statement. */
function isFixed(expression: Expression): boolean {
  if (expression.kind !== 'call') return expression.kind !== 'column'
  return expression.subquery === undefined ? expression.args.every(isFixed) : expression.args.length === 0
}

/**
 * The query vector of the filter with the number `loadedFilter`. All filters share it, because a loop is faster over a
 * constant of the module, whose address and length the compiler knows.
 */
const loaded = new Float64Array(VECTOR_DIMENSIONS_MAX)
let loadedFilter = 0
let filters = 0

export class DistanceFilter {
  /** The sort key of the last row that the sort keeps. No row is dropped while it is NaN. */
  bound = Number.NaN
  readonly #key: DistanceKey
  readonly #number = ++filters
  #estimate: DistanceEstimate
  #query: Float32Array | null = null
  #querySquare = 0
  /** The buffer of the last row, which usually holds the next one too, and a view of it. */
  #bytes: Buffer | null = null
  #view: DataView = new DataView(new ArrayBuffer(0))

  constructor(key: DistanceKey) {
    this.#key = key
    this.#estimate = key.estimate
  }

  get isStarted(): boolean {
    return this.#query !== null
  }

  /** Sets the values of the key's expressions. */
  start(query: Float32Array, minuend: Value): void {
    this.#query = query
    this.#querySquare = query.reduce((sum, each) => sum + each * each, 0)
    if (minuend !== null) this.#estimate = negated(this.#key.estimate, minuend as number)
  }

  /** False only if the row's key certainly sorts after the bound. */
  mayPass(row: StoredRow): boolean {
    const query = this.#query
    if (query === null || !isInRange(this.#querySquare)) return true
    const at = row.vectorAt(this.#key.column, query.length)
    if (at < 0) return true
    const { bytes } = row
    if (bytes !== this.#bytes) this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.#bytes = bytes
    if (loadedFilter !== this.#number) loaded.set(query)
    loadedFilter = this.#number
    return this.#isNear(this.#view, at, query.length)
  }

  /**
   * Reads the numbers in place, through a DataView because they are not aligned. Unrolling saves a quarter of the time,
   * and `| 0`, which removes overflow checks, a fifth.
   */
  #isNear(view: DataView, start: number, length: number): boolean {
    let product = 0
    let square = 0
    let at = start
    let i = 0
    for (; i < length - 7; i += 8, at += 32) {
      const a = view.getFloat32(at, true)
      const b = view.getFloat32((at + 4) | 0, true)
      const c = view.getFloat32((at + 8) | 0, true)
      const d = view.getFloat32((at + 12) | 0, true)
      const e = view.getFloat32((at + 16) | 0, true)
      const f = view.getFloat32((at + 20) | 0, true)
      const g = view.getFloat32((at + 24) | 0, true)
      const h = view.getFloat32((at + 28) | 0, true)
      const ab = a * (loaded[i] as number) + b * (loaded[(i + 1) | 0] as number)
      const cd = c * (loaded[(i + 2) | 0] as number) + d * (loaded[(i + 3) | 0] as number)
      const ef = e * (loaded[(i + 4) | 0] as number) + f * (loaded[(i + 5) | 0] as number)
      const gh = g * (loaded[(i + 6) | 0] as number) + h * (loaded[(i + 7) | 0] as number)
      product += ab + cd + (ef + gh)
      square += a * a + b * b + (c * c + d * d) + (e * e + f * f + (g * g + h * h))
    }
    for (; i < length; i++, at += 4) {
      const a = view.getFloat32(at, true)
      product += a * (loaded[i] as number)
      square += a * a
    }
    if (!isInRange(square)) return true
    const { value, scale } = this.#estimate
    const excess = value(product, square, this.#querySquare) - this.bound
    const isBeyond =
      (this.#key.isDescending ? -excess : excess) > TOLERANCE * scale(square, this.#querySquare)
    return !isBeyond
  }
}

function isInRange(square: number): boolean {
  return square >= LEAST_SQUARE && square <= MOST_SQUARE
}
