/** Tests of the limits on regular expressions. Their matches are tested by the dialect scripts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { regexOf } from './regex.ts'

const free = (): void => {}

function stepsOfAllMatches(pattern: string, text: string): number {
  let steps = 0
  const spend = (more: number): void => {
    steps += more
  }
  Array.from(regexOf(pattern, '', free).matches(text, spend))
  return steps
}

test('P5: a pattern that makes a backtracking matcher take exponential time is answered', () => {
  assert.equal(regexOf('^(a+)+$', '', free).test(`${'a'.repeat(10_000)}!`, free), false)
})

test('P5: finding all matches is charged for the characters that it reads', () => {
  for (const pattern of ['\\s+', '\\mab', 'a.*?b']) {
    const [short, long] = [500, 1000].map((count) => stepsOfAllMatches(pattern, 'ab '.repeat(count)))
    assert.ok(Number(long) < 2.2 * Number(short), pattern)
  }
  // Each search reads to the end of the text before it settles for one character.
  assert.ok(stepsOfAllMatches('a*b|a', 'a'.repeat(200)) < limits.sqlCallSteps)
  assert.throws(() => stepsOfAllMatches('a*b|a', 'a'.repeat(20_000)), { code: 'REGEX_TOO_SLOW' })
})

test('P5: dividing a match into its groups is charged, and ends at the limit', () => {
  for (const pattern of ['^(a|ab|b)*$', '(a|ab)(.*?)(b+)$', '((((a|b)+)+)+)+']) {
    const [short, long] = [1000, 1000, 2000]
      .map((count) => stepsOfAllMatches(pattern, 'ab'.repeat(count)))
      .slice(1)
    assert.ok(Number(long) < 2.2 * Number(short), pattern)
  }
  // Each repetition reads to the end of the text, and each lookbehind to its start.
  for (const pattern of ['^(a|a*b)*$', '^(?:(?<!b.*)(a)|c)*$'])
    assert.throws(() => stepsOfAllMatches(pattern, 'a'.repeat(20_000)), { code: 'REGEX_TOO_SLOW' })
  const nested = `${'('.repeat(99)}${'a'.repeat(2000)}${')+'.repeat(99)}`
  assert.throws(() => stepsOfAllMatches(nested, 'a'), /too complex/)
})

test('P5: an expression that is too large, or too large for its text, is refused', () => {
  for (const pattern of ['((a{255}){255}){255}', '('.repeat(2000), 'a'.repeat(100_000)])
    assert.throws(() => regexOf(pattern, '', free), /too complex/)
  assert.throws(() => regexOf('[\\u0001-\\uffff]'.repeat(9), 'i', free), /too complex/)
  assert.throws(() => regexOf('a[ab]{250}c', '', free).test('ab'.repeat(50_000), free), {
    code: 'REGEX_TOO_SLOW',
  })
})
