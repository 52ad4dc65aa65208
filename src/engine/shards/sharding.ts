/**
 * Sharding state: which group an engine belongs to, and how far the catalog log (M7) and the outboxes (M13) have come.
 * It is replicated state. Changes since commit() can be rolled back (R2). Without shards it is not saved.
 */

import { must } from '../../lib/assert.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import { type GroupIdentity, META_GROUP } from '../../protocol/shards.ts'
import {
  NO_CONFIGURATION,
  NO_PLACEMENT,
  type Placement,
  readPlacement,
  readShardConfiguration,
  type ShardConfiguration,
  writePlacement,
  writeShardConfiguration,
} from './placement.ts'
import { ShardTaskList } from './task-list.ts'

export const DIGEST_SIZE = 32

/** A position in the catalog log. */
export interface CatalogPosition {
  /** The number of a record; 0 before the first. */
  readonly version: number
  /** The size of all records up to that one, including deleted ones. */
  readonly bytes: number
}

/** A group's last record. */
export interface CatalogHead extends CatalogPosition {
  readonly digest: Buffer
  /** The cluster version that the records have reached. */
  readonly level: number
}

/** What a relay reports. The meta group ignores each part that is not newer than the one that it has. */
export interface ShardStatus extends CatalogPosition {
  readonly configuration: ShardConfiguration
}

/** What the meta group knows about a shard. */
export interface ShardReport extends ShardStatus {
  /** The number of the last outbox item that the meta group has received. */
  readonly delivered: number
}

/** An outbox holds the items after `trimmed`, up to `last`. */
export interface OutboxRange {
  readonly trimmed: number
  /** The size of all items that have been trimmed. */
  readonly trimmedBytes: number
  readonly last: number
  readonly bytes: number
}

interface Values {
  readonly head: CatalogHead
  readonly deleted: CatalogPosition
  readonly placement: Placement
  readonly reports: readonly ShardReport[]
  readonly outbox: OutboxRange
}

const START: CatalogPosition = { version: 0, bytes: 0 }
const NO_REPORT: ShardReport = { ...START, configuration: NO_CONFIGURATION, delivered: 0 }
const INITIAL: Values = {
  head: { ...START, digest: Buffer.alloc(DIGEST_SIZE), level: 0 },
  deleted: START,
  placement: NO_PLACEMENT,
  reports: [],
  outbox: { trimmed: 0, trimmedBytes: 0, last: 0, bytes: 0 },
}

/** The read-only part of Sharding, for code outside the engine. */
export type ShardingView = Readonly<
  Pick<
    Sharding,
    | 'group'
    | 'count'
    | 'isShard'
    | 'hasShards'
    | 'version'
    | 'head'
    | 'deleted'
    | 'placement'
    | 'reports'
    | 'reportOf'
    | 'reportedByAll'
    | 'outbox'
    | 'lastAddedItem'
    | 'onChange'
  >
> & { readonly tasks: Pick<ShardTaskList, 'all' | 'of'> }

export class Sharding implements GroupIdentity {
  group = META_GROUP
  count = 0
  /** The last outbox item of the write that was applied last; 0 if that write added none. It is not saved. */
  lastAddedItem = 0
  readonly tasks = new ShardTaskList()
  #values = INITIAL
  #committed = INITIAL
  #announced = INITIAL
  readonly #listeners = new Set<() => void>()

  get isShard(): boolean {
    return this.group !== META_GROUP
  }

  /** Whether this is the meta group of a sharded cluster. */
  get hasShards(): boolean {
    return this.count > 0 && this.group === META_GROUP
  }

  /** The catalog version. A record that the executing command stores gets the next number. */
  get version(): number {
    return this.#values.head.version
  }

  get head(): CatalogHead {
    return this.#values.head
  }

  /** In the meta group: the last record that has been deleted. */
  get deleted(): CatalogPosition {
    return this.#values.deleted
  }

  get placement(): Placement {
    return this.#values.placement
  }

  /** In the meta group: shard K is at index K - 1. */
  get reports(): readonly ShardReport[] {
    return this.#values.reports
  }

  reportOf(shard: number): ShardReport {
    return must(this.reports[shard - 1], 'report of a shard')
  }

  /** In the meta group: the last record that every shard has reported. */
  get reportedByAll(): CatalogPosition {
    return this.reports.reduce<CatalogPosition>(
      (low, one) => (one.version < low.version ? one : low),
      this.head,
    )
  }

  /** The state before the executing command. */
  get committed(): Values {
    return this.#committed
  }

  get outbox(): OutboxRange {
    return this.#values.outbox
  }

  /**
   * Calls `listener` after a command or a Raft snapshot has changed this state. That may be in the middle of an entry,
   * so the listener must defer its work. The returned function removes it.
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  assign({ group, count }: GroupIdentity): void {
    this.group = group
    this.count = count
    this.update({ reports: new Array(this.isShard ? 0 : count).fill(NO_REPORT) })
    this.commit()
  }

  /** M22: starts over as a group of a new cluster, in which every group has the catalog up to `head`. */
  beginAt(identity: GroupIdentity, head: CatalogHead): void {
    const position = { version: head.version, bytes: head.bytes }
    this.#values = { ...INITIAL, head, deleted: identity.group === META_GROUP ? position : START }
    this.assign(identity)
    this.update({ reports: this.reports.map((report) => ({ ...report, ...position })) })
    this.commit()
  }

  /** A restored cluster has other members and other logs, so its shards report their status again. */
  beginAfterRestore(): void {
    this.tasks.forgetExports()
    this.update({ reports: this.reports.map((report) => ({ ...report, configuration: NO_CONFIGURATION })) })
    this.commit()
  }

  /** M23: the meta group believes only what the surviving replica of a shard has. */
  resetReport({ group, head: { version, bytes }, outbox: { trimmed, last } }: Sharding): void {
    const delivered = Math.min(Math.max(this.reportOf(group).delivered, trimmed), last)
    this.updateReport(group, { version, bytes, delivered })
    this.commit()
  }

  /** M23: begins the open backfills of `meta` again under the next record's number, so that no old result counts. */
  restartBackfills(meta: Sharding): void {
    const open = [...meta.tasks.all].filter(({ kind }) => kind === 'backfill')
    const waiting = this.reports.map((_report, at) => at + 1)
    for (const task of [...this.tasks.all]) if (task.kind === 'backfill') this.tasks.delete(task)
    for (const { kind, tableId } of open) this.tasks.put({ kind, tableId, record: meta.version + 1, waiting })
    this.commit()
  }

  update(values: Partial<Values>): void {
    this.#values = { ...this.#values, ...values }
  }

  updateReport(shard: number, report: Partial<ShardReport>): void {
    this.update({ reports: this.reports.with(shard - 1, { ...this.reportOf(shard), ...report }) })
  }

  commit(): void {
    this.#committed = this.#values
    this.tasks.commit()
  }

  rollBack(): void {
    this.#values = this.#committed
    this.tasks.rollBack()
  }

  /** Called after each write, and after load(). */
  announce(): void {
    const { last } = this.#committed.outbox
    this.lastAddedItem = last === this.#announced.outbox.last ? 0 : last
    if (this.#announced === this.#committed) return
    this.#announced = this.#committed
    for (const listener of this.#listeners) listener()
  }

  save(writer: ByteWriter): void {
    const { head, deleted, placement, reports, outbox } = this.#values
    writer.u32(this.group)
    writer.u32(this.count)
    this.tasks.save(writer)
    writePosition(writer, head)
    writer.raw(head.digest)
    writer.u32(head.level)
    writePosition(writer, deleted)
    writePlacement(writer, placement)
    writer.list(reports, (report) => {
      writeShardStatus(writer, report)
      writer.u64(report.delivered)
    })
    for (const number of [outbox.trimmed, outbox.trimmedBytes, outbox.last, outbox.bytes]) writer.u64(number)
  }

  load(reader: ByteReader): void {
    this.group = reader.u32()
    this.count = reader.u32()
    this.tasks.load(reader)
    this.#values = {
      head: { ...readPosition(reader), digest: Buffer.from(reader.raw(DIGEST_SIZE)), level: reader.u32() },
      deleted: readPosition(reader),
      placement: readPlacement(reader),
      reports: reader.list(() => ({ ...readShardStatus(reader), delivered: reader.u64() })),
      outbox: { trimmed: reader.u64(), trimmedBytes: reader.u64(), last: reader.u64(), bytes: reader.u64() },
    }
    this.commit()
  }
}

export function writeShardStatus(writer: ByteWriter, status: ShardStatus): void {
  writePosition(writer, status)
  writeShardConfiguration(writer, status.configuration)
}

export function readShardStatus(reader: ByteReader): ShardStatus {
  return { ...readPosition(reader), configuration: readShardConfiguration(reader) }
}

function writePosition(writer: ByteWriter, { version, bytes }: CatalogPosition): void {
  writer.u64(version)
  writer.u64(bytes)
}

function readPosition(reader: ByteReader): CatalogPosition {
  return { version: reader.u64(), bytes: reader.u64() }
}
