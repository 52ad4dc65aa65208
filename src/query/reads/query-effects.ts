/** EffectfulQuery: gives a query its sequences and advisory locks (F4), and cleans up after them when it ends. */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryPlan } from '../../sql/planner/plan.ts'
import { canonicalDatabase, databaseOid } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import type { StatementCall } from '../call.ts'
import { actorOfCode } from '../code-actor.ts'
import { AdvisoryCalls } from '../locks/advisory-calls.ts'
import { advisoryName } from '../locks/advisory-names.ts'
import { refreshed, sharesByGrants, sharesDatabase } from '../privileges/holders.ts'
import { refuseRestart } from '../runtime/attempt-loop.ts'
import { wait } from '../runtime/driver.ts'
import { Restart, thrownError, thrownFailure } from '../runtime/outcome.ts'
import { QueryRequests, type WaitingQuery } from '../runtime/query-requests.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { QuerySequences } from '../sequences/query-sequences.ts'
import { holderOf } from '../session/session-holder.ts'

/** P6: how often a query may find that the counter which it is about to set has changed. */
const SETVAL_ATTEMPTS = 20

/** Runs the query, and calls `onAttempt` whenever it starts to read. */
type RunQuery = (onAttempt: (query: WaitingQuery) => void) => Pauses<StatementResult>

export class EffectfulQuery {
  readonly #call: StatementCall
  readonly #context: StatementContext
  /** The current attempt. */
  readonly #query: WaitingQuery = { releaseSnapshot: null, heldBytes: () => 0 }
  readonly #sequences: QuerySequences
  readonly #locks: AdvisoryCalls | undefined

  constructor(deps: ReadDeps, call: StatementCall, plan: QueryPlan, context: StatementContext) {
    this.#call = call
    this.#context = context
    const requests = new QueryRequests(deps.reads.paused, call, this.#query)
    this.#sequences = new QuerySequences(call, requests, plan)
    this.#locks = plan.uses.advisoryLocks && advisoryCalls(deps, call, requests)
  }

  *run(query: RunQuery): Pauses<StatementResult> {
    const { transaction, session, parsed, control } = this.#call
    const locks = this.#locks
    // A write plan is applied after its queries have ended, and with them their transaction locks.
    if (locks && transaction === null && (session.isInCommand || parsed.statement.kind !== 'select')) {
      const hint = 'call it in a SELECT of its own'
      throw new StatementFailure(
        new SqlFailure('NOT_SUPPORTED', ['an advisory lock function at this point', hint]),
      )
    }
    control.onDrop = () => this.#releaseLocks(() => {})
    try {
      return yield* this.#attempts(query)
    } catch (thrown) {
      // As in PostgreSQL, a failed query keeps its session locks. One that may be repeated must not have them twice.
      if (thrown instanceof Restart || thrownError(thrown)?.kind === 'cluster') locks?.undo()
      throw locks?.hasUnlocked ? refuseRestart(thrown, 'CONCURRENT_UPDATE', ['schema change']) : thrown
    } finally {
      control.onDrop = null
      this.#context.waitingSequences = undefined
      this.#context.advisoryLocks = undefined
      if (locks !== undefined) yield* locks.close()
      // P13: by now, the locks of a dropped query's session are those of later statements.
      if (!control.isDropped) yield* wait((done) => this.#releaseLocks(done))
    }
  }

  *#attempts(query: RunQuery): Pauses<StatementResult> {
    for (let attempt = 1; ; attempt++) {
      try {
        return yield* query(this.#onAttempt)
      } catch (thrown) {
        if (thrownFailure(thrown)?.code !== 'SEQUENCE_CONTENDED' || attempt >= SETVAL_ATTEMPTS) throw thrown
        // F6: only the statement as a whole can undo what its routines have done.
        if (this.#call.control.statement.hasCalledRoutine) throw new Restart('sequence')
      } finally {
        yield* wait(this.#sequences.returnUnused)
      }
    }
  }

  readonly #onAttempt = (query: WaitingQuery): void => {
    if (this.#locks?.hasUnlocked) throw new SqlFailure('SNAPSHOT_TOO_OLD')
    this.#locks?.undo()
    Object.assign(this.#query, query)
    this.#context.waitingSequences = this.#sequences
    this.#context.advisoryLocks = this.#locks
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
