/** SnapshotSource: a pinned state, with the part of the same state that is kept in memory. */

import type { IdSnapshot } from '../../sql/expression/lock-access.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import type { QueryHost } from '../host.ts'
import { idSnapshotOf } from './id-snapshot.ts'

export interface SnapshotSource {
  readonly state: PinnedState
  readonly definitions: Definitions
  readonly lastSeq: number
  readonly logEnd: number
  readonly ids: IdSnapshot
  readonly rowCounts: ReadonlyMap<number, number>
  /** D6: set if other transactions may share `state`. */
  readonly exportedName?: string
  release(): void
}

/** `state` must be the one that the group of `host` has applied. */
export function snapshotSourceOf(host: QueryHost, state: PinnedState): SnapshotSource {
  const { tables } = host.hosts
  return {
    state,
    definitions: tables.definitions,
    lastSeq: host.group.state.tables.lastSeq,
    logEnd: host.group.state.replication.end,
    ids: idSnapshotOf(host),
    rowCounts: new Map(tables.definitions.tables.map(({ id }) => [id, tables.rowsOf(id)])),
    release: () => state.release(),
  }
}
