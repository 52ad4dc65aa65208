/** Delivery of watch events as JSON, for every transport. */
import type { HistoryEvent, WatchCursor } from '../../../api/watch.ts'
import type { FrontendContext } from '../../context.ts'
import { bytesJson, detailsJson } from './values.ts'

/** Limits on one batch read from the history. */
const TAKE_EVENTS = 500
const TAKE_BYTES = 64 * 1024

type EventJson = Record<string, unknown>

export interface WatchSink {
  hasRoom(): boolean
  send(events: readonly EventJson[]): void
  /** Ends a watch that has fallen behind the history. */
  end(): void
}

/** Returns a function that sends events until none are left or the sink is full: one batch per time slice. */
export function watchPump(frontend: FrontendContext, watch: WatchCursor, sink: WatchSink): () => void {
  let isScheduled = false
  const pump = (): void => {
    if (isScheduled || !sink.hasRoom()) return
    const events = watch.take(TAKE_EVENTS, TAKE_BYTES)
    if (events === 'compacted') {
      sink.send([compactedJson(frontend, watch)])
      return sink.end()
    }
    if (events.length === 0) return
    sink.send(events.map(eventJson))
    isScheduled = true
    frontend.executor.scheduler.enqueue(() => {
      isScheduled = false
      pump()
    })
  }
  return pump
}

function eventJson({ revision, sub, kind, key, item, database, other }: HistoryEvent): EventJson {
  const json: EventJson = { id: `${revision}-${sub}`, event: kind, revision }
  if (key !== null) Object.assign(json, bytesJson('key', key))
  if (item !== null) json.item = detailsJson(item, item.updatedAt)
  if (kind === 'flush' || kind === 'swap') json.database = database
  if (kind === 'swap') json.other_database = other
  return json
}

/** Reports the known leader and the client's position: all earlier events were sent or do not concern it. */
export function progressJson({ executor }: FrontendContext, { revision }: WatchCursor): EventJson {
  const { leader } = executor.position()
  return { id: String(revision), event: 'progress', revision, leader: leader === '' ? null : leader }
}

function compactedJson({ executor }: FrontendContext, { revision }: WatchCursor): EventJson {
  return { id: String(revision), event: 'compacted', revision, oldest: executor.oldestWatchRevision }
}
