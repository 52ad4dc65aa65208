/**
 * Event stream: an endless response of server-sent events or NDJSON. The source produces nothing while the socket is
 * full, and unsent bytes count against the node's budget (R20). It ends when the socket or the frontend closes.
 */
import type { OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { Timer } from '../../lib/clock.ts'
import { isPreferred } from './accept.ts'
import type { HttpCall } from './call.ts'
import { onResponseEnd } from './responses/response-end.ts'
import type { MemoryClaim, MemoryWaiter } from './responses/response-share.ts'

/** The heartbeat interval, which keeps proxies from closing the connection and detects dead clients. */
const HEARTBEAT_MS = 15_000
/** A client that half-closed may still be reading, or be gone. A second message after this delay finds out. */
const PROBE_MS = 1_000
/** How soon a browser connects again. */
const RETRY_MS = 500

export type StreamFormat = 'sse' | 'ndjson'

const TYPES: Readonly<Record<StreamFormat, string>> = {
  sse: 'text/event-stream; charset=utf-8',
  ndjson: 'application/x-ndjson; charset=utf-8',
}

/** The producer of the messages. */
export interface StreamSource {
  /** Called when there is room again after hasRoom was false. */
  hasRoomAgain(): void
  /** Returns the heartbeat message. */
  beat(): string
  ended(): void
}

export interface StreamParts {
  readonly form: StreamFormat
  readonly source: StreamSource
  /** The open streams, which are ended at shutdown (R17). */
  readonly streams: Set<{ finish(): void }>
  /** The resume position for a client that has received no event. If null, it repeats its request. */
  readonly firstId: string | null
}

export function streamFormatOf(call: HttpCall): StreamFormat {
  const { accept } = call.request.headers
  const accepted = isPreferred(accept, 'application/x-ndjson', 'text/event-stream') ? 'ndjson' : 'sse'
  return call.query.choice('format', ['sse', 'ndjson'], accepted)
}

export class EventStream {
  readonly #call: HttpCall
  readonly #source: StreamSource
  readonly #streams: StreamParts['streams']
  readonly #response: ServerResponse
  #heartbeat: Timer
  /** The socket is full, until its 'drain' event. */
  #isFull = false
  #hasEnded = false
  /** Accounts for the unsent bytes. */
  readonly #claim: MemoryClaim
  readonly #waiter: MemoryWaiter = { bytes: 1, go: () => this.#source.hasRoomAgain() }

  /** Sends the reply's headers at once. */
  constructor(call: HttpCall, { form, source, streams, firstId }: StreamParts) {
    this.#call = call
    this.#streams = streams
    this.#source = source
    this.#heartbeat = this.#nextHeartbeat()
    call.reply.header('content-type', TYPES[form])
    // Tell proxies not to buffer the stream.
    call.reply.header('x-accel-buffering', 'no')
    call.reply.hijack()
    this.#response = call.reply.raw
    this.#response.writeHead(200, call.reply.getHeaders() as OutgoingHttpHeaders)
    this.#response.flushHeaders()
    this.#response.on('drain', () => {
      this.#isFull = false
      source.hasRoomAgain()
    })
    this.#claim = call.frontend.responseBudget.large.open(this.#response)
    onResponseEnd(this.#response, () => this.#end())
    streams.add(this)
    if (form === 'sse') this.write(`${firstId === null ? '' : `id: ${firstId}\n`}retry: ${RETRY_MS}\n\n`)
    const { socket } = this.#response.req
    if (socket.readableEnded) this.#probe()
    else socket.once('end', () => this.#probe())
  }

  /** If false, the source must produce nothing until hasRoomAgain() is called. */
  get hasRoom(): boolean {
    if (this.#isFull || this.#hasEnded) return false
    const { large } = this.#call.frontend.responseBudget
    return large.hasRoomOrWaits(this.#waiter, this.#call.principal)
  }

  write(text: string): void {
    if (this.#hasEnded) return
    const bytes = Buffer.from(text)
    this.#count(bytes.length)
    if (!this.#response.write(bytes, () => this.#taken(bytes.length))) this.#isFull = true
  }

  /** Ends the stream. The client resumes at another node, from the last event that it saw. */
  finish(): void {
    this.#end()
    this.#response.end()
  }

  #probe(): void {
    if (this.#hasEnded) return
    this.#heartbeat.cancel()
    this.#beat(PROBE_MS)
  }

  #beat(nextMs = HEARTBEAT_MS): void {
    // A stalled client gets no heartbeat, so that the idle timeout disconnects it.
    if (!this.#isFull) this.write(this.#source.beat())
    this.#heartbeat = this.#nextHeartbeat(nextMs)
  }

  #nextHeartbeat(delayMs = HEARTBEAT_MS): Timer {
    return this.#call.frontend.clock.setTimer(delayMs, () => this.#beat())
  }

  #taken(bytes: number): void {
    if (!this.#hasEnded) this.#count(-bytes)
  }

  /** R20: adjusts the unsent bytes. `bytes` is negative when the client has read them. */
  #count(bytes: number): void {
    this.#claim.sent()
    this.#claim.resize(this.#claim.bytes + bytes)
  }

  #end(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#heartbeat.cancel()
    this.#call.frontend.responseBudget.large.leave(this.#waiter)
    this.#claim.release()
    this.#streams.delete(this)
    this.#source.ended()
  }
}
