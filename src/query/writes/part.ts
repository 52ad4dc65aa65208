/** One statement of a program at the node that was asked: what it is sent as, and what is made of the answer. */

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

/** What parts work with. */
export interface Tools {
  readonly host: QueryHost
  readonly reads: Reads
  readonly selects: SelectPlans
}

export type FinderOutcome =
  | { readonly kind: 'found'; readonly inputs: Omit<Inputs, 'values'> }
  /** The schema is another one by now. */
  | { readonly kind: 'again' }
  | { readonly kind: 'error'; readonly error: StatementError }

export type FinderDone = (outcome: FinderOutcome) => void

/** Finds what a statement does not have with it. */
export interface Finder {
  begin(done: FinderDone): void
  /** Too much had changed by the time when it was applied. */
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
  /** Of the template's expressions. */
  readonly values: readonly Value[]
  /** The rest of its inputs, or who finds it. */
  readonly inputs: Omit<Inputs, 'values'> | Finder
  /** Null: the statement returns no rows. */
  readonly output: Output | null
  /** Those that stand in the statement. */
  readonly rows: readonly PlannedRow[]
}

export interface Applied {
  /** The number of changed rows. */
  readonly count: number
  /** Null when nobody wants them, or they are gone. */
  readonly rows: readonly ReturnedRow[] | null
}

export interface Part {
  /** Null: it needs nothing of the program. */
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
