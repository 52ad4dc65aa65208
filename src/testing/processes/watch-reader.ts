/**
 * Client for GET /v1/watch that resumes on another node from the last event it saw. It records the events and fails if
 * the watch goes backwards or repeats one.
 */
import assert from 'node:assert/strict'
import { type HttpEndpoint, LineStream } from './line-stream.ts'
import { until } from './wait.ts'

export interface SeenEvent {
  readonly id: string
  readonly event: string
  readonly revision: number
  readonly key: string
  readonly value: string | null
}

interface Line {
  readonly id: string
  readonly event: string
  readonly revision: number
  readonly key?: string
  readonly item?: { readonly value?: string }
}

export class WatchReader {
  readonly events: SeenEvent[] = []
  readonly #stream: LineStream
  #lastId: string

  /** Starts after the event `after`, on the node at index `at`. `query` selects the keys. */
  constructor(nodes: readonly HttpEndpoint[], at: number, query: string, after: string) {
    this.#lastId = after
    this.#stream = new LineStream({
      nodes,
      at,
      request: () => ({
        path: `/v1/watch?format=ndjson&${query}`,
        headers: { 'last-event-id': this.#lastId },
      }),
      line: (line: Line) => this.#line(line),
    })
  }

  /** How often it resumed on another node. */
  get resumed(): number {
    return this.#stream.resumed
  }

  close(): void {
    this.#stream.close()
  }

  /** Waits until an event of this revision or a later one has arrived. */
  async reached(revision: number): Promise<void> {
    await until(`a watch to reach revision ${revision}`, () => {
      this.#stream.check()
      return (this.events.at(-1)?.revision ?? 0) >= revision
    })
  }

  #line(line: Line): void {
    assert.notEqual(line.event, 'compacted')
    if (line.event !== 'progress') {
      assert.ok(isAfter(line.id, this.#lastId), `${line.id} came behind ${this.#lastId}`)
      const { id, event, revision, key = '', item } = line
      this.events.push({ id, event, revision, key, value: item?.value ?? null })
    }
    this.#lastId = line.id
  }
}

/** An id without a position within its revision sorts after all events of that revision. */
function isAfter(id: string, last: string): boolean {
  const [revision = 0, sub = Number.POSITIVE_INFINITY] = id.split('-').map(Number)
  const [lastRevision = 0, lastSub = Number.POSITIVE_INFINITY] = last.split('-').map(Number)
  return revision > lastRevision || (revision === lastRevision && sub > lastSub)
}
