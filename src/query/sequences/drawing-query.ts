/**
 * Queries that use sequences (P6). An expression cannot wait for the log, so the query runs on this node's copy of the
 * counters and its result is held back. One `draw` command then repeats what it did. If the true counters were others,
 * the query runs again on the values that the command has reserved for it. No value is shown before it is committed.
 */

import { errorOfResult } from '../../api/command-error.ts'
import type { RowSink } from '../../api/sql.ts'
import { SEQUENCE_LOCKS_LEVEL } from '../../engine/level.ts'
import { type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import type { Command } from '../../protocol/commands.ts'
import { TRANSACTIONS_LEVEL } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { SequenceCounter } from '../../sql/expression/sequence-access.ts'
import { afterDraw, noteDrawn, sequenceOf } from '../../sql/schema/sequence-counter.ts'
import {
  changesCounter,
  decodeDrawReply,
  encodeDraws,
  type SequenceDraw,
} from '../../sql/write-format/draw-request.ts'
import { PLAN_AGAIN } from '../../sql/write-format/outcome.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import type { HeldWriteDone } from '../locks/holder.ts'
import { type HeldQuery, HeldRows } from '../results/held-rows.ts'
import { failed, type StatementOutcome } from '../runtime/outcome.ts'
import { holderOf, newHolder, sendWrite } from '../session/session-holder.ts'
import { type Reservation, TentativeSequences } from './tentative-sequences.ts'

const ROUNDS = 20

type Done = (outcome: StatementOutcome) => void

export function runDrawingQuery(query: HeldQuery, done: Done): void {
  new DrawingRun(query, done).attempt()
}

export type DrawOutcome =
  /** The counts are 0 if the command was not applied. */
  | {
      readonly kind: 'drawn'
      readonly isApplied: boolean
      readonly reserved: ReadonlyMap<number, Reservation>
    }
  | Exclude<StatementOutcome, { readonly kind: 'result' }>

/** P6: the sequences that the transaction has created or restarted count here, and the others in the log. */
export function drawValues(
  host: QueryHost,
  call: StatementCall,
  draws: readonly SequenceDraw[],
  done: (outcome: DrawOutcome) => void,
): void {
  const schema = call.transaction?.schema
  const own = draws.filter(({ oid }) => schema?.countsHere(oid))
  if (schema === undefined || own.length === 0) return sendDraws(host, call, draws, done)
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
  if (others.length > 0) sendDraws(host, call, others, drawOwn)
  else drawOwn({ kind: 'drawn', isApplied: true, reserved: new Map() })
}

function sendDraws(
  host: QueryHost,
  call: StatementCall,
  draws: readonly SequenceDraw[],
  done: (outcome: DrawOutcome) => void,
): void {
  const isDrafted = draws.some(({ oid }) => call.transaction?.state.draft.replacesObject(oid))
  const args = [encodeDraws(draws), ...(isDrafted ? [Buffer.alloc(0)] : [])]
  const command = { spec: writePlanCommands.draw, database: 0, args }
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
    const { isApplied, counters } = decodeDrawReply(result.reply)
    const reserved = new Map(
      draws.map(({ oid, count }, at) => [
        oid,
        { start: counters[at] as SequenceCounter, count: isApplied ? count : 0 },
      ]),
    )
    done({ kind: 'drawn', isApplied, reserved })
  })
}

/** P6: the locks that keep other transactions from altering the sequences. Reading a counter needs none. */
export function sequenceLocks({ transaction }: StatementCall, draws: readonly SequenceDraw[]): LockRequest[] {
  return draws
    .filter((draw) => changesCounter(draw) && !transaction?.schema.countsHere(draw.oid))
    .map(({ oid }) => objectLock(oid, 'shared'))
}

/** M16: drawing fixes no home, so only a transaction that belongs to the meta group keeps the locks of sequences. */
export function keepsSequenceLocks({ transaction, session }: StatementCall): boolean {
  if (transaction === null) return false
  const { hasShards, meta } = transaction.host.hosts
  const mayMove = transaction === session.transaction && transaction.anchor === null
  return !hasShards || (transaction.host === meta && !mayMove)
}

function sendDraw(
  host: QueryHost,
  call: StatementCall,
  command: Command,
  locks: readonly LockRequest[],
  done: HeldWriteDone,
): void {
  const { engineLevel } = host.group.state
  if (locks.length === 0 || engineLevel < TRANSACTIONS_LEVEL) host.group.execute(command, call.options, done)
  else if (keepsSequenceLocks(call)) holderOf(host, call.session).writeKeepingLocks(call, command, done)
  // The session's holder is in the shard. No holder of the meta group waits for that, so there can be no deadlock.
  else if ((call.transaction?.host ?? host) !== host) newHolder(host, call.session).write(call, command, done)
  else if (engineLevel >= SEQUENCE_LOCKS_LEVEL) sendWrite(host, call, command, done)
  // The replicas would not report a conflict, so the locks come first.
  else holderOf(host, call.session).write(call, command, done, locks)
}

class DrawingRun {
  readonly #query: HeldQuery
  readonly #done: Done
  /** From the last reply. Its counts are 0 if the command was not applied. */
  #granted: ReadonlyMap<number, Reservation> = new Map()
  #sequences: TentativeSequences
  #rows = new HeldRows('sequences')
  #rounds = 0
  /** The last run was ended early, and has no outcome of its own. */
  #isStopped = false

  constructor(query: HeldQuery, done: Done) {
    this.#query = query
    this.#done = done
    this.#sequences = this.#newSequences()
  }

  attempt(): void {
    const { call, context, run } = this.#query
    if (++this.#rounds > ROUNDS) return this.#done(failed(new SqlFailure('SEQUENCE_CONTENDED')))
    this.#begin()
    run({ ...call, rows: () => this.#begin() }, (outcome) => {
      context.sequences = undefined
      const isEvaluated = outcome.kind === 'error' ? outcome.error.kind === 'sql' : outcome.kind === 'result'
      if (!isEvaluated) return this.#done(outcome)
      const isSetting = this.#sequences.draws.some(({ replacement }) => replacement !== null)
      if (!isSetting && this.#sequences.isCoveredBy(this.#granted)) this.#finish(outcome)
      else this.#draw(outcome)
    })
  }

  #newSequences(): TentativeSequences {
    const { call } = this.#query
    return new TentativeSequences(
      call.definitions,
      call.actor.role,
      (sequence) => this.#granted.get(sequence.oid)?.start ?? call.tables.sequences.counterOf(sequence),
    )
  }

  /** Also called when the query restarts on another snapshot. */
  #begin(): RowSink {
    this.#isStopped = false
    this.#sequences = this.#newSequences()
    this.#query.context.sequences = this.#sequences
    if (this.#rounds === 1) this.#sequences.beforeStoring = () => this.#stopToReserve()
    this.#rows = new HeldRows('sequences')
    return this.#rows
  }

  /** A key that is made of a tentative value would be locked against the session that really gets that value. */
  #stopToReserve(): void {
    this.#isStopped = this.#sequences.draws.some(({ count }) => count > 0)
    if (this.#isStopped) throw new SqlFailure('SEQUENCE_CONTENDED')
  }

  /** As in PostgreSQL, a query that fails keeps what it did to sequences. */
  #draw(outcome: StatementOutcome): void {
    const { call } = this.#query
    const host = this.#query.host.hosts.meta
    const { draws } = this.#sequences
    if (call.session.isReadOnly && draws.some(changesCounter))
      return this.#done(failed(new SqlFailure('READ_ONLY', ['nextval() or setval()'])))
    const keepsLocks = keepsSequenceLocks(call) && host.group.state.engineLevel >= TRANSACTIONS_LEVEL
    const missing = keepsLocks
      ? sequenceLocks(call, draws).filter((lock) => !call.session.holder?.holds(lock))
      : []
    if (missing.length > 0)
      return holderOf(host, call.session).lock(call, missing, 'wait', (error) =>
        error === null ? this.#draw(outcome) : this.#done({ kind: 'error', error }),
      )
    drawValues(host, call, draws, (drawn) => {
      if (drawn.kind !== 'drawn') return this.#done(drawn)
      this.#granted = drawn.reserved
      if (drawn.isApplied && !this.#isStopped && this.#sequences.isCoveredBy(this.#granted))
        this.#finish(outcome)
      else this.attempt()
    })
  }

  #finish(outcome: StatementOutcome): void {
    const { call } = this.#query
    for (const [oid, value] of this.#sequences.drawn) noteDrawn(call.session.sequenceValues, oid, value)
    this.#rows.deliver(this.#query, outcome, this.#done)
  }
}
