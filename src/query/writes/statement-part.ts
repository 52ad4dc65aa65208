/** StatementPart: the gateway's view of one statement of a write: what it sends, and how it builds its result. */

import type { ResultColumn, StatementResult } from '../../api/sql.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import type { PipelinePlan } from '../../sql/executor/pipeline/pipeline.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { MayPause, Pauses } from '../../sql/expression/pauses.ts'
import type { Value } from '../../sql/types/value.ts'
import type { WriteInputs, WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { PlannedRow, PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import type { GatewayContext } from '../gateway-context.ts'
import type { BoundPlan } from '../plan-cache.ts'
import type { SelectPlans } from '../reads/select.ts'
import type { ReadDeps } from '../scans/reads.ts'

/** The services that a write uses. */
export interface WriteDeps extends ReadDeps {
  readonly selects: SelectPlans
}

/** A write with a write plan, in its home group. */
export interface RoutedWrite {
  readonly deps: WriteDeps
  readonly call: StatementCall
  readonly planned: BoundPlan<PreparedWrite>
  /** All its routes share one NOW(). */
  readonly context: GatewayContext
}

export type FoundInputs = Omit<WriteInputs, 'values'>

/**
 * Finds the inputs that a statement does not contain itself: its target keys, or the rows to insert. It is called again
 * if apply has found that too much had changed.
 */
export type InputFinder = () => Pauses<FoundInputs>

/** RETURNING, or a SELECT. */
export interface StatementOutput {
  readonly columns: readonly ResultColumn[]
  readonly plan: PipelinePlan
  readonly frame: EvalFrame
}

export interface WriteStep {
  readonly template: WriteTemplate
  /** The values for the template's expressions. */
  readonly values: readonly Value[]
  /** The remaining inputs, or the finder for them. */
  readonly inputs: FoundInputs | InputFinder
  /** Null if the statement returns no rows. */
  readonly output: StatementOutput | null
  /** The rows that are written out in the statement. */
  readonly rows: readonly PlannedRow[]
  /** Q21: a query write would give the same result. */
  readonly mayBecomeQuery?: boolean
  /** L4: see isBounded(). */
  readonly isBounded?: boolean
}

export interface AppliedStatement {
  /** The number of changed rows. */
  readonly count: number
  /** Null if the rows were not requested, or are no longer available. */
  readonly rows: readonly ReturnedRow[] | null
}

export interface StatementPart {
  /** Null if the statement needs no write plan. */
  readonly step: WriteStep | null
  /** Makes the result on the gateway: from the stored rows, unless the replicas compute it. Throws SqlFailure. */
  readonly answer: (applied: AppliedStatement | null) => MayPause<StatementResult>
}

export function isFinder(inputs: WriteStep['inputs']): inputs is InputFinder {
  return typeof inputs === 'function'
}
