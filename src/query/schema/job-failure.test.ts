/** Tests of the errors of schema changes whose validation fails. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'

test('a NULL in a USER table fails SET NOT NULL with 23502, and a check with 23514', async () => {
  const session = new LocalSession()
  await session.query('CREATE USER TABLE u (id int PRIMARY KEY CHECK (id > 0), a int, b int)')
  await session.query('INSERT INTO u VALUES (1, NULL, 1)')
  for (const [action, code] of [
    ['ALTER a SET NOT NULL', '23502'],
    ['ADD CHECK (a IS NOT NULL)', '23514'],
    ['ALTER b SET NOT NULL, ADD CHECK (b > 1)', '23514'],
  ]) {
    const answer = await session.query(`ALTER TABLE u ${action}`)
    assert.equal('error' in answer && answer.error.C, code, action)
  }
})
