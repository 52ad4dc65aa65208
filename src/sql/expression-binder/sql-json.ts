/** Binding of the SQL/JSON constructors and IS JSON (P30). sql-json-queries.ts binds the query functions. */

import { must } from '../../lib/assert.ts'
import { notSupported, SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import { aggregatesNamed, functionsNamed } from '../functions/function-table.ts'
import type { JsonKind } from '../functions/postgres/json-values.ts'
import { jsonAggregateName } from '../functions/postgres/sql-json/aggregates.ts'
import { SQL_JSON } from '../functions/postgres/sql-json/constructors.ts'
import type { ExpressionSyntax, JsonClauses } from '../parser/query-syntax.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { BOOLEAN, type SqlType, TEXT, withoutDomain } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { callOf, refuseCall } from './call.ts'
import { coerce, resolveUnknown, withObjectNames } from './coerce.ts'
import type { StatementInputs } from './inputs.ts'
import { styledArguments } from './interval-style.ts'
import { JSON_TYPE, withSessionTimes } from './json-operands.ts'
import { namedType } from './named-type.ts'
import type { Binder, CallSyntax } from './scope.ts'

/** Those that are also valid without a keyword. json(x) is a cast, and json_object(x) takes an array. */
const PLAIN_FORMS = /^json_(?:array|arrayagg|exists|query|scalar|serialize|value)$/

/** Whether a call that no routine has taken is one of SQL/JSON. */
export function isSqlJson({ name, args, json }: CallSyntax): boolean {
  return json !== undefined || PLAIN_FORMS.test(name) || (name === 'json_object' && args.length === 0)
}

export function checkArgumentCount({ name, args, json, at }: CallSyntax, count: number): void {
  if (args.length - (json?.passing?.length ?? 0) !== count)
    throw new SqlFailure(
      'CALL_SYNTAX',
      [`${name.toUpperCase()} takes ${count === 1 ? 'one argument' : 'two arguments'}`],
      at,
    )
}

export function constantOf(type: SqlType, value: Value): Expression {
  return { kind: 'constant', type, value }
}

export function builtInCall(
  name: string,
  args: readonly Expression[],
  at: number,
  inputs: StatementInputs,
): Expression {
  const given = args.map((arg) => withSessionTimes(name, resolveUnknown(arg), inputs))
  return callOf(functionsNamed(name, 'postgres'), given, at, inputs) ?? refuseCall(name, args, at, inputs)
}

function isString({ kind }: SqlType): boolean {
  return kind === 'text' || kind === 'citext' || kind === 'unknown'
}

/** Text, json or jsonb. Bytes are read as UTF-8. */
export function asDocument(value: Expression, at: number, inputs: StatementInputs): Expression {
  const { type } = value
  if (type.kind === 'json' || type.kind === 'jsonb') return value
  if (type.kind === 'bytes') return builtInCall('convert_from', [value, constantOf(TEXT, 'UTF8')], at, inputs)
  if (isString(type)) return coerce(value, TEXT, 'explicit', at, inputs)
  throw new SqlFailure('CALL_TYPES', [`cannot use type ${postgresTypeText(type)} as JSON text`], at)
}

/** The arguments, of which those with FORMAT JSON are parsed. */
export function bindJsonArguments(
  binder: Binder,
  { args, json, at }: CallSyntax,
  known: readonly Expression[] | undefined,
): Expression[] {
  const { inputs } = binder.scope
  const formatted = new Set(json?.formatted)
  return args.map((arg, i) => {
    const value = known?.[i] ?? binder.bind(arg)
    if (!formatted.has(i) || value.type.kind === 'jsonb') return value
    return coerce(asDocument(value, at, inputs), JSON_TYPE, 'explicit', at, inputs)
  })
}

/** Converts a constructor's result to the type of RETURNING. A string that is too long is an error. */
export function asReturned(
  value: Expression,
  type: SqlType | undefined,
  at: number,
  inputs: StatementInputs,
): Expression {
  if (type === undefined) return value
  if (type.kind !== 'bytes')
    return coerce(value, type, isString(type) ? 'assignment' : 'explicit', at, inputs)
  const text = coerce(value, TEXT, 'explicit', at, inputs)
  return coerce(
    builtInCall('convert_to', [text, constantOf(TEXT, 'UTF8')], at, inputs),
    type,
    'assignment',
    at,
    inputs,
  )
}

export function returnedJsonType(
  { type, isFormatted }: JsonClauses,
  inputs: StatementInputs,
): SqlType | undefined {
  const named = type && namedType(type, inputs)
  if (type && named && isFormatted && !isString(named) && !['json', 'jsonb', 'bytes'].includes(named.kind))
    throw notSupported('FORMAT JSON with a type that is not a string', '', type.at)
  return named
}

function builtKind(returned: SqlType): JsonKind {
  return returned.kind === 'jsonb' ? 'jsonb' : 'json'
}

/** `known` are the arguments, if they have been bound already. */
export function bindJsonConstructor(
  binder: Binder,
  syntax: CallSyntax,
  known?: readonly Expression[],
): Expression {
  const { name, json = {}, at } = syntax
  const { inputs } = binder.scope
  const returned = returnedJsonType(json, inputs)
  const [rows] = syntax.args
  if (json.isQuery && rows?.kind === 'array query') {
    const asJson = { kind: returned && builtKind(returned) }
    return asReturned(binder.subquery({ ...rows, kind: 'array', asJson }), returned, at, inputs)
  }
  const args = bindJsonArguments(binder, syntax, known)
  const call = (number: number, type: SqlType, ...all: Expression[]): Expression => ({
    kind: 'call',
    type,
    function: number,
    args: all,
    at,
  })
  const isUnique = constantOf(BOOLEAN, json.hasUniqueKeys === true)
  if (name === 'json_object' || name === 'json_array') {
    const hasJsonb = args.some(({ type }) => type.kind === 'jsonb')
    const type = { kind: returned ? builtKind(returned) : hasJsonb ? 'jsonb' : 'json' } as const
    const converted = (arg: Expression, i: number): Expression =>
      name === 'json_object' && i % 2 === 0
        ? asKey(arg, at, inputs)
        : builtInCall(`to_${type.kind}`, [arg], at, inputs)
    const isAbsent = constantOf(
      BOOLEAN,
      (json.onNull ?? (name === 'json_array' ? 'absent' : 'null')) === 'absent',
    )
    const built =
      name === 'json_array'
        ? { ...call(SQL_JSON.array, type), args: [isAbsent, ...args.map(converted)] }
        : { ...call(SQL_JSON.object, type), args: [isAbsent, isUnique, ...args.map(converted)] }
    return asReturned(built, returned, at, inputs)
  }
  checkArgumentCount(syntax, 1)
  const value = must(args[0], 'argument')
  if (name === 'json_scalar') return builtInCall('to_json', [value], at, inputs)
  const document = asDocument(value, at, inputs)
  if (name === 'is json')
    return call(SQL_JSON.isJson, BOOLEAN, document, constantOf(TEXT, json.item ?? ''), isUnique)
  const parsed = coerce(document, JSON_TYPE, 'explicit', at, inputs)
  if (name === 'json') return json.hasUniqueKeys ? call(SQL_JSON.withUniqueKeys, JSON_TYPE, parsed) : parsed
  if (returned !== undefined && !isString(returned) && returned.kind !== 'bytes')
    throw new SqlFailure('CALL_TYPES', ['JSON_SERIALIZE can return only a string type or bytea'], at)
  return asReturned(parsed, returned ?? TEXT, at, inputs)
}

/** The aggregate of JSON_ARRAY(SELECT item …). An SQL array could not hold items that are arrays themselves. */
export function jsonArrayAggregate(
  item: Expression,
  given: JsonKind | undefined,
  at: number,
  inputs: StatementInputs,
): Pick<Aggregate, 'aggregate' | 'type' | 'args'> {
  const kind = given ?? builtKind(item.type)
  const name = jsonAggregateName({ kind, isObject: false, isStrict: true, isUnique: false })
  const zoned = withObjectNames(withSessionTimes('to_json', item, inputs), at, inputs)
  return {
    aggregate: must(aggregatesNamed(name, 'postgres')[0], name),
    type: { kind },
    args: styledArguments('to_json', [zoned], inputs.environment.intervalStyle),
  }
}

function asKey(key: Expression, at: number, inputs: StatementInputs): Expression {
  if (['array', 'record', 'json', 'jsonb'].includes(withoutDomain(key.type).kind))
    throw new SqlFailure('INVALID_ARGUMENT', ['key value must be scalar, not array, composite, or json'], at)
  return builtInCall('to_json', [key], at, inputs)
}

/** JSON_ARRAYAGG or JSON_OBJECTAGG as a call of an ordinary aggregate, which `bindPlain` binds. */
export function bindJsonAggregate(
  { scope: { inputs } }: Binder,
  { json = {}, ...syntax }: CallSyntax,
  bindPlain: (syntax: CallSyntax) => Expression,
): Expression {
  const { name, at } = syntax
  const isObject = name === 'json_objectagg'
  checkArgumentCount(syntax, isObject ? 2 : 1)
  if (syntax.isDistinct || (isObject && syntax.order.length > 0))
    throw new SqlFailure(
      'CALL_SYNTAX',
      [`${name.toUpperCase()} takes no ${syntax.isDistinct ? 'DISTINCT' : 'ORDER BY'}`],
      at,
    )
  const returned = returnedJsonType(json, inputs)
  const type = { name: 'json', parameters: [], isArray: false, at }
  const args = syntax.args.map(
    (operand, i): ExpressionSyntax =>
      json.formatted?.includes(i) ? { kind: 'cast', operand, type, isTry: false, at } : typedLiteral(operand),
  )
  const isStrict = (json.onNull ?? (isObject ? 'null' : 'absent')) === 'absent'
  const form = {
    kind: returned && builtKind(returned),
    isObject,
    isStrict,
    isUnique: json.hasUniqueKeys === true,
  }
  return asReturned(bindPlain({ ...syntax, name: jsonAggregateName(form), args }), returned, at, inputs)

  /** A polymorphic parameter accepts no string or NULL without a type. */
  function typedLiteral(operand: ExpressionSyntax): ExpressionSyntax {
    const isUntyped = operand.kind === 'literal' && inputs.types[operand.index]?.kind === 'unknown'
    return isUntyped ? { kind: 'cast', operand, type: { ...type, name: 'text' }, isTry: false, at } : operand
  }
}
