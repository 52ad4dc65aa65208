/** Set-returning functions of the `postgres` dialect that take json and jsonb apart. */

import { unquote } from '../../types/json-tree.ts'
import type { Value } from '../../types/value.ts'
import { type JsonMember, type JsonSpan, jsonKind, membersOf, rootSpan } from '../json-text.ts'
import { defineSet, type SetCall, type SetFunction, type SetRows } from '../set-function.ts'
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

export function membersIn(
  text: string,
  part: JsonSpan,
  kind: string,
  { name }: Pick<SetCall, 'name'>,
): Iterable<JsonMember> {
  const found = jsonKind(text, part)
  if (found === kind) return membersOf(text, part)
  throw invalidArgument(`${name} requires a JSON ${kind}, but got a JSON ${found}`)
}

const VALUE = { columns: ['value'] }
const ENTRY = { columns: ['key', 'value'] }

export function jsonSetFunctions(kind: JsonKind): readonly SetFunction[] {
  const asJson: ReadPart = (text, { start, end }) => jsonValue(kind, text.slice(start, end))
  const elements = (read: ReadPart): Rows => each('array', (text, part) => [read(text, part)])
  const entries = (read: ReadPart): Rows =>
    each('object', (text, part) => [unquote(part.key), read(text, part)])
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
  ]
}
