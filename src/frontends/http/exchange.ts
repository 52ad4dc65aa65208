/**
 * What a route needs of a request and its response. Fastify's objects provide it, and so does a call on a multiplexed
 * connection, so a route that keeps to these interfaces serves both.
 */
import type { IncomingHttpHeaders } from 'node:http'
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import type { FastifyContextConfig } from 'fastify'
import type { Identity } from '../security/identity.ts'
import type { PendingResponse } from './responses/response-end.ts'

export interface CallRequest {
  readonly method: string
  readonly originalUrl: string
  readonly headers: IncomingHttpHeaders
  readonly params: unknown
  /** A Buffer, or text that is known to be well formed. */
  readonly body: unknown
  readonly identity: Identity
  readonly raw: { readonly socket: Socket }
  readonly routeOptions: { readonly config: FastifyContextConfig }
}

export interface CallReply {
  readonly request: CallRequest
  readonly raw: PendingResponse
  readonly sent: boolean
  code(status: number): CallReply
  type(contentType: string): CallReply
  header(name: string, value: unknown): CallReply
  send(payload?: string | Buffer | Readable): unknown
}
