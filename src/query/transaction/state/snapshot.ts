/**
 * TransactionSnapshot (P17): the state that all statements of a repeatable read or serializable transaction see.
 * Between statements it counts as a paused query, so it is released when another query needs the room. An
 * exported one is not (D6).
 */

import type { Principal } from '../../../api/execute.ts'
import { PROVISIONAL_SEQ } from '../../../engine/layers/layer-format.ts'
import type { SnapshotCheck } from '../../../engine/write-plans/write-context.ts'
import type { WriteSet } from '../../../engine/write-plans/write-set.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { Clock, Timer } from '../../../lib/clock.ts'
import { limits } from '../../../protocol/limits.ts'
import { isSameTable } from '../../../sql/ddl/create-table.ts'
import type { SchemaDraft } from '../../../sql/ddl/schema-draft.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { IdSnapshot } from '../../../sql/expression/lock-access.ts'
import { MAX_READ_RANGES } from '../../../sql/planner/costs.ts'
import { seqOf } from '../../../sql/rows/row-codec.ts'
import { type StorageKeyRange, tableAt, tableRange } from '../../../sql/rows/storage-keys.ts'
import type { Definitions, IndexDefinition, TableDefinition } from '../../../sql/schema/definition.ts'
import { looksSame } from '../../../sql/schema/final-definition.ts'
import { isGateway } from '../../../sql/schema/gateway-expressions.ts'
import { parentOf } from '../../../sql/schema/partitions.ts'
import type { TableReads } from '../../../sql/write-format/commit-request.ts'
import type { PinnedState } from '../../../storage/lsm/types.ts'
import type { PausedQueries, PausedQuery } from '../../runtime/paused-queries.ts'
import type { ReadableState } from '../../scans/keyspace-guard.ts'
import type { ReadDeps } from '../../scans/reads.ts'
import type { SnapshotSource } from '../../scans/snapshot-source.ts'

export class TransactionSnapshot implements PausedQuery {
  readonly hasSnapshot = true
  readonly heldBytes = 0
  readonly definitions: Definitions
  readonly lastSeq: number
  /** D6: it has exactly the transactions of the replication log that end by this position. */
  readonly logEnd: number
  readonly ids: IdSnapshot
  readonly rowCounts: ReadonlyMap<number, number>
  /** D6: set if the transaction has exported or imported it. */
  readonly exportedName: string | undefined
  /** Null under repeatable read. */
  readonly reads: ReadLog | null
  /** Null once it is released. */
  #source: SnapshotSource | null
  readonly #paused: PausedQueries
  readonly #clock: Clock
  readonly #principal: Principal
  #readers = 0
  #timer: Timer | null = null

  constructor(
    { host, reads }: ReadDeps,
    source: SnapshotSource,
    principal: Principal,
    isSerializable: boolean,
  ) {
    this.definitions = source.definitions
    this.lastSeq = source.lastSeq
    this.logEnd = source.logEnd
    this.ids = source.ids
    this.rowCounts = source.rowCounts
    this.exportedName = source.exportedName
    this.reads = isSerializable ? new ReadLog() : null
    this.#source = source
    this.#paused = reads.paused
    this.#clock = host.clock
    this.#principal = principal
    this.#pause()
  }

  get isSerializable(): boolean {
    return this.reads !== null
  }

  /** Lends the state to one query, which must call close(). Null if it has been released. */
  open(): PinnedState | null {
    if (this.#source === null) return null
    if (this.#readers++ === 0) this.#resume()
    return this.#source.state
  }

  close(): void {
    if (--this.#readers === 0 && this.#source !== null) this.#pause()
  }

  /** Throws SqlFailure unless `row`, the newest version, is the transaction's own or is in the snapshot. */
  observe(storageKey: ByteString, row: Buffer | null): void {
    if (row === null) throw new SqlFailure('CONCURRENT_UPDATE', ['delete'])
    this.checkUnchanged(row)
    this.reads?.addKey(storageKey)
  }

  checkUnchanged(row: Buffer): void {
    const seq = seqOf(row)
    if (seq > this.lastSeq && seq < PROVISIONAL_SEQ) throw new SqlFailure('CONCURRENT_UPDATE', ['update'])
  }

  /** Throws SqlFailure unless `draft`, which has just replaced these tables, can be overlaid on the snapshot. */
  checkDraft(draft: SchemaDraft, applied: Definitions, replaced: readonly { readonly id: number }[]): void {
    if (
      draft.overSnapshot(this.definitions, this.rowCounts) === null ||
      this.#hasNewerPartitioning(applied, replaced)
    )
      throw new SqlFailure('CONCURRENT_UPDATE', ['schema change'])
  }

  /**
   * F23: a transaction sees the tables that it replaces as they are now, and the others as in its snapshot. A parent
   * and its partitions would no longer match if their columns or bounds had changed in between.
   */
  #hasNewerPartitioning(applied: Definitions, replaced: readonly { readonly id: number }[]): boolean {
    const tables = new Set(replaced.map(({ id }) => applied.tableById(id)))
    // The loop also visits the parents that it adds, once each.
    for (const table of tables) {
      const old = this.definitions.tableByOid(table?.oid ?? 0)
      if (table === null || old === null) continue
      if (table.partitioning !== undefined && !looksSame(old, table)) return true
      if (table.partitionOf?.parent !== old.partitionOf?.parent) return true
      tables.add(parentOf(applied, table))
    }
    return false
  }

  /** The check of a local run. It skips private tables, which no other transaction can have changed (P23). */
  checkFor(writeSet: WriteSet, visible: Definitions): SnapshotCheck {
    return {
      lastSeq: this.lastSeq,
      isSerializable: this.isSerializable,
      suits: (newest, version) => {
        const planned = visible.tableById(newest.id)
        if (planned === null || (version !== undefined && version !== planned.version)) return false
        return planned.version === newest.version || isWrittenAlike(planned, newest)
      },
      observe: (storageKey, row) => {
        if (!writeSet.isPrivate(tableAt(storageKey))) this.observe(storageKey, row)
      },
    }
  }

  evict(): void {
    this.#resume()
    this.#source?.release()
    this.#source = null
  }

  #pause(): void {
    if (this.exportedName !== undefined) return
    this.#timer = this.#clock.setTimer(limits.sqlPausedMs, () => this.evict())
    this.#paused.add(this, this.#principal)
  }

  #resume(): void {
    this.#timer?.cancel()
    this.#paused.delete(this)
  }
}

/**
 * A write takes its checks and indexes from the newest definition, so those may differ. But it must still maintain
 * every index that queries on the snapshot can read, and it takes gateway checks (F15) from its plan.
 */
function isWrittenAlike(planned: TableDefinition, newest: TableDefinition): boolean {
  const isKept = ({ oid }: IndexDefinition): boolean =>
    newest.indexes.some((index) => index.oid === oid && index.state === 'ready')
  const bare = ({ pending: _, ...table }: TableDefinition): TableDefinition => ({
    ...table,
    indexes: [],
    checks: table.checks.filter(({ condition }) => isGateway(condition)),
  })
  return (
    planned.name === newest.name &&
    planned.indexes.filter(({ state }) => state === 'ready').every(isKept) &&
    isSameTable(bare(planned), bare(newest))
  )
}

/** Beyond this total or MAX_READ_RANGES, the table with the most key bytes counts as read completely. */
const KEY_BYTES_MAX = 1024 * 1024
const RANGE_BYTES = 120

interface LoggedTable {
  /** The end of each range, by its start. Null stands for the whole table. */
  ranges: Map<ByteString, ByteString> | null
  keyBytes: number
}

/** ReadLog (P17): the keys and ranges that a serializable transaction has read, which its commit validates. */
export class ReadLog {
  readonly #tables = new Map<number, LoggedTable>()
  #ranges = 0
  #keyBytes = 0

  get heldBytes(): number {
    return RANGE_BYTES * (this.#ranges + this.#tables.size) + this.#keyBytes
  }

  /** A view of `state` that logs its reads. */
  watch(state: ReadableState): ReadableState {
    return {
      walk: (range, visit, ready) => {
        for (const { from, to } of [range, ...(range.following ?? [])])
          this.#add(from, to ?? tableRange(tableAt(from)).to)
        return state.walk(range, visit, ready)
      },
      get: (keys, visit, ready) => {
        for (const key of keys) this.addKey(key)
        return state.get(keys, visit, ready)
      },
    }
  }

  addKey(key: ByteString): void {
    this.#add(key, `${key}\0`)
  }

  addTable(id: number): void {
    const table = this.#tables.get(id)
    this.#ranges -= table?.ranges?.size ?? 0
    this.#keyBytes -= table?.keyBytes ?? 0
    this.#tables.set(id, { ranges: null, keyBytes: 0 })
  }

  /** `seq` is the last one of the snapshot. */
  toValidate(seq: number): TableReads[] {
    return [...this.#tables].map(([table, { ranges }]) => ({ table, seq, ranges: ranges && merged(ranges) }))
  }

  get tableIds(): Iterable<number> {
    return this.#tables.keys()
  }

  #add(from: ByteString, to: ByteString): void {
    if (from >= to) return
    const id = tableAt(from)
    const table = this.#tables.get(id) ?? { ranges: new Map<ByteString, ByteString>(), keyBytes: 0 }
    const known = table.ranges?.get(from)
    if (table.ranges === null || (known !== undefined && known >= to)) return
    this.#tables.set(id, table)
    table.ranges.set(from, to)
    const bytes = known === undefined ? from.length + to.length : to.length - known.length
    table.keyBytes += bytes
    this.#keyBytes += bytes
    if (known === undefined) this.#ranges++
    while (this.#ranges > MAX_READ_RANGES || this.#keyBytes > KEY_BYTES_MAX) {
      const [largest] = [...this.#tables].reduce((a, b) => (b[1].keyBytes > a[1].keyBytes ? b : a))
      this.addTable(largest)
    }
  }
}

function merged(ranges: ReadonlyMap<ByteString, ByteString>): StorageKeyRange[] {
  const result: { from: ByteString; to: ByteString }[] = []
  for (const from of [...ranges.keys()].sort()) {
    const to = ranges.get(from) as ByteString
    const last = result.at(-1)
    if (last === undefined || last.to < from) result.push({ from, to })
    else if (last.to < to) last.to = to
  }
  return result
}
