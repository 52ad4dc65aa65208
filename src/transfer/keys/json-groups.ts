/**
 * Consumer groups in JSON Lines. Times are Unix milliseconds. A pending entry is an array of its ID, its consumer, the
 * time of its last delivery and the number of deliveries. A group continues on later lines under the same name.
 */
import {
  type FullConsumer,
  type FullGroup,
  type FullPendingEntry,
  GROUP_TIME_MAX,
} from '../../engine/values/stream/full-group.ts'
import { idText } from '../../engine/values/stream/ids.ts'
import { exactNumber, isJsonObject, type Json, writeJson } from '../../lib/exact-json.ts'
import { mapKey } from '../../lib/string-map.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { idInText, wordIn } from './json-words.ts'
import { jsonWord } from './key-commands.ts'

const FORMS = {
  'list of groups': '[{"name": "workers", "last_id": "0-0"}]',
  group: '{"name": "workers", "last_id": "7-0", "entries_read": 2, "consumers": […], "pending": […]}',
  consumer: '{"name": "ann", "seen_at": 1700000000000, "active_at": null}',
  'pending entry': '["7-0", "ann", 1700000000000, 1], with ascending IDs and a consumer of the same line',
} as const

export function groupJson({ name, lastId, entriesRead, consumers, pending }: FullGroup): object {
  return {
    name: jsonWord(name),
    last_id: idText(lastId),
    entries_read: entriesRead,
    consumers: consumers.map((one) => ({
      name: jsonWord(one.name),
      seen_at: one.seenAt,
      active_at: one.activeAt,
    })),
    pending: pending.map((one) => [
      idText(one.id),
      jsonWord(one.consumer.name),
      one.deliveredAt,
      one.deliveries,
    ]),
  }
}

export function groupsInJson(json: Json): FullGroup[] {
  return Array.isArray(json) ? json.map(groupIn) : invalid('list of groups', json)
}

function groupIn(json: Json): FullGroup {
  const wrong = (): never => invalid('group', json)
  const {
    name,
    last_id,
    entries_read = null,
    consumers = [],
    pending = [],
    ...rest
  } = isJsonObject(json) ? json : wrong()
  if (name === undefined || typeof last_id !== 'string' || Object.keys(rest).length > 0) return wrong()
  if (!Array.isArray(consumers) || !Array.isArray(pending)) return wrong()
  const byName = new Map(consumers.map(consumerIn).map((consumer) => [mapKey(consumer.name), consumer]))
  const entries: FullPendingEntry[] = []
  for (const item of pending) entries.push(pendingIn(item, byName, entries.at(-1)))
  return {
    name: wordIn(name),
    lastId: idInText(last_id),
    entriesRead: entries_read === null ? null : (countIn(entries_read) ?? wrong()),
    consumers: [...byName.values()],
    pending: entries,
  }
}

function consumerIn(json: Json): FullConsumer {
  const wrong = (): never => invalid('consumer', json)
  const { name, seen_at, active_at = null, ...rest } = isJsonObject(json) ? json : wrong()
  if (name === undefined || Object.keys(rest).length > 0) return wrong()
  return {
    name: wordIn(name),
    seenAt: countIn(seen_at, GROUP_TIME_MAX) ?? wrong(),
    activeAt: active_at === null ? null : (countIn(active_at, GROUP_TIME_MAX) ?? wrong()),
  }
}

function pendingIn(
  json: Json,
  consumers: ReadonlyMap<string, FullConsumer>,
  previous: FullPendingEntry | undefined,
): FullPendingEntry {
  const wrong = (): never => invalid('pending entry', json)
  const [text, name, time, deliveries] = Array.isArray(json) && json.length === 4 ? json : wrong()
  const id = idInText(`${wordIn(text)}`)
  if (previous !== undefined && id.compare(previous.id) <= 0) return wrong()
  return {
    id,
    consumer: consumers.get(mapKey(wordIn(name))) ?? wrong(),
    deliveredAt: countIn(time, GROUP_TIME_MAX) ?? wrong(),
    deliveries: countIn(deliveries) ?? wrong(),
  }
}

function countIn(json: Json | undefined, max = Number.MAX_SAFE_INTEGER): number | null {
  const number = exactNumber(json)
  return number !== null && Number.isInteger(number) && number >= 0 && number <= max ? number : null
}

function invalid(what: keyof typeof FORMS, json: Json): never {
  throw new BadInput(`${quoteValue(writeJson(json))} is not a valid ${what}`, FORMS[what])
}
