/** EffectfulQuery: gives a query its sequences and advisory locks (F4), and cleans up after them when it ends. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { QueryPlan } from '../../sql/planner/plan.ts'
import { canonicalDatabase, databaseOid } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import type { StatementCall } from '../call.ts'
import { actorOfCode } from '../code-actor.ts'
import { AdvisoryCalls } from '../locks/advisory-calls.ts'
import { advisoryName } from '../locks/advisory-names.ts'
import { refreshed, sharesByGrants, sharesDatabase } from '../privileges/holders.ts'
import { failed, type StatementCallback, type StatementOutcome } from '../runtime/outcome.ts'
import { QueryRequests, type WaitingQuery } from '../runtime/query-requests.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { QuerySequences } from '../sequences/query-sequences.ts'
import { holderOf } from '../session/session-holder.ts'

/** P6: how often a query may find that the counter which it is about to set has changed. */
const SETVAL_ATTEMPTS = 20

/** Runs the query, and calls `onAttempt` whenever it starts to read. */
type RunQuery = (onAttempt: (query: WaitingQuery) => void, done: StatementCallback) => void

export class EffectfulQuery {
  readonly #call: StatementCall
  readonly #context: StatementContext
  /** The current attempt. */
  readonly #query: WaitingQuery = { ready: () => {}, releaseSnapshot: null, heldBytes: () => 0 }
  readonly #requests: QueryRequests
  readonly #sequences: QuerySequences
  readonly #locks: AdvisoryCalls | undefined

  constructor(deps: ReadDeps, call: StatementCall, plan: QueryPlan, context: StatementContext) {
    const { host, reads } = deps
    this.#call = call
    this.#context = context
    this.#requests = new QueryRequests(reads.paused, call, this.#query)
    this.#sequences = new QuerySequences(host, call, this.#requests, plan)
    this.#locks = plan.uses.advisoryLocks && advisoryCalls(deps, call, this.#requests)
  }

  run(query: RunQuery, done: StatementCallback, attempt = 1): void {
    const { transaction, session, parsed } = this.#call
    // A write plan is applied after its queries have ended, and with them their transaction locks.
    if (this.#locks && transaction === null && (session.isInCommand || parsed.statement.kind !== 'select')) {
      const hint = 'call it in a SELECT of its own'
      return done(failed(new SqlFailure('NOT_SUPPORTED', ['an advisory lock function at this point', hint])))
    }
    const requests = this.#requests
    requests.failure = null
    this.#call.control.onDrop = () => this.#releaseLocks(() => {})
    query(this.#onAttempt, (own) =>
      requests.close(() =>
        this.#sequences.returnUnused(() => {
          const outcome = requests.failure ?? own
          if (!isContended(outcome) || attempt >= SETVAL_ATTEMPTS) this.#end(outcome, done)
          // F6: only the statement as a whole can undo what its routines have done.
          else if (this.#call.control.hasCalledRoutine) this.#end({ kind: 'again' }, done)
          else this.run(query, done, attempt + 1)
        }),
      ),
    )
  }

  readonly #onAttempt = (query: WaitingQuery): void => {
    if (this.#locks?.hasUnlocked) throw new SqlFailure('SNAPSHOT_TOO_OLD')
    this.#locks?.undo()
    Object.assign(this.#query, query)
    this.#context.waitingSequences = this.#sequences
    this.#context.advisoryLocks = this.#locks
  }

  #end(outcome: StatementOutcome, done: StatementCallback): void {
    const { control } = this.#call
    const locks = this.#locks
    control.onDrop = null
    this.#context.waitingSequences = undefined
    this.#context.advisoryLocks = undefined
    // As in PostgreSQL, a query that fails keeps its session locks. One that may be repeated must not have them twice.
    if (outcome.kind === 'again' || (outcome.kind === 'error' && outcome.error.kind === 'cluster'))
      locks?.undo()
    const isStuck = outcome.kind === 'again' && locks?.hasUnlocked
    const answer = (): void =>
      done(isStuck ? failed(new SqlFailure('CONCURRENT_UPDATE', ['schema change'])) : outcome)
    // P13: by now, the locks of a dropped query's session are those of later statements.
    const release = (): void => (control.isDropped ? answer() : this.#releaseLocks(answer))
    if (locks === undefined) release()
    else locks.close(release)
  }

  /** Outside a transaction, the query's transaction locks end with it. */
  #releaseLocks(done: () => void): void {
    const { transaction, session } = this.#call
    if ((transaction ?? session.transaction) !== null || session.holder === null) done()
    else session.holder.release(0, done)
  }
}

function advisoryCalls(
  { host, reads }: ReadDeps,
  call: StatementCall,
  requests: QueryRequests,
): AdvisoryCalls {
  const { session, actor, options } = call
  const database = databaseOid(call.definitions, call.environment.database)
  const isShared = (): boolean =>
    sharesDatabase(
      refreshed(actor, call.executor.newestDefinitions),
      canonicalDatabase(call.environment.database),
    )
  return new AdvisoryCalls({
    call,
    requests,
    holder: holderOf(host, session),
    nameOf: (key) => advisoryName(database, key, isShared() ? '' : actor.owner),
    namesNeedBarrier: sharesByGrants(actor),
    isConfined: (author = ROOT_AUTHOR) => actorOfCode(call, author).isConfined === true,
    notice: (report) => session.connection.notice(report),
    readBarrier: () => reads.confirm({ ...options, consistency: 'linearizable' }),
  })
}

function isContended(outcome: StatementOutcome): boolean {
  return (
    outcome.kind === 'error' &&
    outcome.error.kind === 'sql' &&
    outcome.error.failure.code === 'SEQUENCE_CONTENDED'
  )
}
