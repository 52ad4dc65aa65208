/** The type `point` (F47). A value is its binary form: two doubles. */

import { SCALAR_TYPES_LEVEL as level } from '../../../engine/history/versions.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { doubleText, readDouble } from '../double.ts'
import { sized } from '../postgres/binary-fields.ts'
import { invalid } from '../postgres/scalar-text.ts'
import { LONGEST_SHORT_TEXT } from '../value.ts'

export type Coordinates = readonly [x: number, y: number]

export function pointOf(coordinates: Coordinates): Buffer {
  const value = Buffer.alloc(16)
  for (const [at, coordinate] of coordinates.entries()) {
    // Processors differ in the bits of a NaN, and replicas must store the same bytes.
    if (Number.isNaN(coordinate)) value.writeUInt16BE(0x7ff8, 8 * at)
    else value.writeDoubleBE(coordinate, 8 * at)
  }
  return value
}

export function coordinatesOf(value: Buffer): Coordinates {
  return [value.readDoubleBE(0), value.readDoubleBE(8)]
}

function readPoint(text: string): Buffer {
  const bare = text.length > 2 * LONGEST_SHORT_TEXT ? '' : text.trim()
  const parts = (bare.startsWith('(') && bare.endsWith(')') ? bare.slice(1, -1) : bare).split(',')
  const [x = null, y = null] = parts.length === 2 ? parts.map(readDouble) : []
  if (x === null || y === null) throw invalid('point', text)
  return pointOf([x, y])
}

export const point: TypeDescriptor<Buffer> = {
  number: 65,
  catalog: [{ name: 'point', oid: 600, arrayOid: 1017, length: 16, category: 'G', level }],
  row: 'bytes',
  key: 'bytes',
  alignment: 'd',
  lacks: 'comparisons',
  hasUnorderedKeys: true,
  text: (value) => `(${coordinatesOf(value).map(doubleText).join()})`,
  readText: readPoint,
  binary: (value) => value,
  readBinary: sized(16, (bytes) => pointOf(coordinatesOf(bytes))),
}
