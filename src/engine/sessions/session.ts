/**
 * One session's part of the dedupe table (R13): the replies of the last limits.sessionWindow sequences, so
 * that a command that arrives twice is executed once. What is kept depends on the replies' bytes alone: every
 * replica keeps the same.
 */
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import {
  EMPTY_ARRAY_REPLY,
  errorCodeReply,
  integerReply,
  isErrorReply,
  isSmallIntegerReply,
  NULL_ARRAY_REPLY,
  NULL_REPLY,
  OK_REPLY,
} from '../../protocol/reply.ts'
import { FIRST_LEVEL, RESULTS_LEVEL } from '../history/versions.ts'
import { CommandAborted } from '../state/abort.ts'
import { UNMADE_REPLY } from './needed-replies.ts'
import { keysOf, type SpilledReplies } from './spilled-replies.ts'

/** Stored in the window instead of a reply that was too large, or for which there was no room. */
const NOT_KEPT_REPLY = errorCodeReply('REPLY_NOT_KEPT')
/**
 * Stands for a dropped error, which NOT_KEPT would report as a success. A script may have written before its error.
 * It is recognized by identity, because a script can return the same bytes.
 */
const LOST_ERROR_REPLY = errorCodeReply(
  'UNKNOWN_OUTCOME',
  'it ended with an error that was not kept for the retry',
)

const NO_ROOM = errorCodeReply('OVERLOADED', 'too many large replies are waiting for delivery; retry shortly')

/** Replies that are saved as one byte: their position here + 1. The order is part of the format. */
const CONSTANTS = [
  NOT_KEPT_REPLY,
  OK_REPLY,
  NULL_REPLY,
  NULL_ARRAY_REPLY,
  EMPTY_ARRAY_REPLY,
  integerReply(0),
  integerReply(1),
] as const
const SAVED_EMPTY = 0
const SAVED_LOST_ERROR = 253
/** A spilled reply. Its size follows. */
const SAVED_ROWS = 254
const SAVED_BYTES = 255

/** 'fresh': never executed and may be. 'below': under the floor. 'above': beyond the window. */
export type SequenceState = 'fresh' | 'below' | 'above'

/** The session of one process of one peer. */
export class NodeSession {
  /** The log index of the entry that opened it. */
  readonly id: number
  readonly peerId: number
  readonly bootId: string
  /** Slot sequence % window. Invariant: only slots of sequences in [floor, end) are not null. */
  readonly #replies: (Buffer | null)[] = new Array(limits.sessionWindow).fill(null)
  #floor = 0
  /** One past the highest executed sequence; at least the floor. */
  #end = 0
  #keptBytes = 0
  readonly #rows: SpilledReplies
  /** C18: the sizes of spilled replies, by sequence. The window holds NOT_KEPT_REPLY for them. */
  readonly #inRows = new Map<number, number>()
  #rowsBytes = 0

  constructor(id: number, peerId: number, bootId: string, rows: SpilledReplies) {
    this.id = id
    this.peerId = peerId
    this.bootId = bootId
    this.#rows = rows
  }

  /** Bytes of kept replies that are not constants; at most limits.keptRepliesBytes. */
  get keptBytes(): number {
    return this.#keptBytes
  }

  /**
   * The reply of an executed sequence, or null if it was not executed or is outside the window. For a spilled reply
   * this returns NOT_KEPT_REPLY.
   */
  replyOf(sequence: number): Buffer | null {
    if (sequence < this.#floor || sequence >= this.#end) return null
    return this.#replies[sequence % limits.sessionWindow] as Buffer | null
  }

  /** Like replyOf(), but also reads spilled replies. May throw MISS. */
  storedReply(sequence: number): Buffer | null {
    const size = this.#inRows.get(sequence)
    return size === undefined ? this.replyOf(sequence) : this.#rows.get(this.id, sequence, size)
  }

  /** The rows that storedReply() reads. */
  keysOf(sequence: number): ByteString[] {
    return keysOf(this.id, sequence, this.#inRows.get(sequence) ?? 0)
  }

  /** For a reply that must not be lost: returns the bytes that will be spilled, or aborts if there is no room. */
  claimRoom(reply: Buffer): number {
    const bytes = reply.length <= limits.keptReplyBytes ? 0 : reply.length
    if (this.#rowsBytes + bytes > limits.keptRowsBytes) throw new CommandAborted(NO_ROOM)
    return bytes
  }

  /** Classifies a sequence that has no reply. */
  stateOf(sequence: number): SequenceState {
    if (sequence < this.#floor) return 'below'
    return sequence < this.#floor + limits.sessionWindow ? 'fresh' : 'above'
  }

  /** Records that the fresh `sequence` was executed. With `mustKeep`, its reply is kept whatever its size. */
  record(sequence: number, reply: Buffer, mustKeep = false, engineLevel = FIRST_LEVEL): void {
    const cost = reply === UNMADE_REPLY ? Number.POSITIVE_INFINITY : costOf(reply)
    const keep = cost <= limits.keptReplyBytes && this.#keptBytes + cost <= limits.keptRepliesBytes
    if (keep) this.#keptBytes += cost
    else if (mustKeep) {
      this.#rows.put(this.id, sequence, reply)
      this.#countRows(sequence, reply.length)
    }
    const isLostError = !keep && !mustKeep && engineLevel >= RESULTS_LEVEL && isErrorReply(reply)
    this.#replies[sequence % limits.sessionWindow] = keep
      ? reply
      : isLostError
        ? LOST_ERROR_REPLY
        : NOT_KEPT_REPLY
    if (sequence >= this.#end) this.#end = sequence + 1
  }

  /** Sequences below `floor` will never be asked for again; a floor that is not higher changes nothing. */
  advanceFloor(floor: number): void {
    const stop = Math.min(floor, this.#end)
    for (let sequence = this.#floor; sequence < stop; sequence++) this.#forget(sequence)
    if (floor > this.#floor) this.#floor = floor
    if (this.#end < this.#floor) this.#end = this.#floor
  }

  /** Closes the session and removes its rows from the store. */
  close(): void {
    for (const sequence of [...this.#inRows.keys()]) this.#removeRows(sequence)
  }

  save(writer: ByteWriter): void {
    writer.u64(this.id)
    writer.u64(this.peerId)
    writer.text(this.bootId)
    writer.u64(this.#floor)
    writer.u32(this.#end - this.#floor)
    for (let sequence = this.#floor; sequence < this.#end; sequence++) {
      const size = this.#inRows.get(sequence)
      if (size === undefined) saveReply(writer, this.replyOf(sequence))
      else {
        writer.u8(SAVED_ROWS)
        writer.u32(size)
      }
    }
  }

  static load(reader: ByteReader, rows: SpilledReplies): NodeSession {
    const session = new NodeSession(reader.u64(), reader.u64(), reader.text(), rows)
    session.advanceFloor(reader.u64())
    const count = reader.u32()
    for (let i = 0; i < count; i++) {
      const sequence = session.#floor + i
      const reply = loadReply(reader)
      if (typeof reply === 'number') {
        session.record(sequence, NOT_KEPT_REPLY)
        session.#countRows(sequence, reply)
      } else if (reply !== null) session.record(sequence, reply)
    }
    return session
  }

  #countRows(sequence: number, size: number): void {
    this.#inRows.set(sequence, size)
    this.#rowsBytes += size
  }

  #removeRows(sequence: number): void {
    const size = this.#inRows.get(sequence)
    if (size === undefined) return
    this.#rows.remove(this.id, sequence, size)
    this.#inRows.delete(sequence)
    this.#rowsBytes -= size
  }

  #forget(sequence: number): void {
    const slot = sequence % limits.sessionWindow
    const reply = this.#replies[slot] as Buffer | null
    if (reply === null) return
    if (this.#inRows.size > 0) this.#removeRows(sequence)
    this.#keptBytes -= costOf(reply)
    this.#replies[slot] = null
  }
}

/** The bytes charged for a kept reply. Constants are shared and cost nothing. */
function costOf(reply: Buffer): number {
  return reply === LOST_ERROR_REPLY || constantOf(reply) >= 0 || isSmallIntegerReply(reply) ? 0 : reply.length
}

function constantOf(reply: Buffer): number {
  for (let i = 0; i < CONSTANTS.length; i++) if (isSame(reply, CONSTANTS[i] as Buffer)) return i
  return -1
}

/** Runs twice per write on each node. Most replies differ early, so a loop beats the native call of equals(). */
function isSame(reply: Buffer, constant: Buffer): boolean {
  if (reply === constant) return true
  if (reply.length !== constant.length) return false
  for (let i = 0; i < reply.length; i++) if (reply[i] !== constant[i]) return false
  return true
}

function saveReply(writer: ByteWriter, reply: Buffer | null): void {
  const constant = reply === null ? -1 : constantOf(reply)
  if (reply === null) {
    writer.u8(SAVED_EMPTY)
  } else if (reply === LOST_ERROR_REPLY) {
    writer.u8(SAVED_LOST_ERROR)
  } else if (constant >= 0) {
    writer.u8(constant + 1)
  } else {
    writer.u8(SAVED_BYTES)
    writer.bytes(reply)
  }
}

/** Returns a copy, which does not keep the whole saved state alive. For a spilled reply, returns its size. */
function loadReply(reader: ByteReader): Buffer | number | null {
  const tag = reader.u8()
  if (tag === SAVED_EMPTY) return null
  if (tag === SAVED_LOST_ERROR) return LOST_ERROR_REPLY
  if (tag === SAVED_ROWS) return reader.u32()
  return tag === SAVED_BYTES ? Buffer.from(reader.bytes()) : (CONSTANTS[tag - 1] as Buffer)
}
