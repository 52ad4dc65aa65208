/** The language `sql` (F5): runs the statements of a body, and converts the rows of the last one to the result. */

import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { type BoundStatement, bindStatement } from '../../sql/binder/bind-query.ts'
import type { NameRecorder } from '../../sql/binder/name-recorder.ts'
import type { SourceNames } from '../../sql/binder/source-names.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import { detached } from '../../sql/expression/compile.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ResolvedRoutine } from '../../sql/expression/routine-access.ts'
import { resultTypeOf } from '../../sql/expression-binder/bind-routine-call.ts'
import { inputsOf, type StatementInputs } from '../../sql/expression-binder/inputs.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import type { ExpressionSyntax } from '../../sql/parser/query-syntax.ts'
import { queryOf, walkSyntax } from '../../sql/parser/walk.ts'
import { DATA_STATEMENTS } from '../../sql/plpgsql/embedded-sql.ts'
import { type EmbeddedSql, SYNTAX_BYTES } from '../../sql/plpgsql/syntax.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import { signatureOf } from '../../sql/schema/routine-signature.ts'
import { typeOfOid } from '../../sql/types/postgres/builtin-types.ts'
import { isAnyRecord } from '../../sql/types/postgres/cast-rules.ts'
import type { RowType, SqlType } from '../../sql/types/sql-type.ts'
import { contentBytesOf, type Value } from '../../sql/types/value.ts'
import type { StatementCall } from '../call.ts'
import { schemasIn } from '../session/setting-table.ts'
import { checkRowStructure } from './plpgsql/conversions.ts'
import { Evaluator, rowTypeOf } from './plpgsql/evaluator.ts'
import type { Routine, RoutineRun } from './routine-run.ts'
import {
  fieldType,
  refuseTransactionControl,
  resultForm,
  type SqlRoutineBody,
  sqlBodyOf,
} from './sql-body.ts'

const MEMORY_OWNER = 'The SQL function'
/** The work of binding a statement, and a column of one of its sources, in expression nodes. */
const STATEMENT_NODES = 3
const COLUMN_NODES = 0.2
/** In a dump, a body has more nodes than were written: its casts are explicit, and its stars are expanded. */
const DUMP_GROWTH = 3

interface StatementRows {
  /** Null if the statement returns no rows. */
  readonly type: RowType | null
  readonly rows: readonly (readonly Value[])[]
}

export function* runSqlFunction(
  run: RoutineRun,
  routine: ResolvedRoutine,
  args: readonly Value[],
): Routine<Value> {
  const { definition, argumentTypes, resultType } = routine
  const { name, returnsSet } = definition
  let number = 0
  const context = (): string =>
    `SQL function "${name}" ${number === 0 ? 'during startup' : `statement ${number}`}`
  try {
    const body = sqlBodyOf(definition, argumentTypes, run.executor.definitions)
    const { statements } = body
    run.memory.take(SYNTAX_BYTES * definition.body.length, MEMORY_OWNER)
    for (const { parsed } of statements) refuseTransactionControl(parsed)
    const evaluator = new Evaluator(run, body)
    for (const variable of body.parameters)
      evaluator.variables.declare(
        variable,
        argumentTypes[variable.slot] as SqlType,
        args[variable.slot] as Value,
      )
    const wanted = resultType.kind === 'void' ? 0 : returnsSet ? Number.POSITIVE_INFINITY : 1
    let last: StatementRows = { type: null, rows: [] }
    for (const statement of statements)
      last = yield* rowsOf(evaluator, statement, ++number === statements.length ? wanted : 0)
    const values = wanted === 0 ? [] : yield* converted(evaluator, routine, last)
    return returnsSet ? values : (values[0] ?? null)
  } catch (thrown) {
    throw run.errorOf(thrown, context())
  }
}

function* rowsOf(
  evaluator: Evaluator<SqlRoutineBody>,
  sql: EmbeddedSql,
  limit: number,
): Routine<StatementRows> {
  const { run } = evaluator
  if (!evaluator.hasClosure(sql)) {
    const result = yield* evaluator.query({ kind: 'static', sql }, limit)
    run.memory.take(result.bytes, MEMORY_OWNER)
    return { type: result.columns && rowTypeOf(result, ''), rows: result.rows }
  }
  const value = yield* evaluator.value(sql)
  // The expression may have called pg_sleep().
  if (run.isDue()) yield* evaluator.pause()
  return { type: { kind: 'record', fields: [{ name: '', type: evaluator.type }] }, rows: [[detached(value)]] }
}

function* converted(
  evaluator: Evaluator<SqlRoutineBody>,
  { definition, resultType }: ResolvedRoutine,
  { type, rows }: StatementRows,
): Routine<readonly Value[]> {
  const { run, conversions } = evaluator
  // A caller that does not know the fields of a record asks for its text or JSON.
  const declared =
    resultType.kind === 'text' || resultType.kind === 'json' ? typeOfOid(definition.typeOid) : null
  const form = resultForm(type?.fields ?? null, declared ?? resultType, definition.isProcedure)
  const from = (form === 'row' ? type : type?.fields[0]?.type) as SqlType
  if (
    form === 'column' &&
    from.kind === 'record' &&
    !isAnyRecord(from) &&
    resultType.kind === 'record' &&
    resultType.named === undefined
  )
    checkRowStructure(from, resultType, 'function return row and query-specified return row do not match')
  const values: Value[] = []
  for (const row of rows) {
    const given = form === 'row' ? row : (row[0] as Value)
    const value = yield* conversions.finish(() => conversions.convert(given, from, resultType))
    if (value !== given) run.memory.take(contentBytesOf(value), MEMORY_OWNER)
    values.push(value)
    if (run.isDue()) yield* evaluator.pause()
  }
  return values
}

/** Binds the queries and writes of a new body. With polymorphic arguments, it can only be parsed. Throws SqlFailure. */
export function* checkSqlBody(
  call: StatementCall,
  routine: RoutineDefinition,
  observer?: NameRecorder,
): Pauses {
  const { definitions, namespace, actor, executor } = call
  const signature = signatureOf(definitions, routine)
  const types = signature.inputs.flatMap(({ type }) => (type.kind === 'pseudo' ? [] : type))
  const { statements } = sqlBodyOf(routine, types, definitions)
  if (types.length < signature.inputs.length) return
  const path =
    routine.bodyForm === 'string' ? routine.settings.find(({ name }) => name === 'search_path') : undefined
  const environment = path
    ? { ...call.environment, searchPath: schemasIn(path.value, actor.user), withheldPath: undefined }
    : call.environment
  // The statements share one limit, because the caller may not pause between them.
  const meter = new QueryMeter()
  let columns: RowType['fields'] | null = null
  const isChecked = call.session.setting('check_function_bodies') === 'on'
  const mostNodes = limits.sqlRoutineNodes * (isChecked ? 1 : DUMP_GROWTH)
  let nodes = 0
  const onSource = (_syntax: unknown, names: SourceNames): void => {
    nodes += COLUMN_NODES * names.columns().length
  }
  for (const { parsed, references } of statements) {
    yield 'again'
    if (nodes > mostNodes) {
      // Only an unquoted body must be bound before it runs.
      if (routine.bodyForm === 'string') return
      throw new SqlFailure('SCHEMA_LIMIT', [
        'expression nodes in BEGIN ATOMIC',
        `${mostNodes}`,
        'sqlRoutineNodes',
      ])
    }
    const { statement, literals } = parsed
    columns = null
    if (!DATA_STATEMENTS.has(statement.kind)) {
      if (routine.bodyForm === 'string') continue
      if (statement.kind === 'unsupported') throw notSupported(statement.what, statement.hint)
      throw notSupported(`${statement.kind.toUpperCase()} in an unquoted function body`)
    }
    executor.authorizeNames({ actor, parsed }, { definitions, environment, namespace })
    const values = references.map(({ variable, field }) => ({
      type: fieldType(types[variable.slot], field) as SqlType,
      value: null,
    }))
    const inputs = inputsOf(literals, values, meter, environment, definitions)
    const context = {
      definitions,
      namespace,
      rowsOf: () => 0,
      isNeverRun: true,
      onSource,
      ...(observer && { observer, onGroupedByKey: observer.onGroupedByKey }),
    }
    const bind = (given: StatementInputs): BoundStatement =>
      bindStatement(queryOf(statement), { ...context, inputs: given })
    const { query } = observer?.record(statement, inputs, bind) ?? bind(inputs)
    if (observer !== undefined) recordParameters(statement, references, types, observer)
    nodes += STATEMENT_NODES + inputs.bound.nodes
    if (statement.kind === 'select' || query.columns.length > 0) columns = query.columns
  }
  const result = resultTypeOf(routine, signature, (type) => type as SqlType)
  // A dump can have a body whose result type has gained a field. As in PostgreSQL, only its calls fail.
  if (isChecked && result.kind !== 'void') resultForm(columns, result, routine.isProcedure)
}

/** Records the names for which the binder has found no column, and which therefore mean parameters. */
function recordParameters(
  statement: object,
  references: EmbeddedSql['references'],
  types: readonly SqlType[],
  recorder: NameRecorder,
): void {
  walkSyntax(statement, null, (node) => {
    const syntax = node as ExpressionSyntax
    if (syntax.kind !== 'parameter' || !syntax.variable || recorder.boundOf(syntax)?.kind !== 'value')
      return null
    const { variable, field } = must(references[syntax.number - 1], 'parameter')
    recorder.reference({ kind: 'parameter', at: syntax.at, oid: 0, number: variable.slot + 1 })
    if (field !== null) recorder.fields(syntax.at, types[variable.slot], field)
    return null
  })
}
