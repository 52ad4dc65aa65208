/** A streaming reader of one consumer group in an RDB file. The engine's group-format.ts describes the layout. */
import {
  consumerTimesBytes,
  entriesReadOf,
  GROUP_TIME_BYTES,
  PendingTable,
  StreamTypeWith,
} from '../../engine/values/any/rdb/group-format.ts'
import { DumpError } from '../../engine/values/any/rdb/rdb-reader.ts'
import { ID_SIZE } from '../../engine/values/stream/ids.ts'
import { quoteValue } from '../bad-input.ts'
import { idOf } from '../keys/dump-values.ts'
import type { GroupSource } from '../keys/key-record.ts'
import { damaged, type RdbPrimitives } from './rdb-primitives.ts'

const IDS_AT_ONCE = 4_096

/** `type` is the RDB type of the stream. */
export async function readGroup(primitives: RdbPrimitives, type: number): Promise<GroupSource> {
  const { source } = primitives
  const eachIds = async (use: (ids: Buffer) => void): Promise<void> => {
    for (let left = await primitives.length(); left > 0; left -= IDS_AT_ONCE) {
      use(await source.take(ID_SIZE * Math.min(left, IDS_AT_ONCE)))
    }
  }
  const [name, lastId] = [await primitives.string(), idOf(await primitives.streamId())]
  const entriesRead = type >= StreamTypeWith.counters ? entriesReadOf(await primitives.length()) : null
  const pending = new PendingTable()
  try {
    for (let left = await primitives.length(); left > 0; left--) {
      pending.add(await source.take(ID_SIZE + GROUP_TIME_BYTES), await primitives.length())
    }
    for (let left = await primitives.length(); left > 0; left--) {
      pending.addConsumer(await primitives.string(), await source.take(consumerTimesBytes(type)))
      await eachIds((ids) => pending.assign(ids))
    }
    if (type >= StreamTypeWith.releasedEntries) await eachIds((ids) => pending.release(ids))
    return { name, lastId, entriesRead, consumers: pending.finish(), pending }
  } catch (error) {
    if (!(error instanceof DumpError)) throw error
    throw damaged(
      `the pending entries of consumer group ${quoteValue(name)} do not match those of its consumers`,
    )
  }
}
