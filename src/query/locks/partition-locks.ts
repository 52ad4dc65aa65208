/**
 * The lock order of partitions (F23): a parent, its partitions, and then the tables that these reference. Writers
 * follow it by themselves or through withParentLocks(), so a change of the partitions cannot deadlock with them.
 */

import { LOCK_KINDS, type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { TableReplacement } from '../../sql/schema/schema-change.ts'
import { lockedObject } from './lock-failures.ts'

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
export function leadingLocks(definitions: Definitions, tables: readonly TableReplacement[]): LockRequest[] {
  const changed = tables.flatMap(({ id }) => definitions.tableById(id) ?? [])
  const own = changed.flatMap(({ oid = 0, partitioning }) => (partitioning === undefined ? [] : oid))
  const referencing = changed
    .flatMap(({ oid = 0 }) => definitions.tablesReferencing(oid))
    .flatMap(({ partitionOf }) => partitionOf?.parent ?? [])
  return [...new Set([...own, ...referencing])].map((oid) => objectLock(oid, 'exclusive'))
}
