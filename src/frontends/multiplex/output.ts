/**
 * The output of a multiplexed connection. Lines are batched into one message per event-loop callback, and what the
 * client has not read yet is charged to the response budget (R20).
 */
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import type { WebSocket } from 'ws'
import type { Flushable } from '../connection/flush-list.ts'
import type { FrontendContext } from '../context.ts'
import type { MemoryClaim } from '../http/responses/response-share.ts'

/** With this much unsent output, no call starts and large bodies wait. */
const ROOM_BYTES = 256 * 1024
/** A longer batch is sent at once. */
const BATCH_CHARACTERS = 32 * 1024

export class LineOutput implements Flushable {
  /** Until then it has only the socket's own buffer and is not charged, so that it cannot exhaust the budget. */
  isAuthenticated = false
  readonly #frontend: FrontendContext
  readonly #webSocket: WebSocket
  readonly #socket: Socket
  readonly #claim: MemoryClaim
  #paused: Readable[] = []
  #batch = ''

  constructor(frontend: FrontendContext, webSocket: WebSocket, socket: Socket) {
    this.#frontend = frontend
    this.#webSocket = webSocket
    this.#socket = socket
    this.#claim = frontend.responseBudget.large.openFor(socket)
    socket.on('drain', () => {
      this.#claim.sent()
      this.#claim.resize(0)
      for (const stream of this.#paused.splice(0)) stream.resume()
    })
  }

  get isFull(): boolean {
    return this.isAuthenticated ? this.#socket.writableLength >= ROOM_BYTES : this.#socket.writableNeedDrain
  }

  write(line: string): void {
    if (this.#batch === '') this.#frontend.flushes.add(this)
    this.#batch += line
    if (this.#batch.length >= BATCH_CHARACTERS) this.flush()
  }

  pauseWhileFull(stream: Readable): void {
    if (this.isFull) this.#paused.push(stream.pause())
  }

  flush(): void {
    const batch = this.#batch
    this.#batch = ''
    if (batch === '' || this.#webSocket.readyState !== this.#webSocket.OPEN) return
    this.#socket.write(textFrame(batch))
    const unsent = this.#socket.writableLength
    if (unsent === 0 || !this.#socket.writableNeedDrain || !this.isAuthenticated) return
    if (this.#claim.bytes === 0) this.#claim.sent()
    this.#claim.resize(unsent)
  }
}

/** A WebSocket frame (RFC 6455, 5.2) in one buffer, which is faster than the two writes of `ws`. */
function textFrame(text: string): Buffer {
  const length = Buffer.byteLength(text)
  const start = length < 126 ? 2 : length < 2 ** 16 ? 4 : 10
  const frame = Buffer.allocUnsafe(start + length)
  frame[0] = 0x81
  frame[1] = start === 2 ? length : start === 4 ? 126 : 127
  if (start === 4) frame.writeUInt16BE(length, 2)
  if (start === 10) frame.writeBigUInt64BE(BigInt(length), 2)
  frame.write(text, start)
  return frame
}
