/**
 * Shared read buffer for plain TCP connections. Node.js allocates 64 KiB for each read and passes it through a stream,
 * unless the socket was created with `onread`. Server sockets are not, so this sets the option's internal fields. If
 * this Node.js lacks them, sockets read as usual.
 */
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'

/** Receives the first `length` bytes of `buffer`, which are valid only until it returns. */
export type TakeBytes = (length: number, buffer: Buffer) => void

interface Names {
  readonly buffer: symbol
  readonly callback: symbol
}

interface Handle {
  useUserBuffer?(buffer: Buffer): void
}

/** As much as libuv asks for at a time. */
const shared = Buffer.allocUnsafeSlow(64 * 1024)
let names: Names | null = null

/**
 * Sends further input to `take`, if possible. Keep listening to 'data': it delivers unshift()ed bytes, and all input
 * where the shared buffer is unavailable.
 */
export function readShared(socket: Socket, take: TakeBytes): void {
  const { _handle: handle } = socket as unknown as { _handle: Handle | null }
  if (socket instanceof TLSSocket || typeof handle?.useUserBuffer !== 'function') return
  names ??= namesOf(socket)
  if (names === null) return
  const fields = socket as unknown as Record<symbol, unknown>
  fields[names.buffer] = shared
  fields[names.callback] = take
  handle.useUserBuffer(shared)
}

function namesOf(socket: Socket): Names | null {
  const symbols = Object.getOwnPropertySymbols(socket)
  const named = (text: string): symbol | null =>
    symbols.find(({ description }) => description === text) ?? null
  const buffer = named('kBuffer')
  const callback = named('kBufferCb')
  return buffer === null || callback === null ? null : { buffer, callback }
}
