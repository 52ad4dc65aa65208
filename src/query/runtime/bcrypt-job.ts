/** The job that computes a bcrypt hash. Its library is loaded by the first job, and only in that thread. */

import { createRequire } from 'node:module'
import type { JobCatalog, JobGenerator } from '../../storage/jobs.ts'

export interface BcryptSpec {
  readonly kind: 'bcrypt'
  readonly password: string
  readonly salt: string
}

function* bcrypt({ password, salt }: BcryptSpec): JobGenerator<string> {
  const { hashSync } = createRequire(import.meta.url)('bcryptjs') as typeof import('bcryptjs')
  // The hash itself cannot be interrupted, which is why it has a thread of its own.
  yield
  return hashSync(password, salt)
}

export const bcryptJobs = { bcrypt } satisfies JobCatalog
