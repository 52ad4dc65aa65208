/**
 * Subscription: one client's live query. It first catches up by reading the changes that the client lacks. It then
 * becomes a member of its LiveQuery and is notified of each change as it happens. Whenever it cannot remain a member
 * (the client is slow, the schema has changed, or a snapshot was installed) it catches up again from the client's
 * position (Q14). While this node does not serve its shard, another node does all that and feeds it (M26).
 */

import { type Actor, actorOf } from '../../api/actor.ts'
import { errorOf } from '../../api/command-error.ts'
import type { ExecuteOptions, ExecuteResult, Principal } from '../../api/execute.ts'
import type {
  LiveChange,
  LiveError,
  LiveQueryStatus,
  LiveRequest,
  LiveRow,
  LiveSink,
  LiveSubscription,
} from '../../api/live.ts'
import type { Account } from '../../engine/accounts/account.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { readConflicts } from '../../engine/locks/lock-codec.ts'
import {
  type ChangedSince,
  type ChangeLogRow,
  changedSinceArgs,
  decodeChangedSince,
} from '../../engine/tables/changed-since.ts'
import type { Timer } from '../../lib/clock.ts'
import { setPauseTolerantTimer } from '../../lib/pause-tolerant-timer.ts'
import type { Task } from '../../lib/scheduler.ts'
import { limits } from '../../protocol/limits.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { readTombstone } from '../../sql/rows/changes.ts'
import { bornOf, seqOf } from '../../sql/rows/row-codec.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { GatewayContext } from '../gateway-context.ts'
import { linearizableInShard, type QueryHost } from '../host.ts'
import { hasOutdatedGrants, withGrants } from '../privileges/holders.ts'
import { drive, wait } from '../runtime/driver.ts'
import { absentShard, Restart } from '../runtime/outcome.ts'
import { poll, readBarrier, replyOf } from '../waits.ts'
import { InitialRows } from './initial-rows.ts'
import { type InitialScan, initialScanOf, scanPinned } from './initial-scan.ts'
import type { LiveHandover } from './live-codec.ts'
import {
  asLiveFailure,
  failureOf,
  isTooLarge,
  LiveFailure,
  otherRowsAllowed,
  tooMany,
  tooOld,
  userGone,
} from './live-failure.ts'
import type { LiveHub } from './live-hub.ts'
import type { LiveMemory } from './live-memory.ts'
import { liveSettings, textBytesOf } from './live-plan.ts'
import { type LiveMember, LiveQuery } from './live-query.ts'
import { type PolicyResolver, PolicyView } from './policy-view.ts'
import { type FeedReceiver, RemoteFeed } from './remote-feed.ts'
import { canResume, hasHadPolicies, isStale } from './stale-copies.ts'

/** R15's timeout: a client that reads nothing for this long is dropped and must resume. */
const SLOW_MS = 30_000
/** After the loss of its feed, a subscription looks for another this often, and this many times. */
const FEED_RETRY_MS = 500
const FEED_RETRIES = 10
/** The shortest wait for a merge. It also paces a departing replica that has initial rows to complete. */
const MERGE_WAIT_MS = 5

/** The part of LiveService that a subscription uses. */
export interface SubscriptionOwner {
  readonly meta: LiveHub
  readonly memory: LiveMemory
  readonly policies: PolicyResolver
  locate(
    request: LiveRequest,
    context: GatewayContext,
    principal: Principal,
  ): { readonly table: TableDefinition; readonly group: number } | null
  /** Undefined unless this node serves the group. */
  hubOf(group: number): LiveHub | undefined
  forget(subscription: LiveSubscription): void
}

export class Subscription implements Task, LiveMember, LiveSubscription {
  readonly #owner: SubscriptionOwner
  #hub: LiveHub
  /** It is fixed once the client has a position, because each group has its own `_seq`. */
  #group: number | null = null
  /** Where the next hub or feed resumes. */
  #from: number | null
  /** An earlier hub or feed has opened the sink. */
  #isOpened = false
  #feed: RemoteFeed | null = null
  /** The feeds that were lost since the last progress. */
  #lostFeeds = 0
  #table: TableDefinition | undefined
  /** Set if the client is on another node, which then chooses where the subscription continues. */
  #handBack: ((position: number | null) => void) | null = null
  readonly #request: LiveRequest
  #options: ExecuteOptions
  readonly #sink: LiveSink
  /** Fixes NOW() and CURRENT_USER for the life of the subscription. */
  readonly #context: GatewayContext
  readonly #createdMs: number
  readonly #user: string
  readonly #releaseAccount: (() => void) | null
  /** The account with which it was planned. */
  #account: Account | null = null
  #actor: Actor | null = null
  /** The read barrier has passed, so the state is as fresh as the client requires. */
  #isConfirmed = false
  /** The client accepts this node's state even if it lags. */
  #mayLag: boolean
  #isClosed = false
  /** Evaluates the rows that are read while catching up. */
  #reader: LiveQuery | null = null
  /** Set once policies have applied to it. */
  #view: PolicyView | null = null
  /** Set while the subscription is a member. */
  #query: LiveQuery | null = null
  /** Rows last changed up to this `_seq` are the initial rows. Null before the subscription has begun. */
  #beginSeq: number | null = null
  /** Every change up to this `_seq` has been sent or does not concern the client. */
  #sentSeq: number
  /** The client's position, if its table had never had a row, and it has been sent none. */
  #blankSeq: number | null = null
  #initial: InitialRows | null = null
  /** The initial rows are too large to hold in memory at once. */
  #isLarge = false
  /** Runs while the client's send buffer is full. */
  #slowTimer: Timer | null = null
  #changes = 0
  #updatedMs = 0

  constructor(owner: SubscriptionOwner, request: LiveRequest, options: ExecuteOptions, sink: LiveSink) {
    const hub = owner.meta
    this.#owner = owner
    this.#hub = hub
    this.#request = request
    this.#options = options
    this.#sink = sink
    this.#sentSeq = request.from ?? 0
    this.#from = request.from
    this.#mayLag = options.consistency !== 'linearizable'
    const { principal } = options
    this.#user = actorOf(principal)?.user ?? principal.name
    this.#context = new GatewayContext(hub.host, this.#user)
    this.#createdMs = Math.floor(hub.host.group.logTimeMs())
    // A dropped user's subscription must end even if no row changes.
    this.#releaseAccount = principal.account?.hold(() => this.#checkAccount()) ?? null
  }

  /** The size of the client's query, parameters and subscription id. */
  get textBytes(): number {
    return textBytesOf(this.#request) + Buffer.byteLength(this.#request.id)
  }

  get host(): QueryHost {
    return this.#hub.host
  }

  get status(): LiveQueryStatus {
    const request = this.#request
    const { namespace = '', name: table = '' } = this.#reader?.plan.form.table ?? this.#table ?? {}
    const times = { createdMs: this.#createdMs, updatedMs: this.#updatedMs }
    const isCurrent = this.#query !== null || this.#feed?.isCurrent === true
    return { request, user: this.#user, namespace, table, isCurrent, changes: this.#changes, ...times }
  }

  /** The point to resume from; null unless it is a member. */
  get position(): number | null {
    return this.#query === null || this.#hub.isDetaching ? null : Math.max(this.#sentSeq, this.#hub.doneSeq)
  }

  /** For a client of another node, before the first step. */
  takeOver(
    { nowMs, isOpened }: LiveHandover,
    group: number,
    handBack: (position: number | null) => void,
  ): void {
    this.#context.nowMs = nowMs
    this.#isOpened = isOpened
    this.#group = group
    this.#handBack = handBack
  }

  // --- For the frontend ---

  onDrain(): void {
    if (this.#slowTimer === null) return
    this.#slowTimer.cancel()
    this.#slowTimer = null
    this.host.scheduler.wake(this)
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#feed?.close()
    this.#leave()
    this.#view?.close()
    this.#slowTimer?.cancel()
    this.#releaseAccount?.()
    this.#owner.forget(this)
  }

  // --- As a member ---

  notify(change: LiveChange, seq: number): void {
    if (seq <= this.#sentSeq) return
    if (!this.#sink.hasRoom || !this.#isAuthorized) return this.fallBehind(this.#hub.doneSeq)
    this.#sentSeq = seq
    try {
      this.#send(change)
    } catch (error) {
      // D28: starting again forgets the keys of all but the newest rows.
      const isFull = error instanceof LiveFailure && this.#request.restarts && this.#request.lastRows !== null
      this.fail(isFull ? tooOld() : (error as Error))
    }
  }

  fallBehind(seq: number): void {
    this.#leave()
    this.#sentSeq = Math.max(this.#sentSeq, seq)
    this.host.scheduler.wake(this)
  }

  fail(error: Error): void {
    const { code, message } = asLiveFailure(error, this.host)
    this.#end(code, message)
  }

  // --- Catching up ---

  step(): 'waiting' {
    const { scheduler } = this.host
    const proceed = (isDue: boolean): void => (isDue ? scheduler.wake(this) : undefined)
    // A subscription's scans do not queue behind those of queries.
    if (!this.#isClosed)
      drive(scheduler, this.#advance(), proceed, (error) => this.fail(error as Error), 'normal')
    return 'waiting'
  }

  #checkAccount(): void {
    try {
      if (this.#reader !== null && !this.#isClosed) this.#currentQuery()
      if (this.#view?.isCurrent === false) this.#detach()
    } catch (error) {
      this.fail(error as Error)
    }
  }

  /** Does one read, or prepares for one. Returns whether another step must follow. */
  *#advance(): Pauses<boolean> {
    if (this.#feed !== null) {
      if (this.#hasRoom()) this.#feed.resume()
      return false
    }
    if (this.#beginSeq !== null && this.#isDeparting) this.#leaveHub()
    if (this.#beginSeq === null && !this.#chooseHub()) return false
    const { group } = this.host
    if (!this.#isConfirmed) {
      // This node's applied state must be fresh enough, which takes a ReadIndex round as for any other query.
      yield* readBarrier(
        group,
        this.#mayLag ? this.#options : { ...this.#options, consistency: 'linearizable' },
      )
      this.#isConfirmed = true
      return !this.#isClosed
    }
    if (!this.#hasRoom()) return false
    const reader = this.#currentQuery()
    if (this.#view !== null && !this.#view.isReady(reader.plan, this.#beginSeq)) {
      yield* this.#followPolicies(this.#view, reader)
      return !this.#isClosed
    }
    const { form, owner } = reader.plan
    if (this.#beginSeq === null && this.#from === null && !this.#isLarge) {
      const scan = initialScanOf(reader, group.state.tables.rowsOf(form.table.id), this.#request.lastRows)
      if (scan !== null) {
        yield* this.#runInitialScan(reader, scan)
        return !this.#isClosed
      }
    }
    if (this.#initial?.skipper.isDue === true) {
      yield* this.#skipTombstones(reader, this.#initial)
      return !this.#isClosed
    }
    const args = changedSinceArgs(form.table.id, owner, this.#sentSeq)
    const command = { spec: internalCommands.changedSince, database: 0, args }
    const result = yield* wait<ExecuteResult>((done) => group.execute(command, this.#localReadOptions, done))
    if (readConflicts(result.reply) !== null) return yield* this.#awaitMerge(reader)
    return !this.#isClosed && this.#onChanges(reader, decodeChangedSince(replyOf(result)))
  }

  /** D27: a subscription that is no member finds out by itself that its filter is outdated. */
  #detach(): void {
    if (this.#query !== null) this.fallBehind(this.position ?? this.#sentSeq)
  }

  /** Computes the filter if it is outdated. Otherwise it makes the client's rows conform to it (D28). */
  *#followPolicies(view: PolicyView, reader: LiveQuery): Pauses {
    const options = this.#localReadOptions
    if (!view.isCurrent) {
      const plan = yield* view.computeFilter(this.#hub, options, () => this.#detach())
      if (plan === null) return
      if (!this.#owner.memory.holdPlan(this, plan, view.watchBytes)) throw tooMany()
      this.#reader = new LiveQuery(plan)
    } else if (this.#initial?.hasSent === false) {
      // The client has got nothing, so the subscription begins again.
      this.#initial = this.#beginSeq = null
      this.#sentSeq = 0
    } else if (this.#request.restarts) throw otherRowsAllowed()
    else {
      this.#initial?.cutShort(this.#sentSeq)
      this.#initial = null
      const changes = yield* view.differences(this.#hub, options, reader, this.#sentSeq)
      if (changes === null || !this.#isAuthorized) return
      for (const change of changes) this.#send(change)
      view.conformTo(reader.plan)
    }
  }

  /** L10: the change log has the rows of a layer only once that is merged. Returns whether to read again. */
  *#awaitMerge({ plan }: LiveQuery): Pauses<boolean> {
    const { clock, group } = this.host
    const { from, to } = plan.keyspace.all
    const isOver = (): boolean =>
      this.#isClosed || this.#isDeparting || group.state.layers.overlapping(from, to) === undefined
    yield* wait((done) => clock.setTimer(MERGE_WAIT_MS, done))
    return (yield* poll(clock, { options: this.#localReadOptions }, isOver)) && !this.#isClosed
  }

  get #isDeparting(): boolean {
    return this.#hub !== this.#owner.meta && this.#hub !== this.#owner.hubOf(this.host.group.id)
  }

  /** A departing replica completes the initial rows first, if it lasts that long. */
  #leaveHub(): void {
    const { group, hosts } = this.host
    if (this.#initial === null) this.#resumeAt(group.id, this.#sentSeq)
    else if (hosts.serving(group.id) !== this.host) throw failureOf(absentShard(group.id))
  }

  #resumeAt(group: number, seq: number): void {
    this.#group = group
    this.#from = seq
    this.#sentSeq = seq
    this.#beginSeq = null
    this.#isOpened = true
    this.#lostFeeds = 0
  }

  /** Returns false if the rows are on another node. */
  #chooseHub(): boolean {
    const owner = this.#owner
    const found = owner.locate(this.#request, this.#context, this.#options.principal)
    if (found !== null && found.group !== (this.#group ?? found.group)) throw tooOld()
    if (this.#isOpened)
      this.#options = { ...this.#options, deadlineMs: this.host.clock.monotonicMs() + limits.holdMs }
    this.#table = found?.table
    const hub = found === null ? owner.meta : owner.hubOf(found.group)
    if (hub === this.#hub) return true
    this.#hub = hub ?? owner.meta
    this.#reader = null
    this.#isConfirmed = false
    if (this.#options.minRevision) this.#options = linearizableInShard(this.#options)
    if (hub !== undefined || found === null) return true
    if (this.#handBack !== null) {
      this.close()
      this.#handBack(this.#isOpened ? this.#from : null)
    } else if (this.#hasRoom()) this.#openFeed(found.group)
    return false
  }

  #openFeed(shard: number): void {
    const { clock, scheduler, tunnels } = this.host
    const receiver: FeedReceiver = {
      sink: this.#sink,
      change: (change) => this.#send(change),
      reached: (seq) => this.#resumeAt(shard, seq),
      paused: () => this.#awaitRoom(),
      fail: (error) => this.fail(error),
      lost: (reason) => {
        if (this.#lostFeeds === FEED_RETRIES) return this.fail(reason)
        // The ended feed stays until then, so that a step in between starts nothing.
        clock.setTimer(this.#lostFeeds++ === 0 ? 0 : FEED_RETRY_MS, () => {
          this.#feed = null
          if (this.#slowTimer === null) scheduler.wake(this)
        })
      },
    }
    const request = { ...this.#request, from: this.#from }
    const handover = { request, nowMs: this.#context.nowMs, isOpened: this.#isOpened }
    this.#feed = new RemoteFeed(receiver, this.#owner.memory.tunnels.open(this.#options.principal))
    this.#feed.open(tunnels, shard, handover, this.#options)
  }

  /** After the read barrier, reads are local and have no deadline. */
  get #localReadOptions(): ExecuteOptions {
    return { ...this.#options, consistency: 'stale', deadlineMs: Number.POSITIVE_INFINITY }
  }

  /** Whether what #reader finds in the applied state may be sent. */
  get #isAuthorized(): boolean {
    return this.#hasPrivileges && this.#view?.isCurrent !== false
  }

  /** Whether the account still has the privileges that the query was planned with. */
  get #hasPrivileges(): boolean {
    const { account } = this.#options.principal
    if (hasOutdatedGrants(this.#actor ?? {}, this.host.group.state.tables.definitions)) return false
    // A login does not change the revision, so it does not disturb subscriptions.
    return account === null || account.now?.revision === this.#account?.revision
  }

  /** Q5: plans the query again if the schema or the privileges have changed. */
  #currentQuery(): LiveQuery {
    const { definitions } = this.host.group.state.tables
    const before = this.#reader
    const known = before?.plan.form.table
    if (before !== null && definitions.tableById(known?.id ?? 0) === known && this.#hasPrivileges)
      return before
    const { principal } = this.#options
    const actor = actorOf(principal)
    if (principal.account?.isForgotten)
      throw new LiveFailure('SUBSCRIPTION_FAILED', 'NOT_READY: log in again')
    if (actor === null) throw userGone()
    this.#account = principal.account?.now ?? null
    this.#actor = withGrants(actor, definitions)
    // Like a connection, it keeps the settings that it has begun with.
    const settings = before?.plan.settings ?? liveSettings(this.host, this.#request, principal)
    const plan = this.#hub.plans.get(this.#request, this.#context, this.#actor, settings)
    // A table of the other group has taken the name.
    if (this.host.hosts.idOfTable(plan.form.table, plan.owner) !== this.host.group.id) throw tooOld()
    if (!this.#owner.memory.holdPlan(this, plan)) throw tooMany()
    this.#reader = new LiveQuery(plan)
    this.#view?.adopt(plan)
    if (plan.filter !== null && this.#view === null) {
      // D28: it does not know which rows it has sent.
      if (this.#beginSeq !== null) throw otherRowsAllowed()
      this.#view = new PolicyView(
        this.#owner.policies,
        this.#request,
        plan,
        this.#owner.memory.openKeys(principal),
      )
    }
    if (before !== null && this.#beginSeq !== null) {
      const { table, shape } = before.plan.form
      // All initial batches must have the columns that were announced.
      const isReshaped = this.#initial !== null && JSON.stringify(shape) !== JSON.stringify(plan.form.shape)
      // A load gives the table a new id. A client that has no rows reads that from its start.
      const { id, oid } = plan.form.table
      const followsLoad =
        id !== table.id && oid === table.oid && this.#blankSeq !== null && this.#view === null
      if (isReshaped || isStale(plan.form, followsLoad ? { ...table, id } : table)) throw tooOld()
      if (followsLoad) {
        // If it were still a member, the hub would move its position past the rows of the load.
        this.#detach()
        this.#sentSeq = 0
        this.#beginSeq = this.host.group.state.tables.lastSeq
      }
    }
    return this.#reader
  }

  /** Returns whether it must read again. */
  #onChanges(reader: LiveQuery, changed: ChangedSince | null): boolean {
    const { tables } = this.host.group.state
    const { table } = reader.plan.form
    const isSame = changed !== null && tables.definitions.tableById(table.id) === table
    if (!isSame || !this.#isAuthorized) return true
    const from = this.#from
    if (this.#beginSeq === null && this.#mayLag && from !== null && from > changed.lastSeq) {
      // This node may lag the one that the client was connected to before.
      this.#mayLag = false
      this.#isConfirmed = false
      return true
    }
    const sinceSeq = this.#beginSeq ?? from ?? Number.POSITIVE_INFINITY
    if (Math.max(sinceSeq, this.#sentSeq) < changed.floorSeq) throw tooOld()
    if (this.#beginSeq === null) {
      this.#blankSeq = tables.changesOf(table.id) === 0 ? changed.lastSeq : null
      this.#begin(reader, changed.lastSeq, 0)
    }
    if (this.#view?.isReady(reader.plan, this.#beginSeq) === false) return true
    const knownSeq = this.#sentSeq
    for (const row of changed.rows) {
      this.#onRow(reader, row, knownSeq)
      if (this.#isClosed) return false
    }
    if (!changed.isAll) return true
    this.#initial?.finish(changed.lastSeq)
    this.#initial = null
    this.#sentSeq = changed.lastSeq
    if (this.#isClosed) return false
    // More changes may have been applied since the read.
    if (tables.lastSeq !== changed.lastSeq || this.#isDeparting) return true
    this.#query = this.#hub.join(reader.plan, this)
    if (this.#blankSeq !== null) this.#blankSeq = changed.lastSeq
    this.#sink.settled(changed.lastSeq)
    return false
  }

  /** `lastSeq` is that of the first state read. `found` is the number of rows already found. */
  #begin(reader: LiveQuery, lastSeq: number, found: number): void {
    const from = this.#from
    const { lastRows, batchRows, restarts } = this.#request
    const { plan } = reader
    const { table, shape, matches } = plan.form
    const { tables } = this.host.group.state
    if (from !== null) {
      if (from > lastSeq || !canResume(reader.plan.form, tables, from)) throw tooOld()
      // No policy has ever applied to root.
      if (restarts && this.#options.principal.account !== null && hasHadPolicies(plan.form, tables))
        throw otherRowsAllowed()
      this.#beginSeq = from
      if (!this.#isOpened) this.#sink.opened(shape, 0, from)
      return
    }
    this.#beginSeq = lastSeq
    const tableRows = isOwned(table) ? 0 : tables.rowsOf(table.id)
    const expected = Math.max(found, matches === null && plan.filter === null ? tableRows : 0)
    const sink = this.#view?.begin(plan, this.#sink) ?? this.#sink
    this.#initial = new InitialRows({ sink, shape, batchRows, lastRows, expected, tableRows })
  }

  /** Q14: the client has all changes up to `knownSeq`, so it may have a row created by then, but no later one. */
  #onRow(reader: LiveQuery, { storageKey, value, isDeletion }: ChangeLogRow, knownSeq: number): void {
    const { seq, born } = isDeletion ? readTombstone(value) : { seq: seqOf(value), born: bornOf(value) }
    // The rows of a load are older than its commit, and no change may precede the client's position.
    if (seq <= (this.#blankSeq ?? 0)) throw tooOld()
    const row = isDeletion ? null : reader.project(storageKey, value)
    if (this.#initial !== null && seq <= (this.#beginSeq ?? 0)) {
      if (row !== null) this.#initial.add(row, seq, value.length)
      else if (isDeletion) this.#initial.skipper.countTombstone()
    } else {
      this.#initial?.finish(this.#beginSeq ?? 0)
      this.#initial = null
      const isKnown = this.#view?.hasShown(storageKey) ?? born <= knownSeq
      const kind = row === null ? 'delete' : isKnown ? 'update' : 'insert'
      if (row !== null || isKnown) this.#send(reader.change(storageKey, value, null, row, kind, seq))
    }
    this.#sentSeq = seq
  }

  *#runInitialScan(reader: LiveQuery, scan: InitialScan): Pauses {
    const { reads, host } = this.#hub
    const { plan } = reader
    let lastSeq = 0
    let rows: readonly LiveRow[]
    try {
      rows = yield* scanPinned(reads, this.#localReadOptions, plan, (source) => {
        lastSeq = host.group.state.tables.lastSeq
        return scan(source)
      })
    } catch (thrown) {
      if (thrown instanceof Restart) return
      const error = errorOf(host, thrown)
      // The rows do not fit in memory at once, so they are read in batches through the change index.
      this.#isLarge = isTooLarge(error) && this.#request.lastRows === null
      if (this.#isLarge) return
      throw failureOf(error)
    }
    // A user who has lost the privilege meanwhile gets none of the rows.
    if (this.#isClosed || !this.#isAuthorized) return
    this.#begin(reader, lastSeq, rows.length)
    for (const row of rows) this.#initial?.add(row, Number(row[plan.form.shape.seqAt]), sizeOfValues(row))
    this.#sentSeq = lastSeq
  }

  *#skipTombstones(reader: LiveQuery, initial: InitialRows): Pauses {
    const seqs = [this.#sentSeq, this.#beginSeq ?? 0] as const
    const window = yield* initial.skipper.scan(this.#hub.reads, this.#localReadOptions, reader, seqs)
    if (window === null || this.#isClosed || !this.#isAuthorized) return
    for (const { row, seq, bytes } of window.rows) initial.add(row, seq, bytes)
    this.#sentSeq = window.upToSeq
  }

  /** If the client's buffer is full, the next step follows when it has drained. */
  #hasRoom(): boolean {
    const { hasRoom } = this.#sink
    if (!hasRoom) this.#awaitRoom()
    return hasRoom
  }

  /** Waits until the client's buffer has room, or drops the client after SLOW_MS. */
  #awaitRoom(): void {
    const text = `the client read nothing for ${SLOW_MS / 1000} s; subscribe again from the last _seq that you received`
    this.#slowTimer = setPauseTolerantTimer(this.host.clock, SLOW_MS, () => this.#end('SLOW_CLIENT', text))
  }

  /** Throws LiveFailure. */
  #send(change: LiveChange): void {
    if (this.#isClosed) return
    this.#blankSeq = null
    this.#view?.noteChange(change)
    this.#changes++
    this.#updatedMs = Math.floor(this.#owner.meta.host.group.logTimeMs())
    this.#sink.change(change)
  }

  #leave(): void {
    const query = this.#query
    this.#query = null
    if (query !== null) this.#hub.leave(query, this)
  }

  #end(code: LiveError, text: string): void {
    if (this.#isClosed) return
    this.close()
    this.#sink.ended(code, text)
  }
}
