/** Fast password hashing seam: one iteration, with the result deferred as it would be by a thread. */

import { pbkdf2Sync } from 'node:crypto'
import type { Clock } from '../../lib/clock.ts'
import { type BcryptSpec, bcryptJobs } from '../../query/runtime/bcrypt-job.ts'
import type { PasswordHasher } from '../../services/accounts/passwords.ts'
import type { Jobs } from '../../storage/jobs.ts'

export function quickPasswords(clock: Pick<Clock, 'defer'>): PasswordHasher {
  return (password, salt, _iterations, done) =>
    clock.defer(() => done(pbkdf2Sync(password, salt, 1, 32, 'sha256')))
}

/** Computes the hashes of crypt() without a thread. */
export function inlineCryptJobs(clock: Pick<Clock, 'defer'>): Jobs {
  return {
    run(spec, done) {
      const job = bcryptJobs.bcrypt(spec as BcryptSpec)
      const advance = (): void => {
        const step = job.next()
        if (step.done === true) done(null, step.value)
        else clock.defer(advance)
      }
      clock.defer(advance)
      return { cancel() {} }
    },
  }
}
