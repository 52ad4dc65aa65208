/** Console requests to other members. The cookie does not reach them, so a ticket in the body authenticates. */
import type { PollResponse } from '../../console/wire.ts'
import { backupStatusFor, mayRun } from '../backup-status.ts'
import { peerOf } from '../connection/addresses.ts'
import type { HttpCall } from '../http/call.ts'
import { readinessReport } from '../http/health/readiness.ts'
import { ProblemError } from '../http/problem.ts'
import { sendEmpty, sendJson } from '../http/v1/response.ts'
import { asSeenFrom } from '../replication.ts'
import type { ConsoleIdentity } from '../security/console-session.ts'
import { memberOrigins } from './member-origins.ts'
import { consoleMetricsOf } from './metrics.ts'
import { granted, setCookie } from './session.ts'

/** The handover ticket must be within this prefix of the form. No more is parsed before authentication. */
const TICKET_BYTES = 4 * 1024

/** Reports whether this node is ready, and its metrics if the user may run INFO. */
export async function pollNode(call: HttpCall): Promise<void> {
  const { frontend } = call
  const { socket } = call.request.raw
  const { principal } = await authenticatePoll(call)
  const status = asSeenFrom(socket.localAddress, frontend.executor.status())
  const measured = frontend.executor.measurements()
  const mayKnow = mayRun(frontend, principal, 'info')
  const seesBackups = mayKnow || mayRun(frontend, principal, 'kvorum|backup')
  const answer: PollResponse = {
    node: status.name,
    clusterId: status.clusterId,
    isReady: readinessReport(frontend).isOk,
    members: memberOrigins(call, status, measured),
    figures: mayKnow ? consoleMetricsOf(frontend, status, measured) : null,
    backups: seesBackups ? backupStatusFor(frontend, principal, measured.backupStatus) : null,
  }
  sendJson(call, answer)
}

/** Ends a session that was logged out at another member. */
export async function leave(call: HttpCall): Promise<void> {
  call.frontend.consoleSessions.end((await authenticatePoll(call)).session.sid)
  sendEmpty(call, 204)
}

/**
 * Handles the form with which a page moves to this node. Sets the session cookie and resolves with the carried state.
 * Resolves with null if the ticket is invalid; the page then asks for the password.
 */
export async function takeOver(call: HttpCall): Promise<string | null> {
  const ticket = new URLSearchParams(call.body.toString('utf8', 0, TICKET_BYTES)).get('ticket') ?? ''
  try {
    const login = await authenticateTicket(call, ticket, 'handover')
    await setCookie(call, login)
    const client = peerOf(call.request.raw.socket)
    call.frontend.log('info', 'Console session moved to this node', {
      event: 'console_session_moved',
      client,
      user: login.principal.name,
    })
    return new URLSearchParams(call.body.toString()).get('carried') || null
  } catch (error) {
    if (error instanceof ProblemError) return null
    throw error
  }
}

/** Any origin may read the response, since without a ticket it is only an error. */
function authenticatePoll(call: HttpCall): Promise<ConsoleIdentity> {
  call.reply.header('access-control-allow-origin', '*')
  return authenticateTicket(call, call.body.toString(), 'look')
}

/** A ticket is valid only from the origin that it was issued to. */
async function authenticateTicket(
  call: HttpCall,
  ticket: string,
  kind: 'look' | 'handover',
): Promise<ConsoleIdentity> {
  const { frontend, request } = call
  const login = await granted<ConsoleIdentity>((done) =>
    frontend.consoleSessions.check(request.raw, ticket, kind, done),
  )
  if (login.session.origin === call.header('origin')) return login
  throw new ProblemError('CROSS_SITE', 'the ticket was issued to a different origin')
}
