/**
 * BEGIN, COMMIT and ROLLBACK. Each protocol has its own rules for a transaction block, so only the commit of an open
 * transaction and the unpaired statements of a request reach these runners.
 */

import { isUnchanged } from '../../api/actor.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CallbackRunnerOf, ExecutableStatement } from '../call.ts'
import { failed, messageResult } from '../runtime/outcome.ts'
import { commitTransactionCallback } from '../write-sets/commit.ts'

export const BEGIN = implicit('begin')
export const COMMIT = implicit('commit')
export const ROLLBACK = implicit('rollback')

function implicit(kind: 'begin' | 'commit' | 'rollback'): ExecutableStatement {
  return { statement: { kind, at: -1 }, text: '', literals: [], parameters: 0, values: [] }
}

export const unpairedBegin: CallbackRunnerOf<'begin'> = (_host, _call, _statement, done) =>
  done(failed(new SqlFailure('OPEN_TRANSACTION')))

export const unpairedRollback: CallbackRunnerOf<'rollback'> = (_host, _call, { at }, done) =>
  done(failed(new SqlFailure('NO_TRANSACTION', ['ROLLBACK'], at)))

export const commit: CallbackRunnerOf<'commit'> = (_host, call, { at }, done) => {
  const { transaction, session, options } = call
  if (transaction === null) return done(failed(new SqlFailure('NO_TRANSACTION', ['COMMIT'], at)))
  const refuse = (): void => done(failed(new SqlFailure('PRIVILEGES_CHANGED')))
  if (session.blockActor === null || !isUnchanged(session.blockActor, options.principal)) return refuse()
  commitTransactionCallback(transaction, call, (error) => {
    if (error === null) done(messageResult('Transaction committed'))
    // The executor would try again, but the transaction has ended.
    else if (error.kind === 'cluster' && error.code === 'ACCOUNT_CHANGED') refuse()
    else done({ kind: 'error', error })
  })
}
