/**
 * TLS negotiation: runs the handshake on a new connection before anything is served. A plaintext client is served if
 * the port allows that, and otherwise gets an error that asks for TLS.
 */
import type { Socket } from 'node:net'
import { setPauseTolerantTimer } from '../../lib/pause-tolerant-timer.ts'
import { isTls } from '../../lib/tls-record.ts'
import { peerOf } from '../connection/addresses.ts'
import { refuseConnection } from '../connection/lingering-close.ts'
import type { FrontendContext } from '../context.ts'
import { rawProblem } from '../http/problem.ts'
import { sniff } from '../sniffer.ts'
import type { TlsPort } from './tls-port.ts'

const REQUIRES_TLS = 'this port requires TLS'

export class TlsNegotiator {
  readonly #frontend: FrontendContext
  readonly #port: TlsPort | null

  /** `port` is null for a plaintext port. */
  constructor(frontend: FrontendContext, port: TlsPort | null) {
    this.#frontend = frontend
    this.#port = port
  }

  /** The port has no TLS, so connections are served directly. */
  get isPlaintext(): boolean {
    return this.#port === null
  }

  /** Calls `serve` with the socket to read: the TLS socket, or the original one if plaintext is allowed. */
  enter(socket: Socket, serve: (socket: Socket) => void): void {
    const port = this.#port
    if (port === null) return serve(socket)
    const cancelTimeout = port.takesPlain ? null : this.#closeWhenLate(socket)
    let seen: Buffer = Buffer.alloc(0)
    const fail = (): void => void socket.destroy()
    const data = (chunk: Buffer): void => {
      seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk])
      const isSecure = isTls(seen)
      if (isSecure === null) return
      cancelTimeout?.()
      socket.off('data', data)
      socket.off('error', fail)
      socket.off('end', fail)
      socket.pause()
      if (!isSecure && !port.takesPlain) return this.#refusePlain(socket, seen)
      socket.unshift(seen)
      if (isSecure) return port.secure(socket, serve)
      serve(socket)
      socket.resume()
    }
    socket.on('error', fail)
    socket.on('end', fail)
    socket.on('data', data)
  }

  /** Rejects a TLS handshake on a plaintext port, or inside a TLS connection. */
  refuseTls(socket: Socket): void {
    const reason = 'the client uses TLS, but TLS is not enabled; start the node with --tls-cert and --tls-key'
    this.#refuse(socket, reason, '')
  }

  #refusePlain(socket: Socket, bytes: Buffer): void {
    const isHttp = sniff(bytes) === 'http'
    const text = isHttp
      ? rawProblem('PROTOCOL', 'Bad Request', `${REQUIRES_TLS}: use https://`)
      : `-ERR ${REQUIRES_TLS}: connect with rediss:// (redis-cli --tls)\r\n`
    this.#refuse(socket, 'the client sent plaintext to a TLS port', text)
  }

  #refuse(socket: Socket, reason: string, answer: string): void {
    this.#frontend.refused(peerOf(socket), reason)
    refuseConnection(this.#frontend.clock, socket, answer)
  }

  /** Limits the wait for the bytes that show whether the client uses TLS. Returns a function that cancels the timer. */
  #closeWhenLate(socket: Socket): () => void {
    const { clock, config } = this.#frontend
    const cut = setPauseTolerantTimer(clock, config.tlsHandshakeMs, () => socket.destroy())
    const cancel = (): void => {
      cut.cancel()
      socket.off('close', cancel)
    }
    socket.on('close', cancel)
    return cancel
  }
}
