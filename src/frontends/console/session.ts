/** Console login, logout and session renewal at the node that served the page. */
import { isIP } from 'node:net'
import type { Session } from '../../console/wire.ts'
import { parseHostPort, plainHost } from '../../lib/host-port.ts'
import { errors } from '../../protocol/errors.ts'
import { peerOf } from '../connection/ends.ts'
import type { Call } from '../http/call.ts'
import { ProblemError } from '../http/problem.ts'
import { bareHost } from '../http/safety.ts'
import { sendEmpty, sendJson } from '../http/v1/answer.ts'
import { Fields } from '../http/v1/fields.ts'
import { jsonBody } from '../http/v1/txn.ts'
import type { Refusal } from '../security/auth-failures.ts'
import { authorizePassword, type Signing, signingFor } from '../security/authorization.ts'
import { isFromConsole, type Visitor } from '../security/console-session.ts'
import type { Identity } from '../security/identity.ts'
import { recordLogin } from '../security/login-record.ts'
import { ROOT_USER } from '../security/tokens.ts'

const LOOPBACK = ['127.0.0.1', '::1']

export async function logIn(call: Call): Promise<void> {
  requireOwnPage(call)
  const { door, request } = call
  // Without a password, all requests run as root, whatever name is given.
  if (!door.hasPassword) return renew(call)
  const fields = new Fields('the body', jsonBody(call), ['user', 'password'])
  const user = fields.text('user') || ROOT_USER.name
  const password = Buffer.from(fields.text('password') ?? '')
  const client = peerOf(request.raw.socket)
  const who = await granted<Identity>((done) => authorizePassword(door, user, password, client, done))
  await recordLogin(call, who)
  door.log('info', 'Logged in to the console', { client, user })
  await sendSession(call, door.consoleSessions.begin(who, password))
}

/** Answers null if the client is not logged in. */
export async function renew(call: Call): Promise<void> {
  const visitor = await visitorOf(call)
  return visitor === null ? sendJson(call, null) : sendSession(call, visitor)
}

export async function logOut(call: Call): Promise<void> {
  const { consoleSessions } = call.door
  const visitor = await visitorOf(call)
  if (visitor !== null && call.door.hasPassword) {
    await new Promise<void>((resolve) => consoleSessions.endEverywhere(visitor, resolve))
    const client = peerOf(call.request.raw.socket)
    call.door.log('info', 'Logged out of the console', { client, user: visitor.principal.name })
  }
  call.reply.header('set-cookie', consoleSessions.cookie('', isSecure(call)))
  sendEmpty(call, 204)
}

/** Sets the session cookie if a password is configured. */
export async function setCookie(call: Call, visitor: Visitor): Promise<Signing> {
  const { door, reply } = call
  const signing = await granted<Signing>((done) => signingFor(door, visitor, done))
  const token = door.consoleSessions.issue('session', visitor.session, signing)
  if (door.hasPassword) reply.header('set-cookie', door.consoleSessions.cookie(token, isSecure(call)))
  return signing
}

/** Resolves with the result of `ask`, or rejects if it is denied. */
export function granted<T extends object>(ask: (done: (result: T | Refusal) => void) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    ask((result) =>
      'code' in result ? reject(new ProblemError(result.code, result.detail)) : resolve(result),
    ),
  )
}

async function sendSession(call: Call, visitor: Visitor): Promise<void> {
  const { consoleSessions, executor, hasPassword } = call.door
  const signing = await setCookie(call, visitor)
  const claims = { ...visitor.session, origin: call.header('origin') ?? '' }
  const { name, role } = signing[0] ?? ROOT_USER
  const session: Session = {
    ...{ user: name, role, hasPassword, clusterId: executor.status().clusterId },
    lookTicket: consoleSessions.issue('look', claims, signing),
    handoverTicket: isOwnOrigin(call, claims.origin)
      ? consoleSessions.issue('handover', claims, signing)
      : '',
  }
  sendJson(call, session)
}

/** Returns null if the cookie is missing or no longer valid. */
async function visitorOf(call: Call): Promise<Visitor | null> {
  requireOwnPage(call)
  try {
    return await granted<Visitor>((done) => call.door.consoleSessions.authorize(call.request.raw, done))
  } catch (error) {
    if (error instanceof ProblemError && errors[error.code].http === 401) return null
    throw error
  }
}

/** Rejects other origins, even those in --cors-origins. */
function requireOwnPage({ request }: Call): void {
  if (!isFromConsole(request.headers)) throw new ProblemError('CROSS_SITE', 'only the console asks this')
}

/** Also true if a proxy in front of the node terminates TLS. */
function isSecure(call: Call): boolean {
  return call.request.protocol === 'https' || call.header('origin')?.startsWith('https:') === true
}

/**
 * A client can put any address in Host and Origin. Without this check, a user could get a ticket for their own site and
 * use it to log that site's visitors in under the user's name (login CSRF). `origin` has the request's host, so the
 * request guard has already validated it if it is a name.
 */
function isOwnOrigin({ door, request }: Call, origin: string): boolean {
  if (!URL.canParse(origin)) return false
  const url = new URL(origin)
  const host = bareHost(url.host)
  // A proxy has a port of its own.
  if (door.config.allowedHosts.some((name) => bareHost(name) === host)) return true
  const { localAddress = '', localPort } = request.raw.socket
  const advertised = parseHostPort(door.executor.status().httpAddress)
  const port = Number(url.port || (url.protocol === 'https:' ? 443 : 80))
  const isOwnHost =
    isIP(host) === 0 || [...LOOPBACK, plainHost(localAddress), advertised?.host].includes(host)
  return isOwnHost && (port === localPort || port === advertised?.port)
}
