/** The survey before an unsafe recovery: what a member's data directory holds, for the operator to confirm. */
import { type Entry, EntryKind, entryPayload } from '../../protocol/entry.ts'
import type { Member } from '../../protocol/members.ts'
import { decodeStamp } from '../../protocol/runs.ts'
import { decodeTick } from '../../protocol/tick.ts'
import { decodeConfChange } from '../../raft/conf-change.ts'
import { changeConf } from '../../raft/membership.ts'
import { Configuration } from '../../replica/members/configuration.ts'
import type { Callback } from '../../storage/disk.ts'
import type { LogGroup } from '../../storage/wal/types.ts'
import type { OfflineState } from './offline-state.ts'

export const READ_BYTES = 4 * 1024 * 1024

/** 'former': it was removed from its cluster. */
export type SurveyedRole = 'voter' | 'learner' | 'former'

export interface RecoverySurvey {
  readonly node: string
  readonly clusterId: string
  readonly role: SurveyedRole
  /** The node whose replica is used. */
  readonly source: string
  /** The other members, according to this node's log. */
  readonly others: readonly Member[]
  /** The last entry. `lastMs` is its wall-clock time, or NaN if unknown. */
  readonly lastIndex: number
  /** The member with the highest last term has the most data. The last index breaks ties. */
  readonly lastTerm: number
  readonly lastMs: number
  /** The node knew that the entries up to here were committed. */
  readonly commitIndex: number
  /** With shards, the other fields describe the meta group. */
  readonly shards: readonly SurveyedShard[]
}

/** M23: a shard's log, and what the recovery does with it. `lastMs` is the time of the last entry that is kept. */
export interface SurveyedShard
  extends Pick<RecoverySurvey, 'source' | 'lastIndex' | 'lastTerm' | 'lastMs' | 'commitIndex'> {
  readonly shard: number
  /** The entry with the first catalog record that the meta group lacks, from which on the log is lost; 0 if none. */
  readonly cutIndex: number
  /** How many records the shard gets from the meta group. */
  readonly missingRecords: number
  /** The outbox items that the shard has deleted and the meta group has not received. */
  readonly lostItems: number
}

/** What the log's unapplied entries add to the stored state. */
export interface LogEnd {
  /** The configuration as startup would compute it, from the entries known to be committed. */
  readonly configuration: Configuration
  readonly stampMs: number
}

export function readLogEnd(
  state: OfflineState,
  log: LogGroup,
  commitIndex: number,
  done: Callback<LogEnd>,
): void {
  const { confState, members, removed, former } = state.configuration
  const configuration = new Configuration(confState, members)
  configuration.replace({ confState, members, removed, former })
  let { stampMs } = state.engine
  const take = (entry: Entry): void => {
    const payload = entryPayload(entry)
    if (entry.kind === EntryKind.commands) stampMs = Math.max(stampMs, decodeStamp(payload))
    if (entry.kind === EntryKind.tick) stampMs = Math.max(stampMs, decodeTick(payload).stampMs)
    if (entry.kind !== EntryKind.config || entry.index > commitIndex) return
    const change = decodeConfChange(payload)
    const conf = changeConf(configuration.confState, change)
    if (typeof conf !== 'string') configuration.applied(change, conf)
  }
  const readFrom = (low: number): void => {
    if (low > log.lastIndex()) return done(null, { configuration, stampMs })
    log.read(low, log.lastIndex() + 1, READ_BYTES, (error, entries) => {
      if (error !== null) return done(error, undefined)
      for (const entry of entries) take(entry)
      readFrom(low + entries.length)
    })
  }
  readFrom(state.store.manifestIndex + 1)
}
