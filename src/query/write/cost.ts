/**
 * Cost estimates (Q21): what write plans will cost before they run in one step, at apply or in a local run. The gateway
 * node tries them on a sample of their rows, with the code of apply, and discards the changes. An estimate decides only
 * where and when a write runs, so it need not be exact or equal on all nodes.
 */

import { localRead } from '../../engine/commands/local-read.ts'
import type { CommandContext } from '../../engine/context.ts'
import { PROVISIONAL_SEQ } from '../../engine/layers/layer-format.ts'
import type { LockCheck } from '../../engine/locks/lock-request.ts'
import { CommandAborted } from '../../engine/state/abort.ts'
import { type CompiledWritePlan, compileTemplate } from '../../engine/write-plans/compiled.ts'
import { compileGuarded } from '../../engine/write-plans/guarded.ts'
import { LOCAL_RUN, PrivateContext } from '../../engine/write-plans/private-context.ts'
import { Results } from '../../engine/write-plans/results.ts'
import { runStatement } from '../../engine/write-plans/run.ts'
import type { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { WriteSet } from '../../engine/write-plans/write-set.ts'
import { uniqueBytes } from '../../lib/unique-bytes.ts'
import { CostLimitExceeded } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Evaluate, StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { STEP_COST } from '../../sql/functions/costs.ts'
import { SEQ_COLUMN } from '../../sql/schema/definition.ts'
import { extentOf } from '../../sql/types/value.ts'
import type { SearchSnapshot, WritePlan, WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { wait } from '../runtime/driver.ts'
import { TentativeSequences } from '../sequences/tentative-sequences.ts'
import { planTables } from '../transaction/work.ts'

const SAMPLE_ROWS = 8
/** With fewer rows, a trial would be a noticeable part of the work, so the cost of the last execution is trusted. */
const ALWAYS_TRIED_ROWS = 64
const ALWAYS_TRIED_BYTES = 256 * 1024
/** A command of this many statements may be expensive although each of them is cheap. */
export const ALWAYS_TRIED_PLANS = 1_000
const NO_LOCKS: LockCheck = { isChecking: false, require: () => {} }

export interface CostEstimate {
  /** In units of the cost meter. */
  readonly cost: number
  /** The part that is known from a trial of these very rows. */
  readonly triedCost: number
  /** Most of it is in expressions that operators would evaluate row by row, in time slices. */
  readonly prefersOperators: boolean
}

/** Thrown by a write plan that has not begun, and prefers operators. */
export class ExpensiveExpressions {}

export interface EstimatedWrite {
  readonly plans: readonly WritePlan[]
  /** The encoded result query of each plan, if the replicas compute any. */
  readonly results?: { readonly queries: readonly (Buffer | null)[] } | undefined
}

const CHEAP: CostEstimate = { cost: 0, triedCost: 0, prefersOperators: false }
/** The cost of the last command or local run that had this template, or 0 if it was cheap. */
const lastCosts = new WeakMap<WriteTemplate, number>()

export function noteCost(plans: readonly WritePlan[], cost: number): void {
  const noted = cost > limits.sqlCheapWriteCost ? cost : 0
  for (const { template } of plans) if (lastCosts.get(template) !== noted) lastCosts.set(template, noted)
}

/** Whether the plan needs neither a trial nor a turn. */
export function isKnownToBeCheap(plan: WritePlan): boolean {
  const rows = rowCountOf(plan)
  if (lastCosts.get(plan.template) !== 0 || rows >= ALWAYS_TRIED_ROWS) return false
  let bytes = 0
  if (rows > 1)
    for (const { values } of plan.inputs.rows) for (const value of values) bytes += extentOf(value)
  return bytes < ALWAYS_TRIED_BYTES
}

export function rowCountOf({ inputs }: WritePlan): number {
  return inputs.rows.length + inputs.keys.length
}

export function* estimateCost(
  host: QueryHost,
  call: StatementCall,
  write: EstimatedWrite,
): Pauses<CostEstimate> {
  const { group } = host
  let lastCost = 0
  let needsTrial = write.plans.length >= ALWAYS_TRIED_PLANS
  for (const plan of write.plans) {
    const cost = lastCosts.get(plan.template)
    needsTrial ||= !isKnownToBeCheap(plan) && (cost === undefined || rowCountOf(plan) > 1)
    lastCost = Math.max(lastCost, cost ?? 0)
  }
  if (!needsTrial) return { ...CHEAP, cost: lastCost }
  let tried = CHEAP
  const trial = localRead(LOCAL_RUN, (base) => {
    tried = tryOut(host, base, call, write)
  })
  // If the node cannot read now, the write itself will meet the reason and report it.
  yield* wait<unknown>((done) => group.execute(trial, group.ownReadOptions('stale'), done))
  return { ...tried, cost: Math.max(tried.cost, lastCost) }
}

function tryOut(
  host: QueryHost,
  base: CommandContext,
  call: StatementCall,
  { plans, results }: EstimatedWrite,
): CostEstimate {
  const { meter } = base
  const { tables, context } = trialState(base, call)
  let cost = 0
  let sliceableCost = 0
  let triedRows = 0
  /** The number of rows for which each one in the current sample stands. */
  let scale = 1
  let isSliceable = false
  const measured = <T>(work: () => T, add: (cost: number) => void): T => {
    const before = meter.cost
    try {
      return work()
    } finally {
      add(scale * (meter.cost - before))
    }
  }
  const sliceable = <T>(work: () => T): T =>
    measured(work, (more) => (sliceableCost += isSliceable ? more : 0))
  const run = ({ template, inputs }: WritePlan, query: Buffer | null): void => {
    const compiled = compileTemplate(template, (expression) => {
      const evaluate = compileGuarded(expression)
      return (row, frame) => sliceable(() => evaluate(row, frame))
    })
    const plan = localPlan(compiled, inputs.found)
    const sample = { ...inputs, rows: sampleOf(inputs.rows), keys: sampleOf(inputs.keys), found: null }
    const { returned } = runStatement(tables, plan, sample, { values: inputs.values, context })
    const { table, version } = plan.kind === 'insert' ? plan : plan.target
    if (query !== null)
      sliceable(() => new Results(meter, context).add(query, tables.open(table, version), returned))
  }
  meter.begin(true, limits.sqlCheapWriteCost)
  try {
    for (const [at, plan] of plans.entries()) {
      scale = Math.max(1, rowCountOf(plan) / SAMPLE_ROWS)
      isSliceable = rowCountOf(plan) > 1
      triedRows += rowCountOf(plan)
      measured(
        () => run(plan, results?.queries[at] ?? null),
        (more) => (cost += more),
      )
    }
  } catch (thrown) {
    if (base.rows.miss !== null) throw thrown
    const isExpected = [SqlFailure, CostLimitExceeded, CommandAborted].some((kind) => thrown instanceof kind)
    if (!isExpected) host.onBug(thrown as Error)
  }
  // The rest of an unfinished trial can cost anything.
  const isUnfinished = meter.exceeded !== null
  meter.begin(true)
  return {
    cost: isUnfinished ? Math.max(cost, limits.sqlWritesInFlightCost) : cost,
    triedCost: (cost * plans.reduce((sum, plan) => sum + rowCountOf(plan), 0)) / Math.max(1, triedRows),
    prefersOperators: sliceableCost > limits.sqlCheapWriteCost && sliceableCost > cost / 2,
  }
}

/** A trial takes no locks, and its ids and sequence values are made up, so nothing outside it changes. */
function trialState(
  base: CommandContext,
  call: StatementCall,
): { tables: WritePlanTables; context: StatementContext } {
  const { meter } = base
  let number = PROVISIONAL_SEQ + 2 ** 31
  const takeNumber = (): number => ++number
  const state = call.transaction?.privateState() ?? {
    writeSet: WriteSet.EMPTY,
    definitions: base.tables.definitions,
    hasChangedSchema: false,
    transactionId: 0,
  }
  const own = new PrivateContext(base, { ...state, snapshot: null, takeNumber }, NO_LOCKS)
  return {
    tables: planTables(own, call),
    context: {
      nowMicros: 1000 * base.wallTime.toWall(base.stampMs),
      transactionId: takeNumber,
      user: call.actor.user,
      version: '',
      isReplicated: true,
      clusterVersion: call.environment.clusterVersion,
      meter,
      sequences: new TentativeSequences(call.definitions, (one) => call.tables.sequences.counterOf(one)),
      snowflakeId: takeNumber,
      uniqueBytes: () => uniqueBytes(takeNumber(), () => 0),
      spend: (steps) => meter.charge(STEP_COST * steps),
    },
  }
}

function sampleOf<Item>(items: readonly Item[]): readonly Item[] {
  if (items.length <= SAMPLE_ROWS) return items
  const step = items.length / SAMPLE_ROWS
  return Array.from({ length: SAMPLE_ROWS }, (_none, at) => items[Math.floor((at + 0.5) * step)] as Item)
}

/**
 * A row that has not changed since the search still matches, and its condition can be a list of thousands of rows.
 * `onChanged` is told the `_seq` of each other row.
 */
export function localPlan(
  plan: CompiledWritePlan,
  found: SearchSnapshot | null,
  onChanged?: (seq: number) => void,
): CompiledWritePlan {
  if (plan.kind === 'insert') return plan.basis === null ? plan : { ...plan, basis: null }
  const matches = plan.target.condition
  if (found === null || matches === null) return plan
  const condition: Evaluate = (row, frame) => {
    const seq = Number(row.at(SEQ_COLUMN))
    if (seq <= found.seq) return true
    onChanged?.(seq)
    return matches(row, frame)
  }
  return { ...plan, target: { ...plan.target, condition } }
}
