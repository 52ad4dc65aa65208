/** The validation of a routine's defaults and body when the routine is created. */

import { must } from '../../lib/assert.ts'
import { RoutineSources } from '../../sql/ddl/routine-sources.ts'
import { withChange } from '../../sql/ddl/schema-draft.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { bind, binderOf } from '../../sql/expression-binder/bind.ts'
import { coerce } from '../../sql/expression-binder/coerce.ts'
import { inputsOf } from '../../sql/expression-binder/inputs.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import { bindDefault } from '../../sql/expression-binder/routine-defaults.ts'
import { emptyScope } from '../../sql/expression-binder/scope.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { QuerySyntax, SelectSyntax } from '../../sql/parser/query-syntax.ts'
import { invalidRoutine } from '../../sql/parser/routine-statements.ts'
import { queryOf } from '../../sql/parser/walk.ts'
import { programOf } from '../../sql/plpgsql/programs.ts'
import type { RoutineDefinition, RoutineParameter } from '../../sql/schema/objects.ts'
import { isPolymorphic } from '../../sql/schema/routine-signature.ts'
import { inputKey, isInput, routineOf, temporaryRoutinesOf } from '../../sql/schema/routines.ts'
import { typeByOid } from '../../sql/schema/user-types.ts'
import { declaredOid } from '../../sql/types/postgres/builtin-types.ts'
import type { SessionClock } from '../../sql/types/postgres/text-settings.ts'
import type { StatementCall } from '../call.ts'
import { checkDeclaredTypes } from './plpgsql/declared-types.ts'
import { sqlBodyOf } from './sql-body.ts'
import { checkSqlBody } from './sql-function.ts'

const SELECT = 'SELECT '

/** Returns the routine as it is stored. Throws SqlFailure. */
export function checkedRoutine(
  call: StatementCall,
  routine: RoutineDefinition,
  clock: SessionClock,
): RoutineDefinition {
  const { session } = call
  const sources = new RoutineSources(call, clock)
  const meter = new QueryMeter()
  try {
    const parameters = routine.parameters.map((parameter) =>
      withBoundDefault(call, parameter, sources, meter),
    )
    checkDefaultTypes(call, { ...routine, parameters, dependsOn: sources.dependencies }, meter)
    const isQuoted = routine.bodyForm === 'string'
    const body = isQuoted ? routine.body : boundBody(call, routine, sources)
    const namedInText = sources.dependencies
    const after = {
      ...routine,
      parameters,
      body,
      namedInText,
      dependsOn: [...routine.dependsOn, ...namedInText],
    }
    if (isQuoted && session.setting('check_function_bodies') === 'on') {
      if (after.language === 'plpgsql') checkDeclaredTypes(programOf(after), call)
      else checkSqlBody(knowing(call, after), after)
    }
    return after
  } catch (error) {
    // A position in one of the texts would be taken for one in the statement.
    throw error instanceof SqlFailure && error.at >= 0 ? new SqlFailure(error.code, error.values) : error
  }
}

/** The call as if the routine existed, so that its body can call it. */
function knowing(call: StatementCall, routine: RoutineDefinition): StatementCall {
  const { definitions, environment } = call
  const { oid, namespace } = routine
  if (namespace !== 'pg_temp')
    return {
      ...call,
      definitions: withChange(definitions, { objects: [{ oid, after: routine }] }) ?? definitions,
    }
  const others = temporaryRoutinesOf(call).filter(
    (other) => other.name !== routine.name || inputKey(other) !== inputKey(routine),
  )
  return { ...call, environment: { ...environment, temporaryRoutines: [...others, routine] } }
}

function boundBody(call: StatementCall, routine: RoutineDefinition, sources: RoutineSources): string {
  checkSqlBody(call, routine, sources)
  // The binder sees parameter.field as a parameter of its own.
  const types = routine.parameters
    .filter(isInput)
    .flatMap(({ typeOid }) => typeByOid(call.definitions, typeOid) ?? [])
  for (const { slot, field } of sqlBodyOf(routine, types).fields) sources.noteField(types[slot], field)
  return sources.qualify(routine.body)
}

function withBoundDefault(
  call: StatementCall,
  parameter: RoutineParameter,
  sources: RoutineSources,
  meter: QueryMeter,
): RoutineParameter {
  if (parameter.default === undefined) return parameter
  const { definitions, environment, actor, executor } = call
  const parsed = must(parse(SELECT + parameter.default, 'postgres')[0], 'default')
  if (parsed.parameters > 0) throw new SqlFailure('NO_PARAMETER', [`$${parsed.parameters}`])
  executor.authorizeNames({ actor, parsed }, call)
  const { items } = (queryOf(parsed.statement) as QuerySyntax).body as SelectSyntax
  const inputs = {
    ...inputsOf(parsed.literals, [], meter, environment, definitions),
    ...sources.observe(parsed),
  }
  const subquery = (): never => {
    throw new SqlFailure('NOT_SUPPORTED', ['a subquery in DEFAULT', ''])
  }
  const value = bind(must(items[0], 'default').expression, {
    ...emptyScope(inputs),
    hasClock: true,
    subquery,
  })
  const type = typeByOid(definitions, parameter.typeOid)
  if (type !== null) coerce(value, type, 'assignment', -1, inputs)
  return { ...parameter, default: sources.qualify(parsed.text).slice(SELECT.length).trim() }
}

/** The default of a polymorphic parameter can decide the type of a view's column, so OR REPLACE keeps its type. */
function checkDefaultTypes(
  { definitions, environment }: StatementCall,
  routine: RoutineDefinition,
  meter: QueryMeter,
): void {
  const old = routineOf(definitions, routine.oid)
  if (old === null) return
  const binder = binderOf(emptyScope(inputsOf([], [], meter, environment, definitions)))
  const typeIn = (owner: RoutineDefinition, at: number): number =>
    declaredOid(
      bindDefault(binder, owner, must(owner.parameters.filter(isInput)[at]?.default, 'default'), -1).type,
    )
  for (const [at, { typeOid, default: text }] of old.parameters.filter(isInput).entries())
    if (text !== undefined && isPolymorphic(typeOid) && typeIn(old, at) !== typeIn(routine, at))
      throw invalidRoutine('cannot change data type of existing parameter default value')
}
