/** The client of an embedded cluster: connected with the nodes' password, and trusting their certificate. */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { Agent } from 'node:https'
import * as tls from 'node:tls'
import { type Client, type ClientOptions, connect } from '../client/index.ts'
import { fetchOver } from '../remote/http-exchange.ts'
import type { ListeningReport } from '../server/embedded-protocol.ts'

/** All nodes have the same password and certificate. */
export function connectTo(reports: readonly ListeningReport[], options: ClientOptions = {}): Promise<Client> {
  const [first] = reports as [ListeningReport]
  const hasLogin = (options.user ?? options.password ?? options.token) !== undefined
  return connect(
    reports.map(({ httpUrl }) => httpUrl),
    {
      ...options,
      ...(!hasLogin && first.password !== '' && { password: first.password }),
      ...(first.httpUrl.startsWith('https:') && { fetch: options.fetch ?? trustingFetch(first) }),
    },
  )
}

/**
 * A node's certificate need not name the loopback address. Instead of checking the name, the client requires the
 * certificate that the node started with, or the one that is in its file now.
 */
function trustingFetch({ tls: files, requiresClientCertificate }: ListeningReport): ClientOptions['fetch'] {
  const cert = readFileSync(files.cert)
  const secureContext = tls.createSecureContext({
    ca: [cert, ...(files.ca === '' ? tls.rootCertificates : [readFileSync(files.ca)])],
    ...(requiresClientCertificate && { cert, key: readFileSync(files.key), passphrase: files.passphrase }),
  })
  const checkServerIdentity = (_host: string, { raw }: tls.PeerCertificate): Error | undefined => {
    const isIn = (pem: Buffer): boolean => new X509Certificate(pem).raw.equals(raw)
    try {
      return isIn(cert) || isIn(readFileSync(files.cert))
        ? undefined
        : new Error(`its certificate is not ${files.cert}`)
    } catch (error) {
      return error as Error
    }
  }
  const agent = new Agent({ keepAlive: true, secureContext, checkServerIdentity })
  return (url, init) => fetchOver({ agent }, url, init)
}
