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
import type { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix } from '../../sql/rows/storage-keys.ts'
import { hasSameRules } from '../../sql/schema/rules-epoch.ts'
import type { PreparedWrite, TargetAccess } from '../../sql/write-plan/prepared-write.ts'
import { authorizeUses } from '../authorization.ts'
import type { StatementCall } from '../call.ts'
import type { GatewayContext } from '../gateway-context.ts'
import { withNewestGrants } from '../newest-grants.ts'
import { needsFewerKeys, obstacleOf } from '../routing/obstacles.ts'
import type { StatementOutcome } from '../runtime/outcome.ts'
import { sendWritePlans, type WritePlansOutcome } from './send.ts'
import type { WriteDeps, WriteStep } from './statement-part.ts'
import { type BatchOutcome, commitWithTriggers, triggerBatchRows } from './triggers/planned-write.ts'

/** Limits the current size of a batch's rows. The updated rows may be larger. */
const BATCH_BYTES = limits.sqlChangedBytes / 2

/** `step` is the statement as a single write. */
export class BatchedWrite {
  readonly #deps: WriteDeps
  #call: StatementCall
  readonly #plan: PreparedWrite
  readonly #access: TargetAccess
  readonly #step: WriteStep
  /** All batches share its NOW(). */
  readonly #context: GatewayContext
  readonly #done: (outcome: StatementOutcome) => void
  /** The most rows in one batch. */
  #maxRows: number
  #batches = 0
  #count = 0
  /** The lowest primary key that remains: the successor of the previous batch's last key. */
  #from: ByteString = ''

  constructor(
    deps: WriteDeps,
    call: StatementCall,
    plan: PreparedWrite,
    step: WriteStep,
    context: GatewayContext,
    done: (outcome: StatementOutcome) => void,
  ) {
    this.#deps = deps
    this.#call = call
    this.#plan = plan
    this.#maxRows = plan.uses.triggers ? triggerBatchRows() : limits.sqlChangedRows
    this.#access = must(plan.access, 'access path of a write')
    this.#step = step
    this.#context = context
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
      frame: { values: this.#step.values, context: this.#context },
      begin: () => {
        keys = []
        bytes = 0
        isLast = true
      },
      visit: (storageKey: ByteString, row: StoredRow) => {
        if (keys.length === this.#maxRows || (keys.length > 0 && bytes + row.size > BATCH_BYTES)) {
          isLast = false
          return false
        }
        keys.push(keySuffix(storageKey))
        bytes += row.size
        return true
      },
    }
    this.#deps.reads.searchRowsCallback(search, (outcome) => {
      if (outcome.kind === 'again') return this.#adoptRulesEpoch() ? this.next() : this.#onSchemaChange()
      if (outcome.kind === 'error') return this.#fail(outcome.error)
      // Statement triggers fire even if there are no rows.
      if (keys.length === 0 && (!this.#plan.uses.triggers || this.#batches > 0)) this.#end()
      else this.#change(keys, isLast)
    })
  }

  #change(keys: readonly ByteString[], isLast: boolean): void {
    const { template, values } = this.#step
    const { table, uses } = this.#plan
    const { nowMs } = this.#context
    const plan = { template, inputs: { values, rows: [], keys, found: null } }
    const sent = { plans: [plan], wantsRows: false, results: undefined, nowMs, isKept: true }
    const answer = (outcome: BatchOutcome | WritePlansOutcome): void => {
      if (outcome.kind === 'error') {
        if (!needsFewerKeys(obstacleOf(outcome.error)) || keys.length <= 1)
          return this.#fail(outcome.error, true)
        this.#maxRows = keys.length >> 1
        return this.next()
      }
      if (outcome.kind === 'plan' && this.#adoptRulesEpoch()) return this.#change(keys, isLast)
      if (outcome.kind !== 'done') return this.#onSchemaChange()
      this.#batches++
      this.#count += outcome.counts[0] ?? 0
      this.#from = `${keys.at(-1)}\0`
      // Rows that are added meanwhile are not included.
      if (isLast) this.#end()
      else this.next()
    }
    if (uses.triggers) commitWithTriggers(this.#deps, this.#call, { ...plan, table, nowMs }, answer)
    else sendWritePlans(this.#deps.host, this.#call, sent, answer)
  }

  /** F2: a change of unrelated triggers, routines or privileges must not end the statement halfway. */
  #adoptRulesEpoch(): boolean {
    const { definitions: planned, tables, actor } = this.#call
    const { definitions } = tables
    if (
      planned.rulesEpoch === definitions.rulesEpoch ||
      !hasSameRules(this.#plan.table, planned, definitions)
    )
      return false
    const { table, uses } = this.#plan
    // Only planning can tell which policies apply to a role, and whether it may use a view or a sequence.
    const needsPlan =
      table.rowSecurity || uses.drawsFrom?.size || uses.relations.some(({ relation }) => relation !== table)
    if (actor.holders !== undefined && needsPlan) return false
    try {
      const call = withNewestGrants({ ...this.#call, definitions })
      authorizeUses(call.actor, uses, definitions, -1)
      this.#call = call
      return true
    } catch (error) {
      if (error instanceof SqlFailure) return false
      throw error
    }
  }

  #end(): void {
    const result = { kind: 'changed', verb: this.#plan.verb, count: this.#count, returned: null } as const
    this.#done({ kind: 'result', result })
  }

  /** The schema has changed. */
  #onSchemaChange(): void {
    if (this.#batches === 0) this.#done({ kind: 'again' })
    else this.#fail({ kind: 'sql', failure: new SqlFailure('SCHEMA_CHANGES') })
  }

  /** `wasSent` means that the failed batch was sent to the log. */
  #fail(error: StatementError, wasSent = false): void {
    if (this.#batches === 0) return this.#done({ kind: 'error', error })
    if (wasSent && error.kind === 'cluster' && errors[error.code].effect !== 'none') {
      // The batch may have been applied, or may still be, so the error must not imply that the rest is unchanged.
      const detail = `${this.#count} row(s) were changed and committed in ${this.#batches} batch(es) before this error`
      return this.#done({ kind: 'error', error: { ...error, detail } })
    }
    const reason = error.kind === 'sql' ? error.failure.message : `${error.code} ${error.detail}`.trim()
    const failure = new SqlFailure('STEPS_ENDED', [`${this.#count}`, `${this.#batches}`, reason])
    this.#done({ kind: 'error', error: { kind: 'sql', failure, effect: 'partial' } })
  }
}
