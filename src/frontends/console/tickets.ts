/** Console requests to other members. The cookie does not reach them, so a ticket in the body authenticates. */
import type { Look } from '../../console/wire.ts'
import { peerOf } from '../connection/ends.ts'
import { denialOf } from '../gate/judge.ts'
import type { Call } from '../http/call.ts'
import { readinessReport } from '../http/health/readiness.ts'
import { ProblemError } from '../http/problem.ts'
import { sendEmpty, sendJson } from '../http/v1/answer.ts'
import { asSeenFrom } from '../replication.ts'
import type { Visitor } from '../security/console-session.ts'
import { figuresOf } from './figures.ts'
import { granted, setCookie } from './session.ts'

/** The handover ticket must be within this prefix of the form. No more is parsed before authentication. */
const TICKET_BYTES = 4 * 1024

/** Reports whether this node is ready, and its metrics if the user may run INFO. */
export async function look(call: Call): Promise<void> {
  const { door } = call
  const { socket } = call.request.raw
  const { principal } = await looker(call)
  const status = asSeenFrom(socket.localAddress, door.executor.status())
  // Bypass the gate, which would log a denial every second.
  const info = door.commands.find('info')?.spec
  const mayKnow = info !== undefined && denialOf(principal, info, []) === null
  const answer: Look = {
    node: status.name,
    clusterId: status.clusterId,
    isReady: readinessReport(door).isOk,
    figures: mayKnow ? figuresOf(door, status) : null,
  }
  sendJson(call, answer)
}

/** Ends a session that was logged out at another member. */
export async function leave(call: Call): Promise<void> {
  call.door.consoleSessions.end((await looker(call)).session.sid)
  sendEmpty(call, 204)
}

/**
 * Handles the form with which a page moves to this node. Sets the session cookie and resolves with the carried state.
 * Resolves with null if the ticket is invalid; the page then asks for the password.
 */
export async function takeOver(call: Call): Promise<string | null> {
  const ticket = new URLSearchParams(call.body.toString('utf8', 0, TICKET_BYTES)).get('ticket') ?? ''
  try {
    const visitor = await holder(call, ticket, 'handover')
    await setCookie(call, visitor)
    const client = peerOf(call.request.raw.socket)
    call.door.log('info', 'A console has moved here', { client, user: visitor.principal.name })
    return new URLSearchParams(call.body.toString()).get('carried') || null
  } catch (error) {
    if (error instanceof ProblemError) return null
    throw error
  }
}

/** Any origin may read the response, since without a ticket it is only an error. */
function looker(call: Call): Promise<Visitor> {
  call.reply.header('access-control-allow-origin', '*')
  return holder(call, call.body.toString(), 'look')
}

/** A ticket is valid only from the origin that it was issued to. */
async function holder(call: Call, ticket: string, kind: 'look' | 'handover'): Promise<Visitor> {
  const { door, request } = call
  const visitor = await granted<Visitor>((done) =>
    door.consoleSessions.check(request.raw, ticket, kind, done),
  )
  if (visitor.session.origin === call.header('origin')) return visitor
  throw new ProblemError('CROSS_SITE', 'the ticket was given to another page')
}
