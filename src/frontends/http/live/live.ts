/**
 * GET /v1/live: a live query over server-sent events or NDJSON, with the same messages as over a WebSocket. An event's
 * id is its resume position, which browsers use automatically.
 */

import type { LiveError, LiveRequest, LiveSubscription } from '../../../api/live.ts'
import { readJson } from '../../../lib/exact-json.ts'
import type { ErrorCode } from '../../../protocol/errors.ts'
import { REFUSE_MILLISECONDS } from '../../../protocol/milliseconds.ts'
import { peerOf } from '../../connection/addresses.ts'
import { watchIdentity } from '../../security/identity.ts'
import type { HttpCall } from '../call.ts'
import { EventStream, type StreamFormat, type StreamSource, streamFormatOf } from '../event-stream.ts'
import { badRequest, ProblemError } from '../problem.ts'
import { onResponseEnd } from '../responses/response-end.ts'
import { dialectChoiceOf } from '../sql/dialect.ts'
import type { NativeApiState } from '../v1/native.ts'
import { readConsistencyOf } from '../v1/request.ts'
import { setNodeHeaders } from '../v1/response.ts'
import { LiveFeed, type LiveOutput } from './feed.ts'
import { liveParameters } from './parameters.ts'

/** The id of the stream's only subscription. */
const ID = 'live'
const BATCH_ROWS = 1_000
const POSITION = /^\d{1,16}$/
/** How long a browser waits before retrying a query that was ended. */
const LATER_MS = 60_000
const NOTHING = (): void => {}

const PROBLEMS: Readonly<Partial<Record<LiveError, ErrorCode>>> = {
  INVALID_SQL: 'BAD_REQUEST',
  UNSUPPORTED: 'BAD_REQUEST',
  NOT_FOUND: 'NOT_FOUND',
  UNAUTHORIZED: 'FORBIDDEN',
  RESUME_TOO_OLD: 'COMPACTED',
  SUBSCRIPTION_FAILED: 'NOT_READY',
}

export async function live(call: HttpCall, { streams }: NativeApiState): Promise<void> {
  const { query, frontend } = call
  const sql = query.text('sql')
  if (sql === null) throw badRequest('?sql', '', 'SELECT … FROM table [WHERE …]')
  const count = (name: string, least: number): number | null =>
    query.has(name) ? query.integer(name, least, Number.MAX_SAFE_INTEGER, 0) : null
  const request = {
    id: ID,
    connection: peerOf(call.request.raw.socket),
    sql,
    namespace: query.text('namespace_id') ?? undefined,
    ...dialectChoiceOf((name) => query.text(name)),
    parameters: parametersOf(call),
    from: resumePosition(call) ?? count('from', 0),
    lastRows: count('last_rows', 0),
    batchRows: query.integer('batch_size', 1, BATCH_ROWS, BATCH_ROWS),
    restarts: query.flag('restart'),
  }
  const options = call.options(readConsistencyOf(call))
  const form = streamFormatOf(call)
  await new Promise<void>((resolve, reject) => {
    const stream = new LiveStream(call, streams, form, { begun: resolve, refused: reject })
    const unwatch = watchIdentity(call.request.identity, NOTHING, () => stream.finish())
    onResponseEnd(call.reply.raw, () => {
      unwatch()
      stream.ended()
      resolve()
    })
    frontend.gate.openLive(request, options, new LiveFeed(stream, ID, frontend.stats.live), (opened) =>
      stream.opened(opened),
    )
  })
}

function parametersOf({ query }: HttpCall): LiveRequest['parameters'] {
  const text = query.text('params')
  if (text === null) return undefined
  try {
    const parameters = liveParameters(readJson(text), query.flag(REFUSE_MILLISECONDS))
    if (parameters !== null) return parameters
  } catch {
    // Invalid JSON gets the same error as a value that is not an array.
  }
  throw badRequest('?params', text, 'a JSON array')
}

/** The resume position of a reconnecting browser. */
function resumePosition(call: HttpCall): number | null {
  const id = call.header('last-event-id') ?? ''
  if (id === '') return null
  if (!POSITION.test(id)) throw badRequest('Last-Event-ID', id, 'the id of an event')
  return Number(id)
}

interface Begin {
  begun(): void
  refused(problem: ProblemError): void
}

/** The response starts with the first message, so an invalid query gets an error status and browsers do not retry. */
class LiveStream implements LiveOutput, StreamSource {
  readonly #call: HttpCall
  readonly #streams: NativeApiState['streams']
  readonly #form: StreamFormat
  readonly #begin: Begin
  #stream: EventStream | null = null
  #live: LiveSubscription | null = null
  #isOver = false

  constructor(call: HttpCall, streams: NativeApiState['streams'], form: StreamFormat, begin: Begin) {
    this.#call = call
    this.#streams = streams
    this.#form = form
    this.#begin = begin
  }

  opened(live: LiveSubscription): void {
    this.#live = live
    if (this.#isOver) live.close()
  }

  finish(): void {
    if (this.#stream !== null) return this.#stream.finish()
    this.ended()
    // Status 401 makes a client try again with a new token.
    this.#begin.refused(new ProblemError('WRONG_PASSWORD', 'the credentials have expired or were revoked'))
  }

  // --- For the stream ---

  hasRoomAgain(): void {
    this.#live?.onDrain()
  }

  beat(): string {
    return this.#form === 'sse' ? ':\n\n' : '\n'
  }

  ended(): void {
    this.#isOver = true
    this.#live?.close()
  }

  // --- For the subscription ---

  get hasRoom(): boolean {
    return this.#stream?.hasRoom ?? true
  }

  send(message: Buffer, seq: number | null): void {
    const stream = this.#stream ?? this.#answer()
    if (this.#form === 'ndjson') return stream.write(`${message}\n`)
    stream.write(`${seq === null ? '' : `id: ${seq}\n`}data: ${message}\n\n`)
  }

  settled(seq: number): void {
    if (this.#form === 'sse') this.#stream?.write(`id: ${seq}\n\n`)
  }

  over(code: LiveError, message: Buffer, text: string): void {
    this.#isOver = true
    if (this.#stream === null)
      return this.#begin.refused(new ProblemError(PROBLEMS[code] ?? 'OVERLOADED', text))
    // A browser resumes at the last id, so clear it to force a restart. Most other errors delay the retry.
    if (this.#form === 'sse') {
      if (code === 'RESUME_TOO_OLD') this.#stream.write('id:\n')
      else if (code !== 'SLOW_CLIENT') this.#stream.write(`retry: ${LATER_MS}\n`)
    }
    this.send(message, null)
    this.finish()
  }

  #answer(): EventStream {
    setNodeHeaders(this.#call)
    const parts = { form: this.#form, source: this, streams: this.#streams, firstId: null }
    const stream = new EventStream(this.#call, parts)
    this.#stream = stream
    this.#begin.begun()
    // Shutdown began during the wait. End the stream normally: after an error a browser would never retry.
    if (this.#call.frontend.isClosing) stream.finish()
    return stream
  }
}
