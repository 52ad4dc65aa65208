/**
 * LocalRun (P11, P15): runs one piece of a transaction's work at the gateway node, through the code that applies write
 * plans. An attempt only reveals which sequence values and locks the work needs. It is repeated until it has all of
 * them, and only that last attempt counts, whether it succeeds or fails. A small attempt whose inputs have not
 * changed meanwhile stands for its own repetition (O15).
 */

import { errorOf, StatementFailure } from '../../api/command-error.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import { localRead } from '../../engine/commands/local-read.ts'
import type { CommandContext } from '../../engine/context.ts'
import { readConflicts } from '../../engine/locks/lock-codec.ts'
import type { LockRequest } from '../../engine/locks/lock-request.ts'
import { CommandAborted } from '../../engine/state/abort.ts'
import { LOCAL_RUN, PrivateContext } from '../../engine/write-plans/private-context.ts'
import type { WrittenRecords } from '../../engine/write-plans/write-set.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { asSqlFailure } from '../../sql/errors/cost-limit.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { encodeObject } from '../../sql/schema/object-codec.ts'
import { afterDraw, noteDrawn } from '../../sql/schema/sequence-counter.ts'
import type { SequenceDraw } from '../../sql/write-format/draw-request.ts'
import type { TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryHost } from '../host.ts'
import type { Holder } from '../locks/holder.ts'
import { refuseRestart } from '../runtime/attempt-loop.ts'
import { wait } from '../runtime/driver.ts'
import { asFinal, type FailedOutcome, failed, Restart } from '../runtime/outcome.ts'
import { needsRecentGrants } from '../scans/reads.ts'
import {
  drawValues,
  drawWithLocks,
  keepsSequenceLocks,
  mayDrawWithLocks,
  sequenceLocks,
} from '../sequences/draw-values.ts'
import { pendingDrawsOf } from '../sequences/pending-draws.ts'
import { type Reservation, TentativeSequences } from '../sequences/tentative-sequences.ts'
import { holderOf } from '../session/session-holder.ts'
import { execute, lock, takeTransactionId, unlessBusy } from '../waits.ts'
import { AttemptContext, type GeneratedValues } from './attempt-context.ts'
import { NeededLocks } from './needed-locks.ts'
import type { TransactionState } from './state/transaction.ts'

/** O15: the memory of an attempt that is kept, which is too little to be counted. */
export const KEPT_BYTES = 32 * 1024
/** O15: only short transactions draw with their locks, because a wrong prediction sends all requests twice. */
const DRAWING_LOCKS_MAX = 256
const NOT_RESERVED: ReadonlyMap<number, Reservation> = new Map()

/** May run many times, and must have no effect outside `context`. It throws SqlFailure, and passes all else on. */
export type LocalWork<T> = (context: PrivateContext, statement: StatementContext) => T

/** What an attempt would end with. 'again' means that a table's definition has changed since planning. */
type LocalOutcome<T> =
  { readonly kind: 'done'; readonly value: T } | { readonly kind: 'again' } | FailedOutcome

export interface LocalRunOptions {
  /** The statement has already passed a read barrier. */
  readonly isFresh: boolean
  /**
   * The most memory that a reused attempt may have. It must be absent if the work depends on anything that can change,
   * except for the schema and the records that it reads.
   */
  readonly keptBytes?: number | undefined
  /** Q11: what the statement keeps in memory while this waits for a lock. */
  readonly heldBytes?: number
  /** The time of the statement, if it has read the clock already. */
  readonly nowMicros?: number | undefined
}

interface LocalAttempt<T> {
  readonly outcome: LocalOutcome<T>
  readonly context: PrivateContext
  readonly locks: NeededLocks
  readonly sequences: TentativeSequences
  readonly hasShownId: boolean
  readonly state: TransactionState
  readonly catalog: Definitions
  /** Its changes, if it may be reused. */
  readonly records: WrittenRecords | null
}

/** What follows an attempt. It never refers to the attempt, whose rows must not stay in memory during a wait (Q11). */
type NextStep<T> =
  | { readonly kind: 'return'; readonly value: T; readonly unneeded: readonly LockRequest[] }
  | { readonly kind: 'acquire'; readonly missing: Pauses }
  | { readonly kind: 'read barrier' }

/**
 * Runs `work`, and adds its changes to the write set of the call's transaction. Throws StatementFailure, or Restart if
 * a table's definition has changed since the statement was planned.
 */
export function runLocally<T>(
  call: TransactionCall,
  work: LocalWork<T>,
  options: LocalRunOptions,
): Pauses<T> {
  return new LocalRun(call, work, options).run()
}

export class LocalRun<T> {
  readonly call: TransactionCall
  readonly work: LocalWork<T>
  readonly #options: LocalRunOptions
  readonly #holder: Holder
  readonly #commandBefore: number
  readonly #generated: GeneratedValues
  #isFresh: boolean
  #taken: readonly LockRequest[] = []
  #reserved: ReadonlyMap<number, Reservation> = NOT_RESERVED
  #draws: readonly SequenceDraw[] = []
  #hasPredicted = false
  #made: LocalAttempt<T> | null = null
  #kept: LocalAttempt<T> | null = null

  constructor(call: TransactionCall, work: LocalWork<T>, options: LocalRunOptions) {
    const { host } = call.transaction
    this.call = call
    this.work = work
    this.#options = options
    this.#holder = holderOf(host, call.session)
    this.#commandBefore = this.#holder.lastCommand
    const { nowMicros = new GatewayContext(host, call).nowMicros } = options
    this.#generated = { nowMicros, ids: [], uniqueBytes: [], ticks: [] }
    this.#isFresh =
      options.isFresh || (call.control.statement.outer?.isFresh === true && host === host.hosts.meta)
  }

  *run(): Pauses<T> {
    const { call } = this
    const { host, reads } = call.transaction
    const { heldBytes = 0 } = this.#options
    const command = localRead(LOCAL_RUN, (base) => {
      this.#made = this.#reuse(base) ?? this.#attempt(base)
    })
    const stale: ExecuteOptions = { ...call.options, consistency: 'stale' }
    call.control.statement.heldBytes += heldBytes
    try {
      if (!reads.ids.isPrepared) yield* reads.ids.prepare(call.options)
      for (let needsBarrier = false; ;) {
        if (call.control.failure !== null) throw call.control.failure
        yield* execute(host.group, command, needsBarrier ? { ...stale, consistency: 'linearizable' } : stale)
        this.#isFresh ||= needsBarrier
        const next: NextStep<T> = this.#nextStep()
        if (next.kind === 'acquire') yield* next.missing
        needsBarrier = next.kind === 'read barrier'
        if (next.kind !== 'return') continue
        if (next.unneeded.length > 0) yield* wait((done) => this.#holder.releaseUnneeded(next.unneeded, done))
        return next.value
      }
    } catch (thrown) {
      // Planning again would use the same outdated schema.
      const mayRestart = call.transaction.snapshot === null
      throw asFinal(mayRestart ? thrown : refuseRestart(thrown, 'CONCURRENT_UPDATE', ['schema change']))
    } finally {
      call.control.statement.heldBytes -= heldBytes
    }
  }

  #nextStep(): NextStep<T> {
    const { call } = this
    const attempt = must(this.#made, 'attempt of a local run')
    this.#made = null
    const { outcome, context, locks, sequences, records } = attempt
    if (outcome.kind === 'again') throw new Restart('schema')
    if (call.session.isReadOnly && !sequences.areTemporary)
      throw new SqlFailure('READ_ONLY', ['nextval() or setval()'])
    if (records !== null) this.#kept = attempt
    const missing = this.#acquisitionFor(attempt)
    if (missing !== null) return { kind: 'acquire', missing }
    const mayMissRevoke = this.#holder.lastCommand === this.#commandBefore && needsRecentGrants(call)
    if (!this.#isFresh && (mayMissRevoke || !locks.protect(context.storedReads)))
      return { kind: 'read barrier' }

    this.#kept = null
    for (const [oid, value] of sequences.drawn) noteDrawn(call.session.sequenceValues, oid, value)
    if (outcome.kind === 'error') throw new StatementFailure(outcome.error)
    call.transaction.keep(
      records ?? context.finish(),
      context.tables.definitions,
      context.entries,
      context.meter,
    )
    const unneeded = this.#taken.filter((request) =>
      locks.isUnneeded(request, (key) => context.hasFound(key)),
    )
    return { kind: 'return', value: outcome.value, unneeded }
  }

  #reuse(base: CommandContext): LocalAttempt<T> | null {
    const { call } = this
    const { host } = call.transaction
    const kept = this.#kept
    this.#kept = null
    if (kept?.state !== call.transaction.state || kept.catalog !== host.hosts.tables.definitions) return null
    if (!kept.sequences.isCoveredBy(this.#reserved) || !kept.context.hasCurrentReads(base)) return null
    if (kept.context.lacksTransactionId) {
      if (kept.hasShownId || call.transaction.id === 0) return null
      kept.context.fillXmin(call.transaction.id)
    }
    kept.locks.removeGranted()
    return kept
  }

  #attempt(base: CommandContext): LocalAttempt<T> {
    const { call, work } = this
    const { host } = call.transaction
    const { keptBytes = -1 } = this.#options
    const state = call.transaction.privateState(call.control.statement, call.session.isReplica)
    const locks = new NeededLocks(this.#holder, state.definitions, base.lockTable.stored)
    const context = new PrivateContext(base, state, locks)
    // The statement has been authorized, and a column's default needs no privilege on its sequence.
    const sequences = new TentativeSequences(
      call.transaction.schema.newest,
      (sequence) =>
        this.#reserved.get(sequence.oid)?.start ??
        pendingDrawsOf(host).predict(sequence, call.tables.sequences.counterOf(sequence)),
    )
    const statement = new AttemptContext(call, context, sequences, this.#generated)
    let outcome: LocalOutcome<T>
    try {
      outcome = { kind: 'done', value: work(context, statement) }
    } catch (thrown) {
      if (base.rows.miss !== null) throw thrown
      outcome = failureOfAttempt(host, thrown, locks)
    }
    const isKept =
      outcome.kind === 'done' &&
      !locks.hasAffectedAttempt &&
      state.snapshot === null &&
      base.meter.heldBytes <= keptBytes
    const records = isKept ? context.finish() : null
    const catalog = host.hosts.tables.definitions
    const { hasShownId } = statement
    return { outcome, context, locks, sequences, hasShownId, state: call.transaction.state, catalog, records }
  }

  /** The wait, not yet started, for the id, sequence values or locks that the attempt has lacked, or else null. */
  #acquisitionFor({ context, locks, sequences, hasShownId }: LocalAttempt<T>): Pauses | null {
    const { call } = this
    // The keys that it would lock may consist of the id.
    if (context.lacksTransactionId && hasShownId) return takeTransactionId(this.#holder, call)
    const { draws } = sequences
    if (draws.length + locks.missing.size === 0 && !context.lacksTransactionId) return null
    const drawLocks = draws.length > 0 && keepsSequenceLocks(call) ? sequenceLocks(call, draws) : []
    for (const request of drawLocks) locks.require(request)
    const missing = [...locks.missing.values()]
    const objects = missing.filter(isOnObject)
    if (!sequences.isCoveredBy(this.#reserved)) {
      // Whoever has locked a table or sequence may be about to set the counter.
      this.#reserved = NOT_RESERVED
      if (objects.some((request) => this.#holder.isBlocked(request))) return this.#lock(objects)
      // Such a command cannot escalate.
      const most = Math.min(DRAWING_LOCKS_MAX, limits.sqlHolderLocks)
      const hasFewLocks = missing.length > 0 && this.#holder.lockCount + missing.length <= most
      if (this.#hasPredicted || !hasFewLocks || !mayDrawWithLocks(call)) return this.#draw(draws)
      return this.#drawWithLocks(sequences.predictedDraws, objectsFirst(missing))
    }
    if (objects.length > 0 && drawLocks.length > 0) return this.#lockAfterDraw(objects, missing)
    if (missing.length > 0) return this.#lock(missing)
    return context.lacksTransactionId ? takeTransactionId(this.#holder, call) : null
  }

  *#draw(draws: readonly SequenceDraw[]): Pauses {
    this.#draws = draws
    this.#kept = null
    this.#reserved = (yield* drawValues(this.call, draws)).reserved
  }

  *#drawWithLocks(draws: readonly SequenceDraw[], requests: readonly LockRequest[]): Pauses {
    this.#draws = draws
    this.#hasPredicted = true
    this.#noteRequested(requests)
    this.#reserved = yield* drawWithLocks(this.call, draws, requests)
  }

  #lock(requests: readonly LockRequest[]): Pauses {
    this.#noteRequested(requests)
    const { options, control, actor } = this.call
    const onQueued = (): void => {
      this.#kept = null
    }
    return lock(this.#holder, { options, control, actor, onQueued }, requests)
  }

  /**
   * Values are drawn before the locks are taken, which saves a command. Whoever gets a table or sequence first may set
   * the counter back, so the run waits for those with neither the values nor locks on the keys that they form.
   */
  *#lockAfterDraw(objects: readonly LockRequest[], requests: readonly LockRequest[]): Pauses {
    this.#noteRequested(requests)
    const hasAll = yield* unlessBusy(lock(this.#holder, this.call, objectsFirst(requests), 'nowait'))
    const mustWait = !hasAll && !objects.every((request) => this.#holder.holds(request))
    if (mustWait || !this.#draws.every((draw) => this.#isStillReserved(draw))) this.#reserved = NOT_RESERVED
    if (mustWait) yield* this.#lock(objects)
  }

  /** A lock command passes through the log, so it also serves as a read barrier. */
  #noteRequested(requests: readonly LockRequest[]): void {
    this.#isFresh = true
    this.#taken = this.#taken.concat(requests)
  }

  /** False if the sequence has been altered or set back since the draw. */
  #isStillReserved(draw: SequenceDraw): boolean {
    const { call } = this
    const sequence = call.transaction.privateState().definitions.objectByOid(draw.oid)
    const start = this.#reserved.get(draw.oid)?.start
    if (!start || sequence?.kind !== 'sequence' || !encodeObject(sequence).equals(draw.definition))
      return false
    const { value, isCalled } = call.tables.sequences.counterOf(sequence)
    const lead = (value - afterDraw(sequence, start, draw).value) * sequence.increment
    return sequence.isCyclic || lead > 0n || (lead === 0n && isCalled)
  }
}

function failureOfAttempt(host: QueryHost, thrown: unknown, locks: NeededLocks): LocalOutcome<never> {
  if (!(thrown instanceof CommandAborted))
    return { kind: 'error', error: errorOf(host, asSqlFailure(thrown)) }
  const [merge] = readConflicts(thrown.reply) ?? []
  if (merge === undefined) return { kind: 'again' }
  // L7: the attempt has read a keyspace that is being merged. It lacks that lock, so its error does not count.
  locks.require(merge)
  return failed(new SqlFailure('LOCKS_LOST'))
}

function isOnObject({ mode }: LockRequest): boolean {
  return mode === 'shared'
}

function objectsFirst(requests: readonly LockRequest[]): readonly LockRequest[] {
  const ordered = requests.filter(isOnObject)
  for (const request of requests) if (!isOnObject(request)) ordered.push(request)
  return ordered
}
