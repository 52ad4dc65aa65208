/** Binding of calls of set-returning functions: their arguments, and the names and types of their columns. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { checkFunctionVersion, isIntegerType } from '../functions/function.ts'
import type { SetCall, SetColumn } from '../functions/set-function.ts'
import { eachArgument, setFunctionsNamed, unnestJson, unnestText } from '../functions/set-returning.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { TEXT } from '../types/sql-type.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import { castArguments, dialectOf, refuseCall, resultOf, unifyColumn } from './call.ts'
import { bindAsJson, withOneJsonType } from './classic-json.ts'
import { coerce } from './coerce.ts'
import { typeWithCollation } from './collation.ts'
import { withDomainChecks } from './domain-check.ts'
import { seesExtension } from './extension-calls.ts'
import { assume, type StatementInputs } from './inputs.ts'
import { withLocalePattern } from './locale-patterns.ts'
import { namedType } from './named-type.ts'
import { resolve } from './overloads.ts'
import { noteReplicationCall } from './replication-calls.ts'
import type { Binder } from './scope.ts'
import { textLength } from './text-length.ts'

export interface SetCallSyntax {
  readonly name: string
  readonly args: readonly ExpressionSyntax[]
  readonly at: number
}

const USUAL_ROWS = 100

/** The call has no columns if it needs a column definition list. `known` are its arguments, if they are bound. */
export function bindSetCall(
  binder: Binder,
  { name, args, at }: SetCallSyntax,
  known?: readonly Expression[],
): SetCall {
  const [first] = args
  const { inputs } = binder.scope
  const { dialect, timeZone, intervalStyle } = inputs.environment
  const array =
    dialect === 'classic' &&
    name === 'unnest' &&
    args.length === 1 &&
    first !== undefined &&
    unnestArray(binder, first, at)
  if (array) return array
  const given =
    known ?? args.map((arg) => (name.includes('json') ? bindAsJson(binder, arg) : binder.bind(arg)))
  const bound = withOneJsonType(binder, name === 'unnest' ? 'json_array_elements' : name, given)
  const found = resolve(
    setFunctionsNamed(name, dialectOf(bound, inputs)).filter(
      ({ extension }) => extension === undefined || seesExtension(inputs, extension),
    ),
    bound.map(({ type }) => type),
    inputs,
  )
  if (found === null) return refuseCall(name, bound, at, inputs)
  const { callee, signature } = found
  checkFunctionVersion(callee, inputs.environment.clusterVersion, at)
  noteReplicationCall(name, inputs)
  const cast = castArguments(signature, bound, name, at, inputs)
  const result = typeWithCollation(resultOf(signature, cast, inputs), cast, inputs)
  const fields = result.kind === 'record' && callee.columns.length > 1 ? result.fields : []
  const columns = callee.columns.map((column, i, all) => ({
    name: column || name,
    type: fields[i]?.type ?? (i === all.length - 1 ? result : TEXT),
    length: 0,
  }))
  return {
    name,
    callee: name.includes('_record') ? withDomainChecks(callee) : callee,
    args: withLocalePattern(name, cast, inputs),
    columns,
    rows: estimatedRows(name, bound, inputs),
    timeZone,
    intervalStyle,
    at,
  }
}

/** A series of integers is assumed to start near 0. The plan is valid only for the order of magnitude of its end. */
function estimatedRows(name: string, [, stop]: readonly Expression[], inputs: StatementInputs): number {
  if (name !== 'generate_series' || stop?.kind !== 'value' || !isIntegerType(stop.type)) return USUAL_ROWS
  return (
    10 ** Number(assume(inputs, stop.index, (value) => Math.ceil(Math.log10(Math.max(1, Number(value))))))
  )
}

/** A call that returns each of `values`, which have the same type, as a row. */
export function valuesCall(name: string, values: readonly Expression[], at: number): SetCall {
  const columns = [{ name, type: values[0]?.type ?? TEXT, length: 0 }]
  return { name, callee: eachArgument, args: values, columns, rows: values.length, at }
}

export function declaredColumn(name: string, type: TypeSyntax, inputs?: StatementInputs): SetColumn {
  // In `postgres`, the length is a modifier of the type.
  const length = inputs?.environment.dialect === 'postgres' ? 0 : textLength(type)
  return { name, type: namedType(type, inputs), length }
}

/** `classic` has no array type, so UNNEST recognizes ARRAY[…] and casts such as $1::INT[] by their syntax. */
function unnestArray(binder: Binder, array: ExpressionSyntax, at: number): SetCall | null {
  const name = 'unnest'
  if (array.kind === 'array') {
    const items = itemsOf(array).map((item) => binder.bind(item))
    return valuesCall(name, unifyColumn(items, 'ARRAY', array.at, binder.scope.inputs), at)
  }
  if (array.kind !== 'cast' || !array.type.isArray || array.isTry) return null
  const type = { ...array.type, isArray: false }
  const columns = [declaredColumn(name, type)]
  if (array.operand.kind === 'array') {
    const items = itemsOf(array.operand).map((operand) => binder.bind({ ...array, operand, type }))
    return { ...valuesCall(name, items, at), columns }
  }
  const { listParameters, literals } = binder.scope.inputs
  if (array.operand.kind === 'parameter' && listParameters !== undefined) {
    // Without a value, one item stands for the whole list.
    listParameters.add(literals + array.operand.number - 1)
    return { ...valuesCall(name, [binder.bind({ ...array, type })], at), rows: USUAL_ROWS }
  }
  const list = binder.bind(array.operand)
  if (list.type.kind === 'json')
    return { name, callee: unnestJson, args: [list], columns, rows: USUAL_ROWS, at }
  if (list.type.kind !== 'text' && list.type.kind !== 'unknown')
    throw new SqlFailure('CANNOT_CAST', [list.type.kind, `${type.name}[]`], array.at)
  return {
    name,
    callee: unnestText,
    args: [coerce(list, TEXT, 'implicit', at)],
    columns,
    rows: USUAL_ROWS,
    at,
  }
}

/** The items of an array of any number of dimensions. */
function itemsOf(array: ExpressionSyntax): readonly ExpressionSyntax[] {
  return array.kind === 'array' ? array.items.flatMap(itemsOf) : [array]
}
