/**
 * In-memory state of one group's log: entry locations, terms, hard state, compaction point and any unfinished snapshot
 * install. Recovery and the live log both build it with this class, so they agree on what each record means.
 */
import { assert } from '../../lib/assert.ts'
import type { HardState, Index, Term } from '../../raft/types.ts'
import { NO_PEER } from '../../raft/types.ts'
import { EntryIndex } from './entry-index.ts'
import { RunLengthMap } from './run-length-map.ts'
import type { FoundGroup, InstallRecord, ReplicaRecord } from './types.ts'

const NO_HARD_STATE: HardState = { term: 0, votedFor: NO_PEER, commitIndex: 0 }

/** The state that is repeated at the start of each new segment, so that it does not depend on older segments. */
export interface GroupCheckpoint {
  hardState: HardState
  compactIndex: Index
  compactTerm: Term
  install: InstallRecord | null
  replica: ReplicaRecord | null
}

export class LogGroupState implements GroupCheckpoint {
  readonly id: number
  hardState: HardState = NO_HARD_STATE
  /** Entries up to here are compacted; 0 if none are. Equal to firstIndex - 1. */
  compactIndex: Index = 0
  compactTerm: Term = 0
  install: InstallRecord | null = null
  replica: ReplicaRecord | null = null
  /** Invariant, once recovered: entries.first = compactIndex + 1. */
  readonly entries = new EntryIndex()
  readonly #terms = new RunLengthMap()

  constructor(id: number) {
    this.id = id
  }

  get lastIndex(): Index {
    return this.entries.last
  }

  /** Null when compacted (but known for the compaction point) or beyond the last entry. */
  term(index: Index): Term | null {
    if (index === this.compactIndex) return this.compactTerm
    if (index < this.entries.first || index > this.entries.last) return null
    return this.#terms.at(index)
  }

  get lastTerm(): Term {
    return this.entries.last < this.entries.first ? this.compactTerm : this.#terms.at(this.entries.last)
  }

  /** Adds an entry; one at or below the last index replaces that one and everything after it. */
  append(term: Term, index: Index, size: number): void {
    if (index <= this.entries.last) {
      this.entries.truncate(index)
      this.#terms.truncate(index)
    }
    assert(index === this.entries.last + 1, () => `Entry ${index} follows ${this.entries.last}`)
    assert(term >= this.lastTerm, () => `Entry ${index} has term ${term} after term ${this.lastTerm}`)
    this.entries.push(size)
    this.#terms.set(index, term)
  }

  /** Forgets all entries, so that the next has `index`. Replay needs this when older segments are gone. */
  startAt(index: Index): void {
    this.entries.reset(index)
    this.#terms.clear()
  }

  compact(index: Index, term: Term): void {
    assert(index >= this.compactIndex, 'The compaction index must not decrease')
    this.compactIndex = index
    this.compactTerm = term
    if (index > this.entries.last) {
      this.#terms.clear()
      this.entries.reset(index + 1)
      return
    }
    if (index < this.entries.first) return
    this.entries.dropBefore(index + 1)
    this.#terms.dropBefore(index + 1)
  }

  /** R10 step 2. `voids` means that the log does not hold (index, term), so its entries are discarded. */
  startInstall(record: InstallRecord, voids: boolean): void {
    this.install = record
    if (!voids) return
    this.entries.reset(record.index + 1)
    this.#terms.clear()
    this.compactIndex = record.index
    this.compactTerm = record.term
  }

  endInstall(index: Index): void {
    if (this.install !== null && this.install.index <= index) this.install = null
  }

  /** M25: a new or deleted replica has no log and no hard state. A checkpoint repeats the record without effect. */
  setReplica(replica: ReplicaRecord): void {
    if (replica.generation === this.replica?.generation && replica.isDeleted === this.replica.isDeleted)
      return
    this.replica = replica
    this.hardState = NO_HARD_STATE
    this.compactIndex = 0
    this.compactTerm = 0
    this.install = null
    this.startAt(1)
  }

  /** The segment of the first retained entry; -1 if there is none, or if it has no location yet. */
  get oldestSegment(): number {
    const { entries } = this
    return entries.first <= entries.last ? entries.segment(entries.first) : -1
  }

  kept(): GroupCheckpoint {
    const { hardState, compactIndex, compactTerm, install, replica } = this
    return { hardState, compactIndex, compactTerm, install, replica }
  }

  found(hasBegun: boolean): FoundGroup {
    const { hardState, install, replica, compactIndex, lastIndex, lastTerm } = this
    return { hasBegun, hardState, install, replica, firstIndex: compactIndex + 1, lastIndex, lastTerm }
  }
}
