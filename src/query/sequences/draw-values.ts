/** The gateway's side of the `draw` command (P6), with the locks that it needs. */

import { createHash } from 'node:crypto'
import { StatementFailure } from '../../api/command-error.ts'
import type { ExecuteResult } from '../../api/execute.ts'
import { effectOfError } from '../../api/sql.ts'
import { onceCommand } from '../../engine/kv/once-command.ts'
import { type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import type { KvIdempotency } from '../../protocol/kv.ts'
import { decodeOnceReply } from '../../protocol/once.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { SequenceCounter } from '../../sql/expression/sequence-access.ts'
import { afterDraw, sequenceOf } from '../../sql/schema/sequence-counter.ts'
import {
  changesCounter,
  decodeDrawReply,
  encodeDraws,
  type SequenceDraw,
} from '../../sql/write-format/draw-request.ts'
import { PLAN_AGAIN } from '../../sql/write-format/outcome.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import type { LockDraws } from '../locks/holder.ts'
import { wait } from '../runtime/driver.ts'
import { Restart } from '../runtime/outcome.ts'
import { holderOf, newHolder, sendWrite } from '../session/session-holder.ts'
import { heldWrite, lock, replyOf, succeed, unlessBusy, writeKeepingLocks } from '../waits.ts'
import { pendingDrawsOf } from './pending-draws.ts'
import type { Reservation } from './tentative-sequences.ts'

/** The counts are 0 if the command was not applied. */
export interface DrawnValues {
  readonly isApplied: boolean
  readonly reserved: ReadonlyMap<number, Reservation>
}

const NO_DRAWS: DrawnValues = { isApplied: true, reserved: new Map() }

/** P6: the sequences that the transaction has created or restarted count here, and the others in the log. */
export function* drawValues(
  call: StatementCall,
  draws: readonly SequenceDraw[],
  key: KvIdempotency | null = null,
): Pauses<DrawnValues> {
  const { session } = call
  while (session.returnUnusedValues !== null) yield* wait(session.returnUnusedValues)
  const schema = call.transaction?.schema
  const own = draws.filter(({ oid }) => schema?.countsHere(oid))
  if (schema === undefined || own.length === 0) return yield* sendDraws(call, draws, key)
  const others = draws.filter((draw) => !own.includes(draw))
  const sent = others.length > 0 ? yield* sendDraws(call, others, key) : NO_DRAWS
  const { isApplied } = sent
  const reserved = new Map(sent.reserved)
  for (const draw of own) {
    const sequence = sequenceOf(schema.newest, draw.oid)
    const start = schema.counterOf(sequence)
    reserved.set(draw.oid, { start, count: isApplied ? draw.count : 0 })
    if (isApplied) schema.setCounter(sequence, afterDraw(sequence, start, draw))
  }
  return { isApplied, reserved }
}

/**
 * The draw of a setval(). R13: a retry must not set the counter back, even if the first attempt was lost in the middle
 * of its step. The key therefore stands for the step and all its calls so far. A retry with other values gets other
 * keys.
 */
export function* setCounter(call: StatementCall, draw: SequenceDraw): Pauses<DrawnValues> {
  const { session, transaction } = call
  if (transaction?.schema.countsHere(draw.oid)) return yield* drawValues(call, [draw])
  const { value, isCalled } = must(draw.replacement, 'counter of setval()')
  session.setvalKey &&= {
    key: createHash('sha256')
      .update(session.setvalKey.key)
      .update(`#${draw.oid} ${value} ${isCalled}`)
      .digest(),
    fingerprint: session.setvalKey.fingerprint,
  }
  try {
    const drawn = yield* drawValues(call, [draw], session.setvalKey)
    if (drawn.isApplied) session.setvalCalls++
    return drawn
  } catch (thrown) {
    if (thrown instanceof StatementFailure && effectOfError(thrown.error) !== 'none') session.setvalCalls++
    throw thrown
  }
}

function* sendDraws(
  call: StatementCall,
  draws: readonly SequenceDraw[],
  key: KvIdempotency | null,
): Pauses<DrawnValues> {
  const isDrafted = draws.some(({ oid }) => call.transaction?.state.draft.replacesObject(oid))
  const args = [encodeDraws(draws), ...(isDrafted ? [Buffer.alloc(0)] : [])]
  const draw = { spec: writePlanCommands.draw, database: 0, args }
  const command = key === null ? draw : onceCommand(key, draw)
  const result = yield* sendDraw(call, command, sequenceLocks(call, draws))
  if (result.reply.equals(PLAN_AGAIN)) {
    // With a snapshot, planning again would use the same outdated definition.
    if (call.transaction?.snapshot == null) throw new Restart('schema')
    throw new StatementFailure(new SqlFailure('CONCURRENT_UPDATE', ['schema change']))
  }
  const reply = replyOf(result)
  return valuesOfReply(draws, key === null ? reply : decodeOnceReply(reply).reply)
}

function valuesOfReply(draws: readonly SequenceDraw[], reply: Buffer): DrawnValues {
  const { isApplied, counters } = decodeDrawReply(reply)
  const reserved = new Map(
    draws.map(({ oid, count }, at) => [
      oid,
      { start: counters[at] as SequenceCounter, count: isApplied ? count : 0 },
    ]),
  )
  return { isApplied, reserved }
}

/** O15: the counters must be those of the log, and in the group that has the transaction's locks. */
export function mayDrawWithLocks(call: TransactionCall): boolean {
  return (
    call.transaction.state.draft.isEmpty &&
    call.session.returnUnusedValues === null &&
    keepsSequenceLocks(call)
  )
}

/** Takes the locks that are free and draws, in one command. Nothing is reserved if a table or sequence is locked. */
export function* drawWithLocks(
  call: TransactionCall,
  draws: readonly SequenceDraw[],
  requests: readonly LockRequest[],
): Pauses<DrawnValues['reserved']> {
  const { host } = call.transaction
  const sent: LockDraws = { request: encodeDraws(draws), reply: null }
  pendingDrawsOf(host).count(draws, 1)
  try {
    yield* unlessBusy(succeed((done) => holderOf(host, call.session).lockAndDraw(call, requests, sent, done)))
  } finally {
    pendingDrawsOf(host).count(draws, -1)
  }
  const { reply } = sent
  return (reply === null || reply.equals(OK_REPLY) ? NO_DRAWS : valuesOfReply(draws, reply)).reserved
}

/** P6: the locks that keep other transactions from altering the sequences. Reading a counter needs none. */
export function sequenceLocks({ transaction }: StatementCall, draws: readonly SequenceDraw[]): LockRequest[] {
  return draws
    .filter((draw) => changesCounter(draw) && !transaction?.schema.countsHere(draw.oid))
    .map(({ oid }) => objectLock(oid, 'shared'))
}

/** M16: drawing fixes no home, so only a transaction that belongs to the meta group keeps the locks of sequences. */
export function keepsSequenceLocks({ transaction, session, control }: StatementCall): boolean {
  // A dropped query gives back its unused values later, when the session's holder may serve another transaction.
  if (transaction === null || (control.isDropped && transaction.isEnded)) return false
  const { hasShards, meta } = transaction.host.hosts
  const mayMove = transaction === session.transaction && transaction.anchor === null
  return !hasShards || (transaction.host === meta && !mayMove)
}

/** An ordinary write would release the locks that the session has, such as an advisory lock of the same query. */
function hasLocksInMeta({ host, session: { holder } }: StatementCall): boolean {
  return holder?.isIdle === false && holder.group === host.group
}

/**
 * Takes the locks that a query must have before it draws. A query that sends rows between its draws cannot start again
 * if a sequence is altered, so it needs them outside a transaction too.
 */
export function* lockSequences(
  call: StatementCall,
  draws: readonly SequenceDraw[],
  isStreamed: boolean,
): Pauses {
  const isNeeded =
    keepsSequenceLocks(call) || (isStreamed && (call.transaction ?? call.session.transaction) === null)
  if (!isNeeded) return
  const holder = holderOf(call.host, call.session)
  const missing = sequenceLocks(call, draws).filter((request) => !holder.holds(request))
  yield* lock(holder, call, missing)
}

function sendDraw(
  call: StatementCall,
  command: Command,
  locks: readonly LockRequest[],
): Pauses<ExecuteResult> {
  const { host, session } = call
  if (locks.length === 0) return wait((done) => host.group.execute(command, call.options, done))
  if (keepsSequenceLocks(call)) return writeKeepingLocks(holderOf(host, session), call, command)
  // The session's holder is in the shard. No holder of the meta group waits for that, so there can be no deadlock.
  if ((call.transaction?.host ?? host) !== host) return heldWrite(newHolder(host, session), call, command)
  if (hasLocksInMeta(call)) return writeKeepingLocks(holderOf(host, session), call, command)
  // Nothing waits for the last draw of a dropped query, which must not release the locks of later statements.
  if (call.control.isDropped) return heldWrite(newHolder(host, session), call, command)
  return sendWrite(host, call, command)
}
