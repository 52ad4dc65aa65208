/**
 * StoredSizes: the disk space of tables, indexes, topics and Redis databases, for `system.sizes` and PostgreSQL's size
 * functions. The stores estimate it without I/O. One replica of each group counts, and it is this node's if it has one.
 */

import type { Group } from '../../api/group.ts'
import { topicRange } from '../../engine/topics/topic-keys.ts'
import { bigEndian32 } from '../../lib/big-endian.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import {
  INDEX_SIZE,
  kinds,
  OWNER_END,
  TABLE_SIZE,
  TableKeyspace,
  tableRange,
} from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { QueryHost } from '../host.ts'
import { type ShardFacts, shardFact } from '../shards/shard-facts.ts'

export const PAGE_BYTES = 8_192
/** The part of a table that belongs to no declared index. The other parts have the ids of their indexes. */
export const ROWS_PART = -1
/** Rows are stored in the order of the primary key, so it has entries of its own only in a companion. */
const PRIMARY_KEY_PART = 0

/** Bytes by the name or number of a part. Empty parts are left out. */
type Parts = Record<string, number>

export const FILES_PART = 'uploaded files'
/** Each part of the system rows begins at this kind byte (docs/internals/engine.md), and ends where the next begins. */
const SYSTEM_PARTS: readonly (readonly [number, string | null])[] = [
  [0x01, 'TTL index'],
  [0x02, 'idempotency keys'],
  [0x04, 'other'],
  [0x09, 'audit log'],
  [0x0a, 'other'],
  // Topics are measured one by one.
  [0x14, null],
  [0x15, 'other'],
  [0x30, FILES_PART],
  [0x31, 'other'],
  [0x41, 'TTL index'],
  [0x42, 'other'],
  [0x60, 'large transactions'],
  [0x61, 'replication slots'],
  [0x63, 'large transactions'],
  [0x64, 'other'],
  [0xff, null],
]

export const GROUP_SIZES = shardFact('sizes', ({ group }) => {
  const owned = group.state.tables.definitions.tables.filter(isOwned)
  const tables: Record<number, Parts> = Object.fromEntries(owned.map((t) => [t.id, tableParts(group, t)]))
  return { tables, redis: redisParts(group), system: systemParts(group) }
})

/** It measures each table once, so it must not outlive a statement. All sizes are rounded up to whole pages. */
export class StoredSizes {
  readonly #host: QueryHost
  readonly #shards: () => ShardFacts
  readonly #tables = new Map<number, Parts | null>()

  /** `shards` must have gathered GROUP_SIZES, or the sizes that depend on other nodes are null. */
  constructor(host: QueryHost, shards: () => ShardFacts) {
    this.#host = host.hosts.meta
    this.#shards = shards
  }

  /** `part` is ROWS_PART or the id of an index. Null if a shard has not answered. */
  ofTable(table: TableDefinition, part: number): number | null {
    let parts = this.#tables.get(table.id)
    if (parts === undefined) {
      parts = isOwned(table)
        ? this.#inAllGroups(
            (group) => tableParts(group, table),
            ({ tables }) => tables[table.id] ?? {},
          )
        : tableParts(this.#host.group, table)
      // A query computes its constants again once it has asked the shards.
      if (parts !== null) this.#tables.set(table.id, parts)
    }
    return parts && inPages(parts[part] ?? 0)
  }

  ofTopic(oid: number): number {
    return inPages(this.#host.group.sizeOf(topicRange(oid)))
  }

  /** The Redis databases or the system rows that take space. Without a shard's answer, only the names are known. */
  ofKind(kind: 'redis' | 'system'): (readonly [string, number | null])[] {
    const measure = kind === 'redis' ? redisParts : systemParts
    const parts = this.#inAllGroups(measure, (answer) => answer[kind])
    if (parts === null) return Object.keys(measure(this.#host.group)).map((name) => [name, null])
    return Object.entries(parts).map(([name, bytes]) => [name, inPages(bytes)])
  }

  #inAllGroups(
    local: (group: Group) => Parts,
    remote: (answer: ReturnType<typeof GROUP_SIZES.of>) => Parts,
  ): Parts | null {
    const { hosts } = this.#host
    const all: Parts[] = []
    for (const outcome of this.#shards().remote(GROUP_SIZES)) {
      if (outcome.kind === 'error') return null
      all.push(remote(outcome.answer))
    }
    for (const { group } of hosts.all) if (hosts.serving(group.id)) all.push(local(group))
    const sum: Parts = {}
    for (const parts of all) for (const [part, bytes] of Object.entries(parts)) add(sum, part, bytes)
    return sum
  }
}

function inPages(bytes: number): number {
  return PAGE_BYTES * Math.ceil(bytes / PAGE_BYTES)
}

function add(parts: Parts, part: string | number, bytes: number): void {
  if (bytes > 0) parts[part] = (parts[part] ?? 0) + bytes
}

/** A companion counts toward its declared index. The hidden index of a foreign key counts toward the rows. */
function tableParts(group: Group, table: TableDefinition): Parts {
  const indexes = table.indexes.filter(({ state }) => state !== 'dropped').sort((a, b) => a.id - b.id)
  const partOf = new Map(indexes.map((it) => [it.id, it.companionOf ?? (it.isHidden ? ROWS_PART : it.id)]))
  const parts: Parts = {}
  if (!isOwned(table)) {
    const keyspace = TableKeyspace.of(table, '')
    add(parts, ROWS_PART, group.sizeOf({ from: keyspace.prefix, to: keyspace.range(kinds.index).from }))
    for (const [id, part] of partOf)
      add(parts, part, group.sizeOf({ from: keyspace.index(id), to: keyspace.index(id + 1) }))
  } else if (indexes.length === 0) add(parts, ROWS_PART, group.sizeOf(tableRange(table.id)))
  else {
    // Each owner's index entries follow its rows, so the total is divided as a sample of the table is.
    const sample: Parts = {}
    const ids = [...partOf.keys()]
    const total = group.sizeOf(tableRange(table.id), (bound, bytes) =>
      add(sample, partOf.get(indexBefore(bound, ids)) ?? ROWS_PART, bytes),
    )
    const sampled = Object.values(sample).reduce((sum, bytes) => sum + bytes, 0)
    for (const [part, bytes] of Object.entries(sample))
      add(parts, part, Math.round((total * bytes) / sampled))
  }
  // A few rows may lie within a block that counts for another range.
  if (group.state.tables.rowsOf(table.id) > 0)
    for (const part of [ROWS_PART, PRIMARY_KEY_PART, ...partOf.values()]) parts[part] ??= 1
  return parts
}

/**
 * The index of the record before `bound`, or 0 if that is no index entry. A bound ends with the first byte in which
 * the next key differs, so a short one lies between two owners, two kinds or two indexes. `ids` are ascending.
 */
function indexBefore(bound: ByteString, ids: readonly number[]): number {
  const ownerEnd = bound.indexOf(OWNER_END, TABLE_SIZE)
  const kindAt = ownerEnd + OWNER_END.length
  if (ownerEnd < 0 || bound.length === kindAt) return ids.at(-1) ?? 0
  const suffix = bound.slice(kindAt + 1)
  if (bound.charCodeAt(kindAt) !== kinds.index || suffix === '') return 0
  const id = suffix.charCodeAt(0) * 256 + (suffix.charCodeAt(1) || 0)
  return suffix.length > INDEX_SIZE ? id : (ids.findLast((other) => other < id) ?? 0)
}

function redisParts(group: Group): Parts {
  const parts: Parts = {}
  for (let database = 0; database < DATABASE_COUNT; database++)
    add(parts, `db${database}`, group.sizeOf(tableRange(group.state.physicalDatabase(database))))
  for (const { database } of group.state.keyspace()) parts[`db${database}`] ??= 1
  return parts
}

function systemParts(group: Group): Parts {
  const parts: Parts = {}
  const keyOf = (kind = 0): ByteString => bigEndian32(0) + String.fromCharCode(kind)
  for (const [at, [kind, name]] of SYSTEM_PARTS.entries())
    if (name !== null)
      add(parts, name, group.sizeOf({ from: keyOf(kind), to: keyOf(SYSTEM_PARTS[at + 1]?.[0]) }))
  return parts
}
