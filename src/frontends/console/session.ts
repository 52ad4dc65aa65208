/** Console login, logout and session renewal at the node that served the page. */
import { isIP } from 'node:net'
import type { ConsoleSession } from '../../console/wire.ts'
import { parseHostPort, plainHost } from '../../lib/host-port.ts'
import { errors } from '../../protocol/errors.ts'
import { peerOf } from '../connection/addresses.ts'
import type { HttpCall } from '../http/call.ts'
import { jsonBody } from '../http/json-body.ts'
import { ProblemError } from '../http/problem.ts'
import { bareHost } from '../http/request-checks.ts'
import { JsonFields } from '../http/v1/fields.ts'
import { sendEmpty, sendJson } from '../http/v1/response.ts'
import type { RequestRejection } from '../security/auth-failures.ts'
import { authenticatePassword, type Signing, signingFor } from '../security/authentication.ts'
import { type ConsoleIdentity, isFromConsole } from '../security/console-session.ts'
import type { Identity } from '../security/identity.ts'
import { recordLogin } from '../security/login-audit.ts'
import { ROOT_USER } from '../security/tokens.ts'
import { connectionUrls } from './connection-urls.ts'

const LOOPBACK = ['127.0.0.1', '::1']

export async function logIn(call: HttpCall): Promise<void> {
  requireOwnPage(call)
  const { frontend, request } = call
  // Without a password, all requests run as root, whatever name is given.
  if (!frontend.hasPassword) return renew(call)
  const fields = new JsonFields('the body', jsonBody(call), ['user', 'password'])
  const user = fields.text('user') || ROOT_USER.name
  const password = Buffer.from(fields.text('password') ?? '')
  const client = peerOf(request.raw.socket)
  const who = await granted<Identity>((done) => authenticatePassword(frontend, user, password, client, done))
  await recordLogin(call, who)
  frontend.log('info', 'Logged in to the console', { event: 'console_login', client, user })
  await sendSession(call, frontend.consoleSessions.begin(who, password))
}

/** Answers null if the client is not logged in. */
export async function renew(call: HttpCall): Promise<void> {
  const login = await loginOf(call)
  return login === null ? sendJson(call, null) : sendSession(call, login)
}

export async function logOut(call: HttpCall): Promise<void> {
  const { consoleSessions } = call.frontend
  const login = await loginOf(call)
  if (login !== null && call.frontend.hasPassword) {
    await new Promise<void>((resolve) => consoleSessions.endEverywhere(login, resolve))
    const client = peerOf(call.request.raw.socket)
    call.frontend.log('info', 'Logged out of the console', {
      event: 'console_logout',
      client,
      user: login.principal.name,
    })
  }
  call.reply.header('set-cookie', consoleSessions.cookie('', isSecure(call)))
  sendEmpty(call, 204)
}

/** Sets the session cookie if a password is configured. */
export async function setCookie(call: HttpCall, login: ConsoleIdentity): Promise<Signing> {
  const { frontend, reply } = call
  const signing = await granted<Signing>((done) => signingFor(frontend, login, done))
  const token = frontend.consoleSessions.issue('session', login.session, signing)
  if (frontend.hasPassword) reply.header('set-cookie', frontend.consoleSessions.cookie(token, isSecure(call)))
  return signing
}

/** Resolves with the result of `ask`, or rejects if it is denied. */
export function granted<T extends object>(
  ask: (done: (result: T | RequestRejection) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) =>
    ask((result) =>
      'code' in result ? reject(new ProblemError(result.code, result.detail)) : resolve(result),
    ),
  )
}

async function sendSession(call: HttpCall, login: ConsoleIdentity): Promise<void> {
  const { consoleSessions, executor, hasPassword } = call.frontend
  const signing = await setCookie(call, login)
  const claims = { ...login.session, origin: call.header('origin') ?? '' }
  const { name, role } = signing[0] ?? ROOT_USER
  const session: ConsoleSession = {
    ...{ user: name, role, hasPassword, clusterId: executor.status().clusterId },
    lookTicket: consoleSessions.issue('look', claims, signing),
    handoverTicket: isOwnOrigin(call, claims.origin)
      ? consoleSessions.issue('handover', claims, signing)
      : '',
    urls: connectionUrls(call, name),
  }
  sendJson(call, session)
}

/** Returns null if the cookie is missing or no longer valid. */
async function loginOf(call: HttpCall): Promise<ConsoleIdentity | null> {
  requireOwnPage(call)
  try {
    return await granted<ConsoleIdentity>((done) =>
      call.frontend.consoleSessions.authenticate(call.request.raw, done),
    )
  } catch (error) {
    if (error instanceof ProblemError && errors[error.code].http === 401) return null
    throw error
  }
}

/** Rejects other origins, even those in --cors-origins. */
function requireOwnPage({ request }: HttpCall): void {
  if (!isFromConsole(request.headers))
    throw new ProblemError('CROSS_SITE', 'this endpoint accepts requests only from the console')
}

/** Also true if a proxy in front of the node terminates TLS. */
function isSecure(call: HttpCall): boolean {
  return call.request.protocol === 'https' || call.header('origin')?.startsWith('https:') === true
}

/**
 * A client can put any address in Host and Origin. Without this check, a user could get a ticket for their own site and
 * use it to log that site's visitors in under the user's name (login CSRF). `origin` has the request's host, so the
 * request guard has already validated it if it is a name.
 */
function isOwnOrigin({ frontend, request }: HttpCall, origin: string): boolean {
  if (!URL.canParse(origin)) return false
  const url = new URL(origin)
  const host = bareHost(url.host)
  // A proxy has a port of its own.
  if (frontend.config.allowedHosts.some((name) => bareHost(name) === host)) return true
  const { localAddress = '', localPort } = request.raw.socket
  const advertised = parseHostPort(frontend.executor.status().httpAddress)
  const port = Number(url.port || (url.protocol === 'https:' ? 443 : 80))
  const isOwnHost =
    isIP(host) === 0 || [...LOOPBACK, plainHost(localAddress), advertised?.host].includes(host)
  return isOwnHost && (port === localPort || port === advertised?.port)
}
