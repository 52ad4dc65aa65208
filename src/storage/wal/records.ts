/** Encoder of the log's control records, for batches and for the checkpoint at the start of a segment. */
import { align8 } from '../../lib/bytes.ts'
import { ENTRY_HEADER_SIZE } from '../../protocol/entry.ts'
import type { HardState, Index, Term } from '../../raft/types.ts'
import {
  FrameKind,
  HARD_STATE_SIZE,
  INSTALL_VOIDS,
  REPLICA_DELETED,
  writeHardState,
  writeRecordHeader,
} from './format.ts'
import type { SlabPool } from './frame-buffer.ts'
import { FrameBuffer } from './frame-buffer.ts'
import type { GroupCheckpoint } from './group-state.ts'
import type { InstallRecord, ReplicaRecord } from './types.ts'

const ZEROS = Buffer.alloc(8)

export class RecordWriter {
  readonly frames: FrameBuffer

  constructor(pool: SlabPool) {
    this.frames = new FrameBuffer(pool)
  }

  hardState(group: number, state: HardState): void {
    const at = this.frames.reserve(HARD_STATE_SIZE)
    writeHardState(this.frames.slab, at, group, state)
  }

  compaction(group: number, index: Index, term: Term): void {
    this.#header(FrameKind.compaction, 0, group, term, index, 0)
  }

  installed(group: number, index: Index): void {
    this.#header(FrameKind.installed, 0, group, 0, index, 0)
  }

  engineLevel(level: number): void {
    this.#header(FrameKind.engineLevel, 0, 0, 0, level, 0)
  }

  replica(group: number, { generation, isDeleted }: ReplicaRecord): void {
    this.#header(FrameKind.replica, isDeleted ? REPLICA_DELETED : 0, group, 0, generation, 0)
  }

  /** `voids` discards the earlier entries, because at this point the log did not hold (index, term). */
  install(group: number, record: InstallRecord, voids: boolean): void {
    const size = record.manifest.length
    this.#header(FrameKind.install, voids ? INSTALL_VOIDS : 0, group, record.term, record.index, size)
    this.frames.add(record.manifest)
    const padding = align8(size) - size
    if (padding > 0) this.frames.add(ZEROS.subarray(0, padding))
  }

  /** Writes a group's checkpoint for a new segment, so that older segments are needed only for entries. */
  checkpoint(group: number, checkpoint: GroupCheckpoint): void {
    // This comes first, because recovery resets the group when it first sees the replica.
    if (checkpoint.replica !== null) this.replica(group, checkpoint.replica)
    this.hardState(group, checkpoint.hardState)
    this.compaction(group, checkpoint.compactIndex, checkpoint.compactTerm)
    if (checkpoint.install !== null) this.install(group, checkpoint.install, false)
  }

  #header(kind: number, flags: number, group: number, term: Term, index: Index, payloadBytes: number): void {
    const at = this.frames.reserve(ENTRY_HEADER_SIZE)
    writeRecordHeader(this.frames.slab, at, { kind, flags, group, term, index, payloadBytes })
  }
}
