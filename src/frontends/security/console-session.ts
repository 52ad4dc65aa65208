/**
 * Web console sessions. A session is a token in an HttpOnly cookie, accepted only on requests from a page of the same
 * origin. Cookies do not reach other hosts, so the page also gets two short-lived tickets: one to poll the other
 * members, and one to move to another member. All three become invalid with the password.
 */
import { randomBytes } from 'node:crypto'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { ROOT } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { peerOf } from '../connection/addresses.ts'
import { CONSOLE_HEADER } from '../http/problem.ts'
import { isCrossSiteChange } from '../http/request-checks.ts'
import { authRefusal, type RequestRejection } from './auth-failures.ts'
import { AuthLimiter } from './auth-limiter.ts'
import { type AttemptLimiter, type AuthCallback, authenticateToken, type Signing } from './authentication.ts'
import type { Identity } from './identity.ts'
import type { AuthContext } from './login.ts'
import { type ConsoleKind, claimsOf } from './tokens.ts'

const MINUTE_MS = 60_000
/** The maximum age of a session since login, across renewals and handovers. */
const SESSION_MS = 12 * 60 * MINUTE_MS
/** An open page renews all three each minute. */
const LIFE_MS: Readonly<Record<ConsoleKind, number>> = {
  session: 30 * MINUTE_MS,
  look: 5 * MINUTE_MS,
  handover: 5 * MINUTE_MS,
}
/** How many logged-out sessions are remembered. The oldest is evicted first. */
const ENDED_MAX = 10_000
/** How long a logout waits for its log entry. */
const ANNOUNCE_MS = 1_000
/** A logout travels through the log as KILL LIVE QUERY of this prefix and the session id. */
const KILL_PREFIX = 'console '
const NO_SESSION: RequestRejection = {
  ...authRefusal('MISSING_AUTHORIZATION'),
  detail: 'log in to the console',
}

/** The claims that all tokens of a session have. */
export interface SessionClaims {
  readonly sid: string
  readonly untilMs: number
  /** The origin of the page that the tickets were issued to. */
  readonly origin: string
  /**
   * The fingerprint of root's login password, or '' for accounts, whose tokens identify theirs. Renewed tokens are
   * signed with the newest password, so without this they would survive a rotation.
   */
  readonly fingerprint: string
}

export interface ConsoleIdentity extends Identity {
  readonly session: SessionClaims
}

/**
 * SameSite still sends the cookie from other ports of this host and from sibling domains. Pages there cannot send the
 * console header, and browsers also mark their requests as cross-origin.
 */
export function isFromConsole(headers: IncomingHttpHeaders): boolean {
  return CONSOLE_HEADER in headers && !isCrossSiteChange('POST', headers)
}

export class ConsoleSessions {
  readonly #frontend: AuthContext
  readonly #ended = new Set<string>()
  /** A separate limiter: any page can make a browser send bad tickets, and that must not block password logins. */
  readonly #ticketAttempts: AttemptLimiter
  #streams = 0
  /** Listens for logouts in the log only while there are streams, because listening slows down every write. */
  #stopListening: (() => void) | null = null

  constructor(frontend: AuthContext) {
    const limiter = new AuthLimiter()
    this.#frontend = frontend
    this.#ticketAttempts = {
      mayTry: (address) => limiter.allows(address, frontend.clock.monotonicMs()),
      recordFailure: (address) => limiter.failed(address, frontend.clock.monotonicMs()),
    }
  }

  /** Starts a session. `password` is the verified password, if one was required. */
  begin(who: Identity, password: Buffer | null = null): ConsoleIdentity {
    const { clock, credentials, tokens } = this.#frontend
    const hash = who.principal.account === null && password !== null ? credentials.hashOf(password) : null
    const fingerprint = hash === null ? '' : tokens.fingerprintOf(hash)
    const sid = randomBytes(16).toString('base64url')
    return { ...who, session: { sid, untilMs: clock.wallMs() + SESSION_MS, origin: '', fingerprint } }
  }

  /** Invalidates the session's cookie and tickets on this node, and ends its streams. */
  end(sid: string): void {
    this.#ended.add(sid)
    if (this.#ended.size > ENDED_MAX) this.#ended.delete(this.#ended.values().next().value as string)
    this.#frontend.streamChecks.run()
  }

  /** Ends the session here and, if there is a majority, at every node where it has a stream. */
  endEverywhere(login: ConsoleIdentity, done: () => void): void {
    const { executor, gate, authSession, clock } = this.#frontend
    this.end(login.session.sid)
    const nowMs = clock.monotonicMs()
    const options = { ...gate.executeOptions(authSession, ROOT, nowMs), deadlineMs: nowMs + ANNOUNCE_MS }
    const args = [Buffer.from(KILL_PREFIX + login.session.sid)]
    executor.execute({ spec: internalCommands.killLive, database: 0, args }, options, () => done())
  }

  /** Authenticates a request that isFromConsole() by its cookie. Without a password, every client is root. */
  authenticate(request: IncomingMessage, done: (who: ConsoleIdentity | RequestRejection) => void): void {
    if (!this.#frontend.hasPassword) return done(this.begin(this.#frontend.defaultIdentity))
    const start = `${this.#cookieName()}=`
    const cookie = request.headers.cookie?.split(/;\s*/).find((text) => text.startsWith(start))
    if (cookie === undefined) return done(NO_SESSION)
    this.check(request, cookie.slice(start.length), 'session', done)
  }

  check(
    request: IncomingMessage,
    token: string,
    kind: ConsoleKind,
    done: (who: ConsoleIdentity | RequestRejection) => void,
  ): void {
    const frontend = this.#frontend
    // Without a password, the cluster id is the only secret input of the signing key.
    if (!frontend.hasPassword && frontend.executor.status().clusterId === '') return done(NO_SESSION)
    const onAuthenticated: AuthCallback = (who) => {
      if (!('principal' in who)) return done(who)
      const { sid, untilMs, origin, fingerprint } = claimsOf(token) as unknown as SessionClaims
      const login: ConsoleIdentity = {
        ...who,
        session: { sid, untilMs, origin, fingerprint },
        whenEnded: (ended) => this.#watch(login, who, ended),
      }
      done(this.#holds(login) ? login : NO_SESSION)
    }
    const attempts = kind === 'session' ? frontend.credentials : this.#ticketAttempts
    authenticateToken(frontend, token, peerOf(request.socket), kind, onAuthenticated, attempts)
  }

  issue(kind: ConsoleKind, session: SessionClaims, signing: Signing): string {
    const lifeMs = Math.min(LIFE_MS[kind], session.untilMs - this.#frontend.clock.wallMs())
    return this.#frontend.tokens.issueOn({ kind, lifeMs, more: session }, ...signing).text
  }

  /** The value of Set-Cookie; an empty token removes it. */
  cookie(token: string, isSecure: boolean): string {
    const seconds = token === '' ? 0 : LIFE_MS.session / 1000
    const attributes = `Path=/; Max-Age=${seconds}; HttpOnly; SameSite=Strict${isSecure ? '; Secure' : ''}`
    return `${this.#cookieName()}=${token}; ${attributes}`
  }

  /** A stream lasts no longer than the cookie that opened it; an open page reconnects with its renewed cookie. */
  #watch(login: ConsoleIdentity, cookie: Identity, ended: () => void): () => void {
    const { executor, streamChecks, clock } = this.#frontend
    this.#streams++
    this.#stopListening ??= executor.listen({
      effects: ({ killed }) => {
        if (killed.startsWith(KILL_PREFIX)) clock.defer(() => this.end(killed.slice(KILL_PREFIX.length)))
      },
      reset: () => {},
    })
    const releaseCookie = cookie.whenEnded?.(ended)
    const releaseSession = streamChecks.add(() => this.#holds(login), ended)
    return () => {
      releaseCookie?.()
      releaseSession()
      if (--this.#streams > 0) return
      this.#stopListening?.()
      this.#stopListening = null
    }
  }

  #holds({ principal, session }: ConsoleIdentity): boolean {
    const { credentials, tokens } = this.#frontend
    if (this.#ended.has(session.sid)) return false
    if (principal.account !== null || !credentials.hasPassword) return true
    return credentials.hashes.some((hash) => tokens.fingerprintOf(hash) === session.fingerprint)
  }

  /** Clusters that share a host share its cookies. */
  #cookieName(): string {
    return `kvorum_console_${this.#frontend.executor.status().clusterId.slice(0, 8)}`
  }
}
