/** Evaluator: runs the expressions and SQL statements of one call of a PL/pgSQL routine with its variables. */

import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { Expression } from '../../../sql/expression/expression.ts'
import { RowCalls } from '../../../sql/expression/suspension.ts'
import type { TypedValue } from '../../../sql/expression-binder/inputs.ts'
import type { ExpressionSyntax } from '../../../sql/parser/query-syntax.ts'
import type { ParsedStatement } from '../../../sql/parser/syntax.ts'
import { type EmbeddedSql, type PlProgram, type PlQuery, SYNTAX_BYTES } from '../../../sql/plpgsql/syntax.ts'
import {
  BOOLEAN,
  type Collation,
  type RowType,
  type SqlType,
  TEXT,
  UNKNOWN,
  withCollation,
} from '../../../sql/types/sql-type.ts'
import { contentBytesOf, shortened, type Value } from '../../../sql/types/value.ts'
import { parseMessage } from '../../parse-message.ts'
import { cached } from '../../runtime/cached.ts'
import { type InnerResult, type Routine, type RoutineRun, VALUE_BYTES } from '../routine-run.ts'
import { countBinding, type ExpressionSite, Surroundings } from './bindings.ts'
import { type Closure, type CompiledExpression, compileExpression, findClosure } from './closures.ts'
import { Conversions } from './conversions.ts'
import { ReturnedRecords } from './returned-records.ts'
import { bytesOfType, MEMORY_OWNER, Variables } from './variables.ts'

/** One trigger function can serve many tables, whose rows differ in type. */
const CLOSURES_MAX = 128
const NO_CLOSURES: readonly Closure[] = []
const NOTHING: InnerResult = { columns: null, rows: [], count: 0, bytes: 0 }

export interface PlResult extends InnerResult {
  readonly parameters: readonly TypedValue[]
}

export class Evaluator<Program extends Pick<PlProgram, 'slots' | 'found'> = PlProgram> {
  readonly run: RoutineRun
  readonly program: Program
  readonly around: Surroundings
  readonly conversions: Conversions
  readonly variables: Variables
  /** The type of the value that was evaluated last. */
  type: SqlType = UNKNOWN
  /** That of the arguments, which variables have unless they declare one. */
  collation: Collation | undefined
  rowCount = 0
  /** The text of the SQL statement that is running or has failed; otherwise ''. */
  statementText = ''

  constructor(run: RoutineRun, program: Program) {
    this.run = run
    this.program = program
    this.around = new Surroundings(run)
    this.conversions = new Conversions(this.around)
    this.variables = new Variables(program.slots, run, this.conversions)
    this.setFound(false)
  }

  setFound(value: boolean): void {
    this.variables.declare(this.program.found, BOOLEAN, value)
  }

  /** Returns undefined, and has evaluated nothing, if the expression may have to wait. */
  compute(sql: EmbeddedSql): Value | undefined {
    const site = this.#siteOf(sql)
    const { code } = site
    if (code === null || code.mayPause || !this.#hasIds(code)) return undefined
    return this.#evaluate(code, site)
  }

  /** Whether value() needs no statement for it. */
  hasClosure(sql: EmbeddedSql): boolean {
    return this.#siteOf(sql).code !== null
  }

  #evaluate(code: CompiledExpression, site: ExpressionSite): Value {
    if (!code.isCheap) site.context.beginRow()
    this.type = code.type
    return code.evaluate(this.variables, site)
  }

  /** If the node has too few ids left, a statement reserves more. */
  #hasIds({ isVolatile }: CompiledExpression): boolean {
    return !isVolatile || this.run.reads.ids.isPrepared
  }

  #siteOf(sql: EmbeddedSql): ExpressionSite {
    const known = this.around.sites[sql.index]
    return known !== undefined && known.typeChanges === this.variables.typeChanges
      ? known
      : this.#newSite(sql)
  }

  #newSite(sql: EmbeddedSql): ExpressionSite {
    const { variables, around } = this
    const { typeChanges } = variables
    const { expression } = sql
    const closure =
      expression &&
      (findClosure(around.bindings.closures.get(sql) ?? NO_CLOSURES, variables.types) ??
        this.#compile(sql, expression))
    const code = closure?.code ?? null
    const site = { values: code?.literals ?? [], context: around.context, code, typeChanges }
    around.sites[sql.index] = site
    return site
  }

  /** F4: the expression is evaluated again after each routine that has paused. */
  *#callRoutines(code: CompiledExpression, site: ExpressionSite): Routine<Value> {
    const { run, variables } = this
    const calls = new RowCalls({ frame: site, slice: run.slice, ready: run.ready, batchMemory: run.memory })
    this.around.forget()
    variables.calls = calls
    try {
      return yield* calls.finish(() => this.#evaluate(code, site))
    } finally {
      variables.calls = undefined
    }
  }

  #compile(sql: EmbeddedSql, syntax: ExpressionSyntax): Closure {
    const { variables } = this
    const { bindings } = this.around
    const { references } = sql
    const parsed = sql.parsed as ParsedStatement
    const columns = references.map(
      (reference): Expression => ({ kind: 'column', ...variables.columnOf(reference) }),
    )
    const code = compileExpression(syntax, parsed, columns, sql.target, () =>
      this.run.executor.callOf({ ...parsed, values: [] }),
    )
    const slots = [...new Set(references.map(({ variable }) => variable.slot))]
    const closure = { slots, types: slots.map((slot) => variables.types[slot] as SqlType), code }
    const bytes = closure.types.reduce((sum, type) => sum + bytesOfType(type), code?.bytes ?? 0)
    countBinding(bytes)
    this.run.slice.weigh?.(SYNTAX_BYTES * parsed.text.length + bytes)
    bindings.closures.set(sql, [closure, ...(bindings.closures.get(sql) ?? []).slice(0, CLOSURES_MAX - 1)])
    return closure
  }

  *value(sql: EmbeddedSql): Routine<Value> {
    if (this.run.isDue()) yield* this.pause()
    const site = this.#siteOf(sql)
    const { code } = site
    if (code !== null && this.#hasIds(code))
      return code.mayPause ? yield* this.#callRoutines(code, site) : this.#evaluate(code, site)
    const { columns, rows, count } = yield* this.#static(sql, 1, false)
    const column = columns?.length === 1 ? columns[0] : undefined
    if (column === undefined)
      throw new SqlFailure('ROUTINE_SYNTAX', [`query returned ${columns?.length} columns`])
    if (count > 1) throw new SqlFailure('SEVERAL_VALUES')
    this.type = column.type
    return rows[0]?.[0] ?? null
  }

  pause(): Routine {
    this.around.forget()
    return this.run.pause()
  }

  /** `what` names the value in the error for NULL. */
  *required(sql: EmbeddedSql, type: SqlType, what: string): Routine<Value> {
    const value = yield* this.value(sql)
    if (value === null) throw new SqlFailure('NULL_IN_ROUTINE', [what])
    return this.conversions.convert(value, this.type, type)
  }

  /** Whether the value that was evaluated last is true. */
  holds(value: Value): boolean {
    return typeof value === 'boolean' ? value : this.conversions.convert(value, this.type, BOOLEAN) === true
  }

  /** Keeps the first `limit` rows, whose memory the caller must count. */
  query(query: PlQuery, limit: number): Routine<PlResult> {
    return query.kind === 'static' ? this.#static(query.sql, limit, true) : this.#dynamic(query, limit)
  }

  *#dynamic(query: Extract<PlQuery, { kind: 'dynamic' }>, limit: number): Routine<PlResult> {
    const { memory } = this.run
    let held = 0
    const hold = (bytes: number): void => {
      memory.take(bytes, MEMORY_OWNER)
      this.run.slice.weigh?.(bytes)
      held += bytes
    }
    try {
      const text = (yield* this.required(query.text, TEXT, 'query string argument of EXECUTE')) as string
      hold(SYNTAX_BYTES * Math.min(text.length, limits.sqlDefinitionBytes))
      const statements = parseMessage(text)
      const parameters: TypedValue[] = []
      for (const expression of query.using) {
        const value = yield* this.value(expression)
        hold(VALUE_BYTES + contentBytesOf(value))
        // As in PostgreSQL, a parameter has only the collation of its type.
        parameters.push({ type: this.type.domain ? this.type : withCollation(this.type, undefined), value })
      }
      let result = { ...NOTHING, parameters } as PlResult
      for (const parsed of statements) result = yield* this.#execute(parsed, parameters, limit, true)
      return result
    } finally {
      memory.take(-held, MEMORY_OWNER)
    }
  }

  #static({ parsed, references }: EmbeddedSql, limit: number, isShown: boolean): Routine<PlResult> {
    if (parsed instanceof SqlFailure) throw parsed
    const values = references.map((reference) => this.variables.get(reference))
    return this.#execute(parsed, values, limit, isShown)
  }

  *#execute(
    parsed: ParsedStatement,
    values: readonly TypedValue[],
    limit: number,
    isShown: boolean,
  ): Routine<PlResult> {
    const { statement, text, literals, parameters } = parsed
    if (parameters > values.length) throw new SqlFailure('NO_PARAMETER', [`$${parameters}`])
    this.around.forget()
    if (isShown) this.statementText = shortened(text)
    const { run } = this
    const outer = run.shared.records
    const records = limit > 0 ? new ReturnedRecords(run) : null
    run.shared.records = records
    try {
      const result = yield* run.execute({ statement, text, literals, parameters, values }, limit)
      const { columns, rows, count, bytes } = records === null ? result : yield* records.restore(result)
      this.statementText = ''
      return { columns, rows, count, bytes, parameters: values }
    } finally {
      run.shared.records = outer
      records?.release()
    }
  }
}

const rowOfColumns = cached(
  (columns: RowType['fields']): RowType => ({
    kind: 'record',
    fields: columns.map(({ name, type }) => ({ name, type })),
  }),
)

/** `what` needs the rows. A cached plan always gives the same object, so closures recognize it. Throws SqlFailure. */
export function rowTypeOf({ columns }: Pick<InnerResult, 'columns'>, what: string): RowType {
  if (columns === null)
    throw new SqlFailure('ROUTINE_SYNTAX', [`${what} used with a command that cannot return data`])
  return rowOfColumns(columns)
}
