/** Group snapshots (P10, M15): the pinned states that one query reads, of which it has one for each of its groups. */

import type { ExecuteOptions, ExecuteResult } from '../../api/execute.ts'
import type { Group, SnapshotOptions } from '../../api/group.ts'
import { settledCommand } from '../../engine/tables/changed-since.ts'
import { NO_ROWS } from '../../engine/tables/read-rows.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import { wait } from '../runtime/driver.ts'
import { refusal } from '../runtime/outcome.ts'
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
export function* pinGroups(first: Group, meta: Group | null, request: PinRequest): Pauses<QuerySnapshots> {
  const { tables, owner, options } = request
  // Q15: each STREAM table has its own barrier, which makes the expiry of its rows final.
  const barriers = tables.filter(({ kind }) => kind === 'stream').map((table) => settledCommand(table, owner))
  const barrier = barriers.pop() ?? (tables.length > 0 && tables.every(isStored) ? NO_ROWS : undefined)
  for (const command of barriers) {
    const { error } = yield* wait<ExecuteResult>((done) => first.execute(command, options, done))
    if (error !== null) throw refusal(error)
  }
  const state = yield* pin(first, barrier === undefined ? options : { ...options, barrier })
  const expired = expiredSeqs(first, tables, options)
  if (meta === null) return { stateOf: () => state, expired, release: () => state.release() }
  try {
    const shared = yield* pin(meta, { ...options, hasRoom: true })
    const release = (): void => {
      state.release()
      shared.release()
    }
    return { stateOf: (table) => (table !== null && isOwned(table) ? state : shared), expired, release }
  } catch (thrown) {
    state.release()
    throw thrown
  }
}

function isStored({ kind }: TableDefinition): boolean {
  return kind !== 'system'
}

export function* pin(group: Group, options: SnapshotOptions): Pauses<PinnedState> {
  const state = yield* wait<PinnedState | ErrorCode>((done) => group.snapshot(options, done))
  if (typeof state === 'string') throw refusal(state)
  return state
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
