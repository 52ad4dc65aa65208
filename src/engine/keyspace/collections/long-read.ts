/**
 * Time-sliced read of a whole hash or set that is too large to read at once (C13). The command throws a LongRead
 * instead of replying. The caller pins the state, supplies the rows of `range` in order and in slices, and takes the
 * reply.
 */
import { bulkReply } from '../../../protocol/reply.ts'
import { FRAME_BYTES, ReplyWriter } from '../../../protocol/reply-writer.ts'
import type { StorageKeyRange } from '../../../sql/rows/storage-keys.ts'
import type { CommandContext } from '../../context.ts'
import type { Row } from '../../state/store.ts'
import { RecordType } from '../records.ts'
import type { Collection } from './collection.ts'
import { eachEntry, HASH_ENTRY, readFieldRest, SET_ENTRY } from './entries.ts'
import { parseRowKey, RowKind } from './row-keys.ts'

/** Which parts of each entry the reply contains, and its type: map, set or array. */
export interface ReplyFormat {
  readonly type: '%' | '~' | '*'
  readonly names: boolean
  readonly values: boolean
}

const NOTHING = Buffer.alloc(0)

/** Throws a LongRead if the collection is too large for one time slice and the caller allows slicing. */
export function throwIfLongRead(context: CommandContext, collection: Collection, format: ReplyFormat): void {
  if (!context.allowsSlicing || collection.head.buckets <= context.collections.shape.sliceRows) return
  throw new LongRead(collection, format, context)
}

export class LongRead {
  readonly range: StorageKeyRange
  /** The approximate size of the reply. */
  readonly bytes: number
  readonly #format: ReplyFormat
  readonly #isHash: boolean
  readonly #nowMs: number
  readonly #stampMs: number
  /** R12, as CommandContext.needsTick: an omitted field has expired by the read's time, but not by the stamp. */
  needsTick = false
  readonly #chunks: Buffer[] = []
  /** Maps a value row to the chunk reserved for it. Value rows sort after all buckets. */
  readonly #late = new Map<number, number>()
  #count = 0

  constructor(
    { type, rows, head }: Collection,
    format: ReplyFormat,
    { nowMs, stampMs }: Pick<CommandContext, 'nowMs' | 'stampMs'>,
  ) {
    this.range = rows.range
    this.bytes = head.bytes + FRAME_BYTES * head.members
    this.#isHash = type === RecordType.hash
    this.#format = format
    this.#nowMs = nowMs
    this.#stampMs = stampMs
  }

  visit({ key, value }: Row): void {
    const { kind, number } = parseRowKey(key)
    if (kind === RowKind.bucket) return this.#visitBucket(value)
    const index = kind === RowKind.value ? this.#late.get(number) : undefined
    if (index !== undefined) this.#chunks[index] = bulkReply(value)
  }

  reply(): Buffer {
    const header = new ReplyWriter(0)
    header.header(this.#format.type, this.#count)
    return Buffer.concat([header.finish(), ...this.#chunks])
  }

  #visitBucket(entries: Buffer): void {
    const { names, values } = this.#format
    const form = this.#isHash ? HASH_ENTRY : SET_ENTRY
    let chunk = new ReplyWriter(2 * entries.length)
    eachEntry(entries, form, (_entries, nameAt, nameEnd, end) => {
      const field = this.#isHash ? readFieldRest(entries.subarray(nameEnd, end)) : null
      if (field !== null && this.#hides(field.expiresAt)) return
      this.#count++
      if (names) chunk.bulk(entries, nameAt, nameEnd)
      if (field === null || !values) return
      if (field.value.bytes !== null) {
        chunk.bulk(field.value.bytes)
      } else {
        this.#chunks.push(chunk.finish(), NOTHING)
        this.#late.set(field.value.row, this.#chunks.length - 1)
        chunk = new ReplyWriter(entries.length)
      }
    })
    this.#chunks.push(chunk.finish())
  }

  #hides(expiresAt: number): boolean {
    if (expiresAt === 0 || expiresAt > this.#nowMs) return false
    if (expiresAt > this.#stampMs) this.needsTick = true
    return true
  }
}
