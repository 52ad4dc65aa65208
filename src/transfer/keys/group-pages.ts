/**
 * A paged reader for the consumer groups of a stream, from a cluster or Redis. The commands report idle times, from
 * which the absolute times are computed.
 */
import type { Reply } from '../../client/reply.ts'
import { NO_CONSUMER } from '../../engine/values/any/rdb/group-format.ts'
import type { FullConsumer, FullGroup, FullPendingEntry } from '../../engine/values/stream/full-group.ts'
import { idAfter, idText } from '../../engine/values/stream/ids.ts'
import { mapKey } from '../../lib/string-map.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { quoteValue } from '../bad-input.ts'
import { bulkBytes, fieldsIn, itemsOf } from '../restore-missing/collection-copiers.ts'
import { idOf } from './dump-values.ts'
import type { RunCommand } from './key-commands.ts'
import { PART_ENTRIES } from './key-record.ts'

/** The group or the stream was deleted meanwhile. */
const GONE = /^(NOGROUP|WRONGTYPE|ERR no such key)/

/**
 * Yields each group in parts. Its position is read before its pending entries, so an entry that is delivered meanwhile
 * may be delivered again by the copy, but is never skipped.
 */
export async function* pagedGroups(
  ask: RunCommand,
  key: Buffer,
  nowMs: () => number,
): AsyncGenerator<FullGroup> {
  const list = async (...words: readonly (string | Buffer)[]): Promise<readonly Reply[]> => {
    const reply = await ask(words)
    if (reply.kind !== 'error' || GONE.test(reply.text)) return itemsOf(reply)
    const what = `Cannot read the consumer groups of key ${quoteValue(key)}: ${reply.text}`
    throw new CliError(exitCodes.failed, what)
  }
  for (const info of (await list('XINFO', 'GROUPS', key)).map(fieldsIn)) {
    const name = bulkBytes(info.get('name'))
    const lastId = idOf(bulkBytes(info.get('last-delivered-id')))
    const position = { name, lastId, entriesRead: countIn(info.get('entries-read')) }
    const listed = await list('XINFO', 'CONSUMERS', key, name)
    const listedMs = nowMs()
    const consumers = listed.map((reply) => consumerIn(reply, listedMs))
    yield { ...position, consumers, pending: [] }
    const byName = new Map(consumers.map((consumer) => [mapKey(consumer.name), consumer]))
    for (let from: Buffer | null = idOf(); from !== null;) {
      const page = await list('XPENDING', key, name, idText(from), '+', `${PART_ENTRIES}`)
      const pagedMs = nowMs()
      const pending = page.map((reply) => pendingIn(reply, byName, pagedMs))
      yield { ...position, consumers: [...new Set(pending.map(({ consumer }) => consumer))], pending }
      from = pending.length < PART_ENTRIES ? null : idAfter((pending.at(-1) as FullPendingEntry).id)
    }
  }
}

/** Redis before 7.2 does not report `inactive`. */
function consumerIn(reply: Reply, nowMs: number): FullConsumer {
  const info = fieldsIn(reply)
  return {
    name: bulkBytes(info.get('name')),
    seenAt: timeIn(info.get('idle'), nowMs) ?? nowMs,
    activeAt: timeIn(info.get('inactive') ?? info.get('idle'), nowMs),
  }
}

/** Adds to `consumers` one that was created meanwhile, or the unnamed one of the entries that XNACK has released. */
function pendingIn(reply: Reply, consumers: Map<string, FullConsumer>, nowMs: number): FullPendingEntry {
  const [id, owner, idle, deliveries] = itemsOf(reply)
  const name = bulkBytes(owner)
  const deliveredAt = timeIn(idle, nowMs) ?? 0
  const consumer =
    consumers.get(mapKey(name)) ??
    (name.length === 0 ? NO_CONSUMER : { name, seenAt: nowMs, activeAt: nowMs })
  consumers.set(mapKey(name), consumer)
  return { id: idOf(bulkBytes(id)), consumer, deliveredAt, deliveries: countIn(deliveries) ?? 0 }
}

/** Null for a null or negative reply. */
function countIn(reply: Reply | undefined): number | null {
  if (reply?.kind !== 'integer' || reply.value < 0) return null
  return Math.min(Number(reply.value), Number.MAX_SAFE_INTEGER)
}

function timeIn(idle: Reply | undefined, nowMs: number): number | null {
  const idleMs = countIn(idle)
  return idleMs === null ? null : Math.max(0, Math.round(nowMs) - idleMs)
}
