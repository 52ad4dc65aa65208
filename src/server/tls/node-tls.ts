/**
 * A node's TLS setup: one certificate for all its ports, renewable at run time. A new certificate is used only if all
 * its files are readable and consistent; otherwise the old one stays.
 */
import type { Socket } from 'node:net'
import { rawProblem } from '../../frontends/http/problem.ts'
import { errorResponse } from '../../frontends/postgres/message-writer.ts'
import type { TlsPort, TlsPorts } from '../../frontends/security/tls-port.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Logger } from '../../lib/logger.ts'
import { RefusalReporter } from '../../transport/refusal-reporter.ts'
import { timing } from '../../transport/timing.ts'
import type { NodeConfig } from '../config.ts'
import { TlsAcceptor } from './acceptor.ts'
import { TlsDialler } from './dialler.ts'
import { daysLeft, loadMaterial, type TlsMaterial, type TlsPaths } from './material.ts'
import type { PeerTls } from './peer-tls.ts'

/** Warnings start this many days before a certificate expires. */
const WARN_DAYS = 30
const DAY_MS = 86_400_000
const CERTIFICATE_REQUIRED = "this port requires a client certificate signed by the cluster's CA"

export class NodeTls {
  readonly ports: TlsPorts
  /** null if peers communicate in plaintext (--tls-peer off). */
  readonly peers: PeerTls | null
  readonly #logger: Logger
  readonly #clock: Clock
  readonly #users: { renew(material: TlsMaterial): void }[] = []
  #material: TlsMaterial

  /** Throws if the certificate, its key or the CA cannot be used. */
  constructor(config: NodeConfig, clock: Clock, logger: Logger) {
    this.#logger = logger
    this.#clock = clock
    this.#material = loadMaterial(pathsOf(config), config.tlsKeyPassphrase)
    const clients = new RefusalReporter(clock, (remote, reason) =>
      logger.warn('Refused a TLS client', { event: 'tls_client_refused', client: remote, reason }),
    )
    const onRefused = (remote: string, reason: string): void => clients.refused(remote, reason)
    const port = (
      mode: NodeConfig['tlsHttp'],
      protocol: string,
      refusal: string | Buffer,
    ): TlsPort | null => {
      if (mode === 'off') return null
      const acceptor = this.#use(
        new TlsAcceptor({
          clock,
          material: this.#material,
          clients: config.tlsClients,
          handshakeMs: config.tlsHandshakeMs,
          protocol,
          refusal,
          onRefused,
        }),
      )
      const secure = (socket: Socket, done: (secured: Socket) => void): void => acceptor.secure(socket, done)
      return { takesPlain: mode === 'both', secure }
    }
    const httpRefusal = rawProblem('DENIED', 'Forbidden', CERTIFICATE_REQUIRED)
    this.ports = {
      redis: port(config.tlsRedis, '', `-DENIED ${CERTIFICATE_REQUIRED}\r\n`),
      http: port(config.tlsHttp, 'http/1.1', httpRefusal),
      postgres: port(
        config.tlsPostgres,
        '',
        errorResponse({ severity: 'FATAL', code: '28000', message: CERTIFICATE_REQUIRED }),
      ),
    }
    this.peers = config.tlsPeer === 'off' ? null : this.#peerTls(config.tlsPeer === 'both')
    this.#logValidity()
  }

  /** When the certificate expires, in Unix milliseconds. */
  get endsAtMs(): number {
    return this.#material.notAfter.getTime()
  }

  /** Days until the certificate expires. */
  get daysLeft(): number {
    return daysLeft(this.#material, this.#clock.wallMs())
  }

  /** Reloads the files and returns whether they changed. If they are invalid, throws and keeps the old ones. */
  renew(config: NodeConfig): boolean {
    const material = loadMaterial(pathsOf(config), config.tlsKeyPassphrase)
    if (daysLeft(material, this.#clock.wallMs()) < 0) {
      throw new Error(
        `The certificate in ${material.paths.cert} expired on ${material.notAfter.toISOString()}`,
      )
    }
    if (material.listsEndAtMs < this.#clock.wallMs()) throw new Error(crlExpiredMessage(material))
    const isNew = material.fingerprint !== this.#material.fingerprint
    this.#material = material
    if (!isNew) return false
    for (const user of this.#users) user.renew(material)
    this.#logValidity()
    return true
  }

  #peerTls(takesPlain: boolean): PeerTls {
    const refusals = new RefusalReporter(this.#clock, (remote, reason) =>
      this.#logger.warn('Refused a peer connection', { event: 'peer_refused', remote, reason }),
    )
    const onRefused = (remote: string, reason: string): void => refusals.refused(remote, reason)
    const acceptor = new TlsAcceptor({
      clock: this.#clock,
      material: this.#material,
      clients: 'required',
      handshakeMs: timing.handshakeMs,
      protocol: '',
      refusal: '',
      onRefused,
    })
    return {
      takesPlain,
      acceptor: this.#use(acceptor),
      dialler: this.#use(new TlsDialler(this.#material)),
      onRefused,
    }
  }

  #use<T extends { renew(material: TlsMaterial): void }>(user: T): T {
    this.#users.push(user)
    return user
  }

  #logValidity(): void {
    const days = this.daysLeft
    const fields = { file: this.#material.paths.cert, until: this.#material.notAfter.toISOString() }
    if (days < 0)
      this.#logger.error('The TLS certificate has expired', { event: 'tls_certificate_expired', ...fields })
    else if (days < WARN_DAYS)
      this.#logger.warn(`The TLS certificate expires in ${days} days`, {
        event: 'tls_certificate_expiring',
        ...fields,
      })
    else this.#logger.info('TLS is enabled', { event: 'tls_enabled', ...fields })
    this.#logCrlExpiry()
    for (const warning of this.#material.warnings)
      this.#logger.warn(warning, { event: 'tls_certificate_skipped' })
  }

  #logCrlExpiry(): void {
    const { listsEndAtMs } = this.#material
    const days = Math.floor((listsEndAtMs - this.#clock.wallMs()) / DAY_MS)
    if (days < 0)
      this.#logger.error(`${crlExpiredMessage(this.#material)}, so all certificates are rejected`, {
        event: 'tls_crl_expired',
      })
    else if (days < WARN_DAYS) {
      this.#logger.warn(
        `The revocation list expires in ${days} days. After that, all certificates will be rejected`,
        {
          event: 'tls_crl_expiring',
          file: this.#material.paths.crl,
          until: new Date(listsEndAtMs).toISOString(),
        },
      )
    }
  }
}

function crlExpiredMessage({ paths, listsEndAtMs }: TlsMaterial): string {
  return `The revocation list in ${paths.crl} expired on ${new Date(listsEndAtMs).toISOString()}`
}

function pathsOf(config: NodeConfig): TlsPaths {
  return { cert: config.tlsCert, key: config.tlsKey, ca: config.tlsCa, crl: config.tlsCrl }
}
