/** Tests of the search for a seed that finds an injected bug. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findSeed, type InjectedBugCase } from './injected-bug-seeds.ts'

type Violations = Readonly<Record<number, string>>

function caseOf(withBug: Violations, withoutBug: Violations = {}): InjectedBugCase {
  let violations = withoutBug
  const inject = () => {
    violations = withBug
    return () => {
      violations = withoutBug
    }
  }
  return { name: 'lossy', inject, simulate: (seed) => violations[seed] ?? null, finding: /lost/ }
}

test('a stored seed is used if it finds the bug, and otherwise a bounded number of seeds is searched', () => {
  const bugCase = caseOf({ 2: 'something else', 3: 'lost', 9: 'lost' })
  assert.equal(findSeed(bugCase, 9, 3), 9)
  for (const stale of [undefined, 2, 8]) assert.equal(findSeed(bugCase, stale, 3), 3)
  assert.equal(findSeed(bugCase, 8, 2), null)
})

test('a new seed that also fails without the bug is reported', () => {
  assert.throws(() => findSeed(caseOf({ 3: 'lost' }, { 3: 'lost' }), 1), /Seed 3 fails without the bug lossy/)
})
