/**
 * CORS (the Fetch standard): disabled unless origins are configured. Pages from those origins may then do whatever this
 * node's own pages may, with the password if one is set.
 */
import type { FastifyReply, FastifyRequest } from 'fastify'

const METHODS = 'GET, HEAD, PUT, PATCH, POST, DELETE'
const REQUEST_HEADERS =
  'authorization, content-type, idempotency-key, if-match, if-modified-since, if-none-match, if-range, ' +
  'if-unmodified-since, last-event-id, range, x-kvorum-ignore-settings, x-kvorum-min-revision'
const REPLY_HEADERS =
  'etag, link, retry-after, idempotency-replayed, x-kvorum-revision, x-kvorum-node, x-kvorum-leader, x-kvorum-term, ' +
  'x-kvorum-ttl-ms, x-kvorum-consistency, content-disposition, content-range'
/** How long a browser may remember the answer to a preflight, in seconds. */
const MAX_AGE = 600

export class Cors {
  readonly #origins: ReadonlySet<string>

  /** `origins` as browsers send them: 'https://app.example.com'. */
  constructor(origins: readonly string[]) {
    this.#origins = new Set(origins.map((origin) => origin.toLowerCase()))
  }

  isAllowed(origin: string | undefined): boolean {
    return this.#origins.size > 0 && origin !== undefined && this.#origins.has(origin.toLowerCase())
  }

  /** Adds the CORS headers for an allowed origin. Returns true if the request was a preflight and is answered. */
  answer(request: FastifyRequest, reply: FastifyReply): boolean {
    if (this.#origins.size === 0) return false
    reply.header('vary', 'origin')
    const { origin } = request.headers
    if (origin === undefined || !this.isAllowed(origin)) return false
    reply.header('access-control-allow-origin', origin)
    reply.header('access-control-expose-headers', REPLY_HEADERS)
    if (request.method !== 'OPTIONS' || request.headers['access-control-request-method'] === undefined)
      return false
    reply.header('access-control-allow-methods', METHODS)
    reply.header('access-control-allow-headers', REQUEST_HEADERS)
    reply.header('access-control-max-age', MAX_AGE)
    reply.code(204).send()
    return true
  }
}
