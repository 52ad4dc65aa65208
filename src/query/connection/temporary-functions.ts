/** The statements that run PL/pgSQL (P26): DO, and CREATE, DROP and the call of a temporary function. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QuerySyntax, SelectSyntax, SourceSyntax } from '../../sql/parser/query-syntax.ts'
import { TEMPORARY_PREFIX } from '../../sql/parser/routines.ts'
import type { FunctionSource, RoutineAction, SessionSyntax } from '../../sql/parser/session-syntax.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { parseProgram } from '../../sql/plpgsql/parse-program.ts'
import type { PlProgram } from '../../sql/plpgsql/syntax.ts'
import type { Value } from '../../sql/types/value.ts'
import { Interpreter, SYNTAX_BYTES } from '../routines/interpreter.ts'
import { type Routine, RoutineRun } from '../routines/routine-run.ts'
import type { ActionCall } from './action-call.ts'
import { type ConnectionStatement, innerStatement } from './connection-state.ts'

type ActionOf<Kind> = Extract<RoutineAction, { kind: Kind }>
type FunctionCall = Extract<SourceSyntax, { kind: 'function' }>

/** What a function or parameter counts toward sqlFunctionsLength, besides its texts. */
const ENTRY_LENGTH = 64

/** A temporary function may only be the one source of a SELECT. It then runs once, before the query. */
export function asFunctionCall(parsed: ConnectionStatement): ConnectionStatement {
  const { statement } = parsed
  if (statement.kind !== 'select' || statement.query.body.kind !== 'select') return parsed
  const { from } = statement.query.body
  if (from?.kind !== 'function' || !from.name.startsWith(TEMPORARY_PREFIX)) return parsed
  if (from.args.length > 0 || from.hasOrdinality || from.types.length > 0) return parsed
  const action = { kind: 'call function', query: statement.query } as const
  return {
    ...parsed,
    statement: { kind: 'session', tag: 'SELECT', action, at: statement.at } satisfies SessionSyntax,
  }
}

export function performRoutine(action: RoutineAction, call: ActionCall): void {
  new RoutineRun(call, function* (run) {
    if (action.kind === 'call function') {
      const query = yield* callFunction(run, call.parsed, action.query)
      return () => call.replace(query)
    }
    if (action.kind === 'do')
      yield* new Interpreter(
        run,
        compile(run, { body: action.body, outputs: [] }),
        'inline_code_block',
      ).call()
    else if (run.state.session.isReadOnly) throw new SqlFailure('READ_ONLY', [call.tag])
    else if (action.kind === 'create function') yield* createFunction(run, action)
    else dropFunction(run, action)
    return () => call.complete(call.tag)
  }).start()
}

function compile(run: RoutineRun, { body, outputs }: FunctionSource): PlProgram {
  run.memory.take(SYNTAX_BYTES * body.length, 'The PL/pgSQL block')
  return parseProgram(body, outputs)
}

function* createFunction(run: RoutineRun, source: ActionOf<'create function'>): Routine {
  const { block } = run.state
  const { name, isReplace } = source
  if (!isReplace && block.functions.has(name)) throw new SqlFailure('FUNCTION_EXISTS', [name])
  // A copy does not keep the whole message in memory, as a part of its text would.
  const functions = new Map(block.functions).set(source.name, structuredClone(source))
  let length = 0
  for (const { body, outputs } of functions.values())
    length += outputs.reduce((sum, { type }) => sum + ENTRY_LENGTH + type.length, ENTRY_LENGTH + body.length)
  if (length > limits.sqlFunctionsLength) {
    const most = `${limits.sqlFunctionsLength} characters of temporary functions`
    throw new SqlFailure('CONNECTION_LIMIT', [most, 'sqlFunctionsLength'])
  }
  run.state.hold('functions', length)
  const program = compile(run, source)
  yield* new Interpreter(run, program, `${name}()`).declare(program.outputs)
  block.functions = functions
}

function dropFunction(run: RoutineRun, { name, ifExists }: ActionOf<'drop function'>): void {
  const { block } = run.state
  const functions = new Map(block.functions)
  const shown = `${TEMPORARY_PREFIX}${name}()`
  if (functions.delete(name)) block.functions = functions
  else if (!ifExists) throw new SqlFailure('UNKNOWN_QUALIFIED_FUNCTION', [shown])
  else
    run.notice({ severity: 'NOTICE', code: '00000', message: `function ${shown} does not exist, skipping` })
}

/** Returns the query with the function's results in place of its call. */
function* callFunction(
  run: RoutineRun,
  parsed: ConnectionStatement,
  query: QuerySyntax,
): Routine<ConnectionStatement> {
  const body = query.body as SelectSyntax
  const { name: written, alias, columns, at } = body.from as FunctionCall
  const name = written.slice(TEMPORARY_PREFIX.length)
  const source = run.state.block.functions.get(name)
  if (source === undefined) throw new SqlFailure('UNKNOWN_QUALIFIED_FUNCTION', [`${written}()`])
  let values = yield* new Interpreter(run, compile(run, source), `${name}()`).call()
  let names = source.outputs.map((output) => output.name)
  const [only] = values
  if (values.length === 1 && only?.type.kind === 'record') {
    // A single row is the result itself.
    const { fields } = only.type
    names = fields.map((field) => field.name)
    values = fields.map(({ type }, index) => ({
      type,
      value: (only.value as Value[] | null)?.[index] ?? null,
    }))
  }
  const row = innerStatement(`SELECT ${values.map((_, index) => `$${index + 1}`).join(', ')}`, values)
  const from: SourceSyntax = {
    kind: 'query',
    query: (row.statement as Extract<StatementSyntax, { kind: 'select' }>).query,
    isLateral: false,
    alias: alias || name,
    columns: [...columns, ...names.slice(columns.length).map((text) => ({ text, at }))],
    at,
  }
  const statement = { kind: 'select', query: { ...query, body: { ...body, from } }, at: query.at } as const
  return { ...parsed, statement, values, parameters: values.length }
}
