/** Responses of the native API: JSON, empty or an error, with headers that identify the node. */
import type { OutgoingHttpHeaders } from 'node:http'
import type { ErrorCode } from '../../../protocol/errors.ts'
import type { ApiCall, HttpCall } from '../call.ts'
import { logFailure, ProblemError, sendProblem } from '../problem.ts'
import { isLazy, jsonChunks } from '../responses/json-chunks.ts'
import { sendChunks } from '../responses/send-chunks.ts'

/** Sets the headers that name this node, the leader that it knows, and the term. */
export function setNodeHeaders({ frontend, reply }: ApiCall): void {
  const { node, leader, term } = frontend.executor.position()
  reply.header('x-kvorum-node', node)
  reply.header('x-kvorum-leader', leader)
  reply.header('x-kvorum-term', term)
}

/** `body` may hold LongText and JsonList. */
export function sendJson(call: ApiCall, body: unknown): void {
  setNodeHeaders(call)
  call.reply.code(200).type('application/json; charset=utf-8')
  if (isLazy(body)) sendChunks(call.frontend.responseBudget, call.reply, jsonChunks(body))
  else call.reply.send(JSON.stringify(body))
}

export function sendEmpty(call: ApiCall, status: number): void {
  setNodeHeaders(call)
  call.reply.code(status).send()
}

/** Sends 304 without a Content-Length, even for HEAD: it would be read as the value's (RFC 9110, 8.6). */
export function sendNotModified(call: HttpCall): void {
  setNodeHeaders(call)
  call.reply.hijack()
  call.reply.raw.writeHead(304, call.reply.getHeaders() as OutgoingHttpHeaders).end()
}

export function refuse(
  call: ApiCall,
  code: ErrorCode,
  detail = '',
  extra: Record<string, unknown> = {},
): void {
  setNodeHeaders(call)
  sendProblem(call.reply, code, detail, extra)
}

/** Responds to an error thrown by a route. A bug fails only its own request. */
export function fail(call: ApiCall, error: Error): void {
  if (error instanceof ProblemError) return refuse(call, error.code, error.message, error.extra)
  logFailure(call.frontend, error)
  if (!call.reply.sent) refuse(call, 'INTERNAL')
}
