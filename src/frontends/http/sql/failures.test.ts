/** The positions in the errors of the SQL routes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { requestFailure } from './failures.ts'

test('the lexer of the dialect finds the position of an error', () => {
  const failure = new SqlFailure('SYNTAX', ['FROM', ''], 3)
  assert.equal(requestFailure(failure, "SELECT B'1', FROM", 'postgres').error.column, 14)
})
