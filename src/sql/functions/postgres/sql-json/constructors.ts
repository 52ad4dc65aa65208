/** The SQL/JSON constructors and IS JSON (P30). The binder has converted their arguments to JSON already. */

import { SqlFailure } from '../../../errors/failure.ts'
import { checkDepth, endOfString, isJson } from '../../../types/json.ts'
import { checkParsedLength, unquote } from '../../../types/json-tree.ts'
import type { Value } from '../../../types/value.ts'
import { define, nonStrict, type SqlFunction, strict } from '../../function.ts'
import { objectOf, WRITING } from '../json-builders.ts'
import {
  canonicalArray,
  invalidArgument,
  type JsonKind,
  type JsonValue,
  jsonValue,
  textOfJson,
} from '../json-values.ts'

export const SQL_JSON = {
  object: 5130,
  array: 5131,
  isJson: 5132,
  withUniqueKeys: 5133,
  query: 5134,
  /** The same, for a result type whose input depends on the session or the schema. */
  stableQuery: 5135,
} as const

/** `text` must be valid JSON. */
function hasUniqueKeys(text: string): boolean {
  checkParsedLength(text.length)
  const objects: Set<string>[] = []
  let last = ''
  for (let at = 0; at < text.length; at++) {
    const character = text[at]
    if (character === '{') objects.push(new Set())
    else if (character === '}') objects.pop()
    else if (character === '"') {
      last = text.slice(at, endOfString(text, at))
      at += last.length - 1
    } else if (character === ':') {
      const keys = objects.at(-1) as Set<string>
      if (keys.size === keys.add(unquote(last)).size) return false
    }
  }
  return true
}

function memberText(value: Value): string {
  const text = value === null ? 'null' : textOfJson(value as JsonValue)
  checkDepth(text, 1)
  return text
}

const object = nonStrict(([isAbsentOnNull, isUnique, ...pairs], { type }) => {
  const kind = type.kind as JsonKind
  const members: [string, string][] = []
  const keys = new Set<string>()
  for (let at = 0; at < pairs.length; at += 2) {
    const [written = null, value = null] = [pairs[at] as string | null, pairs[at + 1]]
    if (written === null && kind === 'json') throw new SqlFailure('NULL_NOT_ALLOWED', ['an object key'])
    if (written === null) throw invalidArgument('a key of a JSON object must not be null')
    const key = written.startsWith('"') ? unquote(written) : written
    if (isUnique && keys.size === keys.add(key).size) throw new SqlFailure('DUPLICATE_JSON_KEY')
    if (value !== null || !isAbsentOnNull) members.push([key, memberText(value)])
  }
  return objectOf(kind, members)
})

function arrayOf(kind: JsonKind, items: readonly Value[]): JsonValue {
  return jsonValue(kind, canonicalArray(items.map(memberText)))
}

const array = nonStrict(([isAbsentOnNull, ...items], { type }) =>
  arrayOf(type.kind as JsonKind, isAbsentOnNull ? items.filter((item) => item !== null) : items),
)

function testJson(value: JsonValue, item: string, isUnique: boolean): boolean {
  const text = textOfJson(value)
  if (typeof value === 'string' && !isJson(text)) return false
  const first = text.trimStart()[0]
  const found = first === '{' ? 'object' : first === '[' ? 'array' : 'scalar'
  return (item === '' || item === found) && (!isUnique || hasUniqueKeys(text))
}

function withUniqueKeys(text: string): string {
  if (hasUniqueKeys(text)) return text
  throw new SqlFailure('DUPLICATE_JSON_KEY')
}

const ON_GATEWAY = { isSpecialForm: true, isFrozen: false }
const PARSING = { ...ON_GATEWAY, steps: { call: 5_000, character: 60 } }

export const constructorFunctions: readonly SqlFunction[] = [
  define(SQL_JSON.object, 'json_object', [], object, { ...ON_GATEWAY, ...WRITING.jsonb }),
  define(SQL_JSON.array, 'json_array', [], array, { ...ON_GATEWAY, ...WRITING.json }),
  define(SQL_JSON.isJson, 'is json', [], strict(testJson), PARSING),
  define(SQL_JSON.withUniqueKeys, 'json', [], strict(withUniqueKeys), PARSING),
]
