/** TLS between nodes, in both directions, and the peer identity derived from a certificate. */
import type { Socket } from 'node:net'
import { checkServerIdentity, type PeerCertificate } from 'node:tls'
import type { PeerIdentity } from '../../transport/network.ts'
import type { TlsAcceptor } from './acceptor.ts'
import type { TlsDialler } from './dialler.ts'

/** What the network seam needs for TLS. */
export interface PeerTls {
  /** Accepts plaintext, and dials in plaintext if a peer has no TLS (--tls-peer both). */
  readonly takesPlain: boolean
  readonly acceptor: TlsAcceptor
  readonly dialler: TlsDialler
  /** Reports a failed dial or connection that the operator should know about. */
  readonly onRefused: (remote: string, reason: string) => void
}

/** The serverAuth extended key usage (RFC 5280, 4.2.1.12), which client certificates lack. */
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1'

/** Returns the identity that a certificate proves. Its chain must already be verified. */
export function identityOf(cert: PeerCertificate): PeerIdentity {
  return { covers: (name) => isOfNode(cert) && coversName(cert, name) }
}

function isOfNode(cert: PeerCertificate): boolean {
  return cert.ext_key_usage === undefined || cert.ext_key_usage.includes(SERVER_AUTH)
}

/** Checks only the subject alternative names, not the common name. */
function coversName(cert: PeerCertificate, name: string): boolean {
  return cert.subjectaltname !== undefined && checkServerIdentity(name, cert) === undefined
}

/** Calls `then` with the first bytes of a connection, which are put back. Never calls it if too few arrive. */
export function peek(
  socket: Socket,
  enough: (bytes: Buffer) => boolean,
  then: (bytes: Buffer) => void,
): void {
  let seen: Buffer = Buffer.alloc(0)
  const onData = (bytes: Buffer): void => {
    seen = seen.length === 0 ? bytes : Buffer.concat([seen, bytes])
    if (!enough(seen)) return
    socket.off('data', onData)
    socket.pause()
    socket.unshift(seen)
    then(seen)
  }
  socket.on('data', onData)
}
