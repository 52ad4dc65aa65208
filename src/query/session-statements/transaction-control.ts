/**
 * BEGIN, COMMIT and ROLLBACK. Each protocol has its own rules for a transaction block, so only the commit of an open
 * transaction and the unpaired statements of a request reach these runners.
 */

import { isUnchanged } from '../../api/actor.ts'
import { StatementFailure } from '../../api/command-error.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ExecutableStatement, RunnerOf } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import { commitTransaction } from '../transaction/commit.ts'

export const BEGIN = implicit('begin')
export const COMMIT = implicit('commit')
export const ROLLBACK = implicit('rollback')

function implicit(kind: 'begin' | 'commit' | 'rollback'): ExecutableStatement {
  return { statement: { kind, at: -1 }, text: '', literals: [], parameters: 0, values: [] }
}

export const unpairedBegin: RunnerOf<'begin'> = () => {
  throw new StatementFailure(new SqlFailure('OPEN_TRANSACTION'))
}

export const unpairedRollback: RunnerOf<'rollback'> = (_call, { at }) => {
  throw new StatementFailure(new SqlFailure('NO_TRANSACTION', ['ROLLBACK'], at))
}

export const commit: RunnerOf<'commit'> = function* (call, { at }) {
  const { transaction, session, options } = call
  if (transaction === null) throw new StatementFailure(new SqlFailure('NO_TRANSACTION', ['COMMIT'], at))
  if (session.blockActor === null || !isUnchanged(session.blockActor, options.principal))
    throw privilegesChanged()
  try {
    yield* commitTransaction(transaction, call)
  } catch (thrown) {
    const error = thrown instanceof StatementFailure ? thrown.error : null
    // The executor would try again, but the transaction has ended.
    throw error?.kind === 'cluster' && error.code === 'ACCOUNT_CHANGED' ? privilegesChanged() : thrown
  }
  return message('Transaction committed')
}

function privilegesChanged(): StatementFailure {
  return new StatementFailure(new SqlFailure('PRIVILEGES_CHANGED'))
}
