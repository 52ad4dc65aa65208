/**
 * GET /v1/watch: streams committed changes as server-sent events or NDJSON. Nothing is queued per client: while its
 * socket is full, no events are read from the node's history. A client that falls behind the history gets `compacted`.
 */
import type { WatchCursor } from '../../../api/watch.ts'
import { type KeyBounds, mayReadRange } from '../../gate/authorization.ts'
import { watchIdentity } from '../../security/identity.ts'
import type { HttpCall } from '../call.ts'
import { EventStream, type StreamFormat, type StreamSource, streamFormatOf } from '../event-stream.ts'
import { onResponseEnd } from '../responses/response-end.ts'
import type { NativeApiState } from './native.ts'
import { rangeOf } from './query.ts'
import { databaseOf, readConsistencyOf } from './request.ts'
import { setNodeHeaders } from './response.ts'
import { openWatch, parsePosition, progressJson, type WatchPosition, watchPump } from './watch-events.ts'

export async function watch(call: HttpCall, native: NativeApiState): Promise<void> {
  const range = rangeOf(call.query)
  const form = streamFormatOf(call)
  const watchOptions = { database: databaseOf(call), ...range, ...positionOf(call) }
  let stream: WatchStream | null = null
  const opened = await openWatch(call.frontend, watchOptions, {
    options: () => call.options(readConsistencyOf(call)),
    read: (command) => call.execute(command),
    isGone: () => call.isGone,
    onReady: () => stream?.pump(),
  })
  if (opened === null) return
  stream = new WatchStream(call, native, opened, form)
  endOnRevocation(call, range, stream)
  stream.pump()
  // Shutdown began during the wait. End the stream normally: after an error a browser would never retry.
  if (call.frontend.isClosing) stream.finish()
}

/** Authorizes the watch again whenever the account changes. */
function endOnRevocation({ request, reply }: HttpCall, range: KeyBounds, stream: WatchStream): void {
  const { identity } = request
  const end = (): void => stream.finish()
  const reauthorize = (): void => {
    if (!mayReadRange(identity.principal, range)) end()
  }
  onResponseEnd(reply.raw, watchIdentity(identity, reauthorize, end))
}

/** Last-Event-ID, which browsers send on reconnection, takes precedence over ?after. */
function positionOf(call: HttpCall): WatchPosition {
  const lastEventId = call.header('last-event-id')
  const [what, text] =
    lastEventId === null || lastEventId === ''
      ? ['?after', call.query.text('after')]
      : ['Last-Event-ID', lastEventId]
  return parsePosition(call.frontend, what, text)
}

/**
 * For a watch from now on: its start revision, so that a browser that loses the connection before the first event
 * resumes there. A client that gave a position repeats it.
 */
function firstId(call: HttpCall, { revision }: WatchCursor): string | null {
  const isFromNow = !call.query.has('after') && (call.header('last-event-id') ?? '') === ''
  return isFromNow ? `${revision}` : null
}

/** One watching client. It ends when its socket closes, at shutdown, or when it falls behind. */
class WatchStream implements StreamSource {
  readonly #call: HttpCall
  readonly #watch: WatchCursor
  readonly #form: StreamFormat
  readonly #stream: EventStream
  readonly pump: () => void

  constructor(call: HttpCall, { streams }: NativeApiState, watch: WatchCursor, form: StreamFormat) {
    this.#call = call
    this.#watch = watch
    this.#form = form
    setNodeHeaders(call)
    call.reply.header('x-kvorum-revision', watch.revision)
    this.pump = watchPump(call.frontend, watch, {
      hasRoom: () => this.#stream.hasRoom,
      send: (events) => this.#stream.write(events.map((event) => this.#message(event)).join('')),
      end: () => this.finish(),
    })
    this.#stream = new EventStream(call, { form, source: this, streams, firstId: firstId(call, watch) })
  }

  hasRoomAgain(): void {
    this.pump()
  }

  beat(): string {
    return this.#message(progressJson(this.#call.frontend, this.#watch))
  }

  ended(): void {
    this.#watch.close()
  }

  /** Ends the stream. The client resumes at another node, from the last event that it saw. */
  finish(): void {
    this.#stream.finish()
  }

  #message(json: Record<string, unknown>): string {
    const data = JSON.stringify(json)
    if (this.#form === 'ndjson') return `${data}\n`
    // Change events have no name, so that EventSource.onmessage receives them.
    const name = json.event === 'progress' || json.event === 'compacted' ? `event: ${json.event}\n` : ''
    return `id: ${json.id}\n${name}data: ${data}\n\n`
  }
}
