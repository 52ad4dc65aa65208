/** The fixed-size fields of PostgreSQL's binary forms, which are big-endian. */

import type { Integer } from '../value.ts'

export function filled(size: number, write: (bytes: Buffer) => unknown): Buffer {
  const bytes = Buffer.allocUnsafe(size)
  write(bytes)
  return bytes
}

export function int16(value: number): Buffer {
  return filled(2, (bytes) => bytes.writeUInt16BE(value & 0xffff))
}

export function int32(value: number): Buffer {
  return filled(4, (bytes) => bytes.writeUInt32BE(value >>> 0))
}

export function int64(value: Integer): Buffer {
  return filled(8, (bytes) => bytes.writeBigInt64BE(BigInt(value)))
}

/** A reader that returns null for input of any other size. */
export function sized<V>(size: number, read: (bytes: Buffer) => V): (bytes: Buffer) => V | null {
  return (bytes) => (bytes.length === size ? read(bytes) : null)
}
