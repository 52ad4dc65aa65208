/**
 * Log replication on the leader: sends appendEntries, snapshot offers and heartbeats. Entries are sent before they are
 * durable locally (Raft thesis 10.2.1); only the leader's own acknowledgement waits for its disk.
 */

import type { Entry } from '../protocol/entry.ts'
import type { PeerId } from '../protocol/members.ts'
import type { Heartbeat, Message } from './messages.ts'
import type { Progress } from './progress.ts'
import type { CoreState } from './state.ts'
import { type Index, NO_PEER } from './types.ts'

const NO_ENTRIES: readonly Entry[] = []
/** A skipped heartbeat can double a follower's wait, so the election timeout must span this many intervals. */
const MIN_INTERVALS_PER_ELECTION = 8

/** R4: while heartbeats are withheld, messages go only to the target of a leadership transfer. */
function maySendTo(state: CoreState, progress: Progress): boolean {
  return !state.heartbeatsWithheld || progress.peer === state.transferTarget
}

/** Sends everything that every follower's window has room for. */
export function sendDueAppends(state: CoreState): void {
  for (const progress of state.tracker.others) {
    while (sendAppend(state, progress)) {
      // Each iteration sends one message, until nothing is left or the window is full.
    }
  }
}

/** Also notes when entries are held back, so that they are sent as soon as they are durable here. */
function hasSendable(state: CoreState, progress: Progress): boolean {
  if (progress.next <= state.log.sendableTo) return true
  if (progress.next <= state.log.lastIndex) state.heldBack = true
  return false
}

/** One appendEntries with entries, or a snapshot offer; false when there is nothing to send or no room. */
export function sendAppend(state: CoreState, progress: Progress): boolean {
  if (progress.isPaused() || !maySendTo(state, progress) || !hasSendable(state, progress)) return false
  const prevTerm = state.log.term(progress.next - 1)
  if (prevTerm === null) return offerSnapshot(state, progress)
  const entries = state.log.entries(progress.next, state.limits.appendBytes)
  if (entries === 'compacted') return offerSnapshot(state, progress)
  if (entries === 'pending') return progress.state === 'probe' && sendProbe(state, progress)
  send(state, progress, prevTerm, entries)
  return true
}

/**
 * Sends an empty appendEntries, which checks whether earlier appends arrived and carries the commit index. Returns
 * false if nothing could be sent, for example during a snapshot transfer.
 */
export function sendProbe(state: CoreState, progress: Progress): boolean {
  if (progress.state === 'snapshot' || !maySendTo(state, progress)) return false
  if (progress.state === 'probe' && progress.probeSent) return false
  const prevTerm = state.log.term(progress.next - 1)
  if (prevTerm === null) return offerSnapshot(state, progress)
  send(state, progress, prevTerm, NO_ENTRIES)
  return true
}

function send(state: CoreState, progress: Progress, prevTerm: number, entries: readonly Entry[]): void {
  const prevIndex = progress.next - 1
  const last = prevIndex + entries.length
  const commitIndex = state.log.commitIndex
  state.outbox.send({
    kind: 'appendEntries',
    from: state.peerId,
    to: progress.peer,
    term: state.term,
    prevIndex,
    prevTerm,
    commitIndex,
    entries,
  })
  let bytes = 0
  for (const entry of entries) bytes += entry.frame.length
  progress.sent(last, bytes, entries.length > 0)
  noteCommitSent(progress, Math.min(commitIndex, last))
}

function noteCommitSent(progress: Progress, commitIndex: Index): void {
  if (commitIndex > progress.sentCommit) progress.sentCommit = commitIndex
}

/** The follower needs compacted entries. An inactive follower gets no offer, since it could not fetch the snapshot. */
function offerSnapshot(state: CoreState, progress: Progress): boolean {
  if (!progress.recentActive) return false
  const meta = state.log.snapshot()
  if (meta === null || meta.index < Math.max(state.log.firstIndex() - 1, progress.match)) return false
  progress.becomeSnapshot(meta.index)
  state.outbox.send({
    kind: 'installSnapshot',
    from: state.peerId,
    to: progress.peer,
    term: state.term,
    meta,
  })
  return true
}

/** Repeats the offer every election timeout, because it may have been lost or the follower may have been busy. */
function repeatOffer(state: CoreState, progress: Progress, ticks: number): void {
  if (progress.state !== 'snapshot') return
  progress.offerAge += ticks
  if (progress.offerAge < state.electionTicks || !maySendTo(state, progress)) return
  offerSnapshot(state, progress)
}

/** Sends heartbeats to all followers. `onTick` is set for the periodic ones. */
export function broadcastHeartbeats(state: CoreState, onTick: boolean): void {
  for (const progress of state.tracker.others) {
    if (onTick) {
      const isRedundant = isKeptAliveByAppends(state, progress)
      progress.lastIndexAtTick = state.log.lastIndex
      progress.checkDue = progress.match === progress.matchAtTick
      progress.matchAtTick = progress.match
      repeatOffer(state, progress, state.heartbeatTicks)
      if (isRedundant) continue
    }
    sendHeartbeat(state, progress, false)
  }
}

/**
 * Whether an append and its acknowledgement have both traveled since the last heartbeat tick. Periodic heartbeats also
 * repair a lost ReadIndex round, which appends cannot do.
 */
function isKeptAliveByAppends(state: CoreState, progress: Progress): boolean {
  if (state.reads.inFlight || state.electionTicks < MIN_INTERVALS_PER_ELECTION * state.heartbeatTicks)
    return false
  // A quorum check marks all followers as inactive, and none can become a successor until it answers again.
  return progress.recentActive && progress.match > progress.lastIndexAtTick
}

function sendHeartbeat(state: CoreState, progress: Progress, isCommitOnly: boolean): void {
  if (!maySendTo(state, progress)) return
  state.outbox.send(heartbeatFor(state, progress, isCommitOnly))
}

/** See RaftCore.takeHeartbeats(). A follower's response has no position, so it confirms no read. */
export function takeHeartbeats(state: CoreState): Message[] {
  const { peerId: from, leader: to, term, space } = state
  if (!state.isLeader)
    return to === NO_PEER ? [] : [{ kind: 'heartbeatResponse', from, to, term, position: 0, space }]
  return state.tracker.others.flatMap((progress) =>
    maySendTo(state, progress) ? heartbeatFor(state, progress, false) : [],
  )
}

function heartbeatFor(state: CoreState, progress: Progress, isCommitOnly: boolean): Heartbeat {
  const commitIndex = Math.min(progress.match, state.log.commitIndex)
  noteCommitSent(progress, commitIndex)
  return {
    kind: 'heartbeat',
    from: state.peerId,
    to: progress.peer,
    term: state.term,
    commitIndex,
    position: state.reads.position,
    isNews: isCommitOnly,
  }
}

/** Whether a follower could be sent a newer commit index than it has. */
export function commitIsBehind(state: CoreState): boolean {
  for (const progress of state.tracker.others) if (owesCommit(state, progress)) return true
  return false
}

/** Whether one follower was sent the commit of an entry that is not applied here, and another could be but was not. */
export function commitIsUneven(state: CoreState): boolean {
  const { others } = state.tracker
  let highest = 0
  for (const progress of others) highest = Math.max(highest, progress.sentCommit)
  if (highest <= state.log.appliedIndex) return false
  for (const progress of others) if (progress.sentCommit < highest && owesCommit(state, progress)) return true
  return false
}

function owesCommit(state: CoreState, progress: Progress): boolean {
  if (progress.state !== 'replicate') return false
  return progress.sentCommit < Math.min(state.log.commitIndex, progress.next - 1)
}

/** Sends the commit index to followers that lack it: by heartbeat if possible, else after the entries in flight. */
export function broadcastCommitIndex(state: CoreState, only: readonly PeerId[] | null = null): void {
  for (const progress of state.tracker.others) {
    if (only?.includes(progress.peer) === false || !owesCommit(state, progress)) continue
    if (progress.match >= state.log.commitIndex) sendHeartbeat(state, progress, true)
    else sendProbe(state, progress)
  }
}

/** R22: see RaftCore.announceSync(). If an announcement is lost, the next heartbeat has the commit index. */
export function announceSync(state: CoreState): void {
  const syncedIndex = state.announceableIndex
  if (syncedIndex <= state.readIndex) return
  for (const progress of state.tracker.others) {
    if (!state.tracker.isQuorumWith(progress.peer) || !maySendTo(state, progress)) continue
    state.announcedIndex = syncedIndex
    state.outbox.send({ ...heartbeatFor(state, progress, true), syncedIndex })
    noteCommitSent(progress, Math.min(syncedIndex, progress.next - 1))
  }
}

/** Raft thesis 3.10: tells the transfer target, which is up to date, to campaign. */
export function sendTimeoutNow(state: CoreState): void {
  if (state.transferTarget === NO_PEER) return
  state.outbox.send({
    kind: 'timeoutNow',
    from: state.peerId,
    to: state.transferTarget,
    term: state.term,
  })
}
