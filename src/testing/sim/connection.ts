/**
 * One end of a simulated TCP connection: the process's side (writes, handlers) and the kernel's (send window, receive
 * buffer). The kernel's side keeps working while the process is paused. Handlers are called in events of their own.
 */
import { assert, must } from '../../lib/assert.ts'
import { codedError } from '../../lib/coded-error.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { Random } from '../../lib/random.ts'
import type { Connection } from '../../transport/network.ts'
import type { Packet, SimStream } from './link.ts'
import type { SimProcess } from './process.ts'

export interface SimConnectionOptions {
  readonly process: SimProcess
  readonly remote: string
  readonly random: Random
  /** The initial limit on bytes sent but not yet read by the peer. It grows by up to WINDOW_GROWTH times. */
  readonly windowBytes: number
  /** Whether arriving bytes are split at random offsets, or delivered as they were flushed. */
  readonly segmentation: 'random' | 'none'
  /** Probability that the connection breaks when bytes arrive. */
  readonly resetRate: () => number
  readonly onClosed: (connection: SimConnection) => void
}

/** As in real kernels, the window grows while the reader keeps up and the sender has more data. */
const WINDOW_GROWTH = 16
/** On links with a lower latency than this, acknowledgements are instant. */
const INSTANT_ACK_BELOW_MS = 1

interface Pending {
  readonly bytes: Buffer
  readonly checksum: number
}

export class SimConnection implements Connection {
  readonly remote: string
  readonly #options: SimConnectionOptions
  readonly #process: SimProcess
  #out: SimStream | null = null
  #peer: SimConnection | null = null
  #dataHandler: ((bytes: Buffer) => void) | null = null
  #closeHandler: ((error: Error | null) => void) | null = null
  #drainHandler: (() => void) | null = null
  /** Written by the process, not yet taken by the kernel. */
  #pending: Pending[] = []
  #pendingOffset = 0
  #bufferedBytes = 0
  #flushing = false
  #drainDue = false
  /** Bytes sent and not yet acknowledged as read by the peer process. */
  #unreadByPeer = 0
  #windowBytes: number
  /** Received and not yet read by the process. */
  #received: Buffer[] = []
  #reading = false
  #paused = false
  #ending = false
  #endSent = false
  #endReceived = false
  /** The peer reset the connection. Bytes received before that can still be read. */
  #isBroken = false
  #closed = false

  constructor(options: SimConnectionOptions) {
    this.#options = options
    this.#process = options.process
    this.remote = options.remote
    this.#windowBytes = options.windowBytes
  }

  /** For SimNetwork: joins the two ends. */
  attach(out: SimStream, peer: SimConnection): void {
    this.#out = out
    this.#peer = peer
  }

  get bufferedBytes(): number {
    return this.#bufferedBytes
  }

  onData(handler: (bytes: Buffer) => void): void {
    this.#dataHandler = handler
    this.#read()
  }

  onClose(handler: (error: Error | null) => void): void {
    this.#closeHandler = handler
  }

  onDrain(handler: () => void): void {
    this.#drainHandler = handler
  }

  write(bytes: Buffer): void {
    if (this.#closed || this.#ending || this.#isBroken || bytes.length === 0) return
    this.#pending.push({ bytes, checksum: crc32(bytes) })
    this.#bufferedBytes += bytes.length
    this.#flushAtTurnEnd()
  }

  flush(): void {
    if (this.#bufferedBytes > 0) this.#flush()
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    this.#paused = false
    this.#read()
  }

  end(): void {
    if (this.#closed || this.#ending) return
    this.#ending = true
    this.#flushAtTurnEnd()
  }

  destroy(): void {
    if (this.#closed) return
    this.#out?.send('reset')
    this.#close(null)
  }

  /** Breaks the connection at this end only. */
  fail(code: string): void {
    if (!this.#closed) this.#close(codedError(code, `connection to ${this.remote}`))
  }

  /** Resets the connection in the network. This end fails at once, the peer when the reset arrives. */
  reset(): void {
    this.#out?.send('reset')
    this.fail('ECONNRESET')
  }

  /** Closes for a killed process. Its kernel notifies the peer, unless the machine lost power. */
  abandon(lastPacket: 'end' | 'reset' | 'silent'): void {
    if (this.#closed) return
    if (lastPacket !== 'silent') this.#out?.send(lastPacket)
    this.#close(null)
  }

  /** A packet arrived at this host. */
  receive(packet: Packet): void {
    if (packet === 'reset') {
      this.#break()
      return
    }
    if (this.#closed) {
      // The connection is closed here, so the kernel answers with a reset.
      this.#out?.send('reset')
      return
    }
    if (this.#options.random.float() < this.#options.resetRate()) {
      this.reset()
      return
    }
    if (packet === 'end') this.#endReceived = true
    else this.#received.push(packet)
    this.#read()
  }

  #break(): void {
    this.#isBroken = true
    this.#pending = []
    this.#bufferedBytes = 0
    if (this.#received.length === 0) this.fail('ECONNRESET')
  }

  /** The peer process has read `bytes` of our data. */
  #acknowledge(bytes: number): void {
    this.#unreadByPeer -= bytes
    const { windowBytes } = this.#options
    if (this.#bufferedBytes > 0)
      this.#windowBytes = Math.min(this.#windowBytes + bytes, WINDOW_GROWTH * windowBytes)
    if (this.#bufferedBytes > 0 || (this.#ending && !this.#endSent)) this.#flushAtTurnEnd()
  }

  #flushAtTurnEnd(): void {
    if (this.#flushing || this.#out === null) return
    this.#flushing = true
    this.#process.world.atTurnEnd(() => {
      this.#flushing = false
      if (!this.#closed && !this.#isBroken) this.#flush()
    })
  }

  #flush(): void {
    const room = this.#windowBytes - this.#unreadByPeer
    const bytes = this.#take(Math.min(room, this.#bufferedBytes))
    if (bytes.length > 0) {
      this.#unreadByPeer += bytes.length
      this.#bufferedBytes -= bytes.length
      must(this.#out, 'stream').send(bytes)
      if (this.#bufferedBytes === 0) this.#scheduleDrain()
    }
    if (this.#ending && !this.#endSent && this.#bufferedBytes === 0) {
      this.#endSent = true
      must(this.#out, 'stream').send('end')
      if (this.#endReceived) this.#close(null)
    }
  }

  /** Copies the next `length` pending bytes, as the kernel would. */
  #take(length: number): Buffer {
    const out = Buffer.allocUnsafe(length)
    let at = 0
    while (at < length) {
      const { bytes, checksum } = must(this.#pending[0], 'pending bytes')
      const from = this.#pendingOffset
      if (from === 0)
        assert(crc32(bytes) === checksum, 'Bytes given to write() were changed before they were sent')
      const copied = bytes.copy(out, at, from, from + length - at)
      at += copied
      this.#pendingOffset = from + copied
      if (this.#pendingOffset < bytes.length) continue
      this.#pending.shift()
      this.#pendingOffset = 0
    }
    return out
  }

  #scheduleDrain(): void {
    if (this.#drainDue || this.#drainHandler === null) return
    this.#drainDue = true
    this.#process.schedule(0, 'drain', () => {
      this.#drainDue = false
      if (this.#bufferedBytes === 0 && !this.#closed) this.#drainHandler?.()
    })
  }

  /** Schedules an event that delivers the received data to the process. */
  #read(): void {
    if (this.#reading || this.#closed || this.#paused || this.#dataHandler === null) return
    if (this.#received.length === 0 && !this.#endReceived) return
    this.#reading = true
    this.#process.schedule(0, 'data', this.#deliver)
  }

  readonly #deliver = (): void => {
    this.#reading = false
    if (this.#closed || this.#paused) return
    if (this.#received.length === 0) {
      if (this.#endReceived) this.#onEnd()
      return
    }
    const chunk = this.#nextChunk()
    this.#process.world.mix(crc32(chunk))
    this.#sendAck(chunk.length)
    this.#dataHandler?.(chunk)
    if (this.#isBroken && this.#received.length === 0) this.fail('ECONNRESET')
    else this.#read()
  }

  /** Simulates segmentation: a split at any offset, or several flushes in one chunk. */
  #nextChunk(): Buffer {
    const first = must(this.#received[0], 'received bytes')
    if (this.#options.segmentation === 'none') {
      this.#received.shift()
      return first
    }
    const all = this.#received.length === 1 ? first : Buffer.concat(this.#received)
    const random = this.#options.random
    const cut = random.below(4) === 0 ? 1 + random.below(all.length) : all.length
    this.#received = cut === all.length ? [] : [all.subarray(cut)]
    return all.subarray(0, cut)
  }

  /** Acknowledges read bytes to the peer's kernel, after the link's latency and once it is not blocked. */
  #sendAck(bytes: number): void {
    const peer = must(this.#peer, 'peer')
    const out = must(this.#out, 'stream')
    const { world } = this.#process
    const confirm = (): void => {
      if (out.linkBlocked && !this.#closed) world.schedule(100, 'ack retry', confirm)
      else peer.#acknowledge(bytes)
    }
    if (out.latencyMs < INSTANT_ACK_BELOW_MS) confirm()
    else world.schedule(out.latencyMs, 'ack', confirm)
  }

  /** The peer has half-closed: send the remaining data, then close this end too. */
  #onEnd(): void {
    if (this.#endSent) {
      this.#close(null)
      return
    }
    this.#ending = true
    this.#flushAtTurnEnd()
  }

  #close(error: Error | null): void {
    this.#closed = true
    this.#pending = []
    this.#received = []
    this.#bufferedBytes = 0
    this.#options.onClosed(this)
    this.#process.schedule(0, 'close', () => this.#closeHandler?.(error))
  }
}
