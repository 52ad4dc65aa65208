/** Tests that passwords are hashed off the event loop, a few at a time, with a bounded queue. */
import assert from 'node:assert/strict'
import { pbkdf2Sync } from 'node:crypto'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { realPasswordWork } from './password-work.ts'

const ITERATIONS = 400
const [password, salt] = [Buffer.from('secret'), Buffer.alloc(16, 1)]

test('R20: a crowd of logins is served beside the loop, and refused beyond a bound', async () => {
  const work = realPasswordWork()
  const one = (): Promise<Buffer | null> =>
    new Promise((resolve) => work(password, salt, ITERATIONS, resolve))
  const expected = pbkdf2Sync(password, salt, ITERATIONS, 32, 'sha256')
  const all = await Promise.all(Array.from({ length: limits.passwordWork + 10 }, one))
  assert.equal(all.filter((salted) => salted === null).length, 8)
  for (const salted of all) if (salted !== null) assert.deepEqual(salted, expected)
  assert.deepEqual(await one(), expected)
})
