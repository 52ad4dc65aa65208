/** What only the HTTP port takes, SQL and media types: any node answers, and the next one when that does not. */
import { Agent, type IncomingMessage, request as requestPlain } from 'node:http'
import { request as requestSecure, Agent as SecureAgent } from 'node:https'
import { CliError, exitCodes } from '../exit.ts'
import { statesNoEffect } from '../sql/answer.ts'
import { type SqlServer, sqlServers } from '../sql/servers.ts'
import type { TargetOptions } from '../target.ts'
import { type Answered, Persistence, Unanswered } from './persistence.ts'

const ANSWER_MS = 70_000
/** Not now, as while disks are nearly full, or nobody knows whether it was done. */
const AGAIN = new Set([408, 429, 502, 503, 504, 507])
const REASON_LENGTH = 300
const FORBIDDEN = new Set([401, 403])

export interface HttpAnswer {
  readonly status: number
  /** JSON. */
  readonly body: unknown
}

export class HttpLink {
  readonly #target: TargetOptions
  readonly #persistence: Persistence
  readonly #plain = new Agent({ keepAlive: true })
  readonly #secure = new SecureAgent({ keepAlive: true })
  #servers: Promise<readonly SqlServer[]> | null = null
  #at = 0

  constructor(target: TargetOptions, persistence = new Persistence()) {
    this.#target = target
    this.#persistence = persistence
  }

  /** With an idempotency key it takes effect once, however often it has to be sent. */
  post(path: string, body: object, idempotencyKey = ''): Promise<Answered<HttpAnswer>> {
    const bytes = Buffer.from(JSON.stringify(body))
    return this.#persistence.insist(() => this.#attempt(path, bytes, idempotencyKey))
  }

  close(): void {
    this.#plain.destroy()
    this.#secure.destroy()
  }

  async #attempt(path: string, body: Buffer, idempotencyKey: string): Promise<HttpAnswer> {
    const server = await this.#server()
    const at = this.#at
    let answer: { readonly status: number; readonly text: string }
    try {
      answer = await this.#send(server, path, body, idempotencyKey)
    } catch (error) {
      if (this.#at === at) this.#at++
      throw new Unanswered(`${server.url.host}: ${(error as Error).message}`, true)
    }
    const { status, text } = answer
    if (AGAIN.has(status)) {
      if (this.#at === at) this.#at++
      throw new Unanswered(`${server.url.host}: ${reasonIn(text)}`, !statesNoEffect(text))
    }
    if (FORBIDDEN.has(status)) throw new CliError(exitCodes.forbidden, `${server.url.host} wants a password`)
    try {
      return { status, body: JSON.parse(text) }
    } catch {
      throw new CliError(exitCodes.failed, `${server.url.host} answered ${status} and no JSON`)
    }
  }

  async #server(): Promise<SqlServer> {
    this.#servers ??= sqlServers(this.#target, {})
    try {
      const servers = await this.#servers
      return servers[this.#at % servers.length] as SqlServer
    } catch (error) {
      this.#servers = null
      throw new Unanswered((error as Error).message, false)
    }
  }

  async #send(
    { url, tls, authorization }: SqlServer,
    path: string,
    body: Buffer,
    idempotencyKey: string,
  ): Promise<{ status: number; text: string }> {
    const isSecure = url.protocol === 'https:'
    const options = {
      method: 'POST',
      timeout: ANSWER_MS,
      headers: {
        'content-type': 'application/json',
        'content-length': body.length,
        ...(authorization === '' ? {} : { authorization }),
        ...(idempotencyKey === '' ? {} : { 'idempotency-key': idempotencyKey }),
      },
    }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const place = new URL(path, url)
      const request = isSecure
        ? requestSecure(place, { ...options, ...tls, agent: this.#secure }, resolve)
        : requestPlain(place, { ...options, agent: this.#plain }, resolve)
      request.on('timeout', () => request.destroy(new Error(`no answer within ${ANSWER_MS} ms`)))
      request.on('error', reject)
      request.end(body)
    })
    const chunks: Buffer[] = []
    for await (const chunk of response) chunks.push(chunk as Buffer)
    return { status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() }
  }
}

/** What an answer says in words, be it of SQL, of keys, or of a proxy. */
function reasonIn(text: string): string {
  try {
    const { error, detail } = JSON.parse(text) as { error?: { message?: string }; detail?: string }
    return String(error?.message ?? detail ?? text).slice(0, REASON_LENGTH)
  } catch {
    return text.slice(0, REASON_LENGTH)
  }
}
