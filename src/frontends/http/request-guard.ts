/**
 * Request guard: the checks that every HTTP request and upgrade must pass before its route runs (R18, R19). These are
 * the Host header, cross-site (CSRF) protection for changes, and authentication and authorization if a password is set.
 */
import type { IncomingMessage } from 'node:http'
import { hostname } from 'node:os'
import type { FastifyContextConfig } from 'fastify'
import { hostOf } from '../../transport/address.ts'
import { peerOf } from '../connection/addresses.ts'
import type { FrontendContext } from '../context.ts'
import type { Requester } from '../gate/gate.ts'
import type { HttpScope } from '../listener.ts'
import type { RequestRejection } from '../security/auth-failures.ts'
import { type AuthCallback, authenticate, hasCredentials } from '../security/authentication.ts'
import { isFromConsole } from '../security/console-session.ts'
import { AS_UNAUTHENTICATED, type Identity } from '../security/identity.ts'
import type { Cors } from './cors.ts'
import {
  bareHost,
  hasTwoHosts,
  isCrossSiteChange,
  isKnownHost,
  knownHosts,
  unknownHost,
} from './request-checks.ts'

/** How many valid Host headers are cached. */
const GOOD_HOSTS = 64

/** What the connection's port serves, and whether its client may connect without a password. */
export interface ConnectionAccess {
  readonly scope: HttpScope
  readonly isTrusted: boolean
}

/** Receives the reason for a rejection, or null, and the client's identity. */
export type GuardCallback = (refusal: RequestRejection | null, who: Identity) => void

export class RequestGuard {
  readonly #frontend: FrontendContext
  readonly #cors: Cors
  readonly #known: ReadonlySet<string>
  /** Cache of valid Host headers. */
  readonly #goodHosts = new Set<string>()

  constructor(frontend: FrontendContext, cors: Cors) {
    const { config } = frontend
    this.#frontend = frontend
    this.#cors = cors
    this.#known = knownHosts([
      hostname(),
      frontend.executor.status().name,
      config.host,
      config.advertiseHttp,
      config.advertiseRedis,
      ...config.allowedHosts,
    ])
  }

  /** Calls `done` with null and the client's identity if the request may proceed. `config` is the route's. */
  check(
    request: IncomingMessage,
    config: FastifyContextConfig,
    access: ConnectionAccess | undefined,
    done: GuardCallback,
  ): void {
    const isOpen = config.isOpen === true
    const refusal = this.#requestRefusal(request, config) ?? (isOpen ? null : accessRefusal(config, access))
    if (refusal !== null || isOpen) return done(refusal, AS_UNAUTHENTICATED)
    this.#authenticate(request, config, (authFailure, who) => {
      const requester = { principal: who.principal, peer: peerOf(request.socket) }
      done(authFailure ?? this.authorize(requester, config), who)
    })
  }

  /** Whether the request may be upgraded to a connection on which the client authenticates later. */
  allowsUpgrade(
    request: IncomingMessage,
    config: FastifyContextConfig,
    access: ConnectionAccess | undefined,
  ): boolean {
    return this.#requestRefusal(request, config) === null && accessRefusal(config, access) === null
  }

  /** The checks that do not depend on the client's identity. */
  #requestRefusal(request: IncomingMessage, config: FastifyContextConfig): RequestRejection | null {
    const { isForOwnPages = false, takesTicket = false } = config
    const { headers, method = '' } = request
    if (hasTwoHosts(request.rawHeaders))
      return { code: 'BAD_REQUEST', detail: 'the request has more than one Host header' }
    if (!this.#isKnown(headers.host)) {
      return { code: 'UNKNOWN_HOST', detail: unknownHost(headers.host) }
    }
    if (
      !takesTicket &&
      !this.#cors.isAllowed(headers.origin) &&
      isCrossSiteChange(isForOwnPages ? 'POST' : method, headers)
    ) {
      return { code: 'CROSS_SITE', detail: isForOwnPages ? 'Origin not allowed' : '' }
    }
    if ((headers['content-encoding'] ?? 'identity') !== 'identity') {
      return {
        code: 'UNSUPPORTED_TYPE',
        detail: 'Content-Encoding is not supported; send the body uncompressed',
      }
    }
    return null
  }

  /** Root may use every route. Other accounts may use only routes that declare a privilege which they have. */
  authorize(
    requester: Requester,
    { privilege, isLogin = false }: FastifyContextConfig,
  ): RequestRejection | null {
    if (requester.principal.account === null || isLogin || privilege === 'own') return null
    const isAllowed = privilege !== undefined && this.#frontend.authorize(requester, privilege) === null
    return isAllowed ? null : { code: 'FORBIDDEN', detail: '' }
  }

  /** Clients send the same few names again and again. */
  #isKnown(host: string | undefined): boolean {
    if (host !== undefined && this.#goodHosts.has(host)) return true
    if (!isKnownHost(host, this.#known) && !this.#isOwnHost(host)) return false
    if (host !== undefined && this.#goodHosts.size < GOOD_HOSTS) this.#goodHosts.add(host)
    return true
  }

  /** Whether this is the host of the node's peer address, which it may have learned from other nodes. */
  #isOwnHost(host: string | undefined): boolean {
    const own = this.#frontend.executor.status().peers[0]?.member.peerAddress ?? ''
    return own !== '' && bareHost(hostOf(own)) === bareHost(host ?? '')
  }

  /** R19: authentication, for everything except health checks. */
  #authenticate(
    request: IncomingMessage,
    { isLogin = false }: FastifyContextConfig,
    done: GuardCallback,
  ): void {
    const { authorization } = request.headers
    if (isLogin || this.#isDefault(authorization)) return done(null, this.#frontend.defaultIdentity)
    // A browser resends credentials that it cached for another page, so the console uses only its session.
    if (isFromConsole(request.headers)) this.#frontend.consoleSessions.authenticate(request, reporting(done))
    else this.authenticateHeader(authorization, peerOf(request.socket), done)
  }

  /** Authenticates the value of an Authorization header from the client at `peer`. */
  authenticateHeader(authorization: string | undefined, peer: string, done: GuardCallback): void {
    if (this.#isDefault(authorization)) done(null, this.#frontend.defaultIdentity)
    else authenticate(this.#frontend, authorization, peer, 'access', reporting(done))
  }

  /** Whether the client sent no credentials, and needs none. */
  #isDefault(authorization: string | undefined): boolean {
    const isSilent = authorization === undefined || !hasCredentials(authorization)
    return isSilent && this.#frontend.defaultIdentity !== AS_UNAUTHENTICATED
  }
}

function reporting(done: GuardCallback): AuthCallback {
  return (who) => ('principal' in who ? done(null, who) : done(who, AS_UNAUTHENTICATED))
}

/** Checks the port and the source address of the connection. */
function accessRefusal(
  { isOnEveryPort = false }: FastifyContextConfig,
  access: ConnectionAccess | undefined,
): RequestRejection | null {
  if (access?.scope !== 'all' && !isOnEveryPort) {
    return { code: 'NOT_FOUND', detail: 'this port serves health and metrics only; use the HTTP port' }
  }
  return access?.isTrusted === true
    ? null
    : { code: 'DENIED', detail: 'start the node with --password or --insecure' }
}
