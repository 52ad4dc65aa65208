/**
 * Step forwarding (M26): runs one step of a request or a connection on a node that serves its owner's shard. The step
 * takes the session's settings and sequence values along, and brings their changes back.
 */

import { effectOfError, type SqlRequest, type SqlRunResult } from '../../api/sql.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ExecutableStatement, SessionExecutor } from '../call.ts'
import { queryEffectsOf, writeOf } from '../effect.ts'
import { ADVISORY_LOCK } from '../home/home.ts'
import { failed, type StepOutcome } from '../runtime/outcome.ts'
import { fallbackOf, isUnavailable, onlyReads, remoteShardOf, seemsToUseShard } from './destination.ts'
import type { ForwardedRequest } from './messages.ts'
import { type ForwardingDeps, runRemotely, withOwnReason } from './remote-run.ts'

export interface RoutedStep {
  readonly executor: SessionExecutor & {
    readonly step: readonly ExecutableStatement[]
    readonly namespace: string
    workMs: number
    remoteAnswer: SqlRunResult | null
  }
  readonly client: Omit<ForwardedRequest, 'text' | 'parameters' | 'idempotency'>
  readonly idempotency?: SqlRequest['idempotency']
  /** See StepContext. */
  readonly usesKey?: boolean
  readonly isFirst?: boolean
  readonly runHere: () => Pauses<StepOutcome>
}

/**
 * Runs the executor's current step on one node or the other, and sets its `remoteAnswer` if it was the other. The
 * session must have no open transaction.
 */
export function* routeStep(deps: ForwardingDeps, routed: RoutedStep): Pauses<StepOutcome> {
  const { step, options } = routed.executor
  const shard = remoteShardOf(deps.host, options.principal, step[0])
  if (shard !== null && step.some((parsed) => seemsToUseShard(deps, parsed)))
    return yield* forward(deps, shard, routed)
  const outcome = yield* routed.runHere()
  const isRefused =
    outcome.kind === 'error' && isUnavailable(outcome.error) && effectOfError(outcome.error) === 'none'
  const moved = isRefused ? fallbackOf(deps, options.principal, step) : null
  return moved === null ? outcome : yield* forward(deps, moved, routed)
}

function* forward(deps: ForwardingDeps, shard: number, routed: RoutedStep): Pauses<StepOutcome> {
  const { executor } = routed
  const { step, session, control, options } = executor
  // P18: as in fixHome(), which cannot see this session's locks on the target.
  if (session.holder?.sessionLocks.size && step.some((parsed) => writeOf(parsed) ?? queryEffectsOf(parsed)))
    return failed(
      new SqlFailure('CROSS_GROUP', ['a sharded table', ADVISORY_LOCK, 'take the lock in another session']),
    )
  const mayWrite = (): boolean => !step.every((parsed) => onlyReads(deps.host, parsed, session.isRepeatable))
  const work = { shard, request: requestOf(routed), options, mayWrite, control, session }
  const { answer, source } = yield* runRemotely(deps, work)
  if (source === 'unavailable') return yield* routed.runHere()
  const { error, results, effect } = answer
  executor.remoteAnswer = answer
  executor.workMs += answer.workMs
  if (error === null) return { kind: 'results', results }
  const own = { ...withOwnReason(error, control), effect }
  return { kind: 'error', error: own, ...(answer.failed > 0 && { statement: answer.failed - 1 }) }
}

function requestOf({
  executor,
  client,
  idempotency = null,
  usesKey = false,
  isFirst = true,
}: RoutedStep): ForwardedRequest {
  const { step, session, namespace } = executor
  const first = step[0] as ExecutableStatement
  return {
    ...client,
    text: step.map(({ text }) => text).join(';'),
    parameters: first.values,
    namespace,
    idempotency,
    processId: session.processId,
    step: {
      session: { settings: [...session.saveSettings().values], sequences: [...session.sequenceValues] },
      columns: first.resultType?.columns,
      position: first.statement.at,
      transactionMs: session.transactionMs,
      isFirst,
      usesKey,
      isRepeatable: session.isRepeatable,
      isIncomplete: session.isIncomplete,
    },
  }
}
