/** The types of system table sources. */

import type { Actor } from '../../api/actor.ts'
import type { Row } from '../../engine/state/store.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import type { QueryHost } from '../host.ts'
import type { ShardFacts } from '../shards/shard-facts.ts'

/** Keyed by column name. Omitted columns are NULL. */
export type SystemRow = Readonly<Record<string, Value>>

/** What a system table shows. `actor` is the caller; most tables are admin-only. */
export interface SystemScope {
  readonly host: QueryHost
  readonly definitions: Definitions
  readonly actor: Actor
  readonly shards: ShardFacts
}

/** Rows are produced lazily, because there may be many. */
export type SystemRows = (scope: SystemScope) => Iterable<SystemRow>

/** Converts a past log time to a TIMESTAMP, in microseconds. */
export function timestampOf({ group }: QueryHost, logMs: number): number {
  return group.state.wallTime.pastToWall(logMs) * 1_000
}

/** 0 means never. */
export function timestampOrNull(host: QueryHost, logMs: number): number | null {
  return logMs === 0 ? null : timestampOf(host, logMs)
}

export interface StoredSystemTable {
  readonly ranges: (host: QueryHost) => readonly StorageKeyRange[]
  /** Rows that precede the stored ones. */
  readonly first: (host: QueryHost) => readonly SystemRow[]
  /** Rows that follow the stored ones. They are produced after the scan. */
  readonly last?: () => Iterable<SystemRow>
  /** Null skips the row. */
  readonly rowOf: (host: QueryHost, row: Row) => SystemRow | null
}
