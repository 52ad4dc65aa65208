/** StatementPart: the gateway's view of one statement of a write: what it sends, and how it builds its result. */

import type { ResultColumn, StatementError } from '../../api/sql.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import type { PipelinePlan } from '../../sql/executor/pipeline/pipeline.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { Value } from '../../sql/types/value.ts'
import type { WriteInputs, WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { PlannedRow } from '../../sql/write-plan/prepared-write.ts'
import type { SelectPlans } from '../reads/select.ts'
import type { StatementOutcome } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'

/** The services that a write uses. */
export interface WriteDeps extends ReadDeps {
  readonly selects: SelectPlans
}

export type FinderOutcome =
  | { readonly kind: 'found'; readonly inputs: Omit<WriteInputs, 'values'> }
  /** The schema has changed. */
  | { readonly kind: 'again' }
  | { readonly kind: 'error'; readonly error: StatementError }

export type FinderDone = (outcome: FinderOutcome) => void

/** Finds the inputs that a statement does not contain itself: its target keys, or the rows to insert. */
export interface InputFinder {
  begin(done: FinderDone): void
  /** Updates the inputs after apply has found that too much had changed. */
  follow(done: FinderDone): void
}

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
  readonly inputs: Omit<WriteInputs, 'values'> | InputFinder
  /** Null if the statement returns no rows. */
  readonly output: StatementOutput | null
  /** The rows that are written out in the statement. */
  readonly rows: readonly PlannedRow[]
  /** Q21: a query write would give the same result. */
  readonly mayBecomeQuery?: boolean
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
  readonly answer: (applied: AppliedStatement | null, done: (outcome: StatementOutcome) => void) => void
}

export function isFinder(inputs: WriteStep['inputs']): inputs is InputFinder {
  return 'begin' in inputs
}
