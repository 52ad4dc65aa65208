/** Plan batches (O16): runs a write plan of a transaction that has many rows or keys, a batch at a time. */

import type { CompiledWritePlan } from '../../engine/write-plans/compiled.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { changeRows } from '../../engine/write-plans/run.ts'
import type { KeyedChange, StatementEffect } from '../../engine/write-plans/table-rows.ts'
import type { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import { tooExpensive, tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { WriteInputs } from '../../sql/write-format/write-plan.ts'
import type { TransactionCall } from '../call.ts'
import { type FailedOutcome, failed } from '../runtime/outcome.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import type { LocalOutcome } from '../write-sets/local-run.ts'
import { failureOfBatch, keyBatches, postponeKeys, writeInBatches } from './in-place-batches.ts'

type PlanWork<T> = (tables: WritePlanTables, frame: EvalFrame) => T
/** Starts one local run of the statement. */
export type RunPlanWork = <T>(work: PlanWork<T>, done: (outcome: LocalOutcome<T>) => void) => void
/** It yields each request, and is resumed when that has been answered. */
type LocalRuns<T> = Generator<(resume: () => void) => void, LocalOutcome<T>, void>

/** The memory of a row that is kept until the last batch, apart from its bytes. */
const ROW_BYTES = 200

/** O15: the memory that is set aside so that a batch need not be computed again once it has its locks. */
export function keptBatchBytes(): number {
  return limits.queryBytes / 16
}

export class PlanBatches {
  readonly #call: TransactionCall
  readonly #plan: CompiledWritePlan
  readonly #inputs: WriteInputs
  readonly #start: RunPlanWork
  readonly #table: { readonly table: number; readonly version: number }
  readonly #count: number
  readonly #memory: QueryMemory
  /** The keys of the rows that earlier batches have written. */
  readonly #written = new Set<ByteString>()
  readonly #unchecked: KeyedChange[] = []

  constructor(call: TransactionCall, plan: CompiledWritePlan, inputs: WriteInputs, start: RunPlanWork) {
    this.#call = call
    this.#plan = plan
    this.#inputs = inputs
    this.#start = start
    this.#table = plan.kind === 'insert' ? plan : plan.target
    this.#count = inputs.rows.length + inputs.keys.length
    this.#memory = call.transaction.reads.memory.open(call.options.principal)
  }

  /** After a failure, the caller must restore the write set. */
  run(done: (outcome: LocalOutcome<StatementEffect>) => void): void {
    const steps = this.#statement()
    const resume = (): void => {
      const step = steps.next()
      if (step.done !== true) return step.value(resume)
      this.#memory.release()
      done(step.value)
    }
    resume()
  }

  *#statement(): LocalRuns<StatementEffect> {
    const { transaction, definitions } = this.#call
    const plan = this.#plan
    if (plan.kind === 'insert' && plan.conflict === null && this.#inputs.rows.length > limits.sqlCommitRows)
      return failed(tooManyRows('sqlCommitRows', this.#count))
    const refusal = this.#hold(keptBatchBytes())
    if (refusal !== null) return refusal
    const written = yield* writeInBatches(transaction, this.#count, plan.kind === 'update', (from, to) =>
      this.#write(from, to),
    )
    if (written.kind !== 'done') return written
    const { table: id, version } = this.#table
    const table = must(definitions.tableById(id), 'written table')
    for (const changes of keyBatches(transaction.schema.newest, table, this.#unchecked)) {
      const checked = yield* this.#local((tables, { context }) => {
        tables.open(id, version).onChange?.(changes)
        tables.keys?.endStatement(context)
      })
      if (checked.kind === 'again') return checked
      if (checked.kind === 'error') return failureOfBatch(checked, 0, this.#count)
    }
    const effects = written.value
    const value = {
      changed: effects.flatMap(({ changed }) => changed),
      returned: effects.flatMap(({ returned }) => returned),
      ...(plan.kind === 'update' && { replaced: effects.flatMap(({ replaced = [] }) => replaced) }),
    }
    return { kind: 'done', value }
  }

  *#write(from: number, to: number): LocalRuns<StatementEffect> {
    const written = this.#written
    const given = this.#plan
    const plan =
      given.kind === 'insert' && given.conflict !== null
        ? { ...given, conflict: { ...given.conflict, written } }
        : given
    // An earlier batch may have moved a row to a key that is listed, but had no row.
    const keys = this.#inputs.keys.slice(from, to).filter((key) => !written.has(key))
    const inputs = { ...this.#inputs, rows: this.#inputs.rows.slice(from, to), keys }
    const outcome = yield* this.#local((tables, frame) => {
      const rows = tables.open(this.#table.table, this.#table.version)
      const changes = postponeKeys(rows)
      return { effect: changeRows(tables, plan, inputs, frame), changes }
    })
    if (outcome.kind !== 'done') return outcome
    const { effect, changes } = outcome.value
    for (const { key } of effect.changed) written.add(key)
    for (const change of changes) this.#unchecked.push(change)
    const bytes = sizeOfRows(effect.returned) + sizeOfRows(effect.replaced ?? []) + ROW_BYTES * changes.length
    return this.#hold(bytes) ?? { kind: 'done', value: effect }
  }

  #hold(bytes: number): FailedOutcome | null {
    try {
      this.#memory.take(bytes, 'The written rows')
      return null
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      return failed(tooExpensive(this.#count))
    }
  }

  *#local<T>(work: PlanWork<T>): LocalRuns<T> {
    const outcomes: LocalOutcome<T>[] = []
    yield (resume) =>
      this.#start(work, (outcome) => {
        outcomes.push(outcome)
        resume()
      })
    return must(outcomes[0], 'outcome of a local run')
  }
}

function sizeOfRows(rows: readonly ReturnedRow[]): number {
  return rows.reduce((sum, { bytes }) => sum + ROW_BYTES + bytes.length, 0)
}
