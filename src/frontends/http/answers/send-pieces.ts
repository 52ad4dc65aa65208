/** Sends large responses in chunks, at the pace of the client. */
import { Readable } from 'node:stream'
import type { FastifyReply } from 'fastify'
import { type Answers, LARGE_BYTES } from './answers.ts'

/** A single chunk is sent whole, with a Content-Length. `chunks` must yield at least one. */
export function sendPieces(answers: Answers, reply: FastifyReply, pieces: Iterator<Buffer>): FastifyReply {
  const first = pieces.next()
  const second = pieces.next()
  if (second.done === true) return reply.send(first.value)
  return reply.send(streamOf(answers, reply, [first.value, second.value], pieces))
}

/** Sends raw bytes. */
export function sendBytes(answers: Answers, reply: FastifyReply, bytes: Buffer): FastifyReply {
  if (bytes.length < LARGE_BYTES || reply.request.method === 'HEAD') return reply.send(bytes)
  reply.header('content-length', bytes.length)
  return reply.send(streamOf(answers, reply, [], slices(bytes)))
}

/** One chunk per event-loop iteration, so that a client that reads quickly does not hold up the others. */
function streamOf(answers: Answers, reply: FastifyReply, made: Buffer[], pieces: Iterator<Buffer>): Readable {
  const give = (): void => {
    if (stream.destroyed) return
    // The client has read the earlier chunks.
    answers.sent(reply.raw)
    try {
      stream.push(made.shift() ?? nextOf(pieces))
    } catch (error) {
      stream.destroy(error as Error)
    }
  }
  const stream = new Readable({ highWaterMark: 1, read: () => answers.scheduler.enqueue(give) })
  return stream
}

function nextOf(pieces: Iterator<Buffer>): Buffer | null {
  const { done, value } = pieces.next()
  return done === true ? null : value
}

function* slices(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += LARGE_BYTES) yield bytes.subarray(at, at + LARGE_BYTES)
}
