/**
 * Command context: what a command sees while it executes. That is one consistent state of the keyspace, and an overlay
 * that stages its changes. Nothing reaches the store before commit(), and rollBack() leaves no trace, so a command that
 * misses a record can simply run again (R2). One object serves all commands of an engine in sequence.
 */

import { readBigEndian32 } from '../lib/big-endian.ts'
import type { ByteString } from '../lib/bytes.ts'
import type { CommandSpec, DecodedCommand } from '../protocol/commands.ts'
import { CostMeter } from '../protocol/cost-meter.ts'
import type { NotificationClass } from '../protocol/notification-classes.ts'
import type { AclRules } from './accounts/acl/rules.ts'
import { ReplicatedSettings } from './cluster/settings.ts'
import { EffectsStage, type RecordChange } from './effects/effects.ts'
import { Recency } from './eviction/recency.ts'
import { sizeOfKey, Usage } from './eviction/usage.ts'
import { Libraries } from './functions/libraries.ts'
import type { WorkKind } from './history/limits.ts'
import { COST_METER_LEVEL, FIRST_LEVEL, TRANSACTION_IDS_LEVEL } from './history/versions.ts'
import { releaseGroups, releaseRows } from './keyspace/collections/collection-gc.ts'
import type { CollectionIds } from './keyspace/collections/collection-ids.ts'
import { idOf } from './keyspace/collections/head.ts'
import { Databases } from './keyspace/databases.ts'
import { type DueKey, moveExpiryRow } from './keyspace/expiry-index.ts'
import { Presence } from './keyspace/presence.ts'
import { RecordLookup } from './keyspace/record-lookup.ts'
import { RecordScratch } from './keyspace/record-scratch.ts'
import {
  encodeRecord,
  type KeyHeader,
  KeyRecord,
  type RecordHeader,
  RecordType,
  writeRecordHeader,
} from './keyspace/records.ts'
import { WallTime } from './keyspace/wall-time.ts'
import { IdempotencyTable } from './kv/idempotency.ts'
import { blocksOf } from './layers/layer-format.ts'
import { Layers } from './layers/layers.ts'
import { MergeCheck } from './layers/merge-check.ts'
import { ConflictCheck } from './locks/conflict-check.ts'
import { LOCK_KINDS } from './locks/lock-request.ts'
import { LockTable } from './locks/lock-table.ts'
import { ReplicationLog } from './replication/replication-log.ts'
import { ScriptWork } from './scripts/script-work.ts'
import type { NodeSession } from './sessions/session.ts'
import { RecordDraft } from './shards/record-draft.ts'
import { Sharding } from './shards/sharding.ts'
import { KeyspaceStats } from './state/keyspace-stats.ts'
import { Rows } from './state/rows.ts'
import type { EngineStore } from './state/store.ts'
import { KEY_OVERHEAD } from './state/stored-rows.ts'
import { Work } from './state/work.ts'
import { Tables } from './tables/tables.ts'
import { ReturnedRows } from './write-plans/returned-rows.ts'

/** Runs one command of a transaction. The engine supplies it, because it knows the command table. */
type RunInner = (context: CommandContext, command: DecodedCommand) => Buffer

/** Finds a client command by its name in lower or upper case, including 'container|sub'. The engine supplies it too. */
type FindCommand = (name: string) => CommandSpec | null

/** Raises the cluster version, as a `level` entry does. */
type RaiseLevel = (level: number, salt: Buffer, draft: number) => void

/** What distinguishes one execution from another. */
export interface BeginOptions {
  spec: CommandSpec
  database: number
  nowMs: number
  stampMs: number
  revision: number
  writable: boolean
  /** The command came from a client of this node. */
  isOwn: boolean
  /** D12: that client has set CLIENT NO-TOUCH. */
  noTouch?: boolean
  work: WorkKind
  /** The ACL rules for a read; null for root. A write gets them through its authorization stamp. */
  rules: AclRules | null
  /** Replaces limits.commandCost. */
  costLimit?: number | undefined
}

/** The state that a command reads, and the changes that it stages. */
export class CommandContext {
  readonly sharding = new Sharding()
  readonly catalog = new RecordDraft()
  readonly databases = new Databases(this.sharding)
  readonly presence = new Presence()
  readonly idempotency = new IdempotencyTable()
  readonly effects = new EffectsStage()
  readonly settings = new ReplicatedSettings()
  readonly usage = new Usage(this.settings)
  readonly keyspaceStats = new KeyspaceStats()
  readonly recency = new Recency(this.sharding)
  /** For WriteContext. */
  readonly replicated = this
  readonly wallTime = new WallTime()
  readonly tables = new Tables(this.sharding)
  readonly libraries = new Libraries()
  readonly returned = new ReturnedRows()
  /** Everything that is stored, as this command sees it. */
  readonly rows: Rows
  readonly meter = new CostMeter()
  readonly work = new Work(this.meter)
  readonly layers = new Layers()
  readonly merges: MergeCheck = new MergeCheck(this)
  readonly replication = new ReplicationLog(this)
  readonly lockTable: LockTable = new LockTable(
    this.meter,
    this.effects,
    () => this.engineLevel,
    this,
    (name) => this.#endWithLock(name),
  )
  /** P14: is told the locks that a write needs. */
  readonly locks = new ConflictCheck(this.lockTable)
  readonly collections: CollectionIds
  readonly #runInner: RunInner
  /** For scripts, which call commands by name. */
  readonly findCommand: FindCommand
  /** For the catalog records that a shard applies (M6). */
  readonly raiseLevel: RaiseLevel

  /** The executing command. Its name appears in error texts. */
  spec: CommandSpec
  /** For a write: the node session that sent it. */
  sender: Pick<NodeSession, 'id' | 'peerId' | 'claimRoom'> = { id: 0, peerId: 0, claimRoom: () => 0 }
  /** The logical database it works on. */
  database = 0
  /** The time: the entry's stamp for writes, the read's time for reads (R12). */
  nowMs = 0
  /** Keys that expire by this time are invisible (R12). Equal to nowMs for writes. */
  stampMs = 0
  #writable = false
  /** The command came from a client of this node. */
  isOwn = false
  /** The reply is used on this node: by that client, or by the enclosing command. */
  isReplyUsed = false
  /** The reply may contain data that the command removed, so it must not be lost (C18). */
  isTaking = false
  /** The ACL rules of the calling account, checked for nested commands; null for root. */
  rules: AclRules | null = null
  /** The name of the account of a write; '' for root. */
  account = ''
  /** R6: commands that grow data are refused. Replicated state. */
  growthRefused = false
  /** The command has run one that can add data, so it needs room in its entry (R20). */
  mayGrow = false
  /** D15: the command has run a script with the flag allow-oom. */
  mayExceedLimit = false
  /** R7: the cluster version. Replicated state. */
  engineLevel = FIRST_LEVEL
  /** The caller of this read can read a large collection in time slices (keyspace/collections/long-read.ts). */
  allowsSlicing = false
  /** Set when a read found a key that has expired by nowMs but not yet by the stamp. */
  needsTick = false

  /** The revision that this command's changes carry. */
  #revision = 0
  #changed = false
  /** 0 until the command needs one. */
  #transactionId = 0
  /** Bytes that commands wrote, or scanned beyond their arguments and replies. Scripts are charged for them. */
  scannedBytes = 0
  readonly scripts = new ScriptWork()

  readonly #lookup: RecordLookup
  readonly #scratch = new RecordScratch()
  readonly #header: RecordHeader = {
    type: RecordType.string,
    createRevision: 0,
    modRevision: 0,
    version: 0,
    createdAt: 0,
    updatedAt: 0,
    expiresAt: 0,
  }

  constructor(
    store: EngineStore,
    spec: CommandSpec,
    runInner: RunInner,
    findCommand: FindCommand,
    collections: CollectionIds,
    raiseLevel: RaiseLevel,
  ) {
    this.raiseLevel = raiseLevel
    this.findCommand = findCommand
    this.rows = new Rows(store, this.work, this.meter, this.merges)
    this.#lookup = new RecordLookup(this.rows, this.databases)
    this.collections = collections
    this.#runInner = runInner
    this.spec = spec
  }

  // --- For commands: records of the current database ---

  /** The record of `key`, or null if there is none or it has expired (R12). */
  read(key: Buffer): KeyRecord | null {
    return this.#countLookup(this.#lookup.record(this.database, key))
  }

  /** The same for a look ahead, which does not count as a hit or a miss of the keyspace. */
  preview(database: number, key: Buffer): KeyRecord | null {
    return this.#visible(this.#lookup.record(database, key))
  }

  /** Like read() without the value, which then takes no memory however large it is. */
  header(key: Buffer): KeyHeader | null {
    return this.#countLookup(this.#lookup.header(this.database, key))
  }

  /**
   * Creates or replaces the record of `key` (R11: createRevision, version and createdAt carry over while the key
   * exists). `expiresAt` is in ms, 0 = never; a time in the past leaves an expired record. A command that modifies a
   * value passes the record's content type on; a new value has none unless one is given.
   */
  put(
    key: Buffer,
    type: RecordType,
    value: Buffer,
    expiresAt: number,
    contentType: Buffer | null = null,
  ): void {
    const before = this.#lookup.header(this.database, key)
    const alive = this.#visible(before)
    const record = encodeRecord(this.#scratch, this.#nextHeader(alive, type, expiresAt), value, contentType)
    this.#replace('put', key, before, alive, expiresAt, record)
  }

  /** The same without a copy: `record` is RECORD_HEADER_SIZE unused bytes, followed by the value. */
  putInPlace(key: Buffer, type: RecordType, record: Buffer, expiresAt: number): void {
    const before = this.#lookup.header(this.database, key)
    const alive = this.#visible(before)
    writeRecordHeader(record, this.#nextHeader(alive, type, expiresAt))
    this.#replace('put', key, before, alive, expiresAt, record)
  }

  /** Deletes the record of `key`. False if there is none or it has expired. */
  remove(key: Buffer): boolean {
    return this.#remove(key, true)
  }

  /** The same for a collection whose rows are already gone or now belong to another key. */
  removeEmptied(key: Buffer): boolean {
    return this.#remove(key, false)
  }

  /** R12: whether data with this expiry time is already invisible; 0 = it never expires. */
  hides(expiresAt: number): boolean {
    if (expiresAt === 0 || expiresAt > this.nowMs) return false
    if (expiresAt > this.stampMs) this.needsTick = true
    return true
  }

  /** The revision of the state as the command leaves it, with what it changed so far (R11). */
  get revision(): number {
    return this.#changed ? this.#revision : this.#revision - 1
  }

  /** Whether the command has changed a key or a table. */
  get hasChanged(): boolean {
    return this.#changed
  }

  /** Whether the cost meter limits commands. Below its cluster version, separate limits on rows and steps do. */
  get isMetered(): boolean {
    return this.engineLevel >= COST_METER_LEVEL
  }

  /** D21: only the meta group has shared tables, and counts transactions. */
  get hasTransactionIds(): boolean {
    return this.engineLevel >= TRANSACTION_IDS_LEVEL && !this.sharding.isShard
  }

  /** D21: that of the holder that the command runs as. Any other command is a transaction of its own. */
  transactionId(): number {
    this.#transactionId ||= this.locks.holder?.transactionId || this.tables.takeTransactionId()
    return this.#transactionId
  }

  /** The bytes of the records that this command read, counted on every read. */
  get readBytes(): number {
    return this.#lookup.readBytes
  }

  /** Records in the current database, as DBSIZE counts them (R11). */
  get keyCount(): number {
    return this.databases.keysOf(this.database)
  }

  /** Empties one database in O(1); no effect when it is empty. */
  flush(database: number): void {
    if (this.databases.keysOf(database) === 0) return
    this.rows.drop(this.databases.replace(database))
    this.effects.databases('flush', database, database)
    this.presence.flush(database)
    this.usage.flush(database)
    this.#changed = true
    this.#lookup.forget()
  }

  /** Exchanges two databases in O(1); no effect when they are the same one or both are empty. */
  swap(a: number, b: number): void {
    if (a === b || (this.databases.keysOf(a) === 0 && this.databases.keysOf(b) === 0)) return
    // Effects keep the records written so far, even if the command replaces them.
    this.meter.hold(this.rows.stagedBytes)
    this.databases.swap(a, b)
    this.effects.databases('swap', a, b)
    this.presence.swap(a, b)
    this.usage.swap(a, b)
    this.#changed = true
    this.#lookup.forget()
  }

  /** Calls `run` with another database selected. */
  within<T>(database: number, run: () => T): T {
    const own = this.database
    this.database = database
    const result = run()
    this.database = own
    return result
  }

  /** The next uniformly random integer in [0, 2^32). It is the same on every node. */
  readonly draw = (): number => this.scripts.seeds.draw(this.collections.hash)

  /** Stages a keyspace notification, with Redis' event name. Call it only once the change is certain. */
  notify(noticeClass: NotificationClass, event: string, key: Buffer): void {
    if (this.effects.wantedClasses !== 0) this.effects.notify(noticeClass, event, this.database, key)
  }

  /** Marks a change to tables or their rows, which also takes a revision (R11). */
  touch(): void {
    this.#changed = true
  }

  // --- For transactions and expiry ---

  /** The header of the stored record, expired or not, and its physical key. */
  stored(key: Buffer): { record: KeyHeader | null; physicalKey: ByteString } {
    const record = this.#lookup.header(this.database, key)
    return { record, physicalKey: this.#lookup.physicalKey }
  }

  /** Runs one command of a transaction inside the current one, then restores the context. */
  runInner(command: DecodedCommand): Buffer {
    const { spec, database, isReplyUsed } = this
    this.isReplyUsed = true
    const reply = this.#runInner(this, command)
    this.isReplyUsed = isReplyUsed
    this.spec = spec
    this.database = database
    return reply
  }

  /**
   * R12: deletes the record if it is unchanged and expired by the stamp. For a flushed database, drops the index row.
   */
  expire(due: DueKey): boolean {
    const database = this.databases.logicalOf(due.physicalDatabase)
    if (database < 0) {
      this.rows.put(due.expiryRow, null)
      return false
    }
    this.database = database
    const record = this.#lookup.header(database, due.key)
    if (record === null || record.modRevision !== due.modRevision) return false
    if (record.expiresAt === 0 || record.expiresAt > this.stampMs) return false
    this.#replace('expire', due.key, record, record, 0, null)
    this.keyspaceStats.expired()
    return true
  }

  /** D13: deletes the stored record of `key`. One that is due has expired instead. */
  evict(key: Buffer): void {
    const record = this.#lookup.header(this.database, key)
    const isDue = this.#visible(record) === null
    this.#replace(isDue ? 'expire' : 'delete', key, record, record, 0, null)
    if (isDue) return this.keyspaceStats.expired()
    this.keyspaceStats.evicted()
    this.notify('e', 'evicted', key)
  }

  // --- For the engine ---

  /** Starts a command. A write's nowMs is the stamp; `revision` is the one its changes would carry. */
  begin(options: BeginOptions): void {
    this.spec = options.spec
    this.database = options.database
    this.nowMs = options.nowMs
    this.stampMs = options.stampMs
    this.#revision = options.revision
    this.#writable = options.writable
    this.#lookup.forget()
    this.#scratch.begin()
    this.rows.begin(options.writable)
    this.meter.begin(this.isMetered, options.costLimit)
    this.work.begin(options.work, this.isMetered)
    this.#lookup.readBytes = 0
    this.scannedBytes = 0
    this.isOwn = options.isOwn
    this.isReplyUsed = options.isOwn
    this.isTaking = false
    this.mayGrow = false
    this.mayExceedLimit = false
    this.rules = options.rules
    this.account = ''
    this.scripts.begin(options.isOwn)
    this.#changed = false
    this.#transactionId = 0
    this.needsTick = false
    this.keyspaceStats.begin()
    this.recency.begin(this.usage.limit, options.nowMs, options.isOwn, options.noTouch === true)
    this.locks.begin()
    this.merges.begin()
    this.catalog.begin()
  }

  /** Writes the overlay to the store, each key once; true when the keyspace changed (R11: one revision). */
  commit(): boolean {
    this.rows.commit()
    this.presence.commit(this.#revision)
    this.collections.commit()
    this.databases.commit()
    this.idempotency.commit()
    this.tables.commit()
    this.settings.commit()
    this.usage.commit()
    this.sharding.commit()
    this.libraries.commit()
    this.lockTable.commit()
    this.layers.commit()
    this.replication.commit()
    if (!this.needsTick) this.keyspaceStats.commit()
    return this.#changed
  }

  /** Drops everything the command did. */
  rollBack(): void {
    this.rows.rollBack()
    this.presence.rollBack()
    this.collections.rollBack()
    this.#lookup.forget()
    this.databases.rollBack()
    this.idempotency.rollBack()
    this.tables.rollBack()
    this.settings.rollBack()
    this.usage.rollBack()
    this.sharding.rollBack()
    this.libraries.rollBack()
    this.lockTable.rollBack()
    this.layers.rollBack()
    this.replication.rollBack()
    this.effects.clear()
  }

  /** The number of changes staged so far. A command that replies with an error must not increase it. */
  get staged(): number {
    return this.rows.changes
  }

  // --- Private ---

  /**
   * P23, L5: the records of a private table or a layer go with its lock, unless they have been committed. D6: so does a
   * slot that is temporary or unfinished.
   */
  #endWithLock(lockName: ByteString): void {
    if (lockName[0] === LOCK_KINDS.slot) {
      this.replication.changeSlots((slot) =>
        slot.name === lockName.slice(1) && (slot.isTemporary || slot.state === 'unfinished') ? null : slot,
      )
    } else if (lockName[0] === LOCK_KINDS.privateTable) {
      const table = readBigEndian32(lockName, 1)
      if (this.tables.definitions.tableById(table) === null) this.rows.drop(table)
    } else if (this.layers.stagedBlocks(lockName.slice(1)) > 0) {
      this.layers.setStagedBlocks(lockName.slice(1), 0)
      this.rows.dropRange(blocksOf(lockName.slice(1)))
    }
  }

  /** The header of the record that follows `alive`. It is valid until the next call. */
  #nextHeader(alive: KeyHeader | null, type: RecordType, expiresAt: number): RecordHeader {
    const header = this.#header
    header.type = type
    header.createRevision = alive === null ? this.#revision : alive.createRevision
    header.modRevision = this.#revision
    header.version = alive === null ? 1 : alive.version + 1
    header.createdAt = alive === null ? this.stampMs : alive.createdAt
    header.updatedAt = this.stampMs
    header.expiresAt = expiresAt
    return header
  }

  #remove(key: Buffer, releasesRows: boolean): boolean {
    const before = this.#lookup.header(this.database, key)
    if (this.#visible(before) === null) return false
    this.#replace('delete', key, before, before, 0, null, releasesRows)
    return true
  }

  #countLookup<T extends KeyHeader>(stored: T | null): T | null {
    const record = this.#visible(stored)
    if (this.recency.isOn && record !== null)
      this.recency.found(this.spec, this.database, this.#lookup.physicalKey)
    if (this.#writable) return record
    this.keyspaceStats.countLookup(record !== null)
    if (stored === null) this.work.absentKey()
    return record
  }

  #visible<T extends KeyHeader>(record: T | null): T | null {
    return record === null || this.hides(record.expiresAt) ? null : record
  }

  /**
   * Replaces the record that was looked up last with `bytes`, and updates the counters and the expiry index. `alive` is
   * the old record if it was still visible.
   */
  #replace(
    kind: RecordChange['kind'],
    key: Buffer,
    before: KeyHeader | null,
    alive: KeyHeader | null,
    expiresAt: number,
    bytes: Buffer | null,
    releasesRows = true,
  ): void {
    const expiredAt = before === null ? 0 : before.expiresAt
    this.scannedBytes += bytes?.length ?? 0
    if (releasesRows && before !== null && before.type !== RecordType.string)
      this.#releaseRows(key, before, bytes)
    const { physicalKey } = this.#lookup
    if (physicalKey < this.usage.cursor) {
      const size = bytes === null ? 0 : sizeOfKey(key.length, new KeyRecord(bytes))
      this.usage.add(this.database, before === null ? size : size - sizeOfKey(key.length, before))
    }
    if (this.recency.isOn && bytes !== null) this.recency.written(this.database, physicalKey)
    const repeated = this.rows.put(physicalKey, bytes)
    if (bytes === null && before !== null) this.presence.removed(physicalKey, before.modRevision)
    if (alive === null && bytes !== null) this.presence.created(physicalKey, this.database)
    if (kind === 'expire' || (before !== null && alive === null)) this.notify('x', 'expired', key)
    if (kind === 'put' && alive === null) this.notify('n', 'new', key)
    this.effects.change(
      kind,
      this.database,
      key,
      physicalKey,
      bytes,
      alive === null,
      before !== null,
      repeated,
    )
    // Presence keeps every removal, even repeated removals of one key.
    if (repeated && bytes === null) this.meter.hold(KEY_OVERHEAD + key.length)
    this.#changed = true
    const keysChange = (bytes === null ? 0 : 1) - (before === null ? 0 : 1)
    this.databases.count(this.database, keysChange, (expiresAt === 0 ? 0 : 1) - (expiredAt === 0 ? 0 : 1))
    if (expiresAt !== 0 || expiredAt !== 0) {
      const id = this.databases.idOf(this.database)
      moveExpiryRow(this.rows, physicalKey, id, expiredAt, expiresAt, this.#revision)
    }
    this.#lookup.forget()
  }

  /** C10: removing or replacing a collection must release its rows. If the id is the same, the collection lives on. */
  #releaseRows(key: Buffer, before: KeyHeader, bytes: Buffer | null): void {
    const id = idOf(before)
    const after = bytes === null ? null : new KeyRecord(bytes)
    if (before.type === RecordType.stream)
      releaseGroups(this.rows, this.databases.idOf(this.database), before, after)
    if (id === 0 || (after !== null && after.type !== RecordType.string && idOf(after) === id)) return
    releaseRows(
      this.rows,
      this.databases.idOf(this.database),
      this.#lookup.record(this.database, key) as KeyRecord,
    )
  }
}
