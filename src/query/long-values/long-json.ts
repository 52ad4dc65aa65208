/** Long JSON texts: isJson() and jsonbOf() as work that can pause. They have the same results. */

import type { LongWork } from '../../lib/long-work.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { CanonicalJson } from '../../sql/types/canonical-json.ts'
import { Jsonb } from '../../sql/types/jsonb.ts'

/** Tokens and escapes between two pauses. */
const STEP = 2_048
const NUMBER_OR_KEYWORD = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y
const UNESCAPED = /[ !#-[\]-\uffff]*/y
/** A surrogate must be one of a pair. */
const ESCAPE =
  /\\(?:["\\/bfnrt]|u(?:[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F]|(?![dD][89a-fA-F])[\da-fA-F]{2})[\da-fA-F]{2})/y

/** What may come next. A 'first' item may also be the end of its container. */
type Expected = 'value' | 'first value' | 'key' | 'first key' | 'colon' | 'comma' | 'nothing'

/** The offset after the match at `from`, or `from` itself if there is none. */
function after(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from
  return pattern.test(text) ? pattern.lastIndex : from
}

function isSpace(mark: string | undefined): boolean {
  return mark === ' ' || mark === '\n' || mark === '\t' || mark === '\r'
}

/** It reads on after a syntax error, because a text that is nested too deeply has that error instead. */
export function* isLongJson(text: string): LongWork<boolean> {
  const closers: string[] = []
  let expected = 'value' as Expected
  let isValid = true
  let depth = 0
  let steps = 0
  for (let at = 0; at < text.length;) {
    if (++steps % STEP === 0) yield
    const start = at
    const mark = text[at++]
    if (isSpace(mark)) continue
    const takesValue = expected === 'value' || expected === 'first value'
    if (mark === '[' || mark === '{') {
      if (++depth > limits.sqlJsonDepth) throw new SqlFailure('JSON_TOO_DEEP', [`${limits.sqlJsonDepth}`])
      isValid &&= takesValue
      if (isValid) closers.push(mark === '[' ? ']' : '}')
      expected = mark === '[' ? 'first value' : 'first key'
      continue
    }
    if (mark === ',' || mark === ':') {
      isValid &&= expected === (mark === ',' ? 'comma' : 'colon')
      expected = mark === ',' && closers.at(-1) === '}' ? 'key' : 'value'
      continue
    }
    if (mark === ']' || mark === '}') {
      depth--
      isValid &&= closers.pop() === mark && (expected === 'comma' || expected.startsWith('first'))
    } else if (mark === '"') {
      for (at = after(UNESCAPED, text, at); text[at] !== '"'; at = after(UNESCAPED, text, at)) {
        if (at >= text.length) return false
        if (++steps % STEP === 0) yield
        const end = after(ESCAPE, text, at)
        isValid &&= end > at
        at = end > at ? end : at + (text[at] === '\\' ? 2 : 1)
      }
      at++
      if (expected === 'key' || expected === 'first key') {
        expected = 'colon'
        continue
      }
      isValid &&= takesValue
    } else if (isValid) {
      at = Math.max(at, after(NUMBER_OR_KEYWORD, text, start))
      isValid = takesValue && NUMBER_OR_KEYWORD.lastIndex > 0
    }
    expected = depth === 0 ? 'nothing' : 'comma'
  }
  return isValid && expected === 'nothing'
}

/** `json` must be valid. */
export function* longJsonbOf(json: string): LongWork<Jsonb> {
  const converter = new CanonicalJson()
  converter.begin(json, false)
  while (!converter.read(STEP)) yield
  yield
  return new Jsonb(converter.text())
}
