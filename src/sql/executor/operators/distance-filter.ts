/**
 * Distance filters: a top-N sort by the distance to one vector tells the scan how near a row must be to matter.
 * The scan estimates the distance from the stored bytes, and decodes only the few rows that may be that near. A filter
 * is only a hint: it allows for rounding, and every row that passes gets its distance from the function itself.
 */

import { indexOf } from '../../binder/column-numbers.ts'
import type { Expression } from '../../expression/expression.ts'
import { isVolatile } from '../../expression/hoist.ts'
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
  if (!HAS_ROW_BYTE_ORDER || first === undefined || input.kind !== 'project' || input.input.kind !== 'scan')
    return null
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
 * All filters share these. A loop over arrays that are constants of the module is a third faster, because the compiler
 * knows their addresses and lengths. That pays for copying each row's numbers, which are not aligned where they lie.
 */
const stored = new Float32Array(VECTOR_DIMENSIONS_MAX)
const storedBytes = new Uint8Array(stored.buffer)
/** The query vector of the filter with the number `loadedFilter`. */
const loaded = new Float64Array(VECTOR_DIMENSIONS_MAX)
let loadedFilter = 0
let filters = 0

/** Rows are little-endian. */
const HAS_ROW_BYTE_ORDER = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1

export class DistanceFilter {
  /** The sort key of the last row that the sort keeps. No row is dropped while it is NaN. */
  bound = Number.NaN
  readonly #key: DistanceKey
  readonly #number = ++filters
  #estimate: DistanceEstimate
  #query: Float32Array | null = null
  #querySquare = 0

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
    const bytes = row.vectorBytes(this.#key.column)
    if (bytes?.length !== query.byteLength) return true
    storedBytes.set(bytes)
    if (loadedFilter !== this.#number) loaded.set(query)
    loadedFilter = this.#number
    return this.#isNear(query.length)
  }

  #isNear(length: number): boolean {
    let product = 0
    let square = 0
    let i = 0
    for (; i < length - 3; i += 4) {
      const a = stored[i] as number
      const b = stored[i + 1] as number
      const c = stored[i + 2] as number
      const d = stored[i + 3] as number
      product +=
        a * (loaded[i] as number) +
        b * (loaded[i + 1] as number) +
        (c * (loaded[i + 2] as number) + d * (loaded[i + 3] as number))
      square += a * a + b * b + (c * c + d * d)
    }
    for (; i < length; i++) {
      const a = stored[i] as number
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
