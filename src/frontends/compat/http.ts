/** Helpers shared by the kv-store and VikDB frontends: JSON responses and node addresses. */
import type { FastifyReply } from 'fastify'
import { connectableAddress } from '../../lib/host-port.ts'
import { hostOf, isConnectable } from '../../transport/address.ts'
import type { HttpCall } from '../http/call.ts'
import { jsonChunks } from '../http/responses/json-chunks.ts'
import { sendChunks } from '../http/responses/send-chunks.ts'

/** Both systems have a single keyspace, which maps to database 0. */
export const DATABASE = 0

/** Sends JSON text under exactly this content type. */
export function sendJson(reply: FastifyReply, status: number, json: string): void {
  reply.code(status).header('content-type', 'application/json').send(Buffer.from(json))
}

/** Streams JSON that may be large. `json` may contain LongText and JsonList. */
export function sendJsonChunks({ frontend, reply }: HttpCall, json: unknown, tail = ''): void {
  reply.code(200).header('content-type', 'application/json')
  sendChunks(frontend.responseBudget, reply, jsonChunks(json, tail))
}

/**
 * Returns a node's HTTP address as host:port, or null if unknown. `httpAddress` is the advertised address. If that is a
 * wildcard, the host of `peerAddress` is used instead.
 */
export function httpAddressOf(httpAddress: string, peerAddress: string): string | null {
  const address = connectableAddress(httpAddress, hostOf(peerAddress))
  return isConnectable(address) ? address : null
}
