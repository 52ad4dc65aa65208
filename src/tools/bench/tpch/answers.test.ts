/** Tests of the benchmark's answer comparison: it allows for the scale of a quotient, and for nothing else. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { answerDifference } from './answers.ts'

const isEqual = (theirs: string, ours: string | null): boolean =>
  answerDifference([[theirs]], [[ours]]) === ''

test('a quotient may have more decimal places, and any number more zeros', () => {
  assert.ok(isEqual('36002.123829013667', '36002.1238290136666667'))
  assert.ok(isEqual('0', '0.0000'))
  assert.ok(!isEqual('36002.123829013666', '36002.1238290136666667'))
  assert.ok(!isEqual('12.35', '12.3456'))
  assert.ok(!isEqual('0', null))
})

test('rows must be the same, in the same order, and hold a value', () => {
  assert.match(answerDifference([['a'], ['b']], [['b'], ['a']]), /^row 1 is/)
  assert.match(answerDifference([['a']], [['a'], ['a']]), /has 1 rows, and Kvorum 2/)
  assert.match(answerDifference([['a']], [['a', 'b']]), /^row 1 is/)
  assert.match(answerDifference([[null]], [[null]]), /finds no rows/)
})
