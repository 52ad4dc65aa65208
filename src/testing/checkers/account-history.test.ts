/** Tests that the checker of an account's history finds each kind of violation. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkAccountHistory, type MarkedChange, type MarkedWrite } from './account-history.ts'

const WRITES: readonly MarkedWrite[] = [
  { id: 1, mark: ' a', outcome: 'acknowledged' },
  { id: 1, mark: ' b', outcome: 'refused' },
  { id: 1, mark: ' c', outcome: 'unknown' },
  { id: 2, mark: null, outcome: 'acknowledged' },
]
const FIRST = { id: 1, marks: ' a' }
const LAST = { id: 2, marks: null }

function check(marks: string, ...changes: MarkedChange[]): void {
  checkAccountHistory('ann', WRITES, changes, new Map([[1, marks]]))
}

test('a write with an unknown outcome may be absent or late', () => {
  check(' a', FIRST, LAST)
  check(' a c', FIRST, LAST, { id: 1, marks: ' a c' })
})

test('lost, doubled, refused, invented and reordered writes are found', () => {
  const violations = { ' a a': /doubled/, ' a b': /refused/, ' a d': /never sent/, ' c': /does not extend/ }
  for (const [marks, message] of Object.entries(violations))
    assert.throws(() => check(marks, FIRST, { id: 1, marks }, LAST), message)
  assert.throws(() => check(' a', FIRST), /lost/)
  assert.throws(() => check(' a', LAST, FIRST), /out of order/)
  assert.throws(() => check(' a c', FIRST, LAST), /table differs/)
})
