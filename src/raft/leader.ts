/** Leader: accepts proposals, counts acknowledgements, checks its quorum, confirms reads and transfers leadership. */
import { assert, must } from '../lib/assert.ts'
import { ENTRY_HEADER_SIZE, type Entry, EntryKind, encodeEntry } from '../protocol/entry.ts'
import type { PeerId } from '../protocol/members.ts'
import { encodeConfChange, LEAVE_JOINT } from './conf-change.ts'
import { changeConf, isJoint, isVoter } from './membership.ts'
import type { AppendResponse, HeartbeatResponse, Message } from './messages.ts'
import type { Progress } from './progress.ts'
import { broadcastCommitIndex, broadcastHeartbeats, sendProbe, sendTimeoutNow } from './replication.ts'
import type { CoreState } from './state.ts'
import { becomeFollower, enterRole, traceRole } from './transitions.ts'
import { type ConfChange, type ConfState, NO_PEER } from './types.ts'

export type ProposeResult = 'ok' | 'notLeader' | 'transferring' | 'full'
export type ConfProposal = 'ok' | 'notLeader' | 'transferring' | 'pending' | 'invalid'

/** Raft 5.2 and 8: a new leader appends an empty entry, whose commit also commits everything before it. */
export function becomeLeader(state: CoreState): void {
  assert(state.role === 'candidate', () => `A ${state.role} cannot become leader`)
  assert(state.tracker.selfIsVoter, 'Only a voter can become leader')
  enterRole(state, 'leader', state.term)
  state.tracker.reset(state.log.lastIndex)
  // The uncommitted entries may include a configuration entry, so none is proposed until all are applied.
  state.pendingConfIndex = state.log.lastIndex
  traceRole(state)
  appendOwn(state, EntryKind.empty, [])
  countOwnCopy(state)
}

export function tickLeader(state: CoreState): void {
  state.electionElapsed++
  state.reads.tick()
  if (state.quorumGraceTicks > 0) state.quorumGraceTicks--
  if (state.electionElapsed >= state.electionTicks) {
    state.electionElapsed = 0
    const mayMiss = state.quorumGraceTicks > 0 && !state.hasMissedQuorum
    state.hasMissedQuorum = !state.tracker.takeQuorumActive()
    if (state.hasMissedQuorum && !mayMiss) {
      becomeFollower(state, state.term, NO_PEER)
      return
    }
  }
  if (state.transferTarget !== NO_PEER) {
    state.transferElapsed++
    if (state.transferElapsed >= state.electionTicks) state.transferTarget = NO_PEER
  }
  state.heartbeatElapsed++
  if (state.heartbeatElapsed >= state.heartbeatTicks) {
    state.heartbeatElapsed = 0
    broadcastHeartbeats(state, true)
  }
}

/** The quorum check stays on the tick of a heartbeat. It is postponed for that, since an early one could fail. */
export function advanceHeartbeat(state: CoreState, ticks: number): void {
  state.heartbeatElapsed += ticks
  state.electionElapsed -= state.heartbeatTicks - ticks
}

/** See RaftCore.ticksAhead. */
export function ticksAhead(state: CoreState): number {
  if (state.transferTarget !== NO_PEER || state.reads.isAwaited) return 1
  const toQuorumCheck = state.electionTicks - state.electionElapsed
  return Math.max(1, Math.min(toQuorumCheck, state.heartbeatTicks - state.heartbeatElapsed))
}

export function stepLeader(state: CoreState, message: Message): void {
  if (message.kind === 'appendResponse') receiveAppendResponse(state, message)
  else if (message.kind === 'heartbeatResponse') receiveHeartbeatResponse(state, message)
}

/**
 * Nothing is appended after a configuration entry until that is applied here. So any node with a later entry knows that
 * the change is committed (the commit index travels with entries), and no log grows past those of nodes that may still
 * use the old configuration, which could leave both sides unable to elect a leader.
 */
export function propose(state: CoreState, entry: Entry): ProposeResult {
  if (state.role !== 'leader') return 'notLeader'
  if (state.transferTarget !== NO_PEER) return 'transferring'
  assert(entry.term === state.term, () => `Proposed entry has term ${entry.term}, expected ${state.term}`)
  assert(entry.kind !== EntryKind.config, 'Configuration changes must be proposed with proposeConfChange()')
  const size = entry.frame.length - ENTRY_HEADER_SIZE
  if (state.log.hasPendingConfig || !state.uncommitted.admits(size)) return 'full'
  state.uncommitted.add(entry.index, size)
  appendEntry(state, entry)
  return 'ok'
}

/** Raft 6: at most one configuration entry may be unapplied at a time. */
export function proposeConfChange(state: CoreState, change: ConfChange): ConfProposal {
  if (state.role !== 'leader') return 'notLeader'
  if (state.transferTarget !== NO_PEER) return 'transferring'
  const leaving = change.steps.length === 0
  if (state.pendingConfIndex > state.log.appliedIndex) return 'pending'
  if (isJoint(state.tracker.conf) && !leaving) return 'pending'
  if (typeof changeConf(state.tracker.conf, change) === 'string') return 'invalid'
  appendConf(state, change)
  return 'ok'
}

function appendConf(state: CoreState, change: ConfChange): void {
  state.pendingConfIndex = state.log.lastIndex + 1
  appendOwn(state, EntryKind.config, [encodeConfChange(change)])
}

function appendOwn(state: CoreState, kind: EntryKind, chunks: readonly Buffer[]): void {
  appendEntry(state, encodeEntry(state.group, state.term, state.log.lastIndex + 1, kind, chunks))
}

function appendEntry(state: CoreState, entry: Entry): void {
  state.log.append(entry)
  state.sendDue = true
}

/** Leaves a joint configuration as soon as entering it is applied, even if an earlier leader entered it. */
export function leaveJointIfDue(state: CoreState): void {
  const conf = state.tracker.conf
  if (state.role !== 'leader' || !isJoint(conf) || !conf.autoLeave) return
  if (state.log.appliedIndex >= state.pendingConfIndex) appendConf(state, LEAVE_JOINT)
}

/** This node's own copy counts as soon as it is durable, and not before. */
export function countOwnCopy(state: CoreState): void {
  const own = must(state.tracker.get(state.peerId), 'progress of the leader itself')
  if (own.acknowledge(state.log.stableIndex)) commitCounted(state)
  if (state.heldBack) {
    state.heldBack = false
    state.sendDue = true
  }
}

function commitCounted(state: CoreState): void {
  const index = state.tracker.committedIndex()
  if (!state.log.commitInTerm(index, state.term)) return
  state.termCommitted = true
  state.uncommitted.release(index)
  state.trace?.({ kind: 'commit', index, byCounting: true })
}

function receiveAppendResponse(state: CoreState, message: AppendResponse): void {
  const progress = state.tracker.get(message.from)
  if (progress === null) return
  progress.recentActive = true
  progress.space = message.space
  if (message.reject) receiveReject(state, progress, message)
  else receiveAcknowledgement(state, progress, message)
}

/** The logs differ at prevIndex. The hints let both sides skip a whole term per probe (end of Raft 5.3). */
function receiveReject(state: CoreState, progress: Progress, message: AppendResponse): void {
  const { hintIndex, hintTerm } = message
  const match = hintTerm > 0 ? state.log.findConflict(hintIndex, hintTerm).index : hintIndex
  if (progress.reject(message.index, match)) state.sendDue = true
}

function receiveAcknowledgement(state: CoreState, progress: Progress, message: AppendResponse): void {
  const { index } = message
  assert(
    index <= state.log.lastIndex,
    () => `Peer ${progress.peer} acknowledged entry ${index}, which was never sent`,
  )
  const news = progress.acknowledge(index)
  if (!news && !(progress.state === 'probe' && index === progress.match)) return
  if (progress.state === 'replicate') progress.inflights.freeTo(index)
  else if (progress.state === 'probe' || progress.match + 1 >= state.log.firstIndex()) {
    progress.becomeReplicate()
  }
  if (news) commitCounted(state)
  if (progress.next <= state.log.lastIndex) state.sendDue = true
  if (progress.peer === state.transferTarget && progress.match === state.log.lastIndex) sendTimeoutNow(state)
}

function receiveHeartbeatResponse(state: CoreState, message: HeartbeatResponse): void {
  const progress = state.tracker.get(message.from)
  if (progress === null) return
  progress.recentActive = true
  progress.space = message.space
  confirmReads(state, message)
  if (!progress.checkDue) return
  progress.checkDue = false
  checkProgress(state, progress)
}

/**
 * The follower responds but has acknowledged nothing new for a while, so appends may have been lost. The probe has no
 * entries, because on a slow link the resent copies would keep queueing up after the originals.
 */
function checkProgress(state: CoreState, progress: Progress): void {
  if (progress.state === 'probe') {
    // Probe without entries: a large append may still be in transit. The response shows what is missing.
    progress.probeSent = false
    sendProbe(state, progress)
  } else if (progress.state === 'replicate' && progress.match < state.log.lastIndex) {
    sendProbe(state, progress)
    state.sendDue = true
  }
}

function confirmReads(state: CoreState, message: HeartbeatResponse): void {
  if (!state.reads.acknowledge(message.from, message.position)) return
  confirmRounds(state)
}

/** Confirms the oldest round first. An acknowledgement of a later round also counts for earlier ones. */
function confirmRounds({ reads, tracker, readVoteOf }: CoreState): void {
  while (reads.inFlight && tracker.tally(readVoteOf) === 'won') reads.confirm()
}

/** R3: a ReadIndex round starts when reads are waiting, and no round is in flight or the newest is a tick old. */
export function readRoundIsDue(state: CoreState): boolean {
  return state.reads.isDue && state.canStartReads
}

export function startReadRound(state: CoreState): void {
  state.reads.start(state.readIndex)
  confirmRounds(state)
  if (state.reads.inFlight) broadcastHeartbeats(state, false)
}

/** Raft thesis 3.10. The target must be another voter. Proposals stop until the transfer ends or times out. */
export function transferLeadership(state: CoreState, target: PeerId): 'ok' | 'notLeader' | 'invalid' {
  if (state.role !== 'leader') return 'notLeader'
  const progress = state.tracker.get(target)
  if (progress === null || target === state.peerId || !isVoter(state.tracker.conf, target)) return 'invalid'
  if (state.transferTarget === target) return 'ok'
  state.transferTarget = target
  state.transferElapsed = 0
  if (progress.match === state.log.lastIndex) sendTimeoutNow(state)
  else state.sendDue = true
  return 'ok'
}

/**
 * Raft thesis 4.2.2: this node's removal is committed. An up-to-date voter is told to campaign immediately, under the
 * old configuration if necessary. If there is none, the commit index is at least sent before this node steps down.
 */
function handOver(state: CoreState): void {
  const { tracker, log } = state
  const upToDate = tracker.others.filter((progress) => progress.match === log.lastIndex)
  const successor = upToDate.find((progress) => isVoter(tracker.conf, progress.peer) && progress.recentActive)
  if (successor === undefined) {
    broadcastCommitIndex(state)
    return
  }
  state.transferTarget = successor.peer
  sendTimeoutNow(state)
}

/** Called on the leader after a configuration was applied. */
export function applyConfAsLeader(state: CoreState, conf: ConfState): void {
  if (!isVoter(conf, state.peerId)) {
    handOver(state)
    becomeFollower(state, state.term, NO_PEER)
    return
  }
  if (!isVoter(conf, state.transferTarget)) state.transferTarget = NO_PEER
  commitCounted(state)
  state.sendDue = true
}
