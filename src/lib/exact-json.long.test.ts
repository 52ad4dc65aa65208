/** Property tests of exact JSON: it preserves the digits of numbers and otherwise behaves like JSON.parse(). */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import {
  exactNumber,
  type Json,
  JsonNumber,
  readJson as readAtOnce,
  readJsonInSteps,
  writeJson,
  writeJsonInSteps,
} from './exact-json.ts'
import { atOnce } from './long-work.ts'

const SEED = 20_261_223
/** Realistic number literals, most of which a double would print differently. */
const digits = fc.oneof(
  fc.bigInt().map(String),
  fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => JSON.stringify(value)),
  fc.constantFrom('1.0', '-0', '-0.0', '1e2', '1E+2', '1e400', '6000000000002181000001', '0.10', '1.5e-7'),
)
/** A document with a text for each number, and white space anywhere. */
const documentText = fc.letrec((tie) => ({
  space: fc.constantFrom('', ' ', '\n\t', '\r\n'),
  text: fc.string({ unit: 'binary' }).map((text) => JSON.stringify(text)),
  value: fc.oneof(
    { depthSize: 'small' },
    fc.constantFrom('null', 'true', 'false'),
    digits,
    tie('text'),
    fc
      .array(fc.tuple(tie('space'), tie('value')).map((parts) => parts.join('')))
      .map((all) => `[${all.join(' ,')}]`),
    fc
      .array(
        fc
          .tuple(tie('text'), tie('space'), tie('value'))
          .map(([name, space, value]) => `${name}${space}:${value}`),
      )
      .map((all) => `{${all.join(', ')} }`),
  ),
})).value as fc.Arbitrary<string>

/** The value as seen by an application that only has doubles. */
function asDoubles(value: Json): unknown {
  if (value instanceof JsonNumber) return Number(value.text)
  if (Array.isArray(value)) return value.map(asDoubles)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, asDoubles(member)]))
}

const BOUNDS = { depth: 1_000, values: 1_000_000, names: 1_000_000 }
const readJson = (text: string): Json => atOnce(readJsonInSteps(text, BOUNDS))

describe('any document', () => {
  test('is read as JSON.parse() reads it, but for the digits', async () => {
    await fc.assert(
      fc.property(documentText, (text) => {
        assert.deepEqual(asDoubles(readJson(text)), JSON.parse(text))
        assert.deepEqual(readAtOnce(text), readJson(text))
        assert.deepEqual(readJson(atOnce(writeJsonInSteps(readJson(text)))), readJson(text))
      }),
      { seed: SEED, numRuns: 2_000 },
    )
  })

  test('is written with the digits it came with', async () => {
    await fc.assert(
      fc.property(fc.array(digits), (all) => {
        assert.equal(writeJson(readJson(`{"a":[${all.join(', ')}]}`)), `{"a":[${all.join(',')}]}`)
      }),
      { seed: SEED, numRuns: 2_000 },
    )
  })

  test('that is broken is refused as JSON.parse() refuses it', async () => {
    await fc.assert(
      fc.property(documentText, fc.nat(), fc.string({ maxLength: 2 }), (text, at, other) => {
        const broken = text.slice(0, at % text.length) + other + text.slice((at % text.length) + 1)
        let wanted: unknown
        try {
          wanted = JSON.parse(broken)
        } catch {
          assert.throws(() => readJson(broken), SyntaxError)
          return
        }
        assert.deepEqual(asDoubles(readJson(broken)), wanted)
      }),
      { seed: SEED, numRuns: 2_000 },
    )
  })
})

test('members named __proto__ are members, and of two with one name the last one counts', () => {
  const value = readJson('{"__proto__":{"polluted":1.0},"a":1.0,"a":2.0}')
  assert.equal(writeJson(value), '{"__proto__":{"polluted":1.0},"a":2.0}')
  assert.equal(({} as { polluted?: number }).polluted, undefined)
})

test('a long document is read and written in many steps', () => {
  const text = `{"rows":[${Array.from({ length: 20_000 }, (_, at) => `{"id":${at},"price":1.50}`).join(',')}]}`
  assert.ok([...readJsonInSteps(text, BOUNDS)].length > 10)
  assert.ok([...writeJsonInSteps(readJson(text))].length > 10)
  assert.equal(writeJson(readJson(text)), text)
})

test('depth is bounded', () => {
  const deep = (levels: number): string => `${'['.repeat(levels)}1.0${']'.repeat(levels)}`
  assert.equal(writeJson(readJson(deep(1_000))), deep(1_000))
  assert.throws(() => readAtOnce(deep(100_000)), /nested more than/)
})

test('a double is given where it says exactly the same number', () => {
  const cases: [string, number | null][] = [
    ['5.0', 5],
    ['1e3', 1_000],
    ['-0.0', 0],
    ['0.10', 0.1],
    ['1e-7', 1e-7],
    ['9007199254740993', null],
    ['1.00000000000000000001', null],
    ['1e400', null],
    ['1e-400', null],
    [`1${'0'.repeat(500)}`, null],
  ]
  for (const [text, wanted] of cases)
    assert.equal(Math.abs(exactNumber(readJson(text)) ?? Number.NaN), Math.abs(wanted ?? Number.NaN), text)
  assert.equal(exactNumber('5'), null)
})
