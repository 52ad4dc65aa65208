/**
 * TunnelSocket (M26): the socket of a client that has logged in on another node, whose proxy.ts relays its bytes.
 *
 *   from the proxy: u8 ProxyMessage, then the client's bytes
 *   to the proxy:   u32 number of `data` messages that are fully answered, then whole PostgreSQL messages
 */

import { Duplex } from 'node:stream'
import { writeU32 } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import type { Tunnel } from '../../transport/tunnel.ts'

/** `end` is the client's FIN. `shutdown` ends the input too, because the proxy's node is stopping. */
export const ProxyMessage = { data: 0, end: 1, shutdown: 2 } as const
export const ANSWERED_BYTES = 4

export class TunnelSocket {
  readonly stream: Duplex
  isProxyClosing = false
  /** The client may have been told long ago that the outcome is unknown, so its remaining input must not run (R15). */
  isBroken = false
  /** R20: the input that may pile up in the tunnel. For a real socket, the kernel would hold it. */
  heldBytes = 0
  /** Called when `heldBytes` has grown. */
  onHold: () => void = () => {}
  readonly #tunnel: Tunnel
  #received = 0
  #answered = 0
  #hasInputEnded = false
  #isTunnelClosed = false
  #onRoom: (() => void) | null = null

  constructor(tunnel: Tunnel) {
    const stream = new Duplex({
      // Destroying it after its last write would discard what the tunnel has yet to send.
      autoDestroy: false,
      read: () => {
        this.heldBytes = 0
        tunnel.resume()
      },
      write: (chunk: Buffer, _encoding, done) => this.#write(chunk, done),
      final(done) {
        tunnel.end()
        done()
      },
      destroy(error, done) {
        tunnel.destroy()
        done(error)
      },
    })
    this.stream = stream
    this.#tunnel = tunnel
    tunnel.onMessage((message) => this.#receive(message))
    tunnel.onDrain(() => this.#continueWriting())
    tunnel.onClose((end) => {
      this.#isTunnelClosed = true
      this.isBroken = end === 'broken'
      if (end !== 'ended' || !this.#hasInputEnded || stream.readableEnded) return void stream.destroy()
      // R15: what the client has sent before it closed in order still runs.
      stream.once('end', () => stream.destroy())
      this.#continueWriting()
    })
  }

  /** The write that follows at once completes the answers to everything that was read. */
  markAnswered(): void {
    if (this.stream.readableLength === 0 && this.stream.writableLength === 0) this.#answered = this.#received
  }

  #write(chunk: Buffer, done: () => void): void {
    const message = Buffer.allocUnsafe(ANSWERED_BYTES + chunk.length)
    writeU32(message, 0, this.#answered)
    message.set(chunk, ANSWERED_BYTES)
    this.#tunnel.send([message])
    if (this.#tunnel.hasRoom || this.#isTunnelClosed) done()
    else this.#onRoom = done
  }

  #receive(message: Buffer): void {
    if (message[0] !== ProxyMessage.data) {
      this.isProxyClosing = message[0] === ProxyMessage.shutdown
      this.#hasInputEnded = true
      return void this.stream.push(null)
    }
    this.#received = (this.#received + 1) >>> 0
    const bytes = message.subarray(1)
    // Input that waits must not retain the buffer that it shares with other tunnels.
    if (this.stream.push(this.stream.isPaused() ? Buffer.from(bytes) : bytes)) return
    this.#tunnel.pause()
    this.heldBytes = limits.tunnelWindowBytes
    this.onHold()
  }

  #continueWriting(): void {
    const done = this.#onRoom
    this.#onRoom = null
    done?.()
  }
}
