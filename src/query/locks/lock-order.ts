/**
 * Lock order: a table comes before its rows and sequences. Among partitions (F23), a parent comes first, then its
 * partitions, and then the tables that these reference. Writers follow that by themselves or through
 * withParentLocks(), so a change of the partitions cannot deadlock with them.
 */

import { LOCK_KINDS, type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { TableReplacement } from '../../sql/schema/schema-change.ts'
import { lockedObject } from './lock-failures.ts'

/**
 * P13: whoever has a table exclusively takes no row locks there, so nobody may have one without the table's lock. That
 * also precedes the lock of a sequence, in the order in which TRUNCATE takes the two.
 */
export function withTableLocks(requests: readonly LockRequest[], definitions: Definitions): LockRequest[] {
  const used = requests
    .filter(({ mode }) => mode !== 'exclusive')
    .map((it) => lockedObject(it, definitions)?.oid ?? 0)
  const tables = new Set(used.filter((oid) => definitions.tableByOid(oid) !== null))
  return [...[...tables].map((oid) => objectLock(oid, 'shared')), ...requests]
}

/** Puts a shared lock on its parent before that of a partition. Returns `requests` itself if none is missing. */
export function withParentLocks(
  requests: readonly LockRequest[],
  definitions: Definitions,
  holds: (request: LockRequest) => boolean,
): readonly LockRequest[] {
  const parents = new Set<number>()
  for (const request of requests) {
    if (request.name[0] !== LOCK_KINDS.object) continue
    const parent = definitions.tableByOid(lockedObject(request, definitions)?.oid ?? 0)?.partitionOf?.parent
    if (parent !== undefined) parents.add(parent)
  }
  if (parents.size === 0) return requests
  const first = [...parents]
    .map((oid) => objectLock(oid, 'shared'))
    .map((lock) => requests.find(({ name }) => name === lock.name) ?? lock)
    .filter((lock) => !holds(lock))
  return first.length === 0 ? requests : [...first, ...requests.filter((lock) => !first.includes(lock))]
}

/**
 * The locks that a schema change in a transaction must take first: those of the parents that it changes, and of those
 * whose partitions reference a table that it changes. pg-boss adds a foreign key before it attaches a table.
 */
export function leadingLocks(
  definitions: Definitions,
  tables: readonly Pick<TableReplacement, 'id'>[],
): LockRequest[] {
  const changed = tables.flatMap(({ id }) => definitions.tableById(id) ?? [])
  const own = changed.flatMap(({ oid = 0, partitioning }) => (partitioning === undefined ? [] : oid))
  const referencing = changed
    .flatMap(({ oid = 0 }) => definitions.tablesReferencing(oid))
    .flatMap(({ partitionOf }) => partitionOf?.parent ?? [])
  return [...new Set([...own, ...referencing])].map((oid) => objectLock(oid, 'exclusive'))
}
