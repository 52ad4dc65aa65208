/**
 * Queries that use sequences (P6). An expression cannot wait for the log, so the query runs on this node's copy of the
 * counters and its result is held back. One `draw` command then repeats what it did. If the true counters were others,
 * the query runs again on the values that the command has reserved for it. No value is shown before it is committed.
 */

import type { RowSink } from '../../api/sql.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { SequenceCounter } from '../../sql/expression/sequence-access.ts'
import { afterDraw, noteDrawn, sequenceOf } from '../../sql/schema/sequence-counter.ts'
import { decodeDrawReply, encodeDraws, type SequenceDraw } from '../../sql/write-plan/draw-request.ts'
import { PLAN_AGAIN } from '../../sql/write-plan/outcome.ts'
import { errorOfResult } from '../command-error.ts'
import { failed, type QueryHost, type StatementCall, type StatementOutcome } from '../host.ts'
import { type HeldQuery, HeldRows } from '../reads/held-rows.ts'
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
  host.group.execute(command, call.options, (result) => {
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
      call.catalogue,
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
    const { host, call } = this.#query
    const { draws } = this.#sequences
    if (call.session.isReadOnly && draws.some(({ count, replacement }) => count > 0 || replacement !== null))
      return this.#done(failed(new SqlFailure('READ_ONLY', ['nextval() or setval()'])))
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
