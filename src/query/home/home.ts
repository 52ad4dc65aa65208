/**
 * Homes (M14, M15): the choice of the group in which a bound statement runs, in a cluster with shards. It is a pure
 * function. A statement has one owner, and so has a transaction, so neither can need two shards.
 */

import { locksRows, type StatementUses } from '../../sql/binder/uses.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { isOwned, isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import { isStoredSystemTable } from '../reads/table-sources.ts'
import { type HomeAnchor, isInShard } from '../transaction/state/transaction.ts'

export interface StatementHome {
  /** What decides the group; null if the statement can run in any. */
  readonly anchor: HomeAnchor | null
  /** It writes or locks `anchor`, so its transaction must have the same home. */
  readonly isLocking: boolean
  /** A table of the other group, which it only reads. */
  readonly foreign: TableDefinition | null
}

export const ADVISORY_LOCK = 'an advisory lock'
const TRANSACTION_ID = 'a function of transaction ids'
export const SCHEMA_CHANGE = 'a schema change'

/** Throws SqlFailure if the statement writes or locks in both groups. */
export function homeOf(uses: StatementUses): StatementHome {
  let locked: HomeAnchor | null = null
  let sharded: TableDefinition | null = null
  let shared: TableDefinition | null = null
  for (const use of uses.relations) {
    const table = use.relation
    if (!isTable(table) || (table.kind === 'system' && !isStoredSystemTable(table))) continue
    if (isOwned(table)) sharded ??= table
    else shared ??= table
    if (!locksRows(use)) continue
    locked ??= table
    checkSameGroup(locked, table)
  }
  const inMeta = metaFunctionOf(uses)
  checkSameGroup(locked, inMeta)
  const anchor = locked ?? inMeta ?? sharded ?? shared
  // A routine that moved the transaction would replace the holder with which the query takes its session locks.
  const keepsHolder = uses.advisoryLocks === true && uses.volatileRoutines === true
  return {
    anchor,
    isLocking: locked !== null || uses.transactionLocks === true || keepsHolder,
    foreign: isInShard(anchor) ? shared : sharded,
  }
}

/** What the statement calls that only the meta group has; null if there is nothing. */
export function metaFunctionOf({ advisoryLocks, transactionIds, replication }: StatementUses): string | null {
  if (replication) return 'a replication function'
  return advisoryLocks ? ADVISORY_LOCK : transactionIds ? TRANSACTION_ID : null
}

/** Throws SqlFailure if the two are in different groups. `isRead` says that one snapshot would have to cover both. */
export function checkSameGroup(first: HomeAnchor | null, second: HomeAnchor | null, isRead = false): void {
  if (first !== null && second !== null && isInShard(first) !== isInShard(second))
    throw crossGroup(first, second, isRead)
}

export function crossGroup(first: HomeAnchor, second: HomeAnchor, isRead = false): SqlFailure {
  const [sharded, other] = isInShard(first) ? [first, second] : [second, first]
  return new SqlFailure('CROSS_GROUP', [nameOf(sharded), nameOf(other), remedyFor(other, isRead)])
}

function remedyFor(other: HomeAnchor, isRead: boolean): string {
  if (other === SCHEMA_CHANGE) return 'change the schema in a transaction of its own'
  if (other === ADVISORY_LOCK)
    return 'take the lock in another session, or lock rows with SELECT … FOR UPDATE'
  return isRead
    ? 'read both in a plain SELECT outside a transaction, or at READ COMMITTED, which over HTTP requires an interactive transaction'
    : 'use them in separate transactions'
}

function nameOf(anchor: HomeAnchor): string {
  if (typeof anchor === 'string') return anchor
  const { kind, namespace, name } = anchor
  if (isTemporaryObject(anchor)) return `temporary table '${name}'`
  return `${kind === 'system' ? kind : kind.toUpperCase()} table '${namespace}.${name}'`
}
