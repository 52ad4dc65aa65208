/**
 * The state machine of one group. It executes committed commands and reads against the store, deterministically, and
 * owns the in-memory state: databases, revision, stamp and sessions. It is pure: time comes from stamps, and records
 * come through EngineStore.
 */

import { assert, must } from '../lib/assert.ts'
import type { ByteString } from '../lib/bytes.ts'
import type { Command, DecodedCommand } from '../protocol/commands.ts'
import { CostLimitExceeded } from '../protocol/cost-meter.ts'
import { limits } from '../protocol/limits.ts'
import { errorCodeReply } from '../protocol/reply.ts'
import type { GroupIdentity } from '../protocol/shards.ts'
import type { AclRules } from './accounts/acl/rules.ts'
import { runWithAuthStamp } from './accounts/auth-stamp-check.ts'
import { encodeGrowth } from './cluster/housekeeping.ts'
import type { SettingName } from './cluster/settings.ts'
import type { CommandRow } from './commands/command.ts'
import { commandRow, commandTable, internalCommands } from './commands/command-table.ts'
import { declaredKeys } from './commands/declared-keys.ts'
import { type BeginOptions, CommandContext } from './context.ts'
import type { Effects } from './effects/effects.ts'
import type { Recency } from './eviction/recency.ts'
import type { UsageView } from './eviction/usage.ts'
import type { LibraryUsage } from './functions/libraries.ts'
import { errorAtLevel } from './history/error-texts.ts'
import { workOf } from './history/limits.ts'
import { migrate } from './history/migrations.ts'
import {
  ACCOUNTS_LEVEL,
  BUSY_PERIOD_LEVEL,
  REPLICATION_LEVEL,
  TRANSACTION_IDS_LEVEL,
} from './history/versions.ts'
import { CollectionIds } from './keyspace/collections/collection-ids.ts'
import { LongRangeRead } from './keyspace/collections/long-range-read.ts'
import { LongRead } from './keyspace/collections/long-read.ts'
import type { WallTime } from './keyspace/wall-time.ts'
import type { LayersView } from './layers/layers.ts'
import { draftOf, ENGINE_LEVEL } from './level.ts'
import type { LocksView } from './locks/lock-view.ts'
import type { ReplicationView } from './replication/replication-log.ts'
import { revisionAfterRestore } from './restore-revision.ts'
import { checkRoomInEntry, execute, liftMeterIfExempt, runInner } from './run-command.ts'
import { loadState, saveState } from './saved-state.ts'
import type { ScriptCallListener } from './scripts/script-work.ts'
import { ABOVE_WINDOW_REPLY, BELOW_FLOOR_REPLY, CLOSED_SESSION_REPLY, Sessions } from './sessions/sessions.ts'
import { SpilledReplies } from './sessions/spilled-replies.ts'
import { recordCatalogChanges } from './shards/catalog-log.ts'
import type { Sharding, ShardingView } from './shards/sharding.ts'
import { distributeState, type NewGroup } from './shards/state-distribution.ts'
import { CommandAborted, costLimitReply } from './state/abort.ts'
import type { KeyspaceStats } from './state/keyspace-stats.ts'
import type { EngineStore, FetchPlan, RowRange } from './state/store.ts'
import type { Tables } from './tables/tables.ts'
import { requireDraft, tooNew } from './too-new.ts'
import type { Engine, ReadOutcome } from './types.ts'
import type { ReturnedRows } from './write-plans/returned-rows.ts'

/** For engines in tests, and for entries that raise the cluster version to one without collections. */
const NO_SALT = Buffer.alloc(8)
const BY_NAME = new Map([
  ...commandTable,
  ...[...commandTable].map(([name, row]) => [name.toUpperCase(), row] as const),
])
/** P18: a read with this share of the cost limit is too short to endanger a lease. */
const TRIAL_SHARE = 0.2
const UPGRADING = errorCodeReply('UPGRADING')

/** The engine over a store; a new one is in the state before the first log entry. */
export class KvEngine implements Engine {
  readonly #context: CommandContext
  readonly #sessions: Sessions
  readonly #begin: BeginOptions
  #stampMs = 0
  #revision = 0
  readonly #levelMax: number
  #missedKeys: readonly ByteString[] = []
  missedPlan: FetchPlan = { prefixes: 0, needed: 0, wantsPrefixes: false }
  #onEffects: ((effects: Effects) => void) | null = null
  readonly #stopwatchMs: () => number
  #executedMs = 0
  lastWriteCost = 0

  /**
   * `stopwatchMs` only measures how long commands take and never affects them. A `levelMax` below the default simulates
   * an older binary.
   */
  constructor(
    store: EngineStore,
    stopwatchMs: () => number = () => 0,
    levelMax: number = ENGINE_LEVEL,
    collections = new CollectionIds(),
  ) {
    this.#sessions = new Sessions(new SpilledReplies(store))
    this.#stopwatchMs = stopwatchMs
    this.#levelMax = levelMax
    const find = (name: string): CommandRow | null => this.#findCommand(name)
    const raise = this.raiseLevel.bind(this)
    this.#context = new CommandContext(store, internalCommands.noop, runInner, find, collections, raise)
    this.#begin = {
      spec: internalCommands.noop,
      database: 0,
      nowMs: 0,
      stampMs: 0,
      revision: 0,
      writable: false,
      isOwn: false,
      noTouch: false,
      work: 'plain',
      rules: null,
      costLimit: undefined,
    }
  }

  get stampMs(): number {
    return this.#stampMs
  }

  get revision(): number {
    return this.#revision
  }

  get returned(): ReturnedRows {
    return this.#context.returned
  }

  get tables(): Tables {
    return this.#context.tables
  }

  get libraryTotals(): LibraryUsage {
    return this.#context.libraries.totals
  }

  get locks(): LocksView {
    return this.#context.lockTable
  }

  get layers(): LayersView {
    return this.#context.layers
  }

  get replication(): ReplicationView {
    return this.#context.replication
  }

  get usage(): UsageView {
    return this.#context.usage
  }

  get recency(): Recency {
    return this.#context.recency
  }

  get engineLevel(): number {
    return this.#context.engineLevel
  }

  get wallTime(): WallTime {
    return this.#context.wallTime
  }

  get growthRefused(): boolean {
    return this.#context.growthRefused
  }

  get keyspaceStats(): KeyspaceStats {
    return this.#context.keyspaceStats
  }

  get sessionCount(): number {
    return this.#sessions.count
  }

  get missedKeys(): readonly ByteString[] {
    return this.#missedKeys
  }

  get missedRanges(): readonly RowRange[] {
    return this.#context.rows.missedRanges
  }

  get sharding(): ShardingView {
    return this.#context.sharding
  }

  assignGroup(identity: GroupIdentity): void {
    const { sharding, databases } = this.#context
    if (sharding.group === identity.group && sharding.count === identity.count) return
    assert(
      sharding.count === 0,
      () => `The state belongs to group ${sharding.group} of a cluster with ${sharding.count} shards`,
    )
    sharding.assign(identity)
    if (sharding.isShard) databases.useShardIds()
  }

  setEntry(term: number, index: number): void {
    this.#context.catalog.term = term
    this.#context.catalog.index = index
  }

  save(): Buffer {
    return saveState(this.#context, this.#sessions, { stampMs: this.#stampMs, revision: this.#revision })
  }

  load(state: Buffer): void {
    const adopt = (level: number, draft: number): void => this.#adoptLevel(level, draft)
    const { stampMs, revision } = loadState(state, this.#context, this.#sessions, adopt)
    this.#stampMs = stampMs
    this.#revision = revision
    this.#context.sharding.announce()
  }

  raiseLevel(level: number, salt: Buffer = NO_SALT, draft: number = draftOf(level)): void {
    const before = this.engineLevel
    if (level > before) this.#adoptLevel(level, draft)
    migrate(this.#context, before, level, { revision: this.#revision, stampMs: this.#stampMs, salt })
  }

  /**
   * Prepares the state for a restored cluster. Its clients may have seen later writes of the former cluster, so no
   * revision or `_seq` may be issued twice. `lastMs` is a log time that the former cluster has certainly not reached.
   * A shard that is recovered within its cluster (M23) keeps its exported files and their tasks.
   */
  beginAfterRestore(lastMs: number, nowMs: number, keepsExports = false): void {
    this.#revision = revisionAfterRestore(this.#revision, lastMs)
    this.#sessions.closeAll()
    this.#endHoldersOfClosedSessions()
    this.#context.growthRefused = false
    if (!keepsExports) this.#context.sharding.beginAfterRestore()
    this.#context.tables.beginAfterRestore(
      lastMs,
      this.engineLevel >= ACCOUNTS_LEVEL ? nowMs : null,
      keepsExports,
    )
    if (this.engineLevel >= TRANSACTION_IDS_LEVEL) this.#context.tables.skipTransactionIds(lastMs)
    if (this.engineLevel >= REPLICATION_LEVEL)
      this.#context.replication.beginAfterRestore(this.tables.seqAt(lastMs))
  }

  /** M23: an unsafe recovery makes the groups agree by changing this state without commands. */
  get offlineSharding(): Sharding {
    return this.#context.sharding
  }

  /** M22: turns a copy of an old group's state into that of a new group. */
  becomeGroup(group: NewGroup): void {
    distributeState(this.#context, group)
  }

  /** Runs an internal command of a restore as an entry of its own, without a session. It may miss (R2). */
  executeOffline(command: DecodedCommand): Buffer {
    this.beginEntry(this.#stampMs)
    return this.#run(commandRow(command.code), command, this.#stampMs, true, false)
  }

  /** How long the last command took in milliseconds, if it was timed. Further calls return 0 until the next one. */
  takeExecutedMs(): number {
    const ms = this.#executedMs
    this.#executedMs = 0
    return ms
  }

  /** What the scripts of the last command have run, if a client of this node sent it; null if that is not known. */
  takeScriptCommands(): readonly DecodedCommand[] | null {
    return this.#context.scripts.takeCommands()
  }

  /** Log time never goes back, so an earlier stamp is ignored (R12). */
  beginEntry(stampMs: number): void {
    if (stampMs > this.#stampMs) this.#stampMs = Math.floor(stampMs)
    if (!this.tables.hasTime) this.tables.begin(this.#stampMs)
    this.#context.rows.beginEntry()
    this.#context.lockTable.busy.beginEntry()
  }

  setWallTime(stampMs: number, wallMs: number): void {
    const offsetMs = stampMs - wallMs
    if (offsetMs === this.wallTime.offsetMs) return
    // Advance the stamp, so that writes of the same millisecond keep the old offset.
    this.#stampMs++
    this.wallTime.set(offsetMs, this.#stampMs)
  }

  executeWrite(
    command: DecodedCommand,
    sessionId: number,
    sequence: number,
    isOwn = true,
    noTouch = false,
  ): Buffer {
    const session = this.#sessions.get(sessionId)
    if (session === null) return CLOSED_SESSION_REPLY
    // The gateway node may know of the command only from a snapshot, and still need its reply (C18).
    if (session.replyOf(sequence) !== null) return must(this.storedReply(sessionId, sequence), 'reply')
    const state = session.stateOf(sequence)
    if (state !== 'fresh') return state === 'below' ? BELOW_FLOOR_REPLY : ABOVE_WINDOW_REPLY
    const context = this.#context
    context.scripts.seeds.beginWrite(sessionId, sequence, this.#stampMs)
    context.sender = session
    this.#begin.noTouch = noTouch
    const reply = this.#run(commandRow(command.code), command, this.#stampMs, true, isOwn)
    this.lastWriteCost = context.meter.cost
    session.record(sequence, reply, context.isTaking, this.engineLevel)
    context.lockTable.store.renew(sessionId, this.#stampMs)
    if (this.engineLevel >= BUSY_PERIOD_LEVEL) context.lockTable.busy.count(context.meter, this.#stampMs)
    context.scripts.emitCalls()
    this.#emitEffects()
    context.sharding.announce()
    return reply
  }

  onEffects(listener: ((effects: Effects) => void) | null): void {
    this.#onEffects = listener
    this.#context.effects.isOn = listener !== null
    if (listener === null) this.wantNotifications(0)
  }

  wantRows(tables: ReadonlySet<number>): void {
    this.#context.effects.rowTables = tables
  }

  onScriptCalls(listener: ScriptCallListener | null): void {
    this.#context.scripts.listen(listener)
  }

  setting(name: SettingName): string | null {
    return this.#context.settings.get(name)
  }

  wantNotifications(classes: number): void {
    this.#context.effects.wantedClasses = classes
  }

  declaredKeys(command: DecodedCommand): ByteString[] {
    return declaredKeys(this.#context, command)
  }

  executeRead(
    command: Command,
    nowMs: number,
    allowsSlicing = false,
    rules: AclRules | null = null,
    isTrial = false,
    noTouch = false,
  ): ReadOutcome {
    const { code } = command.spec
    const { database, args } = command
    // A local read brings its own implementation (commands/local-read.ts).
    const row = 'execute' in command.spec ? (command.spec as CommandRow) : commandRow(code)
    assert(row.kind === 'read', () => `Cannot execute ${row.name} as a read`)
    const now = Math.max(Math.floor(nowMs), this.#stampMs)
    this.#context.scripts.seeds.beginRead(command, now)
    this.#context.allowsSlicing = allowsSlicing && !row.runsCommands
    this.#begin.rules = rules
    this.#begin.noTouch = noTouch
    // Unless the limit is an integer in the interpreter too, V8 deoptimizes this method without end.
    if (isTrial) this.#begin.costLimit = Math.floor(limits.commandCost * TRIAL_SHARE)
    let reply: Buffer
    try {
      reply = this.#run(row, { code, database, args }, now, false, true)
    } catch (error) {
      if (error instanceof LongRead || error instanceof LongRangeRead) return { kind: 'long', read: error }
      throw error
    } finally {
      this.#context.allowsSlicing = false
      this.#begin.rules = null
      this.#begin.costLimit = undefined
    }
    if (isTrial && this.#context.meter.exceeded === 'cpu') return { kind: 'expensive', reply }
    if (this.#context.needsTick) return { kind: 'tick', reply }
    this.#context.scripts.emitCalls()
    return { kind: 'reply', reply }
  }

  openSession(index: number, peerId: number, bootId: string): void {
    this.#sessions.open(index, peerId, bootId)
    this.#endHoldersOfClosedSessions()
  }

  closeSessionsOf(peerId: number): void {
    this.#sessions.closeOf(peerId)
    this.#endHoldersOfClosedSessions()
  }

  sessionOf(peerId: number, bootId: string): number | null {
    return this.#sessions.find(peerId, bootId)?.id ?? null
  }

  advanceFloor(session: number, floor: number): void {
    this.#sessions.get(session)?.advanceFloor(floor)
  }

  storedReply(session: number, sequence: number): Buffer | null {
    const found = this.#sessions.get(session)
    if (found === null) return null
    // What is recorded belongs to another command than this reply.
    this.takeScriptCommands()
    this.#missedKeys = found.keysOf(sequence)
    this.missedPlan = { prefixes: 0, needed: this.#missedKeys.length, wantsPrefixes: false }
    return found.storedReply(sequence)
  }

  growthCommand(refused: boolean): { code: number; args: Buffer[] } {
    return { code: internalCommands.growth.code, args: [encodeGrowth(refused)] }
  }

  keyspace(): readonly { database: number; keys: number; expires: number }[] {
    return this.#context.databases.inUse()
  }

  /** The id of the physical database that a logical one maps to. SCAN builds its key ranges from it. */
  physicalDatabase(database: number): number {
    return this.#context.databases.idOf(database)
  }

  #emitEffects(): void {
    const { effects } = this.#context
    if (this.#onEffects !== null && !effects.isEmpty)
      effects.emit(this.#onEffects, this.#revision, this.#stampMs)
  }

  onProgress(listener: () => void): void {
    this.#context.meter.onProgress = listener
  }

  /** P18: no lock outlives the process that held it. No command runs, so the meter must not refuse the work. */
  #endHoldersOfClosedSessions(): void {
    const { lockTable, layers, replication, meter, rows } = this.#context
    meter.begin(false)
    rows.begin(true)
    const closed = lockTable.leases().filter(({ session }) => this.#sessions.get(session) === null)
    lockTable.end(closed.flatMap(({ session }) => lockTable.holders(session)))
    layers.commit()
    replication.commit()
    rows.commit()
    lockTable.commit()
    this.#emitEffects()
  }

  /** Handles a command of a cluster version that has not been reached. */
  #rejectTooNew(row: CommandRow): Buffer {
    if (row.level > this.#levelMax) throw tooNew(`command ${row.code}`)
    return UPGRADING
  }

  #adoptLevel(level: number, draft: number): void {
    if (level > this.#levelMax) throw tooNew(`cluster version ${level}`)
    requireDraft(level, draft)
    this.#context.engineLevel = level
  }

  /** For scripts: finds a client command that exists at the current cluster version. */
  #findCommand(name: string): CommandRow | null {
    const row = BY_NAME.get(name)
    return row !== undefined && row.level <= this.engineLevel ? row : null
  }

  /** Runs one command; on a miss, or any other failure, nothing of it remains (R2). */
  #run(row: CommandRow, command: DecodedCommand, nowMs: number, writable: boolean, isOwn: boolean): Buffer {
    const context = this.#context
    const begin = this.#begin
    begin.spec = row
    begin.database = command.database
    begin.nowMs = nowMs
    begin.stampMs = this.#stampMs
    begin.revision = this.#revision + 1
    begin.writable = writable
    begin.isOwn = isOwn
    begin.work = workOf(row.runsCommands, writable)
    const sinceMs = isOwn ? this.#stopwatchMs() : 0
    context.begin(begin)
    liftMeterIfExempt(context, row, command.args)
    let reply: Buffer
    try {
      reply =
        (row.aloneLevel ?? row.level) > this.engineLevel
          ? this.#rejectTooNew(row)
          : command.authStamp === undefined
            ? execute(context, row, command.args)
            : runWithAuthStamp(context, command.authStamp, execute, row, command.args)
      if (context.locks.hasConflicts) throw new CommandAborted(context.locks.reply())
      if (writable) context.merges.checkWritten()
      if (writable) context.replication.endTransaction()
      if (writable && context.sharding.count > 0) recordCatalogChanges(context)
      if (writable && context.isTaking) context.rows.wrote(context.sender.claimRoom(reply))
      if (writable) checkRoomInEntry(context)
    } catch (thrown) {
      const error = context.rows.miss ?? thrown
      context.rollBack()
      context.scripts.forgetCalls()
      const hasFailed = error instanceof CommandAborted || error instanceof CostLimitExceeded
      // P14: the holder may be about to remove the cause of the error.
      if (hasFailed && context.locks.hasConflicts) return context.locks.reply()
      if (error instanceof CommandAborted) return errorAtLevel(this.engineLevel, error.reply)
      if (error instanceof CostLimitExceeded) return costLimitReply(error.resource)
      const { keys, plan } = context.rows.toFetch(this.declaredKeys(command))
      this.#missedKeys = keys
      this.missedPlan = plan
      throw error
    }
    if (context.commit()) this.#revision++
    this.#executedMs = isOwn ? this.#stopwatchMs() - sinceMs : 0
    return reply
  }
}
