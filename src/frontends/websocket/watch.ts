/**
 * One watch on a WebSocket: the events of GET /v1/watch, batched into messages. Nothing is queued: while the socket is
 * full, no events are read from the node's history.
 */
import type { ExecuteOptions } from '../../api/execute.ts'
import type { WatchCursor } from '../../api/watch.ts'
import type { Timer } from '../../lib/clock.ts'
import { errorMeaning } from '../../protocol/errors.ts'
import type { FrontendContext } from '../context.ts'
import { mayReadRange } from '../gate/authorization.ts'
import { errorMessage, nameOf } from '../http/live/messages.ts'
import { logFailure, ProblemError } from '../http/problem.ts'
import { parseQuery, rangeOf } from '../http/v1/query.ts'
import { databaseOf } from '../http/v1/request.ts'
import { openWatch, parsePosition, progressJson, watchPump } from '../http/v1/watch-events.ts'
import { type Identity, watchIdentity } from '../security/identity.ts'
import type { SubscriptionSocket } from './live-subscription.ts'

const PARAMETERS: ReadonlySet<string> = new Set(['key', 'prefix', 'start', 'end', 'after', 'db'])
const PROGRESS_MS = 15_000

export interface WatchRequester {
  readonly who: Identity
  readonly peer: string
  options(): ExecuteOptions
}

export class SocketWatch {
  readonly id: string
  readonly #frontend: FrontendContext
  readonly #connection: SubscriptionSocket
  #watch: WatchCursor | null = null
  #beat: Timer | null = null
  /** Stops watching the client's account. */
  #unwatch = (): void => {}
  #pump = (): void => {}
  #isClosed = false

  constructor(frontend: FrontendContext, connection: SubscriptionSocket, id: string) {
    this.#frontend = frontend
    this.#connection = connection
    this.id = id
  }

  /** The first event is `progress`, which reports the start position. */
  open(query: string, requester: WatchRequester): void {
    this.#open(query, requester).catch((error: Error) => {
      if (!(error instanceof ProblemError)) logFailure(this.#frontend, error)
      this.#refuse(error instanceof ProblemError ? error : new ProblemError('INTERNAL', ''))
    })
  }

  close(): void {
    this.#isClosed = true
    this.#beat?.cancel()
    this.#unwatch()
    this.#unwatch = () => {}
    this.#watch?.close()
    this.#watch = null
    this.#connection.forget(this)
  }

  hasRoomAgain(): void {
    this.#pump()
  }

  async #open(text: string, { who, peer, options }: WatchRequester): Promise<void> {
    const frontend = this.#frontend
    const query = parseQuery(`?${text}`, PARAMETERS)
    const range = rangeOf(query)
    const request = {
      database: databaseOf({ query }),
      ...range,
      ...parsePosition(frontend, '?after', query.text('after')),
    }
    this.#watch = await openWatch(frontend, request, {
      options,
      read: (command) => new Promise((resolve) => frontend.gate.execute(command, options(), peer, resolve)),
      isGone: () => this.#isClosed,
      onReady: () => this.#pump(),
    })
    if (this.#isClosed || this.#watch === null) return this.close()
    this.#pump = watchPump(frontend, this.#watch, {
      hasRoom: () => !this.#isClosed && this.#connection.hasRoom,
      send: (events) => this.#send(events),
      end: () => this.close(),
    })
    const reauthorize = (): void => {
      if (!mayReadRange(who.principal, range)) this.#refuse(new ProblemError('FORBIDDEN', ''))
    }
    this.#unwatch = watchIdentity(who, reauthorize, () => this.close())
    this.#sendProgress()
    this.#pump()
  }

  #sendProgress(): void {
    if (this.#watch === null) return
    if (this.#connection.hasRoom) this.#send([progressJson(this.#frontend, this.#watch)])
    this.#beat = this.#frontend.clock.setTimer(PROGRESS_MS, () => this.#sendProgress())
  }

  #send(events: readonly object[]): void {
    this.#connection.send(`{"type":"events",${nameOf(this.id)},"events":${JSON.stringify(events)}}`)
  }

  #refuse({ code, message }: ProblemError): void {
    if (!this.#isClosed)
      this.#connection.send(errorMessage(nameOf(this.id), code, message || errorMeaning(code)))
    this.close()
  }
}
