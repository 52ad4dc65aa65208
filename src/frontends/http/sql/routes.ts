/** POST /v1/api/sql: the route for all SQL statements, in KalamDB's protocol. */
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { ResultColumn, SqlAnswer } from '../../../api/sql.ts'
import { limits } from '../../../protocol/limits.ts'
import { peerOf } from '../../connection/ends.ts'
import type { Door } from '../../door.ts'
import { sendPieces } from '../answers/send-pieces.ts'
import { type Call, type HttpCalls, takeRawBodies } from '../call.ts'
import { beginLongRequest } from '../long-request.ts'
import { logFailure, ProblemError } from '../problem.ts'
import { idempotencyOf, readingOf } from '../v1/ask.ts'
import { parseQuery } from '../v1/query.ts'
import { AnswerRoom } from './answer-room.ts'
import { successPieces } from './envelope.ts'
import { type Failure, failureOf, requestFailure, statementFailure } from './failures.ts'
import { JsonRows } from './json-rows.ts'
import { sqlBodyOf } from './request-body.ts'
import { refuse, sendFailure } from './send-failure.ts'

const PATH = '/v1/api/sql'
const PARAMETERS = new Set(['consistency'])
/** Only request ids of this form are echoed. */
const REQUEST_ID = /^[\x21-\x7e]{1,128}$/
const PIECE_BYTES = 64 * 1024

export function sqlRoutes(app: FastifyInstance, door: Door, calls: HttpCalls): void {
  takeRawBodies(app)
  app.setErrorHandler((error, _request, reply) => fail(door, reply, error as Error))
  const handler = calls.handler(query, ({ reply }, error) => fail(door, reply, error))
  app.post(PATH, { bodyLimit: limits.jsonBodyBytes, config: { refuse, right: 'own' }, handler })
}

async function query(call: Call): Promise<void> {
  const { door, reply } = call
  const sinceMs = door.clock.monotonicMs()
  const tookMs = (): number => door.clock.monotonicMs() - sinceMs
  keepRequestId(call)
  call.query = parseQuery(call.request.originalUrl, PARAMETERS)
  const { text, parameters, namespace } = sqlBodyOf(call)
  const room = new AnswerRoom(door.httpReplies, reply.raw, text)
  let last: JsonRows | null = null
  const rows = (columns: readonly ResultColumn[]): JsonRows => {
    last = last?.next(columns) ?? new JsonRows(columns, (bytes) => room.grow(bytes))
    return last
  }
  const answered = beginLongRequest(call)
  const answer = await call
    .runSql({ text, parameters, namespace, idempotency: idempotencyOf(call), rows }, readingOf(call))
    .finally(answered)
  const user = call.principal.name
  door.slow.noteSql(text, { peer: peerOf(call.request.raw.socket), user }, answer.workMs)
  // The request's writes are applied here, so any node that has reached this revision sees them.
  reply.header('x-kvorum-revision', door.executor.position().revision)
  if (answer.isReplay) reply.header('idempotency-replayed', 'true')
  const failure = room.failure(answer) ?? failureIn(answer, text)
  if (failure !== null) return sendFailure(reply, failure, tookMs())
  reply.code(200).header('content-type', 'application/json')
  sendPieces(door.httpReplies, reply, gathered(successPieces(answer, tookMs())))
}

export function failureIn({ error, effect, failed, statements }: SqlAnswer, text: string): Failure | null {
  if (error !== null) {
    const isUnread = error.kind === 'sql' && statements === 0
    return isUnread ? requestFailure(error.failure, text) : statementFailure(error, failed, text, effect)
  }
  if (statements > 0) return null
  const message = 'No SQL statements provided'
  return { status: 400, isRetryable: false, error: { code: 'EMPTY_SQL', message, effect } }
}

function keepRequestId(call: Call): void {
  const id = call.header('x-request-id')
  if (id !== null && REQUEST_ID.test(id)) call.reply.header('x-request-id', id)
}

/** Handles errors thrown by the route, or by fastify for a body that is too large or truncated. */
function fail(door: Door, reply: FastifyReply, error: Error & { statusCode?: number }): void {
  if (error instanceof ProblemError) return sendFailure(reply, failureOf(error.code, error.message), 0)
  const status = error.statusCode ?? 500
  if (status < 500) {
    return sendFailure(reply, { ...failureOf('BAD_REQUEST', error.message), status }, 0)
  }
  logFailure(door, error)
  if (!reply.sent) sendFailure(reply, failureOf('INTERNAL'), 0)
}

/** Coalesces small parts, so that a response that fits in one chunk is sent whole. */
function* gathered(parts: Iterable<string | Buffer>): Generator<Buffer> {
  let text = ''
  for (const part of parts) {
    if (typeof part === 'string') text += part
    else {
      if (text !== '') yield Buffer.from(text)
      text = ''
      yield part
    }
    if (text.length < PIECE_BYTES) continue
    yield Buffer.from(text)
    text = ''
  }
  if (text !== '') yield Buffer.from(text)
}
