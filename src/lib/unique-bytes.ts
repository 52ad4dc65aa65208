/** The bytes that distinguish UUIDs and ULIDs of the same millisecond, both within and between clusters. */
import { writeU32 } from './bytes.ts'

const SIZE = 10

/** Four bytes that grow with `id`, so ids sort in creation order, and six random ones. `draw` gives 32 bits. */
export function uniqueBytes(id: number, draw: () => number): Buffer {
  const bytes = Buffer.allocUnsafe(SIZE)
  bytes.writeUInt32BE(id % 2 ** 32)
  writeU32(bytes, 4, draw())
  bytes.writeUInt16BE(draw() >>> 16, 8)
  return bytes
}
