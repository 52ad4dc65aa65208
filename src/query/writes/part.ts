/** StatementPart: the gateway's view of one statement of a write: what it sends, and how it builds its result. */

import type { ResultColumn, StatementError } from '../../api/sql.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import type { SqlFailure } from '../../sql/errors/failure.ts'
import type { PipelinePlan } from '../../sql/executor/pipeline.ts'
import type { Frame } from '../../sql/expression/expression.ts'
import type { Value } from '../../sql/types/value.ts'
import type { PlannedRow } from '../../sql/write-plan/plan.ts'
import type { Inputs, Template } from '../../sql/write-plan/program.ts'
import type { QueryHost, StatementOutcome } from '../host.ts'
import type { Reads } from '../reads/reads.ts'
import type { SelectPlans } from '../reads/select.ts'

/** The services that a write uses. */
export interface Tools {
  readonly host: QueryHost
  readonly reads: Reads
  readonly selects: SelectPlans
}

export type FinderOutcome =
  | { readonly kind: 'found'; readonly inputs: Omit<Inputs, 'values'> }
  /** The schema has changed. */
  | { readonly kind: 'again' }
  | { readonly kind: 'error'; readonly error: StatementError }

export type FinderDone = (outcome: FinderOutcome) => void

/** Finds the inputs that a statement does not contain itself: its target keys, or the rows to insert. */
export interface Finder {
  begin(done: FinderDone): void
  /** Updates the inputs after apply has found that too much had changed. */
  follow(done: FinderDone): void
}

/** RETURNING, or a SELECT. */
export interface Output {
  readonly columns: readonly ResultColumn[]
  readonly plan: PipelinePlan
  readonly frame: Frame
}

export interface Step {
  readonly template: Template
  /** The values for the template's expressions. */
  readonly values: readonly Value[]
  /** The remaining inputs, or the finder for them. */
  readonly inputs: Omit<Inputs, 'values'> | Finder
  /** Null if the statement returns no rows. */
  readonly output: Output | null
  /** The rows that are written out in the statement. */
  readonly rows: readonly PlannedRow[]
}

export interface Applied {
  /** The number of changed rows. */
  readonly count: number
  /** Null if the rows were not requested, or are no longer available. */
  readonly rows: readonly ReturnedRow[] | null
}

export interface Part {
  /** Null if the statement needs no write plan. */
  readonly step: Step | null
  /** Makes the result on the gateway: from the stored rows, unless the replicas compute it. Throws SqlFailure. */
  readonly answer: (applied: Applied | null, done: (outcome: StatementOutcome) => void) => void
}

export function isFinder(inputs: Step['inputs']): inputs is Finder {
  return 'begin' in inputs
}

export function failed(failure: SqlFailure): FinderOutcome {
  return { kind: 'error', error: { kind: 'sql', failure } }
}
