/** The set-returning functions of the `classic` dialect. */

import { must } from '../../lib/assert.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { castValue } from '../types/cast.ts'
import { MAX_PRECISION, powerOfTen } from '../types/decimal.ts'
import { intervalMicros } from '../types/interval.ts'
import { unquote } from '../types/json-tree.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Decimal, Integer, Interval, Value } from '../types/value.ts'
import { characterCount } from './characters.ts'
import { checkArgumentLength } from './costs.ts'
import { type ResultTypeRule, signature } from './function.ts'
import { FUNCTION } from './function-numbers.ts'
import { functionsNamed, postgresSets } from './function-table.ts'
import { listItems } from './json-path.ts'
import { type JsonMember, type JsonSpan, jsonKind, membersOf, rootSpan, textOf } from './json-text.ts'
import { integerSeries, isRising } from './series.ts'
import { defineSet, type SetCall, type SetColumn, type SetFunction, type SetRows } from './set-function.ts'
import { fieldsOfText } from './split-text.ts'
import { addInterval } from './times.ts'

const TEXT: SqlType = { kind: 'text' }

/** The values of a series have the scale of its start or its step, whichever is greater. */
const seriesDecimal: ResultTypeRule = ([start, , step]) => {
  const scales = [start, step].map((type) => (type?.kind === 'decimal' ? type.scale : 0))
  return { kind: 'decimal', precision: MAX_PRECISION, scale: Math.max(...scales) }
}

const ONE: Decimal = { units: 1n, scale: 0 }

function* decimalSeries(
  [start, stop, step = ONE]: readonly [Decimal, Decimal, Decimal?],
  call: SetCall,
): SetRows {
  const isUp = isRising(step.units)
  const { type } = must(call.columns[0], 'column')
  const scale = Math.max(start.scale, stop.scale, step.scale)
  const unitsOf = (value: Decimal): bigint => value.units * powerOfTen(scale - value.scale)
  const [last, by] = [unitsOf(stop), unitsOf(step)]
  for (let units = unitsOf(start); isUp ? units <= last : units >= last; units += by)
    yield [castValue({ units, scale }, type, type)]
}

/** Each value is the previous one plus the step, so a monthly series from January 31 continues on the 28th. */
function* timeSeries([start, stop, step]: readonly [Integer, Integer, Interval]): SetRows {
  const isUp = isRising(intervalMicros(step))
  for (let value = start; isUp ? value <= stop : value >= stop; value = addInterval(value, step))
    yield [value]
}

function* splitText([text, delimiter, nullText]: Parameters<typeof fieldsOfText>): SetRows {
  if (text && delimiter !== null)
    checkArgumentLength(Math.max(text.length, delimiter.length), FUNCTION.position, 'string_to_table')
  for (const field of fieldsOfText(text, delimiter, nullText)) yield [field]
}

/** The members of a JSON value, which must be of the given kind. */
function membersIn(text: string, kind: 'array' | 'object', { name }: SetCall): Iterable<JsonMember> {
  const whole = rootSpan(text)
  const found = jsonKind(text, whole)
  if (found === kind) return membersOf(text, whole)
  throw new SqlFailure('INVALID_ARGUMENT', [`${name} requires a JSON ${kind}, but got a JSON ${found}`])
}

type ReadJson = (text: string, part: JsonSpan) => Value

const jsonOf: ReadJson = (text, { start, end }) => text.slice(start, end)

function elements(read: ReadJson): (args: readonly [string], call: SetCall) => SetRows {
  return function* ([text], call) {
    for (const element of membersIn(text, 'array', call)) yield [read(text, element)]
  }
}

function entries(read: ReadJson): (args: readonly [string], call: SetCall) => SetRows {
  return function* ([text], call) {
    for (const member of membersIn(text, 'object', call)) yield [unquote(member.key), read(text, member)]
  }
}

function* keys([text]: readonly [string], call: SetCall): SetRows {
  for (const { key } of membersIn(text, 'object', call)) yield [unquote(key)]
}

/** Converts text to the type that the query declared for a column. */
function declaredValue(text: string | null, { name, type, length }: SetColumn): Value {
  if (text === null) return null
  checkArgumentLength(text.length, FUNCTION.cast)
  if (length > 0 && characterCount(text) > length)
    throw new SqlFailure('VALUE_TOO_LONG', [name, `${length}`, `${characterCount(text)}`])
  return castValue(text, TEXT, type)
}

/** JSON null becomes NULL in a column of any type. */
function declaredJson(text: string, part: JsonSpan | null, column: SetColumn): Value {
  const found = textOf(text, part)
  if (part === null || found === null) return null
  return column.type.kind === 'json' ? jsonOf(text, part) : declaredValue(found, column)
}

/** Picks the members that are named like the columns. If keys are duplicated, the last one wins. */
function recordOf(text: string, call: SetCall): readonly Value[] {
  checkArgumentLength(text.length, FUNCTION.cast, call.name)
  const members = new Map<string, JsonSpan | null>(call.columns.map(({ name }) => [name, null]))
  for (const member of membersIn(text, 'object', call)) {
    const key = unquote(member.key)
    if (members.has(key)) members.set(key, member)
  }
  return call.columns.map((column) => declaredJson(text, members.get(column.name) ?? null, column))
}

function* records([text]: readonly [string], call: SetCall): SetRows {
  for (const { start, end } of membersIn(text, 'array', call)) yield recordOf(text.slice(start, end), call)
}

function* jsonItems([text]: readonly [string], call: SetCall): SetRows {
  const column = must(call.columns[0], 'column')
  for (const element of membersIn(text, 'array', call)) yield [declaredJson(text, element, column)]
}

function* textItems([text]: readonly [string], call: SetCall): SetRows {
  const column = must(call.columns[0], 'column')
  checkArgumentLength(text.length, FUNCTION.cast)
  for (const item of listItems(text)) yield [declaredValue(item, column)]
}

/** One row for each argument: UNNEST(ARRAY[…]), and a scalar function in FROM. */
export const eachArgument = defineSet(
  'unnest',
  [],
  (args: readonly Value[]) => args.map((value) => [value]),
  {
    isStrict: false,
  },
)
/** UNNEST of a JSON array. */
export const unnestJson = defineSet('unnest', 'json -> json', jsonItems)
/** UNNEST of a list in a string, [1, 2] or {1,2}, that is cast to an array type. */
export const unnestText = defineSet('unnest', [], textItems)

const VALUE = { columns: ['value'] }
const ENTRY = { columns: ['key', 'value'] }
const DECLARED = { columns: [] }

export const setFunctions: readonly SetFunction[] = [
  defineSet('generate_series', 'int int [int] -> int, bigint bigint [bigint] -> bigint', integerSeries),
  defineSet(
    'generate_series',
    [signature('decimal decimal [decimal] -> decimal', seriesDecimal)],
    decimalSeries,
  ),
  defineSet(
    'generate_series',
    'timestamp timestamp interval -> timestamp, datetime datetime interval -> datetime',
    timeSeries,
  ),
  defineSet('string_to_table', 'text text [text] -> text', splitText, { isStrict: false }),
  unnestJson,
  defineSet('json_array_elements,jsonb_array_elements', 'json -> json', elements(jsonOf), VALUE),
  defineSet('json_array_elements_text,jsonb_array_elements_text', 'json -> text', elements(textOf), VALUE),
  defineSet('json_each,jsonb_each', 'json -> json', entries(jsonOf), ENTRY),
  defineSet('json_each_text,jsonb_each_text', 'json -> text', entries(textOf), ENTRY),
  defineSet('json_object_keys,jsonb_object_keys', 'json -> text', keys),
  defineSet(
    'json_to_record,jsonb_to_record',
    'json -> json',
    ([text]: readonly [string], call) => [recordOf(text, call)],
    DECLARED,
  ),
  defineSet('json_to_recordset,jsonb_to_recordset', 'json -> json', records, DECLARED),
]

const postgresSetFunctions = postgresSets.flatMap((set) => set.setFunctions ?? [])

/** Whether a call in an expression returns a set. In `classic`, JSON_OBJECT_KEYS returns a JSON array there. */
export function isSetReturning(name: string, dialect: Dialect = 'classic'): boolean {
  return functionsNamed(name, dialect).length === 0 && setFunctionsNamed(name, dialect).length > 0
}

export function setFunctionsNamed(name: string, dialect: Dialect = 'classic'): readonly SetFunction[] {
  const isNamed = ({ names }: SetFunction): boolean => names.includes(name)
  const own = dialect === 'postgres' ? postgresSetFunctions.filter(isNamed) : []
  return own.length > 0 ? own : setFunctions.filter(isNamed)
}

/** The names of both dialects. */
export function setFunctionNames(): readonly string[] {
  return [...postgresSetFunctions, ...setFunctions].flatMap(({ names }) => names)
}
