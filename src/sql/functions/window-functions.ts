/** The table of window functions that are not aggregates: ranks, and values from other rows. */

import { SqlFailure } from '../errors/failure.ts'
import type { Value } from '../types/value.ts'
import { type NamedFunction, signature } from './function.ts'

/** Where the current row is in its partition. Rows and peer groups are numbered from 0. */
export interface WindowPosition {
  readonly row: number
  /** Peers are rows with equal ORDER BY keys. */
  readonly group: number
  readonly firstPeer: number
  /** The row after the last peer. */
  readonly peersEnd: number
  /** The number of rows in the partition. */
  readonly size: number
}

/** What one call reads, besides the position. */
export interface WindowArguments {
  readonly count: number
  /** Evaluates an argument on a row of the partition. */
  at(argument: number, row: number): Value
  /** The row with this zero-based index in the current frame, or -1. The index -1 means the last row. */
  frameRow(index: number): number
}

export interface WindowFunction extends NamedFunction {
  /** The rows that a result depends on. With `earlier rows`, only `row`, `group` and `firstPeer` are valid. */
  readonly needs: 'earlier rows' | 'partition' | 'frame'
  /** Starts a partition. The returned function is called once for each row, in order. */
  readonly start: (position: WindowPosition, args: WindowArguments) => () => Value
}

function define(
  name: string,
  text: string,
  needs: WindowFunction['needs'],
  start: WindowFunction['start'],
): WindowFunction {
  return { names: [name], signatures: [signature(text)], needs, start }
}

/** The first buckets get one row more than the others. As in PostgreSQL, the first count that is not NULL applies. */
function ntile(position: WindowPosition, args: WindowArguments): () => Value {
  let buckets: Value = null
  let firstRow = 0
  return () => {
    if (buckets === null) {
      firstRow = position.row
      buckets = args.at(0, firstRow)
      if (buckets === null) return null
    }
    const count = Number(buckets)
    if (count <= 0) throw new SqlFailure('INVALID_NTILE')
    const row = position.row - firstRow
    const rows = Math.floor(position.size / count)
    const larger = position.size % count
    return 1 + Math.floor(row < larger * (rows + 1) ? row / (rows + 1) : (row - larger) / rows)
  }
}

function shifted(name: string, direction: 1 | -1): WindowFunction {
  return define(name, 'same [whole] [same] -> first', 'partition', (position, args) => () => {
    const distance = args.count > 1 ? args.at(1, position.row) : 1
    if (distance === null) return null
    const row = position.row + direction * Number(distance)
    if (row >= 0 && row < position.size) return args.at(0, row)
    return args.count > 2 ? args.at(2, position.row) : null
  })
}

function valueInFrame(args: WindowArguments, index: number): Value {
  const row = args.frameRow(index)
  return row < 0 ? null : args.at(0, row)
}

export const windowFunctions: readonly WindowFunction[] = [
  define('row_number', '-> bigint', 'earlier rows', (at) => () => at.row + 1),
  define('rank', '-> bigint', 'earlier rows', (at) => () => at.firstPeer + 1),
  define('dense_rank', '-> bigint', 'earlier rows', (at) => () => at.group + 1),
  define('percent_rank', '-> double', 'partition', (at) => () => at.firstPeer / Math.max(at.size - 1, 1)),
  define('cume_dist', '-> double', 'partition', (at) => () => at.peersEnd / at.size),
  define('ntile', 'whole -> int', 'partition', ntile),
  shifted('lag', -1),
  shifted('lead', 1),
  define('first_value', 'any -> first', 'frame', (_at, args) => () => valueInFrame(args, 0)),
  define('last_value', 'any -> first', 'frame', (_at, args) => () => valueInFrame(args, -1)),
  define('nth_value', 'any whole -> first', 'frame', (at, args) => () => {
    const number = args.at(1, at.row)
    if (number === null) return null
    if (Number(number) <= 0) throw new SqlFailure('INVALID_NTH_VALUE')
    return valueInFrame(args, Number(number) - 1)
  }),
]
