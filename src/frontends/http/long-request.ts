/**
 * Long-running requests: suspends the idle timeout and detects disconnects. A client that half-closed may still be
 * reading, or be gone; interim responses find out which (RFC 9110, 15.2).
 */
import type { Socket } from 'node:net'
import type { Timer } from '../../lib/clock.ts'
import type { HttpCall } from './call.ts'

const PROBE_MS = 1_000

/** Returns a function to call when the response is ready. */
export function beginLongRequest({ frontend: { clock }, request, reply }: HttpCall): () => void {
  const { socket } = request.raw
  const idleMs = socket.timeout ?? 0
  socket.setTimeout(0)
  let timer: Timer | null = null
  const probe = (): void => {
    if (socket.destroyed) return
    reply.raw.writeContinue()
    timer = clock.setTimer(PROBE_MS, probe)
  }
  const isAsked = request.raw.httpVersion !== '1.0'
  if (isAsked && socket.readableEnded) probe()
  else if (isAsked) socket.once('end', probe)
  return () => {
    socket.off('end', probe)
    timer?.cancel()
    socket.setTimeout(idleMs)
  }
}

const selfTimed = new WeakSet<Socket>()

/** Exempts a request from the server's limit on the time to receive it, until the result is called. */
export function takeOverRequestTimeout(socket: Socket): () => void {
  selfTimed.add(socket)
  return () => selfTimed.delete(socket)
}

export function isSelfTimed(socket: Socket): boolean {
  return selfTimed.has(socket)
}
