/**
 * One HTTP request of the command line and its response. It uses node:http because fetch() accepts no certificates and
 * does not report whether a failed request reached the server. Redirects are not followed.
 */
import { type ClientRequest, type IncomingMessage, request as requestPlain } from 'node:http'
import { type RequestOptions, request as requestSecure } from 'node:https'
import { Readable } from 'node:stream'

export interface ExchangeOptions extends RequestOptions {
  readonly body?: string | Uint8Array | undefined
  /** Replaces the usual message when the connection has been idle for `timeout` ms. */
  readonly timeoutMessage?: string
}

export interface TextResponse {
  readonly status: number
  readonly text: string
}

export class HttpExchange {
  readonly #request: ClientRequest
  #isSent = false
  #abortReason: Error | null = null
  /** Resolves when the headers have arrived. */
  readonly response: Promise<IncomingMessage>

  constructor(url: URL, { body, timeoutMessage, ...options }: ExchangeOptions) {
    const isSecure = url.protocol === 'https:'
    const request = (isSecure ? requestSecure : requestPlain)(url, options)
    this.#request = request
    this.response = new Promise((resolve, reject) => {
      request.once('response', resolve)
      request.on('error', (error) => reject(this.#abortReason ?? error))
    })
    request.once('socket', (socket) => {
      if (request.reusedSocket) this.#isSent = true
      else socket.once(isSecure ? 'secureConnect' : 'connect', () => (this.#isSent = true))
    })
    if (options.timeout !== undefined) {
      const message = timeoutMessage ?? `no answer within ${options.timeout} ms`
      request.once('timeout', () => this.abort(new Error(message)))
    }
    request.end(body)
  }

  /** False guarantees that the server has received no part of the request. */
  get isSent(): boolean {
    return this.#isSent
  }

  /** Reads the whole response. Chunks that arrive after the first `bytesMax` bytes are discarded. */
  async text(bytesMax = Number.POSITIVE_INFINITY): Promise<TextResponse> {
    const response = await this.response
    const chunks: Buffer[] = []
    let bytes = 0
    await this.#read(response, (chunk: Buffer) => {
      if (bytes < bytesMax) chunks.push(chunk)
      bytes += chunk.length
    })
    return { status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() }
  }

  /** Passes on each complete line of the response as it arrives. */
  async lines(onLine: (line: string) => void): Promise<void> {
    let rest = ''
    await this.#read((await this.response).setEncoding('utf8'), (chunk: string) => {
      const lines = `${rest}${chunk}`.split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) onLine(line)
    })
  }

  /** Closes the connection unless the exchange is over. Whoever waits for the response gets `reason`. */
  abort(reason: Error | null = null): void {
    this.#abortReason ??= reason
    this.#request.destroy()
  }

  /** Calls `action` if the exchange is still running after `ms`. */
  after(ms: number, action: () => void): void {
    const timer = setTimeout(action, ms)
    this.#request.once('close', () => clearTimeout(timer))
  }

  /** Calls `action` if the established connection is idle for `ms`. */
  afterIdle(ms: number, action: () => void): void {
    this.#request.setTimeout(ms, action)
  }

  async #read<Chunk>(chunks: AsyncIterable<Chunk>, onChunk: (chunk: Chunk) => void): Promise<void> {
    try {
      for await (const chunk of chunks) onChunk(chunk)
    } catch (error) {
      throw this.#abortReason ?? error
    }
    // A response without a length seems complete when its connection is closed.
    if (this.#abortReason !== null) throw this.#abortReason
  }
}

/** Statuses for which `Response` refuses a body. */
const BODILESS = new Set([204, 205, 304])

/** fetch() with TLS options. Of `init` it supports the method, headers as an object, text or bytes, and the signal. */
export async function fetchOver(tls: RequestOptions, url: string, init: RequestInit = {}): Promise<Response> {
  const exchange = new HttpExchange(new URL(url), {
    ...tls,
    method: init.method ?? 'GET',
    headers: (init.headers ?? {}) as Record<string, string>,
    body: (init.body ?? undefined) as string | Uint8Array | undefined,
    ...(init.signal && { signal: init.signal }),
  })
  const response = await exchange.response
  const status = response.statusCode ?? 0
  if (status < 200 || status > 599) {
    exchange.abort()
    throw new Error(`the server responded with invalid HTTP status ${status}`)
  }
  if (BODILESS.has(status)) response.resume()
  const body = BODILESS.has(status) ? null : (Readable.toWeb(response) as ReadableStream)
  const headers = Object.entries(response.headers).map(([name, value]): [string, string] => [
    name,
    String(value),
  ])
  return new Response(body, { status, headers })
}
