/**
 * Holder: the gateway's side of the locks of one connection or HTTP request (P18). It has a record in the lock table
 * only while it holds or wants a lock, and each such record has a new number.
 *
 * Operations run one after another, so at most one command is unresolved and the record shows the result of the last.
 * Each has a driver of its own, because no statement may be waiting for it, as with the release after a rollback.
 * Nothing is learned from replies or effects that the record can tell, because a snapshot install loses both.
 */

import { type Actor, actorOf, isUnchanged } from '../../api/actor.ts'
import { errorOfResult } from '../../api/command-error.ts'
import type { ExecuteOptions, ExecuteResult } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import { clusterError, type StatementError } from '../../api/sql.ts'
import { isAtLeast, type SqlRole } from '../../engine/accounts/account.ts'
import { heldCommand, lockCommand, releaseCommand } from '../../engine/locks/command-builders.ts'
import {
  HOLDER_ENDED,
  type LockOrder,
  type LockRelease,
  NO_ROOM_FOR_HOLDER,
  readConflicts,
} from '../../engine/locks/lock-codec.ts'
import { type LockRequest, OVERDRAFT_LOCK } from '../../engine/locks/lock-request.ts'
import { anyBlocks, anyCovers } from '../../engine/locks/lock-table.ts'
import type { HolderRecord, LockScope } from '../../engine/locks/lock-view.ts'
import type { StoredLocks } from '../../engine/locks/stored-locks.ts'
import { must } from '../../lib/assert.ts'
import type { Scheduler } from '../../lib/scheduler.ts'
import type { Command } from '../../protocol/commands.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { hasServiceLimits } from '../privileges/holders.ts'
import { currentDriver, drive, rethrow, wait } from '../runtime/driver.ts'
import { absentShard } from '../runtime/outcome.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import type { RunControl } from '../runtime/run-control.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import { executeAsActor } from './actor-write.ts'
import { LockEscalation, type Locking, mayOverdraw } from './escalation.ts'
import type { HolderRegistry, RegisteredHolder } from './holder-registry.ts'
import { failureOfResult, isDeadlock, sqlError, tooManyHolders } from './lock-failures.ts'
import { withParentLocks, withTableLocks } from './lock-order.ts'
import { neededRelease } from './needed-release.ts'

/** After these errors a command was certainly not applied, and the next attempt may succeed. */
const TRANSIENT: ReadonlySet<ErrorCode> = new Set(['NO_LEADER', 'NO_QUORUM', 'NOT_READY', 'OVERLOADED'])
const RESEND_MS = 50
/** The memory of a request apart from its name, and the size from which the memory of a wait is counted. */
const [REQUEST_BYTES, COUNTED_BYTES] = [128, 16 * 1024]

/** The parts of a StatementCall that a holder needs. */
export interface LockCaller {
  readonly options: ExecuteOptions
  readonly control: RunControl
  readonly actor: Actor
  /** A request has to wait for another holder. */
  readonly onQueued?: () => void
}

/** `nowait` fails with 55P03 instead of waiting. With `skip`, the first so many free requests are granted. */
export type LockWait = 'wait' | 'nowait' | { readonly skip: number }
export type LockDone = (error: StatementError | null) => void
/** An error means that the write had no effect, because it did not get or keep its locks. */
export type HeldWriteDone = (result: ExecuteResult | StatementError) => void

/** Encoded draws, and the reply of the `lock` command that has carried them. */
export type LockDraws = { readonly request: Buffer; reply: Buffer | null }

/** The client that a holder stands for. */
export interface HolderOwner {
  readonly processId: number
  readonly scheduler: Scheduler
  /** For what a statement keeps while it waits for a lock. */
  readonly memory: QueryMemory
  /** 0 means no limit. */
  lockTimeoutMs(): number
  terminate(reason: string): void
  onLockWait(): void
  /** F4: sequence values that were drawn before a lock must not be used under it. */
  beforeLock(then: () => void): void
}

export class Holder implements RegisteredHolder {
  /** How often the session has taken each session lock, by countKey(). The lock table has each of them once. */
  readonly sessionLocks = new Map<string, number>()
  readonly escalation: LockEscalation = new LockEscalation(this)
  /** D21: a transaction relies on its id, which must therefore outlast the release of all its locks. */
  keepsTransactionId = false
  readonly #registry: HolderRegistry
  readonly #owner: HolderOwner
  /** 0 while there is no record and none is being created. */
  #number = 0
  /** The record has been seen, so the locks are lost if it is missing. */
  #isCreated = false
  /** All locks were taken for a write that met a conflict (P14), so nothing relies on them. */
  #isOnlyForWrite = false
  /** The unresolved command is a write that ends the record. */
  #isLastWrite = false
  /** It grows across records, so that a savepoint can outlive one. */
  #lastCommand: number
  /** The options of the last statement that took a lock. */
  #client: ExecuteOptions | null = null
  /** The highest role with which the locks of the record were taken. */
  #role: SqlRole = 'none'
  /** Why every further operation fails. */
  #ended: StatementError | null = null
  /** The operations that have not started. */
  readonly #queue: (() => void)[] = []
  readonly #operations = new StepLoop(() => this.#startOperation())
  #isBusy = false
  #pendingReleases = 0
  /** Lets the operation that waits for a grant or a reply check whether it still has to. */
  #wake: (() => void) | null = null

  constructor(registry: HolderRegistry, owner: HolderOwner, lastCommand = 0) {
    this.#registry = registry
    this.#owner = owner
    this.#lastCommand = lastCommand
  }

  get group(): Group {
    return this.#registry.group
  }

  get isEnded(): boolean {
    return this.#ended !== null
  }

  get isCommitting(): boolean {
    return this.#isLastWrite && this.#record !== null
  }

  /** M8: whether its shard has ended it. Its transaction must fail, but its session may continue. */
  isAborted(): boolean {
    if (!this.group.state.sharding.isShard) return false
    if (!this.#isBusy && this.#isCreated && this.#record === null) this.#onRecordGone()
    if (this.#registry.isRemoved) return this.isEnded
    return this.#ended?.kind === 'sql' && this.#ended.failure.code === 'LOCKS_ENDED'
  }

  /** A savepoint records it, for release(). */
  get lastCommand(): number {
    return this.#lastCommand
  }

  /** D21: 0 if it has none, or if a release that is not resolved may end it. */
  get transactionId(): number {
    return this.#pendingReleases > 0 && !this.keepsTransactionId ? 0 : (this.#record?.transactionId ?? 0)
  }

  get lockCount(): number {
    return this.#record?.grants.length ?? 0
  }

  /** Whether a write may be sent without naming the holder. One that has lost its locks must not write at all. */
  get isIdle(): boolean {
    return this.#number === 0 && !this.#isBusy && this.#ended === null
  }

  /** The number of its last command that may have stored a lock, or 0. */
  get lastStoringCommand(): number {
    return this.#record?.stored?.lastCommand ?? 0
  }

  /** O16: whether it can have any number of row locks. */
  get canStore(): boolean {
    return this.group.state.locks.mayStore(this.#record)
  }

  /**
   * The applied state may still show a lock that is being released, so none counts until that is resolved. Stored locks
   * count only with `stored`, which can be read only in a local run.
   */
  holds(request: LockRequest, scope: LockScope = 'transaction', stored?: StoredLocks): boolean {
    const record = scope === 'transaction' && this.#pendingReleases > 0 ? null : this.#record
    if (record === null) return false
    if (this.group.state.locks.holds(record, request, scope) || this.escalation.covers(request)) return true
    if (stored === undefined || record.stored === null) return false
    return anyCovers(stored.on(request.name, false), request.mode, record)
  }

  /** Whether another holder has a conflicting grant in the applied state. See holds() for `stored`. */
  isBlocked(request: LockRequest, stored?: StoredLocks): boolean {
    const record = this.#record
    if (this.group.state.locks.conflicts(request, record)) return true
    return stored !== undefined && anyBlocks(stored.on(request.name, false), request.mode, record)
  }

  /**
   * Takes the requests in order. When `done` is called, the applied state is at least as new as the grants. After an
   * error, or with the policy `skip`, holds() tells which were granted.
   */
  lock(
    call: LockCaller,
    given: readonly LockRequest[],
    policy: LockWait,
    done: LockDone,
    scope: LockScope = 'transaction',
  ): void {
    const requests = this.#withParents(given)
    const take = (some: readonly LockRequest[]): Locking => this.#take(call, some, policy, scope)
    this.#owner.beforeLock(() =>
      this.#enqueue(done, () => {
        this.#isOnlyForWrite = false
        // SKIP LOCKED must leave the other rows to other sessions.
        if (typeof policy !== 'string') return take(requests)
        return this.escalation.lock(call, this.#record, requests, policy === 'wait', take)
      }),
    )
  }

  /** D21: gets an id for a transaction that may have taken no lock yet. */
  takeTransactionId(call: LockCaller, done: LockDone): void {
    this.#enqueue(done, () => this.#take(call, [], 'wait', 'transaction', undefined, true))
  }

  /** O15: like lock() with `nowait`, in a command that also draws. It may succeed without granting all requests. */
  lockAndDraw(call: LockCaller, requests: readonly LockRequest[], draws: LockDraws, done: LockDone): void {
    this.#enqueue(done, () => {
      this.#isOnlyForWrite = false
      return this.#take(call, requests, 'nowait', 'transaction', draws)
    })
  }

  /**
   * Releases the transaction locks that commands after `command` took; all of them for 0. It cannot fail: `done` is
   * called when other sessions can have the locks, or the holder is lost.
   */
  release(command: number, done: () => void): void {
    this.#enqueueRelease({ kind: 'transaction', from: command + 1 }, done)
  }

  /** Releases transaction locks that the current statement has taken and turned out not to need. */
  releaseUnneeded(requests: readonly LockRequest[], done: () => void): void {
    this.#enqueueRelease({ kind: 'unneeded', requests }, done)
  }

  /** Releases session locks that `sessionLocks` no longer has. */
  unlock(requests: readonly LockRequest[], done: () => void): void {
    this.#enqueueRelease({ kind: 'listed', requests }, done)
  }

  unlockAll(done: () => void): void {
    this.sessionLocks.clear()
    this.#enqueueRelease({ kind: 'session' }, done)
  }

  /**
   * Sends a write plan, schema change or commit. If other holders' locks are in its way, it waits for them and is sent
   * again (P14); `conflicts` are those of an attempt without a holder. Afterward all transaction locks are released.
   */
  write(call: LockCaller, command: Command, done: HeldWriteDone, conflicts?: readonly LockRequest[]): void {
    this.#enqueue(done, () => this.#writeAndRelease(call, command, conflicts))
  }

  /** Sends a write that a transaction makes before its commit. It also keeps the locks that it has waited for. */
  writeKeepingLocks(call: LockCaller, command: Command, done: HeldWriteDone): void {
    this.#enqueue(done, () => this.#write(call, command, 'keep'))
  }

  /** Like write(), but a conflict is its result, and only a success releases the locks. */
  tryWrite(call: LockCaller, command: Command, done: HeldWriteDone): void {
    this.#enqueue(done, () => this.#write(call, command, 'try'))
  }

  /** The client is gone. */
  close(): void {
    this.#end(sqlError('CANCELED'))
  }

  review(): void {
    if (this.#client?.session.closed === true) this.close()
    else if (this.#isDemoted())
      this.#terminate('because its account has lost privileges', sqlError('PRIVILEGES_CHANGED'))
    else if (this.#isBusy) this.#wake?.()
    else if (this.#isCreated && this.#record === null) this.#onRecordGone()
  }

  lose(): void {
    if (this.#registry.isRemoved) this.#end(absentShard(this.group.id))
    else if (this.#registry.isLeaving)
      this.#terminate('because the node is shutting down', clusterError('SHUTTING_DOWN'))
    else
      this.#terminate(
        'because its node lost contact with the cluster, which releases its locks',
        sqlError('LOCKS_LOST'),
      )
  }

  /** A shard has no session locks, so nothing but the transaction has relied on the record. */
  #onRecordGone(): void {
    if (!this.group.state.sharding.isShard || this.#registry.isLeaving) return this.lose()
    this.#forget()
    this.#end(sqlError('LOCKS_ENDED'))
  }

  #terminate(reason: string, error: StatementError): void {
    if (this.#ended !== null) return
    this.#ended = error
    this.#owner.terminate(reason)
    this.#end(error)
  }

  /** Whether it has locks that its account may no longer take. */
  #isDemoted(): boolean {
    const role = (this.#client && actorOf(this.#client.principal))?.role ?? this.#role
    return !isAtLeast(role, this.#role) && (this.#record?.grants.length ?? 0) > 0
  }

  get #record(): HolderRecord | null {
    return this.#number === 0 ? null : this.#registry.recordOf(this.#number)
  }

  #end(reason: StatementError): void {
    this.#ended ??= reason
    const number = this.#forget()
    if (number !== 0) this.#registry.end(number)
    this.#wake?.()
  }

  #forget(): number {
    const number = this.#number
    this.#registry.remove(number)
    this.#number = 0
    this.#isCreated = false
    this.escalation.reset()
    return number
  }

  #enqueue<Result>(done: (result: Result) => void, operation: () => Pauses<Result>): void {
    const finish = (result: Result): void => {
      this.#isBusy = false
      done(result)
      this.#operations.next()
    }
    this.#queue.push(() => drive(this.#owner.scheduler, operation(), finish, rethrow))
    this.#operations.next()
  }

  #enqueueRelease(release: LockRelease, done: () => void): void {
    if (this.isIdle) return done()
    this.#pendingReleases++
    const finish = (): void => {
      this.#pendingReleases--
      done()
    }
    this.#enqueue(finish, () => this.#release(release))
  }

  #startOperation(): void {
    const start = this.#isBusy ? undefined : this.#queue.shift()
    if (start === undefined) return
    this.#isBusy = true
    start()
  }

  /** Why a statement must not begin or continue to wait. */
  #interruption({ control, options }: LockCaller): StatementError | null {
    if (this.#ended !== null) return this.#ended
    if (control.failure !== null) return { kind: 'sql', failure: control.failure }
    return this.#registry.clock.monotonicMs() >= options.deadlineMs ? sqlError('QUERY_TIMEOUT') : null
  }

  #withParents(requests: readonly LockRequest[]): readonly LockRequest[] {
    return withParentLocks(requests, this.group.state.tables.definitions, (lock) => this.holds(lock))
  }

  *#take(
    call: LockCaller,
    given: readonly LockRequest[],
    policy: LockWait,
    scope: LockScope,
    draws?: LockDraws,
    needsId = false,
  ): Locking {
    const { group } = this
    for (let requests = given; ;) {
      const interruption = this.#interruption(call)
      if (interruption !== null || (requests.length === 0 && !needsId)) return interruption
      const isLimited = !isAtLeast(actorOf(call.options.principal)?.role ?? 'user', 'service')
      const result = yield* this.#sendLock(call, requests, policy, scope, draws)
      const record = this.#record
      const hasNoRoom = result.reply.equals(NO_ROOM_FOR_HOLDER)
      const error = hasNoRoom ? sqlError(tooManyHolders()) : errorOfResult(result)
      if (record === null && (this.#isCreated || error === null)) this.#onRecordGone()
      if (this.#ended !== null) return this.#ended
      if (record === null) this.#forget()
      if (record === null || error !== null) return error
      this.#isCreated = true
      if (draws !== undefined) draws.reply = result.reply
      const { status, index } = record.result
      if (status === 'done') return null
      const request = requests[index] as LockRequest
      if (status === 'cluster' && scope === 'transaction' && mayOverdraw(record, request)) {
        const refusal = yield* this.#take(call, [OVERDRAFT_LOCK], 'wait', scope)
        // O15: the requests of a draw may name values that another session has by now.
        if (refusal === null && draws === undefined) continue
        if (isDeadlock(refusal)) this.escalation.contested = [OVERDRAFT_LOCK]
        return refusal
      }
      if (status === 'deadlock') this.escalation.noteDeadlock(call, request)
      if (status !== 'queued')
        return sqlError(failureOfResult(record.result, request, group.state.tables.definitions, isLimited))
      const stopped = yield* this.#awaitGrant(call, requests)
      if (stopped !== null) {
        // P16: this also undoes a grant that comes first.
        const from = this.#lastCommand
        yield* this.#release(
          scope === 'session' ? { kind: 'listed', requests: [request] } : { kind: scope, from },
        )
        return stopped
      }
      requests = requests.slice(index + 1)
    }
  }

  #sendLock(
    call: LockCaller,
    requests: readonly LockRequest[],
    given: LockWait,
    scope: LockScope,
    draws: LockDraws | undefined,
  ): Pauses<ExecuteResult> {
    const [policy, wanted] =
      typeof given === 'string' ? [given, requests.length] : (['skip', given.skip] as const)
    const { user = '', role = 'user' } = actorOf(call.options.principal) ?? {}
    const isLimited = !isAtLeast(role, 'service') && !(call.actor.holders && hasServiceLimits(call.actor))
    const client = this.#isCreated ? null : { processId: this.#owner.processId, account: user, isLimited }
    // F26: a SECURITY DEFINER routine may have a higher role than the account ever had.
    const isRaised = isUnchanged(call.actor, call.options.principal) && isAtLeast(call.actor.role, role)
    const needed = isRaised ? role : call.actor.role
    if (this.#number === 0 || isAtLeast(needed, this.#role)) this.#role = needed
    this.#number ||= this.#registry.add(this)
    this.#client = call.options
    const order: LockOrder = {
      holder: this.#number,
      command: ++this.#lastCommand,
      client,
      scope,
      policy: policy === 'wait' && call.control.statement.storesLocks && this.canStore ? 'store' : policy,
      wanted,
      requests,
    }
    const command = lockCommand(order, draws?.request)
    // The audit note belongs to the statement's change.
    const { session, consistency, deadlineMs, principal } = call.options
    const options = { session, consistency, deadlineMs, principal, awaitsOutcome: true }
    return this.#send(call, (onResult) => this.group.execute(command, options, onResult))
  }

  *#awaitGrant(call: LockCaller, requests: readonly LockRequest[]): Locking {
    const { clock } = this.#registry
    const { control, options } = call
    const { memory } = this.#owner
    // The command has a copy of each name.
    const bytes = requests.reduce(
      (sum, { name }) => sum + REQUEST_BYTES + 2 * name.length,
      control.statement.heldBytes,
    )
    try {
      if (bytes >= COUNTED_BYTES) memory.take(bytes, 'The statement')
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      return sqlError(error)
    }
    const nowMs = clock.monotonicMs()
    const timeoutMs = this.#owner.lockTimeoutMs() || Number.POSITIVE_INFINITY
    const leftMs = Math.max(0, Math.min(timeoutMs, options.deadlineMs - nowMs))
    let isLate = false
    const onTimeout = (): void => {
      isLate = true
      this.#wake?.()
    }
    const timer = Number.isFinite(leftMs) ? clock.setTimer(leftMs, onTimeout) : null
    this.#wake = currentDriver().ready
    control.onCancel = () => clock.defer(() => this.review())
    try {
      call.onQueued?.()
      this.#owner.onLockWait()
      while (!isLate) {
        const record = this.#record
        if (record === null || this.#registry.isLeaving) {
          this.#onRecordGone()
          return this.#ended
        }
        const interruption = this.#interruption(call)
        if (interruption !== null || record.waiting === null) return interruption
        yield 'waiting'
      }
      return sqlError(leftMs === timeoutMs ? 'LOCK_TIMEOUT' : 'QUERY_TIMEOUT')
    } finally {
      timer?.cancel()
      memory.release()
      control.waits.lockMs += clock.monotonicMs() - nowMs
      this.#wake = null
      control.onCancel = null
    }
  }

  *#release(given: LockRelease): Pauses {
    const record = this.#record
    if (record === null && this.#isCreated) this.#onRecordGone()
    const release = record && neededRelease(record, given, this.keepsTransactionId)
    if (release === null) return
    if (release.kind === 'end') return yield* wait((done) => this.#registry.end(this.#forget(), done))
    const order = releaseCommand({ ...release, holder: this.#number, command: ++this.#lastCommand })
    const result = yield* this.#send(null, (onResult) => this.group.submit(order, onResult, true))
    // A lock that could not be released must not be mistaken for one that a later statement has taken.
    if (this.#record === null) this.#onRecordGone()
    else if (errorOfResult(result) !== null) this.lose()
  }

  *#writeAndRelease(call: LockCaller, command: Command, conflicts?: readonly LockRequest[]): Writing {
    const result = yield* this.#write(call, command, 'release', conflicts)
    this.keepsTransactionId = false
    // After a success, the write itself has released them.
    yield* this.#release({ kind: 'transaction', from: 0 })
    return result
  }

  *#write(call: LockCaller, command: Command, mode: WriteMode, met?: readonly LockRequest[]): Writing {
    for (let conflicts = met ?? null; ;) {
      const refusal = conflicts && (yield* this.#resolve(call, command, conflicts, mode))
      if (refusal !== null) return refusal
      if (this.#isCreated && this.#record === null) this.#onRecordGone()
      if (this.#ended !== null) return this.#ended
      const hasSessionLocks = this.#record?.grants.some(({ scope }) => scope === 'session') === true
      const after = mode === 'keep' ? mode : hasSessionLocks ? 'release' : 'end'
      const order = { holder: this.#number, command: ++this.#lastCommand, after } as const
      const sent = this.#number === 0 ? command : heldCommand(order, command)
      const options = { awaitsOutcome: this.#number !== 0, ...call.options }
      this.#isLastWrite = after === 'end'
      const result = yield* this.#send(call, (onResult) =>
        executeAsActor(this.group, call.actor, sent, options, onResult),
      )
      this.#isLastWrite = false
      conflicts = readConflicts(result.reply)
      if (conflicts !== null && mode !== 'try') continue
      if (result.reply.equals(HOLDER_ENDED)) {
        call.control.isWriting = false
        this.#onRecordGone()
        return must<StatementError>(this.#ended, 'end of the holder')
      }
      if (after === 'end' && this.#record === null) this.#forget()
      return result
    }
  }

  /** P14: locks the names that a write has met, so that it can be sent again. It can be canceled meanwhile. */
  *#resolve(call: LockCaller, command: Command, conflicts: readonly LockRequest[], mode: WriteMode): Locking {
    const { control } = call
    const { isWriting } = control
    control.isWriting = false
    if (this.#number === 0) this.#isOnlyForWrite = mode !== 'keep'
    // The statement keeps the values that the command was encoded from.
    const commandBytes = command.args.reduce((sum, arg) => sum + 2 * arg.length, 0)
    control.statement.heldBytes += commandBytes
    // P13: all other users of a table would queue behind a request for its exclusive lock.
    const mayWait = hasServiceLimits(call.actor) || conflicts.every((lock) => lock.mode !== 'exclusive')
    const requests = this.#withParents(withTableLocks(conflicts, this.group.state.tables.definitions))
    const error = yield* this.#take(call, requests, mayWait ? 'wait' : 'nowait', 'transaction')
    control.statement.heldBytes -= commandBytes
    // P16: any other lock could close the same cycle forever.
    if (isDeadlock(error) && this.#isOnlyForWrite) yield* this.#release({ kind: 'end' })
    else if (error !== null) return error
    const interruption = this.#interruption(call)
    if (interruption === null) control.isWriting = isWriting
    return interruption
  }

  /**
   * Sends a command until it is applied or fails for good. A holder without a record has nothing to lose, so its client
   * gets the error, as any other does (R15). The registry ends the attempts of the others if the node is cut off.
   */
  *#send(call: LockCaller | null, send: (onResult: OnResult) => void): Pauses<ExecuteResult> {
    const { clock } = this.#registry
    for (;;) {
      const number = this.#number
      const sentMs = clock.monotonicMs()
      let isAbandoned = false
      const result = yield* wait<ExecuteResult>((done) => {
        this.#wake = () => {
          isAbandoned = this.#ended !== null
          if (isAbandoned) done(UNKNOWN)
        }
        send((answer) => {
          this.#registry.confirm(answer, sentMs)
          // The command may have created the record after the attempt to end it had failed.
          if (isAbandoned) this.#registry.watch()
          else done(answer)
        })
      })
      this.#wake = null
      if (isAbandoned || result.error === null) return result
      if (this.#isCreated && TRANSIENT.has(result.error)) {
        yield* wait((done) => clock.setTimer(RESEND_MS, done))
        if ((call === null ? this.#ended : this.#interruption(call)) === null) continue
      }
      const isUnknown = result.error === 'UNKNOWN_OUTCOME'
      // M24: a replica answers its commands just before the registry learns of its deletion.
      if ((isUnknown || result.error === 'SHUTTING_DOWN') && this.group.state.sharding.isShard)
        yield* wait((done) => clock.defer(done))
      if (isUnknown && number !== 0) this.lose()
      return result
    }
  }
}

/** Those of write(), writeKeepingLocks() and tryWrite(). */
type WriteMode = 'release' | 'keep' | 'try'
type Writing = Pauses<ExecuteResult | StatementError>
type OnResult = (result: ExecuteResult) => void

const UNKNOWN: ExecuteResult = { reply: errorCodeReply('UNKNOWN_OUTCOME'), error: 'UNKNOWN_OUTCOME' }
