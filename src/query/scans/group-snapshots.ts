/** Group snapshots (P10, M15): the pinned states that one query reads, of which it has one for each of its groups. */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { Group, SnapshotOptions } from '../../api/group.ts'
import { settledCommand } from '../../engine/tables/changed-since.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import type { ReadableState } from './keyspace-guard.ts'

export interface QuerySnapshots {
  /** Null stands for the system tables. */
  stateOf(table: TableDefinition | null): ReadableState
  /** Q15: the `_seq` up to which the rows of each STREAM table have expired. */
  readonly expired: ReadonlyMap<TableDefinition, number>
  release(): void
}

interface PinRequest {
  readonly tables: readonly TableDefinition[]
  readonly owner: string
  readonly options: SnapshotOptions
}

/**
 * Pins `first`, and then `meta` if that is given, which has the SHARED and system tables. Its barrier starts only when
 * the shard is pinned, so the query sees every SHARED row that was written before a USER row that it sees.
 */
export function pinGroups(
  first: Group,
  meta: Group | null,
  request: PinRequest,
  done: (snapshots: QuerySnapshots | ErrorCode) => void,
): void {
  pinSettled(first, request, 0, (state) => {
    if (typeof state === 'string') return done(state)
    const expired = expiredSeqs(first, request.tables, request.options)
    if (meta === null) return done({ stateOf: () => state, expired, release: () => state.release() })
    meta.snapshot({ ...request.options, hasRoom: true }, (shared) => {
      if (typeof shared === 'string') {
        state.release()
        return done(shared)
      }
      const release = (): void => {
        state.release()
        shared.release()
      }
      done({ stateOf: (table) => (table !== null && isOwned(table) ? state : shared), expired, release })
    })
  })
}

/** Each STREAM table has its own barrier, which makes the expiry of its rows final (Q15). */
function pinSettled(
  group: Group,
  request: PinRequest,
  settled: number,
  done: (state: PinnedState | ErrorCode) => void,
): void {
  const { tables, owner, options } = request
  const streams = tables.filter(({ kind }) => kind === 'stream')
  const stream = streams[settled]
  const barrier = stream && settledCommand(stream, owner)
  if (barrier === undefined) return group.snapshot(options, done)
  if (settled + 1 === streams.length) return group.snapshot({ ...options, barrier }, done)
  group.execute(barrier, options, ({ error }) =>
    error === null ? pinSettled(group, request, settled + 1, done) : done(error),
  )
}

/** Q15: rows of a STREAM table expire by the applied log time of their group, as they do for all other commands. */
export function expiredSeqs(
  group: Group,
  tables: readonly TableDefinition[],
  { consistency }: ExecuteOptions,
): QuerySnapshots['expired'] {
  const { stampMs, tables: applied, sharding } = group.state
  const expired = new Map<TableDefinition, number>()
  for (const table of tables) {
    if (table.kind !== 'stream') continue
    const shownMs = consistency === 'stale' ? Math.max(stampMs, Math.floor(group.logTimeMs())) : stampMs
    // M8: a shard's copy of the definition counts in its own `_seq`.
    const own = (sharding.isShard && applied.definitions.tableById(table.id)) || table
    expired.set(table, applied.expiredSeq(own, shownMs))
  }
  return expired
}
