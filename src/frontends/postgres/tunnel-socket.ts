/**
 * TunnelSocket (M26): the socket of a client that has logged in on another node, whose proxy.ts relays its bytes.
 *
 *   from the proxy: u8 ProxyMessage, then the client's bytes
 *   to the proxy:   u32 number of `data` messages that are fully answered, then whole PostgreSQL messages
 */
import { Duplex } from 'node:stream'
import { writeU32 } from '../../lib/bytes.ts'
import type { Tunnel } from '../../transport/tunnel.ts'

/** `end` is the client's FIN. `shutdown` ends the input too, because the proxy's node is stopping. */
export const ProxyMessage = { data: 0, end: 1, shutdown: 2 } as const
export const ANSWERED_BYTES = 4

export class TunnelSocket extends Duplex {
  isProxyClosing = false
  readonly #tunnel: Tunnel
  #received = 0
  #answered = 0
  #hasInputEnded = false
  #isTunnelClosed = false
  #onRoom: (() => void) | null = null

  constructor(tunnel: Tunnel) {
    // Destroying it after its last write would discard what the tunnel has yet to send.
    super({ autoDestroy: false })
    this.#tunnel = tunnel
    tunnel.onMessage((message) => this.#receive(message))
    tunnel.onDrain(() => this.#continueWriting())
    tunnel.onClose((end) => {
      this.#isTunnelClosed = true
      if (end !== 'ended' || !this.#hasInputEnded || this.readableEnded) return void this.destroy()
      // R15: what the client has sent before it closed in order still runs.
      this.once('end', () => this.destroy())
      this.#continueWriting()
    })
  }

  /** The write that follows at once completes the answers to everything that was read. */
  markAnswered(): void {
    if (this.readableLength === 0 && this.writableLength === 0) this.#answered = this.#received
  }

  override _read(): void {
    this.#tunnel.resume()
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    const message = Buffer.allocUnsafe(ANSWERED_BYTES + chunk.length)
    writeU32(message, 0, this.#answered)
    message.set(chunk, ANSWERED_BYTES)
    this.#tunnel.send([message])
    if (this.#tunnel.hasRoom || this.#isTunnelClosed) done()
    else this.#onRoom = done
  }

  override _final(done: () => void): void {
    this.#tunnel.end()
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#tunnel.destroy()
    done(error)
  }

  #receive(message: Buffer): void {
    if (message[0] !== ProxyMessage.data) {
      this.isProxyClosing = message[0] === ProxyMessage.shutdown
      this.#hasInputEnded = true
      return void this.push(null)
    }
    this.#received = (this.#received + 1) >>> 0
    const bytes = message.subarray(1)
    // Input that waits must not retain the buffer that it shares with other tunnels.
    if (!this.push(this.isPaused() ? Buffer.from(bytes) : bytes)) this.#tunnel.pause()
  }

  #continueWriting(): void {
    const done = this.#onRoom
    this.#onRoom = null
    done?.()
  }
}
