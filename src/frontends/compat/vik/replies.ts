/** Response formats of VikDB: compact JSON with a trailing newline. Empty fields are omitted. */
import type { FastifyReply } from 'fastify'
import { jsonText } from '../../http/answers/json-pieces.ts'
import type { Call } from '../../http/call.ts'
import { sendJson, sendJsonPieces } from '../http.ts'

export interface Success {
  readonly message?: string
  /** 0 is left out. */
  readonly count?: number
}

export function succeeded({ reply }: Call, { message, count }: Success = {}): void {
  const body = {
    success: true,
    message,
    count: count === 0 ? undefined : count,
  }
  sendJson(reply, 200, `${JSON.stringify(body)}\n`)
}

/** Sends the value in base64. An empty value is omitted. */
export function sendValue(call: Call, value: Buffer): void {
  const body = { success: true, value: value.length === 0 ? undefined : jsonText(value, 'base64') }
  sendJsonPieces(call, body, '\n')
}

export function failed(reply: FastifyReply, status: number, error: string): void {
  if (status === 503 || status === 429) reply.header('retry-after', 1)
  sendJson(reply, status, `${JSON.stringify({ success: false, error })}\n`)
}
