/** Functions of the `postgres` dialect: operators and functions that read json and jsonb. */

import { must } from '../../../lib/assert.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { withShape } from '../../types/array-shape.ts'
import { endOfString } from '../../types/json.ts'
import { type JsonTree, parseTree, sortedMembers, unquote } from '../../types/json-tree.ts'
import type { Jsonb } from '../../types/jsonb.ts'
import { shortened, type Value } from '../../types/value.ts'
import { checkLength } from '../characters.ts'
import { type CompileCall, define, nonStrict, type SqlFunction, specialForm, strict } from '../function.ts'
import { jsonFunctions, namesIn } from '../json.ts'
import { contains } from '../json-contains.ts'
import { type JsonSpan, jsonKind, membersOf, rootSpan, spanAtPath } from '../json-text.ts'
import type { ValueList } from './container-forms.ts'
import { CONTAINER } from './container-numbers.ts'
import type { FunctionSet } from './function-set.ts'
import { visitJsonArray } from './json-arrays.ts'
import { jsonAggregates, jsonBuilderFunctions } from './json-builders.ts'
import { jsonRecordSets, populateRecord } from './json-records.ts'
import { jsonSetFunctions } from './json-sets.ts'
import {
  invalidArgument,
  type JsonKind,
  type JsonValue,
  jsonValue,
  sqlTextOf,
  textOfJson,
} from './json-values.ts'
import { jsonbChanges } from './jsonb-changes.ts'
import { pathFunctions, pathQuery } from './jsonpath/functions.ts'
import { filteredJsonAggregates } from './sql-json/aggregates.ts'
import { constructorFunctions } from './sql-json/constructors.ts'
import { queryFunctions } from './sql-json/queries.ts'

type ReadPart = (text: string, part: JsonSpan | null) => Value

/** A key selects only a member, and an index only an element. A jsonb scalar counts as an array of itself. */
function atStep(kind: JsonKind, read: ReadPart): CompileCall {
  return strict((value: JsonValue, step: string | number) => {
    const text = textOfJson(value)
    const found = jsonKind(text, rootSpan(text))
    if (found === (typeof step === 'string' ? 'object' : 'array')) return read(text, spanAtPath(text, [step]))
    const isItself = kind === 'jsonb' && found !== 'object' && (step === 0 || step === -1)
    return isItself ? read(text, rootSpan(text)) : null
  })
}

/** The steps are one array, or else the remaining arguments. */
function atPath(read: ReadPart): CompileCall {
  return nonStrict(([value, ...rest]) => {
    const path = rest.flat() as (string | null)[]
    if (value === null || path.includes(null)) return null
    const text = textOfJson(value as JsonValue)
    return read(text, spanAtPath(text, path as string[]))
  })
}

function typeOf(value: JsonValue): string {
  return jsonKind(textOfJson(value), rootSpan(textOfJson(value)))
}

function arrayLength(value: JsonValue): number {
  const [text, kind] = [textOfJson(value), typeOf(value)]
  if (kind !== 'array')
    throw invalidArgument(`cannot get array length of a ${kind === 'object' ? 'non-array' : 'scalar'}`)
  let count = 0
  for (const _element of membersOf(text, rootSpan(text))) count++
  return count
}

/** Yields the strings, numbers, keywords and punctuation marks of valid JSON text. */
function* tokensOf(text: string): Iterable<string> {
  const start = /["{}[\],:]|[^\s"{}[\],:]+/g
  for (let found = start.exec(text); found !== null; found = start.exec(text)) {
    if (found[0] === '"') start.lastIndex = endOfString(text, found.index)
    yield text.slice(found.index, start.lastIndex)
  }
}

/** Removes the members that are null. It works on tokens, because json keeps duplicate keys. */
function stripNulls(kind: JsonKind, text: string): string {
  const kept: string[] = []
  const space = kind === 'jsonb' ? ' ' : ''
  const [comma, colon] = [`,${space}`, `:${space}`]
  for (const token of tokensOf(text)) {
    if (token === 'null' && kept.at(-1) === colon) kept.length -= kept.at(-3) === comma ? 3 : 2
    else if (token === ':') kept.push(colon)
    else if (token !== ',') kept.push(token.includes('\\') ? JSON.stringify(unquote(token)) : token)
    else if (kept.at(-1) !== '{') kept.push(comma)
  }
  return kept.join('')
}

function pretty({ text }: Jsonb): string {
  const parts: string[] = []
  let length = 0
  const add = (part: string): void => {
    length += part.length
    checkLength(length)
    parts.push(part)
  }
  const write = (tree: JsonTree, line: string): void => {
    if (typeof tree === 'string') return add(tree)
    const isArray = Array.isArray(tree)
    const inner = `${line}    `
    add(isArray ? '[' : '{')
    for (const [at, { key, value }] of (isArray
      ? tree.map((value) => ({ key: '', value }))
      : sortedMembers(tree)
    ).entries()) {
      add(`${at === 0 ? '' : ','}${inner}${isArray ? '' : `${JSON.stringify(key)}: `}`)
      write(value, inner)
    }
    add(`${line}${isArray ? ']' : '}'}`)
  }
  write(parseTree(text), '\n')
  return parts.join('')
}

const scanning = { steps: { call: 1_000, character: 30 } }
const parsing = { steps: { call: 2_500, character: 60 } }

function partOf(kind: JsonKind): ReadPart {
  return (text, part) => (part === null ? null : jsonValue(kind, text.slice(part.start, part.end)))
}

function readers(kind: JsonKind, first: number): readonly SqlFunction[] {
  const asJson = partOf(kind)
  const strip = strict((value: JsonValue) => jsonValue(kind, stripNulls(kind, textOfJson(value))))
  return [
    define(first, '->', `${kind} text -> ${kind}, ${kind} int -> ${kind}`, atStep(kind, asJson), scanning),
    define(first + 1, '->>', `${kind} text -> text, ${kind} int -> text`, atStep(kind, sqlTextOf), scanning),
    define(first + 2, '#>', `${kind} text[] -> ${kind}`, atPath(asJson), scanning),
    define(first + 3, '#>>', `${kind} text[] -> text`, atPath(sqlTextOf), scanning),
    define(first + 4, `${kind}_extract_path`, `${kind} text* -> ${kind}`, atPath(asJson), scanning),
    define(first + 5, `${kind}_extract_path_text`, `${kind} text* -> text`, atPath(sqlTextOf), scanning),
    define(first + 6, `${kind}_typeof`, `${kind} -> text`, strict(typeOf)),
    define(first + 7, `${kind}_array_length`, `${kind} -> int`, strict(arrayLength), scanning),
    define(first + 8, `${kind}_strip_nulls`, `${kind} -> ${kind}`, strip, parsing),
  ]
}

/** NULLs among the names are ignored. */
function hasNames(quantifier: 'some' | 'every'): CompileCall {
  return strict(({ text }: Jsonb, names: string | ValueList) => {
    const known = namesIn(text)
    if (typeof names === 'string') return known.has(names)
    return names.filter((name) => name !== null)[quantifier]((name) => known.has(name as string))
  })
}

/**
 * The elements of a JSON array as the texts that an array of any type is read from. With `hasDimensions`, which the
 * binder sets from cluster version 18 on, nested arrays are dimensions.
 */
function arrayOfJson(text: string, keepsJson: boolean, hasDimensions = false): ValueList {
  if (typeOf(text) !== 'array') throw new SqlFailure('MALFORMED_LITERAL', ['array', shortened(text)])
  const textOf = (part: JsonSpan): string | null => {
    const found = sqlTextOf(text, part)
    return keepsJson && found !== null ? text.slice(part.start, part.end) : found
  }
  if (!hasDimensions) return Array.from(membersOf(text, rootSpan(text)), textOf)
  const items: Value[] = []
  return withShape(
    items,
    visitJsonArray(text, rootSpan(text), {}, (part) => items.push(textOf(part))),
  )
}

const naming = { steps: { call: 2_500, character: 60 } }

const jsonbReaders: readonly SqlFunction[] = [
  define(1340, '?,jsonb_exists', 'jsonb text -> boolean', hasNames('some'), naming),
  define(1341, '?|,jsonb_exists_any', 'jsonb text[] -> boolean', hasNames('some'), naming),
  define(1342, '?&,jsonb_exists_all', 'jsonb text[] -> boolean', hasNames('every'), naming),
  define(1343, '@>,jsonb_contains', 'jsonb jsonb -> boolean', contains(0), parsing),
  define(1344, '<@,jsonb_contained', 'jsonb jsonb -> boolean', contains(1), parsing),
  define(CONTAINER.arrayOfJson, 'array', [], strict(arrayOfJson), { ...specialForm, ...parsing }),
  define(1345, 'jsonb_pretty', 'jsonb -> text', strict(pretty), parsing),
  define(CONTAINER.jsonbSubscript, 'subscript', [], atPath(partOf('jsonb')), { ...specialForm, ...scanning }),
]

/** A hidden function of KalamDB under those of its names that PostgreSQL does not have. */
function underOwnNames(hidden: number, number: number): SqlFunction {
  const found = must(
    jsonFunctions.find((one) => one.number === hidden),
    'function',
  )
  return {
    ...found,
    ...scanning,
    number,
    names: found.names.filter((name) => !name.includes('extract_path')),
  }
}

export const jsonSet: FunctionSet = {
  title: 'JSON',
  functions: [
    populateRecord(3601, 'json'),
    populateRecord(3602, 'jsonb'),
    ...readers('json', 1300),
    ...readers('jsonb', 1320),
    ...jsonbReaders,
    underOwnNames(304, 1346),
    underOwnNames(305, 1347),
    ...jsonbChanges,
    ...pathFunctions,
    ...jsonBuilderFunctions,
    ...constructorFunctions,
    ...queryFunctions,
  ],
  // KalamDB's own functions stay, such as JSON_GET_INT.
  hides: jsonFunctions
    .map(({ number }) => number)
    .filter((number) => number !== 302 && (number < 306 || number > 310)),
  aggregates: [...jsonAggregates, ...filteredJsonAggregates],
  setFunctions: [
    ...jsonSetFunctions('json'),
    ...jsonSetFunctions('jsonb'),
    ...jsonRecordSets('json'),
    ...jsonRecordSets('jsonb'),
    pathQuery,
  ],
}
