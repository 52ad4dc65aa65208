/**
 * Pending requests: client sessions, with their writes and reads between execute() and the reply. These are plain
 * records; the write forwarder and the ReadIndex gate own their transitions.
 */

import type { Consistency, ExecuteDone, Session } from '../../api/execute.ts'
import type { OwnCommand } from '../../api/group.ts'
import type { AclRules } from '../../engine/accounts/acl/rules.ts'
import { assert } from '../../lib/assert.ts'
import { type Command, encodeCommand } from '../../protocol/commands.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { META_GROUP } from '../../protocol/shards.ts'

/** A frontend's session, with the state that keeps its commands in order. */
export interface OrderedSession extends Session {
  /** The newest write of this session that is not resolved, or null. */
  newestWrite: PendingWrite | null
  /** Reads that are not answered, oldest first. */
  readonly reads: PendingRead[]
  /** Its counterparts in the other groups that it has used, by group. */
  inGroups?: OrderedSession[]
}

/** A session's ordering state in a group other than that of its keys. Commands are not ordered between groups. */
class GuestSession implements OrderedSession {
  readonly #session: Session
  lastWrite = 0
  newestWrite: PendingWrite | null = null
  readonly reads: PendingRead[] = []

  constructor(session: Session) {
    this.#session = session
  }

  get id(): number {
    return this.#session.id
  }

  get closed(): boolean {
    return this.#session.closed
  }
}

/** The state that orders the commands of `session` in a group. Effects name it as their author. */
export function sessionIn(group: number, session: Session): OrderedSession {
  const ordered = session as OrderedSession
  if (group === (session.shard ?? META_GROUP)) return ordered
  ordered.inGroups ??= []
  ordered.inGroups[group] ??= new GuestSession(session)
  return ordered.inGroups[group]
}

export function newSession(id: number, shard?: number): OrderedSession {
  return { id, shard, closed: false, lastWrite: 0, newestWrite: null, reads: [] }
}

export interface PendingWrite {
  /** Null for the node's own commands (expiry, space state). */
  readonly session: OrderedSession | null
  /** The encoded command (protocol/commands.ts). */
  readonly encoded: Buffer
  /** On the client side's clock (ClientSide.deadline). */
  readonly deadlineMs: number
  /** Once it has left this node it has no deadline (C14). */
  readonly awaitsOutcome?: boolean
  /** Null once answered. */
  done: ExecuteDone | null
  /** Its permanent sequence number in this node's replicated session; 0 until it is first forwarded. */
  sequence: number
  /** The preceding write on its connection that was unresolved when this one arrived, or null. */
  previous: PendingWrite | null
  /** Earlier reads on its connection that were unanswered when it arrived. Served just before it applies (R3). */
  readonly readsBefore: readonly PendingRead[] | null
  /** Later reads on its connection whose ReadIndex round is confirmed and that wait only for this write. */
  readsAfter: PendingRead[] | null
}

export interface PendingRead {
  readonly session: OrderedSession
  readonly command: Command
  readonly consistency: Consistency
  /** On the client side's clock (ClientSide.deadline). */
  readonly deadlineMs: number
  /** Null once answered. */
  done: ExecuteDone | null
  /** The last write before it on its connection, or null. */
  readonly after: PendingWrite | null
  /** The read's time: the leader's log clock when its round was confirmed (R12). */
  nowMs: number
  /** The ACL rules of the reader's account; null for root. */
  readonly rules: AclRules | null
}

/** Creates a read that is ordered after the newest write of its session. */
export function beginRead(given: Omit<PendingRead, 'after' | 'nowMs'>): PendingRead {
  const { session, command, consistency, rules, deadlineMs, done } = given
  const read = {
    session,
    command,
    consistency,
    rules,
    deadlineMs,
    done,
    after: session.newestWrite,
    nowMs: 0,
  }
  session.reads.push(read)
  return read
}

export function ownWrite(
  { code, args }: OwnCommand,
  deadlineMs: number,
  done: ExecuteDone,
  awaitsOutcome = false,
): PendingWrite {
  return {
    session: null,
    encoded: encodeCommand(code, 0, args),
    deadlineMs,
    awaitsOutcome,
    done,
    sequence: 0,
    readsBefore: null,
    readsAfter: null,
    previous: null,
  }
}

export function answerWrite(write: PendingWrite, reply: Buffer, error: ErrorCode | null): void {
  const done = write.done
  if (done === null) return
  write.done = null
  // A refused write may be answered before earlier ones.
  write.previous = unresolved(write.previous)
  const session = write.session
  if (session !== null && session.newestWrite === write) session.newestWrite = write.previous
  done({ reply, error })
}

/** The newest unresolved write among `write` and those before it on its connection, or null. */
function unresolved(write: PendingWrite | null): PendingWrite | null {
  let at = write
  while (at !== null && at.done === null) at = at.previous
  return at
}

/** True if `read` must wait for an earlier write of its connection (R3), whose resolution then releases it. */
export function waitsForWrite(read: PendingRead): boolean {
  assert(read.done !== null, 'A read that was already answered cannot wait for a write')
  const write = unresolved(read.after)
  if (write === null) return false
  write.readsAfter ??= []
  write.readsAfter.push(read)
  return true
}

export function answerRead(read: PendingRead, reply: Buffer, error: ErrorCode | null): void {
  const done = read.done
  if (done === null) return
  read.done = null
  const reads = read.session.reads
  if (reads[0] === read) reads.shift()
  else {
    const position = reads.indexOf(read)
    if (position >= 0) reads.splice(position, 1)
  }
  done({ reply, error })
}

export function refuseRead(read: PendingRead, error: ErrorCode, detail?: string): void {
  answerRead(read, errorCodeReply(error, detail), error)
}

/** True if the read's deadline is past, its client is gone, or there is no majority (R15). */
export function isOverdue(read: PendingRead, nowMs: number, quorum: boolean): boolean {
  return !quorum || read.deadlineMs <= nowMs || read.session.closed
}

/** Refuses the overdue reads, and returns those that still wait. */
export function sweepReads(reads: readonly PendingRead[], nowMs: number, quorum: boolean): PendingRead[] {
  for (const read of reads)
    if (isOverdue(read, nowMs, quorum)) refuseRead(read, quorum ? 'NO_LEADER' : 'NO_QUORUM')
  return reads.filter((read) => read.done !== null)
}
