/**
 * The server side of TLS for one port: handshakes on sockets that were already accepted. The work that unauthenticated
 * clients can cause is bounded. Each handshake has a deadline. At most limits.tlsHandshakes are pending, and the oldest
 * is evicted, so a flood of silent connections locks nobody out. Only a few start in each event-loop iteration.
 */
import { constants } from 'node:crypto'
import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import type { Clock, Timer } from '../../lib/clock.ts'
import { setPauseTolerantTimer } from '../../lib/pause-tolerant-timer.ts'
import { limits } from '../../protocol/limits.ts'
import { remoteOf } from '../seams/remote-address.ts'
import { handshakeFailure } from './handshake-errors.ts'
import type { TlsMaterial } from './material.ts'

/** Whether clients must present a certificate: not requested, verified if presented, or required. */
export type ClientCertificates = 'none' | 'optional' | 'required'

export interface AcceptorOptions {
  readonly clock: Clock
  readonly material: TlsMaterial
  readonly clients: ClientCertificates
  readonly handshakeMs: number
  /** Application protocol (RFC 7301), e.g. 'http/1.1'; '' = none. */
  readonly protocol: string
  /** The message sent over TLS to a client whose certificate is missing or invalid; '' sends none. */
  readonly refusal: string | Buffer
  /** Called with the reason when a connection is refused. */
  readonly onRefused: (remote: string, reason: string) => void
}

/** How long a refused client may take to close its end. */
const REFUSED_MS = 1_000

interface Pending {
  readonly socket: Socket
  readonly remote: string
  timer: Timer
  readonly done: (secured: TLSSocket) => void
}

export class TlsAcceptor {
  readonly #options: AcceptorOptions
  readonly #server: Server
  /** Keyed by both endpoints of the connection, oldest first. */
  readonly #pending = new Map<string, Pending>()

  constructor(options: AcceptorOptions) {
    this.#options = options
    const { material, clients, handshakeMs, protocol } = options
    this.#server = createServer({
      ...material.options,
      requestCert: clients !== 'none',
      // Verified in #certificateRefusal, where the reason is known and can be reported.
      rejectUnauthorized: false,
      secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
      // Much later than our own deadline, which gives a reason and discounts stalls of this process.
      handshakeTimeout: 10 * handshakeMs,
      allowHalfOpen: true,
      ...(protocol === '' ? {} : { ALPNProtocols: [protocol] }),
    })
    this.#server.on('secureConnection', (socket) => this.#secured(socket))
    this.#server.on('tlsClientError', (error, socket) => this.#failed(error, socket))
  }

  /** Calls `cut` when a handshake that starts now times out. */
  setHandshakeTimer(cut: () => void): Timer {
    return setPauseTolerantTimer(this.#options.clock, this.#options.handshakeMs, cut)
  }

  /** Uses a new certificate for future handshakes. Established connections are unaffected. */
  renew(material: TlsMaterial): void {
    this.#server.setSecureContext(material.options)
  }

  /**
   * Calls `done` once the handshake and any certificate check succeed; otherwise closes the socket. Bytes that were
   * already read must have been put back.
   */
  secure(socket: Socket, done: (secured: TLSSocket) => void): void {
    const key = keyOf(socket)
    if (key === null) return void socket.destroy()
    this.#makeRoom()
    const pending = { socket, remote: remoteOf(socket), timer: this.#refuseWhenLate(key), done }
    this.#pending.set(key, pending)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => this.#forget(key, socket))
    whenReadable(socket, () => {
      // The wait in the queue must not count, or a burst of other handshakes could use up this one's time.
      pending.timer.cancel()
      startPaced(() => this.#begin(key, pending))
    })
  }

  #refuseWhenLate(key: string): Timer {
    return this.setHandshakeTimer(() => {
      const hint = "the other side may not trust this node's certificate"
      this.#refuse(key, `the TLS handshake did not complete within ${this.#options.handshakeMs} ms; ${hint}`)
    })
  }

  #begin(key: string, pending: Pending): boolean {
    if (this.#pending.get(key) !== pending || pending.socket.destroyed) return false
    pending.timer = this.#refuseWhenLate(key)
    this.#server.emit('connection', pending.socket)
    return true
  }

  #secured(secured: TLSSocket): void {
    const key = keyOf(secured)
    const pending = key === null ? undefined : this.#pending.get(key)
    if (key === null || pending === undefined) return void secured.destroy()
    this.#forget(key, pending.socket)
    const reason = this.#certificateRefusal(secured)
    if (reason === null) return pending.done(secured)
    this.#options.onRefused(pending.remote, reason)
    refuseAndClose(secured, this.#options.refusal)
  }

  /** Returns the reason to refuse the client, or null. */
  #certificateRefusal(secured: TLSSocket): string | null {
    const { clients } = this.#options
    if (clients === 'none' || secured.authorized) return null
    if (hasCertificate(secured)) return handshakeFailure(new Error('its certificate was rejected'), secured)
    return clients === 'required' ? 'it presented no certificate' : null
  }

  #failed(error: NodeJS.ErrnoException, secured: TLSSocket): void {
    const key = keyOf(secured)
    if (key !== null && this.#pending.has(key)) this.#refuse(key, handshakeFailure(error, secured))
    secured.destroy()
  }

  #refuse(key: string, reason: string): void {
    const pending = this.#pending.get(key)
    if (pending === undefined) return
    this.#forget(key, pending.socket)
    pending.socket.destroy()
    this.#options.onRefused(pending.remote, reason)
  }

  #forget(key: string, socket: Socket): void {
    const pending = this.#pending.get(key)
    if (pending?.socket !== socket) return
    pending.timer.cancel()
    this.#pending.delete(key)
  }

  #makeRoom(): void {
    if (this.#pending.size < limits.tlsHandshakes) return
    for (const key of this.#pending.keys()) {
      return this.#refuse(key, 'too many concurrent TLS handshakes; the oldest was dropped')
    }
  }
}

/** A client that does not close its end is disconnected. */
function refuseAndClose(secured: TLSSocket, text: string | Buffer): void {
  if (text === '') return void secured.destroy()
  secured.on('error', () => secured.destroy())
  secured.setTimeout(REFUSED_MS, () => secured.destroy())
  secured.end(text)
  secured.resume()
}

function hasCertificate(socket: TLSSocket): boolean {
  return Object.keys(socket.getPeerCertificate() ?? {}).length > 0
}

/** The key is the same for a TCP socket and its TLS wrapper; null if the socket is already closed. */
function keyOf(socket: Socket): string | null {
  const { remoteAddress, remotePort, localPort } = socket
  return remoteAddress === undefined ? null : `${remoteAddress} ${remotePort} ${localPort}`
}

/** A client that sends nothing costs no handshake. */
function whenReadable(socket: Socket, then: () => void): void {
  if (socket.readableLength > 0) return then()
  socket.once('data', (bytes: Buffer) => {
    socket.pause()
    socket.unshift(bytes)
    then()
  })
}

/** A handshake blocks for about half a millisecond, so a burst of them must not stall the event loop. */
const STARTS_PER_ITERATION = 4
const waiting: (() => boolean)[] = []

/** `start` returns whether it started a handshake; connections that are gone by then do not count. */
function startPaced(start: () => boolean): void {
  if (waiting.push(start) === 1) setImmediate(startSome)
}

function startSome(): void {
  let started = 0
  let taken = 0
  while (started < STARTS_PER_ITERATION && taken < waiting.length)
    if (waiting[taken++]?.() === true) started++
  waiting.splice(0, taken)
  if (waiting.length > 0) setImmediate(startSome)
}
