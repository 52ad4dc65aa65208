/**
 * LocalRun (P11, P15): runs one piece of a transaction's work at the gateway node, through the code that applies write
 * plans. An attempt only reveals which sequence values and locks the work needs. It is repeated until it has all of
 * them, and only that last attempt counts, whether it succeeds or fails. A small attempt whose inputs have not
 * changed meanwhile stands for its own repetition (O15).
 */

import { errorOf, errorOfResult } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import { localRead } from '../../engine/commands/local-read.ts'
import type { CommandContext } from '../../engine/context.ts'
import type { LockRequest } from '../../engine/locks/lock-request.ts'
import { CommandAborted } from '../../engine/state/abort.ts'
import { LOCAL_RUN, PrivateContext } from '../../engine/write-plans/private-context.ts'
import type { WriteContext } from '../../engine/write-plans/write-context.ts'
import type { WrittenRecords } from '../../engine/write-plans/write-set.ts'
import { must } from '../../lib/assert.ts'
import { TRANSACTIONS_LEVEL } from '../../protocol/cluster-versions.ts'
import { asSqlFailure } from '../../sql/errors/cost-limit.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { STEP_COST } from '../../sql/functions/costs.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { encodeObject } from '../../sql/schema/object-codec.ts'
import { afterDraw, noteDrawn } from '../../sql/schema/sequence-counter.ts'
import type { SequenceDraw } from '../../sql/write-format/draw-request.ts'
import type { TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { Holder } from '../locks/holder.ts'
import { fromCallback } from '../runtime/bridges.ts'
import { type FailedOutcome, failed, refusedWith } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import {
  drawValuesCallback,
  drawWithLocksCallback,
  keepsSequenceLocks,
  mayDrawWithLocks,
  sequenceLocks,
} from '../sequences/draw-values.ts'
import { pendingDrawsOf } from '../sequences/pending-draws.ts'
import { type Reservation, TentativeSequences } from '../sequences/tentative-sequences.ts'
import { holderOf } from '../session/session-holder.ts'
import type { TransactionState } from '../transactions/transaction.ts'
import { NeededLocks } from './needed-locks.ts'

/** O15: the memory of an attempt that is kept, which is too little to be counted. */
export const KEPT_BYTES = 32 * 1024
/** O15: only short transactions draw with their locks, because a wrong prediction sends all requests twice. */
const DRAWING_LOCKS_MAX = 256
const NOT_RESERVED: ReadonlyMap<number, Reservation> = new Map()

/** May run many times, and must have no effect outside `context`. It throws SqlFailure, and passes all else on. */
export type LocalWork<T> = (context: PrivateContext, statement: StatementContext) => T

/** 'again' means that a table's definition has changed since the statement was planned. */
export type LocalOutcome<T> =
  | { readonly kind: 'done'; readonly value: T }
  | { readonly kind: 'again' }
  | FailedOutcome

interface LocalRunOptions<T> extends ReadDeps {
  readonly call: TransactionCall
  readonly work: LocalWork<T>
  readonly done: (outcome: LocalOutcome<T>) => void
  /** The statement has already passed a read barrier. */
  readonly isFresh: boolean
  /**
   * The most memory that a reused attempt may have. It must be null if the work depends on anything that can change,
   * except for the schema and the records that it reads.
   */
  readonly keptBytes: number | null
}

interface LocalAttempt<T> {
  readonly outcome: LocalOutcome<T>
  readonly context: PrivateContext
  readonly locks: NeededLocks
  readonly sequences: TentativeSequences
  readonly state: TransactionState
  readonly catalog: Definitions
  /** Its changes, if it may be reused. */
  readonly records: WrittenRecords | null
}

/** Runs `work`, and adds its changes to the write set of the call's transaction. */
export function runLocallyCallback<T>(
  call: TransactionCall,
  work: LocalWork<T>,
  end: (outcome: LocalOutcome<T>) => void,
  isFresh = false,
  keptBytes: number | null = null,
): void {
  const { transaction } = call
  const { host, reads } = transaction
  if (host.group.state.engineLevel < TRANSACTIONS_LEVEL) return end(refusedWith('UPGRADING'))
  if (!transaction.canRestore(transaction.state)) return end(failed(new SqlFailure('SAVEPOINT_STAGED')))
  const done: typeof end = (outcome) => {
    // Planning again would use the same outdated schema.
    const isOutdated = outcome.kind === 'again' && transaction.snapshot !== null
    end(isOutdated ? failed(new SqlFailure('CONCURRENT_UPDATE', ['schema change'])) : outcome)
  }
  new LocalRun({ host, reads, call, work, done, isFresh, keptBytes }).begin()
}

export class LocalRun<T> {
  readonly options: LocalRunOptions<T>
  readonly #done: (outcome: LocalOutcome<T>) => void
  readonly #holder: Holder
  readonly #nowMicros: number
  readonly #clockMicros: number
  #isFresh: boolean
  #taken: readonly LockRequest[] = []
  #reserved: ReadonlyMap<number, Reservation> = NOT_RESERVED
  #draws: readonly SequenceDraw[] = []
  #hasPredicted = false
  #kept: LocalAttempt<T> | null = null
  /** Each attempt gets the same generated values, because keys that it has locked may consist of them. */
  readonly #ids: number[] = []
  readonly #uniqueBytes: Buffer[] = []

  constructor(options: LocalRunOptions<T>) {
    const { host, call } = options
    this.options = options
    this.#done = options.done
    this.#holder = holderOf(host, call.session)
    const context = new GatewayContext(host, call)
    this.#nowMicros = context.nowMicros
    this.#clockMicros = context.clockMicros
    this.#isFresh = options.isFresh || (call.control.outer?.isFresh === true && host === host.hosts.meta)
  }

  begin(): void {
    const { reads, call } = this.options
    reads.ids.prepare(call.options, (error) => this.#next(error, false))
  }

  #next(error: StatementError | null, needsBarrier: boolean): void {
    const { host, call } = this.options
    if (error !== null) return this.#done({ kind: 'error', error })
    if (call.control.failure !== null) return this.#done(failed(call.control.failure))
    let attempt: LocalAttempt<T> | null = null
    const command = localRead(LOCAL_RUN, (base) => {
      attempt = this.#reuse(base) ?? this.#attempt(base)
    })
    const consistency = needsBarrier ? 'linearizable' : 'stale'
    host.group.execute(command, { ...call.options, consistency }, (result) => {
      const refusal = errorOfResult(result)
      if (refusal !== null) return this.#done({ kind: 'error', error: refusal })
      this.#isFresh ||= needsBarrier
      this.#continueAfter(must<LocalAttempt<T>>(attempt, 'attempt of a local run'))
    })
  }

  #reuse(base: CommandContext): LocalAttempt<T> | null {
    const { host, call } = this.options
    const kept = this.#kept
    this.#kept = null
    if (kept?.state !== call.transaction.state || kept.catalog !== host.hosts.tables.definitions) return null
    if (!kept.sequences.isCoveredBy(this.#reserved) || !kept.context.hasCurrentReads(base)) return null
    kept.locks.removeGranted()
    return kept
  }

  #attempt(base: CommandContext): LocalAttempt<T> {
    const { host, call, work, keptBytes } = this.options
    const state = call.transaction.privateState((table) => call.control.isOuterTarget(table))
    const locks = new NeededLocks(this.#holder, state.definitions)
    const context = new PrivateContext(base, state, locks)
    // The statement has been authorized, and a column's default needs no privilege on its sequence.
    const sequences = new TentativeSequences(
      call.transaction.schema.newest,
      (sequence) =>
        this.#reserved.get(sequence.oid)?.start ??
        pendingDrawsOf(host).predict(sequence, call.tables.sequences.counterOf(sequence)),
    )
    let outcome: LocalOutcome<T>
    try {
      outcome = { kind: 'done', value: work(context, this.#statementContext(context, sequences)) }
    } catch (thrown) {
      if (base.rows.miss !== null) throw thrown
      outcome =
        thrown instanceof CommandAborted
          ? { kind: 'again' }
          : { kind: 'error', error: errorOf(host, asSqlFailure(thrown)) }
    }
    const isKept =
      keptBytes !== null &&
      outcome.kind === 'done' &&
      !locks.hasAffectedAttempt &&
      state.snapshot === null &&
      base.meter.heldBytes <= keptBytes
    const records = isKept ? context.finish() : null
    const catalog = host.hosts.tables.definitions
    return { outcome, context, locks, sequences, state: call.transaction.state, catalog, records }
  }

  #statementContext({ meter }: WriteContext, sequences: TentativeSequences): StatementContext {
    const { reads, call } = this.options
    return {
      nowMicros: this.#nowMicros,
      clockMicros: this.#clockMicros,
      user: call.actor.user,
      version: '',
      isReplicated: true,
      meter,
      sequences,
      snowflakeId: replaying(this.#ids, () => reads.ids.take()),
      uniqueBytes: replaying(this.#uniqueBytes, () => reads.ids.uniqueBytes()),
      spend: (steps) => meter.charge(STEP_COST * steps),
    }
  }

  #continueAfter(attempt: LocalAttempt<T>): void {
    const { outcome, context, locks, sequences, records } = attempt
    const { call } = this.options
    if (outcome.kind === 'again') return this.#done(outcome)
    const { draws } = sequences
    if (call.session.isReadOnly && !sequences.areTemporary)
      return this.#done(failed(new SqlFailure('READ_ONLY', ['nextval() or setval()'])))
    if (records !== null) this.#kept = attempt
    const drawLocks = draws.length > 0 && keepsSequenceLocks(call) ? sequenceLocks(call, draws) : []
    for (const lock of drawLocks) locks.require(lock)
    const missing = [...locks.missing.values()]
    const objects = missing.filter(isOnObject)
    if (!sequences.isCoveredBy(this.#reserved)) {
      // Whoever has locked a table or sequence may be about to set the counter.
      this.#reserved = NOT_RESERVED
      if (objects.some((lock) => this.#holder.isBlocked(lock))) return this.#lock(objects)
      const hasFewLocks = missing.length > 0 && this.#holder.lockCount + missing.length <= DRAWING_LOCKS_MAX
      if (this.#hasPredicted || !hasFewLocks || !mayDrawWithLocks(call)) return this.#draw(draws)
      return this.#drawWithLocks(sequences.predictedDraws, objectsFirst(missing))
    }
    if (objects.length > 0 && drawLocks.length > 0) return this.#lockAfterDraw(objects, missing)
    if (missing.length > 0) return this.#lock(missing)
    if (!this.#isFresh && !locks.protect(context.storedReads)) return this.#next(null, true)
    this.#kept = null
    for (const [oid, value] of sequences.drawn) noteDrawn(call.session.sequenceValues, oid, value)
    try {
      if (outcome.kind === 'done')
        call.transaction.keep(
          records ?? context.finish(),
          context.tables.definitions,
          context.entries,
          context.meter,
        )
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      return this.#done(failed(error))
    }
    const unneeded = this.#taken.filter((request) =>
      locks.isUnneeded(request, (key) => context.hasFound(key)),
    )
    if (unneeded.length === 0 || outcome.kind !== 'done') this.#done(outcome)
    else this.#holder.releaseUnneeded(unneeded, () => this.#done(outcome))
  }

  #draw(draws: readonly SequenceDraw[]): void {
    this.#draws = draws
    this.#kept = null
    drawValuesCallback(this.options.host, this.options.call, draws, (drawn) => {
      if (drawn.kind !== 'drawn') return this.#done(drawn)
      this.#reserved = drawn.reserved
      this.#next(null, false)
    })
  }

  #drawWithLocks(draws: readonly SequenceDraw[], requests: readonly LockRequest[]): void {
    this.#draws = draws
    this.#hasPredicted = true
    this.#isFresh = true
    this.#taken = this.#taken.concat(requests)
    drawWithLocksCallback(this.options.call, draws, requests, (error, reserved) => {
      this.#reserved = reserved
      this.#next(isLockBusy(error) ? null : error, false)
    })
  }

  /** A callback that was made next to the attempt would keep its rows in memory throughout the wait. */
  #lock(requests: readonly LockRequest[]): void {
    this.#isFresh = true
    this.#taken = this.#taken.concat(requests)
    const { options, control, actor } = this.options.call
    const onQueued = (): void => {
      this.#kept = null
    }
    this.#holder.lock({ options, control, actor, onQueued }, requests, 'wait', (error) =>
      this.#next(error, false),
    )
  }

  /**
   * Values are drawn before the locks are taken, which saves a command. Whoever gets a table or sequence first may set
   * the counter back, so the run waits for those with neither the values nor locks on the keys that they form.
   */
  #lockAfterDraw(objects: readonly LockRequest[], requests: readonly LockRequest[]): void {
    this.#isFresh = true
    this.#taken = this.#taken.concat(requests)
    this.#holder.lock(this.options.call, objectsFirst(requests), 'nowait', (error) => {
      const isBusy = isLockBusy(error)
      const mustWait = isBusy && !objects.every((lock) => this.#holder.holds(lock))
      if (mustWait || !this.#draws.every((draw) => this.#isStillReserved(draw))) this.#reserved = NOT_RESERVED
      if (mustWait) this.#lock(objects)
      else this.#next(isBusy ? null : error, false)
    })
  }

  /** False if the sequence has been altered or set back since the draw. */
  #isStillReserved(draw: SequenceDraw): boolean {
    const { call } = this.options
    const sequence = call.transaction.privateState().definitions.objectByOid(draw.oid)
    const start = this.#reserved.get(draw.oid)?.start
    if (!start || sequence?.kind !== 'sequence' || !encodeObject(sequence).equals(draw.definition))
      return false
    const { value, isCalled } = call.tables.sequences.counterOf(sequence)
    const lead = (value - afterDraw(sequence, start, draw).value) * sequence.increment
    return sequence.isCyclic || lead > 0n || (lead === 0n && isCalled)
  }
}

function isOnObject({ mode }: LockRequest): boolean {
  return mode === 'shared'
}

function objectsFirst(requests: readonly LockRequest[]): readonly LockRequest[] {
  const ordered = requests.filter(isOnObject)
  for (const request of requests) if (!isOnObject(request)) ordered.push(request)
  return ordered
}

function isLockBusy(error: StatementError | null): boolean {
  return error?.kind === 'sql' && error.failure.code === 'LOCK_BUSY'
}

/** Returns the values of `tape` from its start, and then new ones, which it adds. */
function replaying<T>(tape: T[], make: () => T): () => T {
  let at = 0
  return () => {
    if (at === tape.length) tape.push(make())
    return tape[at++] as T
  }
}

/** Throws Restart if a table's definition has changed since the statement was planned. */
export function* runLocally<T>(
  call: TransactionCall,
  work: LocalWork<T>,
  isFresh = false,
  keptBytes: number | null = null,
): Pauses<T> {
  const { value } = yield* fromCallback<{ readonly kind: 'done'; readonly value: T }>((done) =>
    runLocallyCallback(call, work, done, isFresh, keptBytes),
  )
  return value
}
