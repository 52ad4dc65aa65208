/** Local writes: INSERT, UPDATE and DELETE in a transaction, as write plans that run at the gateway node. */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { compiledTemplate } from '../../engine/write-plans/compiled.ts'
import { runStatement } from '../../engine/write-plans/run.ts'
import type { StatementEffect } from '../../engine/write-plans/table-rows.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isPauses } from '../../sql/expression/pauses.ts'
import { hasOutdatedRules } from '../../sql/schema/rules-epoch.ts'
import { extentOf } from '../../sql/types/value.ts'
import { rowLimitOf } from '../../sql/write-format/row-limit.ts'
import type { WritePlan } from '../../sql/write-format/write-plan.ts'
import { failureOfRow } from '../../sql/write-plan/prepared-write.ts'
import type { TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { hasOutdatedGrants } from '../privileges/holders.ts'
import { soleRowLimit } from '../routing/route.ts'
import { resultOf } from '../runtime/driver.ts'
import { Restart, thrownError } from '../runtime/outcome.ts'
import { KEPT_BYTES, runLocally } from '../write-sets/local-run.ts'
import { planTables } from '../write-sets/work.ts'
import { withinRunCost } from './batch-size.ts'
import { estimateCost, noteCost, rowCountOf } from './cost-estimate.ts'
import { hasKeyChanges, isCommittedAfter } from './key-changes.ts'
import { localPlan } from './local-plan.ts'
import { keptBatchBytes, needsBatches, type RunPlanWork, runPlanInBatches } from './plan-batches.ts'
import { isFinder, type RoutedWrite } from './statement-part.ts'
import { fireAfterLocalRun } from './triggers/after-local-run.ts'
import { commitWithInsert, triggerEndedBy } from './triggers/final-insert.ts'
import { holdValues, writePart } from './write-part.ts'

/** The memory of a value, apart from its contents. */
const VALUE_BYTES = 16

/**
 * P15: a target's condition is evaluated on its newest version, so a row that no longer matches is skipped. `isFresh`
 * says that the statement has passed a read barrier. With `isBounded`, a long run ends with a size error (L2).
 */
export function runWritePlanLocally(
  call: TransactionCall,
  { template, inputs }: WritePlan,
  isFresh: boolean,
  isBounded: boolean,
  nowMs?: number,
): Pauses<StatementEffect> {
  const { found } = inputs
  let hasNewerRow = false
  const plan = localPlan(compiledTemplate(template), found, (seq) => {
    hasNewerRow ||= found !== null && isCommittedAfter(seq, found.seq)
  })
  const rowLimit = isBounded ? 'sqlChangedRows' : rowLimitOf(call.environment)
  const count = rowCountOf({ template, inputs })
  // Source rows are not locked, so they must all be read from one state.
  const hasSource = plan.kind === 'insert' && plan.source !== null
  const isBatched = needsBatches(call, count) && !hasSource
  const fixedMs = nowMs ?? (isBatched ? new GatewayContext(call.transaction.host, call).nowMs : undefined)
  const run: RunPlanWork = (work) => {
    const attempt = runLocally(
      call,
      (context, statement) => {
        if (
          (call.hints.checksSchema && call.tables.definitions !== call.definitions) ||
          hasOutdatedRules(plan, call.definitions.rulesEpoch, context.tables.definitions) ||
          hasOutdatedGrants(call.actor, call.transaction.host.hosts.tables.definitions)
        )
          return null
        const evaluate = (): ReturnType<typeof work> =>
          work(planTables(context, call, new WriteBudget(rowLimit)), {
            values: inputs.values,
            context: fixedMs === undefined ? statement : { ...statement, nowMicros: fixedMs * 1000 },
          })
        const isSplittable = isBounded && (count > 1 || plan.kind !== 'insert')
        const value = isSplittable ? withinRunCost(context.meter, count, evaluate) : evaluate()
        noteCost([{ template, inputs }], context.meter.cost)
        return { value }
      },
      isFresh,
      isBatched ? keptBatchBytes() : KEPT_BYTES,
    )
    return unlessOutdated(call, attempt)
  }
  const local = found === null ? inputs : { ...inputs, found: null }
  const work = isBatched
    ? runPlanInBatches(call, plan, local, run)
    : run((tables, frame) => runStatement(tables, plan, local, frame))
  const held = call.control.statement.holding(sizeOfInputs(inputs), work)
  if (found === null || plan.kind === 'insert') return held
  return restartingIf(
    held,
    ({ changed }) =>
      (hasNewerRow || changed.length < inputs.keys.length) &&
      hasKeyChanges(call, plan.target.table, found.seq),
  )
}

function* restartingIf(
  work: Pauses<StatementEffect>,
  mayHaveLostRow: (effect: StatementEffect) => boolean,
): Pauses<StatementEffect> {
  const effect = yield* work
  if (mayHaveLostRow(effect)) throw new Restart('keys')
  return effect
}

/** F2: unlike a changed table, outdated rules do not fail a snapshot's transaction, because a query write can go on. */
function* unlessOutdated<T>(
  { hints }: TransactionCall,
  attempt: Pauses<{ readonly value: T } | null>,
): Pauses<T> {
  const done = yield* attempt
  hints.checksSchema = false
  if (done !== null) return done.value
  hints.outdatedPlans++
  throw new Restart('schema')
}

function sizeOfInputs({ rows, keys }: WritePlan['inputs']): number {
  let bytes = keys.reduce((sum, key) => sum + key.length, 0)
  for (const { values } of rows) for (const value of values) bytes += VALUE_BYTES + extentOf(value)
  return bytes
}

/** The route 'local run': finds the rows, locks and changes them, makes the result, and fires the AFTER triggers. */
export function* runLocalWrite(
  write: RoutedWrite & { readonly call: TransactionCall },
): Pauses<StatementResult> {
  const { call, planned, context } = write
  const { host } = write.deps
  const { control, session } = call
  const { afterEvent } = planned.plan
  const { step, answer } = writePart(write, soleRowLimit(call, planned.plan))
  holdValues(write)
  const { nowMs } = context
  const lastCommand = session.holder?.lastCommand ?? 0
  const { template, values, inputs } = step
  const { rows, keys, found } = isFinder(inputs) ? yield* inputs() : inputs
  const plan = { template, inputs: { values, rows, keys, found } }
  if (!isFinder(inputs) && afterEvent === undefined && step.output === null) {
    const last = triggerEndedBy(call, plan, () => sizeOfInputs(plan.inputs))
    if (last !== null && (yield* commitWithInsert(last, call, plan, nowMs)))
      return yield* resultOf(answer({ count: 1, rows: null }))
  }
  if (rowCountOf(plan) > 1 && step.mayBecomeQuery && call.hints.expensiveWrite === null) {
    if ((yield* estimateCost(host, call, { plans: [plan] })).prefersQuery) {
      call.hints.expensiveWrite = 'query'
      throw new Restart('route')
    }
  }
  let effect: StatementEffect
  try {
    effect = yield* runWritePlanLocally(
      call,
      plan,
      isFinder(inputs),
      step.isBounded === true,
      afterEvent && nowMs,
    )
  } catch (thrown) {
    const error = thrownError(thrown)
    throw error?.kind === 'sql' ? new StatementFailure(failureOfRow(error.failure, step.rows)) : thrown
  }
  const made = answer({ count: effect.changed.length, rows: effect.returned })
  const result = isPauses(made) ? yield* made : made
  if (afterEvent === undefined) return result
  // A lock command has brought this node as far as a read barrier would.
  control.statement.isFresh ||= host === host.hosts.meta && (session.holder?.lastCommand ?? 0) !== lastCommand
  yield* fireAfterLocalRun(call, afterEvent, effect, nowMs)
  return result
}
