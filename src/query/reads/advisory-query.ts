/**
 * Queries that call advisory lock functions (P13). An expression cannot wait for the log, so the query runs on
 * predicted results and its rows are held back. Its calls are then performed in order. At the first one whose result
 * was mispredicted, the query runs again, and the calls that were performed are not repeated (P15).
 */

import type { RowSink, StatementError } from '../../api/sql.ts'
import type { LockRequest } from '../../engine/locks/lock-request.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { databaseOid } from '../../sql/schema/namespace-names.ts'
import type { RunStatement } from '../call.ts'
import {
  AdvisoryCalls,
  type AdvisoryLockStep,
  type AdvisoryStep,
  identityOf,
  lockIdentity,
  type PerformedSteps,
} from '../locks/advisory-calls.ts'
import { advisoryName } from '../locks/advisory-names.ts'
import type { Holder, LockDone } from '../locks/holder.ts'
import { type HeldQuery, HeldRows } from '../results/held-rows.ts'
import { failed, type StatementOutcome } from '../runtime/outcome.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { warning } from '../runtime/reports.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import { FINISHED } from '../scans/query-task.ts'
import { runDrawingQuery } from '../sequences/drawing-query.ts'
import { holderOf } from '../session/session-holder.ts'

/** Each further round follows a lock that another session took or released during the one before. */
const ROUNDS = 1_000
/** The calls that are performed in one go, which is also the size of a `lock` command. */
const BATCH_STEPS = 1_000

type Done = (outcome: StatementOutcome) => void

export function runAdvisoryQuery(query: HeldQuery, usesSequences: boolean, done: Done): void {
  const { transaction, session, parsed } = query.call
  // A write plan is applied after its queries have ended, and with them their transaction locks.
  if (transaction === null && (session.isInCommand || parsed.statement.kind !== 'select')) {
    const hint = 'call it in a SELECT of its own'
    return done(failed(new SqlFailure('NOT_SUPPORTED', ['an advisory lock function at this point', hint])))
  }
  const holder = holderOf(query.host, session)
  const end: Done = transaction === null ? (outcome) => holder.release(0, () => done(outcome)) : done
  new AdvisoryRun(query, holder, usesSequences, end).attempt()
}

class AdvisoryRun {
  readonly #query: HeldQuery
  readonly #holder: Holder
  readonly #usesSequences: boolean
  /** Q11: the calls and the rows are kept for as long as another session keeps a lock. */
  readonly #memory: QueryMemory
  readonly #done: Done
  readonly #performed: PerformedSteps = new Map()
  readonly #steps = new StepLoop(() => this.#step())
  #calls: AdvisoryCalls
  #rows = new HeldRows('advisory locks')
  #outcome: StatementOutcome = { kind: 'again' }
  /** The next of the pending steps. */
  #at = 0
  /** The applied state is known to be as new as the statement. */
  #isFresh = false
  #rounds = 0

  constructor(query: HeldQuery, holder: Holder, usesSequences: boolean, done: Done) {
    this.#query = query
    this.#holder = holder
    this.#usesSequences = usesSequences
    this.#memory = query.host.transactionMemory.open(query.call.session.principal)
    this.#done = (outcome) => {
      this.#memory.release()
      done(outcome)
    }
    this.#calls = this.#newCalls()
  }

  attempt(): void {
    const query = this.#query
    if (++this.#rounds > ROUNDS)
      return this.#abandon(failed(new SqlFailure('ADVISORY_LOCKS_CONTENDED', [`${ROUNDS}`])))
    const rows = (): RowSink => {
      this.#rows = new HeldRows('advisory locks', this.#memory)
      return this.#rows
    }
    const call = { ...query.call, rows }
    const run: RunStatement = (own, done) => {
      this.#begin()
      // A query asks for a new sink whenever it starts again, as on another snapshot.
      const restart: typeof own.rows = (columns) => {
        this.#begin()
        return own.rows(columns)
      }
      query.run({ ...own, rows: restart }, done)
    }
    if (this.#usesSequences) runDrawingQuery({ ...query, call, run }, this.#onEvaluated)
    else run(call, this.#onEvaluated)
  }

  readonly #onEvaluated: Done = (outcome) => {
    const { call, context } = this.#query
    context.advisoryLocks = undefined
    // As in PostgreSQL, a query that fails keeps the session locks that it took before.
    const isEvaluated = outcome.kind === 'error' ? outcome.error.kind === 'sql' : outcome.kind === 'result'
    if (!isEvaluated || call.control.failure !== null) return this.#abandon(outcome)
    this.#outcome = outcome
    this.#at = 0
    this.#steps.next()
  }

  #newCalls(): AdvisoryCalls {
    const { actor, definitions, environment } = this.#query.call
    const database = databaseOid(definitions, environment.database)
    return new AdvisoryCalls(this.#holder, this.#memory, this.#performed, (key) =>
      advisoryName(database, key, actor),
    )
  }

  #begin(): void {
    this.#memory.release()
    this.#calls = this.#newCalls()
    this.#query.context.advisoryLocks = this.#calls
  }

  #step(): void {
    const { reads, call } = this.#query
    const step = this.#calls.pending[this.#at]
    const { failure } = call.control
    // P16: the client of a query that was canceled while its command was under way does not know of the grant.
    if (step === undefined && failure !== null) return this.#abandon(failed(failure))
    if (step === undefined)
      return this.#unlock([...this.#calls.surplus()], () =>
        this.#rows.deliver(this.#query, this.#outcome, this.#done),
      )
    switch (step.action) {
      case 'sleep':
        call.control.sleepMs = step.ms
        return reads.run(
          call,
          () => FINISHED,
          (outcome) => (outcome.kind === 'done' ? this.#advance([step]) : this.#done(outcome)),
        )
      case 'unlock all':
        return this.#holder.unlockAll(() => this.#advance([step]))
      case 'unlock':
        return this.#performUnlocks(this.#batchOf(step))
      default:
        return step.prediction
          ? this.#performLocks(this.#batchOf(step))
          : this.#confirmBusy(this.#batchOf(step))
    }
  }

  /** The next steps, as far as they are like the first. */
  #batchOf(first: AdvisoryLockStep): AdvisoryLockStep[] {
    const batch: AdvisoryLockStep[] = []
    while (batch.length < BATCH_STEPS) {
      const step = this.#calls.pending[this.#at + batch.length]
      if (step?.action !== first.action || step.scope !== first.scope || step.prediction !== first.prediction)
        break
      batch.push(step)
    }
    return batch
  }

  #performLocks(batch: readonly AdvisoryLockStep[]): void {
    const holder = this.#holder
    const { action, scope } = batch[0] as AdvisoryLockStep
    const isMissing = ({ request }: AdvisoryLockStep): boolean => !holder.holds(request, scope)
    const requests = batch.filter(isMissing).map(({ request }) => request)
    const onLocked: LockDone = (error) => {
      const firstMissing = error === null ? -1 : batch.findIndex(isMissing)
      const granted = firstMissing < 0 ? batch : batch.slice(0, firstMissing)
      if (scope === 'session') for (const { request } of granted) this.#count(request, 1)
      if (error === null) return this.#advance(batch)
      for (const step of granted) this.#record(step, true)
      if (!isBusy(error)) return this.#fail(error)
      this.#record(batch[firstMissing] as AdvisoryLockStep, false)
      this.attempt()
    }
    holder.lock(this.#query.call, requests, action === 'try' ? 'nowait' : 'wait', onLocked, scope)
  }

  /** A lock that is not free needs no command, but this node must not have missed its release. */
  #confirmBusy(batch: readonly AdvisoryLockStep[]): void {
    const { reads, call } = this.#query
    if (this.#isFresh) {
      const firstFree = batch.findIndex(({ request }) => !this.#holder.isBlocked(request))
      if (firstFree < 0) return this.#advance(batch)
      for (const step of batch.slice(0, firstFree)) this.#record(step, false)
      return this.attempt()
    }
    reads.confirm({ ...call.options, consistency: 'linearizable' }, (error) => {
      this.#isFresh = true
      if (error === null) this.#steps.next()
      else this.#fail(error)
    })
  }

  #performUnlocks(batch: readonly AdvisoryLockStep[]): void {
    const { session } = this.#query.call
    for (const { prediction, request } of batch) {
      const type = request.mode === 'shared' ? 'ShareLock' : 'ExclusiveLock'
      if (!prediction) session.connection.notice(warning('01000', `you don't own a lock of type ${type}`))
    }
    const held = batch.filter(({ prediction }) => prediction).map(({ request }) => request)
    this.#unlock(held, () => this.#advance(batch))
  }

  #unlock(unlocked: readonly LockRequest[], then: () => void): void {
    const requests = unlocked.filter((request) => this.#count(request, -1) === 0)
    if (requests.length === 0) then()
    else this.#holder.unlock(requests, then)
  }

  /** Returns how often the session holds the lock now. */
  #count(request: LockRequest, change: number): number {
    const { sessionLocks } = this.#holder
    const lock = lockIdentity(request)
    const count = (sessionLocks.get(lock) ?? 0) + change
    if (count > 0) sessionLocks.set(lock, count)
    else sessionLocks.delete(lock)
    return count
  }

  #record(step: AdvisoryStep, result: boolean): void {
    const identity = identityOf(step)
    const entry = this.#performed.get(identity) ?? { step, results: [] }
    entry.results.push(result)
    this.#performed.set(identity, entry)
  }

  /** The steps have had their predicted results. */
  #advance(steps: readonly AdvisoryStep[]): void {
    for (const step of steps) this.#record(step, !('prediction' in step) || step.prediction)
    this.#at += steps.length
    this.#steps.next()
  }

  #fail(error: StatementError): void {
    const outcome = { kind: 'error', error } as const
    if (error.kind === 'sql') this.#done(outcome)
    else this.#abandon(outcome)
  }

  /** The statement may be run again from the start, and must then not hold its session locks twice. */
  #abandon(outcome: StatementOutcome): void {
    this.#unlock([...this.#newCalls().surplus()], () => this.#done(outcome))
  }
}

function isBusy(error: StatementError): boolean {
  return error.kind === 'sql' && error.failure.code === 'LOCK_BUSY'
}
