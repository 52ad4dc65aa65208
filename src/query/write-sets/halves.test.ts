/** Tests of the order in which a batch is retried in halves. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StatementFailure } from '../../api/command-error.ts'
import { type Pauses, withoutPauses } from '../../sql/expression/pauses.ts'
import { refusal } from '../runtime/outcome.ts'
import { inHalves } from './halves.ts'
import { isSizeError } from './size-errors.ts'

/** Returns the parts that were tried. Those that `fails` accepts are too large. */
function run(items: string, fails: (part: string) => boolean, after?: () => Pauses): string[] {
  const tried: string[] = []
  function* attempt(part: readonly string[], from: number): Pauses<string> {
    const text = part.join('')
    assert.equal(items.indexOf(text), from)
    tried.push(text)
    yield 'again'
    if (fails(text)) throw refusal('TOO_LARGE')
    return text
  }
  assert.equal(withoutPauses(inHalves([...items], isSizeError, attempt, after)).join(''), items)
  return tried
}

test('only the parts that are too large are split', () => {
  const fails = (part: string): boolean => part.length > 1 && part.includes('b')
  assert.deepEqual(run('abcdefg', fails), ['abcdefg', 'abc', 'a', 'bc', 'b', 'c', 'defg'])
  assert.deepEqual(run('', fails), [''])
})

test('the failure of a single item, or of the step after a part, is final', () => {
  assert.throws(() => run('abc', (part) => part.includes('c')), StatementFailure)
  let calls = 0
  function* after(): Pauses {
    calls++
    yield 'again'
    throw refusal('TOO_LARGE')
  }
  assert.throws(() => run('abc', () => false, after), StatementFailure)
  assert.equal(calls, 1)
})
