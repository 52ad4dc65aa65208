/** HTTP client for tests: one connection per request by default, with the whole response buffered as raw bytes. */
import { Agent, request } from 'node:http'

export interface TestHttpResponse {
  readonly status: number
  /** Repeated headers are joined. */
  readonly headers: Readonly<Record<string, string | undefined>>
  readonly body: Buffer
  readonly text: string
  /** Parses the body, and throws if it is not JSON. */
  json<T = Record<string, unknown>>(): T
}

export interface TestHttpOptions {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  /** An object is sent as JSON. */
  readonly body?: string | Buffer | object
  readonly host?: string
  /** Keeps connections open between requests. */
  readonly agent?: Agent
  /** Idle timeout in milliseconds, or 0 for none. The default is two minutes. */
  readonly limitMs?: number
}

/** For tests that send many requests, because a new connection costs more than most requests do. */
export const KEEP_ALIVE = new Agent({ keepAlive: true, maxSockets: 8 })

const LIMIT_MS = 120_000

export function httpRequest(
  port: number,
  path: string,
  options: TestHttpOptions = {},
): Promise<TestHttpResponse> {
  const { method = 'GET', headers = {}, host = '127.0.0.1', limitMs = LIMIT_MS } = options
  const { body, type } = bodyOf(options.body)
  return new Promise((resolve, reject) => {
    const sent = request(
      {
        port,
        host,
        path,
        method,
        agent: options.agent ?? false,
        timeout: limitMs,
        headers: { ...type, ...headers, 'content-length': body.length },
      },
      (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => chunks.push(chunk))
        response.on('error', reject)
        response.on('end', () => {
          const bytes = Buffer.concat(chunks)
          const text = bytes.toString()
          const headers = Object.fromEntries(
            Object.entries(response.headers).map(([name, value]) => [name, String(value)]),
          )
          const status = response.statusCode ?? 0
          resolve({ status, headers, body: bytes, text, json: () => JSON.parse(text) })
        })
      },
    )
    sent.on('timeout', () => sent.destroy(new Error(`${method} ${path}: nothing for ${limitMs} ms`)))
    sent.on('error', reject)
    sent.end(body)
  })
}

function bodyOf(body: TestHttpOptions['body']): { body: Buffer; type: Record<string, string> } {
  if (body === undefined) return { body: Buffer.alloc(0), type: {} }
  if (typeof body === 'string' || Buffer.isBuffer(body)) return { body: Buffer.from(body), type: {} }
  return { body: Buffer.from(JSON.stringify(body)), type: { 'content-type': 'application/json' } }
}
