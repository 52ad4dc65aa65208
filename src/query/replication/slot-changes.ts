/** PagedChanges: the messages of one call that reads a slot in SQL. It holds one read of the log at a time. */

import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ChangesRequest, SlotChange, SlotChanges } from '../../sql/expression/replication-access.ts'
import type { QueryRequests } from '../runtime/query-requests.ts'
import type { LogReader, StreamEvent } from './log-reader.ts'
import type { PgOutput } from './pgoutput.ts'

/** The objects of one event. */
const EVENT_BYTES = 400

interface ChangeSource extends Pick<ChangesRequest, 'upTo' | 'maxChanges'> {
  readonly reader: LogReader
  readonly output: PgOutput
  readonly requests: QueryRequests
  /** All transactions that end by `position` have been returned, and no others. */
  readonly onEnd: (position: number) => void
}

export class PagedChanges implements SlotChanges {
  readonly #source: ChangeSource
  #upTo: number
  #count = 0
  #isOver = false
  /** Both are in reverse order. */
  #events: StreamEvent[] = []
  #changes: SlotChange[] = []

  /** `upTo` must not lie beyond the readable log. */
  constructor(source: ChangeSource) {
    this.#source = source
    this.#upTo = source.upTo
  }

  next(): SlotChange | null | undefined {
    while (this.#changes.length === 0 && !this.#isOver) {
      const event = this.#events.pop()
      if (event === undefined && this.#source.reader.sentUpTo < this.#upTo) return null
      if (event !== undefined && event.transaction.end <= this.#upTo) this.#encode(event)
      else {
        this.#isOver = true
        this.#source.onEnd(this.#upTo)
      }
    }
    return this.#changes.pop()
  }

  *load(): Pauses<number> {
    const { reader, requests } = this.#source
    // A long part of the log may have nothing for this slot, and may be read without any wait.
    yield 'again'
    const from = reader.position
    this.#events = (yield* requests.perform(reader.read())).toReversed()
    return Math.max(0, reader.position - from) + EVENT_BYTES * this.#events.length
  }

  #encode(event: StreamEvent): void {
    const { lsn: position, kind, transaction } = event
    const messages = this.#source.output.encode(event)
    this.#changes = messages.map((data) => ({ position, xid: transaction.xid, data })).reverse()
    this.#count += messages.length
    const isLast = kind === 'commit' || transaction.xid === 0
    if (isLast && this.#count >= this.#source.maxChanges) this.#upTo = transaction.end
  }
}
