/** DISCARD ALL and DEALLOCATE. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CallbackRunnerOf, StatementCall, SyntaxOf } from '../call.ts'
import { messageResult } from '../runtime/outcome.ts'

export const discardAll: CallbackRunnerOf<'discard all'> = (_host, { session }, _statement, done) => {
  session.set('role', null, false)
  session.resetAll()
  session.sequenceValues.clear()
  session.connection.discard()
  const { temporarySchema } = session
  session.temporarySchema = null
  const answer = (): void => done(messageResult('DISCARD ALL'))
  const finish = (): void => (temporarySchema === null ? answer() : temporarySchema.drop(answer))
  if (session.holder === null) finish()
  else session.holder.unlockAll(finish)
}

export function deallocate({ session }: StatementCall, { name }: SyntaxOf<'deallocate'>): void {
  if (!session.connection.deallocate(name)) throw new SqlFailure('PREPARED_NOT_FOUND', [name ?? ''])
}
