/**
 * Transaction (P11): the changes that a session has made but not committed. They stay at the gateway node, protected by
 * replicated locks, and reach the log as one `commit` command. Only those to private tables are stored earlier (P23).
 * This is its state. The parent folder has the operations that fill and commit it.
 */

import type { WriteProgress } from '../../../api/backends.ts'
import type { ExecuteOptions, Principal } from '../../../api/execute.ts'
import { clusterError, type StatementError } from '../../../api/sql.ts'
import { PROVISIONAL_SEQ } from '../../../engine/layers/layer-format.ts'
import type { WrittenBatch } from '../../../engine/write-plans/batch-writer.ts'
import type { PrivateState } from '../../../engine/write-plans/private-context.ts'
import { WriteSet, type WrittenEntries, type WrittenRecords } from '../../../engine/write-plans/write-set.ts'
import type { CostMeter } from '../../../protocol/cost-meter.ts'
import { limits } from '../../../protocol/limits.ts'
import { type RelationUse, reachesTable } from '../../../sql/binder/uses.ts'
import { SchemaDraft } from '../../../sql/ddl/schema-draft.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import { kindAt, kinds, tableAt } from '../../../sql/rows/storage-keys.ts'
import { type Definitions, isOwned, type TableDefinition } from '../../../sql/schema/definition.ts'
import type { DeferrableConstraint } from '../../../sql/schema/definition-parts.ts'
import { withPartitions } from '../../../sql/schema/partitions.ts'
import type { RewriteKind } from '../../../sql/schema/schema-change.ts'
import type { SchemaCommit } from '../../../sql/schema/schema-commit.ts'
import type { StagedLayer, TableReads } from '../../../sql/write-format/commit-request.ts'
import { tooExpensive } from '../../../sql/write-format/row-limit.ts'
import type { CatalogView, QueryHost } from '../../host.ts'
import type { Holder } from '../../locks/holder.ts'
import type { QueryMemory } from '../../runtime/query-memory.ts'
import type { ReadableState } from '../../scans/keyspace-guard.ts'
import type { ReadDeps, ReadingTransaction, SqlReads } from '../../scans/reads.ts'
import { type SnapshotSource, snapshotSourceOf } from '../../scans/snapshot-source.ts'
import { excessOf } from './commit-limits.ts'
import { type ConstraintModes, DECLARED_MODES, type DeferredEvents, isDeferredIn } from './deferred-events.ts'
import { withWriteSet } from './merged-state.ts'
import { type PendingMessages, PendingNotifications } from './notifications.ts'
import { NO_REWRITES, type Rewrites, withRewrites, withWrittenRows } from './rewrites.ts'
import { type SavedState, Savepoints } from './savepoints.ts'
import { TransactionSnapshot } from './snapshot.ts'
import { spilledOf, spillVersions } from './spilled-table.ts'
import { TransactionFile } from './transaction-file.ts'
import { TransactionSchema, TransactionTables } from './transaction-schema.ts'
import { type UnbuiltIndex, withUnbuilt } from './unbuilt-indexes.ts'

export type Isolation = 'read committed' | 'repeatable read' | 'serializable'

/** M14: what ties a statement or transaction to a group: a table, or the name of something in the meta group. */
export type HomeAnchor = TableDefinition | string

export function isInShard(anchor: HomeAnchor | null): boolean {
  return anchor !== null && typeof anchor !== 'string' && isOwned(anchor)
}

/** All that a savepoint restores. Every part is immutable. */
export interface TransactionState {
  readonly writeSet: WriteSet
  readonly unbuilt: readonly UnbuiltIndex[]
  readonly constraints: ConstraintModes
  readonly draft: SchemaDraft
  readonly notifications: PendingNotifications
  readonly messages: PendingMessages | null
  readonly deferred: DeferredEvents | null
  readonly rewrites: Rewrites
}

export type TransactionSavepoint = Readonly<SavedState<TransactionState>>

/** What a transaction needs of its session. */
interface TransactionOwner {
  readonly principal: Principal
  readonly holder: Holder | null
  writeProgress: WriteProgress | undefined
  forgetAbortedHolder(): void
}

/** The memory of notifications, for each byte that they count. */
const NOTIFICATION_FACTOR = 4
/**
 * L1: the share of sqlWriteSetBytes once there is a file. A small tree is faster, and causes less garbage collection.
 */
const LATER_SPILLS = 1 / 4
const INITIAL: TransactionState = {
  writeSet: WriteSet.EMPTY,
  unbuilt: [],
  constraints: DECLARED_MODES,
  draft: SchemaDraft.EMPTY,
  notifications: PendingNotifications.NONE,
  messages: null,
  deferred: null,
  rewrites: NO_REWRITES,
}

export class Transaction implements ReadingTransaction {
  /** The schema and the row counts as the transaction's statements see them. */
  readonly tables: CatalogView
  /** The same without the snapshot, as schema changes see them. */
  readonly newestTables: CatalogView
  readonly schema: TransactionSchema
  readonly progress: WriteProgress = {
    phase: 'changing rows',
    changedRows: 0,
    stagedRows: 0,
    stagedBlocks: 0,
    mergedBlocks: 0,
  }
  #home: ReadDeps
  #anchor: HomeAnchor | null = null
  /** How many statements that use a snapshot have begun in it, including nested ones. */
  statements = 0
  /** M9: it has run a catalog statement, if only a no-op, so its commit waits for the shards. */
  hasCatalogStatement = false
  /** All its rows are staged, and are those of one snapshot, so its commit has no deferred keys to check. */
  isExactCopy = false
  /** It may outgrow one command, because the role of a statement has allowed that. Only then does it spill. */
  mayUseLayer = false
  /** Its large statements lock whole tables, even if they could store their row locks. */
  escalates = false
  /** A schema change is evaluating this table's rows, and could not follow a nested write. */
  batchedTable: TableDefinition | null = null
  /** F16, F23: these tables have only some of their rows, or other columns than their parent or partitions. */
  readonly rewrittenTables: TableDefinition[] = []
  /** The ids of the tables in which it has changed a primary key, even if that was undone. */
  keyChanges: Set<number> | undefined
  readonly #session: TransactionOwner
  readonly #memory: QueryMemory
  readonly #savepoints = new Savepoints<TransactionState>()
  #state = INITIAL
  #snapshot: TransactionSnapshot | null = null
  #file: TransactionFile | null = null
  #isStarted = false
  #isEnded = false
  #lastNumber = PROVISIONAL_SEQ
  /** F7: it has written under session_replication_role = replica. */
  #defersForeignKeys = false
  /** The holder whose id the transaction has used. */
  #idHolder: Holder | null = null
  #id = 0
  readonly #commandBefore: number

  constructor(host: QueryHost, reads: SqlReads, session: TransactionOwner) {
    session.forgetAbortedHolder()
    this.#home = { host, reads }
    this.#session = session
    this.#commandBefore = session.holder?.lastCommand ?? 0
    this.#memory = host.transactionMemory.open(session.principal)
    const applied = host.hosts.tables
    this.schema = new TransactionSchema(applied, reads.schemaIds, () => this.#state.draft)
    this.tables = new TransactionTables(applied, this, true)
    this.newestTables = new TransactionTables(applied, this, false)
  }

  /** That of its home, which has its locks and its snapshot, and gets its commit. */
  get host(): QueryHost {
    return this.#home.host
  }

  get reads(): SqlReads {
    return this.#home.reads
  }

  /** What has fixed its home; null while it can still move. A rollback to a savepoint does not change it. */
  get anchor(): HomeAnchor | null {
    return this.#anchor
  }

  fixHome(home: ReadDeps, anchor: HomeAnchor): void {
    this.#home = home
    this.#anchor = anchor
  }

  /** D21: 0 until its holder has got an id. Once it has been read, it lasts until the transaction ends. */
  get id(): number {
    const { holder } = this.#session
    if (this.#id !== 0 || this.#isEnded || holder === null || holder.transactionId === 0) return this.#id
    this.#id = holder.transactionId
    this.#idHolder = holder
    holder.keepsTransactionId = true
    return this.#id
  }

  /** Whether it has or has had a lock, even one that a savepoint has given up. */
  get hasLocked(): boolean {
    return (this.#session.holder?.lastCommand ?? 0) !== this.#commandBefore || this.id !== 0
  }

  get state(): TransactionState {
    return this.#state
  }

  /** Null under read committed, and before start(). */
  get snapshot(): TransactionSnapshot | null {
    return this.#snapshot
  }

  /** Whether the table is private, and no savepoint has its id. If one has, all later ones have it too. */
  mayStage(table: number): boolean {
    return this.#state.writeSet.isPrivate(table) && !this.#savepoints.last?.writeSet.isPrivate(table)
  }

  /** Whether its first query has begun, which fixes the isolation level. */
  get isStarted(): boolean {
    return this.#isStarted
  }

  /** Must precede the planning of its first query or write. */
  start(isolation: Isolation, options: ExecuteOptions, done: (error: StatementError | null) => void): void {
    const home = this.#home
    const { group, hosts } = home.host
    const { paused } = home.reads
    this.#isStarted = isolation === 'read committed'
    if (this.#isStarted) return done(null)
    const { definitions } = hosts.tables
    const { isShard } = group.state.sharding
    const consistency = isShard ? 'linearizable' : options.consistency
    group.snapshot({ ...options, consistency, isProtected: true, makeRoom: paused.freeSnapshot }, (state) => {
      if (typeof state === 'string') return done(clusterError(state))
      // A statement that was canceled may have asked for one too.
      if (this.#snapshot !== null) {
        state.release()
        return done(null)
      }
      // M10: a shard is certain to have only the schema from before its barrier.
      const mayLackSchema =
        isShard && hosts.tables.definitions.permanentVersion !== definitions.permanentVersion
      if (mayLackSchema && !this.#isEnded) {
        state.release()
        return this.start(isolation, options, done)
      }
      this.useSnapshot(
        snapshotSourceOf(home.host, state),
        options.principal,
        isolation === 'serializable',
        home,
      )
      done(null)
    })
  }

  /** Starts it with this snapshot of `home`. One that it already has must not have been read. */
  useSnapshot(
    source: SnapshotSource,
    principal: Principal,
    isSerializable: boolean,
    home = this.#home,
  ): void {
    this.#isStarted = true
    this.#snapshot?.evict()
    this.#snapshot = new TransactionSnapshot(home, source, principal, isSerializable)
    if (this.#isEnded) this.#snapshot.evict()
  }

  /** Replaces parts of the state. Throws SqlFailure if it would exceed a limit, and then changes nothing. */
  update(change: Partial<TransactionState>): void {
    if (this.#isEnded) throw new SqlFailure('CANCELED')
    const state = { ...this.#state, ...change }
    this.#memory.take(this.#heldBytes(state) - this.#memory.bytes, 'The transaction')
    this.#state = state
  }

  /** Throws SqlFailure. */
  notify(channel: string, payload: string): void {
    this.update({ notifications: this.#state.notifications.with(channel, payload) })
  }

  /** The last provisional `_seq` or hidden key. Every change of a row takes one. */
  get lastNumber(): number {
    return this.#lastNumber
  }

  get isEnded(): boolean {
    return this.#isEnded
  }

  /** Returns to an earlier state, and keeps all locks. */
  restore(state: TransactionState): void {
    if (this.#isEnded) return
    this.#state = state
    this.#memory.take(Math.min(0, this.#heldBytes(this.#state) - this.#memory.bytes), 'The transaction')
  }

  /** L1: its temporary file, which exists from the first write to it. Throws SqlFailure. */
  get file(): TransactionFile {
    if (this.#file === null && this.#isEnded) throw new SqlFailure('CANCELED')
    this.#file ??= new TransactionFile(this.host, this.#session.principal)
    return this.#file
  }

  retainFile(): TransactionFile | null {
    if (this.#isEnded) return null
    this.#file?.retain()
    return this.#file
  }

  /** L1: whether the records, with their versions in savepoints, take too much memory. */
  get isSpillDue(): boolean {
    if (!this.mayUseLayer) return false
    const { writeSet } = this.#state
    const held = writeSet.heldBytes
    const saved = Math.min(this.#savepoints.bytesBesides(this.#state), writeSet.unspilledSupersededBytes)
    return held > 0 && held + saved > limits.sqlWriteSetBytes * (this.#file === null ? 1 : LATER_SPILLS)
  }

  /** L1: moves those records to the file. Throws SqlFailure or what `check` throws, and then changes nothing. */
  *spill(check: () => void): Pauses {
    const spilled = yield* spillVersions(
      [...this.#savepoints.writeSets, this.#state.writeSet],
      this.file,
      check,
    )
    const replaced = (writeSet: WriteSet): WriteSet => spilled.get(writeSet) ?? writeSet
    const writeSet = replaced(this.#state.writeSet)
    this.#countIndexes(writeSet)
    this.#savepoints.shrink(replaced)
    this.restore({ ...this.#state, writeSet })
  }

  /** L2: adds the records of the batch writer to the file. It fails as spill() does. */
  *keepBatch({ table, records, totals }: WrittenBatch, check: () => void): Pauses {
    // Records in memory would hide them.
    if (this.#state.writeSet.writesOf(table).heldBytes > 0) yield* this.spill(check)
    const writes = this.#state.writeSet.writesOf(table)
    const spilled = yield* spilledOf(writes).with([records], this.file, check)
    const writeSet = this.#state.writeSet.withWrites(table, {
      ...totals,
      records: writes.records,
      heldBytes: 0,
      spilled,
    })
    this.#countIndexes(writeSet)
    this.update({ writeSet, rewrites: withWrittenRows(this.#state.rewrites, this.schema.newest, [table]) })
    this.#showProgress()
  }

  #countIndexes(writeSet: WriteSet): void {
    if (this.#isEnded) throw new SqlFailure('CANCELED')
    let bytes = 0
    for (const table of writeSet.tableIds) bytes += spilledOf(writeSet.writesOf(table)).heldBytes
    this.file.indexMemory.resize(bytes, 'The transaction')
  }

  /** Whether a read of the table may skip the snapshot, and use the applied state and the write set directly. */
  allowsFastPath(table: number): boolean {
    const isPublic =
      this.schema.newest.tableById(table) === this.host.hosts.tables.definitions.tableById(table)
    return isPublic && this.#snapshot === null
  }

  /** What a query that starts now sees of a table. Later changes of the transaction do not affect it. */
  viewOf(table: number, state: ReadableState, writeSet = this.#state.writeSet): ReadableState {
    const logged = (writeSet.isPrivate(table) ? null : this.#snapshot?.reads?.watch(state)) ?? state
    return writeSet.has(table) ? withWriteSet(logged, writeSet) : logged
  }

  readonly isDeferred = (key: DeferrableConstraint): boolean =>
    (this.#defersForeignKeys && 'parent' in key) || isDeferredIn(this.#state.constraints, key)

  /** Whether its statements may have left the constraint unchecked. */
  mayHaveDeferred(key: DeferrableConstraint): boolean {
    return key.timing !== 'immediate' || this.isDeferred(key)
  }

  /** What an attempt of a local run starts from. */
  privateState(statement?: PrivateState['statement'], isReplica = false): PrivateState {
    this.#defersForeignKeys ||= isReplica
    const { writeSet, draft } = this.#state
    const { sharding, tables } = this.host.group.state
    return {
      writeSet,
      // M8: a shard's definitions count in its own `_seq`, and its transactions have no draft.
      definitions: sharding.isShard ? tables.definitions : this.schema.newest,
      hasChangedSchema: !draft.isEmpty,
      transactionId: this.id,
      snapshot: this.#snapshot?.checkFor(writeSet, this.tables.definitions) ?? null,
      isDeferred: this.isDeferred,
      skipsActions: isReplica,
      statement,
      takeNumber: this.#takeNumber,
      noteKeyChange: this.#noteKeyChange,
    }
  }

  readonly #takeNumber = (): number => ++this.#lastNumber

  readonly #noteKeyChange = (table: number): void => {
    this.keyChanges = (this.keyChanges ?? new Set()).add(table)
  }

  /** Throws SqlFailure. */
  checkNotRewritten(uses: readonly RelationUse[]): void {
    for (const use of uses)
      if (this.rewrittenTables.some((table) => reachesTable(use, table)))
        throw new SqlFailure('NOT_SUPPORTED', [
          `a function that uses table "${use.relation.name}" while that table is being altered`,
          'call the function in a separate statement, such as UPDATE, or drop its constraint and add it again afterward',
        ])
  }

  /** Adds changes, which were made with `definitions`, to the write set. Throws SqlFailure. */
  keep(
    records: WrittenRecords,
    definitions: Definitions,
    entries: readonly WrittenEntries[],
    meter: CostMeter,
  ): void {
    const batched = this.batchedTable
    const batchedIds = batched && new Set(withPartitions(definitions, batched).map(({ id }) => id))
    if (batched !== null && records.some(([key]) => batchedIds?.has(tableAt(key))))
      throw new SqlFailure('NESTED_LARGE_WRITE', [batched.name])
    let writeSet = this.#state.writeSet.with(records, meter)
    for (const each of entries) {
      writeSet = writeSet.withEntries(each)
      meter.progress(each.keys.length)
    }
    try {
      const { unbuilt, rewrites } = this.#state
      const rows = rewrites.size === 0 ? [] : records.filter(([key]) => kindAt(key) === kinds.row)
      this.update({
        writeSet,
        unbuilt: withUnbuilt(unbuilt, writeSet, definitions),
        rewrites: withWrittenRows(rewrites, definitions, new Set(rows.map(([key]) => tableAt(key)))),
      })
      this.#showProgress()
    } catch (error) {
      if (this.#isEnded) throw error
      // F19: when memory is short, half of the limit applies. As a large write, this one needs far less memory.
      const most = limits.sqlChangedTokens / 2
      const before = this.#state.writeSet.total('changedTokens', false)
      const isLarge =
        writeSet.total('changedTokens', false) > Math.max(most, before) ||
        entries.reduce((sum, { keys }) => sum + keys.length, 0) > most
      if (isLarge) throw new SqlFailure('TOO_MANY_INDEX_TOKENS', [`${most}`])
      const rows = writeSet.total('changedRows', false)
      throw rows > limits.sqlChangedRows ? tooExpensive(rows) : error
    }
  }

  /** D4: set if the transaction has copied committed rows of the table, and has not truncated it since. */
  rewriteOf({ oid = 0 }: TableDefinition): RewriteKind | undefined {
    const { draft, rewrites } = this.#state
    return draft.replacementOf(oid)?.truncation === undefined ? rewrites.get(oid) : undefined
  }

  /** It keeps its version of the state in memory until it is released. */
  savepoint(): TransactionSavepoint {
    return this.#savepoints.add(this.#state, this.#session.holder?.lastCommand ?? 0)
  }

  /** Forgets the savepoint and all later ones. */
  releaseSavepoint(savepoint: TransactionSavepoint): void {
    this.#savepoints.release(savepoint)
  }

  /** Restores the state and releases the later locks. The savepoint remains, but later ones are forgotten. */
  rollBackTo(savepoint: TransactionSavepoint, done: () => void): void {
    this.#savepoints.releaseAfter(savepoint)
    this.restore(savepoint.state)
    this.#releaseLocks(savepoint.command, done)
  }

  /** Whether it has more to commit than it had in the state `before`. */
  hasChanged(before = INITIAL): boolean {
    const { writeSet, draft, notifications, messages } = this.#state
    if (notifications !== before.notifications || messages !== before.messages) return true
    return writeSet !== before.writeSet || draft !== before.draft
  }

  /** Why it has too many changes for its commit; null if it has not. L4: a layer can take all but those of streams. */
  get excess(): SqlFailure | null {
    const { writeSet } = this.#state
    if (!this.mayUseLayer) return excessOf(writeSet.publicWrites)
    // A large transaction asks after every statement, so it must not create an error only to discard it.
    const streams = [...writeSet.tableIds].filter((id) => this.schema.newest.tableById(id)?.kind === 'stream')
    return streams.length === 0 ? null : excessOf(streams.map((id) => writeSet.writesOf(id)))
  }

  /** Gives up the snapshot, and returns what the commit must send. Only end() or rollBack() may follow. */
  seal(layer: StagedLayer | null): CommitContent {
    const snapshot = this.#snapshot
    const logged = snapshot?.reads?.toValidate(snapshot.lastSeq) ?? []
    // Tables that the transaction has created are not in its snapshot.
    const reads = logged.filter(({ table }) => snapshot?.definitions.tableById(table) !== null)
    snapshot?.evict()
    const drafted = this.schema.toCommit()
    const schema = drafted && withRewrites(drafted, (table) => this.rewriteOf(table))
    this.schema.end(this.#state.draft)
    return { state: this.#state, reads, schema, tables: this.tables, layer, keyChanges: this.keyChanges }
  }

  rollBack(done: () => void): void {
    this.end()
    this.#releaseLocks(0, done)
  }

  /** Releases no locks: either its commit has, or they are left to the next transaction of the session. */
  end(): void {
    if (!this.#isEnded) this.#file?.release()
    if (this.#session.writeProgress === this.progress) this.#session.writeProgress = undefined
    this.#isEnded = true
    if (this.#idHolder !== null) this.#idHolder.keepsTransactionId = false
    this.#idHolder = null
    this.schema.end(null)
    this.#state = INITIAL
    this.#savepoints.clear()
    this.#memory.release()
    this.#snapshot?.evict()
  }

  #showProgress(): void {
    this.progress.changedRows = this.#state.writeSet.total('changedRows')
    if (this.progress.changedRows > 0) this.#session.writeProgress = this.progress
  }

  #releaseLocks(command: number, done: () => void): void {
    const { holder } = this.#session
    if (holder === null) done()
    else holder.release(command, done)
  }

  #heldBytes(state: TransactionState): number {
    return (
      NOTIFICATION_FACTOR * state.notifications.bytes +
      (state.messages?.heldBytes ?? 0) +
      state.writeSet.heldBytes +
      state.draft.heldBytes +
      (state.deferred?.heldBytes ?? 0) +
      this.#savepoints.bytesBesides(state) +
      (this.#snapshot?.reads?.heldBytes ?? 0)
    )
  }
}

export interface CommitContent {
  readonly state: TransactionState
  readonly reads: readonly TableReads[]
  readonly tables: CatalogView
  readonly schema: SchemaCommit | null
  readonly layer?: StagedLayer | null
  readonly keyChanges: ReadonlySet<number> | undefined
}
