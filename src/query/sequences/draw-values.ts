/** The gateway's side of the `draw` command (P6), with the locks that it needs. */

import { createHash } from 'node:crypto'
import { errorOfResult, StatementFailure } from '../../api/command-error.ts'
import { effectOfError, type StatementError } from '../../api/sql.ts'
import { onceCommand } from '../../engine/kv/once-command.ts'
import { type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { must } from '../../lib/assert.ts'
import {
  KEYED_DRAWS_LEVEL,
  SEQUENCE_LOCKS_LEVEL,
  TRANSACTIONS_LEVEL,
} from '../../protocol/cluster-versions.ts'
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
import type { QueryHost } from '../host.ts'
import type { HeldWriteDone, LockDone, LockDraws } from '../locks/holder.ts'
import { fromCallback } from '../runtime/bridges.ts'
import { wait } from '../runtime/driver.ts'
import type { StatementOutcome } from '../runtime/outcome.ts'
import { holderOf, newHolder, sendWriteCallback } from '../session/session-holder.ts'
import { pendingDrawsOf } from './pending-draws.ts'
import type { Reservation } from './tentative-sequences.ts'

export type DrawOutcome =
  /** The counts are 0 if the command was not applied. */
  | {
      readonly kind: 'drawn'
      readonly isApplied: boolean
      readonly reserved: ReadonlyMap<number, Reservation>
    }
  | Exclude<StatementOutcome, { readonly kind: 'result' }>

/** P6: the sequences that the transaction has created or restarted count here, and the others in the log. */
export function drawValuesCallback(
  host: QueryHost,
  call: StatementCall,
  draws: readonly SequenceDraw[],
  done: (outcome: DrawOutcome) => void,
  key: KvIdempotency | null = null,
): void {
  const { returnUnusedValues } = call.session
  if (returnUnusedValues !== null)
    return returnUnusedValues(() => drawValuesCallback(host, call, draws, done, key))
  const schema = call.transaction?.schema
  const own = draws.filter(({ oid }) => schema?.countsHere(oid))
  if (schema === undefined || own.length === 0) return sendDraws(host, call, draws, done, key)
  const drawOwn = (others: DrawOutcome): void => {
    if (others.kind !== 'drawn') return done(others)
    const { isApplied } = others
    const reserved = new Map(others.reserved)
    for (const draw of own) {
      const sequence = sequenceOf(schema.newest, draw.oid)
      const start = schema.counterOf(sequence)
      reserved.set(draw.oid, { start, count: isApplied ? draw.count : 0 })
      if (isApplied) schema.setCounter(sequence, afterDraw(sequence, start, draw))
    }
    done({ ...others, reserved })
  }
  const others = draws.filter((draw) => !own.includes(draw))
  if (others.length > 0) sendDraws(host, call, others, drawOwn, key)
  else drawOwn({ kind: 'drawn', isApplied: true, reserved: new Map() })
}

/**
 * The draw of a setval(). R13: a retry must not set the counter back, even if the first attempt was lost in the middle
 * of its step. The key therefore stands for the step and all its calls so far. A retry with other values gets other
 * keys.
 */
export function setCounter(
  host: QueryHost,
  call: StatementCall,
  draw: SequenceDraw,
  done: (outcome: DrawOutcome) => void,
): void {
  const { session, transaction } = call
  if (transaction?.schema.countsHere(draw.oid)) return drawValuesCallback(host, call, [draw], done)
  const { value, isCalled } = must(draw.replacement, 'counter of setval()')
  session.setvalKey &&= {
    key: createHash('sha256')
      .update(session.setvalKey.key)
      .update(`#${draw.oid} ${value} ${isCalled}`)
      .digest(),
    fingerprint: session.setvalKey.fingerprint,
  }
  const onOutcome = (outcome: DrawOutcome): void => {
    const mayBeSet =
      outcome.kind === 'error'
        ? effectOfError(outcome.error) !== 'none'
        : outcome.kind === 'drawn' && outcome.isApplied
    if (mayBeSet) session.setvalCalls++
    done(outcome)
  }
  const hasKeys = host.group.state.engineLevel >= KEYED_DRAWS_LEVEL
  drawValuesCallback(host, call, [draw], onOutcome, hasKeys ? session.setvalKey : null)
}

function sendDraws(
  host: QueryHost,
  call: StatementCall,
  draws: readonly SequenceDraw[],
  done: (outcome: DrawOutcome) => void,
  key: KvIdempotency | null,
): void {
  const isDrafted = draws.some(({ oid }) => call.transaction?.state.draft.replacesObject(oid))
  const args = [encodeDraws(draws), ...(isDrafted ? [Buffer.alloc(0)] : [])]
  const draw = { spec: writePlanCommands.draw, database: 0, args }
  const command = key === null ? draw : onceCommand(key, draw)
  sendDraw(host.hosts.meta, call, command, sequenceLocks(call, draws), (result) => {
    if ('kind' in result) return done({ kind: 'error', error: result })
    if (result.reply.equals(PLAN_AGAIN)) {
      // With a snapshot, planning again would use the same outdated definition.
      if (call.transaction?.snapshot == null) return done({ kind: 'again' })
      return done({
        kind: 'error',
        error: { kind: 'sql', failure: new SqlFailure('CONCURRENT_UPDATE', ['schema change']) },
      })
    }
    const error = errorOfResult(result)
    if (error !== null) return done({ kind: 'error', error })
    done(outcomeOfReply(draws, key === null ? result.reply : decodeOnceReply(result.reply).reply))
  })
}

function outcomeOfReply(draws: readonly SequenceDraw[], reply: Buffer): DrawOutcome & { kind: 'drawn' } {
  const { isApplied, counters } = decodeDrawReply(reply)
  const reserved = new Map(
    draws.map(({ oid, count }, at) => [
      oid,
      { start: counters[at] as SequenceCounter, count: isApplied ? count : 0 },
    ]),
  )
  return { kind: 'drawn', isApplied, reserved }
}

/** O15: the counters must be those of the log, and in the group that has the transaction's locks. */
export function mayDrawWithLocks(call: TransactionCall): boolean {
  const { host, state } = call.transaction
  return (
    host.group.state.engineLevel >= SEQUENCE_LOCKS_LEVEL &&
    state.draft.isEmpty &&
    call.session.returnUnusedValues === null &&
    keepsSequenceLocks(call)
  )
}

/** Takes the locks that are free and draws, in one command. Nothing is reserved if a table or sequence is locked. */
export function drawWithLocksCallback(
  call: TransactionCall,
  draws: readonly SequenceDraw[],
  requests: readonly LockRequest[],
  done: (error: StatementError | null, reserved: ReadonlyMap<number, Reservation>) => void,
): void {
  const { host } = call.transaction
  const sent: LockDraws = { request: encodeDraws(draws), reply: null }
  pendingDrawsOf(host).count(draws, 1)
  holderOf(host, call.session).lockAndDraw(call, requests, sent, (error) => {
    pendingDrawsOf(host).count(draws, -1)
    const { reply } = sent
    done(error, reply === null || reply.equals(OK_REPLY) ? new Map() : outcomeOfReply(draws, reply).reserved)
  })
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
function hasLocksIn({ group }: QueryHost, { session: { holder } }: StatementCall): boolean {
  return holder?.isIdle === false && holder.group === group
}

/**
 * Takes the locks that a query must have before it draws. `host` is that of the meta group. A query that sends rows
 * between its draws cannot start again if a sequence is altered, so it needs them outside a transaction too.
 */
export function lockSequences(
  host: QueryHost,
  call: StatementCall,
  draws: readonly SequenceDraw[],
  isStreamed: boolean,
  done: LockDone,
): void {
  const { engineLevel } = host.group.state
  const isNeeded =
    keepsSequenceLocks(call) ||
    (isStreamed && (call.transaction ?? call.session.transaction) === null) ||
    (engineLevel < SEQUENCE_LOCKS_LEVEL && hasLocksIn(host, call))
  if (!isNeeded || engineLevel < TRANSACTIONS_LEVEL) return done(null)
  const holder = holderOf(host, call.session)
  holder.lock(
    call,
    sequenceLocks(call, draws).filter((lock) => !holder.holds(lock)),
    'wait',
    done,
  )
}

function sendDraw(
  host: QueryHost,
  call: StatementCall,
  command: Command,
  locks: readonly LockRequest[],
  done: HeldWriteDone,
): void {
  const { engineLevel } = host.group.state
  // Replicas of earlier versions would not report a conflict, so the locks come first there.
  const firstLocks = engineLevel < SEQUENCE_LOCKS_LEVEL ? locks : undefined
  if (locks.length === 0 || engineLevel < TRANSACTIONS_LEVEL) host.group.execute(command, call.options, done)
  else if (keepsSequenceLocks(call)) holderOf(host, call.session).writeKeepingLocks(call, command, done)
  // The session's holder is in the shard. No holder of the meta group waits for that, so there can be no deadlock.
  else if ((call.transaction?.host ?? host) !== host) newHolder(host, call.session).write(call, command, done)
  else if (hasLocksIn(host, call)) holderOf(host, call.session).writeKeepingLocks(call, command, done)
  // Nothing waits for the last draw of a dropped query, which must not release the locks of later statements.
  else if (call.control.isDropped) newHolder(host, call.session).write(call, command, done, firstLocks)
  else if (firstLocks === undefined) sendWriteCallback(host, call, command, done)
  else holderOf(host, call.session).write(call, command, done, firstLocks)
}

/** The counts are 0 if the command was not applied. */
export interface DrawnValues {
  readonly isApplied: boolean
  readonly reserved: ReadonlyMap<number, Reservation>
}

export function drawValues(
  host: QueryHost,
  call: StatementCall,
  draws: readonly SequenceDraw[],
): Pauses<DrawnValues> {
  return fromCallback<DrawOutcome & { kind: 'drawn' }>((done) => drawValuesCallback(host, call, draws, done))
}

/** A lock that is busy is no error. */
export function* drawWithLocks(
  call: TransactionCall,
  draws: readonly SequenceDraw[],
  requests: readonly LockRequest[],
): Pauses<ReadonlyMap<number, Reservation>> {
  const [error, reserved] = yield* wait<[StatementError | null, ReadonlyMap<number, Reservation>]>((done) =>
    drawWithLocksCallback(call, draws, requests, (...answer) => done(answer)),
  )
  if (error !== null && (error.kind !== 'sql' || error.failure.code !== 'LOCK_BUSY'))
    throw new StatementFailure(error)
  return reserved
}
