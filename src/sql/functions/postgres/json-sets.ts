/** Set-returning functions of the `postgres` dialect that take json and jsonb apart. */

import { SqlFailure } from '../../errors/failure.ts'
import { checkParsedLength, unquote } from '../../types/json-tree.ts'
import { jsonbOf } from '../../types/jsonb.ts'
import { multidimensional } from '../../types/postgres/array-text.ts'
import { postgresCast } from '../../types/postgres/cast-value.ts'
import type { SqlType } from '../../types/sql-type.ts'
import type { Value } from '../../types/value.ts'
import { type JsonMember, type JsonSpan, jsonKind, membersOf, rootSpan } from '../json-text.ts'
import { defineSet, type SetCall, type SetFunction, type SetRows } from '../set-function.ts'
import { Elements } from './arrays.ts'
import {
  invalidArgument,
  type JsonKind,
  type JsonValue,
  jsonValue,
  sqlTextOf,
  textOfJson,
} from './json-values.ts'

type Rows = (args: readonly [JsonValue], call: SetCall) => SetRows
type ReadPart = (text: string, part: JsonSpan) => Value

/** Yields one row for each member of a document, which must be of the given kind. */
function each(
  kind: 'array' | 'object',
  row: (text: string, member: JsonMember, call: SetCall) => readonly Value[],
): Rows {
  return function* ([value], call) {
    const text = textOfJson(value)
    for (const member of membersIn(text, rootSpan(text), kind, call)) yield row(text, member, call)
  }
}

function membersIn(text: string, part: JsonSpan, kind: string, { name }: SetCall): Iterable<JsonMember> {
  const found = jsonKind(text, part)
  if (found === kind) return membersOf(text, part)
  throw invalidArgument(`${name} requires a JSON ${kind}, but got a JSON ${found}`)
}

/** Picks the members that are named like the columns. If keys are duplicated, the last one wins. */
function recordOf(text: string, part: JsonSpan, call: SetCall): readonly Value[] {
  checkParsedLength(part.end - part.start)
  const members = new Map<string, JsonSpan>()
  for (const member of membersIn(text, part, 'object', call)) members.set(unquote(member.key), member)
  return call.columns.map(({ name, type }) => {
    const member = members.get(name)
    return member === undefined ? null : columnValue(text, member, type, call)
  })
}

function columnValue(text: string, part: JsonSpan, type: SqlType, call: SetCall): Value {
  const { timeZone = 'UTC', intervalStyle } = call
  const kind = jsonKind(text, part)
  if (kind === 'null') return null
  if (type.kind === 'json' || type.kind === 'jsonb') {
    const json = text.slice(part.start, part.end)
    return type.kind === 'json' ? json : jsonbOf(json)
  }
  if (type.kind !== 'array' || kind === 'string')
    return postgresCast(sqlTextOf(text, part), { kind: 'unknown' }, type, {
      timeZone,
      intervalStyle,
      isExplicit: false,
    })
  if (kind !== 'array') throw new SqlFailure('MALFORMED_LITERAL', ['array', kind])
  const elements = new Elements(type)
  for (const element of membersOf(text, part)) {
    if (jsonKind(text, element) === 'array') throw multidimensional()
    elements.add(columnValue(text, element, type.element, call))
  }
  return elements.result() ?? []
}

const VALUE = { columns: ['value'] }
const ENTRY = { columns: ['key', 'value'] }
const DECLARED = { columns: [] }

export function jsonSetFunctions(kind: JsonKind): readonly SetFunction[] {
  const asJson: ReadPart = (text, { start, end }) => jsonValue(kind, text.slice(start, end))
  const elements = (read: ReadPart): Rows => each('array', (text, part) => [read(text, part)])
  const entries = (read: ReadPart): Rows =>
    each('object', (text, part) => [unquote(part.key), read(text, part)])
  const record: Rows = ([value], call) => [recordOf(textOfJson(value), rootSpan(textOfJson(value)), call)]
  const [toJson, toText] = [`${kind} -> ${kind}`, `${kind} -> text`]
  return [
    defineSet(`${kind}_array_elements`, toJson, elements(asJson), VALUE),
    defineSet(`${kind}_array_elements_text`, toText, elements(sqlTextOf), VALUE),
    defineSet(`${kind}_each`, toJson, entries(asJson), ENTRY),
    defineSet(`${kind}_each_text`, toText, entries(sqlTextOf), ENTRY),
    defineSet(
      `${kind}_object_keys`,
      toText,
      each('object', (_text, { key }) => [unquote(key)]),
    ),
    defineSet(`${kind}_to_record`, toJson, record, DECLARED),
    defineSet(`${kind}_to_recordset`, toJson, each('array', recordOf), DECLARED),
  ]
}
