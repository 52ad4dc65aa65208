/**
 * KalamDB's authentication routes under /v1/api/auth/, with the fields of both of its generations. Logins are
 * stateless: a token is valid until it expires or its password is removed.
 */
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { RowSink } from '../../../api/sql.ts'
import type { Account } from '../../../engine/accounts/account.ts'
import { errorMeaning, errors } from '../../../protocol/errors.ts'
import { peerOf } from '../../connection/addresses.ts'
import type { FrontendContext } from '../../context.ts'
import { type HttpCall, type HttpCalls, takeRawBodies } from '../../http/call.ts'
import { jsonBody } from '../../http/json-body.ts'
import { logFailure, ProblemError } from '../../http/problem.ts'
import { JsonFields } from '../../http/v1/fields.ts'
import type { RequestRejection } from '../../security/auth-failures.ts'
import { authenticate, authenticatePassword, issueTokens } from '../../security/authentication.ts'
import type { Identity } from '../../security/identity.ts'
import { isAdmin, recordLogin } from '../../security/login-audit.ts'
import { type IssuedToken, ROOT_USER, type TokenKind } from '../../security/tokens.ts'
import { UNAUTHENTICATED } from '../../security/unauthenticated.ts'
import { sendJson } from '../http.ts'

const PREFIX = '/v1/api/auth'
const BODY_BYTES = 16 * 1024
const COOKIES: Readonly<Record<TokenKind, string>> = { access: 'kalamdb_auth', refresh: 'kalamdb_refresh' }
const SINCE = "SELECT created_at FROM system.users WHERE user_id = 'root'"
/** How long a login waits for that date. */
const SINCE_WAIT_MS = 1_000
const ROOT_FIELDS = { id: ROOT_USER.name, username: ROOT_USER.name, role: ROOT_USER.role, email: null }
const CONFIGURED = 'the root password is set in the node configuration (--password)'
const NO_OIDC =
  "OIDC login flows are not supported: send the provider's token as a Bearer token (--oidc-issuers)"
/** Root's creation time from system.users, cached per node. */
const sinceMs = new WeakMap<FrontendContext, number>()
/** The pending query for it, shared by all logins on the node. */
const learning = new WeakMap<FrontendContext, Promise<void>>()

export function authRoutes(app: FastifyInstance, frontend: FrontendContext, calls: HttpCalls): void {
  takeRawBodies(app)
  const fail = (reply: FastifyReply, error: Error): void => answerError(frontend, reply, error)
  app.setErrorHandler((error, _request, reply) => fail(reply, error as Error))
  const route = (method: 'GET' | 'POST', path: string, handle: (call: HttpCall) => unknown): void => {
    app.route({
      method,
      url: `${PREFIX}${path}`,
      bodyLimit: BODY_BYTES,
      config: { isLogin: true, refuse },
      handler: calls.handler(
        async (call) => void (await handle(call)),
        ({ reply }, error) => fail(reply, error),
      ),
    })
  }
  route('POST', '/login', logIn)
  route('POST', '/refresh', (call) => withIdentity(call, 'refresh', (who) => sendTokens(call, who)))
  route('POST', '/logout', logOut)
  route('GET', '/me', (call) =>
    withIdentity(call, 'access', async (who) => send(call.reply, 200, await userOf(call, who))),
  )
  route('POST', '/setup', ({ reply }) => sendError(reply, 409, 'already_configured', CONFIGURED))
  route('POST', '/oidc/*', ({ reply }) => sendError(reply, 501, 'not_supported', NO_OIDC))
  route('GET', '/status', ({ reply }) => send(reply, 200, { needs_setup: false, message: CONFIGURED }))
}

async function logIn(call: HttpCall): Promise<void> {
  const fields = new JsonFields('the body', jsonBody(call), ['user', 'username', 'password'])
  const user = fields.text('user') ?? fields.text('username')
  if (user === null) throw new ProblemError('BAD_REQUEST', 'the body must contain user and password')
  const password = Buffer.from(fields.text('password') ?? '')
  const peer = peerOf(call.request.raw.socket)
  const who = await new Promise<Identity | RequestRejection>((resolve) =>
    authenticatePassword(call.frontend, user, password, peer, resolve),
  )
  if (!('principal' in who)) return refuseLogin(call.reply, who)
  await recordLogin(call, who)
  return sendTokens(call, who)
}

/** Authenticates by the token in the header or the cookie. Without a configured password, anyone may be root. */
async function withIdentity(
  { frontend, request, reply }: HttpCall,
  kind: TokenKind,
  then: (who: Identity) => Promise<void>,
): Promise<void> {
  const { headers, raw } = request
  const header = headers.authorization ?? cookieHeader(headers.cookie ?? '', COOKIES[kind])
  const { defaultIdentity } = frontend
  if (header === undefined && defaultIdentity.principal !== UNAUTHENTICATED) return then(defaultIdentity)
  const who = await new Promise<Identity | RequestRejection>((resolve) =>
    authenticate(frontend, header, peerOf(raw.socket), kind, resolve),
  )
  return 'principal' in who ? then(who) : refuseLogin(reply, who)
}

async function userOf(call: HttpCall, who: Identity): Promise<object> {
  const { account } = who.principal
  // The query below runs as the newly authenticated user.
  call.request.identity = who
  if (account !== null) return accountFields(account.now)
  if (!sinceMs.has(call.frontend)) await (learning.get(call.frontend) ?? learnSince(call))
  const since = timeText(sinceMs.get(call.frontend) ?? 0)
  return { ...ROOT_FIELDS, created_at: since, updated_at: since }
}

function accountFields(account: Account | null): object {
  // The account was dropped after authentication.
  if (account === null) throw new ProblemError('WRONG_PASSWORD', '')
  const { name, role, email, createdMs, updatedMs } = account
  return {
    ...{ id: name, username: name, role, email: email === '' ? null : email },
    ...{ created_at: timeText(createdMs), updated_at: timeText(updatedMs) },
  }
}

/** Resolves within a timeout, because users also log in to nodes that are busy or cannot run SQL yet. */
function learnSince(call: HttpCall): Promise<void> {
  const { frontend } = call
  const rows = (): RowSink => ({
    add([created]) {
      const createdMs = Math.floor(Number(created) / 1_000)
      // 0: this node does not know yet.
      if (createdMs > 0) sinceMs.set(frontend, createdMs)
      return 0
    },
  })
  const request = { text: SINCE, parameters: [], namespace: 'default', idempotency: null, rows }
  const ended = new Promise<void>((resolve) => {
    const timer = frontend.clock.setTimer(SINCE_WAIT_MS, resolve)
    const end = (): void => {
      timer.cancel()
      learning.delete(frontend)
      resolve()
    }
    call.runSql(request, { consistency: 'stale' }).then(end, end)
  })
  learning.set(frontend, ended)
  return ended
}

function cookieHeader(cookies: string, name: string): string | undefined {
  const cookie = cookies.split(/;\s*/).find((text) => text.startsWith(`${name}=`))
  return cookie === undefined ? undefined : `Bearer ${cookie.slice(name.length + 1)}`
}

async function sendTokens(call: HttpCall, who: Identity): Promise<void> {
  const { frontend, request, reply } = call
  const user = await userOf(call, who)
  const issued = await new Promise<Readonly<Record<TokenKind, IssuedToken>> | RequestRejection>((resolve) =>
    issueTokens(frontend, who, resolve),
  )
  if ('code' in issued) return refuseLogin(reply, issued)
  const { access, refresh } = issued
  const maxAge = ({ expiresAtMs }: IssuedToken): number =>
    Math.floor((expiresAtMs - frontend.clock.wallMs()) / 1000)
  reply.header('set-cookie', [
    cookie(request.protocol, 'access', access.text, maxAge(access)),
    cookie(request.protocol, 'refresh', refresh.text, maxAge(refresh)),
  ])
  send(reply, 200, {
    user,
    admin_ui_access: isAdmin(who.principal.account),
    expires_at: timeText(access.expiresAtMs),
    access_token: access.text,
    refresh_token: refresh.text,
    refresh_expires_at: timeText(refresh.expiresAtMs),
  })
}

function logOut({ request, reply }: HttpCall): void {
  reply.header('set-cookie', [
    cookie(request.protocol, 'access', '', 0),
    cookie(request.protocol, 'refresh', '', 0),
  ])
  send(reply, 200, { message: 'Logged out successfully' })
}

function cookie(protocol: string, kind: TokenKind, value: string, maxAge: number): string {
  const secure = protocol === 'https' ? '; Secure' : ''
  return `${COOKIES[kind]}=${value}; Path=${PREFIX}; Max-Age=${maxAge}; HttpOnly; SameSite=Strict${secure}`
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace('.000Z', 'Z')
}

/** The text is the same for a wrong password and an unknown name. */
function refuseLogin(reply: FastifyReply, refusal: RequestRejection): void {
  if (refusal.auth === 'INVALID_CREDENTIALS')
    return sendError(reply, 401, 'unauthorized', 'Invalid credentials')
  if (refusal.auth === 'ACCOUNT_LOCKED')
    return sendError(reply, 401, 'account_locked', errorMeaning(refusal.code))
  refuse(reply, refusal)
}

function refuse(reply: FastifyReply, { code, detail }: RequestRejection): void {
  const { http } = errors[code]
  const word =
    http === 401
      ? 'unauthorized'
      : http === 429
        ? 'rate_limited'
        : http === 403
          ? 'forbidden'
          : 'invalid_input'
  sendError(reply, http, word, detail === '' ? errorMeaning(code) : detail)
}

/** Handles errors thrown by a route or by fastify. */
function answerError(
  frontend: FrontendContext,
  reply: FastifyReply,
  error: Error & { statusCode?: number },
): void {
  if (error instanceof ProblemError) return refuse(reply, { code: error.code, detail: error.message })
  const status = error.statusCode ?? 500
  if (status < 500) return sendError(reply, status, 'invalid_input', error.message)
  logFailure(frontend, error)
  sendError(reply, 500, 'internal_error', 'Internal error')
}

function sendError(reply: FastifyReply, status: number, error: string, message: string): void {
  if (status === 429) reply.header('retry-after', 1)
  send(reply, status, { error, message })
}

function send(reply: FastifyReply, status: number, body: object): void {
  sendJson(reply, status, JSON.stringify(body))
}
