/** What the folder of a member holds, read before anybody decides to make a cluster of its own of it. */
import { type Entry, EntryKind, entryPayload } from '../../protocol/entry.ts'
import type { Member } from '../../protocol/members.ts'
import { decodeStamp } from '../../protocol/runs.ts'
import { decodeTick } from '../../protocol/tick.ts'
import { decodeConfChange } from '../../raft/conf-change.ts'
import { changeConf } from '../../raft/membership.ts'
import { Configuration } from '../../replica/members/configuration.ts'
import type { Callback } from '../../storage/disk.ts'
import type { LogGroup } from '../../storage/log/types.ts'
import type { OfflineState } from './offline-state.ts'

const READ_BYTES = 4 * 1024 * 1024

/** 'former': it was removed from its cluster. */
export type Role = 'voter' | 'learner' | 'former'

export interface Survey {
  readonly node: string
  readonly clusterId: string
  readonly role: Role
  /** By the last entry that is here, without this node. */
  readonly others: readonly Member[]
  /** The last entry, and its time as clocks showed it; NaN: it is not known. */
  readonly lastIndex: number
  /** Of several members the one with the highest has most; of those with the same, the one with the last entry. */
  readonly lastTerm: number
  readonly lastMs: number
  /** Entries up to here it knew to be on a majority. */
  readonly commitIndex: number
}

/** What the log says behind the state, which has not reached its end yet. */
export interface LogEnd {
  /** As a start would take it: by the entries that are known to be committed. */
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
      if (error !== null) return done(error, undefined as never)
      for (const entry of entries) take(entry)
      readFrom(low + entries.length)
    })
  }
  readFrom(state.store.manifestIndex + 1)
}
