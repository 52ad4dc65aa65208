/**
 * A Connection over a stream socket (TCP or TLS). Writes are buffered until flush(), or until the running callback and
 * its process.nextTick queue are done. They are then sent in one write, with small chunks coalesced.
 */
import type { Socket } from 'node:net'
import { writeDirectly } from '../../frontends/connection/direct-write.ts'
import { readShared } from '../../frontends/connection/shared-reads.ts'
import { copyToKeep } from '../../lib/bytes.ts'
import type { Connection, PeerIdentity } from '../../transport/network.ts'
import { remoteOf } from './remote-address.ts'

/** Chunks up to this size are coalesced, which is cheaper than their own entry in a vectored write. */
const COPY_BYTES_MAX = 16 * 1024

export class RealConnection implements Connection {
  readonly remote: string
  readonly identity: PeerIdentity | null
  readonly #socket: Socket
  /** The TCP socket underneath a TLS socket; otherwise the same as #socket. */
  readonly #tcpSocket: Socket
  #pending: Buffer[] = []
  #pendingBytes = 0
  #flushing = false
  #ending = false
  #closed = false
  #error: Error | null = null
  #closeHandler: ((error: Error | null) => void) | null = null
  #drainHandler: (() => void) | null = null

  /** The socket must be connected and have allowHalfOpen. */
  constructor(socket: Socket, tcpSocket: Socket = socket, identity: PeerIdentity | null = null) {
    this.#socket = socket
    this.#tcpSocket = tcpSocket
    this.identity = identity
    this.remote = remoteOf(socket)
    socket.setNoDelay(true)
    socket.on('error', (error) => {
      this.#error ??= error
    })
    socket.on('end', () => this.end())
    socket.on('close', () => {
      this.#closed = true
      this.#closeHandler?.(this.#error)
    })
  }

  get bufferedBytes(): number {
    return this.#closed ? 0 : this.#pendingBytes + this.#socket.writableLength
  }

  onData(handler: (bytes: Buffer) => void): void {
    const take = (bytes: Buffer): void => {
      if (!this.#closed) handler(bytes)
    }
    readShared(this.#socket, (length, buffer) => take(copyToKeep(buffer, 0, length)))
    this.#socket.on('data', take)
  }

  onClose(handler: (error: Error | null) => void): void {
    this.#closeHandler = handler
  }

  onDrain(handler: () => void): void {
    this.#drainHandler = handler
  }

  write(bytes: Buffer): void {
    if (this.#closed || this.#ending || bytes.length === 0) return
    this.#pending.push(bytes)
    this.#pendingBytes += bytes.length
    if (this.#flushing) return
    this.#flushing = true
    process.nextTick(this.#onTick)
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  end(): void {
    if (this.#closed || this.#ending) return
    this.#ending = true
    this.flush()
    this.#socket.end()
  }

  destroy(): void {
    if (this.#closed) return
    this.#closed = true
    this.#pending = []
    this.#pendingBytes = 0
    // Only TCP can be reset.
    if ('encrypted' in this.#tcpSocket) this.#tcpSocket.destroy()
    else if (!this.#tcpSocket.destroyed) this.#tcpSocket.resetAndDestroy()
  }

  /** A direct write has no callback, and the drain handler must not run inside flush(). */
  readonly #onTick = (): void => {
    this.#flushing = false
    this.flush()
    this.#onWritten()
  }

  flush(): void {
    const pending = this.#pending
    if (pending.length === 0 || this.#closed) return
    this.#pending = []
    this.#pendingBytes = 0
    const chunks = pending.length === 1 ? pending : coalesce(pending)
    if (chunks.length === 1) {
      const bytes = chunks[0] as Buffer
      const written = writeDirectly(this.#socket, bytes, bytes.length)
      if (written < bytes.length) this.#socket.write(bytes.subarray(written), this.#onWritten)
      return
    }
    this.#socket.cork()
    for (let i = 0; i < chunks.length - 1; i++) this.#socket.write(chunks[i] as Buffer)
    this.#socket.write(chunks[chunks.length - 1] as Buffer, this.#onWritten)
    this.#socket.uncork()
  }

  readonly #onWritten = (): void => {
    if (!this.#closed && this.bufferedBytes === 0) this.#drainHandler?.()
  }
}

/** Joins runs of small buffers. */
function coalesce(buffers: readonly Buffer[]): Buffer[] {
  const out: Buffer[] = []
  let small: Buffer[] = []
  const join = (): void => {
    if (small.length > 0) out.push(small.length === 1 ? (small[0] as Buffer) : Buffer.concat(small))
    small = []
  }
  for (const buffer of buffers) {
    if (buffer.length <= COPY_BYTES_MAX) {
      small.push(buffer)
      continue
    }
    join()
    out.push(buffer)
  }
  join()
  return out
}
