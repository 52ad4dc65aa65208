/** Tests that the command line recognizes an error by its number. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { statementFailure } from '../../frontends/http/sql/failures.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { causeOf } from './error-cause.ts'

const sent = (failure: SqlFailure) => statementFailure({ kind: 'sql', failure }, 0, '', 'none').error
const tooLong = new SqlFailure('KEY_TOO_LONG', ['9000', '4096'])

test('an error has its cause, also within the error of a row', () => {
  for (const [failure, name, feature] of [
    [tooLong.inRow(0), 'KEY_TOO_LONG'],
    [new SqlFailure('ROW_NOT_EVALUATED', [tooLong.message]).causedBy(tooLong), 'KEY_TOO_LONG'],
    [new SqlFailure('ORPHAN_ROW', ['public', 't', 'k', '']), 'ORPHAN_ROW'],
    [new SqlFailure('FOREIGN_FILE', ['f', '1', 't']), 'FOREIGN_FILE'],
    [new SqlFailure('NOT_SUPPORTED', ['DEFERRABLE', '']), 'NOT_SUPPORTED', 'DEFERRABLE'],
  ] as const) {
    const schema = name === 'ORPHAN_ROW' ? 'public' : undefined
    assert.deepEqual(causeOf(sent(failure)), { name, feature, schema })
  }
})

test('a value in a message is not taken for another error', () => {
  assert.equal(
    causeOf(sent(new SqlFailure('DUPLICATE_KEY', ['id', 'has no such file']))).name,
    'DUPLICATE_KEY',
  )
})
