/** FullStream: an entire stream in memory. DUMP, RESTORE, COPY and MOVE work with it. */
import type { CommandContext } from '../../context.ts'
import { Collection } from '../../keyspace/collections/collection.ts'
import { longText, textsOf } from '../../keyspace/collections/entries.ts'
import { RecordType } from '../../keyspace/records.ts'
import type { StreamEntry } from './entries.ts'
import { type FullGroup, mergeGroups, readFullGroups } from './full-group.ts'
import { ID_SIZE } from './ids.ts'

export interface FullStream {
  readonly type: 'stream'
  readonly lastId: Buffer
  readonly highestDeletedId: Buffer
  /** The number of entries ever added. */
  readonly added: number
  readonly entries: readonly StreamEntry[]
  readonly groups: readonly FullGroup[]
}

export function readFullStream(context: CommandContext, { head, order, rows, work }: Collection): FullStream {
  work.objects(3 * order.length)
  const { lastId, highestDeletedId, added } = head
  const found: Buffer[] = []
  order.each(0, order.length, (entries, at, end) => found.push(entries.subarray(at, end)))
  const texts = textsOf(rows, found, ID_SIZE)
  const entries = found.map((entry, i) => ({ id: entry.subarray(0, ID_SIZE), packed: texts[i] as Buffer }))
  return { type: 'stream', lastId, highestDeletedId, added, entries, groups: readFullGroups(context, head) }
}

/** Builds an unsaved stream under a new collection id. */
export function makeStream(
  context: CommandContext,
  key: Buffer,
  { lastId, highestDeletedId, added, entries, groups }: FullStream,
): Collection {
  const stream = new Collection(context, key, RecordType.stream, null)
  Object.assign(stream.head, { lastId, highestDeletedId, added })
  mergeGroups(context, stream.head, groups)
  if (entries.length === 0) return stream
  const parts = entries.flatMap(({ id, packed }) => [id, longText(stream.rows, packed)])
  stream.order.fill(Buffer.concat(parts), entries.length)
  return stream
}
