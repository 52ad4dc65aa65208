/** Sends an error response in KalamDB's envelope. */
import type { FastifyReply } from 'fastify'
import type { RequestRejection } from '../../security/auth-failures.ts'
import { errorEnvelope } from './envelope.ts'
import { refusalFailure, type SqlHttpFailure } from './failures.ts'

const RETRY_AFTER_SECONDS = 1

export function sendFailure(
  reply: FastifyReply,
  { status, isRetryable, error }: SqlHttpFailure,
  tookMs: number,
): void {
  if (isRetryable) reply.header('retry-after', RETRY_AFTER_SECONDS)
  reply.code(status).header('content-type', 'application/json')
  reply.send(Buffer.from(errorEnvelope(error, tookMs)))
}

/** Sends a rejection from before the route, usually an authentication failure. */
export function refuse(reply: FastifyReply, refusal: RequestRejection): void {
  sendFailure(reply, refusalFailure(refusal), 0)
}
