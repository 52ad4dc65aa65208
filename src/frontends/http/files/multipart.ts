/**
 * A streaming reader of multipart/form-data (RFC 7578). The request is read only as fast as the consumer takes its
 * parts. Only the time spent waiting for the client counts against the timeouts (R20).
 */
import { on, setMaxListeners } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { addAbortSignal, type Readable, type Writable } from 'node:stream'
import { finished } from 'node:stream/promises'
import type { Clock } from '../../../lib/clock.ts'
import { limits } from '../../../protocol/limits.ts'
import { takeOverRequestTimeout } from '../long-request.ts'
import { ProblemError } from '../problem.ts'

export const FORM_TYPE = 'multipart/form-data'

const FORM_CONTENT_TYPE = /^multipart\/form-data\s*(?:;|$)/i
/** A boundary has at most 70 characters (RFC 2046, 5.1.1). The search for a longer one could be made slow. */
const CONTENT_TYPE_LENGTH = 160
/** More than any valid request has, so that the consumer reports what is wrong with the parts before. */
const PARTS = 2 * limits.requestFiles
const PART_HEADER_BYTES = 16 * 1024
/** The characters that browsers escape in names (HTML, 4.10.21.8). */
const ESCAPED = /%(?:0A|0D|22)/g

export interface FormPart {
  readonly name: string
  /** Without directories. Empty if the part has none. */
  readonly filename: string
  readonly type: string
  /** It must be read to the end before the next part is taken. */
  readonly content: AsyncIterable<Buffer>
}

type PartEvent = [
  name: string | undefined,
  content: Readable,
  filename: string | undefined,
  encoding: string,
  type: string,
]

export function isForm(headers: IncomingHttpHeaders): boolean {
  return FORM_CONTENT_TYPE.test(headers['content-type'] ?? '')
}

/**
 * Yields the parts, and ends once the whole request has arrived. Throws ProblemError if the body is malformed or cut
 * off, or if its client is silent for `silenceMs`.
 */
export async function* formParts(
  request: IncomingMessage,
  clock: Clock,
  silenceMs: number,
): AsyncGenerator<FormPart> {
  const parser = await parserFor(request.headers['content-type'] ?? '')
  const failure = new AbortController()
  const { signal } = failure
  setMaxListeners(2 * PARTS, signal)
  const pace = new ClientPace(clock, silenceMs, failure)
  const parts = on(parser, 'file', { signal, close: ['finish'] }) as AsyncIterator<PartEvent>
  parser.on('file', (_name, content: Readable) => addAbortSignal(signal, content).on('error', () => {}))
  parser.on('error', (error) => failure.abort(malformed(error.message)))
  parser.on('partsLimit', () => failure.abort(malformed(`it has more than ${PARTS} parts`)))
  const arrived = finished(request, { signal }).catch(() =>
    failure.abort(malformed('the connection was closed')),
  )
  const restoreTimeout = takeOverRequestTimeout(request.socket)
  request.pipe(parser)
  try {
    for await (const [name = '', content, filename = '', encoding, type] of pace.of(parts)) {
      if (!['7bit', '8bit', 'binary'].includes(encoding))
        throw malformed('Content-Transfer-Encoding is not supported')
      const chunks = pace.of<Buffer>(content[Symbol.asyncIterator]())
      yield { name: unescaped(name), filename: unescaped(filename), type, content: chunks }
    }
    request.resume()
    await pace.wait(arrived)
  } finally {
    restoreTimeout()
    request.unpipe(parser)
    failure.abort()
    discardRest(request, clock, silenceMs)
  }
}

async function parserFor(contentType: string): Promise<Writable> {
  if (contentType.length > CONTENT_TYPE_LENGTH) throw malformed('its boundary is too long')
  const { Busboy } = await import('@fastify/busboy')
  try {
    return new Busboy({
      headers: { 'content-type': contentType },
      // Every part is streamed. Its name says what it is, whether or not it has a filename.
      isPartAFile: () => true,
      limits: { parts: PARTS, headerSize: PART_HEADER_BYTES },
    })
  } catch {
    throw malformed('its Content-Type has no valid boundary')
  }
}

/** Most clients read the response only after they have sent the whole body, so they get some time to finish. */
function discardRest(request: IncomingMessage, clock: Clock, ms: number): void {
  if (request.destroyed) return
  const cut = clock.setTimer(ms, () => request.socket.destroy())
  request.once('close', () => cut.cancel()).resume()
}

/** Times the waits for a client, which must neither pause for long nor fall far below the minimum rate. */
class ClientPace {
  readonly #clock: Clock
  readonly #silenceMs: number
  readonly #failure: AbortController
  /** The time that the client may still take. It begins as that of any request, and grows with each byte. */
  #creditMs: number

  constructor(clock: Clock, silenceMs: number, failure: AbortController) {
    this.#clock = clock
    this.#silenceMs = silenceMs
    this.#failure = failure
    this.#creditMs = 6 * silenceMs
  }

  async *of<T>(items: AsyncIterator<T>): AsyncGenerator<T> {
    for (;;) {
      const { done, value } = await this.wait(items.next())
      if (done === true) return
      if (Buffer.isBuffer(value)) this.#creditMs += (1_000 * value.length) / limits.uploadBytesPerSecond
      yield value
    }
  }

  /** `input` must settle when the request fails. */
  async wait<T>(input: Promise<T>): Promise<T> {
    const { signal } = this.#failure
    const sinceMs = this.#clock.monotonicMs()
    const timer = this.#clock.setTimer(Math.max(0, Math.min(this.#silenceMs, this.#creditMs)), () => {
      this.#failure.abort(new ProblemError('REQUEST_TIMEOUT', 'the upload has stalled or is too slow'))
    })
    try {
      const value = await input
      signal.throwIfAborted()
      return value
    } catch (error) {
      throw signal.aborted ? signal.reason : malformed((error as Error).message)
    } finally {
      timer.cancel()
      this.#creditMs -= this.#clock.monotonicMs() - sinceMs
    }
  }
}

function malformed(reason: string): ProblemError {
  return new ProblemError('BAD_REQUEST', `the body is not valid ${FORM_TYPE}: ${reason}`)
}

function unescaped(name: string): string {
  return name.replace(ESCAPED, decodeURIComponent)
}
