/** Functions and aggregates of the `postgres` dialect that build json and jsonb from SQL values. */

import { SqlFailure } from '../../errors/failure.ts'
import { checkFlat, mapList, shapeOfList } from '../../types/array-shape.ts'
import { endOfString } from '../../types/json.ts'
import { jsonString, sortedMembers } from '../../types/json-tree.ts'
import { Jsonb } from '../../types/jsonb.ts'
import { arrayText } from '../../types/postgres/array-text.ts'
import { type ArrayType, RECORD_JSON } from '../../types/sql-type.ts'
import { isList, type Value } from '../../types/value.ts'
import type { AggregateFunction, Collector } from '../aggregate.ts'
import { checkLength, detachedText } from '../characters.ts'
import { JoinedText } from '../collectors.ts'
import {
  type CompileCall,
  define,
  nonStrict,
  type SqlFunction,
  signature,
  specialForm,
  strict,
} from '../function.ts'
import type { ValueList } from './container-forms.ts'
import { CONTAINER } from './container-numbers.ts'
import {
  canonicalArray,
  canonicalObject,
  invalidArgument,
  type JsonKind,
  type JsonValue,
  JsonWriter,
  jsonValue,
  typeAt,
} from './json-values.ts'
import { printedPartFunctions } from './printed-parts.ts'

type Member = readonly [key: string, json: string]

export function objectOf(kind: JsonKind, members: readonly Member[]): JsonValue {
  if (kind === 'jsonb') return new Jsonb(canonicalObject(new Map(members)))
  return `{${members.map(([key, json]) => `${JSON.stringify(key)} : ${json}`).join(', ')}}`
}

/** Starts a line for each further field of an untyped record, which arrives as JSON. */
function withMemberLines(json: string): string {
  const lines: string[] = []
  let start = 0
  for (let at = 0, depth = 0; at < json.length; at = json[at] === '"' ? endOfString(json, at) : at + 1) {
    const character = json[at]
    if (character === '{' || character === '[') depth++
    else if (character === '}' || character === ']') depth--
    else if (character === ',' && depth === 1) {
      lines.push(json.slice(start, at))
      start = at + 1
    }
  }
  return [...lines, json.slice(start)].join(',\n ')
}

function convert(kind: JsonKind): CompileCall {
  return nonStrict(([value = null, isPretty], call) => {
    if (value === null || isPretty === null) return null
    if (isPretty && typeAt(call, 0).kind === 'json') return withMemberLines(value as string)
    return jsonValue(kind, new JsonWriter(kind).write(value, typeAt(call, 0), 0, isPretty ? ',\n ' : ','))
  })
}

function buildArray(kind: JsonKind): CompileCall {
  return nonStrict((values, call) => {
    const writer = new JsonWriter(kind)
    return jsonValue(kind, canonicalArray(values.map((value, at) => writer.write(value, typeAt(call, at)))))
  })
}

function buildObject(kind: JsonKind): CompileCall {
  return (call, args, compile) => {
    const objects = new JsonbObjects()
    return nonStrict((values) => {
      if (values.length % 2 !== 0) throw invalidArgument('argument list must have even number of elements')
      const writer = new JsonWriter(kind)
      const members = new Array<Member>(values.length / 2)
      for (let at = 0; at < values.length; at += 2) {
        const key = writer.key(values[at] ?? null, typeAt(call, at))
        members[at / 2] = [key, writer.write(values[at + 1] ?? null, typeAt(call, at + 1))]
      }
      return (kind === 'jsonb' ? objects.of(members) : null) ?? objectOf(kind, members)
    })(call, args, compile)
  }
}

/** The keys of a call that has longer ones are not kept. */
const KEPT_KEY_LENGTH = 64

/** The objects of one call. Their keys are usually constants, so those of the first are sorted and quoted only once. */
class JsonbObjects {
  #keys: readonly string[] | null = null
  /** In canonical order: the index of a member, and the text before its value. */
  #slots: readonly { readonly at: number; readonly before: string }[] = []

  /** Returns null for other keys. Their number is the same in each evaluation. */
  of(members: readonly Member[]): Jsonb | null {
    if (this.#keys === null) {
      if (members.length === 0 || members.some(([key]) => key.length > KEPT_KEY_LENGTH)) return null
      this.#keys = members.map(([key]) => detachedText(key))
      this.#slots = sortedMembers(new Map(this.#keys.map((key, at) => [key, `${at}`]))).map(
        ({ key, value }, rank) => ({
          at: Number(value),
          before: detachedText(`${rank === 0 ? '{' : ', '}${jsonString(key)}: `),
        }),
      )
    }
    for (let at = 0; at < this.#keys.length; at++) if (members[at]?.[0] !== this.#keys[at]) return null
    const parts = new Array<string>(2 * this.#slots.length + 1)
    let count = 0
    for (const { at, before } of this.#slots) {
      parts[count++] = before
      parts[count++] = (members[at] as Member)[1]
    }
    parts[count] = '}'
    return new Jsonb(parts.join(''))
  }
}

/** Takes one array of keys and values in turn or in pairs, or an array of each. */
function objectOfTexts(kind: JsonKind): CompileCall {
  return nonStrict(([first, second]) => {
    if (first === null || second === null) return null
    if (second !== undefined) for (const list of [first, second]) checkFlat(list as ValueList)
    else if (
      shapeOfList(first as ValueList)
        ?.slice(1)
        .join() !== '2'
    )
      checkFlat(first as ValueList, 'array must have two columns')
    const every = (rest: number): ValueList => (first as ValueList).filter((_item, at) => at % 2 === rest)
    const [keys, values] =
      second === undefined ? [every(0), every(1)] : [first as ValueList, second as ValueList]
    if (keys.length !== values.length)
      throw new SqlFailure('ARRAY_SUBSCRIPT', ['each key requires one value'])
    if (keys.includes(null)) throw new SqlFailure('NULL_NOT_ALLOWED', ['an object key'])
    return objectOf(
      kind,
      keys.map((key, at) => [key as string, JSON.stringify(values[at])]),
    )
  })
}

/** Converting json to jsonb parses it, which is the slowest case. */
export const WRITING = {
  json: { steps: { call: 3_000, character: 20 } },
  jsonb: { steps: { call: 4_000, character: 40 } },
}

/** costs.ts adds to these steps, which limit the length of a value. */
const KEYING = { ...specialForm, steps: { call: 1_000, character: 30 } }

function withKeys(value: Value): Value {
  if (value instanceof Jsonb) return value.withKey()
  return isList(value) ? mapList(value, withKeys) : value
}

function builders(kind: JsonKind, first: number): readonly SqlFunction[] {
  const traits = WRITING[kind]
  return [
    define(first, `to_${kind}`, `anyelement -> ${kind}`, convert(kind), traits),
    define(first + 1, `${kind}_build_array`, `[any*] -> ${kind}`, buildArray(kind), traits),
    define(first + 2, `${kind}_build_object`, `[any*] -> ${kind}`, buildObject(kind), traits),
    define(
      first + 3,
      `${kind}_object`,
      `text[] -> ${kind}, text[] text[] -> ${kind}`,
      objectOfTexts(kind),
      traits,
    ),
  ]
}

export const jsonBuilderFunctions: readonly SqlFunction[] = [
  ...builders('json', 1380),
  ...builders('jsonb', 1385),
  define(1390, 'row_to_json', 'record [boolean] -> json', convert('json'), WRITING.json),
  define(1391, 'array_to_json', 'anyarray [boolean] -> json', convert('json'), WRITING.json),
  ...printedPartFunctions,
  define(
    CONTAINER.jsonByValue,
    'json_by_value',
    [],
    strict((text: string) => withKeys(new Jsonb(text))),
    KEYING,
  ),
  define(CONTAINER.withKeys, 'json_by_value', [], strict(withKeys), KEYING),
  define(
    CONTAINER.jsonPath,
    'json_path',
    [],
    nonStrict((steps) => arrayText(steps, TEXTS, String)),
    {
      ...specialForm,
      ...WRITING.json,
    },
  ),
]

const TEXTS: ArrayType = { kind: 'array', element: { kind: 'text' } }

class JsonbElements extends JoinedText {
  override result(): Value {
    const text = super.result()
    return text === null ? null : new Jsonb(text as string)
  }
}

/** Its keys are sorted in one step at the end, so their number is limited. */
const MOST_MEMBERS = 100_000
const MEMBER_BYTES = 96

class JsonbMembers implements Collector {
  readonly #member: (key: Value, value: Value) => Member
  readonly #members = new Map<string, string>()
  #length = 0

  constructor(member: (key: Value, value: Value) => Member) {
    this.#member = member
  }

  add(first: Value, second: Value): void {
    const [key, json] = this.#member(first, second)
    this.#length += key.length + json.length
    checkLength(this.#length)
    if (this.#members.set(key, json).size > MOST_MEMBERS)
      throw new SqlFailure('NOT_SUPPORTED', [`jsonb_object_agg of more than ${MOST_MEMBERS} keys`, ''])
  }

  result(): Value {
    return this.#members.size === 0 ? null : new Jsonb(canonicalObject(this.#members))
  }

  get heldBytes(): number {
    return MEMBER_BYTES * this.#members.size + 2 * this.#length
  }
}

function aggregate(
  name: string,
  text: string,
  collectors: AggregateFunction['collectors'],
): AggregateFunction {
  const traits = { takesNulls: true, dependsOnOrder: true, isOrderedSet: false }
  return { names: [name], signatures: [signature(text)], collectors, ...traits }
}

function memberOf(kind: JsonKind, call: Parameters<typeof typeAt>[0]): (key: Value, value: Value) => Member {
  return (key, value) => {
    const writer = new JsonWriter(kind)
    return [writer.key(key, typeAt(call, 0)), writer.write(value, typeAt(call, 1))]
  }
}

export const jsonAggregates: readonly AggregateFunction[] = [
  aggregate('json_agg', 'anyelement -> json', (call) => {
    const type = typeAt(call, 0)
    // As in PostgreSQL, each further array or row starts a line.
    const line = type.kind === 'array' || type.kind === 'record' || type === RECORD_JSON ? '\n ' : ''
    return () =>
      new JoinedText({
        ends: ['[', ']'],
        separator: (_second, value) => (value === null ? ', ' : `, ${line}`),
        part: (value) => new JsonWriter('json').write(value, type),
      })
  }),
  aggregate('jsonb_agg', 'anyelement -> jsonb', (call) => {
    const part = (value: Value): string => new JsonWriter('jsonb').write(value, typeAt(call, 0))
    return () => new JsonbElements({ ends: ['[', ']'], separator: () => ', ', part })
  }),
  aggregate('json_object_agg', 'any any -> json', (call) => {
    const member = memberOf('json', call)
    const part = (first: Value, second: Value): string => {
      const [key, json] = member(first, second)
      return `${JSON.stringify(key)} : ${json}`
    }
    return () => new JoinedText({ ends: ['{ ', ' }'], separator: () => ', ', part })
  }),
  aggregate(
    'jsonb_object_agg',
    'any any -> jsonb',
    (call) => () => new JsonbMembers(memberOf('jsonb', call)),
  ),
]
