/** What sources of system tables give. */

import type { Role } from '../../engine/accounts/account.ts'
import type { Catalogue } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import type { QueryHost } from '../host.ts'

/** By the names of columns; what is left out is NULL. */
export type SystemRow = Readonly<Record<string, Value>>

/** Rows may be many, and are made one by one. `role`: of who asks; most tables are for admins only. */
export type SystemRows = (
  host: QueryHost,
  catalogue: Catalogue,
  role: Role,
  user: string,
) => Iterable<SystemRow>

/** A TIMESTAMP, in microseconds, of what was at `logMs` of log time. */
export function timestampOf({ group }: QueryHost, logMs: number): number {
  return group.state.wallTime.pastToWall(logMs) * 1_000
}
