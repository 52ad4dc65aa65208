/** The AFTER triggers of a local run (F3). A write that has no other triggers needs neither a query nor a snapshot. */

import { errorOf, StatementFailure } from '../../../api/command-error.ts'
import type { ExecuteResult } from '../../../api/execute.ts'
import type { StatementError } from '../../../api/sql.ts'
import { readConflicts } from '../../../engine/locks/lock-codec.ts'
import type { ReturnedRow } from '../../../engine/write-plans/returned-rows.ts'
import type { StatementEffect } from '../../../engine/write-plans/table-rows.ts'
import { isErrorReply } from '../../../protocol/reply.ts'
import type { TableEvent } from '../../../sql/binder/fired-triggers.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import { isFinalStatement } from '../../../sql/plpgsql/final-statements.ts'
import { StoredRow } from '../../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import type { RoutineDefinition } from '../../../sql/schema/objects.ts'
import { encodeHeader, encodeWritePlan } from '../../../sql/write-format/codec.ts'
import { encodeFinalInsert } from '../../../sql/write-format/commit-request.ts'
import { readOutcome } from '../../../sql/write-format/outcome.ts'
import type { WritePlan } from '../../../sql/write-format/write-plan.ts'
import type { TransactionCall } from '../../call.ts'
import { gatewayTimesOf } from '../../gateway-times.ts'
import { wait } from '../../runtime/driver.ts'
import type { RunningStatement } from '../../runtime/running-statement.ts'
import { holderOf } from '../../session/session-holder.ts'
import { commitCommand, outcomeOfCommit } from '../../transaction/send-commit.ts'
import { noteDrawnValues } from '../command.ts'
import type { EventTriggers } from './event-triggers.ts'
import { TriggerRun } from './trigger-run.ts'
import { triggerWaiter } from './trigger-waiter.ts'

export function* fireAfterLocalRun(
  call: TransactionCall,
  change: TableEvent,
  { returned, replaced }: StatementEffect,
  nowMs: number,
): Pauses {
  const { transaction } = call
  const keyspace = TableKeyspace.visibleTo(call.actor.owner, change.table)
  const rowOf = (row?: ReturnedRow): StoredRow | null =>
    row === undefined ? null : new StoredRow().set(change.table, keyspace.row(row.key), row.bytes)
  const [oldRows, newRows] = change.event === 'delete' ? [returned, undefined] : [replaced, returned]
  // A QueryTask would wait for the scheduler twice, and so miss the group commit that its next command could join.
  const triggers = new TriggerRun(call, yield* triggerWaiter(call, nowMs))
  let last: LastTrigger | null = null
  try {
    const event = yield* triggers.begin(change)
    for (let at = 0; at < returned.length && event.needsRows; at++)
      yield* triggers.afterRow(event, rowOf(oldRows?.[at]), rowOf(newRows?.[at]))
    yield* triggers.end(event)
    if (returned.length === 1) last = noteLastTrigger(call, event)
    yield* triggers.fireQueued()
  } catch (thrown) {
    const error = errorOf(transaction.host, thrown)
    if (last?.outcome == null) throw new StatementFailure(error)
  } finally {
    triggers.close()
    endLastTrigger(call)
  }
  if (last?.outcome == null) return
  // The last trigger has sent the commit, which leaves the caller nothing to commit.
  transaction.end()
  if (last.outcome !== 'committed') throw new StatementFailure(last.outcome)
}

// Final inserts (F6): an INSERT that is the last work of a transaction travels in its commit, as a write plan. It then
// needs no commands for its locks and sequence values. Most audit triggers end with one.

/** A larger commit would gain little, and is expensive to send twice. */
const MAX_BYTES = 64 * 1024

/** The last trigger of a statement that is a transaction by itself. */
export interface LastTrigger {
  readonly call: TransactionCall
  readonly routine: RoutineDefinition
  /** Null until the commit is decided. From then on, nothing that happens to the trigger may change the answer. */
  outcome: 'committed' | StatementError | null
}

const lastTriggers = new WeakMap<RunningStatement, LastTrigger>()

/** For a statement that has written one row and has only its AFTER triggers left. endLastTrigger() must follow. */
function noteLastTrigger(
  call: TransactionCall,
  { afterRow, afterStatement }: EventTriggers,
): LastTrigger | null {
  const { control, executor, transaction } = call
  if (control.statement.outer !== null || executor.ownTransaction !== transaction) return null
  const routines = [...afterRow, ...afterStatement].map(({ routine }) => routine?.definition)
  const routine = routines.pop()
  if (routine === undefined || routines.includes(routine)) return null
  const last = { call, routine, outcome: null }
  lastTriggers.set(control.statement, last)
  return last
}

function endLastTrigger({ control }: TransactionCall): void {
  lastTriggers.delete(control.statement)
}

/** Returns the trigger that this write ends, if it is a final insert. The write must fire no triggers itself. */
export function triggerEndedBy(
  { control, executor, parsed, session, transaction }: TransactionCall,
  { template, inputs }: WritePlan,
  inputBytes: () => number,
): LastTrigger | null {
  const last = control.statement.outer && lastTriggers.get(control.statement.outer)
  if (!last || executor.routine?.depth !== 1 || control.sleepMs > 0) return null
  if (template.kind !== 'insert' || template.conflict !== null || inputs.rows.length !== 1) return null
  // F11: this commit would skip ON COMMIT.
  if (session.temporarySchema !== null) return null
  const { host, snapshot, state } = transaction
  // The replicas of a shard cannot draw sequence values (M16).
  if (host !== host.hosts.meta || snapshot !== null || !state.draft.isEmpty) return null
  if (state.deferred !== null) return null
  if (state.writeSet.privateIds.length > 0 || transaction.excess !== null) return null
  if (state.writeSet.total('changedBytes', false) + inputBytes() > MAX_BYTES) return null
  return isFinalStatement(last.routine, parsed.statement) ? last : null
}

/**
 * Returns whether `last` has an outcome now. If replicas refuse the commit, the transaction keeps its write set and
 * locks. The insert must then run locally, where it waits or fails like any other.
 */
export function* commitWithInsert(
  last: LastTrigger,
  { transaction, session, actor, definitions }: TransactionCall,
  plan: WritePlan,
  nowMs: number,
): Pauses<boolean> {
  const { host, state, tables, keyChanges } = transaction
  const { returnedRows } = host.group
  const { call } = last
  let encoded: readonly Buffer[]
  try {
    encoded = encodeWritePlan(plan)
  } catch (error) {
    if (error instanceof SqlFailure) return false
    throw error
  }
  const commit = commitCommand(host, call, { state, tables, reads: [], schema: null, keyChanges }, null)
  if (commit === null || call.control.failure !== null) return false
  const rowsFor = returnedRows.nextNumber()
  const { user, owner } = actor
  const { rulesEpoch } = definitions
  const times = gatewayTimesOf(host, session)
  const header = encodeHeader({
    rowsFor,
    nowMs,
    isKept: true,
    isPostgres: true,
    user,
    owner,
    rulesEpoch,
    times,
  })
  const command = { ...commit, args: [...commit.args, encodeFinalInsert([header, ...encoded])] }
  call.control.isWriting = true
  const result = yield* wait<ExecuteResult | StatementError>((done) =>
    holderOf(host, session).tryWrite(call, command, done),
  )
  if (!('kind' in result) && result.error === null && isRefusal(result.reply)) {
    call.control.isWriting = false
    return false
  }
  last.outcome = outcomeOfCommit(host, result)
  if (last.outcome === 'committed') noteDrawnValues(session, returnedRows.take(rowsFor))
  return true
}

function isRefusal(reply: Buffer): boolean {
  return readConflicts(reply) !== null || (isErrorReply(reply) && readOutcome(reply) !== null)
}
