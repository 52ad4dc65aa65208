/** Socket setup for a RESP connection: plain TCP or TLS. */
import { createConnection, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import type { ServerUrl } from './url.ts'

/** Certificates for verifying the server and authenticating the client, all in PEM. */
export interface TlsOptions {
  /** CAs to trust instead of those built into Node.js. */
  readonly ca?: string | Buffer
  /** The client's certificate and key, for servers that require one. */
  readonly cert?: string | Buffer
  readonly key?: string | Buffer
}

export interface PendingSocket {
  readonly socket: Socket
  /** Emitted by the socket when it can be used. */
  readonly readyEvent: 'connect' | 'secureConnect'
}

export function beginConnection(server: ServerUrl, tls: TlsOptions): PendingSocket {
  const { host, port } = server
  if (server.tls !== true) return { socket: createConnection({ host, port }), readyEvent: 'connect' }
  const socket = connectTls({
    host,
    port,
    minVersion: 'TLSv1.2',
    ...(isIP(host) === 0 ? { servername: host } : {}),
    ...(tls.ca === undefined ? {} : { ca: tls.ca }),
    ...(tls.cert === undefined ? {} : { cert: tls.cert }),
    ...(tls.key === undefined ? {} : { key: tls.key }),
  })
  return { socket, readyEvent: 'secureConnect' }
}

const UNTRUSTED =
  "the server's certificate is not signed by a trusted CA. Pass the CA certificate with --cacert FILE"
const REASONS: Readonly<Record<string, string>> = {
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  CERT_HAS_EXPIRED: 'its certificate has expired',
  ERR_SSL_WRONG_VERSION_NUMBER: 'it does not use TLS on that port',
}

/** Explains why a socket could not be opened. */
export function describeSocketError(error: NodeJS.ErrnoException): string {
  return REASONS[error.code ?? ''] ?? (error.message || 'connection refused')
}
