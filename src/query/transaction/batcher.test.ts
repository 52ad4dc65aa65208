/** Tests of the order in which the batcher tries its batches. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StatementFailure } from '../../api/command-error.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type Pauses, withoutPauses } from '../../sql/expression/pauses.ts'
import { refusal, thrownFailure } from '../runtime/outcome.ts'
import { Batcher } from './batcher.ts'

/** Returns the batches that were tried. */
function tried(items: string, failureOf: (batch: string) => unknown, after?: () => Pauses): string[] {
  const all: string[] = []
  function* run(batch: readonly string[]): Pauses {
    all.push(batch.join(''))
    yield 'again'
    const failure = failureOf(batch.join(''))
    if (failure) throw failure
  }
  withoutPauses(new Batcher(8).each([...items], { run, numbersRows: true, ...(after && { after }) }))
  return all
}

test('a batch that is too large is tried again with a quarter of its rows', () => {
  const failureOf = (batch: string) => batch.length > 2 && batch.includes('i') && refusal('TOO_LARGE')
  assert.deepEqual(tried('abcdefghijklm', failureOf), ['abcdefgh', 'ijklm', 'ij', 'kl', 'm'])
  assert.deepEqual(tried('', failureOf), [])
})

test('the failure of a single item, or of the step after a batch, is final', () => {
  assert.throws(() => tried('abc', (batch) => batch.includes('c') && refusal('TOO_LARGE')), StatementFailure)
  let calls = 0
  function* after(): Pauses {
    calls++
    yield 'again'
    throw refusal('TOO_LARGE')
  }
  assert.throws(() => tried('abc', () => null, after), StatementFailure)
  assert.equal(calls, 1)
})

test('the error of a row has its position among all rows', () => {
  const failureOf = (batch: string) =>
    batch.includes('j') && new StatementFailure(new SqlFailure('SECOND_CHANGE').inRow(batch.indexOf('j')))
  assert.throws(
    () => tried('abcdefghijk', failureOf),
    (thrown) => thrownFailure(thrown)?.row === 9,
  )
})
