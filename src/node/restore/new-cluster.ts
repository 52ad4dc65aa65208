/**
 * Turns the state of an old cluster into the first state of a new one, with other members and with counters that no
 * client of the old cluster has seen. The change counts as one more entry of a later term, which is in no log.
 */

import { TOKEN_KEYS } from '../../engine/accounts/token-keys.ts'
import { ACCOUNTS_LEVEL } from '../../engine/history/versions.ts'
import { restoreFloorRow } from '../../engine/tables/changed-since.ts'
import {
  allUnwritten,
  OwnerRecords,
  ownerOfRecord,
  ownerPart,
} from '../../engine/tables/maintenance/owner-records.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Member } from '../../protocol/members.ts'
import { confOfVoters } from '../../raft/membership.ts'
import { saveAppliedState } from '../../replica/applied-state.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Callback } from '../../storage/disk.ts'
import type { Row } from '../../storage/lsm/types.ts'
import { type CallbackStep, eachInSeries, steps } from '../../storage/steps.ts'
import type { AbortableSteps } from './abortable-steps.ts'
import type { OfflineState } from './offline-state.ts'

/** How far the old cluster may have been ahead of this machine's clock. */
export const AHEAD_MS = 3_600_000
/** The number of rows read at once. */
const BATCH_ROWS = 10_000

export interface NewClusterOptions {
  readonly state: OfflineState
  readonly initialMembers: readonly Member[]
  /** The index of the last entry. */
  readonly index: number
  /** The highest known term. */
  readonly term: number
  readonly clock: Clock
  /** Default: the clock's. */
  readonly wallMs?: number | undefined
  /** M23: only a shard starts over, so tokens, tasks and exported files stay valid. */
  readonly keepsCluster?: boolean
  /** Aborted if the manifest cannot be written. */
  readonly attempt: AbortableSteps
}

/** Calls `done` when the manifest with the new state is durable. */
export function startNewCluster(options: NewClusterOptions, done: Callback): void {
  const { state, initialMembers, index, term, clock, attempt, keepsCluster = false } = options
  const until = (condition: () => boolean): CallbackStep => {
    return (next) => attempt.until(clock, condition, () => next(null))
  }
  const { store, engine, configuration } = state
  const written = [...engine.tables.maintenance.directories].map(({ tableId }) =>
    engine.tables.definitions.tableById(tableId),
  )
  const tables = keepsCluster ? [] : written.filter((table) => table !== null)
  steps(
    [
      ...tables.map((table) => forgetFiles(state, table)),
      (next) => {
        const nowMs = Math.max(
          engine.stampMs,
          engine.wallTime.toLog(Math.floor(options.wallMs ?? clock.wallMs())),
        )
        engine.beginAfterRestore(nowMs + AHEAD_MS, nowMs, keepsCluster)
        if (engine.engineLevel >= ACCOUNTS_LEVEL) {
          const { key, value } = restoreFloorRow(engine.tables.lastSeq)
          store.put(key, value)
        }
        // The old cluster's tokens must not be valid here.
        if (!keepsCluster) store.put(TOKEN_KEYS, null)
        const conf = confOfVoters(initialMembers.map(({ peerId }) => peerId))
        configuration.applied({ steps: [], members: initialMembers }, conf)
        store.endEntry(index + 1, term + 1)
        next(null)
      },
      until(() => !store.stalled),
      (next) => {
        store.seal(saveAppliedState(state))
        next(null)
      },
      until(() => store.manifestIndex === index + 1),
    ],
    done,
  )
}

/** Deletes the records of a table's exported files, which belong to the old cluster. */
function forgetFiles(state: OfflineState, table: TableDefinition): CallbackStep {
  const { store } = state
  const { from, to } = TableKeyspace.ofRecord(table.id, '').range(kinds.file)
  const forget = (cursor: ByteString, next: Callback): void =>
    store.fetchRange(cursor, to, BATCH_ROWS, (error, rows) => {
      if (error !== null) return next(error)
      const last = rows.at(-1)
      if (last === undefined) return next(null)
      for (const { key } of rows) store.put(key, null)
      forget(`${last.key}\0`, next)
    })
  const files: CallbackStep = (next) => forget(from, next)
  return table.kind === 'user' ? (next) => steps([files, forgetOwners(state, table)], next) : files
}

/** Owners whose rows were exported must export all of them again. */
function forgetOwners({ store }: OfflineState, table: TableDefinition): CallbackStep {
  const records = new OwnerRecords(table.id)
  const { from, to } = records.range('folder')
  const forget = (cursor: ByteString, next: Callback): void =>
    store.fetchRange(cursor, to, BATCH_ROWS, (error, folders) => {
      if (error !== null) return next(error)
      const last = folders.at(-1)
      if (last === undefined) return next(null)
      const look = ({ key }: Row, after: Callback): void => {
        const owner = ownerOfRecord(key)
        const counts = records.counts(ownerPart(owner))
        store.fetchRange(counts, `${counts}\0`, 1, (failure, found) => {
          if (failure !== null) return after(failure)
          store.put(key, null)
          for (const row of allUnwritten(table, owner, found[0]?.value ?? null)) store.put(row.key, row.value)
          after(null)
        })
      }
      eachInSeries(folders, look, (failure) =>
        failure === null ? forget(`${last.key}\0`, next) : next(failure),
      )
    })
  return (next) => forget(from, next)
}
