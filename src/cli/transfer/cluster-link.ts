/**
 * Requests to the HTTP port of any node. Every write has an Idempotency-Key, and is sent to one node after the other
 * until its outcome is known: so it is applied once, whichever node dies, and a copy that comes late does nothing.
 */
import { randomUUID } from 'node:crypto'
import { Agent, type IncomingMessage, request as requestPlain } from 'node:http'
import { request as requestSecure, Agent as SecureAgent } from 'node:https'
import { setTimeout as pause } from 'node:timers/promises'
import { whyNot } from '../../client/socket.ts'
import { limits } from '../../protocol/limits.ts'
import { CliError, exitCodes } from '../exit.ts'
import { statesNoEffect } from '../sql/answer.ts'
import { type SqlServer, sqlServers } from '../sql/servers.ts'
import type { TargetOptions } from '../target.ts'
import type { Surroundings } from './task.ts'

/** A node that stands still is left for another one; a query may take the server's minute. */
const ANSWER_MS = { once: 30_000, 'once, slowly': 70_000, read: 70_000 } as const
const PAUSE_MS = 100
const TELL_MS = 5_000
const GIVE_UP_MS = 120_000
/** Not now, and nothing was done. */
const LATER = new Set([408, 429, 503, 507])
/** Nobody knows whether it was done. */
const UNKNOWN = new Set([502, 504])
const FORBIDDEN = new Set([401, 403])

/** once: a write, which the cluster knows again by its key. read: what does no harm when it is done twice. */
export type Repetition = keyof typeof ANSWER_MS

/** Nobody knows whether a write was applied. */
export class UnknownOutcome extends Error {
  override readonly name = 'UnknownOutcome'
}

export interface HttpAnswer {
  readonly status: number
  readonly text: string
  /** It was applied at an earlier attempt, whose answer was too large to be kept. */
  readonly isLost: boolean
}

const TOO_LARGE: HttpAnswer = {
  status: 413,
  text: JSON.stringify({
    error: { message: `it takes more than the ${limits.jsonBodyBytes} bytes of a request` },
  }),
  isLost: false,
}

interface Request {
  readonly path: string
  /** Null: a GET. */
  readonly body: Buffer | null
  readonly repetition: Repetition
  readonly idempotencyKey: string
}

interface Miss {
  readonly reason: string
  readonly mayHaveTaken: boolean
  readonly wasReached: boolean
}

export class ClusterLink {
  readonly #servers: readonly SqlServer[]
  readonly #surroundings: Surroundings
  readonly #agents = {
    plain: new Agent({ keepAlive: true }),
    secure: new SecureAgent({ keepAlive: true }),
  }
  #at = 0
  #wasReached = false
  #isClosed = false

  static async open(target: TargetOptions, surroundings: Surroundings): Promise<ClusterLink> {
    return new ClusterLink(await sqlServers(target, {}), surroundings)
  }

  private constructor(servers: readonly SqlServer[], surroundings: Surroundings) {
    this.#servers = servers
    this.#surroundings = surroundings
  }

  get(path: string): Promise<HttpAnswer> {
    return this.#insist({ path, body: null, repetition: 'read', idempotencyKey: '' })
  }

  /** Throws UnknownOutcome, or CliError when nothing was applied. */
  async post(path: string, json: object, repetition: Repetition): Promise<HttpAnswer> {
    const body = Buffer.from(JSON.stringify(json))
    // A node would hang up on it, and leave its outcome open.
    if (body.length > limits.jsonBodyBytes) return TOO_LARGE
    const idempotencyKey = repetition === 'read' ? '' : randomUUID()
    return this.#insist({ path, body, repetition, idempotencyKey })
  }

  close(): void {
    this.#isClosed = true
    for (const agent of Object.values(this.#agents)) agent.destroy()
  }

  async #insist(request: Request): Promise<HttpAnswer> {
    const { abort, listener } = this.#surroundings
    const sinceMs = performance.now()
    let isOpen = false
    let isTold = false
    for (let attempts = 1; ; attempts++) {
      const outcome = await this.#attempt(request).catch((error: Error) => {
        throw isOpen ? new UnknownOutcome(error.message) : error
      })
      if (!('reason' in outcome)) return outcome
      const { reason } = outcome
      isOpen ||= outcome.mayHaveTaken && request.repetition !== 'read'
      this.#wasReached ||= outcome.wasReached
      const waitedMs = performance.now() - sinceMs
      const isOver = waitedMs > GIVE_UP_MS || abort.aborted
      if (isOpen && isOver) throw new UnknownOutcome(reason)
      if (abort.aborted || this.#isClosed) {
        throw new CliError(exitCodes.interrupted, `Interrupted while waiting for the cluster: ${reason}`)
      }
      if (isOver) throw new CliError(exitCodes.noQuorum, `No request was taken for two minutes: ${reason}`)
      if (!this.#wasReached && attempts >= this.#servers.length) {
        const remedy = '-u http://HOST:PORT, where the HTTP port of a node is reached from here'
        throw new CliError(exitCodes.unreachable, `Cannot connect to ${reason}`, remedy)
      }
      if (!isTold && waitedMs > TELL_MS) listener.note(`Waiting for the cluster: ${reason}`)
      isTold = waitedMs > TELL_MS
      this.#at = (this.#at + 1) % this.#servers.length
      await pause(PAUSE_MS)
    }
  }

  async #attempt(request: Request): Promise<HttpAnswer | Miss> {
    const server = this.#servers[this.#at] as SqlServer
    const { host } = server.url
    const way = { isConnected: false }
    let status: number
    let text: string
    try {
      const response = await this.#send(server, request, way)
      status = response.statusCode ?? 0
      text = Buffer.concat(await response.toArray()).toString()
    } catch (error) {
      return {
        reason: `${host}: ${whyNot(error as Error)}`,
        mayHaveTaken: way.isConnected,
        wasReached: false,
      }
    }
    const { code, reason } = status < 400 ? { code: '', reason: '' } : refusalIn(text)
    const isLost = code === 'REPLY_NOT_KEPT'
    if (LATER.has(status) || UNKNOWN.has(status) || (status === 500 && code.startsWith('INTERNAL'))) {
      return { reason: `${host}: ${reason}`, mayHaveTaken: !statesNoEffect(text), wasReached: true }
    }
    if (FORBIDDEN.has(status))
      throw new CliError(exitCodes.forbidden, reason, status === 403 ? remedyOf(request) : '')
    if (!text.startsWith('{')) throw new CliError(exitCodes.failed, `${host} is not the HTTP port of Kvorum`)
    this.#wasReached = true
    return { status, text, isLost }
  }

  #send(server: SqlServer, request: Request, way: { isConnected: boolean }): Promise<IncomingMessage> {
    const { path, body, repetition, idempotencyKey } = request
    const url = new URL(path, server.url)
    const isSecure = url.protocol === 'https:'
    const timeout = ANSWER_MS[repetition]
    const headers = {
      ...(body !== null && { 'content-type': 'application/json', 'content-length': body.length }),
      ...(server.authorization !== '' && { authorization: server.authorization }),
      ...(idempotencyKey !== '' && { 'idempotency-key': idempotencyKey }),
    }
    const options = {
      method: body === null ? 'GET' : 'POST',
      headers,
      timeout,
      signal: this.#surroundings.abort,
    }
    return new Promise((resolve, reject) => {
      const sent = isSecure
        ? requestSecure(url, { ...options, ...server.tls, agent: this.#agents.secure }, resolve)
        : requestPlain(url, { ...options, agent: this.#agents.plain }, resolve)
      const connected = (): void => {
        way.isConnected = true
      }
      sent.once('socket', (socket) => {
        if (sent.reusedSocket) connected()
        else socket.once(isSecure ? 'secureConnect' : 'connect', connected)
      })
      sent.on('timeout', () => sent.destroy(new Error(`no answer within ${timeout} ms`)))
      sent.on('error', reject)
      sent.end(body ?? undefined)
    })
  }
}

function remedyOf({ path }: Request): string {
  if (path.startsWith('/v1/kv')) return "--match 'user:*', where the user may read only keys that begin so"
  return path.startsWith('/v1/api/sql') ? '' : 'a user with +@read +@write +@scripting +time, and these keys'
}

const REASON_LENGTH = 1_000

interface Told {
  readonly code?: string
  readonly message?: string
  readonly detail?: string
  readonly title?: string
}

/** What an answer of the native API, of SQL, or of a proxy says in words. */
export function refusalIn(text: string): { readonly code: string; readonly reason: string } {
  try {
    const body = JSON.parse(text) as Told & { readonly error?: Told }
    const { code = '', message, detail, title } = body.error ?? body
    return { code: String(code), reason: String(message || detail || title).slice(0, REASON_LENGTH) }
  } catch {
    return { code: '', reason: text.slice(0, REASON_LENGTH) }
  }
}
