/** Temporary functions (P26): CREATE FUNCTION, DROP FUNCTION and their calls. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { parseTypeName } from '../../sql/parser/name-text.ts'
import type { QuerySyntax, SelectSyntax, SourceSyntax } from '../../sql/parser/query-syntax.ts'
import { TEMPORARY_PREFIX } from '../../sql/parser/routines.ts'
import type { FunctionSource } from '../../sql/parser/session-syntax.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { programOf } from '../../sql/plpgsql/programs.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import { withoutModifiers } from '../../sql/types/postgres/cast-rules.ts'
import type { Value } from '../../sql/types/value.ts'
import type { StatementCall, SyntaxOf } from '../call.ts'
import { bindingsOf } from '../routines/plpgsql/bindings.ts'
import { resolveDeclaredType } from '../routines/plpgsql/declared-types.ts'
import { runPlpgsql } from '../routines/plpgsql/language.ts'
import type { Routine, RoutineRun } from '../routines/routine-run.ts'
import { type ActionCall, startRoutine } from './action-call.ts'
import { type ConnectionState, type ConnectionStatement, innerStatement } from './connection-state.ts'

type FunctionCall = Extract<SourceSyntax, { kind: 'function' }>

/** What a function or parameter counts toward sqlFunctionsLength, besides its texts. */
const ENTRY_LENGTH = 64

/** A temporary function may only be the one source of a SELECT. It then runs once, before the query. */
export function asFunctionCall(parsed: ConnectionStatement): ConnectionStatement {
  const { statement } = parsed
  if (statement.kind !== 'select' || statement.query.body.kind !== 'select') return parsed
  const { from } = statement.query.body
  if (from?.kind !== 'function' || from.calls[0]?.call.schema !== 'pg_temp') return parsed
  if (from.calls[0].call.args.length > 0 || from.hasOrdinality) return parsed
  return { ...parsed, statement: { kind: 'call function', query: statement.query, at: statement.at } }
}

export function performFunctionAction(
  action: SyntaxOf<'create function' | 'drop function' | 'call function'>,
  call: ActionCall,
): void {
  const { state } = call
  startRoutine(call, function* (run) {
    if (action.kind === 'call function') {
      const query = yield* callFunction(run, state, call.parsed, action.query)
      return () => call.replace(query)
    }
    if (state.session.isReadOnly) throw new SqlFailure('READ_ONLY', [call.tag])
    else if (action.kind === 'create function') yield* createFunction(run, state, action)
    else dropFunction(run, state, action)
    return () => call.complete(call.tag)
  })
}

function* createFunction(
  run: RoutineRun,
  state: ConnectionState,
  source: SyntaxOf<'create function'>,
): Routine {
  const { block } = state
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
  state.hold('functions', length)
  yield* run.pause()
  programOf(resolved(run, name, source).definition)
  block.functions = functions
}

function resolved(run: RoutineRun, name: string, { body, outputs }: FunctionSource) {
  const bindings = bindingsOf(run.context.gateway as StatementCall)
  const fields = outputs.map((output) => ({
    name: output.name,
    type: withoutModifiers(
      resolveDeclaredType({ kind: 'named', syntax: parseTypeName(output.type) }, bindings),
    ),
  }))
  const parameters: RoutineDefinition['parameters'] = outputs.map((output) => ({
    name: output.name,
    mode: 'out',
    typeOid: 0,
  }))
  const definition = { name, body, parameters, isProcedure: true } as RoutineDefinition
  return { definition, argumentTypes: [], resultType: { kind: 'record', fields } as const }
}

function dropFunction(
  run: RoutineRun,
  state: ConnectionState,
  { name, ifExists }: SyntaxOf<'drop function'>,
): void {
  const { block } = state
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
  state: ConnectionState,
  parsed: ConnectionStatement,
  query: QuerySyntax,
): Routine<ConnectionStatement> {
  const body = query.body as SelectSyntax
  const { name: written, alias, columns, at } = body.from as FunctionCall
  const name = written
  const source = state.block.functions.get(name)
  if (source === undefined) throw new SqlFailure('UNKNOWN_QUALIFIED_FUNCTION', [`${written}()`])
  const routine = resolved(run, name, source)
  const result = (yield* runPlpgsql(run, routine, [])) as Value[]
  let values = routine.resultType.fields.map(({ type }, index) => ({ type, value: result[index] ?? null }))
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
