/** Tests that scanning JSON text finds the same values as parsing it. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { pick } from '../../testing/random-choice.ts'
import { type JsonPathStep, membersOf, rootSpan, spanAtPath, textOf } from './json-text.ts'

const TEXTS = ['', 'a', 'b', '0', '1', 'ä😀', 'a"b', '\\', 'a\\', '{"a":1}', '],', 'null']

/** Generates JSON with whitespace wherever it is allowed, and with duplicate keys. */
function randomJson(random: Random, depth: number): string {
  const space = (): string => pick(random, ['', '', ' ', '\n\t'])
  const value = (): string => {
    const kind = random.below(depth === 0 ? 3 : 6)
    if (kind === 0) return pick(random, ['0', '-1.5e3', 'true', 'null'])
    if (kind < 3) return JSON.stringify(pick(random, TEXTS))
    const isObject = kind === 3
    const items = Array.from({ length: random.below(5) }, () => {
      const item = randomJson(random, depth - 1)
      return isObject ? `${space()}${JSON.stringify(pick(random, TEXTS))}${space()}:${item}` : item
    })
    const inside = items.length === 0 ? space() : items.join()
    return isObject ? `{${inside}}` : `[${inside}]`
  }
  return `${space()}${value()}${space()}`
}

/** Returns undefined if the path does not exist. */
function follow(json: unknown, path: readonly JsonPathStep[]): unknown {
  let found = json
  for (const step of path) {
    if (Array.isArray(found)) {
      found = /^-?\d+$/.test(String(step)) ? found.at(Number(step)) : undefined
    } else if (typeof found === 'object' && found !== null && typeof step === 'string') {
      found = Object.hasOwn(found, step) ? (found as Record<string, unknown>)[step] : undefined
    } else return undefined
  }
  return found
}

test('a path leads to what it leads to in the parsed value', () => {
  const random = new SeededRandom(11)
  let found = 0
  for (let round = 0; round < 5_000; round++) {
    const text = randomJson(random, 4)
    const path = Array.from({ length: random.below(4) }, () =>
      pick<JsonPathStep>(random, [...TEXTS, '-1', 0, 1, -1, -2]),
    )
    const part = spanAtPath(text, path)
    const expected = follow(JSON.parse(text), path)
    const shown = `${text} ${JSON.stringify(path)}`
    if (part === null) assert.equal(expected, undefined, shown)
    else {
      assert.deepEqual(JSON.parse(text.slice(part.start, part.end)), expected, shown)
      if (typeof expected === 'string') assert.equal(textOf(text, part), expected)
      found++
    }
  }
  assert.ok(found > 1_000, `${found} found`)
})

test('members are those of the parsed value', () => {
  const random = new SeededRandom(12)
  for (let round = 0; round < 1_000; round++) {
    const text = randomJson(random, 3)
    const whole = rootSpan(text)
    assert.equal(text.slice(whole.start, whole.end), text.trim())
    const values = Array.from(membersOf(text, whole), ({ key, start, end }) => [key, text.slice(start, end)])
    const isObject = text.trim().startsWith('{')
    const again = values.map(([key, value]) => (isObject ? `${key}:${value}` : value)).join()
    const parsed: unknown = JSON.parse(text)
    if (typeof parsed !== 'object' || parsed === null) assert.deepEqual(values, [])
    else assert.deepEqual(JSON.parse(isObject ? `{${again}}` : `[${again}]`), parsed)
  }
})
