/** Binding of calls of routines (F1): their arguments in the order of the parameters, and their result types. */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CalledRoutine, Expression } from '../expression/expression.ts'
import { type ResolvedRoutine, routinesOf } from '../expression/routine-access.ts'
import type { WaitingCall } from '../expression/suspension.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { aggregatesNamed, windowFunctionsNamed } from '../functions/function-table.ts'
import { arrayOf } from '../functions/postgres/arrays.ts'
import { lowerBoundOf } from '../functions/postgres/container-forms.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { PUBLICATION_TABLES } from '../functions/postgres/publication-sets.ts'
import { type OverloadParameter, targetTypes } from '../functions/postgres/resolve.ts'
import { variadicForms } from '../functions/postgres/strings.ts'
import { defineSet, type SetCall, type SetFunction, type SetRows } from '../functions/set-function.ts'
import { plainCall } from '../parser/calls.ts'
import { isExtensionFunction } from '../parser/operands.ts'
import { ROOT_AUTHOR, type RoutineDefinition } from '../schema/objects.ts'
import { lookUp, lookUpNamespace } from '../schema/resolver.ts'
import {
  PSEUDO_TYPES,
  type RoutineSignature,
  type SignatureType,
  type TypedParameter,
} from '../schema/routine-signature.ts'
import { isAnyRecord, returnedType } from '../types/postgres/cast-rules.ts'
import { type Collation, elementOf, type SqlType, UNKNOWN } from '../types/sql-type.ts'
import { contentBytesOf, type Value } from '../types/value.ts'
import { coerce } from './coerce.ts'
import { mergedCollation, underCallCollation } from './collation.ts'
import { collectedRows } from './collect-rows.ts'
import { mayBeCorrected } from './corrected-routines.ts'
import { refuseCipher, visibleExtensionOverloads } from './extension-calls.ts'
import { usesStatementContext } from './hoist.ts'
import type { StatementInputs } from './inputs.ts'
import { keepsPadding, withKeptPadding } from './kept-padding.ts'
import {
  builtInOverloads,
  chooseRoutine,
  overloadOf,
  overloadParameter,
  type RoutineChoice,
  routinesNamed,
  shownCall,
} from './routine-choice.ts'
import { bindDefault, defaultAsRoutine } from './routine-defaults.ts'
import type { Binder, CallSyntax } from './scope.ts'
import { refuseUnsupportedFunction } from './unsupported.ts'

export interface BoundRoutineCall {
  readonly routine: ResolvedRoutine
  /** One for each input parameter. An aggregate has one instead, which collects those of all rows. */
  readonly args: readonly Expression[]
  readonly at: number
}

/** The call is left to the built-in functions. Its arguments are present if they had to be bound to find that out. */
interface BuiltInCall {
  readonly routine: null
  readonly args?: readonly Expression[]
}

const BUILT_IN: BuiltInCall = { routine: null }
/** The memory of a row of a set, apart from its contents. */
const ROW_BYTES = 32

/** Throws SqlFailure if no routine fits and no built-in function can be meant. */
export function bindRoutineCall(
  binder: Binder,
  syntax: CallSyntax,
  known?: readonly Expression[],
): BoundRoutineCall | BuiltInCall {
  const { schema, name, isProcedure = false, at } = syntax
  const { inputs } = binder.scope
  const routines = routinesNamed(syntax, inputs)
  const hasForm = syntax.isVariadic !== true || variadicForms(name).length > 0 || name === PUBLICATION_TABLES
  const isPlain = syntax.argumentNames === undefined && hasForm && !isProcedure
  const mayBeBuiltIn =
    isPlain &&
    (!schema || isExtensionFunction(name) || visibleExtensionOverloads(inputs, name, schema).length > 0)
  const aggregates = routines.filter(({ aggregate }) => aggregate !== undefined).length
  if (mayBeBuiltIn && (routines.length === 0 || isAggregateForm(syntax, aggregates > 0))) return BUILT_IN
  const outerNames = binder.scope.outerNames?.()
  // No aggregate may be nested in another.
  const bindInner = (): Expression[] => syntax.args.map((arg) => binder.inner().bind(arg))
  const isGrouped = aggregates > 0 && aggregates === routines.length && syntax.window === null
  const args = known ?? (isGrouped ? bindInner() : syntax.args.map((arg) => binder.bind(arg)))
  const types = args.map(({ type }) => type)
  const choice = chooseRoutine(routines, syntax, types, inputs)
  if (choice === null) return mayBeBuiltIn ? { routine: null, args } : refuseUnmatched(syntax, types, inputs)
  const { definition } = choice
  if (definition.isProcedure !== isProcedure)
    throw new SqlFailure(
      isProcedure ? 'CALL_OF_FUNCTION' : 'CALL_OF_PROCEDURE',
      [shownCall(syntax, types)],
      at,
    )
  if (definition.typeOid === PSEUDO_TYPES.trigger) throw new SqlFailure('CALL_OF_TRIGGER', [], at)
  if (definition.aggregate === undefined) {
    if (syntax.window !== null) throw new SqlFailure('NOT_A_WINDOW_FUNCTION', [name], at)
    refuseAggregateClauses(syntax)
  }
  inputs.uses.routines = (inputs.uses.routines ?? new Set()).add(definition)
  if (definition.volatility === 'volatile') inputs.uses.volatileRoutines = true
  if (definition.aggregate === undefined) return passArguments(binder, syntax, choice, args)
  const call = passArguments(
    binder,
    syntax,
    choice,
    (known ?? syntax.window) || isGrouped ? args : bindInner(),
  )
  return { ...call, args: [collectedRows(binder, syntax, call.args, outerNames)] }
}

function isAggregateForm(
  { name, args: [first], window, isWithinGroup }: CallSyntax,
  hasOverloads: boolean,
): boolean {
  const hasClause =
    (window !== null && !hasOverloads) || isWithinGroup || (first?.kind === 'star' && first.table === '')
  return hasClause && aggregatesNamed(name, 'postgres').length + windowFunctionsNamed(name).length > 0
}

export function refuseAggregateClauses({ name, isDistinct, filter, order, at }: CallSyntax): void {
  const clause = isDistinct ? 'DISTINCT' : filter !== null ? 'FILTER' : order.length > 0 ? 'ORDER BY' : null
  if (clause !== null) throw new SqlFailure('NOT_AN_AGGREGATE', [clause, name], at)
}

function refuseUnmatched(
  syntax: CallSyntax,
  types: readonly SqlType[],
  { definitions, environment }: StatementInputs,
): never {
  const { schema = '', name, at } = syntax
  const shown = shownCall(syntax, types)
  const isBuiltIn = schema === '' && builtInOverloads(plainCall(name, [], at)).length > 0
  if (
    schema !== '' &&
    schema !== 'pg_temp' &&
    definitions !== null &&
    lookUpNamespace({ definitions, environment }, schema) === null
  )
    throw new SqlFailure('SCHEMA_NOT_FOUND', [schema], at)
  if (syntax.isProcedure === true)
    throw new SqlFailure(isBuiltIn ? 'CALL_OF_FUNCTION' : 'NO_MATCHING_PROCEDURE', [shown], at)
  if (isBuiltIn) {
    const what = syntax.isVariadic === true ? 'VARIADIC' : 'a named argument'
    throw new SqlFailure('NOT_SUPPORTED', [`${what} in a call of ${name}()`, ''], at)
  }
  if (schema === '') refuseUnsupportedFunction(name, at, 'postgres')
  const type =
    definitions && types.length === 1
      ? lookUp({ definitions, environment }, { namespace: schema, name, at })
      : null
  if (type?.kind === 'domain')
    throw new SqlFailure('NOT_SUPPORTED', ['a cast to a domain that is written as a call', 'use CAST'], at)
  refuseCipher({ definitions, environment }, name, schema, at)
  throw new SqlFailure('UNKNOWN_QUALIFIED_FUNCTION', [shown], at)
}

function passArguments(
  binder: Binder,
  syntax: CallSyntax,
  choice: RoutineChoice,
  written: readonly Expression[],
): BoundRoutineCall {
  const { definition, declared, targets, collector, signature } = choice
  const { inputs } = binder.scope
  const { at } = syntax
  const omitted = declared.inputs.filter((parameter) => !targets.includes(parameter))
  const defaults = omitted.map((parameter) => defaultOf(binder, definition, parameter, at))
  // Defaults take part in resolving polymorphic types.
  const parameters = [...signature.parameters, ...omitted.map(({ type }) => overloadParameter(type))]
  const given = [...written, ...defaults]
  const types = given.map(({ type }) => type)
  const wanted = resolvedTypes(parameters, types, at)
  const cast = given.map((arg, i) => coerce(arg, wanted[i] as SqlType, 'implicit', at, inputs))
  const passed = definition.aggregate ? cast : cast.map((arg) => withKeptPadding(arg, inputs.environment))
  inputs.onRoutine?.(syntax, { definition, types: wanted.slice(0, written.length), parameters: targets })
  const order = [...targets, ...omitted]
  const argumentTypes = declared.inputs.map((parameter) => {
    const position = order.indexOf(parameter)
    const type = wanted[position] as SqlType
    if (parameter === collector) return arrayOf(type)
    const own = (passed[position] as Expression).type
    return keepsPadding(own) ? own : parameterType(type, given[position] as Expression, definition)
  })
  const args = declared.inputs.map((parameter, i): Expression => {
    const first = order.indexOf(parameter)
    if (parameter !== collector) return passed[first] as Expression
    return {
      kind: 'call',
      type: argumentTypes[i] as SqlType,
      function: CONTAINER.array,
      args: cast.slice(first),
      at,
    }
  })
  const resolve = (type: SignatureType): SqlType =>
    type.kind === 'pseudo'
      ? (resolvedTypes([...parameters, overloadParameter(type)], [...wanted, UNKNOWN], at).at(-1) as SqlType)
      : type
  const resultType = resultTypeOf(definition, declared, resolve)
  const collation = passedCollation(cast, inputs, at)
  // As in PostgreSQL, a body that is not a string has had its collations since it was created.
  const ofParameters = definition.bodyForm === 'string' ? collation : undefined
  const routine = {
    definition,
    collation,
    clusterVersion: keptVersion(definition, inputs),
    stateType: declared.state && underCallCollation(resolve(declared.state), collation),
    argumentTypes: argumentTypes.map((type) => underCallCollation(type, ofParameters)),
    resultType,
    callerAuthors: inputs.authors,
  }
  return { routine, args, at }
}

/** A stored expression of an earlier version needs the results that its rows were indexed and checked by. */
function keptVersion(
  routine: RoutineDefinition,
  { definitions, environment }: StatementInputs,
): number | undefined {
  const { clusterVersion } = environment
  return clusterVersion < RELEASE_19_LEVEL && definitions && mayBeCorrected(routine, definitions)
    ? clusterVersion
    : undefined
}

/** As in PostgreSQL, a routine whose arguments have conflicting collations uses the default. */
function passedCollation(
  args: readonly Expression[],
  inputs: StatementInputs,
  at: number,
): Collation | undefined {
  if (inputs.environment.clusterVersion < RELEASE_19_LEVEL) return undefined
  const { collation } = mergedCollation(args, at)
  return collation?.oid === 0 ? undefined : collation
}

/** The lower bound of TG_ARGV belongs to the value, but only a type can carry it. */
function parameterType(type: SqlType, given: Expression, { aggregate }: RoutineDefinition): SqlType {
  const isArguments = type.kind === 'array' && type.element.kind === 'text' && lowerBoundOf(given) === 0
  return isArguments && aggregate === undefined ? { ...type, variant: 'zero-based' } : type
}

function resolvedTypes(
  parameters: readonly OverloadParameter[],
  types: readonly SqlType[],
  at: number,
): readonly SqlType[] {
  const found = targetTypes(overloadOf(parameters), types)
  if (found === null)
    throw new SqlFailure('CALL_TYPES', ['the polymorphic types of the call are inconsistent'], at)
  if (found.some(({ kind }) => kind === 'unknown')) throw new SqlFailure('UNKNOWN_POLYMORPHIC_TYPE', [], at)
  // Unlike a built-in function, a routine sees the domain that all its `anyelement` arguments have.
  const isElement = (i: number): boolean => parameters[i] === 'anyelement' || parameters[i] === 'anynonarray'
  const [first, ...others] = types.filter(({ kind }, i) => isElement(i) && kind !== 'unknown')
  const shared =
    first?.domain && others.every(({ domain }) => domain?.oid === first.domain?.oid) ? first : null
  return found.map(
    (type, i) =>
      (isElement(i) && shared) || (elementOf(type).domain === undefined ? returnedType(type) : type),
  )
}

function defaultOf(
  binder: Binder,
  routine: RoutineDefinition,
  parameter: TypedParameter,
  at: number,
): Expression {
  const { inputs } = binder.scope
  let value = bindDefault(binder, routine, parameter, at)
  if (routine.author !== ROOT_AUTHOR && usesStatementContext(value))
    value = routineValue({ routine: defaultAsRoutine(routine, parameter, value), args: [], at })
  const target = overloadParameter(parameter.type)
  return typeof target === 'string' ? value : coerce(value, target, 'assignment', at, inputs)
}

/** The outputs of a procedure form a record, and so do those of a function that has several. */
export function resultTypeOf(
  { isProcedure }: RoutineDefinition,
  { outputs, result }: RoutineSignature,
  resolve: (type: SignatureType) => SqlType,
): SqlType {
  if (outputs.length < (isProcedure ? 1 : 2)) return resolve(result)
  const fields = outputs.map(({ name, type }, i) => ({ name: name || `column${i + 1}`, type: resolve(type) }))
  return { kind: 'record', fields }
}

/** Says what a function that is declared to return `record` must return. */
export function withResultType(call: BoundRoutineCall, resultType: SqlType): BoundRoutineCall {
  return { ...call, routine: { ...call.routine, resultType } }
}

/** A value does not carry its type, so the fields of every record must be known when a statement is planned. */
function checkFieldsKnown({ routine, at }: BoundRoutineCall): void {
  const { resultType: type, definition } = routine
  const parts = type.kind === 'record' ? [type, ...type.fields.map((field) => field.type)] : [type]
  if (!parts.map(elementOf).some(isAnyRecord)) return
  const hint = 'declare its columns, or call it in FROM with a column definition list'
  throw new SqlFailure(
    'NOT_SUPPORTED',
    [`this use of the untyped record from ${definition.name}()`, hint],
    at,
  )
}

/** The call of a routine that returns one value. */
export function routineValue(call: BoundRoutineCall): Expression {
  const { routine, args, at } = call
  checkFieldsKnown(call)
  const number = routine.definition.volatility === 'volatile' ? FUNCTION.volatileRoutine : FUNCTION.routine
  return {
    kind: 'call',
    type: routine.resultType,
    function: number,
    args,
    routine: calledRoutine(routine),
    at,
  }
}

function calledRoutine(routine: ResolvedRoutine): CalledRoutine {
  const { oid, name, isStrict, aggregate } = routine.definition
  const run: WaitingCall = function* ({ frame }, values) {
    return isStrict && values.includes(null) ? null : yield* routinesOf(frame.context).invoke(routine, values)
  }
  const withResult = (resultType: SqlType): CalledRoutine => calledRoutine({ ...routine, resultType })
  return { oid, name, resolved: routine, run, withResult: aggregate ? undefined : withResult }
}

/** The call of a routine that returns a set. It has one column, even if that is a record. */
export function routineRows(call: BoundRoutineCall): SetCall {
  const { routine, args, at } = call
  const { oid, name, isStrict, volatility, rows } = routine.definition
  checkFieldsKnown(call)
  const callee: SetFunction = {
    ...defineSet(name, [], () => [], { isStrict }),
    *run({ frame }, values, keep) {
      const set = ((yield* routinesOf(frame.context).invoke(routine, values)) ?? []) as readonly Value[]
      keep(set.reduce<number>((bytes, row) => bytes + ROW_BYTES + contentBytesOf(row), 0))
      return asRows(set)
    },
  }
  const columns = [{ name, type: underCallCollation(routine.resultType, routine.collation), length: 0 }]
  return {
    name,
    callee,
    args,
    columns,
    rows,
    routine: { oid, resolved: routine, isVolatile: volatility === 'volatile' },
    at,
  }
}

function* asRows(values: readonly Value[]): SetRows {
  for (const value of values) yield [value]
}
