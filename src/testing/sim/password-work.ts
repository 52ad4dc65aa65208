/** Fast password hashing seam: one iteration, with the result deferred as it would be by a thread. */
import { pbkdf2Sync } from 'node:crypto'
import type { Clock } from '../../lib/clock.ts'
import type { PasswordHasher } from '../../services/accounts/passwords.ts'

export function quickPasswords(clock: Pick<Clock, 'defer'>): PasswordHasher {
  return (password, salt, _iterations, done) =>
    clock.defer(() => done(pbkdf2Sync(password, salt, 1, 32, 'sha256')))
}
