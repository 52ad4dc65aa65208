/**
 * Copies of staged buffers out of Node's buffer pool. A small buffer keeps its whole slab of the pool in memory, with
 * the garbage of the commands that ran before and after it. For a long script that is many times what the cost meter
 * counts, so its staged changes are copied from time to time. No result and no charge depends on it.
 */
import { copyToKeep } from '../../lib/bytes.ts'

/** Longer copies do not share memory, because one that is replaced later would stay there as garbage. */
const SHARED_BYTES = 128

export type Unpool = (bytes: Buffer) => Buffer

/** The function copies each buffer once, so that the overlay and the effects go on sharing their records. */
export function newUnpool(): Unpool {
  const copies = new Map<Buffer, Buffer>()
  return (bytes) => {
    if (bytes.length === bytes.buffer.byteLength) return bytes
    const copy = copies.get(bytes) ?? copyOf(bytes)
    copies.set(bytes, copy)
    return copy
  }
}

function copyOf(bytes: Buffer): Buffer {
  if (bytes.length <= SHARED_BYTES) return copyToKeep(bytes, 0, bytes.length)
  const copy = Buffer.allocUnsafeSlow(bytes.length)
  bytes.copy(copy)
  return copy
}
