/**
 * PL/pgSQL interpreter (P26). It runs at the gateway node, so replicas see only the commit of what a block has done.
 * Every expression is a SELECT, and a block with exception handlers is a savepoint.
 */

import { actorOf } from '../../api/actor.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TypedValue } from '../../sql/expression-binder/inputs.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type { FunctionSource } from '../../sql/parser/session-syntax.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { isCaught, SQLSTATE_FORM, STACKED_ITEMS, stateOfCondition } from '../../sql/plpgsql/conditions.ts'
import { DATA_STATEMENTS } from '../../sql/plpgsql/embedded-sql.ts'
import { parseProgram } from '../../sql/plpgsql/parse-program.ts'
import type {
  EmbeddedSql,
  PlAction,
  PlBlock,
  PlDeclaration,
  PlLoop,
  PlProgram,
  PlQuery,
  PlRaise,
  PlStatement,
  PlType,
} from '../../sql/plpgsql/syntax.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import { withoutModifiers } from '../../sql/types/postgres/cast-rules.ts'
import { postgresText } from '../../sql/types/postgres/text-form.ts'
import { BOOLEAN, type SqlType, TEXT } from '../../sql/types/sql-type.ts'
import { contentBytesOf, type Value } from '../../sql/types/value.ts'
import { mayRead, mayReadView } from '../authorization.ts'
import { parseMessage } from '../parse-message.ts'
import { bytesOfSettings } from '../session/transaction-block.ts'
import {
  bytesOfReport,
  type InnerResult,
  type Routine,
  RoutineError,
  type RoutineRun,
  VALUE_BYTES,
} from './routine-run.ts'
import { Variables } from './variables.ts'

/** How a statement ends. */
type Flow = 'next' | 'return' | 'exit' | 'continue'

const INT: SqlType = { kind: 'int' }
const NOTHING: InnerResult = { columns: null, rows: [], count: 0, bytes: 0 }
const OWNER = 'The PL/pgSQL block'
/** The memory of a syntax tree for each character of its text. */
const SYNTAX_BYTES = 48

export class Interpreter {
  readonly #run: RoutineRun
  readonly #program: PlProgram
  readonly #name: string
  readonly #variables: Variables
  /** The errors whose handlers are running, the innermost one last. */
  readonly #handled: RoutineError[] = []
  #rowCount = 0

  /** `name` is for the context of errors. */
  constructor(run: RoutineRun, program: PlProgram, name: string) {
    this.#run = run
    this.#program = program
    this.#name = name
    this.#variables = new Variables(run)
  }

  /** Returns the values of the OUT parameters. */
  *call(): Routine<TypedValue[]> {
    const { found, outputs, block } = this.#program
    this.#variables.declare(found, BOOLEAN, { type: BOOLEAN, value: false })
    for (const { variable, type } of outputs) {
      const declared = yield* this.#type(type)
      // As in PostgreSQL, a parameter has no length or precision.
      const isRow = declared === null || declared.kind === 'record'
      this.#variables.declare(variable, isRow ? declared : withoutModifiers(declared), null)
    }
    yield* this.#statements([block])
    return outputs.map(({ variable }) => this.#variables.get({ variable, field: null }))
  }

  *declare(declarations: readonly PlDeclaration[]): Routine {
    for (const { variable, type, initial } of declarations)
      this.#variables.declare(variable, yield* this.#type(type), initial && (yield* this.#value(initial)))
  }

  *#type(type: PlType): Routine<SqlType | null> {
    if (type.kind === 'record') return null
    if (type.kind === 'named') {
      const isRow = this.#isRowType(type.name)
      return yield* this.#type(
        isRow ? { kind: 'row', query: type.row } : { kind: 'column', query: type.column },
      )
    }
    const fields = ((yield* this.#static(type.query, 0)).columns ?? []).map(({ name, type }) => ({
      name,
      type,
    }))
    return type.kind === 'row' ? { kind: 'record', fields } : (fields[0]?.type ?? TEXT)
  }

  /** Q12: the name of a hidden table must fail like any unknown type. */
  #isRowType(name: QualifiedName): boolean {
    const { resolution, session } = this.#run.executor
    const found = lookUpRelation(resolution, name)
    const role = actorOf(session.principal)?.role ?? 'user'
    if (found === null || role !== 'user') return found !== null
    return isTable(found)
      ? mayRead(role, found)
      : found.kind === 'view' && mayReadView(role, resolution.definitions, found)
  }

  *#statements(statements: readonly PlStatement[]): Routine<Flow> {
    yield* this.#run.pause()
    for (const statement of statements) {
      try {
        const flow = yield* this.#statement(statement)
        if (flow !== 'next') return flow
      } catch (thrown) {
        throw this.#run.errorOf(thrown, `PL/pgSQL function ${this.#name} line ${statement.line}`)
      }
    }
    return 'next'
  }

  *#statement(statement: PlAction): Routine<Flow> {
    switch (statement.kind) {
      case 'null':
        return 'next'
      case 'return':
        return 'return'
      case 'exit':
      case 'continue':
        return (yield* this.#holds(statement.condition)) ? statement.kind : 'next'
      case 'block':
        return yield* this.#block(statement)
      case 'if':
        for (const { condition, body } of statement.branches)
          if (yield* this.#holds(condition)) return yield* this.#statements(body)
        return 'next'
      case 'assign':
        this.#variables.set(statement.target, yield* this.#value(statement.value))
        return 'next'
      case 'sql':
      case 'perform':
        yield* this.#sql(statement)
        return 'next'
      case 'raise':
        yield* this.#raise(statement)
        return 'next'
      case 'raise again':
        throw this.#handledError('RAISE without parameters')
      case 'diagnostics':
        for (const [target, item] of statement.items) {
          const field = STACKED_ITEMS.get(item)
          const value = field
            ? (this.#handledError('GET STACKED DIAGNOSTICS').report[field] ?? '')
            : this.#rowCount
          this.#variables.set(target, { type: TEXT, value: `${value}` })
        }
        return 'next'
      default:
        return yield* this.#loop(statement)
    }
  }

  *#block({ declarations, body, handlers, sqlstate, sqlerrm }: PlBlock): Routine<Flow> {
    yield* this.declare(declarations)
    if (handlers.length === 0) return yield* this.#statements(body)
    const outcome = yield* this.#inSavepoint(body)
    if (!(outcome instanceof RoutineError)) return outcome
    const { code, message } = outcome.report
    const handler = handlers.find(({ states }) => states.some((state) => isCaught(state, code)))
    if (handler === undefined) throw outcome
    this.#variables.declare(sqlstate, TEXT, { type: TEXT, value: code })
    this.#variables.declare(sqlerrm, TEXT, { type: TEXT, value: message })
    const bytes = bytesOfReport(outcome.report)
    this.#run.memory.take(bytes, OWNER)
    this.#handled.push(outcome)
    try {
      return yield* this.#statements(handler.body)
    } finally {
      this.#handled.pop()
      this.#run.memory.take(-bytes, OWNER)
    }
  }

  /** If the statements fail, their changes are undone and their locks released. Variables keep their values. */
  *#inSavepoint(body: readonly PlStatement[]): Routine<Flow | RoutineError> {
    const run = this.#run
    const { session, memory } = run
    const { hasSavepoints } = session
    const transaction = must(session.transaction, 'transaction of a routine')
    const settings = session.saveSettings()
    const bytes = bytesOfSettings(settings)
    memory.take(bytes, OWNER)
    const savepoint = transaction.savepoint()
    session.hasSavepoints = true
    try {
      return yield* this.#statements(body)
    } catch (thrown) {
      const error = run.errorOf(thrown)
      // The whole statement fails, and its caller rolls back.
      if (!error.isCatchable) throw error
      if (!transaction.canRestore(savepoint.state)) throw new SqlFailure('SAVEPOINT_STAGED')
      session.restoreSettings(settings)
      let isReleased = false
      transaction.rollBackTo(savepoint, () => {
        isReleased = true
        run.wake()
      })
      while (!isReleased) yield* run.pause('waiting')
      return error
    } finally {
      session.restoreModes(settings)
      session.hasSavepoints = hasSavepoints
      transaction.releaseSavepoint(savepoint)
      memory.take(-bytes, OWNER)
    }
  }

  #handledError(what: string): RoutineError {
    const error = this.#handled.at(-1)
    if (error === undefined) throw new SqlFailure('OUTSIDE_HANDLER', [what])
    return error
  }

  *#loop(loop: PlLoop): Routine<Flow> {
    const variables = this.#variables
    if (loop.kind === 'while') {
      while (yield* this.#holds(loop.condition)) {
        const flow = yield* this.#statements(loop.body)
        if (flow === 'return' || flow === 'exit') return flow === 'exit' ? 'next' : flow
      }
      return 'next'
    }
    if (loop.kind === 'for range') {
      const from = (yield* this.#required(loop.from, INT, 'lower bound of FOR loop')) as number
      const to = (yield* this.#required(loop.to, INT, 'upper bound of FOR loop')) as number
      const assign = (at: number): void =>
        variables.declare(loop.variable, INT, { type: INT, value: from + at })
      return yield* this.#repeat(loop, to - from + 1, 0, assign)
    }
    if (loop.kind === 'foreach') {
      const { type, value } = yield* this.#value(loop.array)
      if (value === null) throw new SqlFailure('NULL_IN_ROUTINE', ['FOREACH expression'])
      if (type.kind !== 'array')
        throw new SqlFailure('ROUTINE_TYPE', ['FOREACH expression must yield an array'])
      const items = value as readonly Value[]
      const assign = (at: number): void =>
        variables.set(loop.target, { type: type.element, value: items[at] ?? null })
      return yield* this.#repeat(loop, items.length, contentBytesOf(value), assign)
    }
    // The rows are read beforehand, so the body may change or drop what they come from.
    const { columns, rows, bytes } = yield* this.#query(loop.query, Number.POSITIVE_INFINITY)
    if (columns === null)
      throw new SqlFailure('ROUTINE_SYNTAX', ['FOR used with a command that cannot return data'])
    if (rows.length === 0) variables.setRow(loop.targets, columns)
    return yield* this.#repeat(loop, rows.length, bytes, (at) =>
      variables.setRow(loop.targets, columns, rows[at]),
    )
  }

  /** `bytes` is the memory of what the loop goes through. */
  *#repeat({ body }: PlLoop, count: number, bytes: number, assign: (at: number) => void): Routine<Flow> {
    this.#run.memory.take(bytes, OWNER)
    try {
      for (let at = 0; at < count; at++) {
        assign(at)
        const flow = yield* this.#statements(body)
        if (flow === 'return') return flow
        if (flow === 'exit') break
      }
    } finally {
      this.#run.memory.take(-bytes, OWNER)
    }
    this.#setFound(count > 0)
    return 'next'
  }

  *#sql({ kind, query, targets, isStrict }: Extract<PlAction, { kind: 'sql' | 'perform' }>): Routine {
    const { columns, rows, count } = yield* this.#query(query, targets.length > 0 ? 1 : 0)
    const parsed = query.kind === 'static' ? (query.sql.parsed as ParsedStatement) : null
    const command = parsed?.statement.kind ?? ''
    this.#rowCount = command === 'select' && targets.length > 0 ? Math.min(count, 1) : count
    if (DATA_STATEMENTS.has(command)) this.#setFound(count > 0)
    if (targets.length === 0) {
      if (columns === null || kind === 'perform' || parsed === null) return
      throw new SqlFailure('ROUTINE_SYNTAX', ['query has no destination for result data'])
    }
    if (columns === null)
      throw new SqlFailure('ROUTINE_SYNTAX', ['INTO used with a command that cannot return data'])
    if (isStrict && count === 0) throw new SqlFailure('NO_DATA_FOUND')
    if (count > 1 && (isStrict || (parsed !== null && command !== 'select')))
      throw new SqlFailure('SEVERAL_ROWS_FOUND')
    this.#variables.setRow(targets, columns, rows[0])
  }

  *#raise({ level, condition, parts, args, options }: PlRaise): Routine {
    const { timeZone, intervalStyle } = this.#run.session
    let length = 0
    const printed = ({ type, value }: TypedValue): string => {
      const text = value === null ? '<NULL>' : postgresText(value, type, timeZone, intervalStyle)
      length += text.length
      if (length <= limits.sqlBytes) return text
      throw new SqlFailure('QUERY_TOO_LARGE', ['The message of RAISE', `${limits.sqlBytes}`])
    }
    let text = parts?.[0]
    for (const [at, arg] of args.entries()) text += printed(yield* this.#value(arg)) + parts?.[at + 1]
    const given: Record<string, string> = {}
    for (const [name, option] of options) {
      const value = yield* this.#value(option)
      if (value.value === null) throw new SqlFailure('NULL_IN_ROUTINE', ['RAISE statement option'])
      given[name] = printed(value)
    }
    const { errcode, ...fields } = given
    const named = errcode === undefined || SQLSTATE_FORM.test(errcode) ? errcode : stateOfCondition(errcode)
    const code = named ?? condition?.[1] ?? { exception: 'P0001', warning: '01000' }[level] ?? '00000'
    const report = { code, message: text ?? errcode ?? condition?.[0] ?? code, ...fields }
    if (level === 'exception') {
      const failure = new SqlFailure('RAISED', [report.message, fields.hint ?? ''])
      throw new RoutineError({ kind: 'sql', failure }, true, { severity: 'ERROR', ...report })
    }
    this.#run.notice({ severity: level.toUpperCase() as ErrorReport['severity'], ...report })
  }

  #setFound(value: boolean): void {
    this.#variables.set({ variable: this.#program.found, field: null }, { type: BOOLEAN, value })
  }

  *#holds(condition: EmbeddedSql | null): Routine<boolean> {
    return condition === null || this.#variables.convert(yield* this.#value(condition), BOOLEAN) === true
  }

  *#required(expression: EmbeddedSql, type: SqlType, what: string): Routine<Value> {
    const value = this.#variables.convert(yield* this.#value(expression), type)
    if (value === null) throw new SqlFailure('NULL_IN_ROUTINE', [what])
    return value
  }

  *#value(expression: EmbeddedSql): Routine<TypedValue> {
    const { columns, rows, count } = yield* this.#static(expression, 1)
    const column = columns?.length === 1 ? columns[0] : undefined
    if (column === undefined)
      throw new SqlFailure('ROUTINE_SYNTAX', [`query returned ${columns?.length} columns`])
    if (count > 1) throw new SqlFailure('SEVERAL_VALUES')
    return { type: column.type, value: rows[0]?.[0] ?? null }
  }

  *#query(query: PlQuery, limit: number): Routine<InnerResult> {
    if (query.kind === 'static') return yield* this.#static(query.sql, limit)
    const { memory } = this.#run
    let held = 0
    const hold = (bytes: number): void => {
      memory.take(bytes, OWNER)
      held += bytes
    }
    try {
      const text = (yield* this.#required(query.text, TEXT, 'query string argument of EXECUTE')) as string
      const statements = parseMessage(text)
      hold(SYNTAX_BYTES * text.length)
      const values: TypedValue[] = []
      for (const expression of query.using) {
        const value = yield* this.#value(expression)
        hold(VALUE_BYTES + contentBytesOf(value.value))
        values.push(value)
      }
      let result = NOTHING
      for (const parsed of statements) result = yield* this.#execute(parsed, values, limit)
      return result
    } finally {
      memory.take(-held, OWNER)
    }
  }

  #static({ parsed, references }: EmbeddedSql, limit: number): Routine<InnerResult> {
    if (parsed instanceof SqlFailure) throw parsed
    const values = references.map((reference) => this.#variables.get(reference))
    return this.#execute(parsed, values, limit)
  }

  #execute(parsed: ParsedStatement, values: readonly TypedValue[], limit: number): Routine<InnerResult> {
    if (parsed.parameters > values.length) throw new SqlFailure('NO_PARAMETER', [`$${parsed.parameters}`])
    return this.#run.execute({ ...parsed, values }, limit)
  }
}

/** Throws SqlFailure. */
export function compileRoutine(run: RoutineRun, { body, outputs }: FunctionSource): PlProgram {
  run.memory.take(SYNTAX_BYTES * body.length, OWNER)
  return parseProgram(body, outputs)
}
