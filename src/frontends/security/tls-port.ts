/**
 * The TLS interface of a listener, which turns a plain socket into a secure one. The server implements it, because it
 * has the certificates.
 */
import type { Socket } from 'node:net'

export interface TlsPort {
  /** Plain text is served on the port, too (--tls-redis both, and so on). */
  readonly takesPlain: boolean
  /**
   * Runs the handshake on a socket whose first bytes, if any, were pushed back. Calls `done` on success; otherwise
   * closes the socket and logs the reason.
   */
  secure(socket: Socket, done: (secured: Socket) => void): void
}

export interface TlsPorts {
  readonly redis: TlsPort | null
  readonly http: TlsPort | null
  readonly postgres: TlsPort | null
}

export const NO_TLS: TlsPorts = { redis: null, http: null, postgres: null }
