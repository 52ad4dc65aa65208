/** Query effects: gives a query its sequences, advisory locks (F4), slots, transaction id and exported snapshot. */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryPlan } from '../../sql/planner/plan.ts'
import { canonicalDatabase, databaseOid } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import type { StatementCall } from '../call.ts'
import { actorOfCode } from '../code-actor.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryHost } from '../host.ts'
import { AdvisoryCalls } from '../locks/advisory-calls.ts'
import { advisoryName } from '../locks/advisory-names.ts'
import { refreshed, sharesByGrants, sharesDatabase } from '../privileges/holders.ts'
import { exportForQuery } from '../replication/export-snapshot.ts'
import { ReplicationCalls } from '../replication/replication-calls.ts'
import { refuseRestart } from '../runtime/attempt-loop.ts'
import { wait } from '../runtime/driver.ts'
import { Restart, thrownError, thrownFailure } from '../runtime/outcome.ts'
import { NO_QUERY, QueryRequests, type WaitingQuery } from '../runtime/query-requests.ts'
import { QuerySequences } from '../sequences/query-sequences.ts'
import { holderOf } from '../session/session-holder.ts'
import { readBarrier, takeTransactionId } from '../waits.ts'

/** P6: how often a query may find that the counter which it is about to set has changed. */
const SETVAL_ATTEMPTS = 20

/** Runs the query, and calls `onAttempt` whenever it starts to read. */
type RunQuery = (onAttempt: (query: WaitingQuery) => void) => Pauses<StatementResult>

/** `host` is the query's home. */
export function* runWithEffects(
  host: QueryHost,
  call: StatementCall,
  plan: QueryPlan,
  context: StatementContext,
  query: RunQuery,
): Pauses<StatementResult> {
  const { transaction, session, parsed, control } = call
  const currentAttempt = { ...NO_QUERY }
  const requests = new QueryRequests(call.reads.paused, call, currentAttempt)
  const sequences = new QuerySequences(call, requests, plan)
  const locks = plan.uses.advisoryLocks && advisoryCalls(host, call, requests)
  const replication = plan.uses.replication && new ReplicationCalls(call, requests)
  // A write plan is applied after its queries have ended, and with them their transaction locks.
  const { takesTransactionId, exportsSnapshot } = plan.uses
  const isPart = transaction === null && (session.isInCommand || parsed.statement.kind !== 'select')
  if (isPart && (locks || takesTransactionId || exportsSnapshot)) {
    const other = exportsSnapshot ? 'pg_export_snapshot()' : 'a new transaction id'
    const what = replication ? 'a replication function' : locks ? 'an advisory lock function' : other
    throw new StatementFailure(notSupported(`${what} at this point`, 'call it in a SELECT of its own'))
  }
  const onAttempt = (attempt: WaitingQuery): void => {
    if (locks?.hasUnlocked) throw new SqlFailure('SNAPSHOT_TOO_OLD')
    locks?.undo()
    replication?.beginAttempt()
    context.replication = replication
    Object.assign(currentAttempt, attempt)
    context.waitingSequences = sequences
    context.advisoryLocks = locks
  }
  control.onDrop = () => releaseLocks(call, () => {})
  try {
    if (exportsSnapshot && context instanceof GatewayContext)
      context.exportedSnapshot = yield* exportForQuery(call)
    if (takesTransactionId && !transaction?.id) {
      const holder = holderOf(host, session)
      yield* takeTransactionId(holder, call)
      if (context instanceof GatewayContext) context.takenId = transaction?.id ?? holder.transactionId
    }
    for (let attempt = 1; ; attempt++) {
      try {
        const result = yield* query(onAttempt)
        if (replication !== undefined) yield* replication.consume()
        return result
      } catch (thrown) {
        if (thrownFailure(thrown)?.code !== 'SEQUENCE_CONTENDED' || attempt >= SETVAL_ATTEMPTS) throw thrown
        // F6: only the statement as a whole can undo what its routines have done.
        if (control.statement.hasCalledRoutine) throw new Restart('sequence')
      } finally {
        yield* wait(sequences.returnUnused)
      }
    }
  } catch (thrown) {
    // As in PostgreSQL, a failed query keeps its session locks. One that may be repeated must not have them twice.
    if (thrown instanceof Restart || thrownError(thrown)?.kind === 'cluster') locks?.undo()
    throw locks?.hasUnlocked ? refuseRestart(thrown, 'CONCURRENT_UPDATE', ['schema change']) : thrown
  } finally {
    control.onDrop = null
    context.waitingSequences = undefined
    context.advisoryLocks = undefined
    context.replication = undefined
    if (replication !== undefined) yield* replication.close()
    if (locks !== undefined) yield* locks.close()
    // P13: by now, the locks of a dropped query's session are those of later statements.
    if (!control.isDropped) yield* wait((done) => releaseLocks(call, done))
  }
}

/** Outside a transaction, the query's transaction locks end with it. */
function releaseLocks({ transaction, session }: StatementCall, done: () => void): void {
  if ((transaction ?? session.transaction) !== null || session.holder === null) done()
  else session.holder.release(0, done)
}

function advisoryCalls(host: QueryHost, call: StatementCall, requests: QueryRequests): AdvisoryCalls {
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
    readBarrier: () => readBarrier(host.group, { ...options, consistency: 'linearizable' }),
  })
}
