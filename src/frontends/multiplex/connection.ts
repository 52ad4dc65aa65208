/**
 * A multiplexed connection (protocol/multiplex.ts). Each call is treated like an HTTP request on a connection of its
 * own: it has its own session, and passes the same guard, route, admission queue and gate.
 *
 * Its memory is bounded (R20). It is not read while calls wait to start, and they wait while too many are unanswered or
 * the client does not read. When the node's budgets are full it runs one call at a time, like an HTTP connection,
 * and refuses the calls that would wait long for a slow one.
 */
import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import type { Session } from '../../api/execute.ts'
import type { Timer } from '../../lib/clock.ts'
import type { Task, TaskSlice } from '../../lib/scheduler.ts'
import { CALL_WINDOW, OTHER_FORM_STATUS } from '../../protocol/multiplex.ts'
import { TOO_MANY_OF_ACCOUNT } from '../connection/clients.ts'
import { readShared } from '../connection/shared-reads.ts'
import type { FrontendContext } from '../context.ts'
import type { BodyBudget } from '../http/body-budget.ts'
import { HttpCall, type HttpCalls } from '../http/call.ts'
import type { HttpClient } from '../http/http-client.ts'
import { problemOf } from '../http/problem.ts'
import type { RequestGuard } from '../http/request-guard.ts'
import type { RequestRejection } from '../security/auth-failures.ts'
import type { Identity } from '../security/identity.ts'
import { UNAUTHENTICATED } from '../security/unauthenticated.ts'
import { refuseKeyCall, runKeyCall } from './key-calls.ts'
import { LineOutput } from './output.ts'
import { MultiplexedReply } from './reply.ts'
import type { MultiplexedRoutes } from './routes.ts'

/** The id, then the name of a short call, or the method, URL and idempotency key of a full one. */
const LINE = /^([1-9]\d{0,15}) (?:([gs]et) |([A-Z]{3,6}) (\/[!-~]*) ([!-~]+) |CANCEL$)/
/** A connection that makes no progress for one to two of these periods is closed. */
const IDLE_MS = 75_000
/** How long calls are started in the socket's own callback. The scheduler runs the rest. */
const DIRECT_MS = 2
/** A call that waits for a full budget checks it this often, and is refused after this many checks. */
const BUDGET_CHECK_MS = 100
const BUDGET_CHECKS = 10
const OVER_BUDGET: RequestRejection = { code: 'OVERLOADED', detail: '' }
const FINISHING: RequestRejection = { code: 'SHUTTING_DOWN', detail: '' }
/** Short calls are cheap, so the clock and the budgets are checked only once for this many. */
const SHORT_CALLS = 16
const NOTHING = (): void => {}

/** What all multiplexed connections of a node share with its HTTP requests. */
export interface MultiplexServices {
  readonly calls: HttpCalls
  readonly routes: MultiplexedRoutes
  readonly guard: RequestGuard
  readonly bodies: BodyBudget
}

export interface UpgradedSocket {
  readonly webSocket: WebSocket
  readonly socket: Socket
  readonly client: HttpClient
  /** From the upgrade request, where a proxy may have put it. It applies to messages that have none. */
  readonly authorization: string | undefined
}

interface Login {
  readonly refusal: RequestRejection | null
  readonly who: Identity
}

/** Calls hold slices of their message, so it is charged until the last of them ends. */
interface Message {
  readonly text: string
  /** The offset of the next line. */
  at: number
  /** Its unanswered calls, plus one while it has unread lines. */
  users: number
  login: Login | 'pending' | null
  releaseAccount: () => void
}

interface RunningCall {
  readonly id: string
  readonly message: Message
  /** A route replaces it if the call names a shard. */
  session: Session
  readonly sinceMs: number
  /** A short call has none. */
  reply?: MultiplexedReply
}

interface RouteCall {
  readonly method: string
  readonly url: string
  readonly key: string | undefined
  readonly body: string
}

export class MultiplexedConnection implements Task {
  readonly #frontend: FrontendContext
  readonly #services: MultiplexServices
  readonly #parts: UpgradedSocket
  readonly #output: LineOutput
  readonly #body = { held: 0, principal: UNAUTHENTICATED }
  readonly #messages: Message[] = []
  readonly #running = new Map<string, RunningCall>()
  readonly #onLogin: () => void
  /** The answer to new calls. With FINISHING, the connection closes when those that run are answered. */
  #refusal: RequestRejection | null = null
  #budgetChecks = 0
  #budgetTimer: Timer | null = null
  #isClosed = false
  #isStepping = false
  /** The short calls started since the last check. */
  #unchecked = 0
  #hasProgressed = true
  #idleTimer: Timer

  /** `onLogin` is called for the first message whose credentials are accepted. */
  constructor(services: MultiplexServices, parts: UpgradedSocket, onLogin: () => void) {
    const { webSocket, socket } = parts
    this.#frontend = services.calls.frontend
    this.#services = services
    this.#parts = parts
    this.#onLogin = onLogin
    this.#output = new LineOutput(this.#frontend, webSocket, socket)
    this.#idleTimer = this.#frontend.clock.setTimer(IDLE_MS, this.#checkIdle)
    webSocket.on('message', (data, isBinary) => this.#onMessage(data as Buffer, isBinary))
    // `ws` answers protocol errors itself, and closes the connection.
    webSocket.on('error', NOTHING)
    webSocket.once('close', () => this.#end())
    socket.on('drain', () => this.#onProgress())
    // `ws` keeps the bytes of a partial frame, so it gets a copy.
    readShared(socket, (length, bytes) => void socket.emit('data', Buffer.from(bytes.subarray(0, length))))
    // Clients of the previous release use idempotency slots only if the greeting offers them.
    this.#output.write('0 200 {"slots":true}\n')
  }

  /** R17: answers the calls that have started, then closes. Meanwhile it refuses others, which can go elsewhere. */
  finish(): void {
    this.#refusal = FINISHING
    if (this.#running.size > 0) return this.#wake()
    this.#output.write(
      `0 503 ${JSON.stringify(problemOf('SHUTTING_DOWN', 'the node closed the connection'))}\n`,
    )
    this.close(1001, '')
  }

  step(slice: Pick<TaskSlice, 'hasTime'>): 'again' | 'waiting' {
    const { webSocket } = this.#parts
    let hasTime = true
    this.#isStepping = true
    this.#unchecked = 0
    while (hasTime && this.#startNext()) hasTime = this.#unchecked > 0 || slice.hasTime()
    this.#isStepping = false
    if (this.#messages.length > 0) webSocket.pause()
    else if (webSocket.isPaused) webSocket.resume()
    return hasTime ? 'waiting' : 'again'
  }

  #onMessage(data: Buffer, isBinary: boolean): void {
    if (this.#isClosed) return
    if (isBinary) return this.close(1003, 'Messages must be text')
    const { clock, executor, loopClock } = this.#frontend
    const text = data.toString()
    this.#services.bodies.hold(this.#body, this.#body.held + text.length)
    if (this.#messages.push({ text, at: 0, users: 1, login: null, releaseAccount: NOTHING }) > 1) return
    // One read can bring thousands of messages, which share this time.
    const endMs = loopClock.nowMs() + DIRECT_MS
    if (this.step({ hasTime: () => clock.monotonicMs() < endMs }) === 'again')
      executor.scheduler.wake(this, 'high')
  }

  #onProgress(): void {
    this.#hasProgressed = true
    this.#wake()
  }

  #wake(): void {
    if (this.#messages.length > 0 && !this.#isStepping) this.#frontend.executor.scheduler.wake(this, 'high')
  }

  /** Whether the next call can be started or refused now. */
  #mayContinue(): boolean {
    if (this.#output.isFull || this.#running.size >= 2 * CALL_WINDOW) return false
    if (this.#refusal === FINISHING || this.#unchecked > 0) return true
    const { clock, responseBudget } = this.#frontend
    const { principal } = this.#body
    if (
      this.#running.size === 0 ||
      !(this.#services.bodies.isFullFor(principal) || responseBudget.large.isFullFor(principal))
    ) {
      this.#budgetChecks = 0
      this.#refusal = null
      return true
    }
    // Other connections free the budget, and this one gets no event for that.
    if (this.#refusal === null) this.#budgetTimer ??= clock.setTimer(BUDGET_CHECK_MS, this.#checkBudget)
    return this.#refusal !== null
  }

  readonly #checkBudget = (): void => {
    this.#budgetTimer = null
    if (++this.#budgetChecks >= BUDGET_CHECKS) this.#refusal ??= OVER_BUDGET
    this.#wake()
  }

  /** Handles the next line. Returns false if there is none, or it has to wait. */
  #startNext(): boolean {
    const [message] = this.#messages
    if (message === undefined || message.login === 'pending' || !this.#mayContinue()) return false
    const { text, at, login } = message
    const found = text.indexOf('\n', at)
    const end = found < 0 ? text.length : found
    message.at = end + 1
    this.#unchecked = (this.#unchecked + 1) % SHORT_CALLS
    if (login === null) this.#authenticate(message, text.slice(at, end))
    else if (at < text.length) this.#handle(message, login, text.slice(at, end))
    // A line can close the connection, which empties the queue.
    if (login !== null && message.at >= text.length && this.#messages.shift()) this.#release(message)
    return true
  }

  #authenticate(message: Message, given: string): void {
    const { client, authorization } = this.#parts
    message.login = 'pending'
    this.#unchecked = 0
    this.#services.guard.authenticateHeader(given || authorization, client.peer, (failure, who) => {
      const isAdmitted = this.#frontend.clients.admit(client, who.principal)
      const refusal: RequestRejection | null = isAdmitted
        ? failure
        : { code: 'OVERLOADED', detail: TOO_MANY_OF_ACCOUNT }
      if (refusal === null) this.#body.principal = who.principal
      message.login = { refusal, who }
      if (refusal === null && !this.#output.isAuthenticated) {
        this.#output.isAuthenticated = true
        this.#onLogin()
      }
      // The node keeps an account up to date only while something holds it.
      if (message.users > 0) message.releaseAccount = who.principal.account?.hold(NOTHING) ?? NOTHING
      this.#onProgress()
    })
  }

  #handle(message: Message, login: Login, line: string): void {
    const found = LINE.exec(line)
    if (found === null) return this.close(1008, 'Malformed line')
    const [head, id = '', short, method, url = '', key] = found
    const running = this.#running.get(id)
    if (short === undefined && method === undefined) return running && this.#cancel(running)
    if (running !== undefined) return this.close(1008, 'The call ID is in use')
    const { executor, loopClock, stats } = this.#frontend
    const call = { id, message, session: executor.openSession(), sinceMs: loopClock.nowMs() }
    this.#running.set(id, call)
    message.users++
    stats.httpRequests++
    this.#parts.client.onRequest(method ?? 'POST')
    const rest = line.slice(head.length)
    if (method === undefined) this.#runShort(call, login, short as string, rest)
    else this.#runRoute(call, login, { method, url, key: key === '-' ? undefined : key, body: rest })
  }

  #runShort(call: RunningCall, { refusal, who }: Login, name: string, fields: string): void {
    const { socket, client } = this.#parts
    const answer = (status: number, body: string): void => {
      this.#output.write(`${call.id} ${status} ${body}\n`)
      this.#answered(call, 'POST', '/v1/txn', status)
    }
    client.principal = who.principal
    const caller = { socket, peer: client.peer, principal: who.principal, session: call.session, answer }
    const rejection = refusal ?? this.#refusal
    if (rejection === null) runKeyCall(this.#services.calls, caller, name, fields)
    else refuseKeyCall(caller, rejection.code, rejection.detail)
  }

  #runRoute(running: RunningCall, { refusal, who }: Login, { method, url, key, body }: RouteCall): void {
    const { calls, routes, guard } = this.#services
    this.#unchecked = 0
    const found = routes.find(method, url)
    if (found === null) {
      this.#output.write(`${running.id} ${OTHER_FORM_STATUS} \n`)
      return this.#answered(running, method, undefined, OTHER_FORM_STATUS)
    }
    const { route, params } = found
    const request = {
      method,
      originalUrl: url,
      headers: { 'content-type': 'application/json', 'idempotency-key': key },
      params,
      body,
      identity: who,
      raw: this.#parts,
      routeOptions: route,
    }
    const reply = new MultiplexedReply(running.id, request, this.#output, () =>
      this.#answered(running, method, route.url, reply.status),
    )
    running.reply = reply
    // Probes carry no credentials.
    if (route.config.isOpen !== true) this.#parts.client.principal = who.principal
    const requester = { principal: who.principal, peer: this.#parts.client.peer }
    const rejection =
      route.config.isOpen === true
        ? null
        : (refusal ?? this.#refusal ?? guard.authorize(requester, route.config))
    if (rejection !== null) return route.refuse(reply, rejection)
    const call = new HttpCall(calls, reply, running)
    route.handle(call).catch((error: Error) => route.fail(call, error))
  }

  #answered(call: RunningCall, method: string, route: string | undefined, status: number): void {
    const { executor, loopClock, stats } = this.#frontend
    // A declined call comes again in another form.
    if (status !== OTHER_FORM_STATUS)
      stats.http.answered(method, route, status, (loopClock.nowMs() - call.sinceMs) / 1000)
    this.#running.delete(call.id)
    if (!call.session.closed) executor.closeSession(call.session)
    this.#release(call.message)
    this.#onProgress()
    if (this.#refusal === FINISHING) this.finish()
  }

  #cancel({ reply, session }: RunningCall): void {
    if (!session.closed) this.#frontend.executor.closeSession(session)
    reply?.abandon()
  }

  #release(message: Message): void {
    if (--message.users > 0) return
    message.releaseAccount()
    this.#services.bodies.hold(this.#body, this.#body.held - message.text.length)
  }

  /** A connection is not idle while it waits for a slow call, unless its client has stopped reading. */
  readonly #checkIdle = (): void => {
    const hasProgressed = this.#hasProgressed
    this.#hasProgressed = false
    this.#idleTimer = this.#frontend.clock.setTimer(IDLE_MS, this.#checkIdle)
    if (hasProgressed) return
    if (this.#output.isFull) this.#parts.socket.destroy()
    else if (this.#running.size === 0) this.finish()
  }

  close(code: number, reason: string): void {
    this.#isClosed = true
    this.#budgetTimer?.cancel()
    for (const message of this.#messages.splice(0)) this.#release(message)
    this.#parts.webSocket.resume()
    this.#output.flush()
    this.#parts.webSocket.close(code, reason)
  }

  #end(): void {
    this.#idleTimer.cancel()
    this.close(1000, '')
    for (const call of this.#running.values()) this.#cancel(call)
  }
}
