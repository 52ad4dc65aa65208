/**
 * Batched writes (Q8): with SET wide_statements = 'batches', an UPDATE or DELETE that exceeds the limits of one write
 * runs as several atomic batches in key order. Apply evaluates the condition again for each batch's rows. Each batch
 * starts after the last key of the previous one, so no row is changed twice. A row before that key that starts to match
 * meanwhile is missed.
 */

import type { StatementError } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { errors } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { ownPart } from '../../sql/rows/places.ts'
import type { StoredRow } from '../../sql/rows/row-codec.ts'
import type { Access, WritePlan } from '../../sql/write-plan/plan.ts'
import type { StatementCall, StatementOutcome } from '../host.ts'
import type { OriginMoment } from './gateway-context.ts'
import type { Step, Tools } from './part.ts'
import { sendPrograms } from './send.ts'

/** Limits the current size of a batch's rows. The updated rows may be larger. */
const STEP_BYTES = limits.sqlChangedBytes / 2

/**
 * Handles a statement that failed with `error`. It is retried in batches if it was too large for one write and the
 * request allows that. `step` is the statement as a single write.
 */
export function changeInSteps(
  tools: Tools,
  call: StatementCall,
  plan: WritePlan,
  step: Step,
  moment: OriginMoment,
  error: StatementError,
  done: (outcome: StatementOutcome) => void,
): void {
  const isWanted = call.settings.wideStatements === 'batches' && plan.verb !== 'insert'
  if (!isWanted || !isTooMuch(error)) return done({ kind: 'error', error })
  const refused = refusalOf(plan, call)
  if (refused === '') return new SteppedChange(tools, call, plan, step, moment, done).next()
  const hint = 'name fewer rows, as with AND key < value'
  const failure = new SqlFailure('NOT_SUPPORTED', [`${refused} in a statement of several steps`, hint])
  done({ kind: 'error', error: { kind: 'sql', failure } })
}

function isTooMuch(error: StatementError): boolean {
  return error.kind === 'sql' && error.failure.form.isOfStatement === true
}

function refusalOf({ template, table, returning }: WritePlan, { record }: StatementCall): string {
  if (returning.length > 0) return 'RETURNING'
  if (record !== null) return 'an idempotency key'
  const movesKeys =
    template.kind === 'update' && template.assignments.some(({ column }) => table.primaryKey.includes(column))
  return movesKeys ? 'a change of the primary key' : ''
}

class SteppedChange {
  readonly #tools: Tools
  readonly #call: StatementCall
  readonly #plan: WritePlan
  readonly #access: Access
  readonly #step: Step
  /** All batches share its NOW(). */
  readonly #moment: OriginMoment
  readonly #done: (outcome: StatementOutcome) => void
  /** The most rows in one batch. */
  #most: number = limits.sqlChangedRows
  #steps = 0
  #count = 0
  /** The lowest primary key that remains: the successor of the previous batch's last key. */
  #from: ByteString = ''

  constructor(
    tools: Tools,
    call: StatementCall,
    plan: WritePlan,
    step: Step,
    moment: OriginMoment,
    done: (outcome: StatementOutcome) => void,
  ) {
    this.#tools = tools
    this.#call = call
    this.#plan = plan
    this.#access = must(plan.access, 'access of a change')
    this.#step = step
    this.#moment = moment
    this.#done = done
  }

  /** Runs the next batch: as many of the remaining rows as fit. */
  next(): void {
    const { table, condition } = this.#access
    let keys: ByteString[] = []
    let bytes = 0
    let isLast = true
    const search = {
      call: this.#call,
      table,
      condition,
      from: this.#from,
      frame: { values: this.#step.values, moment: this.#moment },
      begin: () => {
        keys = []
        bytes = 0
        isLast = true
      },
      visit: (place: ByteString, row: StoredRow) => {
        if (keys.length === this.#most || (keys.length > 0 && bytes + row.size > STEP_BYTES)) {
          isLast = false
          return false
        }
        keys.push(ownPart(place))
        bytes += row.size
        return true
      },
    }
    this.#tools.reads.searchRows(search, (outcome) => {
      if (outcome.kind === 'again') return this.#changed()
      if (outcome.kind === 'error') return this.#fail(outcome.error)
      if (keys.length === 0) this.#end()
      else this.#change(keys, isLast)
    })
  }

  #change(keys: readonly ByteString[], isLast: boolean): void {
    const { template, values } = this.#step
    const programs = [{ template, inputs: { values, rows: [], keys, found: null } }]
    const sent = { programs, wantsRows: false, results: undefined, nowMs: this.#moment.nowMs, isKept: true }
    sendPrograms(this.#tools.host, this.#call, sent, (outcome) => {
      if (outcome.kind === 'error') {
        if (!isTooMuch(outcome.error) || keys.length === 1) return this.#fail(outcome.error, true)
        this.#most = keys.length >> 1
        return this.next()
      }
      if (outcome.kind !== 'done') return this.#changed()
      this.#steps++
      this.#count += outcome.counts[0] ?? 0
      this.#from = `${keys.at(-1)}\0`
      // Rows that are added meanwhile are not included.
      if (isLast) this.#end()
      else this.next()
    })
  }

  #end(): void {
    const result = { kind: 'changed', verb: this.#plan.verb, count: this.#count, returned: null } as const
    this.#done({ kind: 'result', result })
  }

  /** The schema has changed. */
  #changed(): void {
    if (this.#steps === 0) this.#done({ kind: 'again' })
    else this.#fail({ kind: 'sql', failure: new SqlFailure('SCHEMA_CHANGES') })
  }

  /** `wasSent` means that the failed batch was sent to the log. */
  #fail(error: StatementError, wasSent = false): void {
    if (this.#steps === 0) return this.#done({ kind: 'error', error })
    if (wasSent && error.kind === 'cluster' && errors[error.code].effect !== 'none') {
      // The batch may have been applied, or may still be, so the error must not imply that the rest is unchanged.
      const detail = `${this.#count} row(s) were changed in ${this.#steps} step(s) before it, and stay so`
      return this.#done({ kind: 'error', error: { ...error, detail } })
    }
    const why = error.kind === 'sql' ? error.failure.message : `${error.code} ${error.detail}`.trim()
    const failure = new SqlFailure('STEPS_ENDED', [`${this.#count}`, `${this.#steps}`, why])
    this.#done({ kind: 'error', error: { kind: 'sql', failure, effect: 'partial' } })
  }
}
