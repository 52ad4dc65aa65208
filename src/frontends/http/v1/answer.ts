/** Responses of the native API: JSON, empty or an error, with headers that identify the node. */
import type { OutgoingHttpHeaders } from 'node:http'
import type { ErrorCode } from '../../../protocol/errors.ts'
import { jsonPieces } from '../answers/json-pieces.ts'
import { sendPieces } from '../answers/send-pieces.ts'
import type { Call } from '../call.ts'
import { logFailure, ProblemError, sendProblem } from '../problem.ts'

/** Sets the headers that name this node, the leader that it knows, and the term. */
export function stamp({ door, reply }: Call): void {
  const { node, leader, term } = door.executor.position()
  reply.header('x-kvorum-node', node)
  reply.header('x-kvorum-leader', leader)
  reply.header('x-kvorum-term', term)
}

/** `body` may hold LongText and JsonList. */
export function sendJson(call: Call, body: unknown): void {
  stamp(call)
  call.reply.code(200).type('application/json; charset=utf-8')
  sendPieces(call.door.httpReplies, call.reply, jsonPieces(body))
}

export function sendEmpty(call: Call, status: number): void {
  stamp(call)
  call.reply.code(status).send()
}

/** Sends 304 without a Content-Length, even for HEAD: it would be read as the value's (RFC 9110, 8.6). */
export function sendNotModified(call: Call): void {
  stamp(call)
  call.reply.hijack()
  call.reply.raw.writeHead(304, call.reply.getHeaders() as OutgoingHttpHeaders).end()
}

export function refuse(call: Call, code: ErrorCode, detail = '', extra: Record<string, unknown> = {}): void {
  stamp(call)
  sendProblem(call.reply, code, detail, extra)
}

/** Responds to an error thrown by a route. A bug fails only its own request. */
export function fail(call: Call, error: Error): void {
  if (error instanceof ProblemError) return refuse(call, error.code, error.message, error.extra)
  logFailure(call.door, error)
  if (!call.reply.sent) refuse(call, 'INTERNAL')
}
