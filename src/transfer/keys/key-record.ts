/**
 * Key records: a key in transit between a file and a cluster. Large collections are split into parts to bound memory.
 */

import { parseServerUrl } from '../../client/url.ts'
import type {
  FullConsumer,
  FullGroup,
  FullPendingEntry,
  GroupPosition,
} from '../../engine/values/stream/full-group.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import type { TransferKeyType } from '../options.ts'
import type { CollectionEntry } from '../restore-missing/collection-copiers.ts'

/** Bytes. A string stands for its UTF-8 encoding. */
export type TextOrBytes = string | Buffer
export type TransferCollectionType = Exclude<TransferKeyType, 'string'>

/** The size of a part, which one command can add while staying well within the limits. */
export const PART_ENTRIES = 1_000
const PART_BYTES = 1024 * 1024
/** About what a group, consumer or pending entry takes in a dump, apart from its name. */
const GROUP_ITEM_BYTES = 48

export interface KeyHead {
  readonly position: number
  readonly database: number
  readonly key: TextOrBytes
  /** Unix milliseconds, or 0 for no expiry. */
  readonly expiresAt: number
}

export interface StringRecord extends KeyHead {
  readonly type: 'string'
  readonly value: TextOrBytes
  readonly mediaType: string | null
}

/** A stream's state apart from its entries. */
export interface StreamMetadata {
  readonly lastId: string
  readonly highestDeletedId: string
  readonly added: number
}

export interface PartRecord extends KeyHead {
  readonly type: TransferCollectionType
  /** [element], [member, score], [field, value], [field, value, expiry in ms] or [id, field, value, …]. */
  readonly entries: readonly CollectionEntry[]
  /** The 1-based part number. */
  readonly part: number
  readonly isLast: boolean
  /** Set in the last part of a stream. */
  readonly facts: StreamMetadata | null
  /** The consumer groups of a stream. One that continues in the next part repeats its position there. */
  readonly groups: readonly FullGroup[]
}

/** A consumer group or a part of it, whose pending entries need not be in memory as objects. */
export interface GroupSource extends GroupPosition {
  readonly consumers: readonly FullConsumer[]
  readonly pending: Iterable<FullPendingEntry>
}

interface GroupInPart extends GroupPosition {
  readonly consumers: Set<FullConsumer>
  readonly pending: FullPendingEntry[]
}

export type TransferKey = StringRecord | PartRecord

/** Splits the entries of one collection into parts. */
export class PartSplitter {
  readonly head: KeyHead
  readonly type: TransferCollectionType
  #entries: CollectionEntry[] = []
  #groups: GroupInPart[] = []
  /** The number of groups, consumers and pending entries in `#groups`. */
  #groupItems = 0
  #bytes = 0
  #part = 1

  constructor(head: KeyHead, type: TransferCollectionType) {
    this.head = head
    this.type = type
  }

  /** Returns the parts that are full. */
  add(entries: readonly CollectionEntry[]): PartRecord[] {
    const full: PartRecord[] = []
    for (const entry of entries) {
      if (this.#entries.length === PART_ENTRIES || this.#bytes >= PART_BYTES)
        full.push(this.#take(false, null))
      this.#entries.push(entry)
      this.#bytes += entryBytes(entry)
    }
    return full
  }

  /** Yields the parts that are full. Each part lists the consumers of its pending entries. */
  *addGroup({ consumers, pending, ...position }: GroupSource): Generator<PartRecord> {
    if (this.#isFullOfGroups) yield this.#take(false, null)
    this.#include(position, null)
    for (const consumer of consumers) {
      if (this.#isFullOfGroups) yield this.#take(false, null)
      this.#include(position, consumer)
    }
    for (const entry of pending) {
      if (this.#isFullOfGroups) yield this.#take(false, null)
      this.#include(position, entry.consumer).pending.push(entry)
      // JSON Lines repeat the name of the consumer.
      this.#countGroupItem(entry.consumer.name)
    }
  }

  /** Returns the last part. Only a stream can be empty; any other empty collection yields no key. */
  end(facts: StreamMetadata | null): PartRecord[] {
    return this.#entries.length === 0 && this.type !== 'stream' ? [] : [this.#take(true, facts)]
  }

  get #isFullOfGroups(): boolean {
    return this.#groupItems >= PART_ENTRIES || this.#bytes >= PART_BYTES
  }

  /** Adds the group and the consumer to the current part, unless it has them. */
  #include(position: GroupPosition, consumer: FullConsumer | null): GroupInPart {
    let group = this.#groups.at(-1)
    if (group?.name !== position.name) {
      group = { ...position, consumers: new Set(), pending: [] }
      this.#groups.push(group)
      this.#countGroupItem(group.name)
    }
    if (consumer !== null && !group.consumers.has(consumer)) {
      group.consumers.add(consumer)
      this.#countGroupItem(consumer.name)
    }
    return group
  }

  #countGroupItem(name: Buffer): void {
    this.#groupItems++
    this.#bytes += GROUP_ITEM_BYTES + name.length
  }

  #take(isLast: boolean, facts: StreamMetadata | null): PartRecord {
    const entries = this.#entries
    const groups = this.#groups.map((group) => ({ ...group, consumers: [...group.consumers] }))
    this.#entries = []
    this.#groups = []
    this.#groupItems = 0
    this.#bytes = 0
    return { ...this.head, type: this.type, entries, part: this.#part++, isLast, facts, groups }
  }
}

function entryBytes(entry: CollectionEntry): number {
  return entry.reduce((sum, { length }) => sum + length, 0)
}

/** The approximate size in bytes. */
export function approximateSize(record: TransferKey): number {
  if (record.type === 'string') return record.key.length + record.value.length
  let bytes = record.entries.reduce((sum, entry) => sum + entryBytes(entry) + 32, record.key.length)
  for (const group of record.groups) {
    for (const { name } of [group, ...group.consumers]) bytes += GROUP_ITEM_BYTES + name.length
    bytes += GROUP_ITEM_BYTES * group.pending.length
  }
  return bytes
}

export function isWhole(record: TransferKey): boolean {
  return record.type === 'string' || (record.part === 1 && record.isLast)
}

export function isLast(record: TransferKey): boolean {
  return record.type === 'string' || record.isLast
}

/** Clamps an expiry time to a positive safe integer, since 0 means no expiry. */
export function limitKeyTime(ms: number): number {
  return Math.min(Math.max(ms, 1), Number.MAX_SAFE_INTEGER)
}

export function bytesOf(word: TextOrBytes): Buffer {
  return typeof word === 'string' ? Buffer.from(word) : word
}

/** Throws BadInput if the record exceeds a cluster limit. */
export function checkLimits(record: TransferKey): void {
  const { key, database } = record
  const check = (what: string, word: TextOrBytes, max: number): void => {
    // A UTF-16 code unit takes at most three bytes.
    if (3 * word.length <= max || Buffer.byteLength(word) <= max) return
    const problem = `key ${quoteValue(key)}: ${what} is ${Buffer.byteLength(word)} bytes long; the limit is ${max}`
    throw new BadInput(problem, 'split it, or remove it from the input')
  }
  if (database >= DATABASE_COUNT) {
    throw new BadInput(
      `key ${quoteValue(key)} is in database ${database}, which does not exist in Kvorum`,
      `move it to a database from 0 to ${DATABASE_COUNT - 1}`,
    )
  }
  check('the name', key, limits.keyBytes)
  if (record.type === 'string') return check('the value', record.value, limits.valueBytes)
  const hasNames = record.type !== 'list' && record.type !== 'stream'
  for (const entry of record.entries) {
    if (hasNames) check('a member', entry[0] as Buffer, limits.keyBytes)
    for (const word of entry) check('a value', word, limits.valueBytes)
  }
  for (const { name, consumers } of record.groups) {
    check('the name of a consumer group', name, limits.keyBytes)
    for (const consumer of consumers) check('the name of a consumer', consumer.name, limits.keyBytes)
  }
}

/** The database number in the cluster's URL. */
export function databaseIn({ url, node }: TargetOptions): number {
  const [first = ''] = (url?.[0] ?? (node === undefined ? process.env.KVORUM_URL : '') ?? '').split(',')
  try {
    return parseServerUrl(first.trim()).database
  } catch {
    return 0
  }
}
