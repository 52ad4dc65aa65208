/**
 * Key distribution (M22): the new groups that get each row of an old group when a restore changes the number of shards.
 * Every kind of storage key has a rule here. A row of any other kind fails the restore, because it could be lost.
 */

import { bigEndian32, bigEndian64 } from '../../lib/big-endian.ts'
import { type ByteString, fromByteString } from '../../lib/bytes.ts'
import { codedError } from '../../lib/coded-error.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { groupOfOwner, keySlot, META_GROUP, shardOfSlot } from '../../protocol/shards.ts'
import { kindAt, kinds, ownerAt, ownerIn, suffixStart, tableAt } from '../../sql/rows/storage-keys.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { ownerOfPurge } from '../accounts/user-purge.ts'
import type { KvEngine } from '../engine.ts'
import {
  decodeFileRecord,
  fileKey,
  fileOfChunk,
  fileOfQueueEntry,
  ownerOfLink,
} from '../files/file-records.ts'
import { groupsIdOf, idOf } from '../keyspace/collections/head.ts'
import { collectionAt, fieldOfExpiry, removalOf } from '../keyspace/collections/row-keys.ts'
import { parseExpiryRow } from '../keyspace/expiry-index.ts'
import { COLLECTION_KIND, RECORD_KIND, RECORD_PREFIX_SIZE, userKeyOf } from '../keyspace/keys.ts'
import { KeyRecord, RecordType } from '../keyspace/records.ts'
import { parseDueEntry } from '../owners/retention-queue.ts'
import type { Row } from '../state/store.ts'
import { ownerOfRecord } from '../tables/maintenance/owner-records.ts'

/** The new groups that get a row. */
export type RowGroups = readonly number[]

/** A row whose key does not tell its group follows another row of the old group, which may be absent. */
export interface FollowedRow {
  readonly key: ByteString
  readonly groupsOf: (value: Buffer | null) => RowGroups
}

type KeyRule = (distribution: KeyDistribution, row: Row) => RowGroups | FollowedRow

const SYSTEM = bigEndian32(0)
/** The rows of collectionNotes(). They exist only in the temporary copy of an old shard. */
const NOTES = `${SYSTEM}\xff`
/** All rows of a group, in the order in which to read them: a record precedes the rows that follow its key. */
export const DISTRIBUTED_RANGES = [
  { from: bigEndian32(1), to: null },
  { from: '', to: NOTES },
] as const

const NOWHERE: RowGroups = []
const IN_META_GROUP: RowGroups = [META_GROUP]

const staysInMetaGroup: KeyRule = () => IN_META_GROUP
const copied: KeyRule = ({ successors }) => successors
const dropped: KeyRule = () => NOWHERE

/** By what follows database id 0 in their keys. No name may be a prefix of another. */
const SYSTEM_RULES: Readonly<Record<string, KeyRule>> = {
  '\x01': (it, { key, value }) => it.ofKey(parseExpiryRow(key, value)?.key ?? undeclared(key)),
  // Idempotency keys, scripts and function libraries.
  '\x02': copied,
  '\x03': copied,
  '\x04': copied,
  '\x05': copied,
  '\x06': copied,
  '\x0e': copied,
  // Accounts. The meta group's are the newest, because the outboxes have been delivered to it.
  '\x07': (it) => (it.isShard ? NOWHERE : it.all),
  '\x08': (it, { key }) => it.ofOwner(ownerAt(parseDueEntry(key).keyspace.prefix)),
  '\x09': staysInMetaGroup,
  '\x0aaudit': staysInMetaGroup,
  // M12: the meta group orders the purges in its queue again, and a shard continues those in its own.
  '\x0aerase': (it, { key }) => (it.isShard ? it.ofOwner(ownerOfPurge(key)) : IN_META_GROUP),
  '\x0aoidc': staysInMetaGroup,
  '\x0aresume': copied,
  '\x0atokens': staysInMetaGroup,
  // Leases and topics.
  '\x0b': staysInMetaGroup,
  '\x0c': staysInMetaGroup,
  '\x0d': staysInMetaGroup,
  '\x14': staysInMetaGroup,
  '\x30c': (it, { key }) => it.followingFile(fileOfChunk(key)),
  '\x30f': (it, { value }) => it.ofFile(value),
  '\x30l': (it, { key }) => it.ofOwner(ownerOfLink(key)),
  '\x30q': (it, { key }) => it.followingFile(fileOfQueueEntry(key)),
  '\x30s': copied,
  '\x40': (it, { key }) => it.followingCollection(removalOf(key).id),
  '\x41': (it, { key }) => it.followingCollection(fieldOfExpiry(key).id),
  // Replies of closed sessions, catalog records that every group has applied, and delivered outbox items.
  '\x42': dropped,
  '\x50': dropped,
  '\x51': dropped,
  // L11: the restore has merged or dropped all layers, so a block that remains would hold lost rows.
  '\x60': (_it, { key }) => {
    throw codedError('CORRUPT', `a block of a layer is left: ${fromByteString(key).toString('hex')}`)
  },
  // The replication log.
  '\x61': staysInMetaGroup,
  '\x62': staysInMetaGroup,
  // Stored locks. The restore has ended their holders.
  '\x63': dropped,
}
const SYSTEM_KINDS = Object.entries(SYSTEM_RULES).map(([kind, rule]) => ({ prefix: SYSTEM + kind, rule }))

const DATABASE_RULES: Readonly<Record<string, KeyRule>> = {
  [RECORD_KIND]: (it, { key }) => it.ofKey(userKeyOf(key)),
  [COLLECTION_KIND]: (it, { key }) => it.followingCollection(collectionAt(key)),
}

const ownerInPrefix: KeyRule = (it, { key }) => it.ofKeyspace(key)
const ownerInSuffix: KeyRule = (it, { key }) => it.ofOwner(ownerOfRecord(key))

/** For USER and STREAM tables. The records of other tables stay in the meta group. */
const TABLE_RULES: Readonly<Record<keyof typeof kinds, KeyRule>> = {
  row: ownerInPrefix,
  change: ownerInPrefix,
  facts: ownerInPrefix,
  deleted: ownerInPrefix,
  index: ownerInPrefix,
  file: ownerInSuffix,
  folder: ownerInSuffix,
  counts: ownerInSuffix,
  unwritten: ownerInSuffix,
  due: ownerInSuffix,
}
const TABLE_KINDS = new Map<number, KeyRule>(
  Object.entries(TABLE_RULES).map(([name, rule]) => [kinds[name as keyof typeof kinds], rule]),
)

export class KeyDistribution {
  readonly isShard: boolean
  readonly all: RowGroups
  /** The new groups that start from this old one. */
  readonly successors: RowGroups
  readonly #engine: KvEngine
  readonly #count: number
  readonly #databases: ReadonlySet<number>
  /** An owner's rows are adjacent, so the last answer is usually the next one. */
  #last: { readonly prefix: ByteString; readonly groups: RowGroups } | null = null

  /** `engine` is that of the old group, and `count` the new number of shards. */
  constructor(engine: KvEngine, count: number) {
    const { sharding } = engine
    this.#engine = engine
    this.#count = count
    this.isShard = sharding.isShard
    this.all = Array.from({ length: count + 1 }, (_, group) => group)
    this.successors = this.all.filter(
      (group) => predecessorOf(group, count, sharding.count) === sharding.group,
    )
    this.#databases = new Set(Array.from({ length: DATABASE_COUNT }, (_, at) => engine.physicalDatabase(at)))
  }

  /** Throws UNSUPPORTED if the row's kind has no rule. */
  groupsOf(row: Row): RowGroups | FollowedRow {
    return (this.#ruleOf(row.key) ?? undeclared(row.key))(this, row)
  }

  #ruleOf(key: ByteString): KeyRule | undefined {
    const id = tableAt(key)
    if (id === 0) return SYSTEM_KINDS.find(({ prefix }) => key.startsWith(prefix))?.rule
    if (this.#databases.has(id)) return DATABASE_RULES[key.charAt(RECORD_PREFIX_SIZE - 1)]
    const table = this.#engine.tables.definitions.tableById(id)
    // Ids are never reused, so nothing can read what is left of a dropped table.
    if (table === null) return dropped
    const rule = TABLE_KINDS.get(kindAt(key))
    return rule === undefined || isOwned(table) ? rule : staysInMetaGroup
  }

  isOfTable(key: ByteString): boolean {
    return this.#engine.tables.definitions.tableById(tableAt(key)) !== null
  }

  /** Whether the row is the record of a Redis Cluster key. */
  isClusterKey(key: ByteString): boolean {
    return this.isShard && key[RECORD_PREFIX_SIZE - 1] === RECORD_KIND && this.#databases.has(tableAt(key))
  }

  /**
   * The rows of a collection have its id instead of its key. These notes map one to the other. They are stored in the
   * old group, because there may be too many for memory.
   */
  collectionNotes({ key, value }: Row): Row[] {
    const record = this.isClusterKey(key) ? new KeyRecord(value) : null
    if (record === null || record.type === RecordType.string) return []
    const ids = [idOf(record), record.type === RecordType.stream ? groupsIdOf(record) : 0]
    const groups = Buffer.from(this.ofKey(userKeyOf(key)))
    return ids.filter((id) => id !== 0).map((id) => ({ key: NOTES + bigEndian64(id), value: groups }))
  }

  /** A collection without a note has been deleted, and only awaits its GC. */
  followingCollection(id: number): RowGroups | FollowedRow {
    if (!this.isShard) return IN_META_GROUP
    return { key: NOTES + bigEndian64(id), groupsOf: (note) => [...(note ?? NOWHERE)] }
  }

  followingFile(id: string): FollowedRow {
    return { key: fileKey(id), groupsOf: (record) => (record === null ? NOWHERE : this.ofFile(record)) }
  }

  /** A staged file has no owner. Its upload has ended, so any group's GC can remove it. */
  ofFile(record: Buffer): RowGroups {
    const { table, owner } = decodeFileRecord(record)
    return table === 0 ? this.successors.slice(0, 1) : this.ofOwner(ownerIn(owner))
  }

  ofKey(key: Buffer): RowGroups {
    return this.isShard ? [shardOfSlot(keySlot(key), this.#count)] : IN_META_GROUP
  }

  ofOwner(owner: string): RowGroups {
    return owner === '' ? IN_META_GROUP : [groupOfOwner(owner, this.#count)]
  }

  ofKeyspace(key: ByteString): RowGroups {
    if (this.#last === null || !key.startsWith(this.#last.prefix))
      this.#last = { prefix: key.slice(0, suffixStart(key) - 1), groups: this.ofOwner(ownerAt(key)) }
    return this.#last.groups
  }
}

/** The old group from which a new one starts. M2 splits each old shard's slots into adjacent new shards. */
export function predecessorOf(group: number, count: number, oldCount: number): number {
  return Math.ceil((group * oldCount) / count)
}

function undeclared(key: ByteString): never {
  const start = fromByteString(key.slice(0, 16)).toString('hex')
  throw codedError(
    'UNSUPPORTED',
    `no rule assigns the storage key ${start} to a shard. Restore without --shards`,
  )
}
