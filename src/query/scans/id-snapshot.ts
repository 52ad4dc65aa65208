/** Snapshots of transaction ids (D21), for pg_current_snapshot(). */

import type { IdSnapshot } from '../../sql/expression/lock-access.ts'
import type { QueryHost } from '../host.ts'

/** That of the applied state. To describe a pinned state, it must be taken in the same step as the pin. */
export function idSnapshotOf({ hosts }: QueryHost): IdSnapshot {
  const { tables, locks } = hosts.meta.group.state
  return { nextId: tables.nextTransactionId, running: [...locks.transactionIds] }
}
