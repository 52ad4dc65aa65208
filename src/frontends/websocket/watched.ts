/**
 * One watch on a WebSocket: the events of GET /v1/watch, batched into messages. Nothing is queued: while the socket is
 * full, no events are read from the node's history.
 */
import type { ExecuteOptions } from '../../api/execute.ts'
import type { Watch } from '../../api/watch.ts'
import type { Timer } from '../../lib/clock.ts'
import { errorMeaning } from '../../protocol/errors.ts'
import type { Door } from '../door.ts'
import { mayReadRange } from '../gate/judge.ts'
import { errorMessage, nameOf } from '../http/live/messages.ts'
import { logFailure, ProblemError } from '../http/problem.ts'
import { databaseOf } from '../http/v1/ask.ts'
import { openWatch, parsePosition } from '../http/v1/open-watch.ts'
import { parseQuery } from '../http/v1/query.ts'
import { rangeOf } from '../http/v1/range.ts'
import { compactedJson, eventJson, progressJson, takeEvents } from '../http/v1/watch-events.ts'
import { type Identity, watchStanding } from '../security/identity.ts'
import type { SubscriptionSocket } from './subscribed.ts'

const PARAMETERS: ReadonlySet<string> = new Set(['key', 'prefix', 'start', 'end', 'after', 'db'])
const PROGRESS_MS = 15_000

export interface Asker {
  readonly who: Identity
  readonly peer: string
  options(): ExecuteOptions
}

export class Watched {
  readonly id: string
  readonly #door: Door
  readonly #connection: SubscriptionSocket
  #watch: Watch | null = null
  #beat: Timer | null = null
  /** Stops watching the client's account. */
  #letGo = (): void => {}
  /** The next batch is scheduled. */
  #goesOn = false
  #isClosed = false

  constructor(door: Door, connection: SubscriptionSocket, id: string) {
    this.#door = door
    this.#connection = connection
    this.id = id
  }

  /** The first event is `progress`, which reports the start position. */
  open(query: string, asker: Asker): void {
    this.#open(query, asker).catch((error: Error) => {
      if (!(error instanceof ProblemError)) logFailure(this.#door, error)
      this.#refuse(error instanceof ProblemError ? error : new ProblemError('INTERNAL', ''))
    })
  }

  close(): void {
    this.#isClosed = true
    this.#beat?.cancel()
    this.#letGo()
    this.#letGo = () => {}
    this.#watch?.close()
    this.#watch = null
    this.#connection.forget(this)
  }

  hasRoomAgain(): void {
    this.#pump()
  }

  async #open(text: string, { who, peer, options }: Asker): Promise<void> {
    const door = this.#door
    const query = parseQuery(`?${text}`, PARAMETERS)
    const range = rangeOf(query)
    const wish = {
      database: databaseOf({ query }),
      ...range,
      ...parsePosition(door, '?after', query.text('after')),
    }
    this.#watch = await openWatch(door, wish, {
      options,
      read: (command) => new Promise((resolve) => door.gate.execute(command, options(), peer, resolve)),
      isGone: () => this.#isClosed,
      onReady: () => this.#pump(),
    })
    if (this.#isClosed) return this.close()
    const judge = (): void => {
      if (!mayReadRange(who.principal, range)) this.#refuse(new ProblemError('FORBIDDEN', ''))
    }
    this.#letGo = watchStanding(who, judge, () => this.close())
    this.#tellProgress()
    this.#pump()
  }

  #pump(): void {
    if (this.#watch === null || this.#goesOn || !this.#connection.hasRoom) return
    const events = takeEvents(this.#watch)
    if (events === 'compacted') {
      this.#send([compactedJson(this.#door, this.#watch)])
      return this.close()
    }
    if (events.length === 0) return
    this.#send(events.map(eventJson))
    this.#goesOn = true
    this.#door.executor.scheduler.enqueue(() => {
      this.#goesOn = false
      this.#pump()
    })
  }

  #tellProgress(): void {
    if (this.#watch === null) return
    if (this.#connection.hasRoom) this.#send([progressJson(this.#door, this.#watch)])
    this.#beat = this.#door.clock.setTimer(PROGRESS_MS, () => this.#tellProgress())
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
