/**
 * GET /v1/watch: committed changes as server-sent events or as lines of JSON. Nothing is queued for a client: while
 * its socket is full nothing is taken from the node's history, and one that falls behind it is told `compacted`.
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
  // It waited while the node left. Not refused: a browser would give up for good.
  if (call.door.isClosing) stream.finish()
}

/** An account is judged again when it changes. */
function endWithRights({ request, reply }: Call, range: KeyRange, stream: WatchStream): void {
  const { identity } = request
  const end = (): void => stream.finish()
  const judge = (): void => {
    if (!mayReadRange(identity.principal, range)) end()
  }
  whenOver(reply.raw, watchStanding(identity, judge, end))
}

/** Last-Event-ID, as browsers send it when they connect again, stands before ?after. */
function positionOf(call: Call): Position {
  const lastEventId = call.header('last-event-id')
  const [what, text] =
    lastEventId === null || lastEventId === ''
      ? ['?after', call.query.text('after')]
      : ['Last-Event-ID', lastEventId]
  return parsePosition(call.door, what, text)
}

/**
 * Where a watch that began with what comes next has begun: a browser that loses its connection before the first event
 * goes on from there. Who asked for a beginning asks for it again.
 */
function firstId(call: Call, { revision }: Watch): string | null {
  const isFromNow = !call.query.has('after') && (call.header('last-event-id') ?? '') === ''
  return isFromNow ? `${revision}` : null
}

/** One client that watches. Over when its socket closes, when the door closes, or when it fell behind. */
class WatchStream implements StreamSource {
  readonly #call: Call
  readonly #watch: Watch
  readonly #form: StreamForm
  readonly #stream: EventStream
  /** There may be more to send, in its turn. */
  #goesOn = false

  constructor(call: Call, { streams }: Native, watch: Watch, form: StreamForm) {
    this.#call = call
    this.#watch = watch
    this.#form = form
    stamp(call)
    call.reply.header('x-kvorum-revision', watch.revision)
    this.#stream = new EventStream(call, { form, source: this, streams, firstId: firstId(call, watch) })
  }

  /** Sends what there is, until there is nothing or the socket is full: some of it now, and the rest in later turns. */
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

  /** The node leaves: the client goes on at another one, from the last event it saw. */
  finish(): void {
    this.#stream.finish()
  }

  #message(json: Record<string, unknown>): string {
    const data = JSON.stringify(json)
    if (this.#form === 'ndjson') return `${data}\n`
    // Changes have no name, so that EventSource.onmessage gets them.
    const name = json.event === 'progress' || json.event === 'compacted' ? `event: ${json.event}\n` : ''
    return `id: ${json.id}\n${name}data: ${data}\n\n`
  }

  #compacted(): void {
    this.#stream.write(this.#message(compactedJson(this.#call.door, this.#watch)))
    this.finish()
  }
}
