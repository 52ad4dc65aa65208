/**
 * Commands: the write plans of a statement or of a whole transaction, as one log entry that every replica evaluates.
 *
 *   find the inputs ─► estimate the cost ─► wait for a turn ─► log ─► results
 *         ▲                                                     │
 *         └─────────── too much has changed since the search ───┘
 *
 * A command takes no locks unless it meets those of a transaction. One that fails has changed nothing.
 */

import { actorOf } from '../../api/actor.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { StatementError, StatementResult } from '../../api/sql.ts'
import { onceCommand } from '../../engine/kv/once-command.ts'
import { tableLock } from '../../engine/locks/lock-request.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import type { Returned } from '../../engine/write-plans/returned-rows.ts'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { decodeOnceReply } from '../../protocol/once.ts'
import { errorCodeReply, isErrorReply } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { isPauses, type MayPause, type Pauses } from '../../sql/expression/pauses.ts'
import { type Definitions, isOwned } from '../../sql/schema/definition.ts'
import { checkReplicaIdentity } from '../../sql/schema/publications.ts'
import { noteDrawn } from '../../sql/schema/sequence-counter.ts'
import { LONG_KINDS } from '../../sql/types/descriptors.ts'
import { checkEncodedSize } from '../../sql/types/type-codec.ts'
import { extentOf, type Value } from '../../sql/types/value.ts'
import { encodeHeader, encodeWritePlan, type ResultsSection } from '../../sql/write-format/codec.ts'
import { readOutcome } from '../../sql/write-format/outcome.ts'
import { decodeResultsReply, leastBytes, NO_MEMO } from '../../sql/write-format/results-reply.ts'
import { tooExpensive } from '../../sql/write-format/row-limit.ts'
import type { WriteInputs, WritePlan, WriteTemplate } from '../../sql/write-format/write-plan.ts'
import { encodeResultQuery } from '../../sql/write-plan/encode-result-query.ts'
import { failureOfRow } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import type { GatewayContext } from '../gateway-context.ts'
import { gatewayTimesOf } from '../gateway-times.ts'
import type { QueryHost } from '../host.ts'
import { hasServiceLimits } from '../privileges/holders.ts'
import type { QueryDeps } from '../reads/select.ts'
import { deliverRows } from '../results/deliver-rows.ts'
import { encodeMemo, type MemoEntry } from '../results/memo.ts'
import { memoEntryOf } from '../results/stored-answer.ts'
import { rolledBack } from '../results/transaction-results.ts'
import { refuseRestart } from '../runtime/attempt-loop.ts'
import { resultOf } from '../runtime/driver.ts'
import { Restart, refusal, resultsOf, type StepOutcome, thrownError } from '../runtime/outcome.ts'
import { refusalOf } from '../runtime/write-errors.ts'
import { type HolderCaller, sendWrite } from '../session/session-holder.ts'
import type { SessionState } from '../session/session-state.ts'
import { isSizeError } from '../transaction/obstacles.ts'
import { inTurn } from '../transaction/write-turns.ts'
import {
  ALWAYS_TRIED_PLANS,
  ExpensiveExpressions,
  estimateCost,
  isKnownToBeCheap,
  noteCost,
  rowCountOf,
} from './cost.ts'
import type { FoundInputs } from './key-search.ts'
import { isFinder, type StatementOutput, type StatementPart, type WriteStep } from './parts.ts'

type PartOrResult = StatementPart | StatementResult

interface Execution extends Omit<WritePlanRequestOptions, 'deps' | 'results'> {
  /** The results of BEGIN and of the transaction's end; null for a single statement. */
  readonly messages: readonly [StatementResult, StatementResult] | null
}

/** The memos of single statements, by the result columns of their cached plans. */
const memos = new WeakMap<StatementOutput['columns'], Buffer>()

const NOTHING_APPLIED: AppliedWritePlans = { kind: 'done', counts: [], returned: null }

/** A SELECT that reads no table runs first, so that its failure prevents the commit. */
export function* sendTransaction(
  deps: QueryDeps,
  parts: readonly StatementPart[],
  execution: Execution,
): Pauses<readonly StatementResult[]> {
  const planned: PartOrResult[] = []
  try {
    for (const part of parts) planned.push(part.step === null ? yield* resultOf(part.answer(null)) : part)
  } catch (thrown) {
    throw ofStatement(thrown, planned.length)
  }
  return yield* sendCommand(deps, planned, execution)
}

/** `parts` has, for each statement, what to send or the result that it already has. */
export function* sendCommand(
  deps: QueryDeps,
  parts: readonly PartOrResult[],
  execution: Execution,
): Pauses<readonly StatementResult[]> {
  const { call, context, isKept, messages, staysCommand } = execution
  const steps: WriteStep[] = []
  for (const part of parts) if ('step' in part && part.step !== null) steps.push(part.step)
  let applied: AppliedWritePlans | ReplayedWrite = NOTHING_APPLIED
  try {
    if (steps.length > 0) {
      const results = resultsSection(parts, steps, execution)
      applied = yield* requestWritePlans({ deps, call, context, isKept, results, staysCommand }, steps)
    }
  } catch (thrown) {
    if (!(thrown instanceof StatementFailure)) throw ofStatement(thrown)
    const step = steps[thrown.statement ?? 0]
    const statement = parts.findIndex((part) => 'step' in part && part.step === step)
    throw ofStatement(thrown, statement)
  }
  if (applied.kind === 'replayed') return resultsOf(applied.outcome)
  const changed = isKept ? applied.counts.reduce((sum, count) => sum + count, 0) : 0
  const results: StatementResult[] = []
  const resultOfPart = resultMaker(deps, call, applied)
  try {
    for (const part of parts) {
      const made = 'step' in part ? resultOfPart(part) : part
      results.push(isPauses(made) ? yield* made : made)
    }
  } catch (thrown) {
    throw ofStatement(changed === 0 ? thrown : afterCommit(thrown, changed), results.length)
  }
  if (messages === null) return results
  const isPlain = isKept || call.environment.dialect === 'postgres'
  return [messages[0], ...(isPlain ? results : results.map(rolledBack)), messages[1]]
}

/** Makes a failure final, and attributes it to a statement. */
function ofStatement(thrown: unknown, statement?: number): unknown {
  const error = thrownError(thrown)
  return error === undefined ? thrown : new StatementFailure(error, statement)
}

/** Undefined if the replicas only count the rows and the gateway computes any results. Throws SqlFailure. */
function resultsSection(
  parts: readonly PartOrResult[],
  steps: readonly WriteStep[],
  { call, isKept, messages }: Execution,
): ResultsSection | undefined {
  const first = steps[0] as WriteStep
  if (messages === null && (first.output === null || (call.record === null && cannotFail(first))))
    return undefined
  let bytes = 0
  const queries = steps.map(({ output }) => {
    const query = output && encodeResultQuery(output.plan, output.columns.length, output.frame)
    bytes += query?.length ?? 0
    checkEncodedSize(bytes, limits.requestBytes)
    return query
  })
  if (call.record === null || !isKept) return { queries, memo: NO_MEMO }
  if (messages !== null) return { queries, memo: memoFor([messages[0], ...parts, messages[1]]) }
  const { columns } = first.output as StatementOutput
  if (!memos.has(columns)) memos.set(columns, Buffer.from(memoFor(parts)))
  return { queries, memo: memos.get(columns) as Buffer }
}

/** The function that it returns must be called for each part that was sent, in their order. */
function resultMaker(
  { reads }: QueryDeps,
  call: StatementCall,
  { counts, returned }: AppliedWritePlans,
): (part: StatementPart) => MayPause<StatementResult> {
  const computed = returned?.kind === 'computed' ? returned.results.values() : null
  let at = 0
  return ({ step, answer }) => {
    const { template, output } = must(step, 'plan step of a statement')
    const stored = returned?.kind === 'stored' ? returned.rows[at] : null
    const count = counts[at++] as number
    if (output === null || computed === null) return answer({ count, rows: stored ?? null })
    const rows = must(computed.next().value ?? null, 'result of a statement')
    const rowAt = (row: number): readonly Value[] => rows[row] as readonly Value[]
    const isSmall = leastBytes(rows) <= limits.keptReplyBytes
    const write = template.kind === 'select' ? null : { verb: template.kind, count }
    return deliverRows(reads, call, { columns: output.columns, count: rows.length, rowAt, isSmall }, write)
  }
}

/** The failure of a write that has committed `changed` rows, and has no result because of `thrown`. */
function afterCommit(thrown: unknown, changed: number): unknown {
  const cause = thrownError(refuseRestart(thrown, 'ANSWER_FAILED', ['the schema has changed']))
  if (cause === undefined) return thrown
  let failure = cause.kind === 'sql' ? cause.failure : new SqlFailure('ANSWER_FAILED', [cause.code])
  if (failure.code === 'ROWS_GONE') failure = new SqlFailure('ROWS_GONE', [`${changed}`])
  else if (failure.code !== 'ANSWER_FAILED') failure = new SqlFailure('ANSWER_FAILED', [failure.message])
  return new StatementFailure({ kind: 'sql', failure, effect: 'applied' })
}

/** A result of one row of fixed-size columns, such as RETURNING id, gives the replicas nothing to check. */
function cannotFail({ inputs, output }: WriteStep): boolean {
  if (isFinder(inputs) || inputs.rows.length + inputs.keys.length !== 1) return false
  return (output as StatementOutput).plan.items.every(
    ({ kind, type }) => kind === 'column' && !LONG_KINDS.has(type.kind),
  )
}

/** Empty when it is too large to be stored. */
function memoFor(parts: readonly PartOrResult[]): Buffer {
  const entries: MemoEntry[] = []
  for (const part of parts) {
    if ('step' in part) {
      if (part.step?.output != null)
        entries.push({ kind: 'rows', columns: part.step.output.columns, rows: null })
      continue
    }
    const entry = memoEntryOf(part)
    if (entry === null) return NO_MEMO
    entries.push(entry)
  }
  const memo = encodeMemo(entries)
  return memo.length > limits.keptReplyBytes ? NO_MEMO : memo
}

export interface WritePlanRequestOptions {
  readonly deps: QueryDeps
  readonly call: StatementCall
  readonly context: GatewayContext
  /** False for ROLLBACK: the statements run, but their changes are discarded. */
  readonly isKept: boolean
  readonly results: ResultsSection | undefined
  /** The command must not give way because of its cost. */
  readonly staysCommand?: boolean | undefined
}

const NOT_FOUND: FoundInputs = { rows: [], keys: [], found: null }
const NO_ROWS_FOUND: AppliedWritePlans = {
  kind: 'done',
  counts: [0],
  returned: { kind: 'stored', rows: [[]], drawn: new Map() },
}

/** A failure has the index of its step, and says which of the step's rows has caused it. */
export function* requestWritePlans(
  options: WritePlanRequestOptions,
  steps: readonly WriteStep[],
): Pauses<AppliedWritePlans | ReplayedWrite> {
  const plans: WritePlan[] = []
  const sizes: number[] = []
  let size = 0
  /** The size of the log entry is checked after each step, because a parameter can be used many times. */
  const setInputs = (at: number, { rows, keys, found }: FoundInputs): void => {
    const { template, values } = steps[at] as WriteStep
    const inputs = { values, rows, keys, found }
    const own = sizeOf(inputs)
    size += own - (sizes[at] ?? 0)
    sizes[at] = own
    plans[at] = { template, inputs }
    if (size > limits.requestBytes) throw new SqlFailure('WRITE_TOO_LARGE', [`${limits.requestBytes}`])
  }
  let at = 0
  try {
    for (const { inputs } of steps) {
      setInputs(at, isFinder(inputs) ? NOT_FOUND : inputs)
      at++
    }
    for (;;) {
      for (at = 0; at < steps.length; at++) {
        const { inputs } = steps[at] as WriteStep
        if (isFinder(inputs)) setInputs(at, yield* inputs())
      }
      if (plans.length === 1 && isNeedless(options, plans[0] as WritePlan)) return NO_ROWS_FOUND
      const outcome = yield* sendWritePlans(options.deps.host, options.call, batchOf(options, steps, plans))
      if (outcome.kind !== 'search') return outcome
    }
  } catch (thrown) {
    const error = thrownError(thrown)
    if (error === undefined) throw thrown
    if (at === steps.length) at = (thrown instanceof StatementFailure && thrown.statement) || 0
    const { rows } = steps[at] as WriteStep
    throw new StatementFailure(
      error.kind === 'sql' ? { ...error, failure: failureOfRow(error.failure, rows) } : error,
      at,
    )
  }
}

/** Whether an UPDATE or DELETE has found no rows after a read barrier, and has nothing to wait for or to record. */
function isNeedless({ deps, call }: WritePlanRequestOptions, { template, inputs }: WritePlan): boolean {
  if (inputs.found === null || inputs.keys.length > 0) return false
  if (template.kind !== 'update' && template.kind !== 'delete') return false
  const { record, options, definitions } = call
  if (record !== null || options.note !== undefined || options.consistency !== 'linearizable') return false
  if (definitions !== deps.host.hosts.tables.definitions) return false
  const table = must(definitions.tableById(template.target.table), 'planned table')
  if (deps.host.group.state.locks.conflicts(tableLock(table, 'shared'), null)) return false
  checkReplicaIdentity(definitions, table, template.kind)
  return true
}

function batchOf(
  { call, context, isKept, results, staysCommand }: WritePlanRequestOptions,
  steps: readonly WriteStep[],
  plans: readonly WritePlan[],
): WritePlanBatch {
  return {
    plans,
    wantsRows: steps.some(({ output }) => output !== null),
    results,
    // Q7: a statement that searched for its rows keeps the time of that search, or of the start of its transaction.
    // statement_timestamp(), defaults that depend on a setting, and now() in the checks of policies are computed here.
    // All must show the same time.
    nowMs:
      call.session.transactionMs !== null ||
      context.hasShownTime ||
      call.environment.timeZone !== 'UTC' ||
      call.environment.intervalStyle !== 'postgres' ||
      steps.some(({ inputs, template }) => isFinder(inputs) || 'checks' in template)
        ? context.nowMs
        : 0,
    isKept,
    suitsOperators: !staysCommand && steps.every(({ suitsOperators }) => suitsOperators),
    isBounded: !staysCommand && steps.every(({ isBounded }) => isBounded),
    checksSchema: call.hints.checksSchema,
  }
}

/** The memory overhead of a key and of a value. */
const KEY_OVERHEAD = 64
const VALUE_OVERHEAD = 8

function sizeOf({ values, rows, keys }: WriteInputs): number {
  let size = encodedSizeOf(values)
  for (const row of rows) size += encodedSizeOf(row.values)
  for (const key of keys) size += KEY_OVERHEAD + key.length
  return size
}

function encodedSizeOf(values: readonly Value[]): number {
  let size = 0
  for (const value of values) {
    size += VALUE_OVERHEAD + (typeof value === 'string' ? Buffer.byteLength(value) : extentOf(value))
  }
  return size
}

/** About what the locks of a row and of one of its unique keys count. */
const ROW_LOCK_BYTES = 400
/** Of the locks of an account with the role `user`. Its other writes need theirs meanwhile, and keys can be long. */
const USER_LOCK_SHARE = 1 / 8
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
  /** If their expressions are expensive, they throw ExpensiveExpressions. */
  readonly suitsOperators?: boolean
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
  const { cost, triedCost, prefersOperators } = yield* estimateCost(host, call, batch)
  const rows = batch.plans.reduce((sum, plan) => sum + rowCountOf(plan), 0)
  // No write comes back from a transaction, so its locks must fit, unless it would fail as a command anyway.
  const lockable = hasServiceLimits(call.actor)
    ? limits.sqlChangedRows
    : (USER_LOCK_SHARE * limits.sqlUserLockBytes) / ROW_LOCK_BYTES
  if (prefersOperators && batch.suitsOperators && (rows <= lockable || triedCost > limits.commandCost))
    throw new ExpensiveExpressions()
  if (batch.isBounded && (rows > limits.sqlChangedRows || triedCost > limits.sqlLayerCost))
    throw new StatementFailure(tooExpensive(rows))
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
