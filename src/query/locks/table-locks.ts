/** The table locks that must precede the locks of rows and sequences. */

import { type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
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
