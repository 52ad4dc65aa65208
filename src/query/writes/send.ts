/** Sends write plans through the log and decodes the replica's reply. */

import { actorOf } from '../../api/actor.ts'
import { clusterError, type StatementError } from '../../api/sql.ts'
import { onceCommand } from '../../engine/kv/once-command.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import type { Returned } from '../../engine/write-plans/returned-rows.ts'
import { limits } from '../../protocol/limits.ts'
import { decodeOnceReply } from '../../protocol/once.ts'
import { errorCodeReply, isErrorReply } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type Definitions, isOwned } from '../../sql/schema/definition.ts'
import { noteDrawn } from '../../sql/schema/sequence-counter.ts'
import { checkEncodedSize } from '../../sql/types/type-codec.ts'
import { encodeHeader, encodeWritePlan, type ResultsSection } from '../../sql/write-format/codec.ts'
import { readOutcome } from '../../sql/write-format/outcome.ts'
import { decodeResultsReply } from '../../sql/write-format/results-reply.ts'
import type { WritePlan, WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { mayLeaveApply } from '../routing/expensive-writes.ts'
import type { StepOutcome } from '../runtime/outcome.ts'
import { refusalOf } from '../runtime/write-errors.ts'
import { type HolderCaller, sendWriteCallback } from '../session/session-holder.ts'
import { inTurnCallback } from '../write-sets/write-turns.ts'
import { estimateCost, isKnownToBeCheap, noteCost } from './cost-estimate.ts'

const NOT_KEPT = errorCodeReply('REPLY_NOT_KEPT')
/** The dedupe table may also have dropped an error. Only a stored answer proves that the write succeeded. */
const REPLY_LOST: StatementError = { kind: 'cluster', code: 'REPLY_NOT_KEPT', detail: '', effect: 'unknown' }

export interface WritePlanBatch {
  readonly plans: readonly WritePlan[]
  readonly wantsRows: boolean
  readonly results: ResultsSection | undefined
  /** The wall time of NOW(); 0 means the time of the log entry. */
  readonly nowMs: number
  readonly isKept: boolean
  /** Q21: if the statements are expensive, they may be planned again as query writes. */
  readonly mayBecomeQuery?: boolean
}

export interface AppliedWritePlans {
  readonly kind: 'done'
  /** The number of rows that each statement changed. */
  readonly counts: readonly number[]
  /** Null if the rows were not requested, or are no longer available. */
  readonly returned: Returned | null
}

/** An earlier request with the same idempotency key has stored this answer. */
export interface ReplayedWrite {
  readonly kind: 'replayed'
  readonly outcome: StepOutcome
}

export type WritePlansOutcome =
  | AppliedWritePlans
  | ReplayedWrite
  | { readonly kind: 'plan' }
  | { readonly kind: 'search' }
  | { readonly kind: 'error'; readonly error: StatementError; readonly statement: number }

/** Whether the template touches a USER or STREAM table. */
function reachesOwned(template: WriteTemplate, definitions: Definitions): boolean {
  const isOwnedOne = (part: { readonly table: number } | null): boolean => {
    const table = part === null ? null : definitions.tableById(part.table)
    return table !== null && isOwned(table)
  }
  if (template.kind !== 'insert') return isOwnedOne(template.target)
  return isOwnedOne(template) || isOwnedOne(template.source) || isOwnedOne(template.basis)
}

export function sendWritePlans(
  host: QueryHost,
  call: StatementCall,
  batch: WritePlanBatch,
  done: (outcome: WritePlansOutcome) => void,
): void {
  if (batch.plans.every(isKnownToBeCheap)) return send(host, call, batch, call, done)
  estimateCost(host, call, batch, ({ cost, prefersQuery }) => {
    if (prefersQuery && batch.mayBecomeQuery && mayLeaveApply(call, batch.plans.length)) {
      call.control.expensiveWrite = 'query'
      return done({ kind: 'plan' })
    }
    inTurnCallback(host, call, cost, (caller, end) => send(host, call, batch, caller, end), done)
  })
}

function send(
  host: QueryHost,
  call: StatementCall,
  batch: WritePlanBatch,
  caller: HolderCaller,
  done: (outcome: WritePlansOutcome) => void,
): void {
  const { group } = host
  const { plans, wantsRows, isKept } = batch
  const { actor, definitions, options, record, control, environment, session } = call
  // The privileges may have changed since the rows were found. From here on, the authorization stamp covers that.
  if (actorOf(options.principal)?.revision !== actor.revision) return done({ kind: 'plan' })
  const { failure } = control
  if (failure !== null) return done({ kind: 'error', error: { kind: 'sql', failure }, statement: 0 })
  const isPostgres = environment.dialect === 'postgres'
  const rowsFor = wantsRows || isPostgres ? group.returnedRows.nextNumber() : 0
  const { rulesEpoch } = definitions
  // A transaction that is rolled back is safe to repeat.
  const once = isKept ? record : null
  const results = once?.withSessionChanges(batch.results, plans.length) ?? batch.results
  const args = [headerOf(host, call, results === batch.results ? batch : { ...batch, results }, rowsFor)]
  let templateBytes = 0
  for (const [statement, plan] of plans.entries()) {
    try {
      const [template, inputs] = encodeWritePlan(plan)
      templateBytes += template.length
      checkEncodedSize(templateBytes, limits.requestBytes)
      args.push(template, inputs)
    } catch (error) {
      // The original caller may have returned long ago, so nothing else would catch this.
      if (!(error instanceof SqlFailure)) throw error
      return done({ kind: 'error', error: { kind: 'sql', failure: error }, statement })
    }
  }
  const grows = plans.some(({ template }) => template.kind === 'insert' || template.kind === 'update')
  const command = {
    spec: grows ? writePlanCommands.changeRows : writePlanCommands.deleteRows,
    database: 0,
    args,
  }
  control.isWriting = true
  sendWriteCallback(
    host,
    caller,
    once === null ? command : onceCommand(once.idempotency, command),
    (result) => {
      if ('kind' in result) return done({ kind: 'error', error: result, statement: 0 })
      const { error, reply } = result
      if (isErrorReply(reply) && reply.equals(NOT_KEPT))
        return done({ kind: 'error', error: REPLY_LOST, statement: 0 })
      if (error !== null) {
        return done({ kind: 'error', error: clusterError(error), statement: 0 })
      }
      const returned = rowsFor !== 0 ? group.returnedRows.take(rowsFor) : null
      const end = (outcome: WritePlansOutcome): void => {
        // If the drawn values are lost, currval() must fail rather than return an older one.
        if (outcome.kind === 'done' && isPostgres && returned === null) session.sequenceValues.clear()
        for (const [oid, value] of returned?.drawn ?? []) noteDrawn(session.sequenceValues, oid, value)
        if (outcome.kind === 'plan' && group.state.tables.definitions.rulesEpoch !== rulesEpoch)
          control.outdatedPlans++
        if (outcome.kind === 'done' || outcome.kind === 'error') noteCost(plans, group.state.lastWriteCost)
        control.isWriting = outcome.kind === 'done' && wantsRows
        done(outcome)
      }
      if (once === null) return end(outcomeOf(reply, returned))
      once.isChecked = true
      const inner = decodeOnceReply(reply)
      if (inner.isReplay) done({ kind: 'replayed', outcome: once.replay(inner.reply) })
      else end(outcomeOf(inner.reply, returned))
    },
  )
}

function headerOf(
  host: QueryHost,
  { actor, definitions, environment }: StatementCall,
  { plans, results, nowMs, isKept }: WritePlanBatch,
  rowsFor: number,
): Buffer {
  const isPostgres = environment.dialect === 'postgres'
  const owner = plans.some(({ template }) => reachesOwned(template, definitions)) ? actor.owner : ''
  const { rulesEpoch } = definitions
  // Only shared tables have grants, and those are in the meta group.
  const usesGrants = actor.holders !== undefined && host === host.hosts.meta
  // In the field order of decodeHeader(), V8 would share its hidden class and migrate every decoded header.
  return encodeHeader({
    rowsFor,
    nowMs,
    isKept,
    isPostgres,
    user: actor.user,
    owner,
    results,
    rulesEpoch,
    usesGrants,
  })
}

function outcomeOf(reply: Buffer, returned: Returned | null): WritePlansOutcome {
  const computed = decodeResultsReply(reply)
  if (computed !== null) {
    const { counts, results } = computed
    return { kind: 'done', counts, returned: returned ?? (results && { kind: 'computed', results }) }
  }
  const outcome = readOutcome(reply)
  if (outcome === null) return { kind: 'error', error: refusalOf(reply), statement: 0 }
  if (outcome.kind === 'failed') {
    return { kind: 'error', error: { kind: 'sql', failure: outcome.failure }, statement: outcome.statement }
  }
  if (outcome.kind !== 'done') return outcome
  return { kind: 'done', counts: outcome.statements.map(({ count }) => count), returned }
}
