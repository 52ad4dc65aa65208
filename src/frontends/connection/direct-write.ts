/**
 * Direct writes to plain TCP connections. For a short reply, a stream's request object and completion callback are a
 * large part of the cost of a write, and the kernel almost always takes all of it at once.
 */
import { writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'

/**
 * Writes as many of the first `length` bytes as the kernel takes without blocking, and returns their number. The caller
 * passes the rest to socket.write(), which waits for room and reports errors. Windows has no descriptors for sockets.
 */
export function writeDirectly(socket: Socket, bytes: Buffer, length: number): number {
  if (socket instanceof TLSSocket || !socket.writable || socket.writableLength > 0) return 0
  const fd = (socket as unknown as { _handle?: { fd?: number } | null })._handle?.fd ?? -1
  if (fd < 0) return 0
  try {
    return writeSync(fd, bytes, 0, length)
  } catch {
    return 0
  }
}
