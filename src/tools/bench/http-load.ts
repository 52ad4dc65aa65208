/**
 * HTTP/1.1 load generator: a closed loop on plain sockets with one request in flight on each, so that it takes little
 * CPU from the server. A response must have a length, or chunks that arrive with their terminator, or no body.
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { type LoopStats, loopStats } from '../../testing/load/closed-loop.ts'
import { cpuUs } from '../../testing/processes/statistics.ts'

export interface HttpLoadOptions {
  /** Several ports are given the connections in rotation. */
  readonly port: number | readonly number[]
  readonly connections: number
  readonly requests: number
  /** No request is sent after this time. */
  readonly ms?: number
  /** The requests begin at even intervals, unless all connections are busy. */
  readonly perSecond?: number
  /** The bytes of the n-th request. */
  readonly request: (n: number, connection: number) => Buffer
}

const CHUNKS_END = '\r\n0\r\n\r\n'

export async function httpLoad(options: HttpLoadOptions): Promise<LoopStats> {
  const { connections, requests, request, ms = Number.POSITIVE_INFINITY } = options
  const ports = [options.port].flat()
  const sockets = Array.from({ length: connections }, (_, at) =>
    connect({ port: ports[at % ports.length] ?? 0, host: '127.0.0.1', noDelay: true }),
  )
  await Promise.all(sockets.map((socket) => once(socket, 'connect')))
  const latencies: number[] = []
  let next = 0
  const start = performance.now()
  const hasMore = (): boolean => next < requests && performance.now() - start < ms
  let turn = 0
  const pace = (send: () => void): void => {
    if (options.perSecond === undefined) send()
    else
      setTimeout(
        send,
        Math.max(0, start + (1_000 * Math.min(turn++, requests)) / options.perSecond - performance.now()),
      )
  }
  try {
    await Promise.all(
      sockets.map((socket, at) =>
        loop(socket, () => (hasMore() ? request(next++, at) : null), pace, latencies),
      ),
    )
  } finally {
    for (const socket of sockets) socket.destroy()
  }
  return loopStats(latencies.length, latencies, start)
}

/** Sends requests one at a time until `next` returns null. Fails on a response that is not 2xx. */
function loop(
  socket: Socket,
  next: () => Buffer | null,
  pace: (send: () => void) => void,
  latencies: number[],
): Promise<void> {
  return new Promise((resolve, reject) => {
    let sentAt = 0
    let text = ''
    const send = (): void => {
      const request = next()
      if (request === null) return resolve()
      sentAt = performance.now()
      socket.write(request)
    }
    socket.on('error', reject)
    socket.on('close', () => reject(new Error('the server closed the connection')))
    socket.on('data', (chunk) => {
      text += chunk.toString('latin1')
      if (!isComplete(text)) return
      if (text[9] !== '2') return reject(new Error(text.slice(0, 500)))
      latencies.push(performance.now() - sentAt)
      text = ''
      pace(send)
    })
    pace(send)
  })
}

function isComplete(text: string): boolean {
  const head = text.indexOf('\r\n\r\n')
  if (head < 0) return false
  const at = text.search(/content-length: /i)
  if (at >= 0 && at < head) return text.length >= head + 4 + Number.parseInt(text.slice(at + 16, at + 26), 10)
  return text.slice(0, head).toLowerCase().includes('chunked') ? text.endsWith(CHUNKS_END) : true
}

/** The bytes of a request. `body` must be ASCII, and `type` is its media type. */
export function encodeHttp(method: string, path: string, body = '', type = '', token = ''): Buffer {
  const login = token === '' ? '' : `Authorization: Bearer ${token}\r\n`
  const typeLine = type === '' ? '' : `Content-Type: ${type}\r\n`
  const length = body === '' ? '' : `Content-Length: ${body.length}\r\n`
  return Buffer.from(
    `${method} ${path} HTTP/1.1\r\nHost: localhost\r\n${login}${typeLine}${length}\r\n${body}`,
  )
}

export function encodeJsonPost(path: string, body: object, token = ''): Buffer {
  return encodeHttp('POST', path, JSON.stringify(body), 'application/json', token)
}

/** Runs the load, and also returns the CPU time of the server's processes per request. */
export async function httpLoadWithCpu(
  pids: readonly number[],
  options: HttpLoadOptions,
): Promise<LoopStats & { readonly serverCpuUs: number }> {
  const before = cpuUs(pids)
  const stats = await httpLoad(options)
  return { ...stats, serverCpuUs: Math.round((cpuUs(pids) - before) / options.requests) }
}
