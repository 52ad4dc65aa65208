/**
 * The HTTP frontend: runs fastify over sockets that the listeners pass in, so that one port can serve RESP and HTTP. It
 * checks every request before its route runs (R18, R19), and enforces header, body and time limits (R20).
 */

import { createServer, IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Clock } from '../../lib/clock.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { TOO_MANY_OF_ACCOUNT } from '../connection/clients.ts'
import { refuseConnection } from '../connection/lingering-close.ts'
import type { FrontendContext } from '../context.ts'
import type { HttpScope } from '../listener.ts'
import { MultiplexedRoutes } from '../multiplex/routes.ts'
import type { LoggedIn } from '../postgres/startup.ts'
import type { RequestRejection } from '../security/auth-failures.ts'
import type { Identity } from '../security/identity.ts'
import { isWebSocketUpgrade, socketConfig } from '../websocket/route.ts'
import { WebSockets } from '../websocket/sockets.ts'
import { BodyBudget } from './body-budget.ts'
import { HttpCalls } from './call.ts'
import { Cors } from './cors.ts'
import { isForm } from './files/multipart.ts'
import { HttpClient } from './http-client.ts'
import { isSelfTimed } from './long-request.ts'
import { malformedRequestResponse, type ParserError } from './malformed-request.ts'
import { Pipeline, type RequestHandler } from './pipeline.ts'
import {
  logFailure,
  ProblemError,
  prepareProblem,
  rawProblem,
  refuseByProblem,
  sendProblem,
} from './problem.ts'
import { hasUnsupportedFraming, isSafe, toOriginForm, UNSUPPORTED_FRAMING } from './request-checks.ts'
import { type ConnectionAccess, RequestGuard } from './request-guard.ts'
import { onResponseEnd } from './responses/response-end.ts'
import { MethodTable, routedUrl, routePlugins } from './routes.ts'

const HEADER_BYTES = 16 * 1024
const KEEP_ALIVE_MS = 75_000
/** How often Node.js checks for slow clients. */
const CHECK_MS = 1_000

const NOTHING = (): void => {}

declare module 'fastify' {
  interface FastifyRequest {
    /** The authenticated client, set before the route runs. */
    identity: Identity
  }
  interface FastifyContextConfig {
    /** Public on every port, without authentication, like the health checks. */
    isOpen?: boolean
    /** Also served on the Redis port, with the usual checks. */
    isOnEveryPort?: boolean
    /** Reachable without credentials. The route authenticates the client itself. */
    isLogin?: boolean
    /**
     * The privilege that an account needs: an equivalent Redis command, or 'own' if the gate authorizes the route's
     * requests. If omitted, only root may use the route.
     */
    privilege?: string
    /** Other sites may not even read it. The same-origin policy does not protect WebSockets. */
    isForOwnPages?: boolean
    /** Any origin may send it, because it needs a ticket in its body, which browsers do not add on their own. */
    takesTicket?: boolean
    /** Sends a rejection from before the route in the API's own format. The default is problem+json. */
    refuse?: (reply: FastifyReply, refusal: RequestRejection) => void
    /** It answers with server-sent events, so its client may be an EventSource. */
    isEventStream?: boolean
    /** The media types of patches that the path takes, for `Accept-Patch` (RFC 5789, 3.1). */
    patchTypes?: string
    /** The size limit of a multipart body, which the route streams. Its parser passes the request on as the body. */
    formBytes?: number
  }
}

interface ConnectionState extends ConnectionAccess {
  readonly client: HttpClient
  readonly pipeline: Pipeline
}

export class HttpFrontend {
  readonly #frontend: FrontendContext
  readonly #server: Server
  readonly #connections = new WeakMap<Socket, ConnectionState>()
  readonly #guard: RequestGuard
  readonly #cors: Cors
  readonly #bodies: BodyBudget
  readonly #multiplexed = new MultiplexedRoutes()
  readonly #calls: HttpCalls
  readonly #sockets: WebSockets
  #handler: ((request: IncomingMessage, response: ServerResponse) => void) | null = null
  readonly #methods = new MethodTable()
  #app: FastifyInstance | null = null
  /** Requests whose clients wait for '100 Continue' before they send a body. */
  readonly #expecting = new WeakSet<IncomingMessage>()
  /** Connections accepted before the routes were ready. */
  #early: (() => void)[] = []

  /** `servePostgres` takes over the connections of the console's SQL editor. */
  constructor(frontend: FrontendContext, servePostgres: (login: LoggedIn) => void) {
    this.#frontend = frontend
    const { config } = frontend
    this.#cors = new Cors(config.corsOrigins)
    this.#guard = new RequestGuard(frontend, this.#cors)
    // A body may wait for half of the request timeout, which leaves the other half for receiving it.
    this.#bodies = new BodyBudget(frontend.clock, 3 * config.httpHeadersMs, frontend.gate.budget)
    this.#calls = new HttpCalls(frontend)
    this.#sockets = new WebSockets(
      { calls: this.#calls, routes: this.#multiplexed, guard: this.#guard, bodies: this.#bodies },
      servePostgres,
    )
    const headersTimeout = config.httpHeadersMs
    const connectionsCheckingInterval = Math.min(CHECK_MS, headersTimeout)
    this.#server = createServer(
      {
        maxHeaderSize: HEADER_BYTES,
        connectionsCheckingInterval,
        headersTimeout,
        requestTimeout: 6 * headersTimeout,
        keepAliveTimeout: KEEP_ALIVE_MS,
        IncomingMessage: upgradesOnly((request) => this.#acceptsUpgrade(request)),
      },
      this.#arrive,
    )
    // A client that half-closes keeps reading, but by default Node.js would close our side. The typings lack this.
    Object.assign(this.#server, { httpAllowHalfOpen: true })
    // A connection without traffic in either direction for this long is closed: its client is not reading.
    this.#server.timeout = 12 * headersTimeout
    this.#server.on('connect', (request: IncomingMessage) => {
      request.socket.on('error', () => request.socket.destroy())
      this.#breakOff(request.socket, rawProblem('PROTOCOL', 'Bad Request', 'CONNECT is not supported'))
    })
    this.#server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
      this.#upgrade(request, socket, head)
    })
    this.#server.on('checkContinue', (request: IncomingMessage, response: ServerResponse) => {
      this.#expecting.add(request)
      this.#arrive(request, response)
    })
    // Other expectations are ignored (RFC 9110, 10.1.1).
    this.#server.on('checkExpectation', this.#arrive)
    // Node.js starts its slow-client checks on this event. This server never listens; the listeners bind the ports.
    this.#server.emit('listening')
  }

  /** Serves HTTP on a socket whose first bytes were pushed back. */
  readonly take = (socket: Socket, scope: HttpScope, isTrusted: boolean): void => {
    const { stats, clients } = this.#frontend
    const client = new HttpClient(this.#frontend, socket)
    this.#connections.set(socket, { client, scope, isTrusted, pipeline: new Pipeline(this.#handle) })
    clients.add(client)
    stats.httpConnections++
    socket.once('close', () => {
      stats.httpConnections--
      clients.delete(client)
    })
    const begin = (): void => {
      this.#server.emit('connection', socket)
      // Runs after Node's own listener, which keeps reading even if the socket was paused in between. A body that is
      // not yet admitted would otherwise be read in full.
      socket.on('resume', () => {
        if (socket.isPaused()) socket.emit('pause')
      })
    }
    if (this.#app !== null) begin()
    else {
      // Keep the socket paused until the server can read it.
      socket.once('resume', () => socket.pause())
      this.#early.push(begin)
    }
  }

  /** Loads fastify. That is slow, so the rest of the node starts first. */
  async open(): Promise<void> {
    const { fastify } = await import('fastify')
    const app = fastify({
      serverFactory: (handler) => {
        this.#handler = handler
        return this.#server
      },
      bodyLimit: limits.valueBytes,
      exposeHeadRoutes: true,
      forceCloseConnections: false,
      rewriteUrl: (request) => routedUrl(request.url ?? '/'),
      schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
      routerOptions: { maxParamLength: HEADER_BYTES },
      // Set through fastify, whose default handler would respond as well.
      clientErrorHandler: (error, socket) => this.#broken(error, socket),
      frameworkErrors: (error, _request, reply) => this.#failed(error, reply),
    })
    app.addHook('onRequest', (request, reply, next) => this.#check(request, reply, next))
    app.addHook('preHandler', ({ raw, body }, _reply, next) => {
      if (Buffer.isBuffer(body)) this.#bodies.arrived(raw, body.length)
      next()
    })
    app.addHook('onSend', (_request, reply, payload, next) => {
      this.#send(reply, payload, next)
    })
    app.addHook('onResponse', (request, reply, next) => {
      const { url } = request.routeOptions
      this.#frontend.stats.http.answered(request.method, url, reply.statusCode, reply.elapsedTime / 1000)
      next()
    })
    app.addHook('onRoute', ({ url, method, config }) => {
      this.#methods.add(url, [method].flat(), config?.patchTypes)
    })
    app.setNotFoundHandler((request, reply) => this.#notFound(request, reply))
    app.setErrorHandler((error: FastifyError, _request, reply) => this.#failed(error, reply))
    for (const plugin of routePlugins) {
      app.register((scope, _options, done) => {
        plugin(scope, this.#frontend, this.#calls, this.#multiplexed)
        done()
      })
    }
    await app.ready()
    this.#app = app
    for (const begin of this.#early) begin()
    this.#early = []
  }

  /** R17: answers the requests in progress, and closes each connection after its responses. */
  finish(): void {
    for (const end of this.#frontend.closeHooks) end()
    this.#server.closeIdleConnections()
  }

  close(done: () => void): void {
    this.#server.close(() => done())
  }

  /** A request that was in progress when shutdown began leaves an idle connection, which must be closed. */
  readonly #answered = (): void => {
    if (this.#frontend.isClosing) this.#frontend.clock.defer(() => this.#server.closeIdleConnections())
  }

  readonly #arrive: RequestHandler = (request, response) => {
    this.#frontend.stats.httpRequests++
    const connection = this.#connections.get(request.socket)
    connection?.client.onRequest(request.method ?? '')
    connection?.pipeline.add(request, response)
  }

  /** A declined upgrade is handled as an ordinary request, and its route sends the error. */
  #acceptsUpgrade(request: IncomingMessage): boolean {
    if (this.#frontend.isClosing || !isWebSocketUpgrade(request)) return false
    return this.#guard.allowsUpgrade(request, socketConfig, this.#connections.get(request.socket))
  }

  /** Upgrades the connection after the responses to earlier requests. */
  #upgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    this.#frontend.stats.httpRequests++
    const connection = this.#connections.get(socket)
    connection?.pipeline.breakOff(socket, () => this.#sockets.take(request, socket, head, connection.client))
  }

  readonly #handle: RequestHandler = (request, response) => {
    if (this.#frontend.isClosing) response.setHeader('connection', 'close')
    response.once('finish', this.#answered)
    if (!request.url?.startsWith('/')) toOriginForm(request)
    this.#handler?.(request, response)
  }

  /** Handles an unreadable request: too slow, headers too large, or not HTTP. */
  readonly #broken = (error: ParserError, socket: Duplex): void => {
    if (error.code === 'ERR_HTTP_REQUEST_TIMEOUT' && isSelfTimed(socket as Socket)) return
    // Input after 'Connection: close' is ignored. The connection ends with the response to that request.
    if (error.code !== 'HPE_CLOSED_CONNECTION')
      this.#breakOff(socket as Socket, malformedRequestResponse(error))
  }

  /** Closes the connection with `answer`, after the responses to earlier requests. */
  #breakOff(socket: Socket, answer: string): void {
    const connection = this.#connections.get(socket)
    if (!socket.writable || connection === undefined) return void socket.destroy()
    const { clock, config } = this.#frontend
    const cut = clock.setTimer(config.httpHeadersMs, () => socket.destroy())
    socket.once('close', () => cut.cancel())
    connection.pipeline.breakOff(socket, () => endWith(clock, socket, answer))
  }

  #check(request: FastifyRequest, reply: FastifyReply, next: () => void): void {
    reply.header('cache-control', 'no-store')
    reply.header('x-content-type-options', 'nosniff')
    if (this.#cors.answer(request, reply)) return
    const isMisframed = hasUnsupportedFraming(request.raw)
    const { raw, routeOptions } = request
    const refuse = routeOptions.config.refuse ?? refuseByProblem
    if (isMisframed) {
      reply.header('connection', 'close')
      return refuse(reply, UNSUPPORTED_FRAMING)
    }
    const connection = this.#connections.get(raw.socket)
    // No privilege is needed to learn that a route does not exist.
    const config = request.is404 ? { privilege: 'own' } : routeOptions.config
    this.#guard.check(raw, config, connection, (refusal, who) => {
      request.identity = who
      const { principal } = who
      if (connection !== undefined) connection.client.principal = principal
      // The node keeps an account up to date only while something holds it.
      if (principal.account !== null) onResponseEnd(reply.raw, principal.account.hold(NOTHING))
      if (connection !== undefined && !this.#frontend.clients.admit(connection.client, principal)) {
        reply.header('connection', 'close')
        return refuse(reply, { code: 'OVERLOADED', detail: TOO_MANY_OF_ACCOUNT })
      }
      if (refusal === null) return this.#admit(request, reply, next)
      this.#sendsNoBody(request, reply)
      refuse(reply, refusal)
    })
  }

  /** A client that waits for 100 Continue will not send its body, so the connection must close after the response. */
  #sendsNoBody({ raw }: FastifyRequest, reply: FastifyReply): void {
    if (this.#expecting.has(raw)) reply.header('connection', 'close')
  }

  #admit(request: FastifyRequest, reply: FastifyReply, next: () => void): void {
    const { bodyLimit, config } = request.routeOptions
    const formLimit = isForm(request.headers) ? config.formBytes : undefined
    this.#bodies[formLimit === undefined ? 'admit' : 'admitStream'](request.raw, reply.raw, (isAdmitted) => {
      const bytes = Number(request.headers['content-length'] ?? 0)
      const isRefused = !isAdmitted || request.is404 || bytes > (formLimit ?? bodyLimit)
      if (isRefused) this.#sendsNoBody(request, reply)
      else if (this.#expecting.has(request.raw)) reply.raw.writeContinue()
      if (isAdmitted) return next()
      sendProblem(reply, 'OVERLOADED', 'too many large requests are in progress on this node')
    })
  }

  /** R20: a read whose response was not yet charged to the budget can still be rejected here. */
  #send(reply: FastifyReply, payload: unknown, next: (error: null, payload?: unknown) => void): void {
    const isTaken = this.#frontend.responseBudget.send(reply.raw, payload, isSafe(reply.request.method))
    if (isTaken) return next(null, payload)
    next(null, prepareProblem(reply, 'OVERLOADED', 'too many responses are queued for clients on this node'))
  }

  /** No route matched, but the path may support another method. */
  #notFound(request: FastifyRequest, reply: FastifyReply): FastifyReply {
    const path = request.originalUrl.split('?')[0] ?? ''
    // 'OPTIONS *' pings the server (RFC 9110, 9.3.7).
    if (path === '*' && request.method === 'OPTIONS') return reply.code(204).send()
    if (!this.#methods.isKnown(request.method)) return sendProblem(reply, 'UNKNOWN_METHOD')
    const allowed = this.#methods.allowed(path)
    if (allowed.length === 0)
      return sendProblem(reply, 'NOT_FOUND', `no route matches ${request.method} ${path}`)
    reply.header('allow', allowed.join(', '))
    const patches = this.#methods.patchTypes(path)
    if (patches !== '') reply.header('accept-patch', patches)
    if (request.method === 'OPTIONS') return reply.code(204).send()
    return sendProblem(reply, 'METHOD_NOT_ALLOWED', `${path} allows only ${allowed.join(', ')}`)
  }

  /** Handles errors thrown by fastify or by a route. */
  #failed(error: FastifyError, reply: FastifyReply): FastifyReply {
    if (error instanceof ProblemError) return sendProblem(reply, error.code, error.message, error.extra)
    const status = error.statusCode ?? 500
    if (status < 500) return sendProblem(reply, codeOfStatus(status), error.message)
    logFailure(this.#frontend, error)
    return sendProblem(reply, 'INTERNAL')
  }
}

/** Replaces fastify's schema compilers, which are slow to load. Routes validate their own input. */
function noSchemas(): never {
  throw new Error('A route must not have a fastify schema')
}

function codeOfStatus(status: number): ErrorCode {
  if (status === 413) return 'TOO_LARGE'
  return status === 415 ? 'UNSUPPORTED_TYPE' : 'BAD_REQUEST'
}

/** Takes the socket away from the HTTP parser and sends the last response. */
function endWith(clock: Clock, socket: Socket, answer: string): void {
  if (socket.readableEnded) return void socket.end(answer, () => socket.destroy())
  socket.removeAllListeners('data')
  socket.on('data', () => {})
  socket.once('end', () => socket.destroySoon())
  refuseConnection(clock, socket, answer)
}

/**
 * Returns a request class in which only requests that pass `isAccepted` count as upgrades. Node.js passes either all
 * upgrade requests to the server's listener or none, but clients that offer HTTP/2 (curl --http2, Java) must get
 * ordinary HTTP/1.1 responses.
 */
function upgradesOnly(isAccepted: (request: IncomingMessage) => boolean): typeof IncomingMessage {
  return class extends IncomingMessage {
    /** Set by Node's parser. It cannot be private, because the base constructor already writes it. */
    declare asksToUpgrade: boolean | null

    get upgrade(): boolean | null {
      return this.asksToUpgrade === true && (this.method === 'CONNECT' || isAccepted(this))
    }

    set upgrade(asks: boolean | null) {
      this.asksToUpgrade = asks
    }
  }
}
