/** JSON as a document for text search. Its text is scanned, because json keeps repeated keys and their order. */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import type { LongWork } from '../../../expression/long-calls.ts'
import { endOfString } from '../../../types/json.ts'
import { parseTree, unquote } from '../../../types/json-tree.ts'
import { checkLength } from '../../characters.ts'
import type { JsonSpan } from '../../json-text.ts'
import { invalidArgument, type JsonValue, jsonValue, sqlTextOf, textOfJson } from '../json-values.ts'

const KINDS = ['string', 'numeric', 'boolean', 'key'] as const
type ScalarKind = (typeof KINDS)[number]

/** Units of the cost meter. */
const SCALAR_COST = 600

/** Yields the keys, and the scalars other than null. */
function* scalarsOf(text: string, meter: Meter | undefined): Generator<JsonSpan & { kind: ScalarKind }> {
  const scalar = /"|(true|false)|-?\d[\d.eE+-]*/g
  const colon = /\s*:/y
  for (let found = scalar.exec(text); found !== null; found = scalar.exec(text)) {
    meter?.charge(SCALAR_COST)
    let kind: ScalarKind = found[1] === undefined ? 'numeric' : 'boolean'
    if (found[0] === '"') {
      scalar.lastIndex = endOfString(text, found.index)
      colon.lastIndex = scalar.lastIndex
      kind = colon.test(text) ? 'key' : 'string'
    }
    yield { kind, start: found.index, end: scalar.lastIndex }
  }
}

/** Reads the filter of jsonb_to_tsvector(), which is a JSON string or an array of them. */
export function readScalarKinds(filter: JsonValue): ScalarKind[] {
  const kinds = [parseTree(textOfJson(filter))].flat().flatMap((item) => {
    const flag = typeof item === 'string' && item.startsWith('"') ? unquote(item).toLowerCase() : ''
    const named = KINDS.filter((kind) => flag === kind || flag === 'all')
    if (named.length > 0) return named
    throw invalidArgument('the filter may contain only "string", "numeric", "boolean", "key" and "all"')
  })
  return [...new Set(kinds)]
}

export function* jsonTexts(
  document: JsonValue,
  kinds: readonly ScalarKind[],
  meter: Meter | undefined,
): Generator<string> {
  const text = textOfJson(document)
  for (const scalar of scalarsOf(text, meter))
    if (kinds.includes(scalar.kind)) yield sqlTextOf(text, scalar) as string
}

/** Replaces the strings, but not the keys. As in PostgreSQL, json loses its whitespace. */
export function* withStrings(
  document: JsonValue,
  replace: (text: string) => LongWork<string>,
  meter: Meter | undefined,
): LongWork<JsonValue> {
  const text = textOfJson(document)
  const kind = typeof document === 'string' ? 'json' : 'jsonb'
  let result = ''
  let copied = 0
  const upTo = (end: number): string =>
    kind === 'json' ? text.slice(copied, end).replace(/\s+/g, '') : text.slice(copied, end)
  for (const scalar of scalarsOf(text, meter)) {
    if (scalar.kind !== 'string' && scalar.kind !== 'key') continue
    const content = sqlTextOf(text, scalar) as string
    result += upTo(scalar.start) + JSON.stringify(scalar.kind === 'key' ? content : yield* replace(content))
    checkLength(result.length)
    copied = scalar.end
    yield
  }
  return jsonValue(kind, result + upTo(text.length))
}
