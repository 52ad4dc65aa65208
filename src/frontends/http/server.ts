/**
 * The HTTP door: fastify over sockets that the listeners hand in, so that one port can speak RESP and HTTP.
 * Checks every request before its route sees it (R18, R19); limits headers, bodies and patience (R20).
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Clock } from '../../lib/clock.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import type { Door } from '../door.ts'
import type { HttpScope } from '../listener.ts'
import type { Refusal } from '../security/auth-failures.ts'
import type { Identity } from '../security/identity.ts'
import { asksForSocket, socketConfig } from '../websocket/route.ts'
import { WebSockets } from '../websocket/sockets.ts'
import { whenOver } from './answers/when-over.ts'
import { BodyBudget } from './body-budget.ts'
import { brokenAnswer, type ParserError } from './broken-request.ts'
import { HttpCalls } from './call.ts'
import { Cors } from './cors.ts'
import { Entrance, type Way } from './entrance.ts'
import { HttpClient } from './http-client.ts'
import { Pipeline, type Run } from './pipeline.ts'
import { logFailure, ProblemError, prepareProblem, rawProblem, sendProblem } from './problem.ts'
import { MethodTable, routedUrl, routePlugins } from './routes.ts'
import { isSafe, isStrangelyCoded, STRANGELY_CODED, toOriginForm } from './safety.ts'
import { upgradesOnly } from './upgrade.ts'

const HEADER_BYTES = 16 * 1024
const KEEP_ALIVE_MS = 75_000
/** How long a client whose request was broken may take to close its end. */
const LINGER_MS = 1_000
/** How often node looks for slow clients. */
const CHECK_MS = 1_000

const NOTHING = (): void => {}

declare module 'fastify' {
  interface FastifyRequest {
    /** Who sent it; known before its route sees it. */
    identity: Identity
  }
  interface FastifyContextConfig {
    /** Health: for everyone, on every port, without a password. */
    isOpen?: boolean
    /** Served on the Redis port, too; else as every other route. */
    isOnEveryPort?: boolean
    /** It is asked for without a password, and judges by itself who asks. */
    isLogin?: boolean
    /**
     * What an account must be allowed: a command of Redis that says the same, or 'own' where the gate judges what the
     * route asks. Left out: it is for root.
     */
    right?: string
    /** Pages of other sites may not even read it: nothing else keeps them from reading what a WebSocket brings. */
    isForOwnPages?: boolean
    /** Pages of any origin may send it: it does nothing without a ticket in its body, which no browser adds. */
    takesTicket?: boolean
    /** How an API of its own form tells what is refused before its route sees the request; else by a problem. */
    refuse?: (reply: FastifyReply, refusal: Refusal) => void
    /** It answers with server-sent events, so its client may be an EventSource. */
    isEventStream?: boolean
    /** The media types of patches that the path takes, for `Accept-Patch` (RFC 5789, 3.1). */
    patchTypes?: string
  }
}

interface Origin extends Way {
  readonly client: HttpClient
  readonly pipeline: Pipeline
}

export class HttpDoor {
  readonly #door: Door
  readonly #server: Server
  readonly #origins = new WeakMap<Socket, Origin>()
  readonly #entrance: Entrance
  readonly #cors: Cors
  readonly #bodies: BodyBudget
  readonly #sockets: WebSockets
  #handler: ((request: IncomingMessage, response: ServerResponse) => void) | null = null
  readonly #methods = new MethodTable()
  #app: FastifyInstance | null = null
  /** Requests whose clients wait for '100 Continue' before they send a body. */
  readonly #expecting = new WeakSet<IncomingMessage>()
  /** Connections that came before the routes were ready. */
  #early: (() => void)[] = []

  constructor(door: Door) {
    this.#door = door
    const { config } = door
    this.#cors = new Cors(config.corsOrigins)
    this.#entrance = new Entrance(door, this.#cors)
    // Half of the time that a request may take to arrive: the other half is left for what is let in.
    this.#bodies = new BodyBudget(door.clock, 3 * config.httpHeadersMs, door.gate.budget)
    this.#sockets = new WebSockets(door)
    const headersTimeout = config.httpHeadersMs
    const connectionsCheckingInterval = Math.min(CHECK_MS, headersTimeout)
    this.#server = createServer(
      {
        maxHeaderSize: HEADER_BYTES,
        connectionsCheckingInterval,
        headersTimeout,
        requestTimeout: 6 * headersTimeout,
        keepAliveTimeout: KEEP_ALIVE_MS,
        IncomingMessage: upgradesOnly((request) => this.#agreesTo(request)),
      },
      this.#arrive,
    )
    // A client that has ended its sending side reads on: node's own default is to end ours at once. Its types lack it.
    Object.assign(this.#server, { httpAllowHalfOpen: true })
    // Without a byte in either direction for so long a connection is cut: its client does not take its answer.
    this.#server.timeout = 12 * headersTimeout
    this.#server.on('connect', (request: IncomingMessage) => {
      request.socket.on('error', () => request.socket.destroy())
      this.#breakOff(request.socket, rawProblem('PROTOCOL', 'Bad Request', 'this is not a proxy'))
    })
    this.#server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
      this.#upgrade(request, socket, head)
    })
    this.#server.on('checkContinue', (request: IncomingMessage, response: ServerResponse) => {
      this.#expecting.add(request)
      this.#arrive(request, response)
    })
    // RFC 9110, 10.1.1: other expectations are none of ours.
    this.#server.on('checkExpectation', this.#arrive)
    // Starts node's watch over slow clients: it waits for this event, and the listeners bind the ports, not
    // this server.
    this.#server.emit('listening')
  }

  /** Serves HTTP on a socket whose bytes were put back. */
  readonly take = (socket: Socket, scope: HttpScope, isTrusted: boolean): void => {
    const { stats, clients } = this.#door
    const client = new HttpClient(this.#door, socket)
    this.#origins.set(socket, { client, scope, isTrusted, pipeline: new Pipeline(this.#handle) })
    clients.add(client)
    stats.httpConnections++
    socket.once('close', () => {
      stats.httpConnections--
      clients.delete(client)
    })
    const begin = (): void => {
      this.#server.emit('connection', socket)
      // Behind node's own listener, which reads on although the socket was paused since: a body that nobody takes yet
      // would be read whole.
      socket.on('resume', () => {
        if (socket.isPaused()) socket.emit('pause')
      })
    }
    if (this.#app !== null) begin()
    else {
      // Its bytes wait for their reader.
      socket.once('resume', () => socket.pause())
      this.#early.push(begin)
    }
  }

  /** Loads fastify, which takes a moment: everything else of the node runs before. */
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
      routerOptions: { maxParamLength: HEADER_BYTES },
      // Set here, for fastify would answer, too.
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
      this.#door.stats.http.answered(request.method, url, reply.statusCode, reply.elapsedTime / 1000)
      next()
    })
    app.addHook('onRoute', ({ url, method, config }) => {
      this.#methods.add(url, [method].flat(), config?.patchTypes)
    })
    app.setNotFoundHandler((request, reply) => this.#notFound(request, reply))
    app.setErrorHandler((error: FastifyError, _request, reply) => this.#failed(error, reply))
    const calls = new HttpCalls(this.#door)
    for (const plugin of routePlugins) {
      app.register((scope, _options, done) => {
        plugin(scope, this.#door, calls)
        done()
      })
    }
    await app.ready()
    this.#app = app
    for (const begin of this.#early) begin()
    this.#early = []
  }

  /** R17: requests in execution are answered; connections close behind their answers. */
  finish(): void {
    for (const end of this.#door.endings) end()
    this.#server.closeIdleConnections()
  }

  close(done: () => void): void {
    this.#server.close(() => done())
  }

  /** A request that was in execution when the doors began to close leaves an idle connection behind. */
  readonly #answered = (): void => {
    if (this.#door.isClosing) this.#door.clock.defer(() => this.#server.closeIdleConnections())
  }

  readonly #arrive: Run = (request, response) => {
    this.#door.stats.httpRequests++
    const origin = this.#origins.get(request.socket)
    origin?.client.sends(request.method ?? '')
    origin?.pipeline.add(request, response)
  }

  /** What is not agreed to is answered as a request like others, by the refusal of its route. */
  #agreesTo(request: IncomingMessage): boolean {
    if (this.#door.isClosing || !asksForSocket(request)) return false
    return this.#entrance.isLetIn(request, socketConfig, this.#origins.get(request.socket))
  }

  /** Behind the answers to what came before it. */
  #upgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    this.#door.stats.httpRequests++
    const origin = this.#origins.get(socket)
    origin?.pipeline.breakOff(socket, () => this.#sockets.take(request, socket, head, origin.client))
  }

  readonly #handle: Run = (request, response) => {
    if (this.#door.isClosing) response.setHeader('connection', 'close')
    response.once('finish', this.#answered)
    if (!request.url?.startsWith('/')) toOriginForm(request)
    this.#handler?.(request, response)
  }

  /** A request could not be read: too slow, headers too large, or no HTTP. */
  readonly #broken = (error: ParserError, socket: Duplex): void => {
    // Behind 'Connection: close' there are no requests; the connection ends with the answer to that one.
    if (error.code !== 'HPE_CLOSED_CONNECTION') this.#breakOff(socket as Socket, brokenAnswer(error))
  }

  /** Ends the connection with `answer`, behind the answers to what came before. */
  #breakOff(socket: Socket, answer: string): void {
    const origin = this.#origins.get(socket)
    if (!socket.writable || origin === undefined) return void socket.destroy()
    const { clock, config } = this.#door
    const cut = clock.setTimer(config.httpHeadersMs, () => socket.destroy())
    socket.once('close', () => cut.cancel())
    origin.pipeline.breakOff(socket, () => endWith(clock, socket, answer))
  }

  #check(request: FastifyRequest, reply: FastifyReply, next: () => void): void {
    reply.header('cache-control', 'no-store')
    reply.header('x-content-type-options', 'nosniff')
    if (this.#cors.answer(request, reply)) return
    const isStrange = isStrangelyCoded(request.raw)
    const { raw, routeOptions } = request
    const refuse = routeOptions.config.refuse ?? refuseByProblem
    if (isStrange) {
      reply.header('connection', 'close')
      return refuse(reply, STRANGELY_CODED)
    }
    const origin = this.#origins.get(raw.socket)
    this.#entrance.judge(raw, routeOptions.config, origin, (refusal, who) => {
      request.identity = who
      const { principal } = who
      if (origin !== undefined) origin.client.principal = principal
      // An account is known here for as long as somebody holds it.
      if (principal.account !== null) whenOver(reply.raw, principal.account.hold(NOTHING))
      if (refusal === null) return this.#admit(request, reply, next)
      this.#sendsNoBody(request, reply)
      refuse(reply, refusal)
    })
  }

  /** A client that waits before it sends its body is told: not to, and that nothing else is read behind it. */
  #sendsNoBody({ raw }: FastifyRequest, reply: FastifyReply): void {
    if (this.#expecting.has(raw)) reply.header('connection', 'close')
  }

  #admit(request: FastifyRequest, reply: FastifyReply, next: () => void): void {
    this.#bodies.admit(request.raw, reply.raw, (isAdmitted) => {
      const bytes = Number(request.headers['content-length'] ?? 0)
      const isRefused = !isAdmitted || request.is404 || bytes > request.routeOptions.bodyLimit
      if (isRefused) this.#sendsNoBody(request, reply)
      else if (this.#expecting.has(request.raw)) reply.raw.writeContinue()
      if (isAdmitted) return next()
      sendProblem(reply, 'OVERLOADED', 'too many large requests are under way at this node')
    })
  }

  /** R20: of what was not counted when it was made, reads can still be refused. */
  #send(reply: FastifyReply, payload: unknown, next: (error: null, payload?: unknown) => void): void {
    const isTaken = this.#door.httpReplies.send(reply.raw, payload, isSafe(reply.request.method))
    if (isTaken) return next(null, payload)
    next(null, prepareProblem(reply, 'OVERLOADED', 'too many answers wait for their clients at this node'))
  }

  /** No route took it: another method may have one. */
  #notFound(request: FastifyRequest, reply: FastifyReply): FastifyReply {
    const path = request.originalUrl.split('?')[0] ?? ''
    // Asks whether anybody is here (RFC 9110, 9.3.7).
    if (path === '*' && request.method === 'OPTIONS') return reply.code(204).send()
    if (!this.#methods.isKnown(request.method)) return sendProblem(reply, 'UNKNOWN_METHOD')
    const allowed = this.#methods.allowed(path)
    if (allowed.length === 0)
      return sendProblem(reply, 'NOT_FOUND', `there is nothing at ${request.method} ${path}`)
    reply.header('allow', allowed.join(', '))
    const patches = this.#methods.patchTypes(path)
    if (patches !== '') reply.header('accept-patch', patches)
    if (request.method === 'OPTIONS') return reply.code(204).send()
    return sendProblem(reply, 'METHOD_NOT_ALLOWED', `${path} takes ${allowed.join(', ')}`)
  }

  /** What fastify or a route's own code threw. */
  #failed(error: FastifyError, reply: FastifyReply): FastifyReply {
    if (error instanceof ProblemError) return sendProblem(reply, error.code, error.message, error.extra)
    const status = error.statusCode ?? 500
    if (status < 500) return sendProblem(reply, codeOfStatus(status), error.message)
    logFailure(this.#door, error)
    return sendProblem(reply, 'INTERNAL')
  }
}

function refuseByProblem(reply: FastifyReply, { code, detail }: Refusal): void {
  sendProblem(reply, code, detail)
}

function codeOfStatus(status: number): ErrorCode {
  if (status === 413) return 'TOO_LARGE'
  return status === 415 ? 'UNSUPPORTED_TYPE' : 'BAD_REQUEST'
}

/** Closing over bytes that still come would take the answer along: they are dropped for a moment. */
function endWith(clock: Clock, socket: Socket, answer: string): void {
  if (socket.readableEnded) return void socket.end(answer, () => socket.destroy())
  socket.removeAllListeners('data')
  socket.on('data', () => {})
  socket.once('end', () => socket.destroySoon())
  socket.end(answer)
  socket.resume()
  const cut = clock.setTimer(LINGER_MS, () => socket.destroy())
  socket.once('close', () => cut.cancel())
}
