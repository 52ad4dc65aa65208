/** Sends large responses in chunks, at the pace of the client. */
import { Readable } from 'node:stream'
import type { FastifyReply } from 'fastify'
import type { CallReply } from '../exchange.ts'
import { LARGE_BYTES, type ResponseBudget } from './response-budget.ts'

/** A single chunk is sent whole, with a Content-Length. `chunks` must yield at least one. */
export function sendChunks(budget: ResponseBudget, reply: CallReply, chunks: Iterator<Buffer>): void {
  const first = chunks.next()
  const second = chunks.next()
  reply.send(
    second.done === true ? first.value : streamOf(budget, reply, [first.value, second.value], chunks),
  )
}

/** Sends raw bytes. */
export function sendBytes(budget: ResponseBudget, reply: FastifyReply, bytes: Buffer): FastifyReply {
  if (bytes.length < LARGE_BYTES || reply.request.method === 'HEAD') return reply.send(bytes)
  reply.header('content-length', bytes.length)
  return reply.send(streamOf(budget, reply, [], slices(bytes)))
}

/** One chunk per event-loop iteration, so that a client that reads quickly does not hold up the others. */
function streamOf(
  budget: ResponseBudget,
  reply: CallReply,
  made: Buffer[],
  chunks: Iterator<Buffer>,
): Readable {
  const give = (): void => {
    if (stream.destroyed) return
    // The client has read the earlier chunks.
    budget.sent(reply.raw)
    try {
      stream.push(made.shift() ?? nextOf(chunks))
    } catch (error) {
      stream.destroy(error as Error)
    }
  }
  const stream = new Readable({ highWaterMark: 1, read: () => budget.scheduler.enqueue(give) })
  return stream
}

function nextOf(chunks: Iterator<Buffer>): Buffer | null {
  const { done, value } = chunks.next()
  return done === true ? null : value
}

function* slices(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += LARGE_BYTES) yield bytes.subarray(at, at + LARGE_BYTES)
}
