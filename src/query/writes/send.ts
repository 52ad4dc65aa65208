/** Sends write plans through the log and decodes the replica's reply. */

import { actorOf } from '../../api/actor.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import { onceCommand } from '../../engine/kv/once-command.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import type { Returned } from '../../engine/write-plans/returned-rows.ts'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { decodeOnceReply } from '../../protocol/once.ts'
import { errorCodeReply, isErrorReply } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { type Definitions, isOwned } from '../../sql/schema/definition.ts'
import { noteDrawn } from '../../sql/schema/sequence-counter.ts'
import { checkEncodedSize } from '../../sql/types/type-codec.ts'
import { encodeHeader, encodeWritePlan, type ResultsSection } from '../../sql/write-format/codec.ts'
import { readOutcome } from '../../sql/write-format/outcome.ts'
import { decodeResultsReply } from '../../sql/write-format/results-reply.ts'
import { tooExpensive } from '../../sql/write-format/row-limit.ts'
import type { WritePlan, WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { StatementCall } from '../call.ts'
import { gatewayTimesOf } from '../gateway-times.ts'
import type { QueryHost } from '../host.ts'
import { mayLeaveApply } from '../routing/expensive-writes.ts'
import { Restart, refusal, type StepOutcome } from '../runtime/outcome.ts'
import { refusalOf } from '../runtime/write-errors.ts'
import { type HolderCaller, sendWrite } from '../session/session-holder.ts'
import type { SessionState } from '../session/session-state.ts'
import { isSizeError } from '../write-sets/size-errors.ts'
import { inTurn } from '../write-sets/write-turns.ts'
import { ALWAYS_TRIED_PLANS, estimateCost, isKnownToBeCheap, noteCost, rowCountOf } from './cost-estimate.ts'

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
  /** L4: if they are too large or too expensive for a short command, they fail with a size error and no effect. */
  readonly isBounded?: boolean
  /** F2: the command must confirm that the whole schema is still the planned one. */
  readonly checksSchema?: boolean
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

/** 'search' means that too much has changed since the inputs were found. */
export type WritePlansOutcome = AppliedWritePlans | ReplayedWrite | { readonly kind: 'search' }

/** Whether the template touches a USER or STREAM table. */
function reachesOwned(template: WriteTemplate, definitions: Definitions): boolean {
  const isOwnedOne = (part: { readonly table: number } | null): boolean => {
    const table = part === null ? null : definitions.tableById(part.table)
    return table !== null && isOwned(table)
  }
  if (template.kind !== 'insert') return isOwnedOne(template.target)
  return isOwnedOne(template) || isOwnedOne(template.source) || isOwnedOne(template.basis)
}

/** Throws Restart if the plans are outdated. A StatementFailure has the index of its plan, if that is known. */
export function sendWritePlans(
  host: QueryHost,
  call: StatementCall,
  batch: WritePlanBatch,
): Pauses<WritePlansOutcome> {
  const isCheap = batch.plans.length < ALWAYS_TRIED_PLANS && batch.plans.every(isKnownToBeCheap)
  return isCheap ? send(host, call, batch, call) : sendInTurn(host, call, batch)
}

function* sendInTurn(host: QueryHost, call: StatementCall, batch: WritePlanBatch): Pauses<WritePlansOutcome> {
  const { cost, triedCost, prefersQuery } = yield* estimateCost(host, call, batch)
  if (prefersQuery && batch.mayBecomeQuery && mayLeaveApply(call, batch.plans.length)) {
    call.hints.expensiveWrite = 'query'
    throw new Restart('route')
  }
  if (batch.isBounded && call.hints.expensiveWrite !== 'apply') {
    const rows = batch.plans.reduce((sum, plan) => sum + rowCountOf(plan), 0)
    if (rows > limits.sqlChangedRows || triedCost > limits.sqlLayerCost)
      throw new StatementFailure(tooExpensive(rows))
  }
  return yield* inTurn(host, call, cost, (caller) => send(host, call, batch, caller))
}

function* send(
  host: QueryHost,
  call: StatementCall,
  batch: WritePlanBatch,
  caller: HolderCaller,
): Pauses<WritePlansOutcome> {
  const { group } = host
  const { plans, wantsRows, isKept } = batch
  const { actor, definitions, options, record, control, environment, session } = call
  // The privileges may have changed since the rows were found. From here on, the authorization stamp covers that.
  if (actorOf(options.principal)?.revision !== actor.revision) throw new Restart('privileges')
  if (control.failure !== null) throw new StatementFailure(control.failure)
  const isPostgres = environment.dialect === 'postgres'
  const rowsFor = wantsRows || isPostgres ? group.returnedRows.nextNumber() : 0
  // A transaction that is rolled back is safe to repeat.
  const once = isKept ? record : null
  const results = once?.withSessionChanges(batch.results, plans.length) ?? batch.results
  const header = headerOf(host, call, results === batch.results ? batch : { ...batch, results }, rowsFor)
  const command = commandOf(header, plans)
  control.isWriting = true
  const sent = once === null ? command : onceCommand(once.idempotency, command)
  const result = yield* sendWrite(host, caller, sent)
  call.hints.checksSchema = false
  let { reply } = result
  if (isErrorReply(reply) && reply.equals(NOT_KEPT)) throw new StatementFailure(REPLY_LOST)
  if (result.error !== null) throw refusal(result.error)
  const returned = rowsFor !== 0 ? group.returnedRows.take(rowsFor) : null
  if (once !== null) {
    once.isChecked = true
    const inner = decodeOnceReply(reply)
    if (inner.isReplay) return { kind: 'replayed', outcome: once.replay(inner.reply) }
    reply = inner.reply
  }
  const outcome = outcomeOf(reply, returned)
  if (returned !== null || (outcome.kind === 'done' && isPostgres)) noteDrawnValues(session, returned)
  if (outcome.kind === 'done' || outcome.kind === 'error') noteCost(plans, group.state.lastWriteCost)
  control.isWriting = outcome.kind === 'done' && wantsRows
  // These outcomes have changed nothing and are not stored, so the key can still go with a commit.
  const isUnstored = outcome.kind === 'search' || (outcome.kind === 'error' && isSizeError(outcome.error))
  if (once !== null && batch.isBounded && isUnstored) once.isChecked = false
  if (outcome.kind === 'error') throw new StatementFailure(outcome.error, outcome.statement)
  if (outcome.kind !== 'plan') return outcome
  if (group.state.tables.definitions.rulesEpoch !== definitions.rulesEpoch) call.hints.outdatedPlans++
  throw new Restart('schema')
}

/** If the drawn values are lost, currval() must fail rather than return an older one. */
export function noteDrawnValues({ sequenceValues }: SessionState, returned: Returned | null): void {
  if (returned === null) sequenceValues.clear()
  for (const [oid, value] of returned?.drawn ?? []) noteDrawn(sequenceValues, oid, value)
}

function commandOf(header: Buffer, plans: readonly WritePlan[]): Command {
  const args = [header]
  let templateBytes = 0
  for (const [statement, plan] of plans.entries()) {
    try {
      const [template, inputs] = encodeWritePlan(plan)
      templateBytes += template.length
      checkEncodedSize(templateBytes, limits.requestBytes)
      args.push(template, inputs)
    } catch (error) {
      throw error instanceof SqlFailure ? new StatementFailure(error, statement) : error
    }
  }
  const grows = plans.some(({ template }) => template.kind === 'insert' || template.kind === 'update')
  return { spec: grows ? writePlanCommands.changeRows : writePlanCommands.deleteRows, database: 0, args }
}

function headerOf(
  host: QueryHost,
  { actor, definitions, environment, session }: StatementCall,
  { plans, results, nowMs, isKept, checksSchema, isBounded = false }: WritePlanBatch,
  rowsFor: number,
): Buffer {
  const isPostgres = environment.dialect === 'postgres'
  const owner = plans.some(({ template }) => reachesOwned(template, definitions)) ? actor.owner : ''
  const { rulesEpoch } = definitions
  const { user } = actor
  // Only shared tables have grants, and those are in the meta group.
  const usesGrants = actor.holders !== undefined && host === host.hosts.meta
  const schemaEpoch = checksSchema ? definitions.epoch : undefined
  // In the field order of decodeHeader(), V8 would share its hidden class and migrate every decoded header.
  return encodeHeader({
    rowsFor,
    nowMs,
    isKept,
    isPostgres,
    user,
    owner,
    results,
    rulesEpoch,
    usesGrants,
    schemaEpoch,
    isBounded,
    times: gatewayTimesOf(host, session),
  })
}

type ReplicaOutcome =
  | Exclude<WritePlansOutcome, ReplayedWrite>
  | { readonly kind: 'plan' }
  | { readonly kind: 'error'; readonly error: StatementError; readonly statement: number }

function outcomeOf(reply: Buffer, returned: Returned | null): ReplicaOutcome {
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
