/** Local writes: a short INSERT, UPDATE or DELETE in a transaction, as a write plan that runs at the gateway node. */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { tableLock } from '../../engine/locks/lock-request.ts'
import { type CompiledTarget, compiledTemplate } from '../../engine/write-plans/compiled.ts'
import type { PrivateContext } from '../../engine/write-plans/private-context.ts'
import { runStatement } from '../../engine/write-plans/run.ts'
import type { StatementEffect } from '../../engine/write-plans/table-rows.ts'
import { limits } from '../../protocol/limits.ts'
import { isPauses, type Pauses } from '../../sql/expression/pauses.ts'
import { hasOutdatedRules } from '../../sql/schema/rules-epoch.ts'
import { extentOf } from '../../sql/types/value.ts'
import { tooExpensive, tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { WritePlan } from '../../sql/write-format/write-plan.ts'
import { failureOfRow } from '../../sql/write-plan/prepared-write.ts'
import type { TransactionCall } from '../call.ts'
import { hasOutdatedGrants } from '../privileges/holders.ts'
import { resultOf } from '../runtime/driver.ts'
import { Restart, thrownError } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { keptBatchBytes, RUN_COST_MAX, rowsPerRun, withinRunCost } from '../transaction/batcher.ts'
import { KEPT_BYTES, type LocalWork, runLocally } from '../transaction/local-run.ts'
import { planTables } from '../transaction/work.ts'
import { lock } from '../waits.ts'
import { ExpensiveExpressions, estimateCost, localPlan, noteCost, rowCountOf } from './cost.ts'
import { holdValues, isFinder, type RoutedWrite, writePart } from './parts.ts'
import { hasKeyChanges, isCommittedAfter } from './row-locker.ts'
import { commitWithInsert, fireAfterLocalRun, triggerEndedBy } from './triggers/after-local-run.ts'

/** The memory of a value, apart from its contents. */
const VALUE_BYTES = 16

/**
 * One local run, which ends with a size error if it is long. A target's condition is evaluated on its newest version,
 * so a row that no longer matches is skipped. `isFresh` says that the statement has passed a read barrier.
 */
export function* runWritePlanLocally(
  call: TransactionCall,
  { template, inputs }: WritePlan,
  isFresh: boolean,
  nowMicros?: number,
): Pauses<StatementEffect> {
  const { found } = inputs
  const { hints, transaction } = call
  const count = rowCountOf({ template, inputs })
  if (count > limits.sqlChangedRows) throw new StatementFailure(tooManyRows('sqlChangedRows', count))
  let hasNewerRow = false
  const plan = localPlan(compiledTemplate(template), found, (seq) => {
    hasNewerRow ||= found !== null && isCommittedAfter(seq, found.seq)
  })
  const local = found === null ? inputs : { ...inputs, found: null }
  const work: LocalWork<StatementEffect | null> = (context, statement) => {
    if (
      (hints.checksSchema && call.tables.definitions !== call.definitions) ||
      hasOutdatedRules(plan, call.definitions.rulesEpoch, context.tables.definitions) ||
      hasOutdatedGrants(call.actor, transaction.host.hosts.tables.definitions)
    )
      return null
    const evaluate = (): StatementEffect =>
      runStatement(planTables(context, call), plan, local, { values: inputs.values, context: statement })
    const isSplittable = count > 1 || plan.kind !== 'insert' || plan.source !== null
    const effect = isSplittable ? withinRunCost(context.meter, count, evaluate) : evaluate()
    noteCost([{ template, inputs }], context.meter.cost)
    // Statement triggers fire even without rows, and only under the table's lock.
    if (plan.kind !== 'insert' && effect.returned.length === 0 && !hasStatementTriggers(context, plan.target))
      context.locks.waiveIfFree?.()
    return effect
  }
  const keptBytes = count > rowsPerRun() ? keptBatchBytes() : 0
  const heldBytes = sizeOfInputs(inputs) + keptBytes
  const options = { isFresh, keptBytes: keptBytes || KEPT_BYTES, heldBytes, nowMicros }
  const effect = yield* runLocally(call, work, options)
  hints.checksSchema = false
  // Unlike a changed table, outdated rules do not fail a snapshot's transaction, because operators can go on.
  if (effect === null) {
    hints.outdatedPlans++
    throw new Restart('schema')
  }
  const mayHaveLostRow = found !== null && (hasNewerRow || effect.changed.length < inputs.keys.length)
  if (mayHaveLostRow && plan.kind !== 'insert' && hasKeyChanges(call, plan.target.table, found.seq))
    throw new Restart('keys')
  return effect
}

function hasStatementTriggers({ tables }: PrivateContext, { table }: CompiledTarget): boolean {
  return tables.definitions.tableById(table)?.triggers?.some(({ level }) => level === 'statement') === true
}

function sizeOfInputs({ rows, keys }: WritePlan['inputs']): number {
  let bytes = keys.reduce((sum, key) => sum + key.length, 0)
  for (const { values } of rows) for (const value of values) bytes += VALUE_BYTES + extentOf(value)
  return bytes
}

/**
 * Finds the rows, locks and changes them, makes the result, and fires the AFTER triggers. It returns what was thrown
 * before any row had changed, because operators may then take over.
 */
export function* runLocalWrite(
  write: RoutedWrite & { readonly call: TransactionCall },
): Pauses<StatementResult | { readonly thrown: unknown }> {
  const { call, planned, context } = write
  const { host } = write.deps
  const { control, session } = call
  const { afterEvent, access, table } = planned.plan
  const { step, answer } = writePart(write)
  holdValues(write)
  const { nowMs } = context
  const lastCommand = session.holder?.lastCommand ?? 0
  const { template, values, inputs } = step
  // An upsert that writes nothing does not tell whether its source row still matches.
  call.hints.needsFreshSearch ||= template.kind === 'insert' && template.conflict !== null
  let effect: StatementEffect
  try {
    const { rows, keys, found, isStale = false } = isFinder(inputs) ? yield* inputs() : inputs
    const holder = holderOf(host, session)
    if (found !== null && access !== null && holder.isBlocked(tableLock(table, 'shared'))) {
      // As in PostgreSQL, the search must see what the holder of the table has done.
      yield* lock(holder, call, [tableLock(table, 'shared')])
      throw new Restart('keys')
    }
    const plan = { template, inputs: { values, rows, keys, found } }
    if (!isFinder(inputs) && afterEvent === undefined && step.output === null) {
      const last = triggerEndedBy(call, plan, () => sizeOfInputs(plan.inputs))
      if (last !== null && (yield* commitWithInsert(last, call, plan, nowMs)))
        return yield* resultOf(answer({ count: 1, rows: null }))
    }
    if (rowCountOf(plan) > 1 && step.suitsOperators) {
      const { prefersOperators, triedCost } = yield* estimateCost(host, call, { plans: [plan] })
      if (prefersOperators) throw new ExpensiveExpressions()
      // A trial takes no locks and forecasts no commit, and a run that is ended has been in vain.
      if (triedCost > 0.75 * RUN_COST_MAX) throw tooExpensive(rowCountOf(plan))
    }
    effect = yield* runWritePlanLocally(call, plan, isFinder(inputs) && !isStale, nowMs * 1000)
    if (isStale && effect.returned.length === 0) {
      // Another row may have had the unique value all along. Keeping this one's lock could cause a deadlock.
      call.hints.needsFreshSearch = true
      throw new Restart('stale row')
    }
  } catch (thrown) {
    const error = thrownError(thrown)
    if (error?.kind !== 'sql') return { thrown }
    return { thrown: new StatementFailure({ ...error, failure: failureOfRow(error.failure, step.rows) }) }
  }
  const made = answer({ count: effect.changed.length, rows: effect.returned })
  const result = isPauses(made) ? yield* made : made
  if (afterEvent === undefined) return result
  // A lock command has brought this node as far as a read barrier would.
  control.statement.isFresh ||= host === host.hosts.meta && (session.holder?.lastCommand ?? 0) !== lastCommand
  yield* fireAfterLocalRun(call, afterEvent, effect, nowMs)
  return result
}
