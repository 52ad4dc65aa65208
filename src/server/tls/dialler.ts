/**
 * The client side of TLS between nodes: secures established connections, and resumes sessions with earlier peers. The
 * transport checks the peer's name (transport/network.ts, identity).
 */
import type { Socket } from 'node:net'
import { isIP } from 'node:net'
import {
  connect,
  createSecureContext,
  type PeerCertificate,
  type SecureContext,
  type TLSSocket,
} from 'node:tls'
import type { TlsMaterial } from './material.ts'

/** The number of peers whose last session is cached. */
const SESSIONS_MAX = 64

/** A session with the certificate from its first handshake, because resumption presents none. */
interface Session {
  readonly ticket: Buffer
  readonly cert: PeerCertificate
}

type Done = (
  ...outcome:
    | [error: Error, secured: TLSSocket, cert: null]
    | [error: null, secured: TLSSocket, cert: PeerCertificate]
) => void

export class TlsDialler {
  #context: SecureContext
  readonly #sessions = new Map<string, Session>()

  constructor(material: TlsMaterial) {
    this.#context = createSecureContext(material.options)
  }

  /** Uses a new certificate for future connections. */
  renew(material: TlsMaterial): void {
    this.#context = createSecureContext(material.options)
    this.#sessions.clear()
  }

  /** Calls `done` once. On an error there is no certificate, and the caller must close the socket. */
  secure(socket: Socket, host: string, done: Done): void {
    const key = `${host} ${socket.remotePort}`
    const session = this.#sessions.get(key)
    const secured = connect({
      socket,
      secureContext: this.#context,
      rejectUnauthorized: true,
      // The name is checked later, once the peer has said which member it is.
      checkServerIdentity: () => undefined,
      ...(isIP(host) === 0 ? { servername: host } : {}),
      ...(session === undefined ? {} : { session: session.ticket }),
    })
    const certificate = (): PeerCertificate =>
      session !== undefined && secured.isSessionReused() ? session.cert : secured.getPeerCertificate()
    const onError = (error: Error): void => {
      secured.off('secureConnect', onSecure)
      this.#sessions.delete(key)
      secured.on('error', () => {})
      done(error, secured, null)
    }
    const onSecure = (): void => {
      secured.off('error', onError)
      done(null, secured, certificate())
    }
    secured.once('error', onError)
    secured.once('secureConnect', onSecure)
    secured.on('session', (ticket) => this.#keep(key, { ticket, cert: certificate() }))
  }

  #keep(key: string, session: Session): void {
    this.#sessions.delete(key)
    this.#sessions.set(key, session)
    if (this.#sessions.size <= SESSIONS_MAX) return
    for (const oldest of this.#sessions.keys()) return void this.#sessions.delete(oldest)
  }
}
