/**
 * Requests of the command line to /v1/api/sql, one after the other: the namespace that USE has chosen, which node is
 * asked, and how long. One that is given up ends at the server, too.
 */
import { Agent, type ClientRequest, type IncomingMessage, request as requestPlain } from 'node:http'
import { request as requestSecure, Agent as SecureAgent } from 'node:https'
import { text as textOf } from 'node:stream/consumers'
import { readJson } from '../../lib/exact-json.ts'
import { CliError, exitCodes } from '../exit.ts'
import { type Answer, outcomeOf } from './answer.ts'
import type { SqlServer } from './servers.ts'

const SWITCHED = /^Namespace switched to '(.+)'$/

interface Received {
  readonly status: number
  /** As it came. */
  readonly text: string
}

export interface Asked extends Received {
  readonly answer: Answer
}

/** How long a request may take, in ms; 0 = as the server says. */
export interface Patience {
  /** For the answer as a whole, the connection included. */
  readonly answerMs: number
  readonly connectMs: number
  /** Without a byte from the server. */
  readonly silenceMs: number
}

export class SqlSession {
  readonly #servers: readonly SqlServer[]
  readonly patience: Patience
  readonly #tell: (text: string) => void
  readonly #plain = new Agent({ keepAlive: true })
  readonly #secure = new SecureAgent({ keepAlive: true })
  #at = 0
  #running: ClientRequest | null = null
  /** Did the server begin to get it? */
  #isSent = false
  /** Why the request under way was given up. */
  #reason: CliError | null = null
  namespace = 'default'
  /** Credentials given later; '' = those of the server. */
  authorization = ''

  /** `tell` hears which server was asked, and what came of it. */
  constructor(servers: readonly SqlServer[], patience: Patience, tell: (text: string) => void) {
    this.#servers = servers
    this.patience = patience
    this.#tell = tell
  }

  /** 'host:port' of the node that is asked. */
  get host(): string {
    return this.#server.url.host
  }

  get #server(): SqlServer {
    return this.#servers[this.#at] as SqlServer
  }

  /** Throws CliError when there is no answer. */
  async ask(sql: string): Promise<Asked> {
    const received = await this.#askAny('/v1/api/sql', JSON.stringify({ sql, namespace_id: this.namespace }))
    const answer = this.#answerIn(received, sql)
    for (const { message = '' } of answer.results) {
      this.namespace = SWITCHED.exec(message)?.[1] ?? this.namespace
    }
    return { ...received, answer }
  }

  /** Gives every line of an answer without an end; resolves when it has one: the next node is the one to ask. */
  async follow(path: string, take: (line: string) => void): Promise<void> {
    try {
      const response = await this.#response(path, null, true)
      if (response.statusCode !== 200) throw await refusalOf(response)
      let rest = ''
      for await (const chunk of response.setEncoding('utf8')) {
        const lines = `${rest}${chunk}`.split('\n')
        rest = lines.pop() ?? ''
        for (const line of lines) take(line)
      }
    } catch (error) {
      const reason = this.#reason
      this.#reason = null
      if (reason !== null) throw reason
      if (error instanceof CliError) throw error
      this.#tell(`${this.host}: ${(error as Error).message}`)
    } finally {
      this.#running?.destroy()
      this.#running = null
    }
    this.#at = (this.#at + 1) % this.#servers.length
  }

  /** What the node that is asked says of itself. */
  async health(): Promise<{ readonly isReady: boolean; readonly text: string }> {
    const { status, text } = await this.#askAny('/readyz?verbose', null)
    return { isReady: status === 200, text: text.trimEnd() }
  }

  /** The request under way ends. False: there is none. */
  cancel(): boolean {
    if (this.#running === null) return false
    this.#end(new CliError(exitCodes.interrupted, 'Cancelled; a change may have taken effect before that'))
    return true
  }

  close(): void {
    this.#plain.destroy()
    this.#secure.destroy()
  }

  #lateError(ms: number): CliError {
    const time = `within ${ms} ms`
    return this.#isSent
      ? new CliError(exitCodes.unknownOutcome, `No answer ${time}: it may or may not have been applied`)
      : new CliError(exitCodes.unreachable, `Cannot connect to ${this.host} ${time}`)
  }

  #end(reason: CliError): void {
    this.#reason = reason
    this.#running?.destroy()
  }

  #answerIn({ text, status }: Received, sql: string): Answer {
    try {
      const answer = readJson(text) as unknown as Answer
      if (Array.isArray(answer.results)) return answer
    } catch {
      // It is reported below, like JSON of another form.
    }
    const problem = `${this.host} answered ${status} and no SQL: is it a Kvorum HTTP port?`
    // A proxy may have passed the request on.
    if (outcomeOf(null, sql) === 'none') throw new CliError(exitCodes.failed, problem)
    throw new CliError(exitCodes.unknownOutcome, `${problem} The request may or may not have been applied`)
  }

  /** The first node that takes the request answers; without a body it is a GET. */
  async #askAny(path: string, body: string | null): Promise<Received> {
    let failure: unknown = null
    for (let tries = 0; tries < this.#servers.length; tries++) {
      const sinceMs = performance.now()
      const tell = (outcome: string): void =>
        this.#tell(`${this.host}: ${outcome} after ${Math.round(performance.now() - sinceMs)} ms`)
      try {
        const received = await this.#send(path, body)
        tell(`status ${received.status}`)
        return received
      } catch (error) {
        const reason = this.#reason ?? error
        tell((reason as Error).message)
        this.#reason = null
        if (reason instanceof CliError) throw reason
        const { code = '', message } = error as NodeJS.ErrnoException
        if (this.#isSent) {
          throw new CliError(exitCodes.unknownOutcome, `${this.host} gave no answer (${message || code})`)
        }
        failure ??= new CliError(exitCodes.unreachable, `Cannot connect to ${this.host}: ${message || code}`)
        this.#at = (this.#at + 1) % this.#servers.length
      }
    }
    throw failure
  }

  async #send(path: string, body: string | null): Promise<Received> {
    const chunks: Buffer[] = []
    let status = 0
    try {
      const response = await this.#response(path, body)
      status = response.statusCode ?? 0
      for await (const chunk of response) chunks.push(chunk as Buffer)
    } finally {
      this.#running = null
    }
    return { status, text: Buffer.concat(chunks).toString() }
  }

  /** `isEndless`: only the connection has its time. */
  #response(path: string, body: string | null, isEndless = false): Promise<IncomingMessage> {
    const { tls, authorization, ...server } = this.#server
    const url = new URL(path, server.url)
    const isSecure = url.protocol === 'https:'
    const credentials = this.authorization || authorization
    const options = {
      method: body === null ? 'GET' : 'POST',
      headers: {
        ...(body === null
          ? {}
          : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }),
        ...(credentials === '' ? {} : { authorization: credentials }),
      },
    }
    return new Promise((resolve, reject) => {
      const request = isSecure
        ? requestSecure(url, { ...options, ...tls, agent: this.#secure }, resolve)
        : requestPlain(url, { ...options, agent: this.#plain }, resolve)
      this.#running = request
      this.#isSent = false
      request.once('socket', (socket) => {
        if (request.reusedSocket) this.#isSent = true
        else
          socket.once(isSecure ? 'secureConnect' : 'connect', () => {
            this.#isSent = true
          })
      })
      request.on('error', reject)
      this.#limit(request, isEndless)
      request.end(body ?? '')
    })
  }

  #limit(request: ClientRequest, isEndless: boolean): void {
    const { answerMs, connectMs, silenceMs } = this.patience
    const after = (ms: number, end: () => void): void => {
      if (ms === 0) return
      const timer = setTimeout(end, ms)
      request.once('close', () => clearTimeout(timer))
    }
    // Then another server may take it.
    after(connectMs, () => {
      if (!this.#isSent) request.destroy(new Error(`no connection within ${connectMs} ms`))
    })
    if (isEndless) return
    after(answerMs, () => this.#end(this.#lateError(answerMs)))
    if (silenceMs > 0) request.setTimeout(silenceMs, () => this.#end(this.#lateError(silenceMs)))
  }
}

/** Of a stream that was not begun, by the problem that the answer tells. */
async function refusalOf(response: IncomingMessage): Promise<CliError> {
  const { title = '', detail = title } = JSON.parse(await textOf(response)) as Record<string, string>
  const isForbidden = response.statusCode === 401 || response.statusCode === 403
  return new CliError(isForbidden ? exitCodes.forbidden : exitCodes.failed, detail)
}
