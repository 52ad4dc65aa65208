/** How functions reach the advisory locks of their session (P13), and the other connections and transactions. */

import type { Pauses } from './pauses.ts'
export interface AdvisoryKey {
  /** One bigint, or two integers in its halves. The two forms never conflict. */
  readonly value: bigint
  readonly isPair: boolean
}

export interface AdvisoryCall {
  readonly action: 'lock' | 'try' | 'unlock'
  readonly scope: 'session' | 'transaction'
  readonly mode: 'exclusive' | 'shared'
}

/** `author` is that of the CallExpression. */
export interface AdvisoryAccess {
  /** Returns whether the lock was taken or released. Throws SqlFailure. */
  call(call: AdvisoryCall, key: AdvisoryKey, author?: number): Pauses<boolean>
  unlockAll(author?: number): Pauses
}

/** D21: a state has the changes of the committed transactions whose ids are below `nextId` and are not `running`. */
export interface IdSnapshot {
  readonly nextId: number
  readonly running: readonly number[]
}

export interface TransactionAccess {
  /** 0 if the statement's transaction has none yet. */
  readonly assignedId: number
  /** That of the state which the statement reads. */
  readonly idSnapshot: IdSnapshot
  /** D6: the name under which the statement has exported that state, if it has. */
  readonly exportedSnapshot?: string | undefined
}

export interface BackendAccess {
  /** Returns false if there is no such connection. Throws SqlFailure. */
  signal(processId: number, action: 'cancel' | 'terminate'): boolean
  /** The process ids of the connections that this one waits for. */
  blockers(processId: number): number[]
  /** pg_stat_statements_reset(), where 0 matches everything. Throws SqlFailure. */
  resetStatements(userId: number, databaseId: number, queryId: string): void
}
