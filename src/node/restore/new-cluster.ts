/**
 * Turns the state of an old cluster into the first state of a new one, with other members and with counters that no
 * client of the old cluster has seen. The change counts as one more entry of a later term, which is in no log.
 */

import { TOKEN_KEYS } from '../../engine/accounts/token-keys.ts'
import { ACCOUNTS_LEVEL } from '../../engine/level.ts'
import { beginningRow } from '../../engine/tables/changed-since.ts'
import {
  allUnwritten,
  OwnerRecords,
  ownerOfRecord,
  ownerPart,
} from '../../engine/tables/parquet/owner-records.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Member } from '../../protocol/members.ts'
import { confOfVoters } from '../../raft/membership.ts'
import { saveAppliedState } from '../../replica/applied-state.ts'
import { kinds, TablePlaces } from '../../sql/rows/places.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Callback } from '../../storage/disk.ts'
import { inTurn, type Step, steps } from '../../storage/steps.ts'
import type { Row } from '../../storage/store/types.ts'
import type { Attempt } from './attempt.ts'
import type { OfflineState } from './offline-state.ts'

/** How far the old cluster may have been ahead of this machine's clock. */
const AHEAD_MS = 3_600_000
const LOOK_MS = 10
/** The number of rows read at once. */
const STRETCH = 10_000

export interface Beginning {
  readonly state: OfflineState
  readonly founders: readonly Member[]
  /** The index of the last entry. */
  readonly index: number
  /** The highest known term. */
  readonly term: number
  readonly clock: Clock
  /** Aborted if the manifest cannot be written. */
  readonly attempt: Attempt
}

/** Calls `done` when the manifest with the new state is durable. */
export function beginAnew(beginning: Beginning, done: Callback): void {
  const { state, founders, index, term, clock, attempt } = beginning
  const until = (condition: () => boolean): Step => {
    const look = (next: Callback): void => {
      if (condition()) next(null)
      else if (!attempt.isOver) clock.setTimer(LOOK_MS, () => look(next))
    }
    return look
  }
  const { store, engine, configuration } = state
  const written = [...engine.tables.cold.archives].map(({ tableId }) =>
    engine.tables.catalogue.tableById(tableId),
  )
  const tables = written.filter((table) => table !== null)
  steps(
    [
      ...tables.map((table) => forgetFiles(state, table)),
      (next) => {
        const nowMs = Math.max(engine.stampMs, engine.wallTime.toLog(Math.floor(clock.wallMs())))
        engine.beginAnew(nowMs + AHEAD_MS, nowMs)
        if (engine.engineLevel >= ACCOUNTS_LEVEL) {
          const { key, value } = beginningRow(engine.tables.lastSeq)
          store.put(key, value)
        }
        // The old cluster's tokens must not be valid here.
        store.put(TOKEN_KEYS, null)
        const conf = confOfVoters(founders.map(({ peerId }) => peerId))
        configuration.applied({ steps: [], members: founders }, conf)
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
function forgetFiles(state: OfflineState, table: TableDefinition): Step {
  const { store } = state
  const { from, to } = TablePlaces.ofRecord(table.id, '').range(kinds.file)
  const forget = (place: ByteString, next: Callback): void =>
    store.fetchRange(place, to, STRETCH, (error, rows) => {
      const last = rows?.at(-1)
      if (error !== null || last === undefined) return next(error)
      for (const { key } of rows) store.put(key, null)
      forget(`${last.key}\0`, next)
    })
  const files: Step = (next) => forget(from, next)
  return table.kind === 'user' ? (next) => steps([files, forgetOwners(state, table)], next) : files
}

/** Owners whose rows were exported must export all of them again. */
function forgetOwners({ store }: OfflineState, table: TableDefinition): Step {
  const records = new OwnerRecords(table.id)
  const { from, to } = records.range('folder')
  const forget = (place: ByteString, next: Callback): void =>
    store.fetchRange(place, to, STRETCH, (error, folders) => {
      const last = folders?.at(-1)
      if (error !== null || last === undefined) return next(error)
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
      inTurn(folders, look, (failure) => (failure === null ? forget(`${last.key}\0`, next) : next(failure)))
    })
  return (next) => forget(from, next)
}
