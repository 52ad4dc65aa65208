/**
 * GET /v1/watch: streams committed changes as server-sent events or NDJSON. Nothing is queued per client: while its
 * socket is full, no events are read from the node's history. A client that falls behind the history gets `compacted`.
 */
import type { Watch } from '../../../api/watch.ts'
import { type KeyRange, mayReadRange } from '../../gate/judge.ts'
import { watchStanding } from '../../security/identity.ts'
import { whenOver } from '../answers/when-over.ts'
import type { Call } from '../call.ts'
import { EventStream, formOf, type StreamForm, type StreamSource } from '../event-stream.ts'
import { stamp } from './answer.ts'
import { databaseOf, readingOf } from './ask.ts'
import type { Native } from './native.ts'
import { openWatch, type Position, parsePosition } from './open-watch.ts'
import { rangeOf } from './range.ts'
import { compactedJson, eventJson, progressJson, takeEvents } from './watch-events.ts'

export async function watch(call: Call, native: Native): Promise<void> {
  const range = rangeOf(call.query)
  const form = formOf(call)
  const wish = { database: databaseOf(call), ...range, ...positionOf(call) }
  let stream: WatchStream | null = null
  const opened = await openWatch(call.door, wish, {
    options: () => call.options(readingOf(call)),
    read: (command) => call.execute(command),
    isGone: () => call.isGone,
    onReady: () => stream?.pump(),
  })
  if (opened === null) return
  stream = new WatchStream(call, native, opened, form)
  endWithRights(call, range, stream)
  stream.pump()
  // Shutdown began during the wait. End the stream normally: after an error a browser would never retry.
  if (call.door.isClosing) stream.finish()
}

/** Authorizes the watch again whenever the account changes. */
function endWithRights({ request, reply }: Call, range: KeyRange, stream: WatchStream): void {
  const { identity } = request
  const end = (): void => stream.finish()
  const judge = (): void => {
    if (!mayReadRange(identity.principal, range)) end()
  }
  whenOver(reply.raw, watchStanding(identity, judge, end))
}

/** Last-Event-ID, which browsers send on reconnection, takes precedence over ?after. */
function positionOf(call: Call): Position {
  const lastEventId = call.header('last-event-id')
  const [what, text] =
    lastEventId === null || lastEventId === ''
      ? ['?after', call.query.text('after')]
      : ['Last-Event-ID', lastEventId]
  return parsePosition(call.door, what, text)
}

/**
 * For a watch from now on: its start revision, so that a browser that loses the connection before the first event
 * resumes there. A client that gave a position repeats it.
 */
function firstId(call: Call, { revision }: Watch): string | null {
  const isFromNow = !call.query.has('after') && (call.header('last-event-id') ?? '') === ''
  return isFromNow ? `${revision}` : null
}

/** One watching client. It ends when its socket closes, at shutdown, or when it falls behind. */
class WatchStream implements StreamSource {
  readonly #call: Call
  readonly #watch: Watch
  readonly #form: StreamForm
  readonly #stream: EventStream
  /** The next batch is scheduled. */
  #goesOn = false

  constructor(call: Call, { streams }: Native, watch: Watch, form: StreamForm) {
    this.#call = call
    this.#watch = watch
    this.#form = form
    stamp(call)
    call.reply.header('x-kvorum-revision', watch.revision)
    this.#stream = new EventStream(call, { form, source: this, streams, firstId: firstId(call, watch) })
  }

  /** Sends events until none are left or the socket is full: one batch now, and the rest in later time slices. */
  pump(): void {
    if (this.#goesOn || !this.#stream.hasRoom) return
    const events = takeEvents(this.#watch)
    if (events === 'compacted') return this.#compacted()
    if (events.length === 0) return
    this.#stream.write(events.map((event) => this.#message(eventJson(event))).join(''))
    this.#goesOn = true
    this.#call.door.executor.scheduler.enqueue(() => {
      this.#goesOn = false
      this.pump()
    })
  }

  hasRoomAgain(): void {
    this.pump()
  }

  beat(): string {
    return this.#message(progressJson(this.#call.door, this.#watch))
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

  #compacted(): void {
    this.#stream.write(this.#message(compactedJson(this.#call.door, this.#watch)))
    this.finish()
  }
}
