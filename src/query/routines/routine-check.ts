/** The validation of a routine's defaults and body when the routine is created. */

import { must } from '../../lib/assert.ts'
import { NameRecorder } from '../../sql/binder/name-recorder.ts'
import { withChange } from '../../sql/ddl/schema-draft.ts'
import { withFixedLiterals } from '../../sql/ddl/source-text.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { bind, binderOf } from '../../sql/expression-binder/bind.ts'
import { coerce } from '../../sql/expression-binder/coerce.ts'
import { inputsOf } from '../../sql/expression-binder/inputs.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import { bindDefault } from '../../sql/expression-binder/routine-defaults.ts'
import { emptyScope } from '../../sql/expression-binder/scope.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { QuerySyntax, SelectSyntax } from '../../sql/parser/query-syntax.ts'
import { invalidRoutine } from '../../sql/parser/routine-statements.ts'
import { isSizeFailure } from '../../sql/parser/statement-size.ts'
import { queryOf } from '../../sql/parser/walk.ts'
import { parseProgram } from '../../sql/plpgsql/parse-program.ts'
import { headerOf, programOf } from '../../sql/plpgsql/programs.ts'
import { checkPrintable } from '../../sql/printer/deparse/routine-body.ts'
import type {
  Dependency,
  RoutineDefinition,
  RoutineParameter,
  StoredNames,
} from '../../sql/schema/objects.ts'
import { isPolymorphic } from '../../sql/schema/routine-signature.ts'
import { inputKey, isInput, routineOf, temporaryRoutinesOf } from '../../sql/schema/routines.ts'
import { typeByOid } from '../../sql/schema/user-types.ts'
import { declaredOid, namedVariant } from '../../sql/types/postgres/builtin-types.ts'
import { withoutModifiers } from '../../sql/types/postgres/cast-rules.ts'
import { readPostgresText } from '../../sql/types/postgres/text-form.ts'
import { holdsInstants } from '../../sql/types/sql-type.ts'
import type { StatementCall } from '../call.ts'
import type { GatewayContext } from '../gateway-context.ts'
import { checkDeclaredTypes } from './plpgsql/declared-types.ts'
import { checkSqlBody } from './sql-function.ts'

const SELECT = 'SELECT '

/** Returns the routine as it is stored. Throws SqlFailure. */
export function* checkedRoutine(
  call: StatementCall,
  routine: RoutineDefinition,
  context: GatewayContext,
): Pauses<RoutineDefinition> {
  const { session } = call
  const meter = new QueryMeter()
  const used = new Map<string, Dependency>()
  const recorded = (text: string, recorder: NameRecorder): [string, StoredNames] => {
    if (recorder.hasRecordCast)
      throw notSupported('this conversion of a record in a default or unquoted body', 'write ROW(…)::type')
    recorder.recordConstants(context.catalogs)
    for (const each of recorder.dependencies) used.set(`${each.oid} ${each.column}`, each)
    return [withCheckedLiterals(text, recorder, call, context), recorder.names]
  }
  try {
    checkBodySize(routine)
    const parameters = routine.parameters.map((parameter) => {
      if (parameter.default === undefined) return parameter
      const recorder = new NameRecorder(call)
      checkDefault(call, parameter, recorder, meter)
      const [text, defaultNames] = recorded(SELECT + parameter.default, recorder)
      return { ...parameter, default: text.slice(SELECT.length).trim(), defaultNames }
    })
    checkDefaultTypes(call, { ...routine, parameters }, meter)
    const isQuoted = routine.bodyForm === 'string'
    const recorder = new NameRecorder(call)
    if (!isQuoted) yield* checkSqlBody(call, routine, recorder)
    const [body, bodyNames] = isQuoted ? [routine.body] : recorded(routine.body, recorder)
    const namedInText = [...used.values()]
    const dependsOn = [...routine.dependsOn, ...namedInText]
    const after = { ...routine, parameters, body, ...(bodyNames && { bodyNames }), namedInText, dependsOn }
    if (isQuoted && session.setting('check_function_bodies') === 'on') {
      if (after.language === 'plpgsql') checkDeclaredTypes(programOf(after), call)
      else yield* checkSqlBody(knowing(call, after), after)
    }
    if (after.namespace !== 'pg_temp') yield* checkPrintable(after, call.definitions, meter)
    return after
  } catch (error) {
    // A position in one of the texts would be taken for one in the statement.
    throw error instanceof SqlFailure && error.at >= 0 ? new SqlFailure(error.code, error.values) : error
  }
}

/** Nothing limits the lists of a stored body, so this does not depend on `check_function_bodies`. */
function checkBodySize(routine: RoutineDefinition): void {
  const { body, language } = routine
  try {
    if (language === 'sql') parse(body, 'postgres')
    else if (language === 'plpgsql') Array.from(parseProgram(body, { ...headerOf(routine), isStored: false }))
  } catch (error) {
    if (isSizeFailure(error) || !(error instanceof SqlFailure)) throw error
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

/** The text in a form that depends on no session. Throws SqlFailure if a literal is invalid. */
function withCheckedLiterals(
  text: string,
  { literals }: NameRecorder,
  { environment }: StatementCall,
  clock: GatewayContext,
): string {
  const settings = { ...environment, clock }
  for (const [at, { literal, type }] of literals) {
    // The binder leaves the conversion to the first call.
    if (namedVariant(type) === null) readPostgresText(literal, withoutModifiers(type), 'UTC', settings)
    else if (type.kind === 'oid' && type.variant) clock.catalogs?.oidNamed(type.variant, literal)
    literals.set(at, { literal, type, isInstant: holdsInstants(type) })
  }
  return withFixedLiterals(text, literals, settings)
}

function checkDefault(
  call: StatementCall,
  parameter: RoutineParameter,
  recorder: NameRecorder,
  meter: QueryMeter,
): void {
  const { definitions, environment, actor, executor } = call
  const parsed = must(parse(SELECT + parameter.default, 'postgres')[0], 'default')
  if (parsed.parameters > 0) throw new SqlFailure('NO_PARAMETER', [`$${parsed.parameters}`])
  executor.authorizeNames({ actor, parsed }, call)
  const { items } = (queryOf(parsed.statement) as QuerySyntax).body as SelectSyntax
  const subquery = (): never => {
    throw notSupported('a subquery in DEFAULT')
  }
  const observe = (part: Expression): void => {
    recorder.expression(part)
    if (part.kind === 'call') part.args.forEach(observe)
  }
  recorder.record(items, inputsOf(parsed.literals, [], meter, environment, definitions), (inputs) => {
    const value = bind(must(items[0], 'default').expression, {
      ...emptyScope(inputs),
      hasClock: true,
      subquery,
    })
    const type = typeByOid(definitions, parameter.typeOid)
    observe(type === null ? value : coerce(value, type, 'assignment', -1, inputs))
  })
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
    declaredOid(bindDefault(binder, owner, must(owner.parameters.filter(isInput)[at], 'parameter'), -1).type)
  for (const [at, { typeOid, default: text }] of old.parameters.filter(isInput).entries())
    if (text !== undefined && isPolymorphic(typeOid) && typeIn(old, at) !== typeIn(routine, at))
      throw invalidRoutine('cannot change data type of existing parameter default value')
}
