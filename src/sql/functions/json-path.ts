/** Parsers for lists in strings: JSON paths in PostgreSQL's array syntax, and arrays passed as text. */

import { SqlFailure } from '../errors/failure.ts'
import { isJson } from '../types/json.ts'
import { membersOf, rootSpan, textOf } from './json-text.ts'

/** Parses a path, which is a PostgreSQL text array such as {a,"b,c",0}. */
export function pathOf(text: string): readonly string[] {
  const steps: string[] = []
  for (const { item } of arrayItems(text)) steps.push(item)
  return steps
}

function* arrayItems(text: string): Generator<{ readonly item: string; readonly isQuoted: boolean }> {
  const array = text.trim()
  const last = array.length - 1
  if (last < 1 || array[0] !== '{' || array[last] !== '}') throw malformed(text)
  if (array.slice(1, last).trim() === '') return
  for (let at = 1; at <= last; at++) {
    while (/\s/.test(array.charAt(at))) at++
    const isQuoted = array[at] === '"'
    const quoted = isQuoted ? readQuoted(array, at + 1) : { step: '', end: at }
    const comma = array.indexOf(',', quoted.end)
    const end = comma === -1 ? last : comma
    const rest = array.slice(quoted.end, end).trim()
    if (isQuoted ? rest !== '' : rest === '' || /["{}]/.test(rest)) throw malformed(text)
    yield { item: isQuoted ? quoted.step : rest, isQuoted }
    at = end
  }
}

function malformed(text: string): SqlFailure {
  return new SqlFailure('INVALID_TEXT', ['a path like {a,b}', text])
}

/** Reads up to the closing quote, and throws if there is none. */
function readQuoted(array: string, from: number): { readonly step: string; readonly end: number } {
  const parts: string[] = []
  let start = from
  let at = from
  for (; at < array.length && array[at] !== '"'; at++) {
    if (array[at] !== '\\') continue
    parts.push(array.slice(start, at))
    start = ++at
  }
  if (at >= array.length) throw malformed(array)
  return { step: parts.join('') + array.slice(start, at), end: at + 1 }
}

/** The items of [1, "a", null] or {1,a,NULL}, each as text. */
export function listOf(text: string): readonly (string | null)[] {
  return [...listItems(text)]
}

/** Like listOf(), one item at a time. */
export function* listItems(text: string): Generator<string | null> {
  if (/^\s*\[/.test(text)) {
    if (!isJson(text)) throw new SqlFailure('INVALID_TEXT', ['a list', text])
    for (const item of membersOf(text, rootSpan(text))) yield textOf(text, item)
    return
  }
  for (const { item, isQuoted } of arrayItems(text))
    yield !isQuoted && item.toUpperCase() === 'NULL' ? null : item
}
