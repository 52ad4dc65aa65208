/** The commit of a transaction block. It needs a StatementCall as any other write does, so it runs as a statement. */

import { isUnchanged } from '../../api/actor.ts'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ExecutableStatement, RunStatement } from '../call.ts'
import { failed, messageResult } from '../runtime/outcome.ts'
import type { TransactionBlock } from './transaction-block.ts'

/** The statement whose runner is replaced. */
export const COMMIT: ExecutableStatement = {
  statement: { kind: 'session', tag: 'COMMIT', action: { kind: 'nothing', tables: [] }, at: -1 },
  text: 'COMMIT',
  literals: [],
  parameters: 0,
  values: [],
}

export function commitRunner(block: TransactionBlock): RunStatement {
  return (call, done) => {
    const refuse = (): void => done(failed(new SqlFailure('PRIVILEGES_CHANGED')))
    if (block.actor === null || !isUnchanged(block.actor, call.options.principal)) return refuse()
    must(call.transaction, 'open transaction').commit(call, (error) => {
      if (error === null) done(messageResult('COMMIT'))
      // The request would try again, but the transaction has ended.
      else if (error.kind === 'cluster' && error.code === 'ACCOUNT_CHANGED') refuse()
      else done({ kind: 'error', error })
    })
  }
}
