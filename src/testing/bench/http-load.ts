/**
 * HTTP/1.1 load generator: a closed loop on plain sockets with one request in flight on each, so that it takes little
 * CPU from the server. A response must have a length, or chunks that arrive with their terminator, or no body.
 */
import type { Socket } from 'node:net'
import { type LoopStats, loopStats, openSockets } from './closed-loop.ts'

export interface HttpLoadOptions {
  readonly port: number
  readonly connections: number
  readonly requests: number
  /** The bytes of the n-th request. */
  readonly request: (n: number) => Buffer
}

const CHUNKS_END = '\r\n0\r\n\r\n'

export async function httpLoad(options: HttpLoadOptions): Promise<LoopStats> {
  const sockets = await openSockets(options.port, options.connections)
  const latencies: number[] = []
  let next = 0
  const start = performance.now()
  try {
    await Promise.all(
      sockets.map((socket) =>
        loop(socket, () => (next < options.requests ? options.request(next++) : null), latencies),
      ),
    )
  } finally {
    for (const socket of sockets) socket.destroy()
  }
  return loopStats(latencies.length, latencies, start)
}

/** Sends requests one at a time until `next` returns null. Fails on a response that is not 2xx. */
function loop(socket: Socket, next: () => Buffer | null, latencies: number[]): Promise<void> {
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
      send()
    })
    send()
  })
}

function isComplete(text: string): boolean {
  const head = text.indexOf('\r\n\r\n')
  if (head < 0) return false
  const at = text.search(/content-length: /i)
  if (at >= 0 && at < head) return text.length >= head + 4 + Number.parseInt(text.slice(at + 16, at + 26), 10)
  return text.slice(0, head).toLowerCase().includes('chunked') ? text.endsWith(CHUNKS_END) : true
}
