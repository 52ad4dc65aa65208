/**
 * Executes the statements of one request in their order, up to the first that fails. BEGIN … COMMIT goes as one step.
 * What cannot be planned is planned once more behind a read round, so that a node that lags never denies what its
 * neighbour has just made.
 */

import { encodeNote } from '../../engine/accounts/audit.ts'
import { stateCommand } from '../../engine/kv/kv-command.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { KvIdempotency } from '../../protocol/kv.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/text/syntax.ts'
import type { ExecuteOptions } from '../execute.ts'
import { noteOf } from './accounts/notes.ts'
import { type Acted, actedBy, denialOf, findTargets, type Targets } from './acting.ts'
import { type Actor, actorOf } from './actor.ts'
import type { QueryHost, SessionSettings, StatementCall, TransactionOutcome } from './host.ts'
import type { SqlAnswer, SqlRequest, StatementError, StatementResult } from './request.ts'
import { checkOwned, checkRights, toldTo } from './rights.ts'
import type { Runners } from './runners.ts'
import { needsMarks, StatementMarks } from './statement-marks.ts'
import { StepLoop } from './step-loop.ts'

/** A schema that changes under one statement so often is being changed in a loop. */
const PLANS_MAX = 32
const ENDS: ReadonlySet<string> = new Set(['commit', 'rollback'])
/** Statements that change nothing: what they read is not told when the account may have lost its right to it. */
const READS: ReadonlySet<string> = new Set(['select', 'show', 'describe', 'explain'])

const REPLAYED = 'Done by an earlier request with this idempotency key'

export type Done = (answer: SqlAnswer) => void

export class RequestRun {
  readonly #host: QueryHost
  readonly #runners: Runners
  readonly #request: SqlRequest
  readonly #options: ExecuteOptions
  readonly #statements: readonly ParsedStatement[]
  readonly #done: Done
  readonly #results: StatementResult[] = []
  /** Whom each of them acted as. */
  readonly #users: string[] = []
  readonly #settings: SessionSettings = { wideStatements: 'refuse' }
  #namespace: string
  /** With the rights that the account has now: they may change while the request runs. */
  #actor: Actor | null
  /** Whom its statements want to act as. */
  #targets: Targets = new Map()
  /** Whom the statement that is under way acts as. */
  #user = ''
  #at = 0
  #workMs = 0
  #isReplay = false
  /** Of the statement that is under way. */
  #marks: StatementMarks | null = null
  /** Statements and transactions, in their order. */
  readonly #steps = new StepLoop(() => this.#step())

  constructor(
    host: QueryHost,
    runners: Runners,
    request: SqlRequest,
    options: ExecuteOptions,
    statements: readonly ParsedStatement[],
    done: Done,
  ) {
    this.#host = host
    this.#runners = runners
    this.#request = request
    this.#options = options
    this.#statements = statements
    this.#done = done
    this.#namespace = request.namespace
    this.#actor = actorOf(options.principal)
  }

  /** The first statement; `beganMs`: when its text began to be read. */
  begin(beganMs: number): void {
    this.#workMs = this.#host.clock.monotonicMs() - beganMs
    // What is never executed is refused before anything is done.
    const refused = this.#statements.findIndex(({ statement }) => statement.kind === 'unsupported')
    this.#at = Math.max(0, refused)
    if (refused >= 0) return this.#steps.next()
    const begin = (): void => (this.#statements.length === 1 ? this.#steps.next() : this.#judge())
    this.#findTargets(this.#statements, begin)
  }

  #findTargets(statements: readonly ParsedStatement[], then: () => void): void {
    if (statements.every(({ statement }) => statement.kind !== 'execute as')) return then()
    findTargets(this.#host.accounts, statements, this.#actor, this.#options, (targets, error) => {
      this.#targets = new Map([...this.#targets, ...targets])
      if (error === null) then()
      else this.#end(error)
    })
  }

  /** The same of what the account may not do; later statements may rest on those before them, and are judged again. */
  #judge(): void {
    this.#attempt(
      (actor, done) => {
        let namespace = this.#namespace
        let isTransaction = false
        for (const parsed of this.#statements) {
          const { statement } = parsed
          const { note } = this.#checked(parsed, actor, namespace)
          // One program reaches the rows of one owner.
          if (isTransaction && note !== null) {
            throw new SqlFailure('NOT_IN_TRANSACTION', ['EXECUTE AS USER'], statement.at)
          }
          if (statement.kind === 'use namespace') namespace = statement.name.text
          isTransaction = statement.kind === 'begin' || (isTransaction && !ENDS.has(statement.kind))
        }
        done({ kind: 'results', results: [] })
      },
      () => {},
    )
  }

  #step(): void {
    const parsed = this.#statements[this.#at]
    if (parsed === undefined) return this.#end(null)
    const { statement } = parsed
    switch (statement.kind) {
      case 'begin':
        return this.#runTransaction()
      case 'commit':
      case 'rollback':
        return this.#fail(new SqlFailure('NO_TRANSACTION', [statement.kind.toUpperCase()], statement.at))
      case 'use namespace':
        return this.#use(statement.name.text)
      default:
        return this.#runOnce(parsed)
    }
  }

  /** R13: changes of rows see to their idempotency key by themselves. */
  #runOnce(parsed: ParsedStatement): void {
    const idempotency = needsMarks(parsed.statement.kind) ? this.#idempotencyOf(this.#at) : null
    if (idempotency === null) return this.#run(parsed)
    const marks = new StatementMarks(this.#host, this.#options, idempotency)
    marks.begin((verdict) => {
      if (typeof verdict !== 'string') return this.#end(verdict)
      if (verdict === 'run') {
        this.#marks = marks
        return this.#run(parsed)
      }
      this.#isReplay = true
      this.#results.push({ kind: 'done', message: REPLAYED, count: 0 })
      this.#users.push(this.#actor?.user ?? '')
      this.#at++
      this.#steps.next()
    })
  }

  /** Before anything else is done or told. */
  #endMarks(error: StatementError | null, then: () => void): void {
    const marks = this.#marks
    this.#marks = null
    if (marks === null) then()
    else marks.end(error, then)
  }

  #run(parsed: ParsedStatement): void {
    const { statement } = parsed
    this.#attempt(
      (actor, done) => {
        const acted = this.#checked(parsed, actor, this.#namespace)
        const { kind } = acted.parsed.statement
        const run = this.#runners.statements.get(kind)
        if (run === undefined) {
          throw new SqlFailure('NOT_SUPPORTED', [kind.toUpperCase(), ''], statement.at)
        }
        run(this.#call(acted), (outcome) => {
          if (outcome.kind !== 'result') return done(outcome)
          const results = { kind: 'results', results: [outcome.result] } as const
          if (!READS.has(kind)) return done(results)
          if (!this.#isStill(actor)) return done({ kind: 'again' })
          if (acted.note === null) return done(results)
          // Somebody who was dropped meanwhile may have had some of his rows erased before they were read.
          const told = (code: ErrorCode | null): void =>
            done(code === null ? results : { kind: 'error', error: { kind: 'cluster', code, detail: '' } })
          this.#host.accounts.audit(acted.note, this.#options, told, acted.subject)
        })
      },
      () => this.#at++,
    )
  }

  /** All up to COMMIT or ROLLBACK, which stand for themselves in the results. */
  #runTransaction(): void {
    const from = this.#at + 1
    const end = this.#statements.findIndex(({ statement }, at) => at >= from && ENDS.has(statement.kind))
    if (end < 0) return this.#fail(new SqlFailure('OPEN_TRANSACTION'))
    const inner = this.#statements.slice(from, end)
    const isKept = this.#statements[end]?.statement.kind === 'commit'
    this.#attempt(
      (actor, done) => {
        const calls = inner.map((parsed) => this.#call(this.#checked(parsed, actor, this.#namespace)))
        this.#runners.transaction(calls, isKept, done)
      },
      () => {
        this.#at = end + 1
      },
    )
  }

  /** Plans and runs, again while the schema changes under it; a failure to plan counts behind a read round only. */
  #attempt(
    run: (actor: Actor, done: (outcome: TransactionOutcome) => void) => void,
    passed: () => void,
  ): void {
    let plans = 0
    let isConfirmed = this.#options.consistency === 'stale'
    const take = (outcome: TransactionOutcome): void => {
      if (outcome.kind === 'error') {
        const { error, statement } = outcome
        // It was given under rights that the account does not have any more, or has otherwise: nothing was done.
        if (error.kind === 'cluster' && error.code === 'ACCOUNT_CHANGED') {
          return this.#confirm(() => this.#findTargets(this.#statements.slice(this.#at, this.#at + 1), plan))
        }
        return this.#end(error, statement)
      }
      if (outcome.kind === 'again') return plan()
      for (const result of outcome.results) {
        this.#results.push(result)
        this.#users.push(this.#user)
      }
      passed()
      this.#endMarks(null, () => this.#steps.next())
    }
    const plan = (): void => {
      if (++plans > PLANS_MAX) return this.#fail(new SqlFailure('SCHEMA_CHANGES'))
      const actor = actorOf(this.#options.principal)
      this.#actor = actor
      if (actor === null) return this.#end({ kind: 'cluster', code: 'UNAUTHENTICATED', detail: '' })
      this.#user = actor.user
      const beganMs = this.#host.clock.monotonicMs()
      try {
        run(actor, take)
        this.#workMs += this.#host.clock.monotonicMs() - beganMs
      } catch (error) {
        const failure = errorOf(this.#host, error)
        if (isConfirmed) return this.#end(failure)
        isConfirmed = true
        this.#confirm(plan)
      }
    }
    plan()
  }

  #isStill({ revision }: Actor): boolean {
    return actorOf(this.#options.principal)?.revision === revision
  }

  #confirm(then: () => void): void {
    this.#host.execute(stateCommand(0), this.#options, ({ error }) => {
      if (error === null) then()
      else this.#end({ kind: 'cluster', code: error, detail: '' })
    })
  }

  #use(name: string): void {
    this.#attempt(
      (_actor, done) => {
        const namespace = this.#host.engine.tables.catalogue.namespace(name)
        if (namespace === null) throw new SqlFailure('NAMESPACE_NOT_FOUND', [name])
        this.#namespace = namespace.name
        const message = `Namespace switched to '${namespace.name}'`
        done({ kind: 'results', results: [{ kind: 'done', message, count: 0 }] })
      },
      () => this.#at++,
    )
  }

  /** What a statement is, and whom it acts as. Throws SqlFailure when that may not be. */
  #checked(given: ParsedStatement, asking: Actor, namespace: string): Acted {
    const { catalogue } = this.#host.engine.tables
    const acted = actedBy(given, asking, this.#targets, this.#request.address ?? '')
    const { statement } = acted.parsed
    if (acted.note !== null) checkOwned(statement, { catalogue, namespace })
    checkRights(acted.actor, statement, { catalogue, namespace })
    return acted
  }

  #call({ parsed, actor, note: acting }: Acted): StatementCall {
    const { catalogue } = this.#host.engine.tables
    const { address = '', isRootOpen = false, isSecure = false } = this.#request
    const about = { actor: actor.user, namespace: this.#namespace, address }
    const note = acting === null ? noteOf(parsed.statement, about) : encodeNote(acting)
    this.#user = actor.user
    return {
      parsed,
      parameters: this.#request.parameters,
      catalogue,
      namespace: this.#namespace,
      actor,
      settings: this.#settings,
      options: note === null ? this.#options : { ...this.#options, note },
      isRootOpen,
      isSecure,
      idempotency: this.#idempotencyOf(this.#at),
      worked: (ms) => {
        this.#workMs += ms
      },
      replayed: () => {
        this.#isReplay = true
      },
      rows: this.#request.rows,
    }
  }

  #idempotencyOf(statement: number): KvIdempotency | null {
    const { idempotency } = this.#request
    if (idempotency === null) return null
    if (statement === 0) return idempotency
    return { ...idempotency, key: Buffer.concat([idempotency.key, Buffer.from(`#${statement}`)]) }
  }

  #fail(failure: SqlFailure): void {
    this.#end({ kind: 'sql', failure })
  }

  /** `inner`: which statement of a transaction failed; where that is not said, the place of the mistake tells. */
  #end(ended: StatementError | null, inner?: number): void {
    const role = this.#actor?.role ?? 'user'
    const error = ended?.kind === 'sql' ? { ...ended, failure: toldTo(role, ended.failure) } : ended
    const place = error?.kind === 'sql' ? error.failure.at : -1
    const before = this.#statements.findLastIndex(({ statement }) => statement.at <= place)
    const failed = inner === undefined ? Math.max(this.#at, before) : this.#at + 1 + inner
    const statements = this.#statements.length
    const [isReplay, workMs] = [this.#isReplay, this.#workMs]
    const answer = { results: this.#results, users: this.#users, error, failed, statements, isReplay, workMs }
    const denial = denialOf(error, this.#options, this.#request.address ?? '')
    this.#endMarks(error, () => {
      if (denial === null) this.#done(answer)
      else this.#host.accounts.audit(denial, this.#options, () => this.#done(answer))
    })
  }
}

/** What users write must not end a node, whatever this program makes of it. */
export function errorOf(host: QueryHost, error: unknown): StatementError {
  if (error instanceof SqlFailure) return { kind: 'sql', failure: error }
  host.onBug(error as Error)
  return { kind: 'cluster', code: 'INTERNAL', detail: 'the statement was not begun' }
}
