/** DISCARD ALL and DEALLOCATE. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { RunnerOf, StatementCall, SyntaxOf } from '../call.ts'
import { unlockAdvisory } from '../locks/unlock-advisory.ts'
import { wait } from '../runtime/driver.ts'
import { message } from '../runtime/outcome.ts'

export const discardAll: RunnerOf<'discard all'> = function* ({ session }) {
  session.set('role', null, false)
  session.resetAll()
  session.sequenceValues.clear()
  session.connection.discard()
  const { holder, temporarySchema } = session
  session.temporarySchema = null
  if (holder !== null) yield* wait((done) => unlockAdvisory(holder, done))
  if (temporarySchema !== null) yield* wait((done) => temporarySchema.drop(done))
  return message('DISCARD ALL')
}

export function deallocate({ session }: StatementCall, { name }: SyntaxOf<'deallocate'>): void {
  if (!session.connection.deallocate(name)) throw new SqlFailure('PREPARED_NOT_FOUND', [name ?? ''])
}
