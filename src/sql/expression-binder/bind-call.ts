/** Binding of calls by name: functions, and aggregates where the scope allows them. */

import { must } from '../../lib/assert.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { uncollated } from '../expression/expression.ts'
import { RECORD_TEXT } from '../expression/routine-access.ts'
import type { Aggregate, AggregateFunction, AggregateOrder } from '../functions/aggregate.ts'
import { groupingFunction } from '../functions/aggregates.ts'
import { checkFunctionVersion } from '../functions/function.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { aggregatesNamed, functionsNamed, windowFunctionsNamed } from '../functions/function-table.ts'
import { catalogSet } from '../functions/postgres/catalog.ts'
import { ADVISORY_FUNCTIONS, BACKEND_FUNCTIONS, RESET_STATEMENTS } from '../functions/postgres/locks.ts'
import { CURRENT_POSITIONS } from '../functions/postgres/log-positions.ts'
import { SESSION_USER } from '../functions/postgres/session.ts'
import { variadicForms } from '../functions/postgres/strings.ts'
import { WRITE_CLOCK, WRITE_TIMESTAMP } from '../functions/postgres/times.ts'
import {
  EXPORTS_SNAPSHOT,
  SHOWS_ID,
  SHOWS_SNAPSHOT,
  TAKES_ID,
} from '../functions/postgres/transaction-ids.ts'
import { isSetReturning } from '../functions/set-returning.ts'
import { plainCall } from '../parser/calls.ts'
import type { ExpressionSyntax, OrderSyntax, WindowSyntax } from '../parser/query-syntax.ts'
import { typeOfExtension } from '../schema/extensions.ts'
import { PG_CATALOG } from '../schema/namespace-names.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { canCast, isAnyRecord, returnedType } from '../types/postgres/cast-rules.ts'
import { builtinNamed } from '../types/postgres/type-names.ts'
import { RECORD_JSON, type SqlType, withoutDomain } from '../types/sql-type.ts'
import { checkSubarray, fieldAt } from './bind-containers.ts'
import {
  bindRoutineCall,
  refuseAggregateClauses,
  routineRows,
  routineValue,
  withResultType,
} from './bind-routine-call.ts'
import { bindSequenceCall } from './bind-sequence-call.ts'
import { bindSetCall } from './bind-set-call.ts'
import {
  callOf,
  castArguments,
  coerceForComparison,
  dialectOf,
  isRowIndependent,
  refuseCall,
  resultOf,
} from './call.ts'
import { noteSetConfig, withCurrentSettings } from './changed-settings.ts'
import { bindAsPath, withOneJsonType } from './classic-json.ts'
import { coerce, condition } from './coerce.ts'
import { collatedAggregate, collatedKey } from './collated-operands.ts'
import { collationFor, withCollationOf } from './collation.ts'
import { visibleFunctions } from './extension-calls.ts'
import type { ExpressionUses, StatementInputs } from './inputs.ts'
import { unstyled } from './interval-style.ts'
import { checkComparable, comparable, withJsonKeys, withSessionTimes, withText } from './json-operands.ts'
import { checkTypeVersion, lookUpType } from './named-type.ts'
import { resolve } from './overloads.ts'
import { nullIfType } from './postgres-comparison.ts'
import { noteReplicationCall } from './replication-calls.ts'
import { chooseRoutine, routinesNamed } from './routine-choice.ts'
import { type Binder, type CallSyntax, MERGE_ACTION } from './scope.ts'
import { bindJsonAggregate, bindJsonConstructor, isSqlJson } from './sql-json.ts'
import { bindJsonQuery } from './sql-json-queries.ts'
import { refuseUnsupportedFunction } from './unsupported.ts'
import { bindArgument } from './whole-row.ts'

const ASCENDING = { isDescending: false, nullsFirst: null }

export function isJsonConversion({ schema, name, args, isDistinct }: CallSyntax): boolean {
  if (schema || isDistinct) return false
  return name === 'row_to_json' || (args.length === 1 && /^(?:to_jsonb?|jsonb?_agg)$/.test(name))
}

/** A function that returns an untyped record converts it to the type `recordAs`. */
export function bindCall(
  binder: Binder,
  syntax: CallSyntax,
  recordAs: SqlType | null = null,
  known?: readonly Expression[],
): Expression {
  const found = bindRoutineCall(binder, syntax, known)
  if (found.routine === null)
    return bindCollationFor(binder, syntax, found.args) ?? bindBuiltInCall(binder, syntax, found.args)
  const { setCall, resultItems = [] } = binder.scope
  const isShown =
    isAnyRecord(found.routine.resultType) &&
    (recordAs !== null || resultItems.some(({ expression }) => expression === syntax))
  const call = isShown ? withResultType(found, recordAs ?? RECORD_TEXT) : found
  if (!call.routine.definition.returnsSet) return routineValue(call)
  if (setCall === undefined) throw new SqlFailure('NO_SET_HERE', [syntax.name, 'here'], syntax.at)
  return setCall(routineRows(call))
}

/** COLLATION FOR (value) is known when it is bound. Returns null for any other call. */
function bindCollationFor(
  binder: Binder,
  { name, args, at }: CallSyntax,
  known?: readonly Expression[],
): Expression | null {
  const { inputs } = binder.scope
  if (name !== 'pg_collation_for' || args.length !== 1 || inputs.environment.dialect !== 'postgres')
    return null
  return collationFor(known?.[0] ?? binder.bind(args[0] as ExpressionSyntax), at)
}

/** The built-in functions and aggregates that can follow a table's name. Rails writes ORDER BY posts.count. */
const TAKES_TABLE_ROW = /^(?:count|to_jsonb?|row_to_json|(?:jsonb?|array)_agg)$/

/** If a row has no field f, then row.f means f(row). Returns null unless a function of that name takes the row. */
export function bindAsAttribute(
  binder: Binder,
  name: string,
  row: ExpressionSyntax,
  at: number,
  known?: Expression,
): Expression | null {
  const { inputs } = binder.scope
  const syntax = { ...plainCall(name, [row], at), schema: '' }
  const routines = routinesNamed(syntax, inputs)
  const isBuiltIn = row.kind === 'star' && TAKES_TABLE_ROW.test(name)
  if (routines.length === 0) {
    // A stored text would change its meaning as soon as the table got a column of that name.
    if (isBuiltIn && inputs.onRoutine !== undefined)
      throw new SqlFailure('NOT_SUPPORTED', [`.${name} in a stored definition`, `write ${name}(…)`], at)
    return isBuiltIn ? bindCall(binder, syntax) : null
  }
  const value = known ?? binder.bind(row)
  if (chooseRoutine(routines, syntax, [value.type], inputs) === null) return null
  return bindCall(binder, syntax, null, [value])
}

/** Conversely, f(row) means row.f if there is no such function. */
function fieldByName(name: string, [row, other]: readonly Expression[]): Expression | null {
  if (row?.type.kind !== 'record' || other !== undefined) return null
  const index = row.type.fields.findIndex((field) => field.name === name)
  return index === -1 ? null : fieldAt(row, index)
}

function asWriteTimestamp(now: Expression, { scope }: Binder): Expression {
  const { clusterVersion } = scope.inputs.environment
  if (now.kind !== 'call') return now
  return { ...now, function: clusterVersion < RELEASE_19_LEVEL ? WRITE_TIMESTAMP : WRITE_CLOCK }
}

/** `known` are the arguments, if they have been bound already. */
export function bindBuiltInCall(
  binder: Binder,
  syntax: CallSyntax,
  known?: readonly Expression[],
): Expression {
  const { name, args, schema = PG_CATALOG, at } = syntax
  const { dialect } = binder.scope.inputs.environment
  if (dialect === 'postgres' && isSqlJson(syntax)) return bindSqlJson(binder, syntax, known)
  if (dialect === 'postgres' && name === 'merge_action' && args.length === 0)
    return bindMergeAction(binder, at)
  if (syntax.window !== null) return bindWindowCall(binder, syntax, syntax.window)
  const aggregates = aggregatesNamed(name, dialect)
  if (aggregates.length > 0) return bindAggregate(binder, aggregates, syntax)
  if (windowFunctionsNamed(name).length > 0 && !syntax.isWithinGroup)
    throw new SqlFailure('NEEDS_OVER', [name], at)
  if (name === 'clock_timestamp' && dialect === 'postgres' && binder.scope.hasClock !== true)
    return asWriteTimestamp(bindBuiltInCall(binder, { ...syntax, name: 'now' }), binder)
  const callees = visibleFunctions(binder.scope.inputs, name, schema)
  // Refuse before binding the arguments, which may not bind at all, as in FILE("photo").
  if (callees.length === 0 && !isSetReturning(name, dialect)) refuseUnsupportedFunction(name, at, dialect)
  refuseAggregateClauses(syntax)
  if (name === 'grouping') return bindAggregate(binder, [groupingFunction], syntax)
  const ofSequence = bindSequenceCall(binder, syntax)
  const { inputs, setCall } = binder.scope
  if (inputs.authors && ofSequence) inputs.uses.sequencesOfService = true
  if (inputs.authors && readsCatalogs(name)) inputs.uses.catalogCallsOfService = true
  if (inputs.authors && PRIVILEGED_EFFECTS.has(name)) inputs.uses.privilegedEffectsOfService = true
  if (WITH_SIDE_EFFECTS.has(name)) {
    inputs.uses.sideEffects = true
    if (inputs.authors) inputs.uses.sideEffectsOfService = true
  }
  if (ofSequence !== null) return ofSequence
  if (isSetReturning(name, dialect)) {
    if (setCall === undefined) throw new SqlFailure('NO_SET_HERE', [name, 'here'], at)
    return setCall(bindSetCall(binder, syntax, known))
  }
  const given =
    known?.map((arg) => withSessionTimes(name, arg, inputs)) ??
    args.map((arg, i) =>
      i === 1 && /^jsonb?_set$/.test(name) ? bindAsPath(binder, arg) : bindArgument(binder, name, arg),
    )
  if (name === 'row_to_json' && isJsonConversion(syntax) && given[0]?.type === RECORD_JSON)
    return convertedRowToJson(given, at, inputs)
  if (syntax.isVariadic === true) {
    if (given.at(-1)?.type.kind !== 'array')
      throw new SqlFailure('CALL_TYPES', ['VARIADIC argument must be an array'], at)
    return callOf(variadicForms(name), given, at, inputs) ?? refuseCall(name, given, at, inputs)
  }
  if (name === 'xmlserialize' && given.length === 3) return bindXmlSerialize(given, at, inputs)
  const bound = withOneJsonType(binder, name, given)
  if (name === 'nullif' && dialect === 'postgres' && bound.length === 2) return bindNullIf(bound, at, inputs)
  // As a cast, date('today') is fixed when a definition is created. int4multirange('{}') is a cast too.
  const isLiteralCast = /^date$|.multirange$/.test(name) && args[0]?.kind === 'literal'
  const isInput = /^(pg_lsn|hstore)$/.test(name) && bound[0]?.type.kind === 'unknown' && callees.length > 0
  const call =
    (isLiteralCast || isInput ? castByName(name, bound, at, inputs) : null) ??
    callOf(visibleFunctions(inputs, name, schema, dialectOf(bound, inputs)), bound, at, inputs) ??
    fieldByName(name, bound) ??
    castByName(name, bound, at, inputs) ??
    refuseCall(name, bound, at, inputs)
  if (COMPARING.has(name) && call.kind === 'call' && call.type.kind === 'json') return byValue(call, inputs)
  noteCall(name, inputs.uses)
  noteReplicationCall(name, inputs)
  if (call.kind !== 'call') return call
  Object.assign(inputs.uses, ID_USES.get(call.function))
  if (!asksAboutOtherRole(syntax)) return adaptedToContext(name, call, inputs)
  inputs.uses.otherAccounts = true
  return inputs.environment.isAdministrator ? { ...call, readsAccounts: true } : call
}

function bindMergeAction({ scope }: Binder, at: number): Expression {
  const action = scope.column('', MERGE_ACTION, at)
  if (action !== null) return action
  throw new SqlFailure(
    'CALL_SYNTAX',
    ['MERGE_ACTION() can only be used in the RETURNING list of a MERGE command'],
    at,
  )
}

function bindSqlJson(binder: Binder, syntax: CallSyntax, known?: readonly Expression[]): Expression {
  const { name, at } = syntax
  if (name.endsWith('agg'))
    return bindJsonAggregate(binder, syntax, (plain) => bindBuiltInCall(binder, plain))
  if (name === 'json_table') throw new SqlFailure('CALL_SYNTAX', ['JSON_TABLE is allowed only in FROM'], at)
  if (syntax.window !== null) throw new SqlFailure('NOT_A_WINDOW_FUNCTION', [name], at)
  refuseAggregateClauses(syntax)
  return (/_(?:exists|query|value)$/.test(name) ? bindJsonQuery : bindJsonConstructor)(binder, syntax, known)
}

/** Some calls depend on the statement or view that contains them. */
function adaptedToContext(name: string, call: CallExpression, inputs: StatementInputs): Expression {
  const { authors, environment } = inputs
  const author = authors?.at(-1)
  if (author && ADVISORY_FUNCTIONS.has(name)) return { ...call, author }
  if (name === 'session_user' && environment.hasOtherUser) return { ...call, function: SESSION_USER }
  if (name === 'set_config') noteSetConfig(call, inputs)
  if (call.function !== FUNCTION.currentSchema || inputs.namespace === undefined)
    return withCurrentSettings(name, call, readsCatalogs, inputs)
  return { kind: 'constant', type: call.type, value: inputs.namespace }
}

/** The first argument is an untyped record that its function has converted already. */
function convertedRowToJson(given: readonly Expression[], at: number, inputs: StatementInputs): Expression {
  const args = given.with(0, { kind: 'constant', type: { kind: 'record', fields: [] }, value: null })
  const call = callOf(functionsNamed('row_to_json', 'postgres'), args, at, inputs)
  if (call?.kind !== 'call') return refuseCall('row_to_json', args, at, inputs)
  return { ...call, args: call.args.with(0, must(given[0], 'record')) }
}

/** Unlike a cast, it refuses a text that is too long for the type. */
function bindXmlSerialize(given: readonly Expression[], at: number, inputs: StatementInputs): Expression {
  const args = given.slice(0, 2)
  const name = 'xmlserialize'
  const call =
    callOf(functionsNamed(name, 'postgres'), args, at, inputs) ?? refuseCall(name, args, at, inputs)
  return coerce(call, must(given[2], 'type of the result').type, 'implicit', at, inputs)
}

function bindNullIf(bound: readonly Expression[], at: number, inputs: StatementInputs): Expression {
  const operands = coerceForComparison(bound, '=', at, inputs)
  const { type } = must(operands[0], 'operand')
  const call: Expression = {
    kind: 'call',
    type,
    function: FUNCTION.nullIf,
    args: operands,
    at,
  }
  const compared = uncollated(must(operands[0], 'operand')).type
  const result = withoutDomain(nullIfType(must(bound[0], 'argument').type, compared))
  return coerce(withText(call, compared), result, 'explicit', at, inputs)
}

function asksAboutOtherRole({ name, args }: CallSyntax): boolean {
  if (name !== 'pg_has_role' && !/^has_\w+_privilege$/.test(name)) return false
  const [role] = args
  const isOwn = role?.kind === 'call' && role.name === 'current_user'
  return !isOwn && args.length > (name === 'has_column_privilege' ? 3 : 2)
}

function readsCatalogs(name: string): boolean {
  return catalogSet.functions.some((callee) => callee.name === name)
}

const PRIVILEGED_EFFECTS: ReadonlySet<string> = new Set([
  'set_config',
  'set_limit',
  'pg_cancel_backend',
  'pg_terminate_backend',
  RESET_STATEMENTS,
])
const WITH_SIDE_EFFECTS: ReadonlySet<string> = new Set([
  'nextval',
  'setval',
  'pg_notify',
  ...ADVISORY_FUNCTIONS,
  ...PRIVILEGED_EFFECTS,
])

/** By function number. */
const ID_USES = new Map(
  (
    [
      [TAKES_ID, { takesTransactionId: true, transactionLocks: true }],
      [SHOWS_ID, {}],
      [EXPORTS_SNAPSHOT, { exportsSnapshot: true, idSnapshot: true, transactionLocks: true }],
      [SHOWS_SNAPSHOT, { idSnapshot: true }],
    ] as const
  ).flatMap(([functions, uses]) =>
    functions.map(({ number }): [number, ExpressionUses] => [number, { transactionIds: true, ...uses }]),
  ),
)

const SIZE_FUNCTION = /^pg_(?:table|indexes|relation|total_relation|database)_size$/

function noteCall(name: string, uses: ExpressionUses): void {
  if (ADVISORY_FUNCTIONS.has(name)) {
    uses.advisoryLocks = true
    if (name.includes('_xact_')) uses.transactionLocks = true
  } else if (BACKEND_FUNCTIONS.has(name)) uses.backends = true
  else if (SIZE_FUNCTION.test(name)) uses.sizes = true
  else if (name === 'pg_notify') uses.notifications = true
  else if (name === 'set_config' || name === 'set_limit') uses.changesSettings = true
  else if (name === 'crypt' || CURRENT_POSITIONS.includes(name)) uses.routines ??= new Set()
  if (name === RESET_STATEMENTS) uses.statementStatistics = true
}

/** The functions and aggregates that compare values, and return one of them. */
const COMPARING: ReadonlySet<string> = new Set([
  'greatest',
  'least',
  'nullif',
  'min',
  'max',
  'mode',
  'percentile_disc',
])

function byValue(call: CallExpression, inputs: StatementInputs): Expression {
  const args = call.args.map((arg) => comparable(arg, inputs))
  return withText({ ...call, type: must(args[0], 'argument').type, args }, call.type)
}

/** In PostgreSQL, the name of a type is also a cast function: float8(n). Null for any other call. */
function castByName(
  name: string,
  [arg, other]: readonly Expression[],
  at: number,
  inputs: StatementInputs,
): Expression | null {
  if (inputs.environment.dialect !== 'postgres' || arg === undefined || other !== undefined) return null
  const owner = lookUpType({ name, at }, inputs)?.member
  const type =
    builtinNamed({ name, isExact: true, parameters: [], isArray: false, at }) ??
    (owner?.kind === 'extension' && !name.startsWith('_') ? typeOfExtension(owner, name) : null)
  if (type !== null) checkTypeVersion(type, inputs.environment, at)
  else if (owner?.kind === 'domain')
    throw new SqlFailure('NOT_SUPPORTED', ['a cast to a domain that is written as a call', 'use CAST'], at)
  return type !== null && canCast(arg.type, type, 'explicit')
    ? coerce(arg, type, 'explicit', at, inputs)
    : null
}

/** P1: equal intervals are one value for DISTINCT. The declared precision tells accumulate.ts so. */
function withEqualIntervals(arg: Expression, inputs: StatementInputs): Expression {
  if (arg.type.kind !== 'interval') return arg
  return coerce(arg, { kind: 'interval', modifiers: [6] }, 'implicit', -1, inputs)
}

function bindWindowCall(
  { scope, takesAggregates }: Binder,
  syntax: CallSyntax,
  over: WindowSyntax,
): Expression {
  if (scope.window === undefined) throw new SqlFailure('NO_WINDOW_HERE', [syntax.name], syntax.at)
  if (!takesAggregates) throw new SqlFailure('WINDOW_IN_AGGREGATE', [], syntax.at)
  return scope.window(syntax, over)
}

export function orderBy(
  expression: Expression,
  { isDescending, nullsFirst, patternOperator }: Omit<OrderSyntax, 'expression'> = ASCENDING,
): AggregateOrder {
  if (patternOperator !== undefined && !['text', 'unknown'].includes(expression.type.kind)) {
    const type = postgresTypeText(expression.type)
    throw new SqlFailure('NO_OPERATOR', [`${type} ${patternOperator} ${type}`])
  }
  return { expression, isDescending, nullsFirst: nullsFirst ?? isDescending }
}

/** Like orderBy(), with the key as it is compared. */
export function sortedBy(
  expression: Expression,
  inputs: StatementInputs,
  syntax: Omit<OrderSyntax, 'expression'> = ASCENDING,
): AggregateOrder {
  const key = orderBy(expression, syntax)
  return syntax.patternOperator === undefined
    ? { ...key, expression: comparable(expression, inputs, 'order') }
    : key
}

/** Repeats the fraction of a percentile outside the aggregate, where it may use only the keys of the group. */
function ofGroup(percentile: Expression, fraction: Expression): Expression {
  const { type } = percentile
  const args: Expression[] = [
    condition(FUNCTION.isNull, [fraction]),
    { kind: 'constant', type, value: null },
    percentile,
  ]
  return { kind: 'call', type, function: FUNCTION.case, args }
}

/** Throws SqlFailure for clauses that the aggregate cannot have. Returns a fraction that depends on the group. */
function checkedFraction(
  syntax: CallSyntax,
  { isOrderedSet }: AggregateFunction,
  bound: readonly Expression[],
  inputs: StatementInputs,
): Expression | undefined {
  const { name, isDistinct, isWithinGroup, at } = syntax
  const isPairs = isDistinct && !bound.slice(1).every(isRowIndependent)
  if (isPairs && inputs.environment.dialect === 'postgres')
    throw new SqlFailure(
      'NOT_SUPPORTED',
      [`DISTINCT over two arguments of ${name}`, 'use SELECT DISTINCT in a subquery'],
      at,
    )
  if (isOrderedSet && !isWithinGroup && syntax.order.length > 0) {
    const hint = `use ${name}(…) WITHIN GROUP (ORDER BY …)`
    throw new SqlFailure('NOT_SUPPORTED', [`ORDER BY in the arguments of ${name}`, hint], at)
  }
  const fraction = isOrderedSet ? bound.slice(1).find((arg) => !isRowIndependent(arg)) : undefined
  if (fraction !== undefined && !(isWithinGroup && inputs.environment.dialect === 'postgres'))
    throw new SqlFailure('SHARE_OF_ROW', [name], at)
  return fraction
}

function bindAggregate(binder: Binder, named: readonly AggregateFunction[], syntax: CallSyntax): Expression {
  const { name, isDistinct, isWithinGroup, at } = syntax
  const { scope } = binder
  if (scope.aggregate === null || !binder.takesAggregates)
    throw new SqlFailure('NO_AGGREGATE_HERE', [name], at)
  if (isWithinGroup && !named.some(({ isOrderedSet }) => isOrderedSet))
    throw new SqlFailure('NOT_WITHIN_GROUP', [name], at)
  // The sorted expression becomes the first argument: PERCENTILE_CONT(0.5) WITHIN GROUP (ORDER BY x).
  const args = isWithinGroup
    ? [...syntax.order.map(({ expression }) => expression), ...syntax.args]
    : syntax.args
  const [first] = args
  const isCountStar = name === 'count' && args.length === 1 && first?.kind === 'star' && first.table === ''
  const inner = binder.inner()
  const outerNames = scope.outerNames?.()
  const bound = isCountStar ? [] : args.map((arg) => bindArgument(inner, name, arg, isDistinct))
  const found = resolve(
    name === 'grouping' ? named : aggregatesNamed(name, dialectOf(bound, scope.inputs)),
    bound.map(({ type }) => type),
    scope.inputs,
  )
  if (found === null || (name === 'count' && args.length === 0))
    return refuseCall(name, bound, at, scope.inputs)
  checkFunctionVersion(found.callee, scope.inputs.environment.clusterVersion, at)
  if (name === 'array_agg') checkSubarray(must(bound[0], 'argument'), at)
  const typed = castArguments(found.signature, bound, name, at, scope.inputs)
  const cast = typed.map((arg, i) => {
    if (i > 0 || !(isDistinct || COMPARING.has(name))) return arg
    checkComparable(arg, scope.inputs)
    return withJsonKeys(arg, scope.inputs)
  })
  // PostgreSQL finds distinct values by sorting them, and applications rely on that order.
  const isSorted = isDistinct && syntax.order.length === 0 && dialectOf(bound, scope.inputs) === 'postgres'
  const fraction = checkedFraction(syntax, found.callee, bound, scope.inputs)
  const type = returnedType(resultOf(found.signature, cast, scope.inputs))
  const isBytewise = isWithinGroup && syntax.order[0]?.patternOperator !== undefined
  const sortedFirst = (): AggregateOrder => {
    const key = orderBy(unstyled(must(cast[0], 'argument')), isWithinGroup ? syntax.order[0] : undefined)
    if (isBytewise) return key
    return { ...key, expression: collatedKey(key.expression, 'order', scope.inputs) }
  }
  const compared = isDistinct ? cast.map((arg) => withEqualIntervals(arg, scope.inputs)) : cast
  const aggregate: Aggregate = {
    aggregate: found.callee,
    ...collatedAggregate(isBytewise ? '' : name, { type, args: compared }, isDistinct, scope.inputs),
    isDistinct,
    filter:
      syntax.filter === null
        ? null
        : binder.inner({ ...scope, window: undefined }).condition(syntax.filter, 'FILTER'),
    order:
      found.callee.isOrderedSet || (isSorted && found.callee.dependsOnOrder)
        ? [sortedFirst()]
        : syntax.order.map((key) => sortedBy(inner.bind(key.expression), scope.inputs, key)),
  }
  const column = scope.aggregate(aggregate, scope.outerNames?.() !== outerNames)
  const value = withCollationOf(withText(column, type), typed, scope.inputs)
  const result = fraction === undefined ? value : ofGroup(value, binder.copy(fraction, at))
  return cast[0] === typed[0] ? result : withText(result, must(typed[0], 'argument').type)
}
