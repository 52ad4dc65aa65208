/** Key values: reads the columns of a primary key or an index, and charges for encoding them. */

import type { Meter } from '../../protocol/cost-meter.ts'
import { extentOf, type Tuple, type Value } from '../../sql/types/value.ts'
import { COST } from './budget.ts'

export function keyValuesOf(row: Tuple, columns: readonly number[], meter: Meter): Value[] {
  const held = meter.heldBytes
  // An array that grows would reserve room for many values.
  const values = new Array<Value>(columns.length)
  let bytes = 0
  let units = COST.key
  for (let at = 0; at < columns.length; at++) {
    const value = row.at(columns[at] as number)
    values[at] = value
    bytes += extentOf(value)
    units += typeof value === 'object' && value !== null ? COST.keyObject : COST.keyColumn
  }
  meter.charge(units + COST.keyByte * bytes)
  // A key is encoded before its length is checked.
  meter.hold(ENCODING_BYTES * bytes)
  meter.release(meter.heldBytes - held)
  return values
}

/** The memory that encoding a key may take for each byte of its values. */
const ENCODING_BYTES = 10
