/**
 * PL/pgSQL interpreter (F5): the control flow of one call. It keeps its own stack of branches and loops, so a statement
 * that does not wait costs no generator. Only a block with exception handlers, which is a savepoint, recurses.
 */

import { roleOf } from '../../../api/actor.ts'
import { isAtLeast, type SqlRole } from '../../../engine/accounts/account.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { Suspension } from '../../../sql/expression/suspension.ts'
import { underCallCollation } from '../../../sql/expression-binder/collation.ts'
import { isCaught, STACKED_ITEMS } from '../../../sql/plpgsql/conditions.ts'
import type { PlAction, PlFor, PlLabel, PlStatement, PlTry, PlType } from '../../../sql/plpgsql/syntax.ts'
import { type SqlType, TEXT, UNKNOWN } from '../../../sql/types/sql-type.ts'
import type { Value } from '../../../sql/types/value.ts'
import { warning } from '../../runtime/reports.ts'
import type { RunningCall } from '../../runtime/running-statement.ts'
import { bytesOfReport, type Routine, RoutineError } from '../routine-run.ts'
import { closeCursor, fetchRow, openCursor } from './cursors.ts'
import { resolveDeclaredType } from './declared-types.ts'
import type { Evaluator } from './evaluator.ts'
import { type Iterations, iterationsOf } from './loops.ts'
import { checkAssertion, raise } from './messages.ts'
import type { RoutineResult } from './results.ts'
import { runSql } from './sql-statement.ts'
import { ANY_RECORD, MEMORY_OWNER } from './variables.ts'

type ActionOf<Kind extends PlAction['kind']> = PlAction & { readonly kind: Kind }

/** A statement that leaves the lists around it. */
type Jump = ActionOf<'exit' | 'continue' | 'while' | 'return'>

const BIGINT: SqlType = { kind: 'bigint' }
const UNSUPPORTED = '0A000'

/** An error that the program has raised itself says nothing about what the server supports. */
function isRefusal({ error }: RoutineError): boolean {
  return error.kind === 'sql' && error.failure.code !== 'RAISED'
}

/** A list of statements that is being executed. */
class OpenList {
  readonly outer: OpenList | null
  readonly body: readonly PlStatement[]
  /** The statement that it belongs to. */
  readonly position: string
  readonly label: PlLabel | null
  readonly iterations: Iterations | null
  /** The indexes of the next statement and of the next iteration. */
  next: number
  iteration = 0

  constructor(
    outer: OpenList | null,
    body: readonly PlStatement[],
    position: string,
    label: PlLabel | null,
    iterations: Iterations | null,
  ) {
    this.outer = outer
    this.body = body
    this.position = position
    this.label = label
    this.iterations = iterations
    this.next = iterations === null ? 0 : body.length
  }

  /** Starts the next iteration, if there is one. */
  repeats(): boolean {
    const { label, iterations } = this
    if (label?.isLoop !== true || (iterations !== null && this.iteration >= iterations.count)) return false
    iterations?.assign(this.iteration)
    this.iteration++
    this.next = 0
    return true
  }
}

export class Interpreter implements RunningCall {
  readonly #evaluator: Evaluator
  readonly #result: RoutineResult
  readonly #name: () => string
  /** The innermost list. */
  #list: OpenList | null = null
  #position = ''
  /** The jump that has not reached its target yet. */
  #jump: Jump | null = null
  #returned: Value | undefined
  /** The error whose handler is running. */
  #handled: RoutineError | null = null

  /** `name` is for the context of errors. */
  constructor(evaluator: Evaluator, result: RoutineResult, name: () => string) {
    this.#evaluator = evaluator
    this.#result = result
    this.#name = name
  }

  get context(): string {
    const { statementText } = this.#evaluator
    const own = `PL/pgSQL function ${this.#name()} ${this.#position}`.trimEnd()
    return statementText === '' ? own : `SQL statement "${statementText}"\n${own}`
  }

  get code(): object {
    return this.#evaluator.program
  }

  get role(): SqlRole {
    const { executor, session } = this.#evaluator.run
    return executor.routine?.actor.role ?? roleOf(session.principal)
  }

  *call(): Routine<Value> {
    const evaluator = this.#evaluator
    const { run, program } = evaluator
    run.shared.callStack.push(this)
    try {
      yield* this.#execute(program.body)
      // The last expression may have called pg_sleep().
      if (run.isDue()) yield* evaluator.pause()
      this.#position =
        this.#returned === undefined ? '' : "while casting return value to function's return type"
      return yield* evaluator.conversions.finish(() => this.#result.end(this.#returned))
    } catch (thrown) {
      throw this.#errorOf(thrown)
    } finally {
      run.shared.callStack.pop()
    }
  }

  *#execute(body: readonly PlStatement[]): Routine {
    const evaluator = this.#evaluator
    const base = this.#list
    this.#open(body)
    try {
      while (this.#list !== base) {
        try {
          const statement = this.#runUntilWait(base)
          if (statement === null) {
            if (this.#list !== base) yield* evaluator.pause()
          } else if (statement.operand === null) yield* this.#performWaiting(statement.action)
          else this.#perform(statement, yield* evaluator.value(statement.operand))
        } catch (thrown) {
          if (!(thrown instanceof Suspension)) throw thrown
          yield* thrown.rest
        }
      }
    } catch (thrown) {
      while (this.#list !== base) this.#drop()
      throw this.#errorOf(thrown)
    }
  }

  /** Returns the next statement that may have to wait, or null if the time slice or the list above `base` has ended. */
  #runUntilWait(base: OpenList | null): PlStatement | null {
    const evaluator = this.#evaluator
    const { run } = evaluator
    while (this.#list !== base) {
      if (this.#jump !== null) this.#unwind(this.#jump)
      else if (run.isDue()) break
      else {
        const statement = this.#nextStatement()
        if (statement === undefined) continue
        const value = statement.operand && evaluator.compute(statement.operand)
        if (value === undefined || !this.#perform(statement, value)) return statement
      }
    }
    return null
  }

  #nextStatement(): PlStatement | undefined {
    const list = this.#list as OpenList
    const { body } = list
    if (list.next >= body.length) {
      this.#position = list.position
      try {
        if (!list.repeats()) return void this.#close()
      } catch (thrown) {
        throw this.#evaluator.conversions.suspensionOf(thrown, list.repeats.bind(list))
      }
    }
    const statement = body[list.next++]
    if (statement !== undefined) this.#position = statement.position
    return statement
  }

  /** Returns false if the statement may have to wait. `value` is that of its operand. */
  #perform(statement: PlStatement, value: Value): boolean {
    try {
      if (statement.kind !== 'assign') return this.#performOther(statement, value)
      const { variables, type } = this.#evaluator
      variables.set((statement.action as ActionOf<'assign'>).target, type, value)
      return true
    } catch (thrown) {
      throw this.#evaluator.conversions.suspensionOf(thrown, this.#perform.bind(this, statement, value))
    }
  }

  /** It is separate so that assignments, the most frequent statements, can be inlined. */
  #performOther({ kind, operand, action }: PlStatement, value: Value): boolean {
    const evaluator = this.#evaluator
    switch (kind) {
      case 'if': {
        const { body, otherwise } = action as ActionOf<'if'>
        const branch = evaluator.holds(value) ? body : otherwise
        if (branch.length > 0) this.#open(branch)
        return true
      }
      case 'while':
        if (!evaluator.holds(value)) this.#jump = action as Jump
        return true
      case 'exit':
      case 'continue':
        if (operand === null || evaluator.holds(value)) this.#jump = action as Jump
        return true
      case 'return':
        this.#returned = value
        this.#jump = action as Jump
        return true
      case 'declare':
        this.#declare(action as ActionOf<'declare'>, operand === null ? UNKNOWN : evaluator.type, value)
        return true
      case 'block':
      case 'loop': {
        const { body, label } = action as ActionOf<'block'>
        this.#open(body, label)
        return true
      }
      case 'return next':
        this.#result.addNext(value)
        return true
      case 'diagnostics':
        this.#getDiagnostics(action as ActionOf<'diagnostics'>)
        return true
      case 'close':
        closeCursor(evaluator, (action as ActionOf<'close'>).cursor)
        return true
      case 'null':
        return true
      case 'raise again':
        throw this.#handledError('RAISE without parameters')
      case 'case not found':
        throw new SqlFailure('CASE_NOT_FOUND')
      default:
        return false
    }
  }

  #performWaiting(action: PlAction): Routine<unknown> {
    const evaluator = this.#evaluator
    switch (action.kind) {
      case 'sql':
      case 'perform':
        return runSql(evaluator, action)
      case 'raise':
        return raise(evaluator, action)
      case 'assert':
        return checkAssertion(evaluator, action)
      case 'return query':
        return this.#result.addQuery(action.query)
      case 'commit':
      case 'rollback':
        evaluator.around.forget()
        return evaluator.run.endTransaction(action.kind, action.isChained)
      case 'open':
        return openCursor(evaluator, action)
      case 'fetch':
        return fetchRow(evaluator, action)
      case 'try':
        return this.#try(action)
      default:
        return this.#openLoop(action as PlFor)
    }
  }

  *#openLoop(loop: PlFor): Routine {
    const iterations = yield* iterationsOf(this.#evaluator, loop)
    try {
      this.#evaluator.run.memory.take(iterations.bytes, MEMORY_OWNER)
    } catch (thrown) {
      iterations.end?.()
      throw thrown
    }
    this.#evaluator.run.slice.weigh?.(iterations.bytes)
    this.#open(loop.body, loop.label, iterations)
  }

  #open(
    body: readonly PlStatement[],
    label: PlLabel | null = null,
    iterations: Iterations | null = null,
  ): void {
    this.#list = new OpenList(this.#list, body, this.#position, label, iterations)
  }

  #close(): void {
    const { iterations } = this.#list as OpenList
    if (iterations !== null) this.#evaluator.setFound(iterations.count > 0)
    this.#drop()
  }

  #drop(): void {
    const { outer, iterations } = this.#list as OpenList
    if (iterations !== null) this.#evaluator.run.memory.take(-iterations.bytes, MEMORY_OWNER)
    iterations?.end?.()
    this.#list = outer
  }

  /** Leaves the innermost list, or continues it if it is the loop that the jump names. */
  #unwind(jump: Jump): void {
    const list = this.#list as OpenList
    const isTarget = jump.kind !== 'return' && list.label === jump.label
    if (isTarget && jump.kind === 'continue') list.next = list.body.length
    else this.#close()
    if (isTarget) this.#jump = null
  }

  #declare({ variable, type }: ActionOf<'declare'>, from: SqlType, value: Value): void {
    const { variables } = this.#evaluator
    variables.declare(variable, type === null ? from : this.#typeOf(type), null)
    variables.set({ variable, field: null }, from, value)
  }

  #typeOf(type: PlType): SqlType {
    const { variables, around, collation } = this.#evaluator
    if (type.kind === 'record') return ANY_RECORD
    if (type.kind === 'variable') return variables.declaredType(type.source)
    const declared = resolveDeclaredType(type, around.bindings)
    return type.kind === 'named' && !type.syntax.collation
      ? underCallCollation(declared, collation)
      : declared
  }

  /** If the statements fail, their changes are undone and their locks released. Variables keep their values. */
  *#try({ body, handlers, sqlstate, sqlerrm }: PlTry): Routine {
    const { run, variables, around } = this.#evaluator
    const outcome = yield* run.inSavepoint(this.#execute(body))
    if (!(outcome instanceof RoutineError)) return
    around.forget()
    const { code, message } = outcome.report
    const handler = handlers.find(({ states }) => states.some((state) => isCaught(state, code)))
    if (handler === undefined) throw outcome
    if (code === UNSUPPORTED && isRefusal(outcome) && !handler.states.includes(code))
      run.notice(warning(code, `WHEN OTHERS has caught the use of an unsupported feature: ${message}`))
    variables.declare(sqlstate, TEXT, code)
    variables.declare(sqlerrm, TEXT, message)
    const bytes = bytesOfReport(outcome.report)
    const outer = this.#handled
    run.memory.take(bytes, MEMORY_OWNER)
    run.slice.weigh?.(bytes)
    this.#handled = outcome
    try {
      yield* this.#execute(handler.body)
    } finally {
      this.#handled = outer
      run.memory.take(-bytes, MEMORY_OWNER)
    }
  }

  #getDiagnostics({ items }: ActionOf<'diagnostics'>): void {
    const { variables, rowCount } = this.#evaluator
    for (const [target, item] of items) {
      const field = STACKED_ITEMS.get(item)
      if (item === 'row_count') variables.set(target, BIGINT, rowCount)
      else if (field === undefined) variables.set(target, TEXT, this.#visibleContext())
      else variables.set(target, TEXT, `${this.#handledError('GET STACKED DIAGNOSTICS').report[field] ?? ''}`)
    }
  }

  #visibleContext(): string {
    const { callStack } = this.#evaluator.run.shared
    const calls = callStack.filter(({ role }) => isAtLeast(this.role, 'dba') || isAtLeast(this.role, role))
    return calls
      .map(({ context }) => context)
      .reverse()
      .join('\n')
  }

  #handledError(what: string): RoutineError {
    if (this.#handled === null) throw new SqlFailure('OUTSIDE_HANDLER', [what])
    return this.#handled
  }

  #errorOf(thrown: unknown): RoutineError {
    const error = this.#evaluator.run.errorOf(thrown, this.context)
    this.#evaluator.statementText = ''
    return error
  }
}
