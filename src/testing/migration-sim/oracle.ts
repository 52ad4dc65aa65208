/**
 * Oracle of the migration simulation. The statements that were answered in one round may have taken effect in any
 * order, so it tries all orders on the model, and keeps every state that explains the answers. It reports a violation
 * when no state is left.
 */
import { must } from '../../lib/assert.ts'
import { check } from '../node-sim/violation.ts'
import type { ModelResult } from './execution.ts'
import { type DatabaseEntry, DatabaseModel } from './model.ts'
import {
  afterError,
  COMMIT,
  execute,
  type ModelTransaction,
  type PredictedOutcome,
  type SessionStatement,
  snapshotsOf,
} from './transactions.ts'

export interface SessionAnswer {
  /** A SQLSTATE, or null after a success. */
  readonly error: string | null
  readonly rows: readonly string[]
  readonly tag: string
  /** It was refused because it needs both a shard and the meta group. The model does not predict that. */
  readonly isCrossGroup: boolean
}

export interface SessionCall {
  readonly session: number
  readonly statement: SessionStatement
  /** Null while it runs, and forever if its connection was lost. */
  answer: SessionAnswer | null
}

interface State {
  readonly committed: DatabaseModel
  readonly transactions: ReadonlyMap<number, ModelTransaction>
  /** For each session whose statement has not taken effect yet, the committed states since it was sent. */
  readonly running: ReadonlyMap<number, readonly DatabaseModel[]>
  /** The values that sequences have given, each with its series. */
  readonly drawn: readonly string[]
}

export class SessionOracle {
  #states: State[] = [
    { committed: new DatabaseModel(), transactions: new Map(), running: new Map(), drawn: [] },
  ]
  #calls: SessionCall[] = []
  readonly #lost = new Set<number>()
  /** The drawn values that no commit has confirmed, each with its session, or 0 after a rollback. */
  readonly #uncommitted = new Map<string, number>()
  #hasLostDraws = false
  /** The sessions during whose transaction another may have committed something. Only they may get 40001. */
  readonly #overtaken = new Set<number>()
  /** What the model expected instead of the answers of this round. */
  readonly #mismatches = new Set<string>()

  readonly #hasUserTables: boolean

  constructor(hasUserTables: boolean) {
    this.#hasUserTables = hasUserTables
  }

  /** One of the possible states. */
  get committed(): DatabaseModel {
    return must(this.#states[0], 'state').committed
  }

  transactionOf(session: number): ModelTransaction | null {
    return this.#states[0]?.transactions.get(session) ?? null
  }

  sent(call: SessionCall): void {
    this.#calls.push(call)
    if (this.transactionOf(call.session) === null)
      for (const [value, session] of this.#uncommitted)
        if (session === call.session) this.#uncommitted.set(value, 0)
    if (call.statement.kind === 'begin') this.#overtaken.delete(call.session)
    this.#states = this.#states.map((state) => ({
      ...state,
      running: updated(state.running, call.session, [state.committed]),
    }))
  }

  /** The session's connection is gone. Its statement may still take effect, until forgetLost() is called. */
  lose(session: number): void {
    this.#lost.add(session)
  }

  /** R23: a sole member has crashed, so it may issue the values of uncommitted transactions again. */
  loseDraws(): void {
    this.#hasLostDraws = true
  }

  forgetLost(): void {
    for (const session of this.#lost)
      this.#states = this.#states.map((state) => advanced(state, session, state.committed, null))
    this.#calls = this.#calls.filter(({ session }) => !this.#lost.has(session))
    this.#lost.clear()
  }

  /** Checks the new answers. The statements without one must be waiting, and so have had no effect. */
  endRound(): void {
    this.#noteOvertaken()
    this.#mismatches.clear()
    const due = this.#calls.filter(
      (call) => call.answer !== null || (this.#lost.has(call.session) && this.#mayCommit(call)),
    )
    const states = distinct(this.#states.flatMap((state) => this.#explain(state, due)))
    check(states.length > 0, () => [...this.#mismatches].join('\n'))
    this.#states = states
    const committers = due.filter(({ answer }) => answer?.error === null && answer.tag === 'COMMIT')
    for (const [value, session] of this.#uncommitted)
      if (committers.some((call) => call.session === session)) this.#uncommitted.delete(value)
    if (this.#hasLostDraws) {
      const isKept = (value: string): boolean => !this.#uncommitted.has(value)
      this.#states = this.#states.map((state) => ({ ...state, drawn: state.drawn.filter(isKept) }))
      this.#uncommitted.clear()
      this.#hasLostDraws = false
    }
    this.#calls = this.#calls.filter(({ answer }) => answer === null)
  }

  #mayCommit({ session, statement }: SessionCall): boolean {
    const isAlone = this.transactionOf(session) === null
    return statement.kind === 'commit' || (isAlone && 'apply' in statement && statement.kind !== 'query')
  }

  #noteOvertaken(): void {
    const sessions = [
      ...must(this.#states[0], 'state').transactions.keys(),
      ...this.#calls.map(({ session }) => session),
    ]
    for (const call of this.#calls.filter((each) => this.#mayCommit(each)))
      for (const session of sessions) if (session !== call.session) this.#overtaken.add(session)
  }

  #explain(state: State, due: readonly SessionCall[]): State[] {
    const left = due.filter(({ session }) => state.running.has(session))
    const further = left.flatMap((call) =>
      distinct(this.#successors(state, call)).flatMap((next) => this.#explain(next, left)),
    )
    return left.every(({ answer }) => answer === null) ? [state, ...further] : further
  }

  /** The states that can follow if the call takes effect now. */
  #successors(state: State, call: SessionCall): State[] {
    const { session, statement, answer } = call
    const transaction = state.transactions.get(session) ?? null
    const outcomes = outcomesOf(state, call, state.committed)
    const successors: State[] = []
    if (answer?.error == null) {
      for (const outcome of outcomes.filter((each) => agrees(each, answer))) {
        const drawn = this.#draw(state, call, outcome.execution.drawsFrom)
        if (drawn === null) return []
        successors.push(advanced({ ...state, drawn }, session, outcome.committed, outcome.transaction))
      }
    } else if (this.#mayFail(state, call, answer.error))
      return [
        advanced(
          state,
          session,
          state.committed,
          afterError(statement, transaction, must(outcomes[0], 'outcome')),
        ),
      ]
    if (answer !== null && successors.length === 0)
      this.#mismatches.add(describeMismatch(statement, answer, outcomes))
    return successors
  }

  #mayFail(state: State, call: SessionCall, error: string): boolean {
    const others = this.#calls.filter((other) => other !== call)
    if (error === '40P01') return others.length > 0 && call.statement.kind !== 'query'
    const transaction = state.transactions.get(call.session)
    const snapshot = transaction?.snapshot
    if (call.answer?.isCrossGroup)
      return this.#hasUserTables && (transaction !== undefined || call.statement.kind === 'ddl')
    // Altering a sharded table does not wait for its writers, but makes them fail.
    if (error === '40001')
      return (
        (snapshot != null || (this.#hasUserTables && transaction !== undefined)) &&
        this.#overtaken.has(call.session)
      )
    const failsIn = (committed: DatabaseModel): boolean =>
      outcomesOf(state, call, committed).some(
        ({ execution }) => execution.errors.has(error) || execution.permitted.has(error),
      )
    const versions = must(state.running.get(call.session), 'versions')
    if (versions.some(failsIn)) return true
    // DROP TABLE cancels the job of a pending change.
    if (error === '40000')
      return (
        call.statement.kind === 'ddl' &&
        versions.some((version) => execute(call.statement, version, null).execution.errors.has('42P01'))
      )
    // A repeatable read transaction looks up names in its snapshot.
    if (snapshot && /^(42|22P02)/.test(error) && failsIn(snapshot)) return true
    // A duplicate of a row that the index build had not reached yet is reported after the build.
    if (
      transaction &&
      error === '23505' &&
      execute(COMMIT, state.committed, transaction).execution.errors.has(error)
    )
      return true
    // Q18: writes must also satisfy the constraints that are being validated.
    const pending = others.filter((other) => other.statement.kind === 'ddl' && this.#mayCommit(other))
    return (
      error.startsWith('23') &&
      pending.some(({ statement }) => failsIn(whilePending(statement, state.committed)))
    )
  }

  /** Returns null if a value is wrong. One that follows an uncommitted restart counts in the new series too. */
  #draw(
    { drawn, transactions }: State,
    { session, answer }: SessionCall,
    sequence: DatabaseEntry<'sequence'> | null,
  ): State['drawn'] | null {
    if (sequence === null || answer === null) return drawn
    const versions = [
      sequence,
      ...[...transactions.values()].map(({ work }) => work.changes.get(sequence.id)),
    ]
    const all = new Set(drawn)
    for (const value of answer.rows) {
      if (Number(value) < sequence.start || all.has(`${sequence.series} ${value}`)) {
        this.#mismatches.add(`The sequence ${sequence.name} gives ${value} twice, or below its start`)
        return null
      }
      for (const version of versions) if (version?.kind === 'sequence') all.add(`${version.series} ${value}`)
    }
    if (transactions.has(session))
      for (const value of all.difference(new Set(drawn))) this.#uncommitted.set(value, session)
    return [...all].sort()
  }
}

/** What the DDL adds is already there, and what it drops is still there. */
function whilePending(ddl: SessionStatement, committed: DatabaseModel): DatabaseModel {
  const { changes } = execute(ddl, committed, null).execution
  const pending = new Map<string, DatabaseEntry>()
  for (const [id, entry] of changes) {
    // A new default takes effect only with the whole change.
    const old = committed.get<'column'>(id)
    if (entry?.kind === 'column' && old) pending.set(id, { ...entry, byDefault: old.byDefault })
    else if (entry !== null) pending.set(id, entry)
  }
  return committed.with(pending)
}

/** One outcome for each state that the statement may have read. */
function outcomesOf(
  state: State,
  { session, statement }: SessionCall,
  committed: DatabaseModel,
): PredictedOutcome[] {
  const transaction = state.transactions.get(session) ?? null
  if (statement.kind !== 'query' && statement.kind !== 'write')
    return [execute(statement, committed, transaction)]
  const readable = transaction?.snapshot
    ? snapshotsOf(transaction.snapshot, transaction, committed)
    : must(state.running.get(session), 'versions')
  return readable.map((earlier) => execute(statement, committed, transaction, earlier))
}

function agrees({ execution, result }: PredictedOutcome, answer: SessionAnswer | null): boolean {
  if (execution.errors.size > 0) return false
  if (answer === null || result === undefined) return true
  return typeof result === 'string' ? result === answer.tag : printResult(result) === printResult(answer.rows)
}

export function printResult(result: ModelResult): string {
  return typeof result === 'object'
    ? `[${result
        .map((row) => `(${row})`)
        .sort()
        .join(' ')}]`
    : (result ?? 'success')
}

function describeMismatch(
  { sql }: SessionStatement,
  { error, tag, rows }: SessionAnswer,
  outcomes: readonly PredictedOutcome[],
): string {
  const expected = outcomes.flatMap(({ execution: { errors }, result }) =>
    errors.size > 0 ? [...errors] : printResult(result),
  )
  const problem = error
    ? `Unexpected error ${error}`
    : outcomes.some(({ execution }) => execution.errors.size === 0)
      ? 'Wrong result'
      : 'Missing error'
  const answered = error ?? `${tag} ${printResult(rows)}`
  return `${problem}: ${sql} answered ${answered}, but the model has ${[...new Set(expected)].join(' or ')}`
}

function advanced(
  state: State,
  session: number,
  committed: DatabaseModel,
  transaction: ModelTransaction | null,
): State {
  const running = updated(state.running, session, null)
  if (committed !== state.committed)
    for (const [other, versions] of running) running.set(other, [committed, ...versions])
  return { ...state, committed, running, transactions: updated(state.transactions, session, transaction) }
}

function updated<T>(map: ReadonlyMap<number, T>, session: number, value: T | null): Map<number, T> {
  const copy = new Map(map)
  if (value === null) copy.delete(session)
  else copy.set(session, value)
  return copy
}

function distinct(states: State[]): State[] {
  if (states.length < 2) return states
  const numbers = new Map<string, number>()
  const numberOf = ({ digest }: DatabaseModel): number =>
    numbers.get(digest) ?? numbers.set(digest, numbers.size + 1).size
  const comparable = (_key: string, value: unknown): unknown => {
    if (value instanceof DatabaseModel) return numberOf(value)
    return value instanceof Map ? [...value].sort(([a], [b]) => (a < b ? -1 : 1)) : value
  }
  return [...new Map(states.map((state) => [JSON.stringify(state, comparable), state])).values()]
}
