/** Passwords for tests, in the form in which the releases before cluster version 12 stored them. */
import type { TestContext } from 'node:test'
import { Passwords } from '../../services/accounts/passwords.ts'

/** Passwords that `work` sets are stored as typed, without SASLprep. */
export async function withoutSaslPrep<T>(t: TestContext, work: () => Promise<T>): Promise<T> {
  const { mock } = t.mock.method(Passwords.prototype, 'makePrepared', Passwords.prototype.make)
  try {
    return await work()
  } finally {
    mock.restore()
  }
}
