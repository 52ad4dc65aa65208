/** Local writes: INSERT, UPDATE and DELETE in a transaction, as write plans that run at the gateway node. */

import { errorOf } from '../../api/command-error.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { compiledTemplate } from '../../engine/write-plans/compiled.ts'
import { runStatement } from '../../engine/write-plans/run.ts'
import type { StatementEffect } from '../../engine/write-plans/table-rows.ts'
import { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { must } from '../../lib/assert.ts'
import type { TableEvent } from '../../sql/binder/fired-triggers.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { hasOutdatedRules } from '../../sql/schema/rules-epoch.ts'
import { extentOf } from '../../sql/types/value.ts'
import { isLargeCommit, rowLimitOf } from '../../sql/write-format/row-limit.ts'
import type { WritePlan } from '../../sql/write-format/write-plan.ts'
import { failureOfRow } from '../../sql/write-plan/prepared-write.ts'
import type { TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { hasOutdatedGrants } from '../privileges/holders.ts'
import { fromCallback } from '../runtime/bridges.ts'
import { failed, type StatementOutcome } from '../runtime/outcome.ts'
import { KEPT_BYTES, type LocalOutcome, runLocallyCallback } from '../write-sets/local-run.ts'
import { estimateCost, noteCost, rowCountOf } from './cost-estimate.ts'
import { localPlan } from './local-plan.ts'
import { keptBatchBytes, PlanBatches, type RunPlanWork } from './plan-batches.ts'
import { isFinder, type StatementPart, type WriteDeps } from './statement-part.ts'
import { fireAfterLocalRun } from './triggers/after-local-run.ts'
import { commitWithInsert, triggerEndedBy } from './triggers/final-insert.ts'

/** The memory of a value, apart from its contents. */
const VALUE_BYTES = 16

/**
 * P15: a target's condition is evaluated on its newest version, so a row that no longer matches is skipped. `isFresh`
 * says that the statement has passed a read barrier.
 */
export function runWritePlanLocallyCallback(
  call: TransactionCall,
  { template, inputs }: WritePlan,
  isFresh: boolean,
  done: (outcome: LocalOutcome<StatementEffect>) => void,
  nowMs?: number,
): void {
  const header = { owner: call.actor.owner, isPostgres: call.environment.dialect === 'postgres' }
  const plan = localPlan(compiledTemplate(template), inputs.found)
  const inputBytes = sizeOfInputs(inputs)
  call.control.heldBytes += inputBytes
  const rowLimit = rowLimitOf(call.environment)
  // Source rows are not locked, so they must all be read from one state.
  const hasSource = plan.kind === 'insert' && plan.source !== null
  const isBatched = isLargeCommit(rowLimit, inputs.rows.length + inputs.keys.length) && !hasSource
  const fixedMs = nowMs ?? (isBatched ? new GatewayContext(call.transaction.host, call).nowMs : undefined)
  const run: RunPlanWork = (work, then) =>
    runLocallyCallback(
      call,
      (context, statement) => {
        if (
          hasOutdatedRules(plan, call.definitions.rulesEpoch, context.tables.definitions) ||
          hasOutdatedGrants(call.actor, call.transaction.host.hosts.tables.definitions)
        )
          return null
        const value = work(new WritePlanTables(context, header, new WriteBudget(rowLimit)), {
          values: inputs.values,
          context: fixedMs === undefined ? statement : { ...statement, nowMicros: fixedMs * 1000 },
        })
        noteCost([{ template, inputs }], context.meter.cost)
        return { kind: 'done', value } as const
      },
      (outcome) => {
        if (outcome.kind !== 'done') return then(outcome)
        if (outcome.value !== null) return then(outcome.value)
        // F2: unlike a changed table, this does not fail a snapshot's transaction, because a query write can go on.
        call.control.outdatedPlans++
        then({ kind: 'again' })
      },
      isFresh,
      isBatched ? keptBatchBytes() : KEPT_BYTES,
    )
  const end: typeof done = (outcome) => {
    call.control.heldBytes -= inputBytes
    done(outcome)
  }
  const local = inputs.found === null ? inputs : { ...inputs, found: null }
  if (isBatched) new PlanBatches(call, plan, local, run).run(end)
  else run((tables, frame) => runStatement(tables, plan, local, frame), end)
}

function sizeOfInputs({ rows, keys }: WritePlan['inputs']): number {
  let bytes = keys.reduce((sum, key) => sum + key.length, 0)
  for (const { values } of rows) for (const value of values) bytes += VALUE_BYTES + extentOf(value)
  return bytes
}

export function runPartLocally(
  { host }: WriteDeps,
  call: TransactionCall,
  part: StatementPart,
  nowMs: number,
  afterEvent: TableEvent | undefined,
  done: (outcome: StatementOutcome) => void,
): void {
  const lastCommand = call.session.holder?.lastCommand ?? 0
  const { template, values, inputs, rows, output, mayBecomeQuery } = must(part.step, 'plan step of a write')
  const answer = (outcome: LocalOutcome<StatementEffect>): void => {
    if (outcome.kind === 'error' && outcome.error.kind === 'sql')
      return done(failed(failureOfRow(outcome.error.failure, rows)))
    if (outcome.kind !== 'done') return done(outcome)
    let isAnswered = false
    try {
      part.answer({ count: outcome.value.changed.length, rows: outcome.value.returned }, (result) => {
        isAnswered = true
        if (afterEvent === undefined || result.kind !== 'result') return done(result)
        // A lock command has brought this node as far as a read barrier would.
        call.control.isFresh ||=
          host === host.hosts.meta && (call.session.holder?.lastCommand ?? 0) !== lastCommand
        fireAfterLocalRun(call, afterEvent, outcome.value, nowMs, (fired) =>
          done(fired.kind === 'done' ? result : fired),
        )
      })
    } catch (error) {
      if (isAnswered) throw error
      done({ kind: 'error', error: errorOf(host, error) })
    }
  }
  const planWith = ({ rows, keys, found }: Omit<WritePlan['inputs'], 'values'>): WritePlan => ({
    template,
    inputs: { values, rows, keys, found },
  })
  const run = (plan: WritePlan): void =>
    runWritePlanLocallyCallback(call, plan, isFinder(inputs), answer, afterEvent && nowMs)
  const write = (plan: WritePlan): void => {
    if (rowCountOf(plan) <= 1 || !mayBecomeQuery || call.control.expensiveWrite !== null) return run(plan)
    estimateCost(host, call, { plans: [plan] }, ({ prefersQuery }) => {
      if (!prefersQuery) return run(plan)
      call.control.expensiveWrite = 'query'
      done({ kind: 'again' })
    })
  }
  if (isFinder(inputs))
    return inputs.begin((found) => (found.kind === 'found' ? write(planWith(found.inputs)) : done(found)))
  const plan = planWith(inputs)
  const isPlain = afterEvent === undefined && output === null
  const last = isPlain ? triggerEndedBy(call, plan, () => sizeOfInputs(plan.inputs)) : null
  if (last === null) return write(plan)
  commitWithInsert(last, call, plan, nowMs, () =>
    last.outcome === null ? write(plan) : part.answer({ count: 1, rows: null }, done),
  )
}

export function* runWritePlanLocally(
  call: TransactionCall,
  plan: WritePlan,
  isFresh: boolean,
): Pauses<StatementEffect> {
  type Done = { readonly kind: 'done'; readonly value: StatementEffect }
  return (yield* fromCallback<Done>((done) => runWritePlanLocallyCallback(call, plan, isFresh, done))).value
}
