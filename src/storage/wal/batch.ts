/**
 * Group commit batch: everything that the next log write makes durable. It holds the frames, the entries to index once
 * its position is known, its changes to the checkpointed group state, and the completion callbacks.
 */
import { must } from '../../lib/assert.ts'
import type { Entry } from '../../protocol/entry.ts'
import type { Index } from '../../raft/types.ts'
import type { SlabPool } from './frame-buffer.ts'
import type { GroupCheckpoint, LogGroupState } from './group-state.ts'
import { RecordWriter } from './records.ts'

/** A group that appended entries to a batch. */
export interface Appender {
  readonly state: LogGroupState
  /** Called when its oldest unsynced append has become durable. */
  appendDurable(): void
}

/** The entries of one append: contiguous indexes, contiguous bytes. */
interface EntryRun {
  readonly appender: Appender
  readonly firstIndex: Index
  readonly count: number
  /** The offset of the first entry, relative to the batch's first frame. */
  readonly position: number
}

export class LogBatch {
  readonly records: RecordWriter
  /** Callbacks of the appends, in order. */
  readonly dones: (() => void)[] = []
  readonly runs: EntryRun[] = []
  /** Frame sizes of all entries, in the order of `runs`. */
  readonly #sizes: number[] = []
  /** The checkpoints of the changed groups as of the end of this batch. */
  readonly kept = new Map<LogGroupState, GroupCheckpoint>()
  /** Segments below this number are not needed any more once this batch is durable. */
  retireBelow = 0
  /** The segment it was written to, and the offset of its first frame there. */
  segment = 0
  offset = 0
  /** The new cluster version, or 0 if this batch does not raise it. */
  engineLevel = 0

  constructor(pool: SlabPool) {
    this.records = new RecordWriter(pool)
  }

  get bytes(): number {
    return this.records.frames.bytes
  }

  /** Adds the frames of `entries` (at least one). */
  addEntries(appender: Appender, entries: readonly Entry[]): void {
    const { index } = must(entries[0], 'first entry')
    this.runs.push({ appender, firstIndex: index, count: entries.length, position: this.bytes })
    for (const entry of entries) {
      this.records.frames.add(entry.frame)
      this.#sizes.push(entry.frame.length)
    }
  }

  /** Checkpoints the current state of `group`. All earlier changes are in this batch or a previous one. */
  keep(group: LogGroupState): void {
    this.kept.set(group, group.kept())
  }

  /** Records the entries' locations in the index, given that the first frame is at `offset` in `segment`. */
  locateEntries(segment: number, offset: number): void {
    this.offset = offset
    let next = 0
    for (const run of this.runs) {
      let at = offset + run.position
      const index = run.appender.state.entries
      const { first, last } = index
      for (let i = 0; i < run.count; i++) {
        // An entry that a later append or snapshot install has removed is no longer in the index.
        const entry = run.firstIndex + i
        if (entry >= first && entry <= last) index.setLocation(entry, segment, at)
        at += must(this.#sizes[next++], 'size')
      }
    }
  }
}
