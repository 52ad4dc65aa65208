/** JSON encoding of watch events, for every transport. */
import type { HistoryEvent, WatchCursor } from '../../../api/watch.ts'
import type { FrontendContext } from '../../context.ts'
import { bytesJson, detailsJson } from './values.ts'

/** Limits on one batch read from the history. */
const TAKE_EVENTS = 500
const TAKE_BYTES = 64 * 1024

type EventJson = Record<string, unknown>

export function takeEvents(watch: WatchCursor): ReturnType<WatchCursor['take']> {
  return watch.take(TAKE_EVENTS, TAKE_BYTES)
}

export function eventJson({ revision, sub, kind, key, item, database, other }: HistoryEvent): EventJson {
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

export function compactedJson({ executor }: FrontendContext, { revision }: WatchCursor): EventJson {
  return { id: String(revision), event: 'compacted', revision, oldest: executor.oldestWatchRevision }
}
