/** JSON functions and operators, including those of KalamDB. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import { readDouble } from '../types/double.ts'
import { readInteger } from '../types/integer.ts'
import { unquote } from '../types/json-tree.ts'
import type { Integer, Value } from '../types/value.ts'
import { define, nonStrict, type SqlFunction, strict } from './function.ts'
import { jsonBuilders } from './json-build.ts'
import { containmentFunctions } from './json-contains.ts'
import { pathOf } from './json-path.ts'
import {
  type JsonPathStep,
  type JsonSpan,
  jsonKind,
  membersOf,
  rootSpan,
  spanAtPath,
  spanAtStep,
  textOf,
} from './json-text.ts'

function jsonOf(text: string, part: JsonSpan | null): string | null {
  return part === null ? null : text.slice(part.start, part.end)
}

/** Converts the arguments after the document into path steps. */
function stepsOf(values: readonly Value[]): readonly JsonPathStep[] | null {
  if (values.includes(null)) return null
  return values.map((value) => (typeof value === 'string' ? value : Number(value)))
}

/** Compiles a function of the value at the end of a path. */
function atPath(evaluate: (text: string, part: JsonSpan) => Value): ReturnType<typeof nonStrict> {
  return nonStrict(([document, ...rest]) => {
    const steps = stepsOf(rest)
    if (document === null || steps === null) return null
    const part = spanAtPath(document as string, steps)
    return part === null ? null : evaluate(document as string, part)
  })
}

function ofKind(kind: string, evaluate: (text: string) => Value): ReturnType<typeof nonStrict> {
  return atPath((text, part) =>
    jsonKind(text, part) === kind ? evaluate(text.slice(part.start, part.end)) : null,
  )
}

/** The keys of an object, the string elements of an array, or the value itself if it is a string. */
export function namesIn(text: string): ReadonlySet<string> {
  const whole = rootSpan(text)
  const kind = jsonKind(text, whole)
  if (kind === 'string') return new Set([unquote(text.slice(whole.start, whole.end))])
  const names = new Set<string>()
  for (const { key, start, end } of membersOf(text, whole)) {
    if (kind === 'object') names.add(unquote(key))
    else if (text.startsWith('"', start)) names.add(unquote(text.slice(start, end)))
  }
  return names
}

function countOf(text: string, part: JsonSpan): number | null {
  const kind = jsonKind(text, part)
  if (kind !== 'object' && kind !== 'array') return null
  let count = 0
  for (const _member of membersOf(text, part)) count++
  return count
}

function arrayLength(text: string): number {
  const whole = rootSpan(text)
  const kind = jsonKind(text, whole)
  if (kind !== 'array')
    throw new SqlFailure('INVALID_ARGUMENT', [`cannot get array length of a JSON ${kind}`])
  return must(countOf(text, whole), 'length')
}

/** Returns the keys as a JSON array of strings. */
function objectKeys(text: string, part: JsonSpan): string | null {
  if (jsonKind(text, part) !== 'object') return null
  const keys = new Set(Array.from(membersOf(text, part), ({ key }) => key))
  return `[${[...keys].join(',')}]`
}

const get = strict((text: string, step: Value) =>
  jsonOf(text, spanAtStep(text, rootSpan(text), typeof step === 'string' ? step : Number(step))),
)
const getText = strict((text: string, step: Value) =>
  textOf(text, spanAtStep(text, rootSpan(text), typeof step === 'string' ? step : Number(step))),
)
const getAlong = strict((text: string, path: string) => jsonOf(text, spanAtPath(text, pathOf(path))))
const getTextAlong = strict((text: string, path: string) => textOf(text, spanAtPath(text, pathOf(path))))

/** Accepts only numbers that are written as integers. */
function wholeNumber(text: string): Integer | null {
  return /^-?\d+$/.test(text) ? readInteger(text) : null
}

const STEP = 'json text -> json, json whole -> json'
const TEXT_STEP = 'json text -> text, json whole -> text'

const operators: readonly SqlFunction[] = [
  define(290, '->', STEP, get),
  define(291, '->>', TEXT_STEP, getText),
  define(292, '#>', 'json text -> json', getAlong),
  define(293, '#>>', 'json text -> text', getTextAlong),
  define(
    294,
    '?',
    'json text -> boolean',
    strict((text: string, name: string) => namesIn(text).has(name)),
  ),
  define(
    295,
    '?|',
    'json text -> boolean',
    strict((text: string, names: string) => {
      const known = namesIn(text)
      return pathOf(names).some((name) => known.has(name))
    }),
  ),
  define(
    296,
    '?&',
    'json text -> boolean',
    strict((text: string, names: string) => {
      const known = namesIn(text)
      return pathOf(names).every((name) => known.has(name))
    }),
  ),
]

const readers: readonly SqlFunction[] = [
  define(
    300,
    'json_typeof,jsonb_typeof',
    'json -> text',
    strict((text: string) => jsonKind(text, rootSpan(text))),
  ),
  define(301, 'json_array_length,jsonb_array_length', 'json -> int', strict(arrayLength)),
  define(302, 'json_length', 'json [any*] -> int', atPath(countOf)),
  define(303, 'json_object_keys,jsonb_object_keys', 'json [any*] -> json', atPath(objectKeys)),
  define(
    304,
    'json_get,json_get_json,json_extract_path,jsonb_extract_path',
    'json [any*] -> json',
    atPath(jsonOf),
  ),
  define(
    305,
    'json_as_text,json_extract_path_text,jsonb_extract_path_text',
    'json [any*] -> text',
    atPath(textOf),
  ),
  define(306, 'json_get_str', 'json [any*] -> text', ofKind('string', unquote)),
  define(307, 'json_get_int', 'json [any*] -> bigint', ofKind('number', wholeNumber)),
  define(308, 'json_get_float', 'json [any*] -> double', ofKind('number', readDouble)),
  define(
    309,
    'json_get_bool',
    'json [any*] -> boolean',
    ofKind('boolean', (text) => text === 'true'),
  ),
  define(
    310,
    'json_contains',
    'json any* -> boolean',
    nonStrict(([document, ...rest]) => {
      const steps = stepsOf(rest)
      return document === null || steps === null ? null : spanAtPath(document as string, steps) !== null
    }),
  ),
]

export const jsonFunctions: readonly SqlFunction[] = [
  ...operators,
  ...readers,
  ...containmentFunctions,
  ...jsonBuilders,
]
