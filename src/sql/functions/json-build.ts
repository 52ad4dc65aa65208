/** JSON functions that build and modify values. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import { unquote } from '../types/json-tree.ts'
import { isPostgresOnly } from '../types/postgres/cast-rules.ts'
import { printValue } from '../types/print.ts'
import type { SqlType } from '../types/sql-type.ts'
import { timestampText } from '../types/times.ts'
import type { Integer, Value } from '../types/value.ts'
import { checkLength } from './characters.ts'
import { type CompileCall, define, type SqlFunction, strict } from './function.ts'
import { pathOf } from './json-path.ts'
import {
  type JsonMember,
  type JsonSpan,
  jsonKind,
  membersOf,
  rootSpan,
  spanAtPath,
  spanAtStep,
} from './json-text.ts'
import { JsonWriter } from './postgres/json-values.ts'

/** Numbers and booleans stay as they are, timestamps use ISO 8601, and everything else becomes a string. */
export function jsonText(value: Value, type: SqlType): string {
  if (value === null) return 'null'
  switch (type.kind) {
    case 'json':
      return value as string
    case 'float':
    case 'double':
      return Number.isFinite(value) ? printValue(value, type) : JSON.stringify(printValue(value, type))
    case 'boolean':
    case 'smallint':
    case 'int':
    case 'bigint':
    case 'decimal':
    case 'embedding':
      return printValue(value, type)
    case 'timestamp':
    case 'datetime':
      return JSON.stringify(
        timestampText(value as Integer, type.kind === 'datetime' ? '+00:00' : '').replace(' ', 'T'),
      )
    default:
      return isPostgresOnly(type)
        ? new JsonWriter('json').write(value, type)
        : JSON.stringify(printValue(value, type))
  }
}

/** Compiles a builder that receives each argument as JSON text, converted according to its type. */
function building(make: (texts: readonly string[], values: readonly Value[]) => string): CompileCall {
  return (call, args) => {
    const types = call.args.map(({ type }) => type)
    return (row, frame) => {
      let length = 0
      const values = args.map((arg) => arg(row, frame))
      const texts = values.map((value, at) => {
        const text = jsonText(value, must(types[at], 'type'))
        length += text.length
        checkLength(length)
        return text
      })
      return make(texts, values)
    }
  }
}

function objectOf(texts: readonly string[], values: readonly Value[]): string {
  if (texts.length % 2 !== 0) {
    throw new SqlFailure('INVALID_ARGUMENT', ['argument list must have even number of elements'])
  }
  const members: string[] = []
  for (let at = 0; at < texts.length; at += 2) {
    if (values[at] === null)
      throw new SqlFailure('INVALID_ARGUMENT', ['a key of a JSON object must not be null'])
    const key = texts[at] as string
    members.push(`${key.startsWith('"') ? key : JSON.stringify(key)}:${texts[at + 1]}`)
  }
  return `{${members.join(',')}}`
}

const toJson: CompileCall = (call, args) => {
  const type = must(call.args[0], 'argument').type
  return strict((value: Value) => jsonText(value, type))(call, args)
}

/** Replaces a span of `text` with `other`. */
function replaceSpan(text: string, { start, end }: JsonSpan, other: string): string {
  return text.slice(0, start) + other + text.slice(end)
}

/** Inserts a member or element at the end of the container, or at the start if `isFirst`. */
function insert(text: string, of: JsonSpan, member: string, isFirst: boolean): string {
  const isEmpty = membersOf(text, of).next().done === true
  const at = isFirst ? of.start + 1 : of.end - 1
  const added = isEmpty ? member : isFirst ? `${member},` : `,${member}`
  return replaceSpan(text, { start: at, end: at }, added)
}

/** Creates a missing member or element only if its container exists and `createMissing` is set. */
function set(text: string, path: string, value: string, createMissing = true): string {
  const steps = pathOf(path)
  const last = steps.at(-1)
  if (last === undefined) return text
  const container = spanAtPath(text, steps.slice(0, -1))
  if (container === null) return text
  const found = spanAtStep(text, container, last)
  if (found !== null) return replaceSpan(text, found, value)
  if (!createMissing) return text
  const kind = jsonKind(text, container)
  if (kind === 'object') return insert(text, container, `${JSON.stringify(last)}:${value}`, false)
  return kind === 'array' ? insert(text, container, value, last.startsWith('-')) : text
}

function textsOf(text: string, isKept: (member: JsonMember) => boolean): string {
  const whole = rootSpan(text)
  const isObject = jsonKind(text, whole) === 'object'
  const kept: string[] = []
  for (const member of membersOf(text, whole)) {
    if (!isKept(member)) continue
    const value = text.slice(member.start, member.end)
    kept.push(isObject ? `${member.key}:${value}` : value)
  }
  return isObject ? `{${kept.join(',')}}` : `[${kept.join(',')}]`
}

/** Removes the object member with that name, or the array elements that equal that string. */
function removeKey(text: string, name: string): string {
  const whole = rootSpan(text)
  const isObject = jsonKind(text, whole) === 'object'
  return textsOf(text, ({ key, start, end }) => {
    const candidate = isObject ? key : text.slice(start, end)
    return !(candidate.startsWith('"') && unquote(candidate) === name)
  })
}

function removeElement(text: string, index: Integer): string {
  const found = spanAtStep(text, rootSpan(text), Number(index))
  return found === null ? text : textsOf(text, ({ start }) => start !== found.start)
}

/** Merges objects, where `b` wins, and concatenates arrays. Any other value counts as one element. */
function join(a: string, b: string): string {
  const [first, second] = [rootSpan(a), rootSpan(b)]
  if (jsonKind(a, first) === 'object' && jsonKind(b, second) === 'object') {
    const members = new Map<string, string>()
    for (const [text, whole] of [
      [a, first],
      [b, second],
    ] as const) {
      for (const { key, start, end } of membersOf(text, whole))
        members.set(unquote(key), text.slice(start, end))
    }
    const texts = Array.from(members, ([key, value]) => `${JSON.stringify(key)}:${value}`)
    return `{${texts.join(',')}}`
  }
  const elementsOf = (text: string, whole: JsonSpan): string[] =>
    jsonKind(text, whole) === 'array'
      ? Array.from(membersOf(text, whole), ({ start, end }) => text.slice(start, end))
      : [text.slice(whole.start, whole.end)]
  return `[${[...elementsOf(a, first), ...elementsOf(b, second)].join(',')}]`
}

export const jsonBuilders: readonly SqlFunction[] = [
  define(311, 'to_json,to_jsonb,row_to_json,array_to_json', 'any -> json', toJson),
  define(
    312,
    'json_build_array,jsonb_build_array',
    '[any*] -> json',
    building((texts) => `[${texts.join(',')}]`),
  ),
  define(313, 'json_build_object,jsonb_build_object', '[any*] -> json', building(objectOf)),
  define(314, 'json_set,jsonb_set', 'json text json [boolean] -> json', strict(set)),
  define(52, '||', 'json json -> json', strict(join)),
  define(53, '-', 'json text -> json', strict(removeKey)),
  define(54, '-', 'json whole -> json', strict(removeElement)),
]
