/** Type codec, for definitions and for write plans in the log. */

import { must } from '../../lib/assert.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { SqlType, TypeKind } from './sql-type.ts'

/** These numbers must never change. */
const numbers: Readonly<Record<TypeKind, number>> = {
  boolean: 1,
  smallint: 2,
  int: 3,
  bigint: 4,
  float: 5,
  double: 6,
  text: 7,
  json: 8,
  bytes: 9,
  timestamp: 10,
  datetime: 11,
  date: 12,
  time: 13,
  uuid: 14,
  file: 15,
  interval: 16,
  unknown: 17,
  decimal: 18,
  embedding: 19,
}

const kinds = new Map(Object.entries(numbers).map(([kind, number]) => [number, kind as TypeKind]))

export function writeType(writer: ByteWriter, type: SqlType): void {
  writer.u8(numbers[type.kind])
  if (type.kind === 'decimal') {
    writer.u8(type.precision)
    writer.u8(type.scale)
  }
  if (type.kind === 'embedding') writer.u32(type.dimensions)
}

export function readType(reader: ByteReader): SqlType {
  const kind = must(kinds.get(reader.u8()), 'type number')
  if (kind === 'decimal') return { kind, precision: reader.u8(), scale: reader.u8() }
  if (kind === 'embedding') return { kind, dimensions: reader.u32() }
  return { kind }
}
