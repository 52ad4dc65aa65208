/** Helpers for closed-loop load generators on plain sockets: connecting, and latency statistics. */
import { connect, type Socket } from 'node:net'

export interface LoopStats {
  readonly operations: number
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
}

export function openSockets(port: number, count: number): Promise<Socket[]> {
  return Promise.all(Array.from({ length: count }, () => openSocket(port)))
}

function openSocket(port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    socket.once('error', reject)
    socket.once('connect', () => resolve(socket))
  })
}

/** Statistics for `operations` completed since `sinceMs`. Sorts `latencies` in place. */
export function loopStats(operations: number, latencies: number[], sinceMs: number): LoopStats {
  const seconds = (performance.now() - sinceMs) / 1_000
  latencies.sort((a, b) => a - b)
  const at = (share: number): number =>
    Math.round((latencies[Math.floor(latencies.length * share)] ?? 0) * 100) / 100
  return { operations, perSecond: Math.round(operations / seconds), p50Ms: at(0.5), p99Ms: at(0.99) }
}
